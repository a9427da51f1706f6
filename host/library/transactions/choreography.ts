/**
 * Sagas without a coordinator. The route travels with the saga: each service does its step and passes it on,
 * and the end comes back the same way, each compensating or committing in turn.
 *
 *   order ──pass──► stock ──pass──► payment       refused
 *   order ◄─return─ stock ◄─return─┘
 *
 * A service writes what it takes before it answers, and says what it has to say until that is answered.
 */
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { noContext, within } from "../../core/policy/context.ts";
import { continueTrace } from "../../core/trace-carrier.ts";
import { Journal } from "../../transactions/journal.ts";
import {
  type Branch,
  type Endpoint,
  isRequest,
  type Reply,
  type Request,
  reasonOf,
} from "../../transactions/messages.ts";
import { keyOf, Participant, type ParticipantOptions } from "../../transactions/participant.ts";
import { Runtime, type Seams } from "../../transactions/runtime.ts";
import type { Steps } from "../../transactions/step-types.ts";
import {
  newTransaction,
  PARK_MS,
  type ParkingOptions,
  type Transaction,
  type TransactionOptions,
} from "../../transactions/transaction.ts";

export type SagaServiceOptions<Data = unknown, Result = unknown> = ParticipantOptions<Data, Result> &
  ParkingOptions;

interface Entry extends Transaction {
  readonly branch: number;
  readonly previous?: unknown;
  /** The next service may have it: from now on only that one can end it. */
  readonly isPassed?: boolean;
}

