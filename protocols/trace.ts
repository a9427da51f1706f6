/**
 * Every numbered message of a device is a trace, whose ids are computed and never sent: the device and each
 * box of its site come to the same ones, also after a crash. firmware/system/trace.ts samples by the last 56
 * bits, as OpenTelemetry's consistent sampling does.
 *
 *   trace id   hash of site and device (4 bytes), boot (4), mixed from seed, boot and sequence number (8)
 */
import { crc32 } from "./crc.ts";

export interface MessageId {
  readonly site: string;
  readonly device: string;
  readonly boot: number;
  readonly seq: number;
}

/** The welcome tells a device the share of its traces to sample in parts of this. */
export const TRACE_SHARES = 2 ** 24;
export const TRACE_ID_PATTERN = "^[0-9a-f]{32}$";

const encoder = new TextEncoder();

export function traceSeed({ site, device }: Pick<MessageId, "site" | "device">): number {
  return crc32(encoder.encode(`${site}/${device}`));
}

export function traceIdOf(id: MessageId): string {
  const seed = traceSeed(id);
  const low = mix(id.seq ^ mix(id.boot ^ seed));
  // A second hash, since two of some thousand devices may have one seed.
  return hex(hash(`${id.site}/${id.device}`)) + hex(id.boot) + hex(mix(low + seed)) + hex(low);
}

/** `name` is unique within the trace. */
export function spanIdOf(traceId: string, name: string): string {
  return hex(hash(traceId + name)) + hex(mix(hash(name + traceId)) | 1);
}

/** The header of W3C Trace Context, for a trace that is sampled. */
export function traceparent(span: { readonly traceId: string; readonly spanId: string }): string {
  return `00-${span.traceId}-${span.spanId}-01`;
}

/** Later versions of the header may add fields. */
const TRACEPARENT = /^(?!ff)[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(?:-|$)/;

/** Returns undefined for an invalid header, which the standard says to ignore. */
export function parseTraceparent(
  header: unknown,
): { readonly traceId: string; readonly parentId: string; readonly isSampled: boolean } | undefined {
  const [, traceId, parentId = "", flags = ""] = TRACEPARENT.exec(String(header)) ?? [];
  return traceId === undefined
    ? undefined
    : { traceId, parentId, isSampled: Number.parseInt(flags, 16) % 2 === 1 };
}

/** FNV-1a. */
function hash(text: string): number {
  let value = 0x811c9dc5;
  for (let at = 0; at < text.length; at += 1) value = Math.imul(value ^ text.charCodeAt(at), 0x01000193);
  return value;
}

/** MurmurHash3's finalizer. */
function mix(value: number): number {
  let mixed = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
