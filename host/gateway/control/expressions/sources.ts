/** The sources that this node's expressions read. It passes each stored sample to its source. */

import { matches } from "../../../model/alerts/match.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { isInside } from "../../data/state/places.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { SiteTime } from "../site-time.ts";
import { possibleReading } from "./known-values.ts";
import { PresentValues } from "./present-values.ts";
import { reportLagOf } from "./report-lag.ts";
import { Source, type SourceReader } from "./source.ts";
import { type Input, keyOfName } from "./translation.ts";
import { Watchers } from "./watchers.ts";

/** The app of the devices that have only computed values. */
export const VIRTUAL_APP = "computed-values";
const LOCAL_APPS: readonly string[] = ["modbus", "firmata", VIRTUAL_APP];

/** Returns whether the reports of a device pass through the broker. */
export function needsBroker(host: Pick<GatewayHost, "isCabled">, { id, app, board }: DeviceRow): boolean {
  return !host.isCabled(id) && !LOCAL_APPS.includes(app) && !LOCAL_APPS.includes(board);
}
const TRIM_EVERY_MS = 60_000;

export interface Quality {
  readonly isKnown: boolean;
  /** The inputs in doubt without which the result would be another. */
  readonly doubted: readonly Source[];
}

export interface ComputedFacts {
  /** Returns whether the device has such a computed value, even if that has had no result yet. */
  has(device: string, key: string): boolean;
  /** Returns what a computed value reads, also through other computed values. */
  inputsOf(device: string, key: string): readonly Source[];
  /** Says whether a computed value's formula has a result by the present values, and whether that rests on a doubt. */
  qualityOf(device: string, key: string): Quality;
  /** Returns whether it is a computed value that does not apply at that time. */
  isNull(device: string, key: string, timeMs: number): boolean;
  /** Returns whether it is a computed value that does not apply, or only waits for its window to fill. */
  isResting(device: string, key: string, timeMs: number): boolean;
}

export class Sources {
  readonly host: GatewayHost;
  readonly time: SiteTime;
  readonly present: PresentValues;
  readonly watchers: Watchers;
  /** It changes when a device may have joined or left a tag or a place. */
  generation = 0;
  /** The computed values set this. */
  computed: ComputedFacts | undefined;
  /** Returns whether an interlock or a followed condition reads the device. */
  switchesLoads: (device: string) => boolean = () => false;
  /** Sources for one page of the past end at this time. Set it before they are read. */
  endMs = Number.POSITIVE_INFINITY;
  /** The devices that expressions read. Only this class changes it. */
  readonly devices = new Map<string, Source[]>();
  #byTag: Map<string, DeviceRow[]> | undefined;
  #deviceCount = 0;
  #edition = 0;
  #trimmedMs = 0;
  #keepsUnused = false;

  constructor(host: GatewayHost, present?: PresentValues) {
    this.host = host;
    this.time = new SiteTime(host);
    this.present = present ?? new PresentValues(host, this.time);
    this.watchers = new Watchers(host);
  }

  /**
   * Returns sources for one look at the past. New samples do not disturb them, and what they load is no
   * burden on the live rules. They outlive their formulas until dropUnused(), so the next device shares them.
   */
  forPreview(): Sources {
    const sources = new Sources(this.host, this.present);
    sources.computed = this.computed;
    sources.#keepsUnused = true;
    return sources;
  }

  dropUnused(): void {
    for (const [device, all] of this.devices)
      this.devices.set(
        device,
        all.filter(({ readers }) => readers.size > 0),
      );
  }

  open(device: string, key: string, reader: SourceReader): Source {
    const all = this.devices.get(device) ?? [];
    const source = all.find((one) => one.key === key) ?? new Source(this.host, device, key, () => this.endMs);
    if (!all.includes(source)) this.devices.set(device, [...all, source]);
    source.readers.add(reader);
    return source;
  }

