/**
 * The log's time, by which leases end, without trust in anybody's clock. A replica signs the next time when
 * it has seen the present one for a whole step; f + 1 signatures make a tick. So the log's time is never
 * faster than an honest clock. It is slower by what it takes to agree on each tick.
 */

import type { KvMachine } from "../../cluster/kv/machine.ts";
import { type Pbft, SIGNATURE_BYTES, type Signer, weakQuorum } from "../../core/pbft.ts";
import { encodeTick, TICK_BYTES, tickStatement, timeOfTick } from "./bundle.ts";

const STEP_MS = 500;
const AGAIN_MS = 200;

export interface TicksParts {
  readonly node: Pick<Pbft, "submit" | "withdraw">;
  readonly signer: Signer;
  readonly machine: Pick<KvMachine, "timeMs" | "meta">;
  readonly send: (to: number, message: Uint8Array) => void;
}

export class Ticks {
  readonly #parts: TicksParts;
  /** Each replica's newest. */
  readonly #votes = new Map<number, { readonly timeMs: number; readonly signature: Uint8Array }>();
  #timeMs = -1;
  #voteAtMs = 0;
  #submitted: Uint8Array | undefined;

  constructor(parts: TicksParts) {
    this.#parts = parts;
  }

  tick(nowMs: number): void {
    const { node, signer, machine, send } = this.#parts;
    if (machine.timeMs !== this.#timeMs) {
      this.#timeMs = machine.timeMs;
      this.#voteAtMs = nowMs + STEP_MS;
      // Another replica's tick, with other signatures, has done the same.
      if (this.#submitted !== undefined) node.withdraw(this.#submitted);
      this.#submitted = undefined;
    }
    if (nowMs < this.#voteAtMs || machine.meta.leases === 0) return;
    this.#voteAtMs = nowMs + AGAIN_MS;
    const statement = tickStatement(this.#timeMs + STEP_MS);
    const vote = Uint8Array.from([...statement, ...signer.sign(statement)]);
    for (let id = 1; id <= signer.replicas; id += 1) if (id !== signer.id) send(id, vote);
    this.take(signer.id, vote, nowMs);
  }

  take(from: number, vote: Uint8Array, nowMs: number): void {
    const { node, signer } = this.#parts;
    if (vote.length !== TICK_BYTES + SIGNATURE_BYTES) return;
    const [timeMs, signature] = [timeOfTick(vote), Uint8Array.from(vote.subarray(TICK_BYTES))];
    if (timeMs !== this.#timeMs + STEP_MS || this.#submitted !== undefined) return;
    if (!signer.verify(from, tickStatement(timeMs), signature)) return;
    this.#votes.set(from, { timeMs, signature });
    const same = [...this.#votes].filter(([, other]) => other.timeMs === timeMs).slice(0, weakQuorum(signer));
    if (same.length < weakQuorum(signer)) return;
    const tick = encodeTick(
      timeMs,
      same.map(([id, other]) => [id, other.signature]),
    );
    try {
      node.submit(tick, nowMs);
      this.#submitted = tick;
    } catch {
      // No room: the votes come again.
    }
  }
}
