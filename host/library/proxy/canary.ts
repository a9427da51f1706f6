/**
 * Chooses a new version's requests, and judges it beside the one that it is to replace. It is worse when it
 * fails or is slow more often than the stable version in the same time, by a margin and by more than chance
 * explains, so that what hits both is not held against it.
 */
import type { PolicyClock, PolicyRandom } from "../../core/policy/policy.ts";
import { type Sample, Samples, type Tally } from "./samples.ts";
import type { CanarySettings } from "./settings.ts";

const CANARY_SAMPLES = 100;
const STABLE_SAMPLES = 500;
/** Fewer bad requests decide nothing. */
const BAD_MIN = 5;
/** High, since the test of two proportions is made again and again. */
const Z_MIN = 4.5;
const SLOW_MARGIN = 0.25;
/** A difference below it is the machine's noise. */
const SLOWER_MS_MIN = 50;
/** The median costs a sort. */
const LATENCY_EVERY = 5;
/** Bad answers in a row count by themselves once they have lasted so long: a pause or a cold start ends. */
const STREAK_MS = 10_000;
const STREAK_CHANCE_MAX = 1e-6;
/** After a bad answer it gets a request so often, or a quiet route would wait minutes for the verdict. */
const RECHECK_MS = 2000;

type Bounds = Pick<CanarySettings, "percent" | "errorPercent" | "slowerTimes" | "promoteAfterMinutes">;
interface Seams {
  readonly clock: Pick<PolicyClock, "monotonicMs">;
  readonly random: PolicyRandom;
}

export class CanaryJudge {
  readonly #seams: Seams;
  readonly #bounds: Bounds;
  readonly #canary = new Samples(CANARY_SAMPLES);
  readonly #stable = new Samples(STABLE_SAMPLES);
  /** The stable version's median, and what counts as slow beside it. */
  #usualMs = 0;
  #slowMs = Number.POSITIVE_INFINITY;
  #streak: { readonly sinceMs: number; count: number } | undefined;
  #isStableBad = false;
  #stableFailedMs = Number.NEGATIVE_INFINITY;
  #chosenMs = 0;
  #firstMs: number | undefined;
  /** In percent of a request. */
  #credit = 0;
  #chosenAtCredit = 0;

  constructor(seams: Seams, bounds: Bounds) {
    this.#seams = seams;
    this.#bounds = bounds;
  }

