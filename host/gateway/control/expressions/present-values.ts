/**
 * The table of present values, from which conditions and steps switch outputs.
 *
 * The history is a poor source for the present. It lags behind, a full disk stops it, and it is ordered by a
 * clock that can be set back. So this table is filled when a report arrives. Of two times that a device has stated,
 * the later wins, as in the device's row. A value that the table lacks comes from that row.
 *
 * A state has one of three qualities, as in OPC UA:
 *
 *   good          The device has reported it since the last gap (../gaps.ts).
 *   unconfirmed   A report may have been missed, and the last value holds.
 *   unknown       It no longer counts (known-values.ts), or it was already old when it arrived.
 *
 * A reading needs no confirmation, because it becomes unknown with age. Apart from that, a state or a reading can
 * be in doubt (doubts.ts).
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Sample } from "../../../model/sample.ts";
import type { DoubtReason, ValueDoubt, ValueDoubts } from "../../../model/value-doubts.ts";
import type { Doubtful, Observation } from "../../data/adapter-writes.ts";
import { isOld } from "../../data/old-values.ts";
import { outlastsApp } from "../../data/state/app-states.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isVariable } from "../../data/state/variables.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Moment, SiteTime } from "../site-time.ts";
import { Doubts } from "./doubts.ts";
import { ECHO_MS, lapsedFromMs, lifetimeOf, possibleReading } from "./known-values.ts";
import type { SeriesName } from "./series-name.ts";

/** The times of readings are rounded, so two that differ by less than this are the same. */
const ROUNDING_MS = 2;
const NEVER = Number.POSITIVE_INFINITY;

type Host = Pick<GatewayHost, "clock" | "row" | "ownership" | "appender" | "projection">;

interface Reading {
  readonly value: number;
  /** The time that it has in the history. */
  readonly measured: Moment;
  /** The age counts from here, whatever the device's clock says. It is absent if the reading came from the log. */
  readonly heard: Moment | undefined;
}

/** A state from before a gap that the row lacks. It holds until the row has another value than `stored`. */
type Held = readonly [value: Value, stored: Value | null];

interface Present {
  /** What the device has reported to this node since the last gap. */
  good: Map<string, Value>;
  held?: Map<string, Held> | undefined;
  /** The states that a bridge has answered for since the last gap. */
  answered?: Set<string> | undefined;
  readings?: Map<string, Reading>;
  /** The board's app has stopped. With a full disk, the row still has its earlier states. */
  isStopped?: boolean;
  /** The names of the values that were heard long after the time that they state. */
  readonly old: Set<string>;
  /** When the device was last found gone, and whether it still is. Readings from before that never count again. */
  gone?: { readonly at: Moment; isOver: boolean };
  /** When the states that expire were last reported. */
  expiring?: Map<string, Moment | undefined>;
  /** While a batch is being taken, the row is ahead of these states. */
  passing?: DeviceRow["reported"]["entries"] | undefined;
}

/** Whoever reads the table. */
interface Readers {
  readonly devices: ReadonlyMap<string, unknown>;
  readonly watchers: { look(): void };
  arrived(device: string, skippedMs?: number): void;
}

/** What the table has and the rows lack, in a form that outlasts a restart. */
export interface Unstored {
  readonly states: readonly (readonly [name: string, held: Held])[];
  readonly readings: readonly (readonly [name: string, value: number, wallMs: number])[];
  readonly doubts?: ValueDoubts | undefined;
}

export class PresentValues {
  /** Returns whether the device is reported as silent, or its broker has been down for as long. */
  isGone: (device: string) => boolean = () => false;
  readonly doubts: Doubts;
  readonly #host: Host;
  readonly #time: SiteTime;
  readonly #devices = new Map<string, Present>();

  constructor(host: Host, time: SiteTime) {
    this.doubts = new Doubts(host);
    this.#host = host;
    this.#time = time;
  }

