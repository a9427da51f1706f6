/** Damages files as disks do. */
import { closeSync, openSync, readFileSync, truncateSync, writeSync } from "node:fs";

export const DAMAGE_KINDS = ["a flipped bit", "a zeroed sector", "a truncation"] as const;
export type DamageKind = (typeof DAMAGE_KINDS)[number];
const SECTOR_BYTES = 512;

export function damageAt(path: string, kind: DamageKind, at: number): void {
  if (kind === "a truncation") return truncateSync(path, at);
  const bytes = readFileSync(path);
  const sector = at - (at % SECTOR_BYTES);
  const file = openSync(path, "r+");
  if (kind === "a flipped bit") writeSync(file, Buffer.of((bytes[at] as number) ^ (1 << (at % 8))), 0, 1, at);
  else writeSync(file, bytes.subarray(sector, sector + SECTOR_BYTES).fill(0), 0, undefined, sector);
  closeSync(file);
}

/** Returns the position of a byte that is not zero. `share` runs from 0 for the first to 1 for the last. */
export function writtenPlace(path: string, share: number): number {
  const places: number[] = [];
  readFileSync(path).forEach((byte, at) => void (byte !== 0 && places.push(at)));
  return places[Math.round(share * (places.length - 1))] ?? 0;
}

/** Flips a bit at this distance from each copy of a text, since a database also holds old copies. */
export function flipNear(path: string, text: RegExp, distance: number): void {
  const found = [...readFileSync(path, "latin1").matchAll(new RegExp(text, "g"))];
  if (found.length === 0) throw new Error(`${path} does not have ${text}.`);
  const file = openSync(path, "r+");
  for (const { index, 0: match, input } of found) {
    const at = index + match.length + distance;
    writeSync(file, Buffer.of(input.charCodeAt(at) ^ 1), 0, 1, at);
  }
  closeSync(file);
}
