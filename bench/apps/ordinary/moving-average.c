#include "input.h"

struct average {
  int *values, size, next, sum;
};

static int add(struct average* a, int value) {
  a->sum += value - a->values[a->next];
  a->values[a->next] = value;
  a->next = (a->next + 1) % a->size;
  return a->sum / a->size;
}

int run(void) {
  int peaks = 0;
  for (int size = sizes.window; size <= 3 * sizes.window; size += sizes.window) {
    struct average average = {calloc(size, sizeof(int)), size, 0, 0};
    for (int at = 0; at < sizes.samples; at++)
      if (samples[at] > add(&average, samples[at]) + 500) peaks++;
    free(average.values);
  }
  return peaks;
}
