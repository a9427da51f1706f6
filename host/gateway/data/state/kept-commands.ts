/**
 * Commands that were asked under an idempotency key, as log and state have them: the newest record of each
 * key, in a ring of KEYS_MAX. Each node fills its own ring in the order of its log, because the numbers that two nodes
 * give their keys can be the same.
 */

import type { CommandView } from "../../../model/service/commands.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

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
  /** Each node counts the keys that it knows. */
  readonly number: number;
  readonly askedMs: number;
}

const PREFIX = "gateway/command-key/";
/** "0" is the character after "/". */
const END = "gateway/command-key0";
/** Each command's slot, and the slot that the next new one takes. Without them, a slot follows from `number`. */
const SLOT_PREFIX = "gateway/command-slot/";
const NEXT_KEY = "gateway/command-next";

/** A record becomes state. */
export function applyCommandKey(transaction: StateTransaction, json: string): void {
  const command = JSON.parse(json) as KeptCommand;
  const slot = slotOf(transaction, command) ?? takeSlot(transaction, command);
  transaction.put(PREFIX + slot, new TextEncoder().encode(json));
}

/** Returns them in the order of their arrival. */
export function keptCommands(state: StateReader): readonly KeptCommand[] {
  const next = read<number>(state, NEXT_KEY);
  const ranked = Array.from(state.range({ from: PREFIX, to: END }), ([key, value]) => {
    const command = decodeJson(value) as KeptCommand;
    const slot = Number(key.slice(PREFIX.length));
    return { command, rank: next === undefined ? command.number : (slot - next + KEYS_MAX) % KEYS_MAX };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ command }) => command);
}

function slotOf(state: StateReader, command: KeptCommand): number | undefined {
  const slot = read<number>(state, slotKeyOf(command)) ?? command.number % KEYS_MAX;
  const kept = read<KeptCommand>(state, PREFIX + slot);
  return kept !== undefined && slotKeyOf(kept) === slotKeyOf(command) ? slot : undefined;
}

/** Gives a new command the slot of the oldest. */
function takeSlot(transaction: StateTransaction, command: KeptCommand): number {
  const slot =
    read<number>(transaction, NEXT_KEY) ?? ((keptCommands(transaction).at(-1)?.number ?? -1) + 1) % KEYS_MAX;
  const oldest = read<KeptCommand>(transaction, PREFIX + slot);
  if (oldest !== undefined) transaction.delete(slotKeyOf(oldest));
  transaction.put(slotKeyOf(command), encodeJson(slot));
  transaction.put(NEXT_KEY, encodeJson((slot + 1) % KEYS_MAX));
  return slot;
}

/** A key that has expired can be used again, for another command. */
function slotKeyOf({ device, askedMs, key }: KeptCommand): string {
  return `${SLOT_PREFIX}${device} ${askedMs} ${key}`;
}

function read<Stored>(state: StateReader, key: string): Stored | undefined {
  return decodeJson(state.get(key)) as Stored | undefined;
}
