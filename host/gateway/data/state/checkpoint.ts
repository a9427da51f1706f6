/** Where a projection stands in the state store. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { StateReader } from "../../../store/state-store.ts";

export const APPLIED_KEY = "gateway/applied";
export const ALERTS_KEY = "gateway/alerts";
export const DEVICE_PREFIX = "gateway/device/";
/** "0" is the character after "/": the end of the range of keys with the prefix. */
export const DEVICE_END = "gateway/device0";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * Offset behind the last record that a state has applied, which was on the disk by then; 0 for a new state.
 * Throws STATE_CORRUPT.
 */
export function appliedEnd(state: StateReader): number {
  try {
    return Number(decodeJson(state.get(APPLIED_KEY)) ?? -1) + 1;
  } catch (cause) {
    throw foreignState(cause);
  }
}

export function foreignState(cause: unknown): TardigradeError {
  return new TardigradeError(
    "STATE_CORRUPT",
    "The state store contains data that the gateway cannot read. Remove its file, and the gateway rebuilds it from the log.",
    { cause },
  );
}

export function encodeJson(value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(value));
}

export function decodeJson(bytes: Uint8Array | undefined): unknown {
  return bytes === undefined ? undefined : JSON.parse(decoder.decode(bytes));
}
