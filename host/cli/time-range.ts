/** --on, --from and --to as people type them. */

import { requestError } from "../../protocols/error.ts";
import { timeOfLocal } from "../core/time-zone.ts";

export interface TypedRange {
  readonly on?: string;
  readonly from?: string;
  readonly to?: string;
}

export function rangeOf(
  { on, from, to }: TypedRange,
  zone?: string,
): { readonly fromMs?: number; readonly toMs?: number } {
  if (on !== undefined && (from !== undefined || to !== undefined))
    throw requestError("Give either --on, or --from and --to.");
  const begin = on ?? from;
  const end = on ?? to;
  return {
    ...(begin === undefined ? {} : { fromMs: timeOf(begin, zone).beginMs }),
    ...(end === undefined ? {} : { toMs: timeOf(end, zone).endMs }),
  };
}

/**
 * Reads a month, a day or a time, such as `2026-03`, `3.3.2026` or `2026-03-03 14:30`. Unless it has Z or an
 * offset, it is in `zone`, or else in the machine's. Throws REQUEST_INVALID.
 */
export function timeOf(typed: string, zone?: string): { readonly beginMs: number; readonly endMs: number } {
  const text = typed.trim().replace(/^(\d{1,2})\.\s?(\d{1,2})\.\s?(\d{4})/, (_all, day, month, year) => {
    return `${year}-${String(month).padStart(2, "0")}-${String(day).padStart(2, "0")}`;
  });
  const [, year, month, day, time, offset] =
    /^(\d{4})-(\d\d)(?:-(\d\d)(?:[ T](\d\d:\d\d(?::\d\d)?)(Z|[+-]\d\d:\d\d)?)?)?$/.exec(text) ?? [];
  const date = `${year}-${month}-${day ?? "01"}`;
  const atMs = Date.parse(`${date}T${time ?? "00:00"}${offset ?? "Z"}`);
  if (Number.isNaN(atMs) || !new Date(date).toISOString().startsWith(date))
    throw requestError(
      `"${typed.slice(0, 40)}" is not a date or time; write it like 2026-03-03 or "2026-03-03 14:30".`,
    );
  const beginMs = offset === undefined ? timeOfLocal(zone, atMs) : atMs;
  const nextMs = day === undefined ? Date.UTC(Number(year), Number(month)) : atMs + 86_400_000;
  return { beginMs, endMs: time === undefined ? timeOfLocal(zone, nextMs) : beginMs };
}
