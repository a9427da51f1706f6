/** Fires once for each event of a device, which it knows by the number of its message. */

import type { Value } from "../../../../../protocols/messages.generated.ts";
import type { Start } from "../../../../model/service/automations.ts";
import { isSameValue } from "../../../../model/value-words.ts";
import { isInFuture } from "../../../../model/wall-clock.ts";
import { isOld } from "../../../data/old-values.ts";
import { searchLogs } from "../../../data/state/log-index.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { triggerText } from "../wording.ts";
import { IDS_MAX, type Memory, oldestSince, type Trigger, type TriggerParts, withId } from "./trigger.ts";

interface Sent {
  readonly name: string;
  readonly value?: Value | undefined;
  readonly timeMs: number;
  readonly boot?: number;
  readonly seq?: number;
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

export function eventKey(device: string, { boot, seq }: Sent): string {
  return `${device}/${boot}/${seq}`;
}

export class EventTrigger implements Trigger {
  readonly formulas = [];
  readonly #parts: TriggerParts;
  #memory: Memory;
  #hasSearched = false;

  constructor(parts: TriggerParts) {
    this.#parts = parts;
    this.#memory = parts.memory;
  }

  look(): number {
    if (!this.#hasSearched) this.#search();
    this.#hasSearched = true;
    return Number.POSITIVE_INFINITY;
  }

  event(event: Sent & { readonly isBacklog?: boolean }): void {
    this.look();
    this.#take(event, isOld(this.#parts.sources.host.clock.wallMs() - event.timeMs, event.isBacklog));
  }

  #search(): void {
    const {
      sources: { host },
      device,
      fromMs,
      newEvents,
    } = this.#parts;
    const query = {
      device,
      type: "event",
      fromMs: oldestSince(fromMs, [host.row(device)]),
      limit: SEARCHED_MAX,
      withNumbers: true,
    } as const;
    const { entries } = searchLogs(host.state, query);
    const ids = this.#memory.ids ?? [];
    // The events before the oldest one that a full memory has may have been forgotten.
    const known =
      ids.length < IDS_MAX ? -1 : entries.findLastIndex((entry) => ids.includes(this.#idOf(entry)));
    const late = entries.filter(({ name }) => name === CAME_LATE.name);
    for (const entry of entries.slice(0, known < 0 ? undefined : known).reverse()) {
      if (ids.includes(this.#idOf(entry))) continue;
      if (newEvents?.has(eventKey(device, entry)) === false) {
        this.#passOver(entry);
        continue;
      }
      const wasKept = late.some(({ timeMs }) => Math.abs(timeMs - entry.timeMs) < CAME_LATE.withinMs);
      // An event from the future came before the clock was set back, and may be of any age.
      this.#take(
        entry,
        wasKept || isInFuture(entry.timeMs, host.clock) || isOld(host.clock.wallMs() - entry.timeMs),
      );
    }
  }

  /**
   * An event from before the trigger was armed looks new when the clock has been set back to its time. Its id
   * is remembered, so that it does not start a run after a restart either.
   */
  #passOver(event: Sent): void {
    const { settings, emit } = this.#parts;
    if (!isWanted(settings, event) || event.timeMs < this.#memory.armedMs) return;
    this.#memory = withId(this.#memory, this.#idOf(event));
    emit(this.#memory);
  }

  #take(event: Sent, isMissed: boolean): void {
    const [{ settings, emit }, { ids, armedMs, markMs }, id] = [this.#parts, this.#memory, this.#idOf(event)];
    const { name, value, timeMs } = event;
    if (!isWanted(settings, event) || ids?.includes(id)) return;
    const isDoubtful = timeMs < armedMs;
    if (isDoubtful && this.#parts.clockStep === undefined) return;
    this.#memory = { ...withId(this.#memory, id), markMs: Math.max(markMs, timeMs) };
    emit(this.#memory, {
      dueMs: timeMs,
      isMissed: isMissed || isDoubtful,
      isDoubtful,
      cause: triggerText(settings),
      values: value === undefined ? {} : { [name]: value },
      details: value === undefined ? {} : { value },
    });
  }

  /** A board that has replaced another counts its messages from the start. */
  #idOf({ boot, seq }: Sent): string {
    const { idPrefix, sources, device } = this.#parts;
    return `${idPrefix}${sources.host.row(device)?.life ?? 0}/${boot}/${seq}`;
  }
}
