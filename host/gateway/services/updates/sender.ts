/**
 * Carries out a plan with one board, a request at a time: a board hears nothing while it erases flash, and
 * its readings share the line. After silence it asks where the board is, and never repeats a chunk blindly.
 */
import type { Update, UpdateStatus } from "../../../../protocols/messages.generated.ts";
import { UPDATE_ACTIONS } from "../../../../protocols/table.ts";
import { growingDelayMs } from "../../../core/policy/growing-delay.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { UpdateOptions, UpdateOutcome, UpdateProgress } from "../../../model/service/updates.ts";
import type { Plan, Request } from "./plans.ts";

/** Doubled with each silence, so that the slowest line gets its answer through. */
const ASK_MS = { first: 2000, most: 32_000 };
const REQUESTS = 0xffff_ffff;

export interface SenderOptions extends UpdateOptions {
  readonly plan: Plan;
  readonly clock: Pick<Clock, "alarm">;
  /** Random, so that an answer to another gateway is not taken for ours. */
  readonly firstRequest: number;
  readonly send: (message: Update) => void;
}

export class UpdateSender {
  readonly #options: SenderOptions;
  readonly #result = Promise.withResolvers<UpdateOutcome>();
  readonly outcome = this.#result.promise;
  #progress: UpdateProgress | undefined;
  #number: number;
  #unanswered: Request | undefined;
  #silences = 0;
  #cancel: Dispose | undefined;
  #isOver = false;
  readonly #aborted = (): void => this.fail(this.#options.signal?.reason);

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#number = options.firstRequest;
    options.signal?.addEventListener("abort", this.#aborted);
    this.#tell({});
  }

  get awaitsAnswer(): boolean {
    return this.#unanswered !== undefined && !this.#isOver;
  }

  /** At the beginning, and when the board has greeted. */
  ask(): void {
    this.#request({ action: "ask" });
  }

  hear(status: UpdateStatus, minor: number): void {
    const answered = this.#unanswered;
    if (answered === undefined && status.request === 0) return this.ask();
    if (this.#isOver || answered === undefined || status.request !== this.#number) return;
    this.#unanswered = undefined;
    // A board that is quick to say where it is may still need long for a signature.
    if (answered.action !== "ask") this.#silences = 0;
    const step = this.#options.plan.next(status, answered, minor);
    if ("outcome" in step) return this.end(step);
    this.#tell(step);
    if (step.request !== undefined) this.#request(step.request);
  }

  end(outcome: UpdateOutcome): void {
    this.#stop();
    this.#result.resolve(outcome);
  }

  fail(reason: unknown): void {
    this.#stop();
    this.#result.reject(reason);
  }

  #stop(): void {
    this.#isOver = true;
    this.#cancel?.();
    this.#options.signal?.removeEventListener("abort", this.#aborted);
  }

  #request(request: Request): void {
    if (this.#isOver) return;
    const { clock, plan, force, send } = this.#options;
    this.#unanswered = request;
    this.#number = (this.#number % REQUESTS) + 1;
    this.#cancel?.();
    this.#cancel = clock.alarm(growingDelayMs(ASK_MS, this.#silences), () => this.#wake());
    send({
      ...{ ...request, kind: "update", request: this.#number, sequence: plan.sequence },
      action: UPDATE_ACTIONS.indexOf(request.action),
      ...(force && { force }),
    });
  }

  #wake(): void {
    if (this.#unanswered !== undefined) {
      if (this.#silences > 0) this.#tell({ phase: "waiting" });
      this.#silences += 1;
    }
    this.ask();
  }

  #tell(news: Partial<UpdateProgress>): void {
    const before = this.#progress;
    const { phase = "waiting", sentBytes = 0 } = { ...before, ...news };
    if (phase === before?.phase && sentBytes === before.sentBytes) return;
    this.#progress = { phase, sentBytes, totalBytes: this.#options.plan.totalBytes };
    try {
      this.#options.onProgress?.(this.#progress);
    } catch (error) {
      this.fail(error);
    }
  }
}
