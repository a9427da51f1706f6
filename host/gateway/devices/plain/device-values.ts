/**
 * Gives each field of a third-party device its metric, state or event, and keeps the device's model. Three
 * rules hold here, also across restarts, because the model is stored:
 *
 * - Two fields never share a name. The second one to want a name gets a suffix.
 * - A metric keeps its unit. A value in another unit is converted, or else starts a metric of its own.
 * - What a device has declared still holds while its description is missing.
 *
 * A state or an event has at most 24 characters, as on a board. A metric gets its whole name if abbreviations
 * cannot make it that short. Up to version 0.5.0 it got a hash instead, and lookups take both (model/metric-names.ts).
 */

import anyAscii from "any-ascii";
import { LIMITS } from "../../../../protocols/table.ts";
import {
  type DeviceModel,
  type EventModel,
  type MetricModel,
  MODEL_NAME_BYTES_MAX,
  MODEL_VALUES_MAX,
  type StateModel,
  VALUE_LABEL_CHARS_MAX,
} from "../../../model/device-model.ts";
import { hashed, isSameMetric } from "../../../model/metric-names.ts";
import { converted, preferredUnit } from "../../../model/units.ts";
import { interned } from "../../data/interned.ts";
import type { KnownDevice, ProxyHost } from "../links/proxy-port.ts";
import { isSameAccepted } from "./accepted.ts";
import {
  type Decoded,
  type DecodedEvent,
  type DecodedReading,
  type DecodedState,
  slugOf,
} from "./decoder.ts";
import { inSeriesOfSensors, type SensorSetting } from "./sensor-series.ts";

const NAME_CHARS_MAX = LIMITS.METRIC_NAME_BYTES_MAX;
/** The words that make the names of real devices too long. */
const ABBREVIATED = new Map([
  ["temperature", "temp"],
  ["humidity", "hum"],
  ["setpoint", "set"],
  ["calibration", "cal"],
  ["consumption", "used"],
  ["illuminance", "lux"],
  ["percentage", "pct"],
  ["sensitivity", "sens"],
]);

/** What the names of a device's values depend on, beside the device. */
export interface Namer extends Pick<ProxyHost, "needsHashedName"> {
  /** Returns the setting `plain.sensors`, which may change at any time. */
  readonly sensors?: () => readonly SensorSetting[];
}

type NeedsHash = NonNullable<ProxyHost["needsHashedName"]>;

interface Named {
  readonly name: string;
  readonly field?: string;
}

/** The metrics, the states or the events of one device. */
class Entries<Entry extends Named> {
  /** The collections exist only while they are needed, because most devices have no states or events. */
  #byField: Map<string, Entry> | undefined;
  #takenNames: Set<string> | undefined;
  #deleted: Set<string> | undefined;
  /** Names with a history. Early versions cut long names, and those stay. */
  readonly #stored: readonly string[];
  readonly #needsHash: NeedsHash;
  #isChanged = false;

  constructor(stored: readonly string[], needsHash: NeedsHash = always) {
    this.#needsHash = needsHash;
    this.#stored = stored.filter((name) => name.length === NAME_CHARS_MAX);
  }

