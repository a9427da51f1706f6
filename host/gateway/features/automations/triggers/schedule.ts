/**
 * Fires at local times. A time that daylight saving time skips comes an hour later, and one that it repeats
 * counts once.
 */
import { timeOfLocal, WEEKDAYS, zoneOffsetMs } from "../../../../core/time-zone.ts";
import { isSetTime } from "../../../time/wall-clock.ts";
import type { TriggerSettings } from "../types.ts";
import { triggerText } from "../wording.ts";
import { type Memory, type Trigger, type TriggerParts, withId } from "./trigger.ts";

const DAY_MS = 86_400_000;
/** Every schedule has a time within this span. */
const SPAN_MS = 8 * DAY_MS;

/** Yields the scheduled times after a time, without end. */
export function* timesAfter(
  { at = [], everyMinutes, days = WEEKDAYS }: TriggerSettings,
  zone: string | undefined,
  afterMs: number,
): Generator<number, never> {
  let lastMs = afterMs;
  for (let day = Math.floor((afterMs + zoneOffsetMs(zone, afterMs)) / DAY_MS); ; day += 1) {
    if (!days.some((one) => one === WEEKDAYS[new Date(day * DAY_MS).getUTCDay()])) continue;
    const timeOf = (text: string): number => {
      const [hours = 0, minutes = 0] = text.split(":").map(Number);
      return timeOfLocal(zone, day * DAY_MS + (hours * 60 + minutes) * 60_000);
    };
    const times = at.map(timeOf).sort((a, b) => a - b);
    if (everyMinutes !== undefined)
      for (
        let [timeMs, endMs] = [timeOf("0:00"), timeOf("24:00")];
        timeMs < endMs;
        timeMs += everyMinutes * 60_000
      )
        times.push(timeMs);
    for (const timeMs of times) {
      if (timeMs > lastMs) yield timeMs;
      lastMs = Math.max(lastMs, timeMs);
    }
  }
}

export class ScheduleTrigger implements Trigger {
  readonly #parts: TriggerParts;
  readonly #times: Generator<number, never>;
  #memory: Memory;
  #nextMs: number;

  constructor(parts: TriggerParts) {
    const [{ clock, timeZone }, { markMs }] = [parts.sources.host, parts.memory];
    const nowMs = clock.wallMs();
    this.#parts = parts;
    this.#memory = parts.memory;
    this.#times = timesAfter(
      parts.settings,
      timeZone,
      isSetTime(markMs) ? Math.max(markMs, nowMs - SPAN_MS) : nowMs,
    );
    // Triggers begin again when the clock is set.
    this.#nextMs = isSetTime(nowMs) ? this.#times.next().value : Number.POSITIVE_INFINITY;
  }

  look(): number {
    const nowMs = this.#parts.sources.host.clock.wallMs();
    const due: number[] = [];
    for (; this.#nextMs <= nowMs; this.#nextMs = this.#times.next().value)
      if (!this.#memory.ids?.includes(String(this.#nextMs))) due.push(this.#nextMs);
    // Only the last one can run, and one alert stands for all before it.
    for (const dueMs of due.slice(-2)) {
      const isMissed = dueMs !== due.at(-1) || nowMs - dueMs > this.#parts.lateMs;
      this.#memory = { ...(isMissed ? this.#memory : withId(this.#memory, String(dueMs))), markMs: dueMs };
      this.#parts.emit(this.#memory, {
        dueMs,
        isMissed,
        cause: triggerText(this.#parts.settings),
        values: {},
      });
    }
    return this.#nextMs - nowMs;
  }
}
