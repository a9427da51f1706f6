/**
 * The store on PBFT (assembly/consensus/pbft): it stays right, and goes on, while one node of four, or two of
 * seven, are in a stranger's hands with their processes, ports, disks and keys.
 *
 *   client ── signed bundle ──► all nodes ─► ordered ─► executed ── responses ──► believed when f + 1 match
 *
 * Such a node cannot invent, change, repeat or hold back a write (bundle.ts, execution.ts), make a client
 * believe a false answer or event (quorum-requests.ts), end a lease early (ticks.ts), pass off a false state
 * (checkpoints.ts) or speak as another node (io/cluster-keys.ts). Nothing that a leader alone says is in the
 * store: addresses are the command line's, identities are the keys.
 *
 * What is not covered:
 *   - Whoever has the client key may write anything. There is one, and it must not lie on a node's node.
 *   - A hostile node reads everything. It can flood the others, and as the primary delay each request by
 *     up to the election time, or up to 32 times as long if many views have just failed.
 *   - Its status is its own word.
 *   - A node that has lost its folder has forgotten its votes, and counts as one of the f.
 *   - Members and keys are fixed. Keys serve one cluster: what was signed in another would be believed.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { u32At } from "../../cluster/bytes.ts";
import type { OpenConsensus } from "../../cluster/driver/consensus.ts";
import { chunksOf } from "../../cluster/driver/journal.ts";
import { DRIVER_DEFAULTS } from "../../cluster/driver/options.ts";
import { stateLost } from "../../cluster/driver/raft-start.ts";
import { KvResults } from "../../cluster/kv/result.ts";
import type { OpenReplica, Replica, ReplicaParts } from "../../cluster/replica.ts";
import { codeOf } from "../../cluster/service/operations.ts";
import { encodeResponse } from "../../cluster/service/protocol.ts";
import { Pbft, type PbftOptions } from "../../core/pbft.ts";
import { decodeBundle, isRequest } from "./bundle.ts";
import { Checkpoints } from "./checkpoints.ts";
import { type DrivenParts, pbftConsensus } from "./consensus.ts";
import { execute } from "./execution.ts";
import { Replies } from "./replies.ts";
import { StateTransfer } from "./state-transfer.ts";
import { Ticks } from "./ticks.ts";

export type PbftReplicaOptions = Pick<PbftOptions, "signer"> & Partial<Omit<PbftOptions, "isRequest">>;

const DEFAULTS = { period: 64, batchBytes: 1 << 18 } as const;

export function pbftReplica(options: PbftReplicaOptions): OpenReplica {
  return (parts) => new PbftReplica({ ...DEFAULTS, ...options }, parts);
}

class PbftReplica implements Replica {
  readonly machine: Replica["machine"];
  readonly #options: Omit<PbftOptions, "isRequest">;
  readonly #parts: ReplicaParts;
  readonly #pbft: Pbft;
  readonly #checkpoints: Checkpoints;
  readonly #replies = new Replies();
  #transfer: StateTransfer | undefined;

  constructor(options: Omit<PbftOptions, "isRequest">, parts: ReplicaParts) {
    const { signer } = options;
    const { machine, store, wake } = parts;
    this.#options = options;
    this.#parts = parts;
    this.#pbft = new Pbft({ ...options, isRequest: (request) => isRequest(signer, request) });
    this.#checkpoints = new Checkpoints({
      ...{ machine, store, signer },
      onDurable: (checkpoint) => {
        this.#pbft.checkpoint(checkpoint);
        wake();
      },
    });
    this.machine = {
      get appliedIndex() {
        return machine.appliedTerm;
      },
      appliedTerm: 0,
      apply: async (entries) => {
        for (const { index, payload } of entries) await this.#apply(index, payload);
        return new KvResults(0);
      },
      flush: () => store.flush(),
      snapshot: (chunkBytes) => machine.snapshot(chunkBytes),
      restore: (mark, chunks) => this.#restore(mark.index, [...chunks]),
      restored: () => undefined,
    };
  }

  readonly protocol: OpenConsensus = ({ log, members, options }) => {
    const { electionMs = DRIVER_DEFAULTS.electionMs, heartbeatMs = DRIVER_DEFAULTS.heartbeatMs } = options;
    if (!(heartbeatMs <= electionMs / 3))
      throw new TardigradeError("ARGUMENT", "The heartbeat must be at most a third of the election time.");
    const [pbft, checkpoints] = [this.#pbft, this.#checkpoints];
    const [{ signer }, { machine }] = [this.#options, this.#parts];
    pbft.restore(log.recovered.term, chunksOf(log));
    if (machine.appliedTerm < pbft.low)
      throw stateLost(`the state stands at slot ${machine.appliedTerm}, before the journal's beginning`);
    const outbox: DrivenParts["outbox"] = [];
    const send = (to: number, message: Uint8Array): void => void outbox.push([to, message]);
    const ticks = new Ticks({ node: pbft, signer, machine, send });
    const transfer = new StateTransfer({ node: pbft, signer, checkpoints, send, waitMs: 2 * heartbeatMs });
    this.#transfer = transfer;
    const applied = (): number => machine.appliedTerm;
    return pbftConsensus({ pbft, members, ticks, transfer, checkpoints, outbox, applied }, log, (nowMs) =>
      pbft.begin(nowMs, { applied: applied(), timeoutMs: electionMs, heartbeatMs }),
    );
  };

  submit(bytes: Uint8Array, respond: (response: Uint8Array) => void): void {
    const bundle = decodeBundle(bytes);
    if (bundle !== undefined && this.#replies.repeat(bundle.nonce, respond)) return;
    if (bundle === undefined || !isRequest(this.#options.signer, bytes))
      throw new TardigradeError(
        "UNAUTHORIZED",
        "The requests are not signed with this cluster's client key.",
      );
    try {
      this.#pbft.submit(bytes, this.#parts.clock.monotonicMs());
    } catch (error) {
      const refusal = { code: ERRORS[codeOf(error)].number, leader: 0 };
      for (const request of bundle.requests)
        respond(encodeResponse({ id: u32At(request, 0), kind: request[4] as number }, refusal));
      return;
    }
    this.#replies.await(bundle.nonce, respond);
    this.#parts.wake();
  }

  /** Given again after a failure, it goes on where it was. */
  async #apply(slot: number, batch: Uint8Array): Promise<void> {
    // A crash may have come between a slot and its checkpoint.
    await this.#checkpointWhenDue();
    if (slot <= this.#parts.machine.appliedTerm) return;
    for (const { bundle, nonce, responses } of await execute(this.#parts, slot, batch))
      if (this.#replies.give(nonce, responses)) this.#pbft.withdraw(bundle);
    await this.#checkpointWhenDue();
  }

  async #checkpointWhenDue(): Promise<void> {
    const slot = this.#parts.machine.appliedTerm;
    if (slot % this.#options.period === 0) await this.#checkpoints.take(slot, this.#pbft.low);
  }

  async #restore(slot: number, chunks: readonly Uint8Array[]): Promise<void> {
    const wanted = this.#transfer?.wanted;
    if (wanted?.sequence !== slot)
      throw new TardigradeError("KV_SNAPSHOT", "The state that a peer sent is no longer needed.");
    await this.#checkpoints.restore(wanted, chunks);
    this.#replies.forgetWaiting();
  }
}
