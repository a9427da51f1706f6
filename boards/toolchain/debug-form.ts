/**
 * An app for a debugger: the watched form of a build with names, and a source map inside the module. V8 hands
 * that map to Chrome or VS Code, which turn a line of app.ts into an offset in the module.
 */
import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { type MeterFacts, meterFactsOf, watchedOffsets } from "../simulators/virtual/meter.ts";
import type { BuiltApp } from "./build.ts";
import { isOwn } from "./source-map.ts";
import { customSection, unsigned } from "./watched/edit.ts";

/** Source maps write a number in groups of five bits, lowest first, and the sign is its lowest bit. */
const DIGITS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const MORE = 32;
/** The first number of each segment, which is the distance in bytes from the segment before. */
const DISTANCE = /(?<=^|,)[g-z0-9+/]*[A-Za-f]/g;

/** `app` must have been built with `isDebug`. */
export function debugForm({ watched, lines }: BuiltApp): Uint8Array<ArrayBuffer> {
  const { files = [], mappings = "" } = lines ?? {};
  const map = {
    version: 3,
    sources: files.map((file) => (isOwn(file) ? pathToFileURL(resolve(file)).href : `tardigrade:///${file}`)),
    sourcesContent: files.map((file) =>
      isOwn(file) && existsSync(file) ? readFileSync(file, "utf8") : null,
    ),
    // A debugger steps over the files of this list.
    ignoreList: files.flatMap((file, index) => (isOwn(file) ? [] : [index])),
    names: [],
    mappings: moved(mappings, meterFactsOf(new WebAssembly.Module(watched)) as MeterFacts),
  };
  const url = Buffer.from(
    `data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString("base64")}`,
  );
  const section = customSection(
    "sourceMappingURL",
    Buffer.concat([Uint8Array.from(unsigned(url.length)), url]),
  );
  return new Uint8Array(Buffer.concat([watched, section]));
}

/** Moves the map's offsets from the plain form to the watched one. */
function moved(mappings: string, facts: MeterFacts): string {
  const watchedOffset = watchedOffsets(facts);
  let [plainAt, watchedAt] = [0, 0];
  return mappings.replace(DISTANCE, (digits) => {
    plainAt +=
      [...digits].reduceRight((value, digit) => value * MORE + (DIGITS.indexOf(digit) % MORE), 0) / 2;
    const before = watchedAt;
    watchedAt = watchedOffset(plainAt);
    return encoded(2 * (watchedAt - before));
  });
}

function encoded(value: number): string {
  return value < MORE
    ? DIGITS.charAt(value)
    : DIGITS.charAt(MORE + (value % MORE)) + encoded(Math.floor(value / MORE));
}
