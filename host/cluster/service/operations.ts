/** What a client's request may do and what it reads, whether one node serves it or all do. */
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import type { ErrorCode } from "../../../protocols/table.ts";
import type { CommandReader } from "../kv/command-reader.ts";
import type { KvMachine } from "../kv/machine.ts";
import { READ_KEYS_MAX } from "../kv/read.ts";
import { KV_OPS } from "../kv/result.ts";
import { isReserved, RESERVED, RESERVED_END } from "../kv-node.ts";
import { decodeRange, encodeItems, KIND, MORE, REQUEST_HEAD_BYTES, textOf } from "./protocol.ts";

export type Read = (machine: KvMachine) => { readonly body: Uint8Array; readonly flags?: number };

/** Of a get or a range; it keeps nothing of the request's bytes. Throws ARGUMENT. */
export function readOf(request: Uint8Array): Read {
  if (request[4] === KIND.get) {
    const key = textOf(request.subarray(REQUEST_HEAD_BYTES));
    if (key === undefined) throw invalid("the key is not valid UTF-8");
    return (machine) => {
      const item = machine.get(key);
      return { body: encodeItems(machine.revision, item === undefined ? [] : [item]) };
    };
  }
  const range = request[4] === KIND.range ? decodeRange(request) : undefined;
  if (range === undefined || range.limit > READ_KEYS_MAX)
    throw invalid("the range is invalid or its limit is too high");
  const { from, to, reverse, limit } = range;
  return (machine) => {
    const { items, revision, more } = machine.range({ from, to, reverse, limit: limit || READ_KEYS_MAX });
    return { body: encodeItems(revision, items), flags: more ? MORE : 0 };
  };
}

/** Clients do not write the cluster's own keys, nor give the log its time. Throws KV_RESERVED. */
export function mustBeAllowed(command: CommandReader, bytes: Uint8Array): void {
  if (command.read(bytes) !== 0) return;
  if (command.op === KV_OPS.tick) throw reserved("only the leader may advance the store's clock");
  const isKey = command.op === KV_OPS.put || command.op === KV_OPS.delete;
  if (isKey && isReserved(command.key))
    throw reserved(`keys that begin with ${RESERVED} are reserved for the cluster itself`);
  if (command.op !== KV_OPS["delete-range"]) return;
  if (command.key < RESERVED_END && (command.to === "" || command.to > RESERVED))
    throw reserved(
      `the range holds keys that begin with ${RESERVED}, which are reserved for the cluster itself`,
    );
}

/** With which a request is refused. */
export function codeOf(error: unknown): ErrorCode {
  return isTardigradeError(error) ? error.code : error instanceof RangeError ? "ARGUMENT" : "INTERNAL";
}

export function invalid(what: string): TardigradeError {
  return new TardigradeError("ARGUMENT", `The request cannot be read: ${what}.`);
}

function reserved(what: string): TardigradeError {
  return new TardigradeError("KV_RESERVED", `Clients may not send this command: ${what}.`);
}
