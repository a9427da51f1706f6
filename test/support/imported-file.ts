/** Reads a file as `tardi history import` does, into plain lists. */
import type { ImportOptions } from "../../host/client/import/options.ts";
import { readSeries } from "../../host/client/import/readings.ts";

/** The file comes in pieces of `pieceBytes`. */
export async function readFile(text: string | Uint8Array, options: ImportOptions, pieceBytes = 65_536) {
  const bytes = Buffer.from(text);
  const pieces = Array.from({ length: Math.ceil(bytes.length / pieceBytes) }, (_, at) =>
    bytes.subarray(at * pieceBytes, (at + 1) * pieceBytes),
  );
  const { series, ...rest } = await readSeries(() => pieces, options);
  const rowsOf = ({ times, columns }: (typeof series)[number]): number[][] =>
    Array.from(times, (timeMs, at) => [timeMs, ...columns.map((numbers) => numbers[at] as number)]).filter(
      ([, value]) => !Number.isNaN(value),
    );
  return { ...rest, series: series.map((one) => ({ ...one, rows: rowsOf(one) })) };
}
