/** What all modes of replication offer, and what they are made with. */
import { TardigradeError } from "../../../protocols/error.ts";
import { jsonWithin, type Store } from "../../cluster/records/store.ts";
import type { PeerTransport } from "../../cluster/transport/peer-transport.ts";
import { argument } from "../../core/policy/policy.ts";
import type { Clock, Random } from "../../io/seams.ts";

/**
 * A replicated map whose values are stored as JSON. A write that rejects with QUORUM_MISSED may still take
 * effect.
 */
export interface Replicated<Value> {
  /** Reads a key from as many members as the mode requires. */
  get(key: string): Promise<Value | undefined>;
  /**
   * Writes a key, and resolves when it is on as many disks as the mode requires. A key can have 256
   * characters, and a value 16 KiB.
   */
  set(key: string, value: Value): Promise<void>;
  /** Deletes a key. This leaves a tombstone, which counts against the limit of keys. */
  delete(key: string): Promise<void>;
  /**
   * Reads a key, applies `change` and writes the result. `change` may be called more than once. Without a
   * single leader, it needs the option `merge`, which combines concurrent updates.
   */
  update(key: string, change: (value: Value | undefined) => Value | undefined): Promise<void>;
  /**
   * Returns the value on this member's disk, without contacting others. It may be stale or not yet
   * acknowledged.
   */
  peek(key: string): Value | undefined;
  /** The keys that have a value on this member's disk, sorted. */
  keys(): string[];
  close(): Promise<void>;
}

export interface Parts {
  readonly id: number;
  /** All ids, this one's included. */
  readonly members: readonly number[];
  readonly clock: Clock;
  readonly random: Random;
  /** Closed with the member. */
  readonly transport: PeerTransport;
  readonly store: Store;
  /** For one step of a read or write. */
  readonly timeoutMs: number;
  /** Between two rounds of anti-entropy. */
  readonly repairMs: number;
  /** Hears of this member's own failures in the background: its disk's, mostly. */
  readonly onError: (error: unknown) => void;
}

export const MEMBERS_MAX = 32;
export const KEYS_MAX = 100_000;
const KEY_CHARS_MAX = 256;
const VALUE_BYTES_MAX = 16_384;

export function checkKey(key: string): void {
  if (typeof key !== "string" || key === "" || key.length > KEY_CHARS_MAX)
    throw argument("replication", `A key must be a string of 1 to ${KEY_CHARS_MAX} characters.`);
}

/** Null stands for no value. Throws ARGUMENT, PAYLOAD_OVERSIZE. */
export function jsonOf(value: unknown): string | null {
  if (value === undefined) return null;
  if (typeof value === "function" || typeof value === "symbol" || value instanceof Promise)
    throw argument(
      "replication",
      "A value must be serialisable as JSON, and the function passed to update() cannot be async.",
    );
  return jsonWithin("A replicated value", value, VALUE_BYTES_MAX);
}

export function parsed<Value>(json: string | null | undefined): Value | undefined {
  return json === null || json === undefined ? undefined : JSON.parse(json);
}

export function quorumMissed(message: string): TardigradeError {
  return new TardigradeError("QUORUM_MISSED", message, { context: { component: "replication" } });
}

export function isQuorumMissed(error: unknown): boolean {
  return error instanceof TardigradeError && error.code === "QUORUM_MISSED";
}
