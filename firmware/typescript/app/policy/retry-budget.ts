/** Retry. */
import { powersDown, retainObject } from "../../library/primitives";
import { TIMED_POLICY } from "../retained.ts";
import { budgetBytes, countCall, countRetry, initBudget, retriesLeft } from "./core";
import { argument } from "./errors.ts";
import { isWhole, isWithin, SPAN_MS_MAX, thousandths } from "./numbers.ts";

export interface RetryBudgetOptions {
  /** The number of retries allowed for each call, from 0 to 10. Default 0.2. */
  readonly share?: number;
  /** Additional retries allowed each second, from 0 to 1,000,000. Default 10. */
  readonly perSecond?: number;
  /** The time over which calls and retries are counted, up to 4,294,967 ms. Default 10,000. */
  readonly spanMs?: number;
}

export interface RetryBudget {
  /** Counts a call. Do not call this for retries. */
  call(): void;
  /** Returns whether a retry is allowed now, and counts it if so. */
  tryRetry(): boolean;
  /** The number of retries that are allowed right now. */
  readonly left: number;
}

/** Creates a budget that several retry policies can share. */
export function retryBudget(options?: RetryBudgetOptions): RetryBudget {
  return new Budget(options);
}

export class Budget implements RetryBudget {
  private struct: Uint8Array = new Uint8Array(budgetBytes());

  constructor(options: RetryBudgetOptions | undefined) {
    const share = options?.share ?? 0.2;
    const perSecond = options?.perSecond ?? 10;
    const spanMs = options?.spanMs ?? 10_000;
    if (!isWithin(share, 0, 10)) throw argument("share must be from 0 to 10.");
    if (!isWhole(perSecond, 0, 1_000_000))
      throw argument("perSecond must be a whole number from 0 to 1000000.");
    if (!isWithin(spanMs, 0.01, SPAN_MS_MAX)) throw argument("spanMs must be from 0.01 to 4294967.");
    initBudget(this.struct, thousandths(share), perSecond, thousandths(spanMs));
    if (powersDown()) this.struct = retainObject(this.struct, TIMED_POLICY, "");
  }

  call(): void {
    countCall(this.struct);
  }
  tryRetry(): boolean {
    return countRetry(this.struct);
  }
  get left(): number {
    return retriesLeft(this.struct);
  }
}
