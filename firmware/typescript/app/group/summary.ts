/** What this board knows of its group. firmware/sdk/group/member.ts packs it into one number. */
import * as sdk from "tardigrade/firmware";
import { groupSummary } from "../../library/primitives";
import { digestOf } from "../app-data.ts";

export const HAS_DUTY = 1;
export const HAS_MAJORITY = 2;
export const HAS_VOTE = 4;
/** There has been no majority for 20 s. */
export const IS_STRANDED = 8;
export const HAS_REQUEST = 16;
/** This board leads, but no majority has answered it in time. */
export const HAS_LAPSED = 0x1_0000;

/** A part of the app's API that depends on the group. */
export interface Dependent {
  /** Takes over the new state. It must not call the app, which could hang before another part has switched off. */
  update(): void;
  /** Calls the app's listeners. */
  announce(): void;
}
interface Link {
  readonly dependent: Dependent;
  readonly next: Link | undefined;
}

const encoded = new sdk.Text(28);
let summary = 0;
let dependents: Link | undefined;

export function addDependent(dependent: Dependent): void {
  dependents = { dependent, next: dependents };
}

export function refresh(): void {
  summary = groupSummary();
  for (let link = dependents; link !== undefined; link = link.next) link.dependent.update();
  for (let link = dependents; link !== undefined; link = link.next) link.dependent.announce();
}

export function has(flag: number): boolean {
  return (summary & flag) !== 0;
}

/** Returns the number of the board that has the duty, or 0. */
export function holderNumber(): number {
  return (summary >> 5) & 7;
}

/** Returns a number that two boards have, or 0. */
export function twinNumber(): number {
  return (summary >> 8) & 7;
}

/** Returns a bit for each board that is heard. The lowest is for number 1. */
export function presentBits(): number {
  return (summary >> 11) & 31;
}

/** Returns the error code with which the last write to flash has failed, or 0. */
export function flashFailure(): number {
  return summary >> 17;
}

/** Returns the number that stands for a name between the boards. It is never 0. */
export function digestOfName(name: string): number {
  const { bytes, length } = encoded.clear().text(name);
  if (length < 1 || length > 24) throw new RangeError("A name must have 1 to 24 bytes.");
  return digestOf(bytes, length) | 1;
}
