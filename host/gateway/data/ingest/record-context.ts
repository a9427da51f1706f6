/**
 * What a record needs in order to mean the same whenever and wherever it is read, and its bytes in the log's
 * compact format (record.ts). A flag in the record's head says which of the parts in brackets are there.
 *
 * ```
 *   context    wallMs, [life u32], [clock u32], [checksum of the names u32 | count, name and unit of each],
 *              [telemetry], [age]
 *   telemetry  boot, seq, uptimeUs, readings x 8 + layout, [hlc], then [metric] [offsetUs] value of each
 *   age        the microseconds from the message's time to wallMs; without telemetry, from the boot's start
 * ```
 */

import { crc32 } from "../../../../protocols/crc.ts";
import type { Message, Telemetry } from "../../../../protocols/messages.generated.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import { interned } from "../interned.ts";
import type { CompactReader, CompactWriter } from "./compact-bytes.ts";

/** A reading names its metric by its index in such a list. */
export type MetricNames = readonly { readonly name: string; readonly unit: string }[];

/** The clock of a time that the writing gateway did not give, and that its corrections must not move. */
export const OTHER_CLOCK = 0;

export interface RecordContext {
  /** The life of the board (life.ts). */
  readonly life: number;
  /**
   * The id of the clock that gave the time. A gateway's clock gets a new id whenever it is started or set.
   */
  readonly clock: number;
  /** When the message's boot began by that clock, in whole microseconds since 1970. */
  readonly originUs?: number | undefined;
  /** The metrics of a telemetry message, or the checksum of the list that its hello or model has. */
  readonly names?: MetricNames | number | undefined;
  /** Nobody knows exactly when the boot began. */
  readonly isEstimated?: boolean;
  /** The message has waited in the board's flash. */
  readonly isBacklog?: boolean;
}

export interface ContextPart {
  readonly wallMs: number;
  readonly context: RecordContext;
  /** The record's message, if it is packed here instead of following as CBOR. */
  readonly packed: Telemetry | undefined;
}

export const FLAG = {
  life: 1,
  clock: 2,
  checksum: 4,
  names: 8,
  packed: 16,
  age: 32,
  estimated: 64,
  backlog: 128,
};
export const LAYOUT = { hlc: 1, metrics: 2, offsets: 4, end: 8 };
const PACKED_FIELDS: ReadonlySet<string> = new Set(["kind", "boot", "seq", "uptimeUs", "readings", "hlc"]);

const decoder = new TextDecoder();
const checksums = new WeakMap<MetricNames, number>();

export function namesInModel({ metrics }: DeviceModel): MetricNames {
  return interned(metrics.map(({ name, unit }) => ({ name, unit })));
}

/** Reads the names that a board sends with its backlog. Each name and each unit follows its length. */
export function namesInBacklog(bytes: Uint8Array): MetricNames {
  const metrics: MetricNames[number][] = [];
  let at = 0;
  const next = (): string => {
    const start = at + 1;
    at = start + (bytes[at] ?? 0);
    return decoder.decode(bytes.subarray(start, at));
  };
  while (at < bytes.length) metrics.push({ name: next() || `metric-${metrics.length}`, unit: next() });
  return metrics;
}

/** Returns the checksum that an app with large tables sends in place of those names. */
export function checksumInBacklog(bytes: Uint8Array): number | undefined {
  const isChecksum = bytes.length === 6 && bytes[0] === 0 && bytes[1] === 4;
  return isChecksum ? new DataView(bytes.buffer, bytes.byteOffset).getUint32(2, true) : undefined;
}

/** The list must never change afterwards. Boards compute the same checksum (firmware/system/telemetry.ts). */
export function checksumOfNames(names: MetricNames): number {
  let checksum = checksums.get(names);
  if (checksum === undefined) {
    checksum = crc32(new TextEncoder().encode(JSON.stringify(names.map(({ name, unit }) => [name, unit]))));
    checksums.set(names, checksum);
  }
  return checksum;
}

/** Returns whether the packed form has room for every field of the message. */
export function isPackable(message: Message): message is Telemetry {
  if (message.kind !== "telemetry") return false;
  for (const field in message) if (!PACKED_FIELDS.has(field)) return false;
  return true;
}