  get all(): Entry[] {
    return [...(this.#byField?.values() ?? [])];
  }

  of(field: string): Entry | undefined {
    return this.#byField?.get(field);
  }

  /** Returns whether an entry has changed since the last call. */
  takeChanged(): boolean {
    const isChanged = this.#isChanged;
    this.#isChanged = false;
    this.#takenNames = undefined;
    return isChanged;
  }

  /** Adds the entries that it lacks. */
  absorb(entries: readonly Entry[] = []): void {
    for (const entry of entries) {
      const field = entry.field ?? entry.name;
      if (this.of(field) !== undefined || this.#names.has(entry.name) || this.#isFull) continue;
      if (!this.#deleted?.has(field)) this.#set(field, entry);
    }
  }

  /** Adds or replaces the entry of a field. Returns undefined if there is no room for it. */
  put(field: string, wanted: string, meaning: Omit<Entry, keyof Named>, isNamed = false): Entry | undefined {
    const known = this.of(field);
    if (known === undefined && this.#isFull) return undefined;
    const name = known?.name ?? (isNamed ? wanted : this.#freeName(wanted, field));
    const given = Object.entries(meaning).filter(([, value]) => value !== undefined);
    const entry = { name, ...Object.fromEntries(given), ...(field === name ? {} : { field }) } as Entry;
    this.#set(field, interned(entry));
    this.#isChanged = true;
    return entry;
  }

  delete(field: string): void {
    this.#names.delete(this.of(field)?.name ?? "");
    this.#byField?.delete(field);
    this.#deleted ??= new Set();
    this.#deleted.add(field);
    this.#isChanged = true;
  }

  #set(field: string, entry: Entry): void {
    this.#byField ??= new Map();
    this.#byField.set(field, entry);
    this.#names.add(entry.name);
  }

  get #names(): Set<string> {
    this.#takenNames ??= new Set(this.all.map(({ name }) => name));
    return this.#takenNames;
  }

  get #isFull(): boolean {
    return (this.#byField?.size ?? 0) >= MODEL_VALUES_MAX;
  }

  #freeName(wanted: string, field: string): string {
    const whole = nameOf(wanted);
    const cut = whole.slice(0, NAME_CHARS_MAX);
    const choices =
      whole === cut || this.#stored.includes(cut) ? [cut, shortNameOf(whole)] : [shortNameOf(whole)];
    const short =
      choices.find((name) => !this.#names.has(name)) ??
      hashed(whole, { of: field, charsMax: NAME_CHARS_MAX });
    if (whole === cut || [cut, abbreviated(whole)].includes(short)) return short;
    const fits = (name: string): boolean => name.length <= MODEL_NAME_BYTES_MAX && !this.#names.has(name);
    const long =
      [whole, abbreviated(whole)].find(fits) ?? hashed(whole, { of: field, charsMax: MODEL_NAME_BYTES_MAX });
    return this.#needsHash(short, isSameMetric(short, long)) ? short : long;
  }
}

const always = (): boolean => true;

function abbreviated(name: string): string {
  return name.replace(/[a-z]+/g, (word) => ABBREVIATED.get(word) ?? word);
}

function nameOf(wanted: string): string {
  return slugOf(wanted) || slugOf(anyAscii(wanted)) || "value";
}

/** Returns the name that a state gets if no other has taken it. */
export function shortNameOf(wanted: string): string {
  const name = nameOf(wanted);
  if (name.length <= NAME_CHARS_MAX) return name;
  const short = abbreviated(name);
  return short.length <= NAME_CHARS_MAX ? short : hashed(name, { of: name, charsMax: NAME_CHARS_MAX });
}

/** A name that had to be shortened is its own label. A label stays while the description is missing. */
function labelOf(
  declared: string | undefined,
  wanted: string,
  known: string | undefined,
): string | undefined {
  const label = declared ?? known ?? (wanted.length > NAME_CHARS_MAX ? wanted : undefined);
  if (label === undefined || label === known) return label;
  return (
    label
      .slice(0, VALUE_LABEL_CHARS_MAX)
      .replace(/[\p{Cc}\p{Cs}]/gu, " ")
      .trim() || undefined
  );
}

export interface Placed {
  readonly metric: MetricModel;
  /** The value in the metric's unit. */
  readonly value: number;
}

export class DeviceValues {
  readonly #metrics: Entries<MetricModel>;
  readonly #states: Entries<StateModel>;
  readonly #events = new Entries<EventModel>([]);
  readonly #sensors: Namer["sensors"];
  #absorbed: DeviceModel | undefined;

  constructor(known: KnownDevice | undefined, { needsHashedName, sensors }: Namer = {}) {
    this.#sensors = sensors;
    this.#metrics = new Entries(known?.metrics ?? [], needsHashedName);
    this.#states = new Entries(known?.metrics ?? []);
    this.absorb(known?.model);
  }

  /** Adds what another node of the site has stored about the device. */
  absorb(model: DeviceModel | undefined): void {
    if (model === undefined || model === this.#absorbed) return;
    this.#absorbed = model;
    this.#metrics.absorb(model.metrics);
    this.#states.absorb(model.states);
    this.#events.absorb(model.events);
  }

  /** Returns whether the model has changed since the last call. */
  takeChanged(): boolean {
    return [this.#metrics.takeChanged(), this.#states.takeChanged(), this.#events.takeChanged()].includes(
      true,
    );
  }

  get model(): Required<Pick<DeviceModel, "metrics" | "states" | "events">> {
    return { metrics: this.#metrics.all, states: this.#states.all, events: this.#events.all };
  }

  /** Forgets a setting that the device's description has shown to be a reading, and returns its name. */
  dropSetting({ isUndeclared, metric, field = metric }: DecodedReading): string | undefined {
    const state = isUndeclared === false ? this.#states.of(field) : undefined;
    if (state?.isReadOnly !== false) return undefined;
    this.#states.delete(field);
    return state.name;
  }

  /** Returns whether a number without a description is a state, because an earlier description said so. */
  isState({ isUndeclared, field, metric }: DecodedReading): boolean {
    return isUndeclared === true && this.#states.of(field ?? metric)?.isReadOnly === false;
  }

  hasState({ name, field = name }: DecodedState): boolean {
    return this.#states.of(field) !== undefined;
  }

  /** Returns the message with each reading of a sensor that has an address in that sensor's series. */
  bySensors(id: string, decoded: Decoded): Decoded {
    const failed = decoded.failedFields?.flatMap((field) => this.#metrics.of(field)?.name ?? []);
    if (failed !== undefined) return { ...decoded, failed };
    if (!decoded.readings.some(({ sensor }) => sensor !== undefined)) return decoded;
    const settings = this.#sensors?.().filter(({ device = id }) => device === id) ?? [];
    return { ...decoded, ...inSeriesOfSensors(decoded.readings, this.#metrics.all, settings) };
  }

  /** Returns undefined if the device has too many metrics. */
  place(reading: DecodedReading): Placed | undefined {
    const { metric: wanted, field = wanted, unit } = reading;
    if (reading.isUnitAssumed && this.#metrics.of(field) === undefined) {
      const bare = this.#placeIn(`${field} without unit`, `${wanted} without unit`, { ...reading, unit: "" });
      return bare === "other quantity" ? undefined : bare;
    }
    const placed = this.#placeIn(field, wanted, reading);
    if (placed !== "other quantity") return placed;
    const apart = this.#placeIn(`${field} in ${unit}`, `${wanted} ${unit.replace("%", "pct")}`, reading);
    return apart === "other quantity" ? undefined : apart;
  }

  /** Returns the metric of each reading, or undefined unless all of them are stored as they were sent. */
  literalMetricsOf(readings: readonly DecodedReading[]): readonly string[] | undefined {
    const names: string[] = [];
    for (const reading of readings) {
      const metric = this.isState(reading) ? undefined : this.place(reading)?.metric;
      if (metric === undefined || metric.sentUnit !== undefined) return undefined;
      names.push(metric.name);
    }
    return interned(names);
  }

  #placeIn(field: string, wanted: string, reading: DecodedReading): Placed | "other quantity" | undefined {
    const known = this.#metrics.of(field);
    const sentUnit =
      (reading.isUnitAssumed && known?.sentUnit) || reading.unit || (known?.sentUnit ?? known?.unit ?? "");
    // Readings without a unit were stored as they came, so that metric must never be converted.
    const unit = known === undefined ? preferredUnit(sentUnit) : known.unit || sentUnit;
    const value = converted(reading.value, sentUnit, unit);
    // A unit that an earlier version could not convert has its own metric already, which rules may read.
    if (value === undefined || (sentUnit !== unit && this.#metrics.of(`${field} in ${reading.unit}`)))
      return "other quantity";
    const meant = reading.isUndeclared && known !== undefined ? known : reading;
    const label = labelOf(reading.label, wanted, known?.label);
    const { sensor = known?.sensor, mayReplace = known?.mayReplace } = reading;
    const isSame =
      known?.unit === unit &&
      known.sensor === sensor &&
      known.standIn === undefined &&
      known.label === label &&
      (known.sentUnit ?? unit) === sentUnit &&
      known.kind === meant.kind &&
      known.class === meant.class &&
      known.expiresMs === meant.expiresMs &&
      known.wrapsAt === meant.wrapsAt;
    if (isSame) return { metric: known, value };
    const meaning = { label, unit, kind: meant.kind, class: meant.class, wrapsAt: meant.wrapsAt };
    const sent = sentUnit === unit ? {} : { sentUnit };
    const metric = this.#metrics.put(field, wanted, {
      ...meaning,
      ...sent,
      expiresMs: meant.expiresMs,
      sensor,
      mayReplace,
    } as MetricModel);
    return metric && { metric, value };
  }

  /** Returns undefined if the device has too many states. */
  state(state: DecodedState): StateModel | undefined {
    const {
      name,
      field = name,
      kind = "state",
      unit,
      isInverted,
      sentAs,
      isSettable,
      control,
      expiresMs,
    } = state;
    const known = this.#states.of(field);
    if (known !== undefined && state.isUndeclared) return known;
    const isReadOnly = control === undefined ? (isSettable === undefined ? undefined : !isSettable) : false;
    const accepts = isReadOnly ? undefined : state.accepts;
    const label = labelOf(state.label, name, known?.label);
    const isSame =
      known?.kind === kind &&
      known.label === label &&
      known.class === state.class &&
      known.unit === unit &&
      known.isInverted === isInverted &&
      known.sentAs?.join() === sentAs?.join() &&
      known.isReadOnly === isReadOnly &&
      known.expiresMs === expiresMs &&
      isSameAccepted(known.accepts, accepts);
    if (isSame) return known;
    const meaning = {
      label,
      kind,
      class: state.class,
      unit,
      isInverted,
      sentAs,
      isReadOnly,
      accepts,
      expiresMs,
    };
    return this.#states.put(field, name, meaning as StateModel, state.isNamed);
  }

  /** Returns undefined if the device has too many events. */
  event(event: DecodedEvent): EventModel | undefined {
    const { name, field = name } = event;
    const known = this.#events.of(field);
    const label = labelOf(event.label, name, known?.label);
    if (known !== undefined && known.class === event.class && known.label === label) return known;
    return this.#events.put(field, name, { label, class: event.class } as EventModel);
  }
}
