/**
 * What an edge node says from one NBIRTH to the next: devices and readings in, numbered messages out.
 * [tck-id-…] are the normative statements of Sparkplug 3.0.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import type { DeviceSummary, MetricSummary } from "../../../model/service/devices.ts";
import { AHEAD_MS_MAX } from "../../data/state/device-row.ts";
import { DATA_TYPE, type Metric, type Payload } from "./payload.ts";

export const REBIRTH = "Node Control/Rebirth";

export interface NodeMessage {
  readonly type: "NBIRTH" | "NDEATH" | "DBIRTH" | "DDATA" | "DDEATH";
  readonly device?: string;
  readonly payload: Payload;
}

export interface Reading {
  readonly metric: string;
  readonly timeMs: number;
  readonly value: number;
}

type States = Readonly<Record<string, Value>>;

export interface Device
  extends Pick<DeviceSummary, "id" | "board" | "app" | "version" | "metrics" | "stopped"> {
  /** Its present states. */
  readonly reported?: States;
}

interface BornState {
  readonly alias: number;
  readonly datatype: number;
  /** What the host shows, and since when. */
  live: Value | undefined;
  liveMs: number;
  /** Its value in the last report that was read from the log. */
  logged?: Value | undefined;
}

interface Born {
  readonly firmware: string;
  readonly metrics: Map<string, { readonly alias: number; newestMs: number }>;
  readonly states: Map<string, BornState>;
}

/** Without seq [tck-id-payloads-ndeath-seq]. */
export function nodeDeath(bdSeq: number): NodeMessage {
  return {
    type: "NDEATH",
    payload: { metrics: [{ name: "bdSeq", datatype: DATA_TYPE.int64, longValue: bdSeq }] },
  };
}

export class EdgeNode {
  readonly #born = new Map<string, Born>();
  #seq = 0;
  /** Unique in the whole node [tck-id-payloads-alias-uniqueness]. */
  #alias = 0;

