#include "input.h"

static char names[100][12];

struct entry {
  const char* name;
  int count;
};

void prepare(void) {
  for (int at = 0; at < sizes.names; at++) sprintf(names[at], "sensor-%d", at);
}

int run(void) {
  struct entry* table = calloc(256, sizeof *table);
  for (int at = 0; at < sizes.events; at++) {
    const char* name = names[(samples[at % sizes.samples] + at) % sizes.names];
    uint32_t hash = 2166136261;
    for (const char* unit = name; *unit; unit++) hash = (hash ^ *unit) * 16777619;
    while (table[hash % 256].name && strcmp(table[hash % 256].name, name) != 0) hash++;
    table[hash % 256].name = name;
    table[hash % 256].count++;
  }
  int squares = 0;
  for (int at = 0; at < 256; at++) squares += table[at].count * table[at].count;
  free(table);
  return squares;
}
