/** A Kalman filter and a PI controller, in floating point. */
import { samples, sizes } from "./input.ts";

export function run(): number {
  const { measurements } = sizes;
  const filter = { estimate: 20, variance: 1 };
  let integral = 0;
  let squares = 0;
  for (let at = 0; at < measurements; at++) {
    const measured = samples[at] * 0.01 + 1.5;
    const gain = filter.variance / (filter.variance + 0.8);
    filter.estimate += gain * (measured - filter.estimate);
    filter.variance = (1 - gain) * filter.variance + 0.05;
    const error = 22 - filter.estimate;
    integral += error * 0.1;
    const output = Math.min(Math.max(2.5 * error + 0.4 * integral, -10), 10);
    squares += output * output;
  }
  return Math.floor(Math.sqrt(squares) * 1000);
}
