/**
 * Decides how far the proxy trusts one instance. It has no clock or timer, and is told what happened.
 *
 * Neither source of evidence is enough by itself. A probe costs no caller anything, but many services have no
 * health route, or one that passes while their database is gone. A request shows the truth, but its failure
 * may be the fault of one path, or of something that all instances share. So there are three steps:
 *
 * - After one failure an instance is in doubt. It gets at most its even share, and only of the requests that
 *   a peer could repeat. It also counts as busier while its answers are overdue, long before any timeout.
 * - A paused instance gets requests only if all its peers are paused too. Envoy's panic mode has the same
 *   purpose: a wrong judgement must not stop a service.
 * - Only an instance that is paused as `failing` makes the proxy refuse requests.
 *
 * A probe ends a pause. If the probes never saw the fault, the instance is then in doubt, and its next
 * failure pauses it again.
 */
import type { ServiceSettings } from "./settings.ts";

/** Once so many different paths have failed without an answer between them, the instance itself has failed. */
const FAILED_PATHS_MAX = 5;
/** An instance's failure rate and its usual time cover about so many of its last requests. */
const RATE_REQUESTS = 50;
/** An instance may fail `times` as often as its peers, and in `share` of its requests besides. */
const TOLERATED = { times: 3, share: 0.1 };
/** An instance has stalled once it has owed an answer for so many `times` its usual time, and at least `leastMs`. */
const STALLED = { times: 3, leastMs: 50, load: 10 };
/** The time in doubt doubles with each pause in a row, up to so many times `openMs`. */
const DOUBT_TIMES_MAX = 16;
/** If probes cannot tell anything about an instance, its pause lasts so many times `openMs`. */
const UNPROBED_TIMES = 4;

/**
 * What an attempt has shown about an instance.
 *
 * - error: it answered with a status of 500 or above that is not 502, 503 or 504.
 * - path-failed: it got the request, and gave no answer or one of those three.
 * - refused: nothing listens at its address.
 * - unreachable: no connection could be made for another reason, which may have taken long.
 * - ignored: the attempt has shown nothing.
 */
export type Verdict = "success" | "error" | "path-failed" | "refused" | "unreachable" | "ignored";

/** What a probe has shown. `unwell` is a status of 500 or above, and `silent` is a connection without an answer. */
export type Finding = "passed" | "unwell" | "silent" | "refused" | "unreachable";

export type PauseReason = "refused" | "silent" | "draining" | "outlier" | "failing";

/** The lower an instance's rank is, the sooner it gets a request. */
export const RANK = { good: 0, doubted: 1, paused: 2, failing: 3 } as const;

export interface HealthOptions extends Pick<ServiceSettings, "failures" | "openMs"> {
  /** Returns the health of the service's other instances. */
  readonly peers: () => readonly Health[];
  /** The instance is known to answer probes, as the proxy of another node does. */
  readonly answersProbes: boolean;
}

export class Health {
  readonly #options: HealthOptions;
  #pause: PauseReason | undefined;
  /** From this time on, a probe that passes ends the pause. */
  #dueMs = 0;
  #doubtedUntilMs = Number.NEGATIVE_INFINITY;
  #doubtTimes = 1;
  #period = 0;
  #streak = 0;
  readonly #failedPaths = new Set<string>();
  #isReachable = true;
  #hasFailedLast = false;
  #failureRate = 0;
  /** The failures beyond those that are tolerated, summed as in a CUSUM chart. */
  #excess = 0;
  #usualMs: number | undefined;
  /** When the first request since the instance's last answer was sent. */
  #owedSinceMs = Number.NEGATIVE_INFINITY;
  #hasPassedProbe: boolean;
  /** Some services never answer an unknown path, so silence counts only after an answer of this process. */
  #answersProbes: boolean;
  #probe: "none" | "sent" | "late" = "none";

