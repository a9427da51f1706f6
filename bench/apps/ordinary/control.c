#include "input.h"

int run(void) {
  double estimate = 20, variance = 1, integral = 0, squares = 0;
  for (int at = 0; at < sizes.measurements; at++) {
    double measured = samples[at] * 0.01 + 1.5;
    double gain = variance / (variance + 0.8);
    estimate += gain * (measured - estimate);
    variance = (1 - gain) * variance + 0.05;
    double error = 22 - estimate;
    integral += error * 0.1;
    double output = 2.5 * error + 0.4 * integral;
    output = output < -10 ? -10 : output > 10 ? 10 : output;
    squares += output * output;
  }
  return (int)(sqrt(squares) * 1000);
}
