/**
 * What is the same for every app comes built, in firmware/prebuilt: NAME.bin or NAME.wasm, and NAME.json with
 * its digest and that of what it was made from. Where the sources have changed since, it is not used.
 * `npm run build:base` makes all of it again.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { packageRoot, prebuiltPath } from "../package-files.ts";
import type { Compiled } from "./assemblyscript/compile.ts";
import { digestOf } from "./cache/cache.ts";
import type { NativeImage } from "./slot/slot.ts";

export interface Digests {
  readonly sha256: string;
  readonly madeFrom: string;
}
export type OwnModule = Pick<Compiled, "wasm" | "names" | "sources">;

export const sha256 = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** Paths are relative to the package. A checkout may have Windows' line ends. */
export function sourcesDigest(paths: readonly string[]): string {
  const files = paths.map((path) => join(packageRoot(), path));
  return digestOf(
    files.map((file) => (existsSync(file) ? readFileSync(file, "utf8").replaceAll("\r", "") : "")),
  );
}

export function prebuiltModule(name: string): OwnModule | undefined {
  const facts = factsOf<Omit<OwnModule, "wasm">>(name);
  if (facts === undefined || facts.madeFrom !== sourcesDigest(facts.sources)) return undefined;
  return { names: facts.names, sources: facts.sources, wasm: checked(`${name}.wasm`, facts) };
}

export function prebuiltBase(name: string, madeFrom: string): NativeImage | undefined {
  const facts = factsOf<Omit<NativeImage, "bytes">>(name);
  return facts?.madeFrom === madeFrom ? { ...facts, bytes: checked(`${name}.bin`, facts) } : undefined;
}

function factsOf<Facts>(name: string): (Facts & Digests) | undefined {
  const path = prebuiltPath(`${name}.json`);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}

function checked(file: string, digests: Digests): Uint8Array<ArrayBuffer> {
  const path = prebuiltPath(file);
  const bytes = new Uint8Array(existsSync(path) ? readFileSync(path) : []);
  if (sha256(bytes) === digests.sha256) return bytes;
  throw new TardigradeError(
    "FILE_UNREADABLE",
    `${path} is missing or damaged. Install the package again; in a checkout, npm run build:base makes it.`,
  );
}
