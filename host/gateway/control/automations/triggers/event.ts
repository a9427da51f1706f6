/** Fires once for each event of a device, which it knows by the number of its message. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Start } from "../../../../model/service/automations.ts";
import { isSameValue } from "../../../../model/value-words.ts";
import { isOld } from "../../../data/old-values.ts";
import { searchLogs } from "../../../data/state/log-index.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { IDS_MAX, oldestSince, type Trigger, type TriggerParts, withId } from "./trigger.ts";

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

export function isWanted(
  { event = "", equals }: Start,
  { name, value }: Pick<Sent, "name" | "value">,
): boolean {
  return (
    keyOfName(name) === keyOfName(event) &&
    (equals === undefined || (value !== undefined && isSameValue(value, equals)))
  );
}

export class EventTrigger implements Trigger {
  readonly formulas = [];
  readonly #parts: TriggerParts;
  #hasSearched = false;

  constructor(parts: TriggerParts) {
    this.#parts = parts;
  }

  /** Takes the stored events that nobody has looked at. */
  look(): undefined {
    if (this.#hasSearched) return;
    this.#hasSearched = true;
    const { sources, settings, options, memory } = this.#parts;
    const { device } = options;
    // A new trigger remembers the events from before it, so that none of them can ever look new.
    const isNew = memory.markMs <= memory.armedMs;
    const fromMs = isNew ? 0 : oldestSince(this.#parts.fromMs, [sources.host.row(device)]);
    const query = { device, type: "event", fromMs, limit: SEARCHED_MAX, withNumbers: true } as const;
    const { entries } = searchLogs(sources.host.state, query);
    const earlier = entries.filter((one) => isNew && isWanted(settings, one) && one.timeMs < memory.armedMs);
    const passed = earlier.slice(0, IDS_MAX).map((one) => this.#idOf(one));
    if (passed.length > 0) this.#parts.remember({ ids: passed.reverse(), markMs: memory.armedMs + 1 });
    const { ids = [] } = this.#parts.memory;
    // The events before the oldest one that a full memory has may have been forgotten.
    const known = ids.length < IDS_MAX ? -1 : entries.findLastIndex((one) => ids.includes(this.#idOf(one)));
    const late = entries.filter(({ name }) => name === CAME_LATE.name);
    for (const one of entries.slice(0, known < 0 ? undefined : known).reverse())
      this.event(
        one,
        late.some(({ timeMs }) => Math.abs(timeMs - one.timeMs) < CAME_LATE.withinMs),
      );
  }

  event(event: Sent, wasKept = false): void {
    const { settings, memory, sources } = this.#parts;
    const { name, value, timeMs, isBacklog } = event;
    if (!isWanted(settings, event) || memory.ids?.includes(this.#idOf(event)) || timeMs < memory.armedMs)
      return;
    this.#parts.remember(
      { ...withId(memory, this.#idOf(event)), markMs: Math.max(memory.markMs, timeMs) },
      {
        dueMs: timeMs,
        isMissed: wasKept || isOld(sources.time.ageOf(timeMs), isBacklog),
        values: value === undefined ? {} : { [name]: value },
        details: value === undefined ? {} : { value },
      },
    );
  }

  /** A board that has replaced another counts its messages from the start. */
  #idOf({ boot, seq }: Sent): string {
    const { idPrefix, sources, options } = this.#parts;
    return `${idPrefix}${sources.host.row(options.device)?.life ?? 0}/${boot}/${seq}`;
  }
}
