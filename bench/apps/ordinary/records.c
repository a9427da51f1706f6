#include "input.h"

struct record {
  int channel, value;
};

int run(void) {
  struct record *records = malloc(sizes.records * sizeof *records), **kept = malloc(sizes.records * sizeof *kept);
  int count = 0, sum = 0;
  for (int at = 0; at < sizes.records; at++) records[at] = (struct record){at % 5, samples[at]};
  for (int at = 0; at < sizes.records; at++)
    if (records[at].channel != 2 && records[at].value > 1000) kept[count++] = &records[at];
  int* values = malloc(count * sizeof *values);
  for (int at = 0; at < count; at++) values[at] = kept[at]->value * 3 + kept[at]->channel;
  for (int at = 0; at < count; at++) sum += values[at];
  free(values);
  free(kept);
  free(records);
  return sum;
}
