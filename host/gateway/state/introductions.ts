/**
 * Each segment of the log introduces the devices that speak in it: before a device's first record there
 * stands what was known of it then. So a state that is lost is built anew from the segments that are left,
 * with names, times and shadows, whatever the log's retention has taken.
 */

import { liveAdapterBoots } from "../ingest/adapter-boots.ts";
import { encodeRecord } from "../ingest/record.ts";
import { takeReplica } from "./desired-replica.ts";
import { type DeviceRow, parseRow } from "./device-row.ts";
import { enterLife, lifeOf } from "./lives.ts";
import { missingOf } from "./stored-numbers.ts";

/** Boots whose clock and names come along: the newest, and the one whose last messages may still come. */
const BOOTS_TOLD = 2;

export interface IntroductionSource {
  row(device: string): DeviceRow | undefined;
  wallMs(): number;
}

export class Introductions {
  readonly #source: IntroductionSource;
  /** Segment in which a device was introduced last. */
  readonly #segments = new Map<string, number>();

  constructor(source: IntroductionSource) {
    this.#source = source;
  }

  /**
   * The record to write under this stamp before the device's next one, which goes into the segment that
   * begins at `base`.
   */
  recordFor(device: string, base: number, stamp: bigint): Uint8Array | undefined {
    if (device === "" || this.#segments.get(device) === base) return undefined;
    const row = this.#source.row(device);
    if (row === undefined || row.helloBoot === 0) return undefined;
    this.#segments.set(device, base);
    const told = new Set([...row.boots.slice(-BOOTS_TOLD), ...liveAdapterBoots(row.boots)]);
    const known = { ...row, values: {}, boots: row.boots.filter((boot) => told.has(boot)) };
    const body = { type: "device", json: JSON.stringify(known) } as const;
    return encodeRecord({ device, stamp, wallMs: this.#source.wallMs(), body });
  }
}

/** To a device of which nothing is known: the log before it is gone. `isCopy`: another gateway says it. */
export function introduce(row: DeviceRow, json: string, isCopy: boolean): void {
  const { values, lastSeenMs, counts, replica, desired, stamps } = row;
  const { otherLives, ...told } = parseRow(json);
  enterLife(row, lifeOf(told), lastSeenMs);
  // What the other gateway had stored may still come here, and counts then.
  const stored = isCopy ? { numbers: told.numbers.map(missingOf), counts } : otherLives && { otherLives };
  Object.assign(row, told, { values, lastSeenMs }, stored);
  // Changes of the shadow may have come before any hello, in another gateway's run.
  takeReplica(row, replica);
  if ((stamps?.desired ?? "") > (row.stamps?.desired ?? ""))
    Object.assign(row, { desired, stamps: { ...row.stamps, desired: stamps?.desired } });
}

/**
 * What people say of a known device, repeated by another gateway: this one may have heard it in a version
 * that did not know it. False when nothing is new.
 */
export function takeNotes(row: DeviceRow, json: string): boolean {
  const told = parseRow(json);
  takeReplica(row, told.replica);
  const news = (["tags", "place"] as const).filter(
    (kind) =>
      told[kind] !== undefined &&
      (row[kind] === undefined || (told.stamps?.[kind] ?? "") > (row.stamps?.[kind] ?? "")),
  );
  for (const kind of news) {
    Object.assign(row, { [kind]: told[kind] });
    row.stamps = { ...row.stamps, [kind]: told.stamps?.[kind] ?? "" };
  }
  return news.length > 0;
}
