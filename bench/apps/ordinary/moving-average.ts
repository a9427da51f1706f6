/** A moving average of integers in a ring buffer. */
import { samples, sizes } from "./input.ts";

class MovingAverage {
  private readonly values: number[];
  private next = 0;
  private sum = 0;

  constructor(size: number) {
    this.values = new Array<number>(size).fill(0);
  }

  add(value: number): number {
    this.sum += value - this.values[this.next];
    this.values[this.next] = value;
    this.next = (this.next + 1) % this.values.length;
    return Math.floor(this.sum / this.values.length);
  }
}

export function run(): number {
  const { window } = sizes;
  let peaks = 0;
  for (let size = window; size <= 3 * window; size += window) {
    const average = new MovingAverage(size);
    for (const sample of samples) if (sample > average.add(sample) + 500) peaks++;
  }
  return peaks;
}
