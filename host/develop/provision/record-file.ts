/** Appends a line for each attempt to a CSV file. No password is passed to this module. */
import { open, writeFile } from "node:fs/promises";
import papaparse from "papaparse";
import { TardigradeError } from "../../../protocols/error.ts";
import { savedText } from "../../../protocols/saved-text.ts";

const COLUMNS = [
  "time",
  "id",
  "outcome",
  "board",
  "serial",
  "revision",
  "app",
  "version",
  "release",
  "base",
  "key",
  "site",
  "network",
  "tags",
  "label",
  "place",
  "settings",
  "by",
  "remark",
] as const;
/** A byte-order mark tells spreadsheets that it is UTF-8. */
const HEADER = `\uFEFF${COLUMNS.join(",")}\r\n`;

export type UnitRecord = { readonly [Column in (typeof COLUMNS)[number]]: string | undefined };

/** Without records, it only makes sure that the file takes some. Throws FILE_UNREADABLE. */
export async function appendRecords(path: string, records: readonly UnitRecord[]): Promise<void> {
  const refuse = (problem: string, cause?: unknown): TardigradeError =>
    new TardigradeError(
      "FILE_UNREADABLE",
      `The record ${path} ${problem}, or name another file with --record.`,
      { cause },
    );
  const unwritable = (cause: NodeJS.ErrnoException): never => {
    throw refuse(
      `cannot be written (${cause.code}). Close it in your spreadsheet, check its folder and the disk`,
      cause,
    );
  };
  await using file = await open(path, "a+").catch(unwritable);
  const before = savedText(await file.readFile().catch(unwritable), { name: `The record ${path}` });
  const names = before.split("\n", 1)[0]?.replaceAll('"', "") ?? "";
  // A spreadsheet may have saved it with its own separator.
  const delimiter = /^time(.)/.exec(names)?.[1] ?? ",";
  if (before !== "" && names !== COLUMNS.join(delimiter)) throw refuse("has other columns. Move it away");
  const rows = papaparse.unparse([...records], {
    columns: [...COLUMNS],
    delimiter,
    escapeFormulae: true,
    header: false,
  });
  // Several commands may find the file empty. The header is not appended, so they all write it to the same place.
  if (before === "") await writeFile(path, HEADER, { flag: "r+" }).catch(unwritable);
  const start = before === "" || before.endsWith("\n") ? "" : "\r\n";
  await file.appendFile(records.length > 0 ? `${start}${rows}\r\n` : start).catch(unwritable);
  await file.sync().catch(unwritable);
}