  /** At 10 % it is one of each ten requests, at a random place: the share is exact, and no gap is long. */
  chooses(isRepeatable: boolean): boolean {
    const { clock, random } = this.#seams;
    if (this.#bounds.percent === 0) return false;
    this.#credit += this.#bounds.percent;
    if (this.#credit > this.#chosenAtCredit) {
      this.#credit -= 100;
      this.#chosenAtCredit = (random.u32() / 2 ** 32) * 100;
    } else if (!isRepeatable || !this.#isRecheckDue()) return false;
    this.#chosenMs = clock.monotonicMs();
    return true;
  }

  stable(isFailure: boolean, tookMs: number): void {
    const atMs = this.#seams.clock.monotonicMs();
    this.#stable.add({ isFailure, tookMs, atMs });
    if (isFailure) this.#stableFailedMs = atMs;
    this.#isStableBad = isFailure || tookMs > this.#slowMs;
  }

  /**
   * Why it has to go, when it has. `stableWaitsMs`: how long the stable version's open requests have waited.
   */
  canary(isFailure: boolean, tookMs: number, stableWaitsMs: Iterable<number> = []): string | undefined {
    const sample = { isFailure, tookMs, atMs: this.#seams.clock.monotonicMs() };
    if (this.#canary.added % LATENCY_EVERY === 0) this.#learnUsual();
    this.#canary.add(sample);
    this.#firstMs ??= sample.atMs;
    if (!isFailure && tookMs <= this.#slowMs) {
      this.#streak = undefined;
      return undefined;
    }
    return this.#byShares(sample, stableWaitsMs) ?? this.#byStreak(sample);
  }

  /** Whether it may be promoted. Failing as often as the stable version is not enough for that. */
  get isProven(): boolean {
    const { promoteAfterMinutes, errorPercent } = this.#bounds;
    if (promoteAfterMinutes === undefined || this.#canary.added < CANARY_SAMPLES) return false;
    if (this.#seams.clock.monotonicMs() - (this.#firstMs ?? 0) < promoteAfterMinutes * 60_000) return false;
    const { failed, count } = this.#canary.tally(Number.NEGATIVE_INFINITY, this.#slowMs);
    return this.#streak === undefined && failed <= (count * errorPercent) / 100;
  }

  /** It was not asked. Its breaker outlasts an outage, and says nothing if the stable version shared that. */
  canaryLeftAlone(): string | undefined {
    if (this.#streak !== undefined && this.#stableFailedMs >= this.#streak.sinceMs) return undefined;
    return this.canary(true, 0);
  }

  #isRecheckDue(): boolean {
    if (this.#streak === undefined || this.#isStableBad) return false;
    return this.#seams.clock.monotonicMs() - this.#chosenMs >= RECHECK_MS;
  }

  #learnUsual(): void {
    const medianMs = this.#stable.medianMs();
    if (medianMs === undefined) return;
    this.#usualMs = medianMs;
    this.#slowMs = Math.max(this.#usualMs * this.#bounds.slowerTimes, this.#usualMs + SLOWER_MS_MIN);
  }

  #byShares({ isFailure }: Sample, stableWaitsMs: Iterable<number>): string | undefined {
    const sinceMs = Math.max(this.#canary.forgottenMs, this.#stable.forgottenMs);
    const canary = this.#canary.tally(sinceMs, this.#slowMs);
    const stable = this.#stable.tally(sinceMs, this.#slowMs);
    if (isFailure && isWorse("failed", { canary, stable }, this.#bounds.errorPercent / 100))
      return `${canary.failed} of its last ${canary.count} requests failed, and ${stable.failed} of ${stable.count} of the stable version`;
    // After a stall of both, the canary's few answers are here before the stable version's many.
    const overdue = [...stableWaitsMs].filter((waitMs) => waitMs > this.#slowMs).length;
    // To fail is no better than to be slow.
    const late = { count: stable.count + overdue, failed: 0, slow: badOf(stable) + overdue };
    if (!isWorse("slow", { canary, stable: late }, SLOW_MARGIN)) return undefined;
    return `${canary.slow} of its last ${canary.count} requests took ${this.#tooLong()}`;
  }

  #byStreak({ atMs }: Sample): string | undefined {
    this.#streak ??= { sinceMs: atMs, count: 0 };
    this.#streak.count += 1;
    const { sinceMs, count } = this.#streak;
    if (count < BAD_MIN || atMs - sinceMs < STREAK_MS) return undefined;
    const ever = this.#stable.tally(Number.NEGATIVE_INFINITY, this.#slowMs);
    const meanwhile = this.#stable.tally(sinceMs, this.#slowMs);
    if (meanwhile.count < BAD_MIN) return undefined;
    const share = Math.max((badOf(ever) + 1) / (ever.count + 2), badOf(meanwhile) / meanwhile.count);
    if (share ** count > STREAK_CHANCE_MAX) return undefined;
    return `its last ${count} requests all failed or took ${this.#tooLong()}`;
  }

  #tooLong(): string {
    return `over ${Math.round(this.#slowMs)} ms, where the stable version takes ${Math.round(this.#usualMs)}`;
  }
}

function badOf({ failed, slow }: Tally): number {
  return failed + slow;
}

function isWorse(
  how: "failed" | "slow",
  { canary, stable }: { readonly canary: Tally; readonly stable: Tally },
  margin: number,
): boolean {
  const difference = canary[how] / canary.count - stable[how] / Math.max(stable.count, 1);
  if (canary[how] < BAD_MIN || difference <= margin) return false;
  // A version without a fault needs no test, and may have too few requests for one.
  if (stable.count === 0 || (stable[how] === 0 && difference >= 0.5)) return true;
  const pooled = (canary[how] + stable[how]) / (canary.count + stable.count);
  return difference > Z_MIN * Math.sqrt(pooled * (1 - pooled) * (1 / canary.count + 1 / stable.count));
}
