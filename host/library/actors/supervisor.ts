/**
 * The children of an actor or a system, and what happens when one fails (OTP Design Principles, "Supervisor
 * Behaviour"). Children stop in the reverse of the order in which they start. One failure is dealt with at a
 * time.
 */
import { TardigradeError } from "../../../protocols/error.ts";
import { whole } from "../../concurrency/space.ts";
import { messageOf } from "../../concurrency/thrown.ts";
import { duration, oneOf } from "../../concurrency/waiting.ts";
import type { Runtime } from "./runtime.ts";
import type { Supervision } from "./types.ts";

const CHILDREN_MAX = 2 ** 20;
const STRATEGIES = ["one-for-one", "one-for-all", "rest-for-one"] as const;

export interface Child {
  readonly name: string;
  readonly isRestarted: boolean;
  /** Until it is started again or stops. */
  readonly hasFailed: boolean;
  start(): void;
  /** Ends the incarnation and keeps the mailbox. */
  halt(): Promise<void>;
  /** For good; without a failure, after its mailbox is worked off. */
  end(failure: unknown): Promise<void>;
}

export class Supervisor {
  readonly #runtime: Runtime;
  readonly #escalate: (error: unknown) => void;
  readonly #children = new Set<Child>();
  #rules = rulesOf({});
  #restartsMs: number[] = [];
  #work: Promise<void> = Promise.resolve();
  #isStopping = false;
  #endPause: (() => void) | undefined;

  constructor(runtime: Runtime, escalate: (error: unknown) => void) {
    this.#runtime = runtime;
    this.#escalate = escalate;
  }

  configure(supervision: Supervision): void {
    this.#rules = rulesOf(supervision);
  }

  add(child: Child): void {
    if (this.#isStopping)
      throw new TardigradeError(
        "SHARED_CLOSED",
        `"${child.name}" cannot start, since its parent has stopped.`,
      );
    if (this.#children.size >= CHILDREN_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `A parent can have at most ${CHILDREN_MAX} children; stop some.`,
      );
    this.#children.add(child);
    child.start();
  }

  remove(child: Child): void {
    this.#children.delete(child);
  }

  failed(child: Child, error: unknown): void {
    if (child.isRestarted) this.#work = this.#work.then(() => this.#restart(child, error));
    else void child.end(error);
  }

  async stop(failure: unknown): Promise<void> {
    this.#isStopping = true;
    this.#endPause?.();
    for (const child of [...this.#children].reverse()) await child.end(failure);
  }

  async #restart(child: Child, cause: unknown): Promise<void> {
    // It may have been restarted along with a sibling.
    if (this.#isStopping || !child.hasFailed) return;
    const { restartsMax, withinMs, delayMs } = this.#rules;
    const nowMs = this.#runtime.clock.monotonicMs();
    this.#restartsMs = this.#restartsMs.filter((atMs) => nowMs - atMs < withinMs);
    if (this.#restartsMs.push(nowMs) > restartsMax) {
      const message = `More than ${restartsMax} restarts within ${withinMs} ms; the last to fail was "${child.name}": ${messageOf(cause)}`;
      return this.#escalate(new TardigradeError("RETRIES_EXHAUSTED", message, { cause }));
    }
    const affected = this.#affectedBy(child);
    for (const one of affected.toReversed()) await (one.isRestarted ? one.halt() : one.end(cause));
    if (delayMs > 0 && !this.#isStopping) {
      const stopping = Promise.withResolvers<void>();
      this.#endPause = stopping.resolve;
      await this.#runtime.within(delayMs, stopping.promise);
    }
    if (!this.#isStopping) for (const one of affected) one.start();
  }

  #affectedBy(child: Child): readonly Child[] {
    if (this.#rules.strategy === "one-for-one") return [child];
    const all = [...this.#children];
    return this.#rules.strategy === "one-for-all" ? all : all.slice(all.indexOf(child));
  }
}

function rulesOf({
  strategy = "one-for-one",
  restartsMax = 3,
  withinMs = 5000,
  delayMs = 0,
}: Supervision): Required<Supervision> {
  return {
    strategy: oneOf("strategy", strategy, STRATEGIES),
    restartsMax: whole("restartsMax", restartsMax, { min: 0, max: 10_000 }),
    withinMs: whole("withinMs", withinMs, { min: 1000, max: Number.MAX_SAFE_INTEGER }),
    delayMs: duration("delayMs", delayMs),
  };
}
