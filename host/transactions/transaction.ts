/** A transaction as its caller gives it, and as it is shown. */

import { jsonWithin } from "../cluster/records/store.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { argument, whole } from "../core/policy/policy.ts";
import { type Branch, type Decision, ID, isBranch, type Protocol } from "./messages.ts";
import type { CommonOptions, Seams } from "./runtime.ts";

/** The rest of a record's 64 KB is for results and reasons. */
const BRANCHES_BYTES_MAX = 52_000;
export const PARK_MS = 900_000;

export interface TransactionOptions {
  /**
   * An idempotency key of letters, digits and `_.:-`. A transaction that is started again with it within
   * `keepMs` runs only once.
   */
  readonly id?: string;
  /** The transaction is aborted if it is not prepared within this time. The default is 30,000 ms. */
  readonly timeoutMs?: number;
  /** The data for participants that are given none of their own. */
  readonly data?: unknown;
}

export interface Transaction<Result = unknown> {
  readonly id: string;
  readonly protocol: Protocol;
  readonly branches: readonly Branch[];
  readonly data?: unknown;
  readonly deadlineMs: number;
  /** The transaction's state. Once it is decided, it never changes. */
  readonly state: "running" | Decision;
  /** Why it was aborted. */
  readonly reason?: string | undefined;
  /** The result of a saga's last step, if the saga is committed. */
  readonly result?: Result;
  /** Whether all participants have carried out the decision. */
  readonly isEnded?: boolean;
  /**
   * The error, if the transaction has kept failing for `parkMs`. It is then parked until you call resume() or
   * dismiss().
   */
  readonly parked?: string | undefined;
}

export interface ParkingOptions extends CommonOptions {
  /**
   * How long a saga or TCC transaction may keep failing before it is parked for manual repair. The default is
   * 15 minutes.
   */
  readonly parkMs?: number;
  /** Called when a transaction is parked, and at each start while it stays parked. */
  readonly onParked?: (transaction: Transaction) => void;
}

const OPTIONS: Kinds<TransactionOptions> = { id: "string", timeoutMs: "number", data: "any" };

/** Throws ARGUMENT, PAYLOAD_OVERSIZE. */
export function newTransaction(
  { clock, random }: Seams,
  protocol: Protocol,
  branches: readonly Branch[],
  options: TransactionOptions,
): Transaction {
  checkOptions("transactions", options, OPTIONS);
  const {
    id = [clock.wallMs(), random.u32(), random.u32(), random.u32()]
      .map((part) => part.toString(36))
      .join("-"),
    timeoutMs = 30_000,
    data,
  } = options;
  if (!ID.test(id)) throw argument("transactions", "An id has 1 to 128 letters, digits and _.:-");
  whole("transactions", "timeoutMs", timeoutMs, { min: 1, max: 366 * 86_400_000 });
  if (protocol !== "tcc" && !(branches?.length > 0))
    throw argument("transactions", "A transaction needs at least one participant.");
  return {
    id,
    protocol,
    ...checkedBranches(branches, data),
    deadlineMs: clock.wallMs() + timeoutMs,
    state: "running",
  };
}

/** A copy: the caller may go on changing its own. */
export function checkedBranches(
  branches: readonly Branch[],
  data: unknown,
): Pick<Transaction, "branches" | "data"> {
  if (!Array.isArray(branches) || !branches.every(isBranch))
    throw argument("transactions", "Pass the steps of the transaction as a list of { participant, data }.");
  return JSON.parse(jsonWithin("A transaction", { branches, data }, BRANCHES_BYTES_MAX));
}
