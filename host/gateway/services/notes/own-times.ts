/** Moves the times that this gateway's clock has given to notes when that clock is set, as readings move. */

import type { Note, OfNote, TimeField } from "../../../model/schemas/notes.ts";
import type { TakeStep } from "../../data/time/gateway-time.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

/** Beyond this many times, the oldest stays where it is. So does one that is older than a day at a step. */
const TIMES_MAX = 1000;
const AGE_MS_MAX = 86_400_000;

interface OwnTime extends OfNote {
  readonly field: TimeField;
  storedMs: number;
  rightMs: number;
  /** The monotonic time at which it was given, or last moved. */
  touchedMs: number;
}

export class OwnTimes {
  readonly #host: GatewayHost;
  readonly #takeStep: TakeStep;
  #times: OwnTime[] = [];

  constructor(host: GatewayHost) {
    this.#host = host;
    this.#takeStep = host.time.follow();
  }

  get isEmpty(): boolean {
    return this.#times.length === 0;
  }

  add({ device, note, ...times }: Note, field: TimeField): void {
    this.#followClock();
    const storedMs = times[field] ?? 0;
    const touchedMs = this.#host.clock.monotonicMs();
    const time = { device, note, field, storedMs, rightMs: storedMs, touchedMs };
    this.#times = [...this.#times, time].slice(-TIMES_MAX);
  }

  /** A time that somebody has edited meanwhile stays. If `rewrite` rejects, the next call tries again. */
  async correct(rewrite: (which: OfNote, change: (note: Note) => Note) => Promise<void>): Promise<void> {
    this.#followClock();
    if (!this.#host.time.isSet) return;
    const wrong = this.#times.filter(({ storedMs, rightMs }) => storedMs !== rightMs);
    for (const times of Map.groupBy(wrong, ({ device, note }) => `${device}/${note}`).values()) {
      const moves = times.map((time) => ({ ...time, time }));
      await rewrite(times[0] as OwnTime, (note) => {
        const moved = { ...note };
        for (const { field, storedMs, rightMs } of moves)
          if (note[field] === storedMs) moved[field] = rightMs;
        return moved.toMs !== undefined && moved.toMs <= moved.fromMs ? note : moved;
      });
      for (const { time, rightMs } of moves) time.storedMs = rightMs;
    }
  }

  #followClock(): void {
    const { stepMs } = this.#takeStep();
    if (stepMs === 0) return;
    const nowMs = this.#host.clock.monotonicMs();
    this.#times = this.#times.filter(({ touchedMs }) => nowMs - touchedMs < AGE_MS_MAX);
    for (const time of this.#times) {
      time.rightMs += Math.round(stepMs);
      time.touchedMs = nowMs;
    }
  }
}
