/**
 * The table of present values, from which conditions and steps switch outputs.
 *
 * The history is a poor source for the present. It lags behind, a full disk stops it, and it is ordered by a
 * clock that can be set back. So this table is filled when a report arrives, and the latest arrival wins. A
 * value that it lacks comes from the device's row, which has the last one that was stored.
 *
 * A state has one of three qualities, as in OPC UA:
 *
 *   good          The device has reported it since the last gap (../gaps.ts).
 *   unconfirmed   A report may have been missed, and the last value holds.
 *   unknown       It is unconfirmed and its device is overdue, or it was already old when it arrived.
 *
 * A reading needs no confirmation, because it becomes unknown with age.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { passedMs } from "../../../model/wall-clock.ts";
import { isOld } from "../../data/old-values.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { SeriesName } from "./stored-samples.ts";

/** A stored reading whose time is at most so much later than that of a heard one may be the same. */
const ECHO_MS = 100;

interface Reading {
  readonly value: number;
  /** When it was measured, by passedMs(). */
  readonly atMs: number;
  /** It came on its arrival, and not from the log. */
  readonly isHeard: boolean;
}

/** A state from before a gap that the row lacks. It holds until the row has another value than `stored`. */
type Held = readonly [value: Value, stored: Value | null];

interface Present {
  /** What the device has reported to this node since the last gap. */
  good: Map<string, Value>;
  held?: Map<string, Held> | undefined;
  readings?: Map<string, Reading>;
}

/** What the table has and the rows lack, in a form that outlasts a restart. */
export interface Unstored {
  readonly states: readonly (readonly [name: string, held: Held])[];
  readonly readings: readonly (readonly [name: string, value: number, wallMs: number])[];
}

export class PresentValues {
  /** Returns whether an unconfirmed state of the device has held for too long. */
  isOverdue: (device: string) => boolean = () => false;
  readonly #host: Pick<GatewayHost, "clock" | "row" | "ownership">;
  readonly #devices = new Map<string, Present>();

  constructor(host: Pick<GatewayHost, "clock" | "row" | "ownership">) {
    this.#host = host;
  }

  /** Returns undefined for an unknown value. */
  read({ row, subject, name }: SeriesName, maxAgeMs: number): Value | undefined {
    const { clock } = this.#host;
    const present = this.#devices.get(row.id);
    const wasOld = row.oldValues?.includes(name);
    if (subject === "metric") {
      const [live, stored] = [present?.readings?.get(name), wasOld ? undefined : row.values[name]];
      // A stored reading lies in the future if the clock has been set back since.
      const ageMs = live ? passedMs(clock) - live.atMs : Math.abs(clock.wallMs() - (stored?.timeMs ?? 0));
      const value = (live ?? stored)?.value;
      return ageMs < maxAgeMs && Number.isFinite(value) ? value : undefined;
    }
    const [good, held] = [present?.good.get(name), present?.held?.get(name)];
    if (good !== undefined) return good;
    if (this.isOverdue(row.id) && !isVariable(row.reported, name)) return undefined;
    const stored = storedState(row, name);
    return held?.[1] === stored ? held[0] : wasOld ? undefined : (stored ?? undefined);
  }

  /** Returns whether this node has heard that state since the last gap. */
  isGood(device: string, state: string): boolean {
    return this.#devices.get(device)?.good.has(state) ?? false;
  }

  /** Takes states that a device has just sent. With `isWhole`, it has no others. */
  heard(device: string, states: Readonly<Record<string, Value>>, isWhole = false): void {
    const present = this.#open(device);
    if (isWhole) present.good.clear();
    for (const [name, value] of Object.entries(states)) {
      present.good.set(name, value);
      present.held?.delete(name);
    }
  }

  /** Takes states that are newer than the table's, but too late to be good. Those that differ come from the row. */
  overtaken(device: string, states: Readonly<Record<string, Value>>): void {
    const { good, held } = this.#open(device);
    for (const [name, value] of Object.entries(states)) {
      if (good.get(name) !== value) good.delete(name);
      if (held?.get(name)?.[0] !== value) held?.delete(name);
    }
  }

