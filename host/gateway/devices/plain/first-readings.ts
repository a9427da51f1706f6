/**
 * Lets urgent messages overtake the first readings of known devices. After a start, each device's first message
 * costs ten times as much as its later ones, because it makes the device's adapter. A leak must not wait for
 * that of a whole site.
 *
 * So while such messages come in a burst, those with nothing but readings wait, and are taken a slice at a
 * time. Each device's messages keep their order, and nothing is acknowledged before it is stored.
 */
import type { Clock, Dispose } from "../../../io/seams.ts";

/** This many messages within BURST_MS make a burst, and this many are taken in one turn. */
export const SLICE = 32;
const BURST_MS = 100;
/** Beyond this many, messages are taken as they come. */
const WAITING_MAX = 20_000;
/** While messages arrive, slices wait for them, but for no longer than this. */
export const YIELD_MS_MAX = 1000;
const TURN_MS = 2;

interface Waiting {
  readonly arrivedMs: number;
  readonly take: (waitedMs: number) => Promise<unknown> | undefined;
  readonly resolve: (stored: Promise<unknown> | undefined) => void;
}

export class FirstReadings {
  readonly #clock: Clock;
  readonly #waiting = new Map<string, Waiting>();
  #burst = { count: 0, sinceMs: 0 };
  #hasNew = false;
  #stopTurn: Dispose | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Returns a promise that the message is stored, or undefined if it should not wait. `take` must not throw. */
  add(device: string, take: Waiting["take"]): Promise<unknown> | undefined {
    const arrivedMs = this.#clock.monotonicMs();
    if (arrivedMs - this.#burst.sinceMs > BURST_MS) this.#burst = { count: 0, sinceMs: arrivedMs };
    this.#burst.count += 1;
    if (this.isEmpty ? this.#burst.count <= SLICE : this.#waiting.size >= WAITING_MAX) return undefined;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.#waiting.set(device, { arrivedMs, take, resolve });
    this.#hasNew = true;
    this.#stopTurn ??= this.#clock.alarm(TURN_MS, () => this.#turn());
    return promise;
  }

  /** Takes a device's message, if one waits. */
  takeOf(device: string): void {
    const waiting = this.#waiting.get(device);
    if (waiting === undefined) return;
    this.#waiting.delete(device);
    waiting.resolve(waiting.take(this.#clock.monotonicMs() - waiting.arrivedMs));
  }

  takeAll(): void {
    for (const device of this.#waiting.keys()) this.takeOf(device);
    this.#stopTurn?.();
    this.#stopTurn = undefined;
  }

  #turn(): void {
    const [oldest] = this.#waiting.values();
    const mayYield = this.#hasNew && this.#clock.monotonicMs() - (oldest?.arrivedMs ?? 0) < YIELD_MS_MAX;
    this.#hasNew = false;
    const leftCount = this.#waiting.size - (mayYield ? 0 : SLICE);
    for (const device of this.#waiting.keys()) {
      if (this.#waiting.size <= leftCount) break;
      this.takeOf(device);
    }
    this.#stopTurn = this.isEmpty ? undefined : this.#clock.alarm(TURN_MS, () => this.#turn());
  }
}
