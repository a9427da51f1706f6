/**
 * Each change of a device's firmware, settings and notes, projected from the site's log and kept longer than
 * it. An entry is the whole part, so the last one before a time says how it was, in whatever order copies
 * came.
 *
 *   gateway/past/DEVICE/PART/TIME STAMP   JSON
 */

import { type DevicePast, PAST_PARTS } from "../../../model/service/apply.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import type { LogRecord } from "../ingest/record.ts";
import { entriesOf, stampText } from "./device-row.ts";

export const PAST_DAYS = 400;
const KEPT_MS = PAST_DAYS * 86_400_000;
const TIME_CHARS = 16;

type Part = (typeof PAST_PARTS)[number];

/** A relay's state is reported all day, so what devices report is kept only as long as their readings. */
export function keepPast(transaction: StateTransaction, record: LogRecord, reportedKeptMs: number): void {
  const parts = partsOf(record);
  if (parts === undefined) return;
  for (const [part, value] of Object.entries(parts)) {
    if (value === undefined) continue;
    const [prefix, json] = [prefixOf(record.device, part), JSON.stringify(value)];
    if (part === "firmware" && lastOf(transaction, prefix, record.wallMs)?.json === json) continue;
    transaction.put(
      `${keyOf(prefix, record.wallMs)} ${stampText(record.stamp)}`,
      new TextEncoder().encode(json),
    );
    // Two for one, and never the last of the old ones: that still held afterwards.
    const to = keyOf(prefix, record.wallMs - (part === "reported" ? reportedKeptMs : KEPT_MS));
    for (const [key] of [...transaction.range({ from: prefix, to, limit: 3 })].slice(0, -1))
      transaction.delete(key);
  }
}

export function pastOf(state: StateReader, device: string, timeMs: number): DevicePast {
  const parts = PAST_PARTS.flatMap((part) => {
    const last = lastOf(state, prefixOf(device, part), timeMs);
    return last === undefined ? [] : [[part, { sinceMs: last.sinceMs, value: JSON.parse(last.json) }]];
  });
  return { device, timeMs, ...Object.fromEntries(parts) };
}

function partsOf({ body }: LogRecord): Partial<Record<Part, unknown>> | undefined {
  if (body.type === "message")
    return body.message.kind === "shadow" ? { reported: entriesOf(body.message.entries) } : undefined;
  if (body.type === "desired") return { desired: entriesOf(body.shadow.entries) };
  if (body.type === "hello") return { firmware: `${body.hello.app} ${body.hello.version}` };
  return body.type === "edit"
    ? { label: body.edit.label, tags: body.edit.tags, place: body.edit.place }
    : undefined;
}

function lastOf(
  state: StateReader,
  prefix: string,
  timeMs: number,
): { readonly sinceMs: number; readonly json: string } | undefined {
  const [entry] = [...state.range({ from: prefix, to: keyOf(prefix, timeMs + 1), limit: 1, reverse: true })];
  return (
    entry && {
      sinceMs: Number(entry[0].slice(prefix.length, prefix.length + TIME_CHARS)),
      json: new TextDecoder().decode(entry[1]),
    }
  );
}

const prefixOf = (device: string, part: string): string => `gateway/past/${device}/${part}/`;
const keyOf = (prefix: string, timeMs: number): string =>
  prefix + String(Math.min(Math.max(Math.floor(timeMs), 0), 9e15)).padStart(TIME_CHARS, "0");
