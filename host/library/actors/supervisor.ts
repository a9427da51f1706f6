/**
 * The children of an actor or a system, and what happens when one fails (OTP Design Principles, "Supervisor
 * Behaviour"). A child starts when the one before it has started, and children stop in the reverse order.
 * With one-for-one, children are restarted independently. The other strategies deal with one failure at a
 * time.
 */

import { isTardigradeError, messageOf, TardigradeError } from "../../../protocols/error.ts";
import { Fifo } from "../../concurrency/fifo.ts";
import { whole } from "../../concurrency/space.ts";
import { duration } from "../../concurrency/waiting.ts";
import { checkOptions, type Kinds } from "../../core/policy/options.ts";
import type { Runtime } from "./runtime.ts";
import type { Starters } from "./starters.ts";
import type { Supervision } from "./types.ts";

const CHILDREN_MAX = 2 ** 20;
const STRATEGIES = ["one-for-one", "one-for-all", "rest-for-one"] as const;

export const SUPERVISION: Kinds<Supervision> = {
  strategy: STRATEGIES,
  restartsMax: "number",
  withinMs: "number",
  delayMs: "number",
  startInOrder: "boolean",
};

export interface Child {
  readonly name: string;
  readonly isRestarted: boolean;
  /** Until it is started again or stops. */
  readonly hasFailed: boolean;
  /** Begins an incarnation, which later calls the supervisor's started() or failed(). */
  start(starters?: Starters): void;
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
  /** Set by a stop after a failure. A graceful stop still starts children, which may have messages. */
  #isAborting = false;
  readonly #pauses = new Set<() => void>();
  /** The children that wait for their turn to start. The queue has their order, and may have others too. */
  readonly #waiting = new Set<Child>();
  #queue = new Fifo<Child>();
  #starting: Child | undefined;
  /** The siblings to which the starting child has sent messages. They do not wait for their turn. */
  readonly #needed = new Map<Child, Starters>();
  #isInStartLoop = false;
  /** No child starts while restarts that involve siblings are due. */
  #groupRestartsDue = 0;
  /** For each thread or connection that has ended, the children that have failed because of it. */
  readonly #victims = new WeakMap<object, Set<Child>>();

  constructor(runtime: Runtime, escalate: (error: unknown) => void) {
    this.#runtime = runtime;
    this.#escalate = escalate;
  }

  configure(supervision: Supervision): void {
    checkOptions("actors", supervision, SUPERVISION);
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
    this.#waiting.add(child);
    this.#queue.push(child);
    this.#startWaiting();
  }

  isWaiting(child: Child): boolean {
    return this.#waiting.has(child);
  }

