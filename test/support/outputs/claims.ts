/**
 * The judge's form of a decision. From outside, one cannot always tell whether and when a decision was made,
 * so a claim says when it may be in force and when it must be.
 */
import { type Level, NEVER } from "./ledger.ts";

export const RANK = { interlock: 1, override: 2, condition: 3, ordinary: 4 } as const;
/** Two decisions within this time may count in either order. */
export const CLOSE_MS = 1000;

export interface Claim {
  readonly by: string;
  readonly value: Level;
  readonly rank: number;
  /** It counts as made at some time between these two. */
  readonly earliestMs: number;
  readonly latestMs: number;
  readonly mayFromMs: number;
  mayUntilMs: number;
  mustFromMs: number;
  mustUntilMs: number;
  readonly isAutomatic?: boolean;
  /** It may only have repeated an automation's value, which then still stands against head office. */
  readonly mayRepeat?: boolean;
  /** An automation that only repeats an enforced value leaves it enforced. */
  readonly isEnforced?: boolean;
  /** For a timed decision, the latest end that a device can have been told. */
  readonly timerMs?: number;
  /** What would differ if the gateway had seen everything that happened at the device. */
  readonly inTruth?: Partial<Claim> | undefined;
}

/** Creates an ordinary decision that is certain and has no end, unless `rest` says otherwise. */
export function createClaim(by: string, value: Level, atMs: number, rest: Partial<Claim> = {}): Claim {
  return {
    by,
    value,
    rank: RANK.ordinary,
    earliestMs: atMs,
    latestMs: atMs,
    mayFromMs: atMs,
    mayUntilMs: NEVER,
    mustFromMs: rest.latestMs ?? atMs,
    mustUntilMs: NEVER,
    ...rest,
  };
}

export function mayHold(claim: Claim, fromMs: number, toMs = fromMs): boolean {
  return claim.mayFromMs <= toMs && fromMs < claim.mayUntilMs;
}

export function mustHold(claim: Claim, fromMs: number, toMs = fromMs): boolean {
  return claim.mustFromMs <= fromMs && toMs < Math.min(claim.mustUntilMs, claim.mayUntilMs);
}

/** Returns the claims that may be in force, and that no certain claim beats. */
export function findWinners(claims: readonly Claim[], atMs: number): Claim[] {
  let rank: number = RANK.ordinary;
  let madeMs = 0;
  for (const claim of claims) {
    if (claim.rank > rank || !mustHold(claim, atMs)) continue;
    madeMs = Math.max(claim.earliestMs, claim.rank < rank ? 0 : madeMs);
    rank = claim.rank;
  }
  return claims.filter(
    (claim) =>
      mayHold(claim, atMs) && (claim.rank === rank ? claim.latestMs + CLOSE_MS >= madeMs : claim.rank < rank),
  );
}
