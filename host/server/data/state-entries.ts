/** What the checks and the repair know about the entries of a gateway's state database. */

import { BLOCKS_PREFIX, deviceOfBlock } from "../../store/history/batches.ts";
import { isBlockIntact } from "../../store/history/block.ts";
import { isChunkIntact } from "../../store/history/chunk.ts";
import { describePeriod, periodOf } from "../../store/history/periods.ts";
import { digitsOf, placeOf, ROOT } from "../../store/history/streams.ts";

export const CORRECTIONS = `${ROOT}clock/`;
const JSON_KEYS =
  /^(gateway\/(applied$|alerts$|introduced$|device(-update)?\/|model\/|run\/|clock)|recent\/index$|history-file\/|replaced\/)/;
const decoder = new TextDecoder("utf-8", { fatal: true });

export const isBlock = (key: string): boolean => key.startsWith(BLOCKS_PREFIX);
export const isChunk = (key: string): boolean => key.startsWith(ROOT) && placeOf(key) !== undefined;
export const isAggregate = (key: string): boolean => isChunk(key) && placeOf(key)?.stream.unitMs !== 1;
/** These entries have checksums of their own. */
export const isHistory = (key: string): boolean => isChunk(key) || isBlock(key);

/** Judges an entry by its own format, which is all that a database without checksums allows. */
export function isReadable(key: string, value: Uint8Array): boolean {
  if (isBlock(key)) return isBlockIntact(value);
  // An empty value deletes a chunk of a file.
  if (isChunk(key)) return isChunkIntact(value) || (value.length === 0 && periodOf(key) !== undefined);
  try {
    if (JSON_KEYS.test(key)) JSON.parse(decoder.decode(value));
    return true;
  } catch {
    return false;
  }
}

/** Returns the device whose readings an entry of the history has. */
export function deviceOf(key: string): string | undefined {
  return isBlock(key) ? deviceOfBlock(key) : placeOf(key)?.series.split("/")[0];
}

/** Says what an entry holds, for a person. */
export function describeEntry(key: string): string {
  if (isBlock(key)) return `five minutes of the readings of ${deviceOfBlock(key)}`;
  const place = isChunk(key) ? placeOf(key) : undefined;
  if (place === undefined) return `the entry ${JSON.stringify(key.slice(0, 80))}`;
  return describePeriod(`${place.stream.letter}/${digitsOf(place.span)}`, place.series);
}