export class SagaService<Data = unknown, Result = unknown, Services = unknown>
  implements Endpoint<Data, Result>
{
  declare readonly types?: { readonly data: Data; readonly result: Result };
  readonly #options: SagaServiceOptions<Data>;
  readonly #runtime: Runtime;
  readonly #journal: Journal<Entry>;
  readonly #participant: Participant<Data>;
  /** True where there is news since its run began. */
  readonly #running = new Map<string, boolean>();
  readonly #opened: Promise<void>;

  constructor(seams: Seams, options: SagaServiceOptions<Data, Result>) {
    this.#options = options;
    this.#runtime = new Runtime(seams, options);
    this.#participant = new Participant(seams, options);
    const name = `sagas/${encodeURIComponent(options.name)}`;
    this.#journal = new Journal(this.#runtime, {
      ...options,
      name,
      isOver: ({ isEnded }) => isEnded === true,
    });
    this.#opened = this.#runtime.retry(async () => {
      for (const entry of await this.#journal.open()) within(noContext(), () => this.#wake(keyOf(entry)));
    });
    this.#opened.catch(handledElsewhere);
  }

  /**
   * Starts a saga whose first step belongs to this service. That step's `commit` or `abort` is called when
   * the saga ends. Returns the saga's id once it is on disk.
   */
  async start<const Names extends readonly string[]>(
    steps: Steps<Services, Names>,
    options: TransactionOptions = {},
  ): Promise<string> {
    const { id, deadlineMs, branches, data } = newTransaction(this.#runtime, "saga", steps, options);
    const route = branches.map((step) => ({ data, ...step }));
    const { state } = await this.handle({ type: "pass", id, branch: 0, deadlineMs, route });
    if (state === "forgotten")
      throw new TardigradeError(
        "CLOCK_DRIFT",
        "The saga was refused, because its deadline is so far in the past that records of that time are already deleted. Check this machine's clock.",
      );
    return id;
  }

  /** Handles a request. This service can also be a participant of a coordinator. */
  async handle(request: Request): Promise<Reply> {
    if (!isRequest(request) || (request.type !== "pass" && request.type !== "return"))
      return this.#participant.handle(request);
    await this.#opened;
    const { id, branch, deadlineMs } = request;
    const key = keyOf(request);
    let entry = await this.#journal.read(key);
    if (request.type === "return")
      while (entry?.state === "running")
        entry = await this.#save(entry, {
          state: request.decision,
          reason: request.reason,
          parked: undefined,
        });
    else if (entry === undefined && !this.#journal.isForgotten(request)) {
      const { route: branches, previous } = request;
      entry = await this.#journal.write(key, undefined, {
        id,
        branch,
        deadlineMs,
        protocol: "saga",
        branches,
        previous,
        state: "running",
      });
    }
    continueTrace(request.trace, () => this.#wake(key));
    return { state: entry === undefined ? "forgotten" : "prepared" };
  }

  /** Returns the sagas that have not ended at this service, including parked ones. */
  unfinished(): Promise<readonly Transaction[]> {
    return this.#journal.open();
  }

  /** Retries a parked saga, which is one that has stopped because it kept failing. */
  async resume(id: string): Promise<void> {
    for (const entry of await this.#journal.open())
      if (entry.id === id) this.#wake(keyOf(await this.#save(entry, { parked: undefined })));
  }

  close(): Promise<void> {
    this.#runtime.close();
    return this.#participant.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #wake(key: string): void {
    const isRunning = this.#running.has(key);
    this.#running.set(key, true);
    if (isRunning) return;
    const run = async (): Promise<void> => {
      while (this.#running.get(key)) {
        this.#running.set(key, false);
        await this.#runtime.retry(() => this.#advance(key));
      }
      this.#running.delete(key);
    };
    run().catch((error: unknown) => this.#runtime.report(error));
  }

  async #advance(key: string): Promise<void> {
    let entry = await this.#journal.read(key);
    while (entry !== undefined && !entry.isEnded) {
      if (entry.parked !== undefined) return this.#options.onParked?.(entry);
      const change = await this.#next(entry).catch((error: unknown) => ({ parked: reasonOf(error) }));
      if (change === undefined) return;
      entry = await this.#save(entry, change);
    }
  }

  /** Undefined while it is with the next service. */
  async #next(entry: Entry): Promise<Partial<Entry> | undefined> {
    const { id, branch, deadlineMs, branches: route, state, reason, result } = entry;
    const runtime = this.#runtime;
    const insist = (ask: () => Promise<Reply>): Promise<Reply> =>
      runtime.retry(ask, runtime.during(this.#options.parkMs ?? PARK_MS));
    const tell = (request: Request): Promise<Reply> =>
      insist(() => runtime.call((route[request.branch] as Branch).participant, request));
    if (state !== "running") {
      await insist(() =>
        this.#participant.handle({ type: "decide", id, branch, deadlineMs, decision: state }),
      );
      if (branch > 0)
        await tell({ type: "return", id, branch: branch - 1, deadlineMs, decision: state, reason });
      return { isEnded: true };
    }
    if (!entry.isPassed) return this.#step(entry);
    const reply = await tell({ type: "pass", id, branch: branch + 1, deadlineMs, route, previous: result });
    return reply.state === "forgotten"
      ? {
          state: "aborted",
          reason: "The saga's deadline passed so long ago that the next service has no record of it.",
        }
      : undefined;
  }

  async #step({ id, branch, deadlineMs, branches, previous }: Entry): Promise<Partial<Entry>> {
    const runtime = this.#runtime;
    const isInTime = runtime.during(deadlineMs - runtime.clock.wallMs());
    const request = {
      type: "prepare",
      protocol: "saga",
      id,
      branch,
      deadlineMs,
      previous,
      data: branches[branch]?.data,
    } as const;
    const {
      state,
      result,
      reason = "the deadline passed before this step could start.",
    }: Reply = isInTime()
      ? await runtime
          .retry(() => this.#participant.handle(request), isInTime)
          .catch((error: unknown) => ({ state: "aborted", reason: reasonOf(error) }))
      : { state: "aborted" };
    if (state !== "prepared") return { state: "aborted", reason: `${this.#options.name}: ${reason}` };
    return branch === branches.length - 1 ? { state: "committed" } : { isPassed: true, result };
  }

  #save(entry: Entry, change: Partial<Entry>): Promise<Entry> {
    return this.#journal.write(keyOf(entry), entry, { ...entry, ...change });
  }
}
