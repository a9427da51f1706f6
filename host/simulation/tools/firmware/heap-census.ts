/** Counts the live data of an app on a virtual board by the lines that allocated it. */
import type { AppExports } from "../../../../boards/simulators/virtual/exports.ts";
import type { BuiltApp } from "../../../../boards/toolchain/build.ts";

/** What an app keeps in its heap. */
export interface HeapCensus {
  /** The bytes that are alive, including the SDK's objects. */
  readonly liveBytes: number;
  /** The bytes that each line has allocated and that are still alive, under keys such as "app.ts:12". */
  readonly lines: Readonly<Record<string, number>>;
}

/** The header of firmware/typescript-runtime/values.ts. */
const HEADER = { bytes: 8, site: 2, size: 4 };
const SITE_MAX = 0xffff;
const UNKNOWN_LINE = "an unknown line";

/** Collects the app's garbage, and counts the rest. Returns undefined unless an app with a heap runs. */
export function heapCensus(built: BuiltApp, app: AppExports | undefined): HeapCensus | undefined {
  const start = app?.heap_start?.value;
  if (!start || app.heap_collect === undefined) return undefined;
  const top = app.heap_collect();
  const memory = new DataView(app.memory.buffer);
  const lines: Record<string, number> = {};
  for (let header = start; header < top;) {
    const bytes = HEADER.bytes + 8 * Math.ceil(memory.getUint32(header + HEADER.size, true) / 8);
    const line = lineOf(built, memory.getUint16(header + HEADER.site, true));
    lines[line] = (lines[line] ?? 0) + bytes;
    header += bytes;
  }
  const sdkBytes = (app.heap_end?.value ?? 0) - (app.heap_limit?.value ?? 0);
  return { liveBytes: top - start + sdkBytes, lines };
}

function lineOf({ siteFiles = [] }: BuiltApp, site: number): string {
  if (site === 0 || siteFiles.reduce((all, [, lines]) => all + lines, 0) > SITE_MAX) return UNKNOWN_LINE;
  let line = site;
  for (const [path, lines] of siteFiles) {
    if (line <= lines) return `${path}:${line}`;
    line -= lines;
  }
  return UNKNOWN_LINE;
}
