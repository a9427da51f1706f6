/**
 * Shares the processor's time for templates among the senders of messages. One template has a deadline, but a
 * sender can bring any number of them. The first milliseconds of each message are free, and real devices need
 * no more. The rest comes from the sender's account, and a sender in debt gets no template run.
 */
import { usedCpuMs } from "./deadline.ts";

const FREE_MS = 20;
const SAVED_MS_MAX = 1000;
/** An account earns this share of the time that passes. */
const EARNED_SHARE = 0.05;
/** Beyond this many accounts, the one that was charged longest ago is forgotten. */
const ACCOUNTS_MAX = 10_000;

export class TemplateBudget {
  /** For each sender, the time at which its account is full again. */
  readonly #fullAtMs = new Map<string, number>();
  #message: object | undefined;
  #freeMs = 0;

  /** Returns undefined, and does not call `run`, if the sender has no time left. */
  spend<T>(sender: string, message: object, run: () => T): T | undefined {
    const nowMs = performance.now();
    const fullAtMs = Math.max(nowMs, this.#fullAtMs.get(sender) ?? 0);
    if ((fullAtMs - nowMs) * EARNED_SHARE > SAVED_MS_MAX) return undefined;
    if (message !== this.#message) [this.#message, this.#freeMs] = [message, FREE_MS];
    const beforeMs = usedCpuMs();
    const result = run();
    const passedMs = performance.now() - nowMs;
    // Time in which the machine did something else is not the sender's.
    const usedMs = passedMs < 1 ? passedMs : Math.min(passedMs, usedCpuMs() - beforeMs);
    if (usedMs > this.#freeMs) this.#charge(sender, fullAtMs + (usedMs - this.#freeMs) / EARNED_SHARE);
    this.#freeMs = Math.max(0, this.#freeMs - usedMs);
    return result;
  }

  #charge(sender: string, fullAtMs: number): void {
    this.#fullAtMs.delete(sender);
    this.#fullAtMs.set(sender, fullAtMs);
    const [oldest = sender] = this.#fullAtMs.keys();
    if (this.#fullAtMs.size > ACCOUNTS_MAX) this.#fullAtMs.delete(oldest);
  }
}
