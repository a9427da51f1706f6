/** The files that scripts/coverage-assembly.ts shares with the processes that it measures. */
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { CountedSource } from "./instrument.ts";

export const FOLDER = join(import.meta.dirname, "../../../build/coverage-assembly");
/** The ids of the counters that were reached, one a line. */
export const HITS = join(FOLDER, "hits.txt");
/** The counted sources, by the digests of their plain texts. */
export const SOURCES = join(FOLDER, "sources.json");

export const digestOf = (plain: string | Uint8Array): string => hash("sha256", plain);
/** Returns where the counted build of a prebuilt module is kept. */
export const countedModulePath = (plain: Uint8Array): string => join(FOLDER, `${digestOf(plain)}.wasm`);

export function readSources(): Record<string, CountedSource> {
  return existsSync(SOURCES) ? JSON.parse(readFileSync(SOURCES, "utf8")) : {};
}

let sources: Record<string, CountedSource> | undefined;

/** Returns any other text unchanged, such as a test's own app or a source with a planted bug. */
export function countedText(plain: string | null): string | null {
  sources ??= readSources();
  return plain && (sources[digestOf(plain)]?.text ?? plain);
}