  /** Returns undefined for an unknown value. With `onlyNews`, that includes one that was heard long after its time. */
  read(series: SeriesName, maxAgeMs: number, onlyNews = false): Value | undefined {
    const { row, subject, name } = series;
    if (this.#isGone(row.id) && !isVariable(row.reported, name)) return undefined;
    const present = this.#devices.get(row.id);
    const wasOld = row.oldValues?.includes(name);
    const lifetimeMs = lifetimeOf(series, maxAgeMs);
    if (onlyNews && present?.old.has(name)) return undefined;
    if (subject === "metric") {
      const [live, stored] = [present?.readings?.get(name), wasOld ? undefined : row.values[name]];
      if (row.lapses && lapsedFromMs(series, live?.measured.wallMs() ?? stored?.timeMs ?? 0) < NEVER)
        return undefined;
      const ageMs = (live?.heard ?? live?.measured)?.ageMs() ?? this.#time.ageOf(stored?.timeMs ?? 0);
      const value = possibleReading(series, (live ?? stored)?.value ?? Number.NaN);
      const isFresh = ageMs < lifetimeMs && ageMs <= (present?.gone?.at.ageMs() ?? ageMs);
      return isFresh && Number.isFinite(value) ? value : undefined;
    }
    if (lifetimeMs < NEVER && this.#ageOfState(row, name) >= lifetimeMs) return undefined;
    const [good, held] = [present?.good.get(name), present?.held?.get(name)];
    if (good !== undefined) return good;
    if (present?.isStopped && !outlastsApp(row.reported, name)) return undefined;
    const stored = stateIn(present?.passing ?? row.reported.entries, name);
    return held?.[1] === stored ? held[0] : wasOld ? undefined : (stored ?? undefined);
  }

  #isGone(device: string): boolean {
    const gone = this.#devices.get(device)?.gone;
    const isGone = this.isGone(device);
    if (isGone && gone?.isOver !== false) this.#open(device).gone = { at: this.#time.at(), isOver: false };
    if (!isGone && gone) gone.isOver = true;
    return isGone;
  }

  /** Only the node that hears a device sees it repeat a state. The others go by its last message. */
  #ageOfState({ id, lastSeenMs }: DeviceRow, name: string): number {
    const present = this.#open(id);
    present.expiring ??= new Map();
    const heard = this.#host.ownership.serves(id) ? present.expiring.get(name) : undefined;
    present.expiring.set(name, heard);
    return heard?.ageMs() ?? this.#time.ageOf(lastSeenMs);
  }

  /** Returns whether a value may be unknown or in doubt, although the history does not show that yet. */
  isSuspect(series: SeriesName): boolean {
    return this.doubts.of(series.row, series.name) !== undefined || this.read(series, NEVER) === undefined;
  }

  /** Returns the last live value of a metric or state that is in doubt. */
  readFormer(series: SeriesName, { former, formerMs }: ValueDoubt, maxAgeMs: number): Value | undefined {
    if (formerMs === undefined) return former;
    const isFresh = this.#time.ageOf(formerMs) < lifetimeOf(series, maxAgeMs);
    return isFresh && Number.isFinite(possibleReading(series, Number(former))) ? former : undefined;
  }

