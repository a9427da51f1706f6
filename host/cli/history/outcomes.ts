/** Adds up and prints what the requests of `tardi history` have changed. */
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { zoneOffsetMs } from "../../core/time-zone.ts";
import type { EditOutcome } from "../../model/schemas/history-edits.ts";
import { print, printJson, table } from "../../terminal/output.ts";
import type { SiteOptions } from "../site/site-commands.ts";

export const WAITING = { timeoutMs: 70_000 };

export type Options = SiteOptions & { readonly dryRun?: boolean };
export type Line = EditOutcome & { readonly device: string; readonly metric: string };

export async function repeated(
  endMs: number,
  ask: (toMs: number) => Promise<EditOutcome>,
): Promise<EditOutcome> {
  const parts: EditOutcome[] = [];
  for (let toMs: number | undefined = endMs; toMs !== undefined; toMs = parts.at(-1)?.restToMs)
    parts.push(await ask(toMs).catch(interrupted));
  return sumOf(parts);
}

export function interrupted(cause: unknown): never {
  if (!isTardigradeError(cause) || ["REQUEST_INVALID", "DEVICE_UNKNOWN", "FORBIDDEN"].includes(cause.code))
    throw cause;
  throw new TardigradeError(
    cause.code,
    `${cause.message} A part may be done. Run the command again for the rest.`,
    { cause },
  );
}

export function sumOf(parts: readonly EditOutcome[]): EditOutcome {
  const sum = (field: "readings" | "skipped" | "expired"): number =>
    parts.reduce((all, one) => all + one[field], 0);
  const times = parts.flatMap(({ firstMs, lastMs = 0 }) => (firstMs === undefined ? [] : [firstMs, lastMs]));
  return {
    readings: sum("readings"),
    skipped: sum("skipped"),
    expired: sum("expired"),
    ...(times.length > 0 && { firstMs: Math.min(...times), lastMs: Math.max(...times) }),
  };
}

export function show(
  lines: readonly Line[],
  verb: string,
  { json, dryRun, timeZone }: Options & { readonly timeZone: string },
): void {
  if (json) return printJson(lines);
  const rows = lines.map((one) => [
    one.device,
    one.metric,
    one.readings,
    localText(one.firstMs, timeZone),
    localText(one.lastMs, timeZone),
  ]);
  print(table(["device", "metric", dryRun ? `would be ${verb}` : verb, `first (${timeZone})`, "last"], rows));
  const { skipped, expired } = sumOf(lines);
  if (skipped > 0)
    print(
      verb === "removed"
        ? `Readings that stay, because only a summary of them and of others is left: ${skipped}.`
        : `Readings left out because the history has their times already: ${skipped}. To replace those, delete them first.`,
    );
  if (expired > 0) print(`Readings left out because they are older than store.history.hourDays: ${expired}.`);
  if (dryRun) print("This was a dry run, so nothing has changed.");
}

export function localText(ms: number | undefined, timeZone: string): string {
  if (ms === undefined) return "–";
  return new Date(ms + zoneOffsetMs(timeZone, ms)).toISOString().slice(0, 19).replace("T", " ");
}