  constructor(options: HealthOptions) {
    this.#options = options;
    this.#hasPassedProbe = options.answersProbes;
    this.#answersProbes = options.answersProbes;
  }

  get pause(): PauseReason | undefined {
    return this.#pause;
  }

  /** Changes when a pause begins or ends. A request that began before that says nothing about the present. */
  get period(): number {
    return this.#period;
  }

  /** `mayTest` says whether the request may go to an instance whose last request has failed. */
  rank(nowMs: number, mayTest: boolean): number {
    if (this.#pause !== undefined) return this.#pause === "failing" ? RANK.failing : RANK.paused;
    const isDoubted = this.#probe === "late" || (!mayTest && nowMs < this.#doubtedUntilMs);
    return isDoubted ? RANK.doubted : RANK.good;
  }

  /**
   * Returns how many requests a stall counts as, or 0 without one. It grows with the stall, so that a hung
   * instance stays behind peers that hesitate briefly. The request may only be a slow one, so a probe that
   * passes ends a stall, and `openMs` does too.
   */
  stallLoad(nowMs: number): number {
    const owedMs = nowMs - this.#owedSinceMs;
    if (this.#usualMs === undefined || owedMs > this.#options.openMs) return 0;
    const overdue = owedMs / Math.max(STALLED.times * this.#usualMs, STALLED.leastMs);
    return overdue > 1 ? overdue * STALLED.load : 0;
  }

  /** Whether a request for this path has a chance. */
  mayServe(path: string): boolean {
    if (this.#pause !== "failing") return true;
    return this.#isReachable && this.#failedPaths.size < FAILED_PATHS_MAX && !this.#failedPaths.has(path);
  }

  onSent(nowMs: number): void {
    if (nowMs - this.#owedSinceMs > this.#options.openMs) this.#owedSinceMs = nowMs;
  }

  /** A response has begun after `tookMs`. */
  onAnswer(tookMs: number): void {
    this.#owedSinceMs = Number.NEGATIVE_INFINITY;
    this.#usualMs ??= tookMs;
    this.#usualMs += (tookMs - this.#usualMs) / RATE_REQUESTS;
  }

  onRequest(period: number, path: string, verdict: Verdict, nowMs: number): void {
    if (verdict === "ignored" || period !== this.#period) return;
    if (verdict === "refused") {
      this.onProbeEnd("refused", nowMs);
      return;
    }
    const isFailure = verdict !== "success";
    this.#isReachable = verdict !== "unreachable";
    this.#hasFailedLast = isFailure;
    this.#failureRate += (Number(isFailure) - this.#failureRate) / RATE_REQUESTS;
    if (isFailure || this.#excess > 0) {
      const excess = this.#excess + Number(isFailure) - this.#toleratedRate();
      this.#excess = Math.min(Math.max(excess, 0), this.#options.failures);
    }
    if (verdict === "success" || verdict === "error") {
      this.#streak = 0;
      if (this.#failedPaths.size > 0) this.#failedPaths.clear();
    } else {
      this.#streak += 1;
      if (this.#failedPaths.size < FAILED_PATHS_MAX) this.#failedPaths.add(path);
    }
    if (isFailure) this.#onFailure(nowMs);
    else this.#onSuccess();
  }

  onProbeSent(): void {
    this.#probe = "sent";
  }

  /** The probe's answer is overdue. That counts only if the instance has served no request meanwhile. */
  onProbeLate(): void {
    if (this.#probe === "sent" && this.#answersProbes) this.#probe = "late";
  }

  /** The finding is undefined if the probe was cancelled. */
  onProbeEnd(finding: Finding | undefined, nowMs: number): void {
    const wasLate = this.#probe === "late";
    this.#probe = "none";
    if (finding === undefined) return;
    if (finding !== "silent" && finding !== "unreachable") this.#answersProbes = finding !== "refused";
    if (finding === "passed") {
      this.#hasPassedProbe = true;
      this.#owedSinceMs = Number.NEGATIVE_INFINITY;
      if (this.#pause !== undefined && nowMs >= this.#dueMs) this.#resume(nowMs);
    } else if (finding === "refused") this.#onFault("refused", nowMs);
    else if (finding === "unreachable" || (finding === "silent" && wasLate)) this.#onFault("silent", nowMs);
    else if (finding === "unwell" && this.#canProbesPass()) this.#onFault("draining", nowMs);
    else if (this.#pause !== undefined) {
      const unprobedMs = this.#pause === "refused" ? 0 : (UNPROBED_TIMES - 1) * this.#options.openMs;
      if (nowMs >= this.#dueMs + unprobedMs) this.#resume(nowMs);
    }
  }

  #onSuccess(): void {
    this.#doubtedUntilMs = Number.NEGATIVE_INFINITY;
    if (this.#excess === 0) this.#doubtTimes = 1;
    // An instance that serves requests does not hang, whatever it does with a probe.
    if (this.#pause === "silent") this.#answersProbes = false;
    this.#probe = "none";
    // An instance that drains still serves, and so does an outlier at times.
    if (this.#pause !== "draining" && this.#pause !== "outlier") this.#enter(undefined);
  }

  #onFailure(nowMs: number): void {
    const { failures, openMs } = this.#options;
    this.#doubtedUntilMs = nowMs + openMs * this.#doubtTimes;
    const reason = this.#streak >= failures ? "failing" : this.#isOutlier() ? "outlier" : undefined;
    if (reason === undefined || this.#pause === "failing") return;
    this.#enter(reason);
    this.#dueMs = nowMs + openMs;
  }

  /** The fault is one that probes can see, so the first probe that passes shows that it is over. */
  #onFault(reason: PauseReason, nowMs: number): void {
    this.#dueMs = nowMs;
    // A refused connection costs nothing to try again, and the next process begins with a clean record.
    if (reason === "refused") {
      this.#streak = 0;
      this.#excess = 0;
      this.#failedPaths.clear();
      this.#enter(reason);
    } else if (this.#pause !== "failing") this.#enter(reason);
  }

  /** The counts stay as they are, so one more failure pauses an instance that requests had paused. */
  #resume(nowMs: number): void {
    if (this.#pause === "failing" || this.#pause === "outlier") {
      this.#doubtTimes = Math.min(this.#doubtTimes * 2, DOUBT_TIMES_MAX);
      this.#doubtedUntilMs = nowMs + this.#options.openMs * this.#doubtTimes;
    }
    this.#failedPaths.clear();
    this.#enter(undefined);
  }

  #enter(pause: PauseReason | undefined): void {
    if ((pause === undefined) !== (this.#pause === undefined)) this.#period += 1;
    this.#pause = pause;
  }

  /** A service that answers every unknown path with an error says nothing by that. */
  #canProbesPass(): boolean {
    return this.#hasPassedProbe || this.#options.peers().some((peer) => peer.#hasPassedProbe);
  }

  /** The median keeps a second broken instance from excusing the first. Without peers, all is tolerated. */
  #toleratedRate(): number {
    const rates = this.#options
      .peers()
      .filter((peer) => peer.#pause === undefined)
      .map((peer) => peer.#failureRate)
      .sort((a, b) => a - b);
    const median = rates[(rates.length - 1) >> 1] ?? 1;
    return Math.min(1, TOLERATED.times * median + TOLERATED.share);
  }

  /** As in Envoy, ejections are limited, so that the remaining instances can bear the load. */
  #isOutlier(): boolean {
    if (this.#pause !== undefined || this.#excess <= this.#options.failures - 1) return false;
    const peers = this.#options.peers();
    const serving = peers.filter((peer) => peer.#pause === undefined);
    return serving.length >= peers.length / 2 && serving.some((peer) => !peer.#hasFailedLast);
  }
}