  release(source: Source, reader: SourceReader): void {
    if (!source.readers.delete(reader) || source.readers.size > 0 || this.#keepsUnused) return;
    const others = this.devices.get(source.device)?.filter((one) => one !== source) ?? [];
    if (others.length > 0) return void this.devices.set(source.device, others);
    this.devices.delete(source.device);
    this.present.dropReadings(source.device);
  }

  rowsOf(match: DeviceMatch): readonly DeviceRow[] {
    const { rows } = this.host.projection;
    const candidates = match.device
      ? [rows.get(match.device) ?? []].flat()
      : match.tag
        ? this.#tagged(match.tag)
        : [...rows.values()];
    return candidates.filter(
      ({ id: device, tags = [], place = "", isRemoved }) =>
        !isRemoved && matches(match, { device, tags, place }),
    );
  }

  /** Returns the members of a tag that an expression of this device reads. */
  membersOf(tag: string, relation: Input["relation"], device: string): readonly string[] {
    const own = this.host.row(device);
    const isRelated = (row: DeviceRow): boolean =>
      own !== undefined &&
      !row.isOutOfService &&
      (relation === "inside" ? isInside(row, own) : isInside(own, row));
    // A total that was given the tag of its parts must not count itself.
    return this.rowsOf({ tag })
      .filter((row) => (relation ? isRelated(row) : row.app !== VIRTUAL_APP))
      .map(({ id }) => id);
  }

  /** Returns the devices that a setting applies to. The empty id stands for the site as a whole. */
  devicesOf(match: DeviceMatch): readonly string[] {
    return (match.tag ?? match.place) === undefined
      ? [match.device ?? ""]
      : this.rowsOf(match).map(({ id }) => id);
  }

  /** Tells the readers of a device that the table of present values has news, or has skipped a late sample. */
  arrived(device: string, skippedMs?: number): void {
    for (const { readers } of this.devices.get(device) ?? [])
      for (const reader of readers) reader.arrived?.(skippedMs);
  }

  applied(applied: readonly Applied[], isOwn: boolean): void {
    if (this.devices.size > 0) this.followClock();
    for (const one of applied) {
      if (one.type === "edited") this.#regroup();
      for (const source of this.devices.get(one.row.id) ?? []) this.#pass(one, source);
    }
    this.present.stored(applied, isOwn, this);
  }

  get dueMs(): number {
    return this.devices.size > 0 ? this.#trimmedMs + TRIM_EVERY_MS : Number.POSITIVE_INFINITY;
  }

  tick(): void {
    const { clock, projection } = this.host;
    const isDue = clock.monotonicMs() - this.#trimmedMs >= TRIM_EVERY_MS;
    this.followClock();
    // A node that catches up learns of tags without seeing their edits.
    if (projection.rows.size !== this.#deviceCount || (isDue && this.host.copies)) this.#regroup();
    if (!isDue) return;
    this.#trimmedMs = clock.monotonicMs();
    const nowMs = clock.wallMs();
    for (const sources of this.devices.values())
      for (const source of sources)
        if (source.series === undefined) source.reset();
        else source.trim(nowMs);
  }

  /** Empties the caches if their times are out of date. */
  followClock(): void {
    if (this.#edition === this.time.edition) return;
    this.#edition = this.time.edition;
    for (const sources of this.devices.values()) for (const source of sources) source.reset();
  }

  #pass(one: Applied, source: Source): void {
    if (source.series?.row !== one.row || one.type === "edited" || one.type === "model") source.reset();
    const name = source.series?.name;
    if (name === undefined) return;
    if (one.type === "reported" && source.isState) {
      const value = one.entries[name];
      if (value !== source.samples.at(-1)?.value) source.lag = reportLagOf(one, this.host.clock.wallMs());
      source.add({ timeMs: one.reportedMs, value }, one.offset);
    }
    if (one.type === "lateState" && source.isState && one.state === name) {
      source.reset();
      for (const reader of source.readers) reader.changed(one.timeMs);
      this.arrived(source.device, one.timeMs);
    }
    if (one.type === "history" && one.metric === name) {
      source.reset();
      for (const reader of source.readers) reader[one.isNews ? "changed" : "edited"]?.(one.fromMs);
      if (one.isNews) this.arrived(source.device, one.fromMs);
    }
    if (one.type === "absences" && !one.row.absences?.at(-1)?.isExcused)
      for (const reader of source.readers) reader.edited?.(one.row.absences?.at(-1)?.fromMs ?? 0);
    const lapse = one.type === "lapses" && !source.isState ? one.row.lapses?.[name] : undefined;
    if (lapse !== undefined && lapse.lastMs === one.row.values[name]?.timeMs)
      for (const reader of source.readers) reader.edited?.(lapse.fromMs);
    if (one.type !== "readings") return;
    for (const { metric, timeMs, value } of one.readings) {
      if (source.isState && keyOfName(metric) === source.key) source.reset();
      if (metric !== source.series?.name) continue;
      const isKnown = Number.isFinite(possibleReading(source.series, value));
      source.add({ timeMs, value: isKnown ? value : undefined }, one.offset);
    }
  }

  #regroup(): void {
    this.generation += 1;
    this.#byTag = undefined;
    this.#deviceCount = this.host.projection.rows.size;
  }

  #tagged(tag: string): readonly DeviceRow[] {
    if (this.#byTag === undefined) {
      this.#byTag = new Map();
      for (const row of [...this.host.projection.rows.keys()].flatMap((id) => this.host.row(id) ?? []))
        for (const one of row.tags ?? []) if (!this.#byTag.get(one)?.push(row)) this.#byTag.set(one, [row]);
    }
    return this.#byTag.get(tag) ?? [];
  }
}
