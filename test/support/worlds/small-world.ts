/**
 * What the worlds of locks, events and transactions share: processes that crash and pause, and a bad network.
 */

import { FolderStore } from "../../../host/cluster/records/folder-store.ts";
import type { Store } from "../../../host/cluster/records/store.ts";
import { every } from "../../../host/io/every.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { SkewedClock } from "../../../host/simulation/machine/skewed-clock.ts";

export class SmallWorld {
  readonly clock = new SimulatedClock({ isPure: true });
  readonly random: SeededRandom;
  readonly processes: Process[] = [];
  readonly #cuts = new Set<string>();
  isHealed = false;
  violation: string | undefined;

  constructor(seed: number, faultEveryMs: number) {
    const random = seededRandom(seed);
    this.random = random;
    every(faultEveryMs, this.clock, () => {
      if (this.isHealed) return;
      const [one, other, forMs] = [
        this.pick(this.processes),
        this.pick(this.processes),
        4000 * random.unit(),
      ];
      const { clock } = one;
      const cut = (pair: string) =>
        this.#cuts.add(pair) && this.clock.alarm(2 * forMs, () => this.#cuts.delete(pair));
      this.pick([
        () => one.crash(),
        () => one.disk.crashAfter(1 + random.below(6), "power"),
        () => [clock.pause(), this.clock.alarm(forMs, () => clock.resume())],
        () => clock.jumpWall(10_000 * (random.unit() - 0.5)),
        () => cut(`${one.name} ${other.name}`),
        () => cut(one.name),
      ])();
    });
  }

  pick<T>(all: readonly T[]): T {
    return all[this.random.below(all.length)] as T;
  }
  fails(share: number): boolean {
    return !this.isHealed && this.random.chance(share);
  }
  check(holds: unknown, what: string): void {
    if (!holds) this.violation ??= `${what} (at ${Math.round(this.clock.monotonicMs())} ms)`;
  }
  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0 && this.violation === undefined; left -= 1000)
      await this.clock.advance(1000);
  }
  heal(): void {
    this.isHealed = true;
    for (const { disk } of this.processes) disk.disarm();
  }

  /** Lost, late, or very late. */
  carry(from: string, to: string, arrive: () => void): void {
    if ([from, to, `${from} ${to}`].some((cut) => this.#cuts.has(cut)) || this.fails(0.05)) return;
    this.clock.alarm(this.random.unit() * (this.fails(0.03) ? 30_000 : this.fails(0.1) ? 1000 : 20), arrive);
  }

  /** Stands for the replicated store: a write may be done although its answer is a time-out. */
  sharedStore(): (life: Life) => Store {
    const all = new Map<string, string>();
    return ({ sleep }) => {
      const ask = async <T>(request: () => T): Promise<T> => {
        await sleep(10);
        if (this.fails(0.02)) throw new Error("no answer");
        const answer = request();
        await sleep(10);
        if (this.fails(0.05)) throw new Error("no answer");
        return answer;
      };
      return {
        get: (key) => ask(() => all.get(key)),
        range: ({ from, to, limit, reverse }) =>
          ask(() =>
            [...all]
              .filter(([key]) => key >= from && key < to)
              .sort(([a], [b]) => (a < b === !reverse ? -1 : 1))
              .slice(0, Math.min(limit, 20)),
          ),
        swap: (key, expected, value) =>
          ask(
            () =>
              all.get(key) === expected &&
              Boolean(value === undefined ? all.delete(key) : all.set(key, value)),
          ),
      };
    };
  }
}

/** One life of a process: nothing of it goes on after its death. */
export interface Life {
  readonly clock: SkewedClock;
  readonly random: SeededRandom;
  /** For up to so long. */
  sleep(ms: number): Promise<void>;
  folder(): Promise<FolderStore>;
}

export class Process {
  readonly name: string;
  readonly disk: SimulatedDisk;
  readonly #world: SmallWorld;
  readonly #main: (life: Life) => Promise<unknown>;
  clock: SkewedClock;
  #stopStart = () => {};

  constructor(world: SmallWorld, name: string, main: (life: Life) => Promise<unknown>) {
    this.name = name;
    this.#world = world;
    this.#main = main;
    this.clock = new SkewedClock(world.clock);
    this.disk = new SimulatedDisk({ clock: world.clock, random: world.random.fork(name), syncMs: 15 });
    this.disk.onCrash = () => this.crash();
    world.processes.push(this);
    this.crash(0);
  }

  crash(downMs = 3000 * this.#world.random.unit()): void {
    const world = this.#world;
    const { random } = world;
    this.clock.end();
    this.disk.powerCut();
    this.#stopStart();
    this.#stopStart = world.clock.alarm(downMs, () => {
      const clock = new SkewedClock(world.clock, 0.98 + 0.04 * random.unit());
      this.clock = clock;
      const sleep = (ms: number) => new Promise<void>((resolve) => clock.alarm(ms * random.unit(), resolve));
      const folder = () =>
        FolderStore.open({ clock, random, disk: this.disk.mount(), folder: "log", segmentBytes: 2048 });
      this.#main({ clock, random, sleep, folder }).catch((error) =>
        clock.alarm(1, () => world.check(false, `${this.name}: ${error}`)),
      );
    });
  }
}
