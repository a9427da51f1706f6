#include "input.h"

static int compare(const void* a, const void* b) {
  return *(const int*)a - *(const int*)b;
}

int run(void) {
  int sorted[sizes.records];
  memcpy(sorted, samples, sizeof sorted);
  qsort(sorted, sizes.records, sizeof(int), compare);
  return sorted[20] + sorted[100] * 3 + sorted[180] * 7;
}
