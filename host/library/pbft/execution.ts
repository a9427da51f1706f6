/**
 * A decided batch, done to the store: its commands in one transaction, then its reads. Each command is an
 * entry of the store, and the entry's term is the slot. All replicas make the same responses.
 *
 * A hostile primary can order again what a client once signed. That does nothing: a command must be in a
 * session, which applies it once; an old tick is left out; and a bundle opens a session only while few were
 * opened since the index that it has seen, so that copies of it cannot crowd the other sessions out.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { putU53, u32At } from "../../cluster/bytes.ts";
import type { MachineEntry } from "../../cluster/driver/replicated-machine.ts";
import { encodeCommand } from "../../cluster/kv/command.ts";
import { CommandReader } from "../../cluster/kv/command-reader.ts";
import { idText, SESSIONS, SESSIONS_END } from "../../cluster/kv/layout.ts";
import { KV_OPS, type KvResults } from "../../cluster/kv/result.ts";
import type { ReplicaParts } from "../../cluster/replica.ts";
import { codeOf, mustBeAllowed, readOf } from "../../cluster/service/operations.ts";
import { encodeResponse, KIND, REQUEST_HEAD_BYTES } from "../../cluster/service/protocol.ts";
import { requestsOf } from "../../core/pbft.ts";
import { decodeBundle, timeOfTick } from "./bundle.ts";

const NEWER_SESSIONS_MAX = 16;
const NOTHING = new Uint8Array(0);

type Outcome = { readonly code?: number; readonly flags?: number; readonly body?: Uint8Array };
type Parts = Pick<ReplicaParts, "machine" | "store" | "onApplied">;

export interface Executed {
  readonly bundle: Uint8Array;
  readonly nonce: string;
  readonly responses: readonly Uint8Array[];
}

/** Rejects as the store does, with nothing applied. */
export async function execute(parts: Parts, slot: number, batch: Uint8Array): Promise<Executed[]> {
  const { machine, onApplied } = parts;
  const entries: MachineEntry[] = [];
  const add = (payload: Uint8Array): number =>
    entries.push({ index: machine.appliedIndex + entries.length + 1, term: slot, payload }) - 1;
  const reader = new CommandReader();
  const opened = { count: 0 };
  let { timeMs } = machine;
  const planned = requestsOf(batch).flatMap((bytes) => {
    const bundle = decodeBundle(bytes);
    if (bundle !== undefined) {
      const plans = bundle.requests.map((request) => ({
        asked: { id: u32At(request, 0), kind: request[4] as number },
        outcome: plan(request, { ...parts, reader, add, opened, seen: bundle.seen }),
      }));
      return [{ bundle: bytes, nonce: bundle.nonce, plans }];
    }
    if (timeOfTick(bytes) > timeMs) {
      timeMs = timeOfTick(bytes);
      add(encodeCommand({ op: "tick", timeMs }));
    }
    return [];
  });
  if (entries.length === 0) add(NOTHING);
  const results = await machine.apply(entries);
  onApplied?.(entries);
  return planned.map(({ bundle, nonce, plans }) => ({
    ...{ bundle, nonce },
    responses: plans.map(({ asked, outcome }) => encodeResponse(asked, { ...outcome(results), leader: 0 })),
  }));
}

interface Planning extends Parts {
  readonly reader: CommandReader;
  readonly seen: number;
  /** Sessions that this batch opens. */
  readonly opened: { count: number };
  /** Adds an entry; where its result will stand. */
  readonly add: (command: Uint8Array) => number;
}

function plan(request: Uint8Array, planning: Planning): (results: KvResults) => Outcome {
  const { machine, store, reader, seen, opened, add } = planning;
  try {
    if (request[4] !== KIND.command) {
      const read = readOf(request);
      return () => read(machine);
    }
    const command = request.subarray(REQUEST_HEAD_BYTES);
    mustBeAllowed(reader, command);
    if (reader.read(command) === 0 && reader.session === 0) {
      if (reader.op !== KV_OPS["session-open"])
        throw new TardigradeError(
          "ARGUMENT",
          "A store that uses PBFT accepts a command only within a client session. Open a session first.",
        );
      const newer = { from: SESSIONS + idText(seen + 1), to: SESSIONS_END, limit: NEWER_SESSIONS_MAX };
      if ([...store.range(newer)].length + opened.count >= NEWER_SESSIONS_MAX)
        return () => lookAgain(machine.appliedIndex);
      opened.count += 1;
    }
    const at = add(command);
    return (results) => ({ body: results.encoded(at) });
  } catch (error) {
    // What is no refusal is this replica's own trouble, and must not make its state differ.
    if (codeOf(error) !== "ARGUMENT" && codeOf(error) !== "KV_RESERVED") throw error;
    return () => ({ code: ERRORS[codeOf(error)].number });
  }
}

function lookAgain(index: number): Outcome {
  const body = new Uint8Array(8);
  putU53(body, 0, index);
  return { code: ERRORS.RAFT_NOT_READY.number, body };
}