  /** Notes that a child gets a message on behalf of starting actors, one of which may be holding it back. */
  need(child: Child, starters: Starters): void {
    if (this.#starting === undefined || !starters.includes(this.#starting) || this.#needed.has(child)) return;
    this.#needed.set(child, starters);
    queueMicrotask(() => this.#startWaiting());
  }

  /** Lets the next child start, if it was waiting for this one. */
  started(child: Child): void {
    if (this.#starting === child) {
      this.#starting = undefined;
      this.#needed.clear();
    }
    this.#startWaiting();
  }

  remove(child: Child): void {
    this.#children.delete(child);
    this.#waiting.delete(child);
    this.started(child);
  }

  failed(child: Child, error: unknown): void {
    if (!child.isRestarted) void child.end(error);
    else if (this.#rules.strategy === "one-for-one")
      queueMicrotask(() => void this.#restartAlone(child, error));
    else {
      this.#groupRestartsDue += 1;
      this.#work = this.#work.then(async () => {
        await this.#restartGroup(child, error);
        this.#groupRestartsDue -= 1;
        this.#startWaiting();
      });
    }
    this.started(child);
  }

  async stop(failure: unknown): Promise<void> {
    this.#isStopping = true;
    this.#isAborting ||= failure !== undefined;
    for (const end of this.#pauses) end();
    for (const child of [...this.#children].reverse()) await child.end(failure);
  }

  #startWaiting(): void {
    // A child that starts synchronously calls started() from within this loop.
    if (this.#isInStartLoop) return;
    this.#isInStartLoop = true;
    while (
      this.#queue.count > 0 &&
      this.#starting === undefined &&
      this.#groupRestartsDue === 0 &&
      !this.#isAborting
    ) {
      const child = this.#queue.shift() as Child;
      if (!this.#waiting.delete(child)) continue;
      if (this.#rules.startInOrder) this.#starting = child;
      child.start();
    }
    for (const [child, starters] of this.#needed)
      if (this.#groupRestartsDue === 0 && !this.#isAborting && this.#waiting.delete(child))
        child.start(starters);
    this.#isInStartLoop = false;
  }

  async #restartAlone(child: Child, cause: unknown): Promise<void> {
    if (!this.#mayRestart(child, cause)) return;
    await child.halt();
    await this.#pause();
    if (!this.#isStopping && this.#children.has(child)) child.start();
  }

  async #restartGroup(child: Child, cause: unknown): Promise<void> {
    if (!this.#mayRestart(child, cause)) return;
    const all = [...this.#children];
    const from = this.#rules.strategy === "one-for-all" ? 0 : all.indexOf(child);
    const affected = all.slice(from).filter((one) => !this.#waiting.has(one));
    for (const one of affected.toReversed()) {
      await (one.isRestarted ? one.halt() : one.end(cause));
      this.started(one);
    }
    await this.#pause();
    if (this.#isStopping) return;
    for (const one of affected) if (this.#children.has(one)) this.#waiting.add(one);
    this.#queue = new Fifo();
    for (const one of this.#children) if (this.#waiting.has(one)) this.#queue.push(one);
  }

  /** Counts the restart, and escalates if it is one too many. */
  #mayRestart(child: Child, cause: unknown): boolean {
    // It may have been halted along with a sibling.
    if (this.#isStopping || !child.hasFailed || this.#waiting.has(child)) return false;
    const { restartsMax, withinMs } = this.#rules;
    const nowMs = this.#runtime.clock.monotonicMs();
    this.#restartsMs = this.#restartsMs.filter((atMs) => nowMs - atMs < withinMs);
    if (!this.#wasCounted(child, cause)) this.#restartsMs.push(nowMs);
    if (this.#restartsMs.length <= restartsMax) return true;
    this.#isAborting = true;
    const message = `More than ${restartsMax} restarts within ${withinMs} ms; the last to fail was "${child.name}": ${messageOf(cause)}`;
    this.#escalate(new TardigradeError("RETRIES_EXHAUSTED", message, { cause }));
    return false;
  }

  /**
   * When a thread or connection ends, all its actors fail with the same error, and that counts once. A child
   * that gets this error again was restarted on a connection that stays closed, and that counts again.
   */
  #wasCounted(child: Child, cause: unknown): boolean {
    if (!isTardigradeError(cause) || cause.code !== "SHARED_PEER_GONE") return false;
    const victims = this.#victims.get(cause);
    if (victims !== undefined && !victims.has(child)) {
      victims.add(child);
      return true;
    }
    this.#victims.set(cause, new Set([child]));
    return false;
  }

  async #pause(): Promise<void> {
    if (this.#rules.delayMs === 0 || this.#isStopping) return;
    const stopping = Promise.withResolvers<void>();
    this.#pauses.add(stopping.resolve);
    await this.#runtime.within(this.#rules.delayMs, stopping.promise);
    this.#pauses.delete(stopping.resolve);
  }
}

function rulesOf({
  strategy = "one-for-one",
  restartsMax = 3,
  withinMs = 5000,
  delayMs = 0,
  startInOrder = true,
}: Supervision): Required<Supervision> {
  return {
    strategy,
    restartsMax: whole("restartsMax", restartsMax, { min: 0, max: 10_000 }),
    withinMs: whole("withinMs", withinMs, { min: 1000, max: Number.MAX_SAFE_INTEGER }),
    delayMs: duration("delayMs", delayMs),
    startInOrder,
  };
}
