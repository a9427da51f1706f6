/**
 * Of a device's shadows, notes and hellos the one with the highest stamp counts. A gateway whose clock was
 * ahead leaves stamps that the others' clocks refuse to follow, and what they write later would lose until
 * their time has caught up. So such a record is stamped above all that its device's row has, whatever the
 * clock says.
 */

import type { Random } from "../../../io/seams.ts";
import { isTaken } from "../ingest/message-kinds.ts";
import type { RecordBody } from "../ingest/record.ts";
import type { DeviceRow } from "./device-row.ts";

/** A random step, so that two gateways that begin at one floor do not give the same stamps; up to 0.26 s. */
const STEP_MASK = 0xff_ffff;

export class StampFloors {
  readonly #row: (device: string) => DeviceRow | undefined;
  readonly #random: Random;
  /** The last that was raised, which the row may not have yet. */
  readonly #raised = new Map<string, bigint>();

  constructor(row: (device: string) => DeviceRow | undefined, random: Random) {
    this.#row = row;
    this.#random = random;
  }

  /** The stamp to give a record instead of the clock's; undefined where that one will do. */
  raise(device: string, body: RecordBody, stamp: bigint): bigint | undefined {
    const row = isRanked(body) ? this.#row(device) : undefined;
    if (row?.stamps === undefined) return undefined;
    const highest = Object.values(row.stamps).reduce((a, b) => (a > b ? a : b), row.replica?.stamp ?? "0");
    const [floor, last] = [BigInt(`0x${highest}`), this.#raised.get(device) ?? 0n];
    if (stamp > floor && stamp > last) return undefined;
    const raised = (floor > last ? floor + BigInt(this.#random.u32() & STEP_MASK) : last) + 1n;
    this.#raised.set(device, raised);
    return raised;
  }
}

function isRanked(body: RecordBody): boolean {
  if (body.type === "message") return isTaken(body.message, "newest");
  return body.type === "desired" || body.type === "edit" || body.type === "hello" || body.type === "model";
}