/** Returns the flags for the record's head. */
export function writeContext(writer: CompactWriter, { wallMs, context, packed }: ContextPart): number {
  const { life, clock, originUs, names, isEstimated, isBacklog } = context;
  let flags = (isEstimated ? FLAG.estimated : 0) | (isBacklog ? FLAG.backlog : 0);
  writer.number(wallMs);
  if (life !== 0) {
    flags |= FLAG.life;
    writer.u32(life);
  }
  if (clock !== OTHER_CLOCK) {
    flags |= FLAG.clock;
    writer.u32(clock);
  }
  if (typeof names === "number") {
    flags |= FLAG.checksum;
    writer.u32(names);
  } else if (names !== undefined) {
    flags |= FLAG.names;
    writer.count(names.length);
    for (const { name, unit } of names) {
      writer.string(name);
      writer.string(unit);
    }
  }
  if (packed !== undefined) {
    flags |= FLAG.packed;
    writeTelemetry(writer, packed, Math.floor(wallMs));
  }
  if (originUs === undefined) return flags;
  writer.number(latestOriginUs(wallMs, packed) - originUs);
  return flags | FLAG.age;
}

export function readContext(reader: CompactReader, flags: number): ContextPart {
  const wallMs = reader.number();
  const life = flags & FLAG.life ? reader.u32() : 0;
  const clock = flags & FLAG.clock ? reader.u32() : OTHER_CLOCK;
  const names = flags & FLAG.checksum ? reader.u32() : flags & FLAG.names ? readNames(reader) : undefined;
  const packed = flags & FLAG.packed ? readTelemetry(reader, Math.floor(wallMs)) : undefined;
  const originUs = flags & FLAG.age ? latestOriginUs(wallMs, packed) - reader.number() : undefined;
  const [isEstimated, isBacklog] = [(flags & FLAG.estimated) !== 0, (flags & FLAG.backlog) !== 0];
  return { wallMs, packed, context: { life, clock, originUs, names, isEstimated, isBacklog } };
}

function latestOriginUs(wallMs: number, packed: Telemetry | undefined): number {
  return Math.floor(wallMs) * 1000 - (packed?.uptimeUs ?? 0);
}

function readNames(reader: CompactReader): MetricNames {
  const names: MetricNames[number][] = [];
  for (let left = reader.count(); left > 0; left -= 1)
    names.push({ name: reader.string(), unit: reader.string() });
  return names;
}

function writeTelemetry(
  writer: CompactWriter,
  { boot, seq, uptimeUs, readings, hlc }: Telemetry,
  wallMs: number,
): void {
  let layout = hlc === undefined ? 0 : LAYOUT.hlc;
  for (let at = 0; at < readings.length; at += 1) {
    if (readings[at]?.metric !== at) layout |= LAYOUT.metrics;
    if (readings[at]?.offsetUs !== 0) layout |= LAYOUT.offsets;
  }
  writer.count(boot);
  writer.count(seq);
  writer.count(uptimeUs);
  writer.count(readings.length * LAYOUT.end + layout);
  if (hlc !== undefined) {
    writer.number(Number(hlc >> 16n) - wallMs);
    writer.count(Number(hlc & 0xffffn));
  }
  for (const { metric, offsetUs, value } of readings) {
    if (layout & LAYOUT.metrics) writer.count(metric);
    if (layout & LAYOUT.offsets) writer.count(offsetUs);
    writer.number(value);
  }
}

function readTelemetry(reader: CompactReader, wallMs: number): Telemetry {
  const [boot, seq, uptimeUs, layout] = [reader.count(), reader.count(), reader.count(), reader.count()];
  const hlc =
    layout & LAYOUT.hlc ? (BigInt(reader.number() + wallMs) << 16n) | BigInt(reader.count()) : undefined;
  const readings: Telemetry["readings"][number][] = [];
  for (let at = 0; at < Math.floor(layout / LAYOUT.end); at += 1)
    readings.push({
      metric: layout & LAYOUT.metrics ? reader.count() : at,
      offsetUs: layout & LAYOUT.offsets ? reader.count() : 0,
      value: reader.number(),
    });
  if (hlc === undefined) return { kind: "telemetry", boot, seq, uptimeUs, readings };
  return { kind: "telemetry", boot, seq, uptimeUs, readings, hlc };
}
