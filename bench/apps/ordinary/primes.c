#include "input.h"

int run(void) {
  int limit = sizes.sieve, sum = 0;
  bool* is_prime = malloc(limit);
  memset(is_prime, true, limit);
  for (int n = 2; n < limit; n++) {
    if (!is_prime[n]) continue;
    sum += n;
    for (int multiple = n * n; multiple < limit; multiple += n) is_prime[multiple] = false;
  }
  free(is_prime);
  return sum;
}
