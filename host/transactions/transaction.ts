/** A transaction as its caller gives it, and as it is shown. */
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import { argument, whole } from "../core/policy/policy.ts";
import { type Branch, type Decision, ID, isBranch, type Protocol } from "./messages.ts";
import type { CommonOptions, Seams } from "./runtime.ts";
import { jsonWithin } from "./store.ts";

/** The rest of a record's 64 KB is for results and reasons. */
const BRANCHES_BYTES_MAX = 52_000;
export const PARK_MS = 900_000;

export interface TransactionOptions {
  /** Begun again under the same id within `keepMs`, it runs once. Letters, digits and `_.:-`. */
  readonly id?: string;
  /** What is not prepared after so long is aborted; 30,000 by default. */
  readonly timeoutMs?: number;
  /** For the branches that have none of their own. */
  readonly data?: unknown;
}

export interface Transaction {
  readonly id: string;
  readonly protocol: Protocol;
  readonly branches: readonly Branch[];
  readonly data?: unknown;
  readonly deadlineMs: number;
  /** A decision is final. */
  readonly state: "running" | Decision;
  /** Why it was aborted. */
  readonly reason?: string | undefined;
  /** What a saga's last step gave. */
  readonly result?: unknown;
  /** All participants have carried the decision out. */
  readonly isEnded?: boolean;
  /** What failed for `parkMs`. It waits for a person: resume() or dismiss(). */
  readonly parked?: string | undefined;
}

export interface ParkingOptions extends CommonOptions {
  /** A saga or TCC that cannot be brought to its end for so long is parked; 15 minutes by default. */
  readonly parkMs?: number;
  /** Called then, and at each start while it is. */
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