  /** Takes a reading. One without an age has just arrived. */
  measured(device: string, metric: string, value: number, ageMs?: number): void {
    const present = this.#open(device);
    present.readings ??= new Map();
    present.readings.set(metric, {
      value,
      atMs: passedMs(this.#host.clock) - (ageMs ?? 0),
      isHeard: ageMs === undefined,
    });
  }

  /** Takes a stored record. Those that this node has heard on their arrival are no news. */
  stored(one: Applied, isOwn: boolean, isRead: boolean): void {
    const { clock, ownership } = this.#host;
    const { id } = one.row;
    const present = this.#devices.get(id);
    if (one.type === "history") present?.readings?.delete(one.metric);
    if (one.type === "edited" && one.row.isRemoved) this.#devices.delete(id);
    // Another node hears the device now, or the device has sent changes that this node has missed.
    if (one.type === "reported" && present && !isOwn && (one.isBacklog || !ownership.serves(id))) {
      for (const [name, value] of present.good) if (one.entries[name] !== value) present.good.delete(name);
      present.held = undefined;
    }
    if (one.type !== "readings" || !isRead) return;
    for (const { metric, value, timeMs } of one.readings) {
      const known = present?.readings?.get(metric);
      const ageMs = Math.max(clock.wallMs() - timeMs, 0);
      const newerMs = known === undefined ? Number.POSITIVE_INFINITY : passedMs(clock) - known.atMs - ageMs;
      const isOlder = one.isBacklog && newerMs < 0;
      // A late message is stored without having been heard.
      const isEcho = isOwn && known?.isHeard && newerMs < ECHO_MS;
      if (!isOld(ageMs, one.isBacklog) && !isOlder && !isEcho) this.measured(id, metric, value, ageMs);
    }
  }

  /** Makes the device's states unconfirmed. */
  lostSight(device: string): void {
    const present = this.#devices.get(device);
    if (present === undefined) return;
    const { states } = this.#unstoredOf(device, present);
    present.held = states.length > 0 ? new Map(states) : undefined;
    present.good = new Map();
  }

  /** Forgets the readings of a device that no expression reads any longer. */
  dropReadings(device: string): void {
    this.#devices.get(device)?.readings?.clear();
  }

  unstored(device: string): Unstored | undefined {
    const present = this.#devices.get(device);
    const unstored = present && this.#unstoredOf(device, present);
    return unstored?.states.length || unstored?.readings.length ? unstored : undefined;
  }

  /** Restores the values that unstored() has returned before a restart. */
  restore(device: string, { states, readings }: Unstored): void {
    const { clock, row } = this.#host;
    this.#open(device).held = new Map(states);
    for (const [name, value, wallMs] of readings)
      if (wallMs > (row(device)?.values[name]?.timeMs ?? 0))
        this.measured(device, name, value, Math.abs(clock.wallMs() - wallMs));
  }

  #unstoredOf(device: string, { good, held = new Map(), readings = new Map() }: Present): Unstored {
    const { clock } = this.#host;
    const row = this.#host.row(device);
    const states = [...good].map(([name, value]) => [name, [value, storedState(row, name)]] as const);
    return {
      states: [...held, ...states].filter(
        ([name, [value, stored]]) => value !== stored && stored === storedState(row, name),
      ),
      readings: [...readings]
        .filter(([name, { value }]) => Number.isFinite(value) && value !== row?.values[name]?.value)
        .map(([name, { value, atMs }]) => [name, value, clock.wallMs() - (passedMs(clock) - atMs)]),
    };
  }

  #open(device: string): Present {
    const present = this.#devices.get(device) ?? { good: new Map() };
    this.#devices.set(device, present);
    return present;
  }
}

function storedState(row: DeviceRow | undefined, name: string): Value | null {
  return row !== undefined && Object.hasOwn(row.reported.entries, name)
    ? (row.reported.entries[name] as Value)
    : null;
}
