/** The text is written with sprintf, and parsed into a tree. The parser knows no escapes and no errors. */
#include "input.h"

struct value {
  struct value *first, *next;
  char *key, *text;
  double number;
};

static const char* at;

static char* parse_string(void) {
  const char* start = at + 1;
  at = strchr(start, '"') + 1;
  return strndup(start, at - 1 - start);
}

static struct value* parse(void) {
  struct value *value = calloc(1, sizeof *value), **last = &value->first;
  char first = *at;
  if (first == '"') {
    value->text = parse_string();
  } else if (first == '{' || first == '[') {
    do {
      at++;
      char* key = first == '{' ? parse_string() : NULL;
      if (key) at++;
      *last = parse();
      (*last)->key = key;
      last = &(*last)->next;
    } while (*at == ',');
    at++;
  } else if (first == 't' || first == 'f') {
    value->number = first == 't';
    at += first == 't' ? 4 : 5;
  } else {
    value->number = strtod(at, (char**)&at);
  }
  return value;
}

static struct value* member(struct value* object, const char* key) {
  struct value* found = object->first;
  while (strcmp(found->key, key) != 0) found = found->next;
  return found;
}

static void destroy(struct value* value) {
  for (struct value* next; value; value = next) {
    next = value->next;
    destroy(value->first);
    free(value->key);
    free(value->text);
    free(value);
  }
}

int run(void) {
  char text[512];
  int length = sprintf(text, "{\"device\":\"%s\",\"channels\":[", "pump-house");
  for (int id = 0; id < sizes.channels; id++)
    length += sprintf(text + length, "{\"id\":%d,\"raw\":%d,\"volts\":%g,\"ok\":%s}%s", id, samples[id],
                      samples[id] / 1000.0, samples[id] < 3000 ? "true" : "false",
                      id < sizes.channels - 1 ? "," : "]}");
  at = text;
  struct value* parsed = parse();
  double sum = length + strlen(member(parsed, "device")->text);
  for (struct value* channel = member(parsed, "channels")->first; channel; channel = channel->next)
    if (member(channel, "ok")->number) sum += member(channel, "raw")->number + member(channel, "volts")->number;
  destroy(parsed);
  return (int)sum;
}
