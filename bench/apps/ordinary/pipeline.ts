/** Passes readings through stages of different classes, one of which is a state machine. */
import { samples, sizes } from "./input.ts";

interface Stage {
  step(value: number): number;
}

class Offset implements Stage {
  constructor(private readonly offset: number) {}
  step(value: number): number {
    return value - this.offset;
  }
}

class SlewLimit implements Stage {
  private last = 0;
  constructor(private readonly limit: number) {}
  step(value: number): number {
    this.last += Math.max(-this.limit, Math.min(this.limit, value - this.last));
    return this.last;
  }
}

class Alarm implements Stage {
  private state: "quiet" | "pending" | "raised" = "quiet";
  private count = 0;
  step(value: number): number {
    switch (this.state) {
      case "quiet":
        if (value > 300) this.state = "pending";
        break;
      case "pending":
        this.state = value > 300 ? "raised" : "quiet";
        break;
      case "raised":
        this.count++;
        if (value < 0) this.state = "quiet";
    }
    return this.count;
  }
}

export function run(): number {
  const stages: Stage[] = [new Offset(2000), new SlewLimit(sizes.slew), new SlewLimit(400), new Alarm()];
  let total = 0;
  for (const sample of samples) {
    let value = sample;
    for (const stage of stages) value = stage.step(value);
    total += value;
  }
  return total;
}
