#include "input.h"

int run(void) {
  double sum = 0;
  char text[32];
  for (int at = 0; at < sizes.fractions; at++) {
    snprintf(text, sizeof text, "%.2f", samples[at] / 7.0);
    sum += strtod(text, NULL);
    snprintf(text, sizeof text, "%g", samples[at] / 100.0);
    sum += strtod(text, NULL);
  }
  return (int)(sum * 100 + 0.5);
}
