/**
 * An external broker acknowledges a message itself and gives it to every node of the site. Only one node
 * stores it. The others keep its readings in reserve for a few seconds, so that they are not lost when that
 * node has just died or the device is between two owners.
 *
 * Such messages have no identity. So a reading in reserve counts as stored already if the history has the
 * same value at nearly the same time.
 */

import { every } from "../../../io/every.ts";
import { heartbeatClock } from "../../../io/heartbeat-clock.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { TakeStep } from "../../data/time/gateway-time.ts";
import type { ProxyHost } from "../links/proxy-port.ts";

/** Beyond either limit the oldest message leaves the reserve, and an alert reports it. */
const RESERVE_MESSAGES_MAX = 100_000;
const RESERVE_MS = 120_000;
const TICK_MS = 500;
/** Two nodes time one message this far apart at most. */
const SAME_TIME_MS = 1_000;

export interface TimedValue {
  readonly metric: string;
  readonly value: number;
  readonly timeMs: number;
}

export interface Reserved {
  readonly device: string;
  readonly isLate: boolean;
  readonly readings: readonly TimedValue[];
  /** Stores those of the readings that no other node has stored. The clock was set by `stepMs` meanwhile. */
  readonly store: (readings: readonly TimedValue[], stepMs: number) => void;
}

export class Reserve {
  readonly #host: ProxyHost;
  #messages: (Reserved & {
    readonly arrivedMs: number;
    readonly takeStep: TakeStep;
    readonly move: unknown;
  })[] = [];
  #stop: Dispose | undefined;

  constructor(host: ProxyHost) {
    this.#host = host;
  }

  add(message: Reserved): void {
    const { clock, time } = this.#host;
    if (this.#messages.length >= RESERVE_MESSAGES_MAX)
      for (const oldest of this.#messages.splice(0, RESERVE_MESSAGES_MAX / 10)) this.#giveUp(oldest);
    this.#messages.push({
      ...message,
      arrivedMs: heartbeatClock(clock).monotonicMs(),
      takeStep: time.follow(),
      move: time.lastMove,
    });
    this.#stop ??= every(TICK_MS, heartbeatClock(clock), () => this.#tick());
  }

  close(): void {
    this.#stop?.();
  }

  #tick(): void {
    const { clock, storing, time } = this.#host;
    const nowMs = heartbeatClock(clock).monotonicMs();
    const matched = new Set<string>();
    this.#messages = this.#messages.filter((message) => {
      const { device, arrivedMs, isLate, readings, store } = message;
      const fate = storing.fateOf(device, arrivedMs, isLate);
      if (fate === "store") {
        const { stepMs } = message.takeStep();
        // A step of the other node's clock has moved what that node has stored.
        const move = time.lastMove;
        const movedMs = move === message.move ? 0 : (move?.stepMs ?? 0);
        const isStored = (one: TimedValue): boolean =>
          [...new Set([movedMs, stepMs, 0])].some((ms) =>
            this.#isStored(device, { ...one, timeMs: one.timeMs + ms }, matched),
          );
        store(
          readings.filter((one) => isLate || !isStored(one)),
          stepMs,
        );
      }
      if (fate !== "keep") return false;
      if (nowMs - arrivedMs < RESERVE_MS) return true;
      this.#giveUp(message);
      return false;
    });
  }

  /** `matched` has the points of the history that already stand for another reading in reserve. */
  #isStored(device: string, { metric, value, timeMs }: TimedValue, matched: Set<string>): boolean {
    const span = { fromMs: Math.max(0, timeMs - SAME_TIME_MS), toMs: timeMs + SAME_TIME_MS };
    for (const point of this.#host.history({ device, metric, ...span })) {
      const key = `${device} ${metric} ${point.timeMs} ${point.value}`;
      if (point.value !== value || matched.has(key)) continue;
      matched.add(key);
      return true;
    }
    return false;
  }

  #giveUp({ device, readings }: Reserved): void {
    const reason =
      "No node of the site has confirmed that it stores this device's readings. Check the nodes with `tardi cluster status`.";
    this.#host.discards.add({ sender: { device }, count: readings.length, unit: "reading", reason });
  }
}
