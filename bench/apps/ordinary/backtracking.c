#include "input.h"

static int count_ways(const int* loads, int count, int* circuits, int index, int limit) {
  if (index == count) return 1;
  int ways = 0;
  for (int at = 0; at < 3; at++) {
    if (circuits[at] + loads[index] > limit) continue;
    circuits[at] += loads[index];
    ways += count_ways(loads, count, circuits, index + 1, limit);
    circuits[at] -= loads[index];
  }
  return ways;
}

int run(void) {
  int total = 0, circuits[3] = {0};
  for (int at = 0; at < sizes.loads; at++) total += samples[at];
  return count_ways(samples, sizes.loads, circuits, 0, total / 2);
}
