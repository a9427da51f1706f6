/**
 * Digest of the toolchain's own text: another one makes other images. scripts/bundle.ts writes what this
 * gives in its place, so that a bundle finds what its sources have made.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { digestOf } from "../cache.ts";

export function toolchainDigest(): string {
  const names = readdirSync(import.meta.dirname).sort();
  return digestOf(names.map((name) => readFileSync(join(import.meta.dirname, name))));
}