  birth(bdSeq: number, nowMs: number): NodeMessage {
    this.#born.clear();
    this.#seq = 0;
    // Hosts ask for a rebirth by name, so it has no alias.
    const rebirth = { name: REBIRTH, datatype: DATA_TYPE.boolean, booleanValue: false };
    // [tck-id-payloads-alias-birth-requirement]
    const sequence = nodeDeath(bdSeq).payload.metrics.map((one) => ({ ...one, alias: this.#nextAlias() }));
    return { type: "NBIRTH", payload: this.#numbered([...sequence, rebirth], nowMs) };
  }

  /** Births and deaths after which exactly these live. */
  *living(devices: readonly Device[], nowMs: number): Generator<NodeMessage> {
    const ids = new Set(devices.map(({ id }) => id));
    for (const id of this.#born.keys()) if (!ids.has(id)) yield this.#death(id, nowMs);
    for (const device of devices) yield* this.#announced(device, nowMs);
  }

  /** What is no newer than a value that the host has is historical, and leaves that value alone. */
  *data(device: Device, readings: readonly Reading[], nowMs: number): Generator<NodeMessage> {
    // Metrics of an earlier firmware, which the device has no more.
    const former = new Set(readings.map(({ metric }) => metric));
    for (const { name } of device.metrics) former.delete(name);
    yield* this.#announced(
      { ...device, metrics: [...device.metrics, ...Array.from(former, (name) => ({ name, unit: "" }))] },
      nowMs,
    );
    const metrics = readings.flatMap(({ metric, timeMs, value }) => {
      const known = this.#born.get(device.id)?.metrics.get(metric);
      if (known === undefined) return [];
      // One from the future is of a clock that has been put back since.
      const isHistorical = timeMs <= known.newestMs && known.newestMs <= nowMs + AHEAD_MS_MAX;
      if (!isHistorical) known.newestMs = timeMs;
      return {
        alias: known.alias,
        // The specification would rather not have it here, but Tahu's JavaScript reads null without.
        datatype: DATA_TYPE.double,
        timestamp: Math.round(timeMs),
        doubleValue: value,
        ...(isHistorical && { isHistorical }),
      };
    });
    yield { type: "DDATA", device: device.id, payload: this.#numbered(metrics, nowMs) };
  }

  /** Sends the states that a report has changed. */
  *states(
    device: Device,
    { entries, timeMs }: { readonly entries: States; readonly timeMs: number },
    nowMs: number,
  ): Generator<NodeMessage> {
    if (Object.keys(entries).length === 0 && !device.stopped) return;
    yield* this.#announced(device, nowMs, entries);
    // A host keeps a value until it gets another, so the unknown states of a stopped app must become null.
    const unknown = [...((device.stopped && this.#born.get(device.id)?.states) || [])]
      .filter(
        ([name, { live }]) => live !== undefined && (entries[name] ?? device.reported?.[name]) === undefined,
      )
      .map(([name]) => [name, undefined] as const);
    const metrics = [...Object.entries(entries), ...unknown].flatMap(([name, value]) => {
      const known = this.#born.get(device.id)?.states.get(name);
      if (known === undefined || (value !== undefined && known.logged === value)) return [];
      // A host that lacks the present value must get it, whatever the clocks say.
      const isHistorical = timeMs <= known.liveMs && known.live === device.reported?.[name];
      Object.assign(known, { logged: value }, !isHistorical && { live: value, liveMs: timeMs });
      return {
        alias: known.alias,
        timestamp: Math.round(timeMs),
        ...typed(value, known.datatype),
        ...(isHistorical && { isHistorical }),
      };
    });
    if (metrics.length > 0)
      yield { type: "DDATA", device: device.id, payload: this.#numbered(metrics, nowMs) };
  }

  /** A birth names every metric that data will have, so a device with another one is born again. */
  *#announced(
    { id, board, app, version, metrics, reported = {} }: Device,
    nowMs: number,
    earlier: States = {},
  ): Generator<NodeMessage> {
    const known = this.#born.get(id);
    const firmware = `${app} ${version}`;
    const types = new Map(
      known?.firmware === firmware ? [...known.states].map(([name, one]) => [name, one.datatype]) : [],
    );
    // A state whose values have several types is a string.
    for (const [name, value] of [...Object.entries(reported), ...Object.entries(earlier)])
      types.set(
        name,
        (types.get(name) ?? typeOf(value)) === typeOf(value) ? typeOf(value) : DATA_TYPE.string,
      );
    const hasStates = [...types].every(([name, datatype]) => known?.states.get(name)?.datatype === datatype);
    if (known?.firmware === firmware && hasStates && metrics.every(({ name }) => known.metrics.has(name)))
      return;
    if (known !== undefined) yield this.#death(id, nowMs);
    const born: Born = { firmware, metrics: new Map(), states: new Map() };
    this.#born.set(id, born);
    const about = Object.entries({ "Hardware Model": board, FW: app, "FW Version": version }).map(
      ([name, stringValue]) => ({
        ...{ name: `Properties/${name}`, alias: this.#nextAlias(), datatype: DATA_TYPE.string, stringValue },
      }),
    );
    const declared = metrics.map((metric) => {
      const alias = this.#nextAlias();
      born.metrics.set(metric.name, { alias, newestMs: metric.timeMs ?? 0 });
      return { ...declarationOf(metric), alias };
    });
    const states = [...types].map(([name, datatype]) => {
      const [alias, live] = [this.#nextAlias(), reported[name]];
      born.states.set(name, { alias, datatype, live, liveMs: nowMs });
      return { name: `States/${name}`, alias, ...typed(live, datatype) };
    });
    yield { type: "DBIRTH", device: id, payload: this.#numbered([...about, ...declared, ...states], nowMs) };
  }

  #nextAlias(): number {
    this.#alias += 1;
    return this.#alias;
  }

  #death(device: string, nowMs: number): NodeMessage {
    this.#born.delete(device);
    return { type: "DDEATH", device, payload: this.#numbered([], nowMs) };
  }

  #numbered(metrics: readonly Metric[], timestamp: number): Payload {
    const seq = this.#seq;
    this.#seq = (seq + 1) % 256;
    return { timestamp, seq, metrics: metrics.map((metric) => ({ timestamp, ...metric })) };
  }
}

function typeOf(value: Value): number {
  return typeof value === "boolean"
    ? DATA_TYPE.boolean
    : typeof value === "number"
      ? DATA_TYPE.double
      : DATA_TYPE.string;
}

function typed(value: Value | undefined, datatype: number): Metric {
  if (value === undefined) return { datatype, isNull: true };
  if (datatype === DATA_TYPE.string || typeof value === "string")
    return { datatype, stringValue: String(value) };
  return typeof value === "boolean" ? { datatype, booleanValue: value } : { datatype, doubleValue: value };
}

function declarationOf({ name, unit, value, timeMs }: MetricSummary): Metric {
  return {
    ...{ name, datatype: DATA_TYPE.double },
    ...(value === undefined || timeMs === undefined
      ? { isNull: true }
      : { doubleValue: value, timestamp: Math.round(timeMs) }),
    ...(unit !== "" && {
      properties: { keys: ["engUnit"], values: [{ type: DATA_TYPE.string, stringValue: unit }] },
    }),
  };
}
