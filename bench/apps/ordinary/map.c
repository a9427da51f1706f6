#include "input.h"

struct entry {
  struct entry* next;
  int key, value;
};

static struct entry** find(struct entry** buckets, int key) {
  struct entry** link = &buckets[key * 2654435761u >> 26];
  while (*link && (*link)->key != key) link = &(*link)->next;
  return link;
}

static void remove_at(struct entry** link) {
  struct entry* entry = *link;
  *link = entry->next;
  free(entry);
}

int run(void) {
  struct entry* buckets[64] = {0};
  int gaps = 0, size = 0;
  for (int time = 0; time < sizes.samples; time++) {
    int address = samples[time] >> 5;
    struct entry** link = find(buckets, address);
    if (*link) gaps += time - (*link)->value;
    if (time % 8 == 7) {
      if (*link) remove_at(link);
    } else if (*link) {
      (*link)->value = time;
    } else {
      *link = malloc(sizeof **link);
      **link = (struct entry){NULL, address, time};
    }
  }
  for (int at = 0; at < 64; at++)
    for (; buckets[at]; size++) remove_at(&buckets[at]);
  return gaps + size;
}
