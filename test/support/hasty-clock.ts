/** A clock for code that waits for one thing at a time: each alarm moves the time on, and rings at once. */
import type { Clock } from "../../host/io/seams.ts";

export class HastyClock implements Clock {
  nowMs = 0;

  monotonicMs(): number {
    return this.nowMs;
  }

  wallMs(): number {
    return 1_000_000 + this.nowMs;
  }

  alarm(delayMs: number, call: () => void): () => void {
    this.nowMs += delayMs;
    queueMicrotask(call);
    return () => {};
  }
}
