/** What the counterparts in C share. start.c fills `sizes` and `samples` as input.ts does. */
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct sizes {
  int samples, sieve, window, loads, slew, particles, steps;
  int measurements, records, fractions, lines, channels, names, events;
};

/** Each program is compiled without seeing these values. */
extern const struct sizes sizes;
extern int samples[256];
int run(void);
