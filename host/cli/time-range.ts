/** --on, --from and --to as people type them. */
import { TardigradeError } from "../../protocols/error.ts";

export interface TypedRange {
  readonly on?: string;
  readonly from?: string;
  readonly to?: string;
}

export function rangeOf({ on, from, to }: TypedRange): { readonly fromMs?: number; readonly toMs?: number } {
  if (on !== undefined && (from !== undefined || to !== undefined))
    throw new TardigradeError("REQUEST_INVALID", "Give either --on, or --from and --to.");
  const begin = on ?? from;
  const end = on ?? to;
  return {
    ...(begin === undefined ? {} : { fromMs: timeOf(begin).beginMs }),
    ...(end === undefined ? {} : { toMs: timeOf(end).endMs }),
  };
}

/**
 * A day, or a time of it, by the clock of whoever asks: `2026-03-03`, `3.3.2026`, `2026-03-03 14:30`; with Z
 * or an offset, that one. Throws REQUEST_INVALID.
 */
export function timeOf(typed: string): { readonly beginMs: number; readonly endMs: number } {
  const text = typed.trim().replace(/^(\d{1,2})\.\s?(\d{1,2})\.\s?(\d{4})/, (_all, day, month, year) => {
    return `${year}-${String(month).padStart(2, "0")}-${String(day).padStart(2, "0")}`;
  });
  const [, year, month, day, time] =
    /^(\d{4})-(\d\d)-(\d\d)(?:[ T](\d\d:\d\d(?::\d\d)?(?:Z|[+-]\d\d:\d\d)?))?$/.exec(text) ?? [];
  const midnight = new Date(Number(year), Number(month) - 1, Number(day));
  const isDay = midnight.getMonth() === Number(month) - 1 && midnight.getDate() === Number(day);
  const atMs = time === undefined ? midnight.getTime() : Date.parse(`${year}-${month}-${day}T${time}`);
  if (!isDay || Number.isNaN(atMs))
    throw new TardigradeError(
      "REQUEST_INVALID",
      `"${typed.slice(0, 40)}" is not a date or time; write it like 2026-03-03 or "2026-03-03 14:30".`,
    );
  if (time !== undefined) return { beginMs: atMs, endMs: atMs };
  return { beginMs: atMs, endMs: new Date(Number(year), Number(month) - 1, Number(day) + 1).getTime() };
}
