/** The triggers that fire once for something that has happened: an event of a device, or the gateway's start. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Start } from "../../../../model/service/automations.ts";
import { isSameValue } from "../../../../model/value-words.ts";
import { isOld } from "../../../data/old-values.ts";
import { searchLogs } from "../../../data/state/log-index.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { IDS_MAX, oldestSince, Trigger, withId } from "./trigger.ts";

interface Sent {
  readonly name: string;
  readonly value?: Value | undefined;
  readonly timeMs: number;
  readonly boot?: number;
  readonly seq?: number;
  readonly isBacklog?: boolean;
}

/** A search for the events that nobody has looked at reads this many, the newest first. */
const SEARCHED_MAX = 1000;
/** An adapter sends this event soon after messages that a broker had kept, whose true times nobody knows. */
const CAME_LATE = { name: "came-late", withinMs: 1000 };

export function isWanted({ event = "", equals }: Start, { name, value }: Omit<Sent, "timeMs">): boolean {
  if (keyOfName(name) !== keyOfName(event)) return false;
  return equals === undefined || (value !== undefined && isSameValue(value, equals));
}

/** The runner remembers that this has fired, because triggers are armed more often than gateways start. */
export class StartTrigger extends Trigger {
  readonly formulas = [];

  protected fireIfDue(): undefined {
    if (!this.runner.isStartDue) return;
    this.runner.isStartDue = false;
    this.remember({}, { dueMs: this.sources.host.clock.wallMs(), isMissed: false, values: {} });
  }
}

/** It knows each event by the number of its message. */
export class EventTrigger extends Trigger {
  readonly formulas = [];
  #hasSearched = false;

  /** Takes an event that has just been stored. */
  stored(event: Sent): void {
    if (this.isResting) return;
    this.look();
    this.#take(event, false);
  }

  /** Takes the stored events that nobody has looked at. */
  protected fireIfDue(): undefined {
    if (this.#hasSearched) return;
    this.#hasSearched = true;
    const { sources, settings, options, memory } = this;
    const { device } = options;
    // A new trigger remembers the events from before it, so that none of them can ever look new.
    const isNew = memory.markMs <= memory.armedMs;
    const fromMs = isNew ? 0 : oldestSince(this.fromMs, [sources.host.row(device)]);
    const query = { device, type: "event", fromMs, limit: SEARCHED_MAX, withNumbers: true } as const;
    const { entries } = searchLogs(sources.host.state, query);
    const earlier = entries.filter((one) => isNew && isWanted(settings, one) && one.timeMs < memory.armedMs);
    const passed = earlier.slice(0, IDS_MAX).map((one) => this.#idOf(one));
    if (passed.length > 0) this.remember({ ids: passed.reverse(), markMs: memory.armedMs + 1 });
    const { ids = [] } = this.memory;
    // The events before the oldest one that a full memory has may have been forgotten.
    const known = ids.length < IDS_MAX ? -1 : entries.findLastIndex((one) => ids.includes(this.#idOf(one)));
    const late = entries.filter(({ name }) => name === CAME_LATE.name);
    for (const one of entries.slice(0, known < 0 ? undefined : known).reverse()) {
      const wasKept = late.some(({ timeMs }) => Math.abs(timeMs - one.timeMs) < CAME_LATE.withinMs);
      this.#take(one, wasKept);
    }
  }

  #take(event: Sent, wasKept: boolean): void {
    const { settings, memory, sources } = this;
    const { name, value, timeMs, isBacklog } = event;
    if (!isWanted(settings, event) || memory.ids?.includes(this.#idOf(event)) || timeMs < memory.armedMs)
      return;
    this.remember(
      { ...withId(memory, this.#idOf(event)), markMs: Math.max(memory.markMs, timeMs) },
      {
        dueMs: timeMs,
        isMissed: wasKept || isOld(sources.time.ageOf(timeMs), isBacklog),
        values: value === undefined ? {} : { [name]: value },
        details: value === undefined ? {} : { value },
      },
    );
  }

  /** A board that has replaced another counts its messages from the start, so an id has the board's life. */
  #idOf({ boot, seq }: Sent): string {
    const { device } = this.options;
    // The memory outlives an edit of the watched device, so the ids of two devices must differ.
    const prefix = device === this.runner.device ? "" : `${device}/`;
    return `${prefix}${this.sources.host.row(device)?.life ?? 0}/${boot}/${seq}`;
  }
}
