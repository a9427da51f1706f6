/** One feature of the large app. Each copy gets another name, and so has its own record types. */
import { clamp, commands, emit, on, pause, retry } from "./core.ts";

interface Settings {
  pumpTarget: number;
  pumpBand: number;
  enabled: boolean;
}
interface Sample {
  at: number;
  pumpLevel: number;
}
type State = "idle" | "running" | "fault";

const COPY = 0;
const defaults: Settings = { pumpTarget: 20 + COPY, pumpBand: 1.5, enabled: true };

class Controller {
  settings = defaults;
  state: State = "idle";
  private samples: Sample[] = [];
  private integral = 0;
  private ticks = 0;

  configure(text: string): Settings {
    const next: Settings = { ...this.settings, ...JSON.parse(text) };
    if (typeof next.pumpTarget !== "number" || next.pumpBand <= 0) {
      throw new RangeError("bad pump settings");
    }
    this.settings = next;
    return next;
  }

  async read(): Promise<Sample> {
    await pause(5 + COPY);
    this.ticks += 1;
    if (this.ticks % (7 + COPY) === 0) throw new Error("pump is busy");
    return { at: this.ticks, pumpLevel: ((this.ticks * (37 + COPY)) % 400) / 10 };
  }

  median(): number {
    const levels = this.samples.map((sample) => sample.pumpLevel);
    levels.sort((a, b) => a - b);
    return levels[levels.length >> 1] ?? 0;
  }

  enter(state: State): void {
    if (state === this.state) return;
    emit("changed", { pump: state, before: this.state });
    this.state = state;
  }

  async step(): Promise<void> {
    try {
      this.samples.push(await retry(3, () => this.read()));
    } catch (error) {
      console.warn(`pump: ${(error as Error).message}`);
      this.enter("fault");
      return;
    }
    if (this.samples.length > 5) this.samples.shift();
    const { pumpTarget, pumpBand, enabled } = this.settings;
    const error = pumpTarget - this.median();
    this.integral = clamp(this.integral + error * 0.1, -10, 10);
    switch (this.state) {
      case "idle":
        if (enabled && error > pumpBand) this.enter("running");
        break;
      case "running":
        if (!enabled || error < -pumpBand) this.enter("idle");
        break;
      default:
        this.enter("idle");
    }
  }

  report() {
    const high = this.samples.filter((sample) => sample.pumpLevel > this.settings.pumpTarget);
    const sum = this.samples.reduce((all, sample) => all + sample.pumpLevel, 0);
    return {
      state: this.state,
      pumpMean: (sum / this.samples.length).toFixed(1),
      high: high.length,
    };
  }
}

export function start(): void {
  const controller = new Controller();
  commands.set("pump.set", (text) => controller.configure(text));
  commands.set("pump.report", () => controller.report());
  on("stop", () => controller.enter("idle"));
  setInterval(() => {
    void controller.step();
  }, 1000 + COPY);
}
