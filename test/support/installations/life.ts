/** What all parts of a simulated installation share: the time, the seed and the ledger. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createSimulation, type Simulation } from "../../../host/exports/testing.ts";
import { type Fact, Ledger } from "./ledger.ts";
import { hourOf, MINUTE } from "./time.ts";

export interface LifeOptions {
  readonly name: string;
  readonly seed: number;
  readonly days: number;
  /** Nothing goes wrong, so nobody may be woken. */
  readonly isCalm?: boolean | undefined;
  /** Every heartbeat is sent. */
  readonly isExact?: boolean | undefined;
  readonly log?: ((line: string) => void) | undefined;
}

export class Life {
  readonly simulation: Simulation;
  readonly random: Simulation["random"];
  readonly ledger: Ledger;
  readonly folder: string;
  readonly startMs: number;
  readonly isCalm: boolean;
  readonly log: (line: string) => void;

  constructor({ name, seed, isCalm = false, isExact = false, log }: LifeOptions) {
    // Even a short run has a change of daylight saving time.
    this.startMs = seed % 2 === 1 ? Date.UTC(2027, 2, 26, 13) : Date.UTC(2027, 9, 29, 13);
    const heartbeats = isExact ? "all" : "sparse";
    this.simulation = createSimulation({ seed, at: new Date(this.startMs), heartbeats, log });
    this.random = this.simulation.random.fork(name);
    this.log = (line) => this.simulation.note(line);
    this.ledger = new Ledger(() => this.nowMs, this.log, isCalm);
    this.isCalm = isCalm;
    this.folder = join(import.meta.dirname, "../../../docs/examples", name);
  }

  get nowMs(): number {
    return this.simulation.nowMs;
  }

  every(ms: number, call: () => unknown): void {
    this.simulation.every(ms, call);
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), "utf8");
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)] as T;
  }

  /** Draws a time between two numbers of minutes, and returns it in milliseconds. */
  minutes(least: number, most: number): number {
    return Math.round((least + this.random.unit() * (most - least)) * MINUTE);
  }

  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.simulation.after(Math.max(ms, 0), resolve));
  }

  /** Lets time pass until the story has ended. Others may go on for ever. */
  async play(story: Promise<void>, days = 1): Promise<void> {
    let isOver = false;
    void Promise.allSettled([story]).then(() => {
      isOver = true;
    });
    await this.simulation.until(() => isOver, `${days}d`);
    return story;
  }

  /** Waits until `earlyMs` before the next of these local hours. */
  untilHour(hours: readonly number[], earlyMs: number): Promise<void> {
    let timeMs = Math.ceil((this.nowMs + earlyMs) / MINUTE) * MINUTE;
    while (!hours.includes(hourOf(timeMs))) timeMs += MINUTE;
    return this.pass(timeMs - earlyMs - this.nowMs);
  }

  /** Makes a fact true for a time. `set` changes the world at its start and its end. */
  async during(fact: Fact, forMs: number, set: (isSo: boolean) => unknown): Promise<void> {
    const end = this.ledger.begin(fact);
    await set(true);
    await this.pass(forMs);
    await set(false);
    end();
  }

  /** Returns a function that keeps a fact true for as long as it is called with true. */
  tracker(fact: Fact): (isSo: boolean) => void {
    let ends: (() => void)[] = [];
    return (isSo) => {
      if (!isSo) for (const end of ends.splice(0)) end();
      else if (ends.length === 0) ends = [this.ledger.begin(fact)];
    };
  }
}
