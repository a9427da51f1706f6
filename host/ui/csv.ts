/** Downloads, whose names and times say what they hold. */
import { nowMs } from "./clock.ts";
import { dateTimeText } from "./format.ts";
import type { Span } from "./time-range.ts";

/**
 * Saves a table as CSV (RFC 4180). A text that a spreadsheet would run as a formula stays a text. The file's name ends
 * with the `span` that the table covers, or else with the present time.
 */
export async function saveCsv(
  name: string,
  rows: readonly (readonly unknown[])[],
  span?: Span,
): Promise<void> {
  const { default: papaparse } = await import("papaparse");
  const cells = rows.map((row) => row.map((cell) => (cell instanceof Date ? localTimeOf(cell) : cell)));
  const text = papaparse.unparse(cells, { escapeFormulae: /^[=+\-@\t\r]/ });
  const times = (span ? [span.fromMs, span.toMs] : [nowMs()]).map((ms) =>
    dateTimeText(ms).slice(0, 16).replace(" ", "-").replace(":", ""),
  );
  // Excel reads UTF-8 only after a byte order mark.
  saveFile(`${name}-${times.join("-to-")}.csv`, new Blob(["\uFEFF", text, "\r\n"], { type: "text/csv" }));
}

/** Returns the time that the page shows, in ISO 8601 with its offset, such as 2026-03-01T14:02:09.000+01:00. */
function localTimeOf(time: Date): string {
  const aheadMs = -time.getTimezoneOffset() * 60_000;
  const offset = new Date(Math.abs(aheadMs)).toISOString().slice(11, 16);
  const local = new Date(time.getTime() + aheadMs).toISOString();
  return aheadMs === 0 ? local : local.replace("Z", `${aheadMs < 0 ? "-" : "+"}${offset}`);
}

export function saveFile(name: string, content: Blob): void {
  const href = URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}
