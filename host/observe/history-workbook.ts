/** Exported history as a workbook, with the local times of the site. */
import { zoneOffsetMs } from "../core/time-zone.ts";
import type { TextResolution } from "./history-text.ts";
import { type Cell, workbookOf } from "./workbook.ts";

/**
 * `text` has whole lines in the format `xlsx` of history-text.ts, and begins with the header. A last column
 * has the offset from UTC, because one local hour comes twice when daylight saving time ends.
 */
export async function* historyWorkbook(
  text: AsyncGenerator<string | Uint8Array>,
  { resolution, timeZone }: { readonly resolution: TextResolution; readonly timeZone?: string | undefined },
): AsyncGenerator<Uint8Array> {
  const rowOf = (line: string): Cell[] => {
    const [timeMs, ...cells]: [number, ...Cell[]] = JSON.parse(line);
    const offsetMs = zoneOffsetMs(timeZone, timeMs);
    return [new Date(timeMs + offsetMs), ...cells, offsetMs / 3_600_000];
  };
  async function* pages(): AsyncGenerator<Cell[][]> {
    for await (const page of text)
      yield (typeof page === "string" ? page : new TextDecoder().decode(page))
        .split("\n")
        .slice(0, -1)
        .map(rowOf);
  }
  try {
    const headers = [...String((await text.next()).value).split(","), "utc_offset_hours"];
    const as = resolution === "day" || resolution === "month" ? resolution : "time";
    yield* workbookOf({ name: "Export", headers, dates: { column: 0, as } }, pages());
  } finally {
    await text.return(undefined);
  }
}
