/** Sends an instance's probes: one GET at a time, which carries nothing of any caller. */
import type { PolicyClock } from "../../core/policy/policy.ts";
import type { Call, Connections, Outgoing } from "./connections.ts";
import type { Finding } from "./health.ts";

/** The time between probes, and the time after which an answer is late. */
const PROBE_MS = 1_000;
/** A sound instance without a health route is probed less often, so that its log does not fill with 404s. */
const SELDOM_MS = 10_000;
/** A longer response is not read to its end. */
const BODY_BYTES_MAX = 64 * 1024;

export interface Probed {
  readonly connections: Connections;
  readonly request: Outgoing;
  readonly timeoutMs: number;
  /** `later` skips one probe, and `never` stops probing until the next wake(). */
  need(): "now" | "routine" | "later" | "never";
  onSent(): void;
  onLate(): void;
  /** The finding is undefined if the probe was cancelled. */
  onEnd(finding: Finding | undefined): void;
}

export class Prober {
  readonly #clock: PolicyClock;
  readonly #probed: Probed;
  #stopWait: (() => void) | undefined;
  #cancel: (() => void) | undefined;
  #routineAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: PolicyClock, probed: Probed) {
    this.#clock = clock;
    this.#probed = probed;
  }

  /** Sends a probe at once or after the usual time, if one is needed and none is under way. */
  wake(when: "now" | "later"): void {
    if (this.#cancel === undefined) this.#wait(when === "now" ? 0 : PROBE_MS);
  }

  /** Gives up the probe that is under way, and closes its connection. */
  cancel(): void {
    this.#cancel?.();
  }

  close(): void {
    this.cancel();
    this.#stopWait?.();
  }

  #wait(delayMs: number): void {
    this.#stopWait?.();
    this.#stopWait = this.#after(delayMs, () => {
      const need = this.#probed.need();
      if (need === "now" || (need === "routine" && this.#clock.monotonicMs() >= this.#routineAtMs))
        this.#send();
      else if (need !== "never") this.#wait(PROBE_MS);
    });
  }

  #send(): void {
    const { connections, request, timeoutMs, onSent, onLate, onEnd } = this.#probed;
    let call: Call | undefined;
    let finding: Finding = "unreachable";
    let hasRoute = false;
    let bytes = 0;
    const end = (result: Finding | undefined, nextMs = PROBE_MS): void => {
      this.#cancel = undefined;
      stopLate();
      stopTimeout();
      call?.abort();
      this.#wait(nextMs);
      onEnd(result);
    };
    const finish = (): void => {
      this.#routineAtMs = this.#clock.monotonicMs() + (hasRoute ? 0 : SELDOM_MS);
      end(finding);
    };
    const stopLate = this.#after(Math.min(PROBE_MS, timeoutMs / 2), onLate);
    const stopTimeout = this.#after(timeoutMs, finish);
    this.#cancel = () => end(undefined);
    onSent();
    call = connections.send(request, {
      onSent: () => (finding = "silent"),
      onInterim: () => undefined,
      onHead: ({ status }) => {
        finding = status >= 500 ? "unwell" : "passed";
        hasRoute = status < 300;
        stopLate();
        if (status === 101) finish();
      },
      onBody: ({ length }) => {
        bytes += length;
        if (bytes > BODY_BYTES_MAX) finish();
      },
      onIncomplete: () => undefined,
      onEnd: finish,
      onUpgrade: (socket) => socket.destroy(),
      onFailure: ({ kind }) => {
        if (kind === "stale") return end(undefined, 0);
        if (kind === "refused") finding = kind;
        finish();
      },
    });
  }

  #after(delayMs: number, call: () => void): () => void {
    return this.#clock.alarm(delayMs, call, { background: true });
  }
}
