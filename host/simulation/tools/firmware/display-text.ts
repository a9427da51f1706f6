/** Reads a display's pixels back into characters, by the font that the driver has. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../../../../boards/package-files.ts";
import type { Ssd1306 } from "../../../../boards/parts/ssd1306.ts";

const GLYPH_COLUMNS = 5;
const CELLS = 21;
const ROW_PIXELS = 8;

let characters: ReadonlyMap<string, string> | undefined;

/**
 * Returns the display's rows of text from the top, without blank rows. ▒ stands for anything that is not a
 * character of the driver's font.
 */
export function displayText(display: Ssd1306): string[] {
  characters ??= readFont();
  const column = (row: number, x: number): number =>
    times(ROW_PIXELS, (y) => Number(display.pixel(x, row * ROW_PIXELS + y)) << y).reduce((a, b) => a | b);
  const character = (row: number, cell: number): string =>
    characters?.get(times(GLYPH_COLUMNS, (x) => column(row, cell * (GLYPH_COLUMNS + 1) + x)).join()) ?? "▒";
  const rows = times(display.height / ROW_PIXELS, (row) => times(CELLS, (cell) => character(row, cell)));
  return rows.map((row) => row.join("").trimEnd()).filter((row) => row !== "");
}

/** Node cannot import AssemblyScript, so the table is taken from its text. */
function readFont(): ReadonlyMap<string, string> {
  const source = readFileSync(join(packageRoot(), "firmware/drivers/font.ts"), "utf8");
  const columns = (source.slice(source.indexOf("const COLUMNS")).match(/0x\w\w/g) ?? []).map(Number);
  return new Map(
    times(columns.length / GLYPH_COLUMNS, (glyph) => [
      columns.slice(glyph * GLYPH_COLUMNS, (glyph + 1) * GLYPH_COLUMNS).join(),
      String.fromCharCode(0x20 + glyph).replace("\x7f", "°"),
    ]),
  );
}

function times<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => make(index));
}