  /** Returns the value that has last arrived here, or undefined if the row is all that there is. */
  newestOf({ row, subject, name }: SeriesName): Sample | undefined {
    const present = this.#devices.get(row.id);
    const reading = subject === "metric" ? present?.readings?.get(name) : undefined;
    if (reading?.heard !== undefined)
      return { timeMs: Math.round(reading.measured.wallMs()), value: reading.value };
    const held = present?.held?.get(name);
    const value =
      present?.good.get(name) ?? (held?.[1] === stateIn(row.reported.entries, name) ? held[0] : undefined);
    return subject === "state" && value !== undefined
      ? { timeMs: this.#host.clock.wallMs(), value }
      : undefined;
  }

  /** Returns whether this node has heard that state since the last gap. */
  isGood(device: string, state: string): boolean {
    return this.#devices.get(device)?.good.has(state) ?? false;
  }

  /** Works like isGood(), but the word of the device's bridge counts too. */
  isAnswered(device: string, state: string): boolean {
    return this.isGood(device, state) || this.#devices.get(device)?.answered?.has(state) === true;
  }

  /** Takes states that a device has just sent, and returns those that are live. */
  heard(
    device: string,
    states: Readonly<Record<string, Value>>,
    { isWhole, isOld: areOld, answers }: Pick<Observation, "isWhole" | "isOld" | "answers"> = {},
  ): Readonly<Record<string, Value>> {
    const present = this.#open(device);
    const row = this.#host.row(device) ?? { id: device };
    const sent = Object.entries(states);
    const live = this.doubts.mayHaveAny(row)
      ? sent.filter(([name, value]) => this.doubts.weigh(row, name, value, answers?.includes(name)))
      : sent;
    if (isWhole) present.good.clear();
    for (const [name, value] of live) {
      present.good.set(name, value);
      if (present.expiring?.has(name)) present.expiring.set(name, this.#time.at());
      present.old[areOld ? "add" : "delete"](name);
      present.held?.delete(name);
    }
    return live.length === sent.length ? states : Object.fromEntries(live);
  }

  /** Takes values that are not live. If an expression reads the device, even its very first values are in doubt. */
  doubted(
    device: string,
    { reason, states = {}, readings = {}, isUpToDate, isReport }: Doubtful,
    { areOld, isRead }: { readonly areOld: boolean | undefined; readonly isRead: boolean },
  ): void {
    const row = this.#host.row(device);
    if (row === undefined && !isRead) return;
    const present = this.#open(device);
    const begun: Record<string, ValueDoubt> = {};
    const begin = (name: string, value: Value, former: Value, formerMs?: number): void => {
      const doubt = nextDoubt(this.doubts.of(row ?? { id: device }, name), {
        reason,
        value,
        former,
        ...(formerMs && { formerMs }),
      });
      if (doubt !== undefined) begun[name] = doubt;
    };
    // A first value contradicts nothing. So any report proves it, as it would if the gateway had come later.
    const beginFirst = (name: string, value: Value): void => {
      if (isRead && !isReport) begun[name] = { reason: reason === "reloaded" ? "repeated" : reason, value };
    };
    for (const [name, value] of Object.entries(states)) {
      const [held, stored] = [present.held?.get(name), stateIn(row?.reported.entries ?? {}, name)];
      const former = present.good.get(name) ?? (held?.[1] === stored ? held[0] : stored);
      if (isUpToDate) present.answered = (present.answered ?? new Set()).add(name);
      if (value === former) continue;
      if (former !== null) begin(name, value, former);
      else beginFirst(name, value);
      present.good.delete(name);
      present.held ??= new Map();
      if (areOld) present.held.delete(name);
      else present.held.set(name, [value, stored]);
    }
    for (const [name, value] of Object.entries(readings)) {
      const live = present.readings?.get(name);
      const former = live ? { value: live.value, timeMs: live.measured.wallMs() } : row?.values[name];
      if (former === undefined) beginFirst(name, value);
      // A late reading also makes an equal value look younger than it is.
      if (Number.isFinite(former?.value) && former && (value !== former.value || reason === "late"))
        begin(name, value, former.value, former.timeMs);
    }
    this.doubts.begin(device, begun);
  }

  /** Puts stored values in doubt, so that only a live message or a person makes them count again. */
  distrust(row: DeviceRow, names: readonly string[], reason: DoubtReason): void {
    const doubts = names.flatMap((name) => {
      const value = stateIn(row.reported.entries, name) ?? row.values[name]?.value;
      return value === undefined ||
        this.doubts.of(row, name)?.reason === "reloaded" ||
        isVariable(row.reported, name)
        ? []
        : [[name, { reason, value }] as const];
    });
    this.doubts.begin(row.id, Object.fromEntries(doubts));
  }

  /** Takes a person's word for the present values. Their doubts end, and states count as reported. */
  confirm(row: DeviceRow, names: readonly string[]): void {
    const shown = this.presentRow(row);
    for (const name of names) {
      const state = stateIn(shown.reported.entries, name);
      const value = state ?? shown.values[name]?.value;
      if (value !== undefined && this.doubts.of(row, name)) this.doubts.end(row.id, name, value);
      if (state !== null) this.heard(row.id, { [name]: state });
    }
  }

  /** Returns the row as it would be if all present values were stored. */
  presentRow(row: DeviceRow): DeviceRow {
    const { states = [], readings = [] } = this.unstored(row.id) ?? {};
    const values = readings.map(([name, value, timeMs]) => [
      name,
      { unit: "", ...row.values[name], value, timeMs },
    ]);
    const entries = states.map(([name, [value]]) => [name, value]);
    return {
      ...row,
      doubts: this.doubts.allOf(row),
      values: { ...row.values, ...Object.fromEntries(values) },
      reported: { ...row.reported, entries: { ...row.reported.entries, ...Object.fromEntries(entries) } },
    };
  }

  setStopped(device: string, isStopped: boolean): void {
    this.#open(device).isStopped = isStopped;
  }

  /** Takes states that are newer than the table's, but too late to be good. Those that differ come from the row. */
  overtaken(device: string, states: Readonly<Record<string, Value>>): void {
    const { good, held } = this.#open(device);
    for (const [name, value] of Object.entries(states)) {
      if (good.get(name) !== value) good.delete(name);
      if (held?.get(name)?.[0] !== value) held?.delete(name);
    }
  }

  /** Takes a live reading with the time that it will have in the history, unless a later one is known. */
  measured(device: string, metric: string, value: number, timeMs: number, isKept = true): void {
    const row = this.#host.row(device);
    const knownMs =
      this.#devices.get(device)?.readings?.get(metric)?.measured.wallMs() ?? row?.values[metric]?.timeMs;
    // A known time in the future shows that the gateway's clock has been set back.
    if (knownMs !== undefined && timeMs < knownMs - ROUNDING_MS && knownMs <= this.#host.clock.wallMs())
      return;
    const doubted = row ?? { id: device };
    if (this.doubts.mayHaveAny(doubted)) this.doubts.weigh(doubted, metric, value);
    if (isKept) this.#setReading(device, metric, value, timeMs, true);
  }

  #setReading(device: string, metric: string, value: number, timeMs: number, isHeard: boolean): void {
    const present = this.#open(device);
    present.readings ??= new Map();
    present.old[isHeard && isOld(this.#host.clock.wallMs() - timeMs) ? "add" : "delete"](metric);
    present.readings.set(metric, {
      value,
      measured: this.#time.at(timeMs),
      heard: isHeard ? this.#time.at() : undefined,
    });
  }

  /** Takes a batch of stored records. The readers look at each of its messages before the next one replaces it. */
  stored(applied: readonly Applied[], isOwn: boolean, readers: Readers): void {
    // The values of one message have the same time, and no name occurs twice among them.
    const messages = new Map<string, { readonly timeMs: number; readonly names: Set<string> }>();
    const begin = (device: string, name: string, timeMs: number): void => {
      const last = messages.get(device);
      const isSame = last !== undefined && last.timeMs === timeMs && !last.names.has(name);
      if (last !== undefined && !isSame) readers.watchers.look();
      messages.set(device, { timeMs, names: isSame ? last.names.add(name) : new Set([name]) });
      readers.arrived(device);
    };
    const reports = applied.flatMap((one) =>
      one.type === "reported" && readers.devices.has(one.row.id) ? one : [],
    );
    for (const { row, former } of reports) this.#open(row.id).passing ??= former;
    for (const one of applied) {
      const { id } = one.row;
      const present = this.#devices.get(id);
      if (one.type === "doubts") readers.arrived(id);
      if (one.type === "readings" && one.row.doubts) this.#replaceRestored(one);
      if (one.type === "history") present?.readings?.delete(one.metric);
      if (one.type === "edited" && one.row.isRemoved) this.#devices.delete(id);
      if (one.type === "reported" && present) {
        const isLate = one.isBacklog || (!isOwn && isOld(this.#host.clock.wallMs() - one.reportedMs));
        if (isLate) readers.arrived(id, one.reportedMs);
        else begin(id, "", one.reportedMs);
        if (present.passing && !isLate) present.passing = one.entries;
        if (isOwn || (!one.isBacklog && this.#host.ownership.serves(id))) continue;
        // Another node hears the device now, or the device has sent changes that this node has missed.
        for (const [name, value] of present.good) if (one.entries[name] !== value) present.good.delete(name);
        present.held = undefined;
        present.isStopped = false;
      }
      if (one.type !== "readings" || !readers.devices.has(id)) continue;
      for (const { metric, value, timeMs } of one.readings) {
        const known = this.#devices.get(id)?.readings?.get(metric);
        const newerMs = timeMs - (known?.measured.wallMs() ?? Number.NEGATIVE_INFINITY);
        const isLate = isOld(this.#host.clock.wallMs() - timeMs, one.isBacklog);
        // A message that this node has heard on its arrival is no news. A late one is stored without having been heard.
        if (known?.heard && newerMs < ECHO_MS && !isLate) continue;
        if (isLate || ((one.isBacklog || !isOwn) && newerMs < 0)) readers.arrived(id, timeMs);
        else {
          begin(id, metric, Math.floor(timeMs));
          this.#setReading(id, metric, value, timeMs, false);
        }
      }
    }
    for (const { row } of reports) this.#open(row.id).passing = undefined;
    this.doubts.writeAll();
  }

  /** The readings of boards and computed metrics have not been heard before they are stored. */
  #replaceRestored({ row, readings, isBacklog }: Extract<Applied, { type: "readings" }>): void {
    for (const { metric, value, timeMs } of readings)
      if (this.doubts.of(row, metric)?.reason === "restored" && !isOld(this.#time.ageOf(timeMs), isBacklog))
        this.doubts.end(row.id, metric, value);
  }

  /** Makes the device's states unconfirmed. */
  lostSight(device: string): void {
    const present = this.#devices.get(device);
    if (present === undefined) return;
    const { states } = this.#unstoredOf(device, present);
    present.held = states.length > 0 ? new Map(states) : undefined;
    for (const name of present.good.keys()) present.old.delete(name);
    present.good = new Map();
    present.answered = undefined;
    present.isStopped = false;
  }

  /** Forgets the readings of a device that no expression reads any longer. */
  dropReadings(device: string): void {
    this.#devices.get(device)?.readings?.clear();
  }

  unstored(device: string): Unstored | undefined {
    const present = this.#devices.get(device);
    const unstored = present && this.#unstoredOf(device, present);
    return unstored?.states.length || unstored?.readings.length || unstored?.doubts ? unstored : undefined;
  }

  /** Restores the values that unstored() has returned before a restart. */
  restore(device: string, { states, readings, doubts = {} }: Unstored): void {
    const { clock, row } = this.#host;
    this.doubts.begin(device, doubts);
    this.#open(device).held = new Map(states);
    for (const [name, value, wallMs] of readings)
      if (wallMs > (row(device)?.values[name]?.timeMs ?? 0))
        this.#setReading(device, name, value, clock.wallMs() - this.#time.ageOf(wallMs), false);
  }

  #unstoredOf(device: string, { good, held = new Map(), readings = new Map() }: Present): Unstored {
    const row = this.#host.row(device);
    const entries = row?.reported.entries ?? {};
    const states = [...good].map(([name, value]) => [name, [value, stateIn(entries, name)]] as const);
    return {
      states: [...held, ...states].filter(
        ([name, [value, stored]]) => value !== stored && stored === stateIn(entries, name),
      ),
      readings: [...readings]
        .filter(([name, { value }]) => Number.isFinite(value) && value !== row?.values[name]?.value)
        .map(([name, { value, measured, heard = measured }]) => [name, value, heard.wallMs()]),
      doubts: this.doubts.unstoredOf(device),
    };
  }

  #open(device: string): Present {
    const present = this.#devices.get(device) ?? { good: new Map(), old: new Set() };
    this.#devices.set(device, present);
    return present;
  }
}

/** Returns undefined if the doubt before says the same. */
function nextDoubt(before: ValueDoubt | undefined, next: ValueDoubt): ValueDoubt | undefined {
  if (before === undefined) return next;
  const { reason, value, former } = next;
  if (before.reason === "reloaded" && before.value === value) return undefined;
  if (former === before.former) return { ...before, reason, value };
  // After two changes in doubt, the last live value says nothing. "Dry", and then a late "wet" and "dry", is no proof.
  return before.former === undefined && before.reason === reason && reason !== "reloaded"
    ? undefined
    : { reason, value };
}

function stateIn(entries: DeviceRow["reported"]["entries"], name: string): Value | null {
  return Object.hasOwn(entries, name) ? (entries[name] as Value) : null;
}
