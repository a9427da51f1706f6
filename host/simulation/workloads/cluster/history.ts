/** History of clients' operations on the store, for the check of linearizability. */
import type { KvEvent } from "../../../cluster/kv/events.ts";
import { checkLinearizability, describeVerdict, type Operation } from "../linearizability/checker.ts";
import { type KvInput, type KvOutput, kvModel } from "../linearizability/models.ts";

export interface RangeSeen {
  readonly from: string;
  readonly to: string;
  readonly revision: number;
  readonly items: readonly { readonly key: string; readonly value: number }[];
  readonly calledAt: number;
  readonly by: number;
}

/** A write that was acknowledged and changed something, with the revision that the store was at after it. */
export interface Acknowledged {
  readonly key: string;
  /** Null: deleted. */
  readonly value: number | null;
  readonly revision: number;
  readonly returnedAt: number;
}

export interface WatchSeen {
  readonly from: string;
  readonly to: string;
  /** Nothing before it was asked for. */
  readonly fromRevision: number;
  readonly events: readonly KvEvent[];
  readonly by: number;
}

export class History {
  readonly operations: Operation<KvInput, KvOutput>[] = [];
  readonly ranges: RangeSeen[] = [];
  readonly acknowledged: Acknowledged[] = [];
  readonly watches: WatchSeen[] = [];

  /**
   * Undefined when every key's operations are linearizable; else what is wrong. A verdict that was not
   * reached is wrong too.
   */
  judge(stepsMax: number): string | undefined {
    const verdict = checkLinearizability(this.operations, kvModel, { stepsMax });
    return verdict.verdict === "linearizable" ? undefined : describeVerdict(verdict, kvModel);
  }
}
