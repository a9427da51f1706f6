/**
 * Commands that were asked under an idempotency key, as log and state have them: the newest record of each
 * key, in a ring of KEYS_MAX.
 */

import type { CommandView } from "../../../model/service/commands.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";

export const KEYS_MAX = 4096;

export interface KeyedCommand {
  readonly device: string;
  readonly key: string;
  readonly name: string;
  /** As JSON, by name; another request under the key is refused. */
  readonly args: string;
  readonly id: number;
  /** Where it may have been begun; absent while the device was away. */
  readonly sent?: SentTo | undefined;
  /** Until when it waits for a board that sleeps, by the wall clock. */
  readonly expiresMs?: number | undefined;
  readonly answer?: CommandView;
}

export interface SentTo {
  readonly boot: number;
  /** That boot's uptime at the first time. */
  readonly sinceUs: number;
}

/** As it stands in log and state. */
export interface KeptCommand extends KeyedCommand {
  /** Keys are counted; the state keeps the last KEYS_MAX. */
  readonly number: number;
  readonly askedMs: number;
}

const PREFIX = "gateway/command-key/";
/** "0" is the character after "/". */
const END = "gateway/command-key0";

/** A record becomes state. */
export function applyCommandKey(transaction: StateTransaction, json: string): void {
  const { number } = JSON.parse(json) as KeptCommand;
  transaction.put(`${PREFIX}${number % KEYS_MAX}`, new TextEncoder().encode(json));
}

export function keptCommands(state: StateReader): readonly KeptCommand[] {
  const decoder = new TextDecoder();
  return [...state.range({ from: PREFIX, to: END })].map(
    ([, value]) => JSON.parse(decoder.decode(value)) as KeptCommand,
  );
}
