/** Adds what unsaved-history.ts has read from the log to a state that a running gateway may be writing. */
import { appliedEnd } from "../../gateway/data/state/checkpoint.ts";
import { Overlay } from "../../store/overlay.ts";
import type { StateReader } from "../../store/state-store.ts";

export interface UnsavedHistory {
  /** The place in the log at which the saved state stood. */
  readonly after: number;
  readonly changes: readonly (readonly [key: string, value: Uint8Array | undefined])[];
}

/**
 * Returns a function that gives the reader for one query. Once the gateway has made another checkpoint, its
 * state has those readings itself, and adding them would repeat them.
 */
export function withUnsaved(saved: StateReader, { after, changes }: UnsavedHistory): () => StateReader {
  const overlay = new Overlay(saved);
  overlay.transact((transaction) => {
    for (const [key, value] of changes)
      if (value === undefined) transaction.delete(key);
      else transaction.put(key, value);
  });
  return () => (appliedEnd(saved) === after ? overlay : saved);
}
