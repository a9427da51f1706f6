/** A Pico's release brings the build of the system that its app needs. A virtual board chooses it at each boot. */
import { readFileSync } from "node:fs";
import { usesLargeTables } from "../../definitions/app-limits.ts";
import { prebuiltPath } from "../../package-files.ts";
import type { BoardImage } from "./image.ts";

/** Listing an app's imports at each boot would be slow. */
const needsLarge = new WeakMap<WebAssembly.Module, boolean>();
let large: WebAssembly.Module | undefined;

export function systemFor({ app }: BoardImage, usual: WebAssembly.Module): WebAssembly.Module {
  if (!needsLarge.getOrInsertComputed(app, usesLargeTables)) return usual;
  large ??= new WebAssembly.Module(readFileSync(prebuiltPath("system-large.wasm")));
  return large;
}
