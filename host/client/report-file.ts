/** Saves a gateway's report as a workbook. */
import { writeFile } from "node:fs/promises";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { reportWorkbook } from "../observe/report-workbook.ts";

/** Makes the whole workbook first, so that a report that fails leaves an older file as it is. */
export async function saveReport(file: string, ...report: Parameters<typeof reportWorkbook>): Promise<void> {
  await writeFile(file, await buffer(Readable.from(await reportWorkbook(...report))));
}
