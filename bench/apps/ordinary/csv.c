#include "input.h"

int run(void) {
  char text[1024], *lines, *fields;
  int length = 0;
  for (int at = 0; at < sizes.lines; at++)
    length += sprintf(text + length, "%d,%s,%d\n", at, samples[at] > 2000 ? "high" : "low", samples[at]);
  int sum = length;
  for (char* line = strtok_r(text, "\n", &lines); line; line = strtok_r(NULL, "\n", &lines)) {
    strtok_r(line, ",", &fields);
    char *level = strtok_r(NULL, ",", &fields), *value = strtok_r(NULL, ",", &fields);
    if (strcmp(level, "high") == 0) sum += atoi(value);
  }
  return sum;
}
