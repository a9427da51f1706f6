/**
 * Leads transactions to a decision, and every participant to carry it out.
 *
 *            prepares                          found running after a crash
 *   saga     one after the other               goes on; an abort compensates in reverse
 *   TCC      as the caller tries them          aborted: the caller is gone
 *   2PC      all at once                       aborted
 *   3PC      all at once, then pre-commit      the participants are asked (termination.ts)
 *
 * A branch is written before it is asked, the decision before it is told, and each write is conditional: of
 * two coordinators on one store, the second takes up what the first decided.
 */
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../protocols/error.ts";
import { jsonWithin } from "../cluster/records/store.ts";
import { noContext, within } from "../core/policy/context.ts";
import { observed } from "../core/telemetry.ts";
import { Journal } from "./journal.ts";
import { type Branch, type Decision, type Protocol, type Reply, reasonOf } from "./messages.ts";
import { RESULT_BYTES_MAX, Refusal } from "./participant.ts";
import { Runtime, type Seams } from "./runtime.ts";
import type { DataOf, LastResult, NameIn, ResultOf, Steps } from "./step-types.ts";
import { propose, terminateThreePhase } from "./termination.ts";
import {
  checkedBranches,
  newTransaction,
  PARK_MS,
  type ParkingOptions,
  type Transaction,
  type TransactionOptions,
} from "./transaction.ts";

/** Under way at a time; more are refused with QUEUE_FULL. */
const RUNNING_MAX = 10_000;

/**
 * Registers a participant and calls its `prepare`. Returns that result. If it rejects, the whole transaction
 * is cancelled.
 */
export type Try<Services = unknown> = <Name extends string>(
  participant: NameIn<Services, Name>,
  data?: NoInfer<DataOf<Services, Name>>,
) => Promise<ResultOf<Services, Name>>;

type Attempt = (participant: string, data?: unknown) => Promise<unknown>;

interface Entry extends Transaction {
  /** Steps of a saga that are done. */
  readonly done?: number;
  /** Tells two that began it under one id apart. */
  readonly nonce?: number;
}

interface Run {
  /** Decided, and told to all who answer. */
  readonly told: Promise<Transaction>;
  /** Ended or parked. */
  readonly settled: Promise<Transaction>;
}

/** `Services` maps the participants' names to their types. It is inferred from `send`. */
export class Coordinator<Services = unknown> {
  readonly #options: ParkingOptions;
  readonly #runtime: Runtime;
  readonly #journal: Journal<Entry>;
  readonly #runs = new Map<string, Run>();

  constructor(seams: Seams, options: ParkingOptions) {
    this.#options = options;
    this.#runtime = new Runtime(seams, options);
    this.#journal = new Journal(this.#runtime, {
      ...options,
      name: "transactions",
      isOver: ({ isEnded }) => isEnded === true,
    });
  }

  /**
   * Runs a saga. Like the other three protocols, it resolves when the outcome is decided and the reachable
   * participants have carried it out. The others are notified later.
   */
  async saga<const Names extends readonly string[]>(
    steps: Steps<Services, Names>,
    options: TransactionOptions = {},
  ): Promise<Transaction<LastResult<Services, Names>>> {
    const told = this.#begin(newTransaction(this.#runtime, "saga", steps, options), (entry) =>
      this.#steps(entry),
    );
    return told as Promise<Transaction<LastResult<Services, Names>>>;
  }

  /**
   * Runs `work`. It confirms everything that `work` has tried if that returns, and cancels it if `work`
   * throws.
   */
  async tcc(
    work: (attempt: Try<Services>) => unknown,
    options: TransactionOptions = {},
  ): Promise<Transaction> {
    return this.#begin(newTransaction(this.#runtime, "tcc", [], options), (entry) =>
      this.#tries(entry, work as (attempt: Attempt) => unknown),
    );
  }

  /** Runs a two-phase commit. If the coordinator dies after all participants have voted, they wait for it. */
  async twoPhase<const Names extends readonly string[]>(
    branches: Steps<Services, Names>,
    options: TransactionOptions = {},
  ): Promise<Transaction> {
    return this.#begin(newTransaction(this.#runtime, "2pc", branches, options), (entry) =>
      this.#votes(entry),
    );
  }

  /**
   * Runs a three-phase commit. It takes one more round, but a majority of the participants can finish it
   * without the coordinator.
   */
  async threePhase<const Names extends readonly string[]>(
    branches: Steps<Services, Names>,
    options: TransactionOptions = {},
  ): Promise<Transaction> {
    return this.#begin(newTransaction(this.#runtime, "3pc", branches, options), (entry) =>
      this.#votes(entry),
    );
  }

  /**
   * Resumes the transactions that an earlier coordinator left unfinished. It runs at the start; call it again
   * when another coordinator has died. Their callers are gone, so they run in an empty async context.
   */
  async recover(): Promise<void> {
    for (const entry of await this.#journal.open())
      if (entry.parked !== undefined) this.#options.onParked?.(viewOf(entry));
      else
        within(noContext(), () =>
          this.#run(entry.id, entry.protocol, async () => this.#recovered(await this.#known(entry.id))),
        );
  }

  async get(id: string): Promise<Transaction | undefined> {
    const entry = await this.#journal.read(id);
    return entry && viewOf(entry);
  }

  /** Returns the transactions that have not ended, including parked ones. */
  async unfinished(): Promise<readonly Transaction[]> {
    return (await this.#journal.open()).map(viewOf);
  }

  /**
   * Continues a transaction, even a parked one. Resolves when it has ended or is parked again. Rejects with
   * NOT_FOUND.
   */
  resume(id: string): Promise<Transaction> {
    return this.#run(id, "resume", async () => {
      const entry = await this.#known(id);
      return this.#recovered(
        entry.parked === undefined ? entry : await this.#save(entry, { parked: undefined }),
      );
    }).settled;
  }

  /** Marks a parked transaction as ended. Call it after you have done its remaining steps by hand. */
  async dismiss(id: string): Promise<Transaction> {
    const entry = await this.#known(id);
    if (entry.parked === undefined)
      throw requestError(
        `Transaction ${id} cannot be dismissed, because it needs no manual repair and will finish by itself. dismiss() is only for a transaction that has stopped because of a failure, which its field \`parked\` shows.`,
      );
    return viewOf(await this.#save(entry, { isEnded: true }));
  }

  /**
   * Closes the coordinator, but not its store. Running calls reject, and the next coordinator continues their
   * transactions.
   */
  close(): void {
    this.#runtime.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #begin(transaction: Transaction, decide: (entry: Entry) => Promise<Entry>): Promise<Transaction> {
    if (this.#runs.size >= RUNNING_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${RUNNING_MAX} transactions are in progress, which is the limit: see unfinished().`,
      );
    const fresh = { ...transaction, nonce: this.#runtime.random.u32() };
    const run = this.#run(fresh.id, fresh.protocol, async () => {
      const entry = await this.#journal.write(fresh.id, undefined, fresh);
      return entry === fresh ? decide(entry) : this.#recovered(entry);
    });
    return run.told.then((told) => {
      const what = ({ protocol, branches, data }: Transaction): string =>
        JSON.stringify([protocol, protocol === "tcc" || branches, data]);
      if (told.branches === fresh.branches || what(told) === what(fresh)) return told;
      throw new TardigradeError(
        "IDEMPOTENCY_KEY_REUSED",
        `${fresh.id} is already the id of another transaction; give each transaction its own id.`,
      );
    });
  }

  #run(id: string, operation: Protocol | "resume", decide: () => Promise<Entry>): Run {
    const known = this.#runs.get(id);
    if (known !== undefined) return known;
    const early = Promise.withResolvers<Transaction>();
    const settled = observed({ part: "transaction", operation, id, resultOf: outcomeOf }, () =>
      decide().then((entry) => this.#carryOut(entry, () => early.resolve(viewOf(entry)))),
    )
      .then(viewOf)
      .finally(() => this.#runs.delete(id));
    settled.then(early.resolve, early.reject);
    early.promise.catch((error: unknown) => this.#runtime.report(error));
    const run = { told: early.promise, settled };
    this.#runs.set(id, run);
    return run;
  }

  async #recovered(entry: Entry): Promise<Entry> {
    if (entry.state !== "running") return entry;
    if (entry.protocol === "saga") return this.#steps(entry);
    if (entry.protocol === "3pc") return this.#terminate(entry);
    return this.#decide(entry, "aborted", "The coordinator stopped before it had decided the outcome.");
  }

  async #steps(from: Entry): Promise<Entry> {
    let entry = from;
    while (entry.state === "running") {
      const { done = 0, branches } = entry;
      const { state, reason, result } = await this.#prepare(entry, done);
      const next = done + 1 === branches.length ? "committed" : "running";
      entry = await this.#save(
        entry,
        state === "prepared" ? { state: next, done: done + 1, result } : { state: "aborted", reason },
      );
    }
    return entry;
  }

  async #tries(from: Entry, work: (attempt: Attempt) => unknown): Promise<Entry> {
    let registered = Promise.resolve(from);
    let isOver = false;
    const tries: Promise<unknown>[] = [];
    const attempt = async (participant: string, data?: unknown): Promise<unknown> => {
      if (isOver)
        throw new Refusal(
          `Transaction ${from.id} has already been committed or aborted, so it takes no more participants. Await each call of a participant before your function returns.`,
        );
      const before = registered;
      const added = before.then((entry) =>
        entry.state === "running"
          ? this.#save(entry, checkedBranches([...entry.branches, { participant, data }], entry.data))
          : entry,
      );
      registered = added.catch(() => before);
      const entry = await added;
      if (entry.state !== "running") throw new Refusal(entry.reason);
      const { state, reason, result } = await this.#prepare(entry, entry.branches.length - 1);
      if (state !== "prepared") throw new Refusal(reason);
      return result;
    };
    const worked = (async (): Promise<undefined> => {
      await work((...branch) => {
        const tried = attempt(...branch);
        tries.push(tried);
        tried.catch(handledElsewhere);
        return tried;
      });
      isOver = true;
      await Promise.all(tries);
    })();
    const late = Promise.withResolvers<string>();
    const stop = this.#runtime.later(from.deadlineMs - this.#runtime.clock.wallMs(), async () =>
      late.resolve("The transaction's deadline has passed."),
    );
    const reason = await Promise.race([worked.catch(reasonOf), late.promise]);
    stop();
    isOver = true;
    return this.#decide(await registered, reason === undefined ? "committed" : "aborted", reason);
  }

  async #votes(entry: Entry): Promise<Entry> {
    let no: Reply | undefined;
    const peers = peersOf(entry);
    await new Promise<unknown>((resolve, reject) => {
      const votes = entry.branches.map(async (_, branch) => {
        const vote = await this.#prepare(entry, branch, { peers, goesOn: () => no === undefined });
        if (vote.state === "prepared") return;
        no ??= vote;
        resolve(no);
      });
      Promise.all(votes).then(resolve, reject);
    });
    if (no !== undefined) return this.#decide(entry, "aborted", no.reason);
    if (entry.protocol === "2pc") return this.#decide(entry, "committed");
    return propose(this.#runtime, { ...entry, peers }, { ballot: 0, decision: "committed" }).then(
      (decision) => this.#decide(entry, decision),
      () => this.#terminate(entry),
    );
  }

  async #terminate(entry: Entry): Promise<Entry> {
    const runtime = this.#runtime;
    const decision = await runtime.retry(
      async () => {
        const { state } = await this.#known(entry.id);
        return state === "running"
          ? terminateThreePhase(runtime, { ...entry, peers: peersOf(entry), isUntold: true })
          : state;
      },
      (error) => Object(error).code !== "NOT_FOUND",
    );
    return this.#decide(entry, decision);
  }

  /** No answer until the deadline is a no. */
  async #prepare(
    entry: Entry,
    branch: number,
    { peers, goesOn }: { readonly peers?: readonly string[]; readonly goesOn?: () => boolean } = {},
  ): Promise<Reply> {
    const { id, deadlineMs, protocol, result: previous } = entry;
    const { participant, data = entry.data } = entry.branches[branch] as Branch;
    const runtime = this.#runtime;
    const isInTime = runtime.during(deadlineMs - runtime.clock.wallMs());
    try {
      if (!isInTime()) throw new Refusal("the deadline passed before this step could start.");
      const reply = await runtime.retry(
        () =>
          runtime.call(participant, {
            type: "prepare",
            id,
            branch,
            deadlineMs,
            protocol,
            data,
            previous,
            peers,
          }),
        (error) => isInTime() && goesOn?.() !== false && Object(error).code !== "ARGUMENT",
      );
      if (reply.state !== "prepared")
        throw new Refusal(reply.reason ?? `the transaction is already ${reply.state} at that participant.`);
      jsonWithin("A result", reply.result, RESULT_BYTES_MAX);
      return reply;
    } catch (error) {
      return { state: "aborted", reason: `${participant}: ${reasonOf(error)}` };
    }
  }

  async #decide(
    from: Entry,
    state: Decision,
    reason = "The participants gave up waiting for the decision.",
  ): Promise<Entry> {
    let entry = from;
    while (entry.state === "running")
      entry = await this.#save(entry, state === "aborted" ? { state, reason } : { state });
    return entry;
  }

  async #carryOut(entry: Entry, onDelay: () => void): Promise<Entry> {
    if (entry.isEnded || entry.parked !== undefined) return entry;
    const { id, deadlineMs, protocol, branches, done = 0 } = entry;
    const [runtime, decision] = [this.#runtime, entry.state as Decision];
    // Who has voted holds locks, and is told for ever.
    const isInTime = runtime.during(
      protocol.endsWith("pc") ? Number.POSITIVE_INFINITY : (this.#options.parkMs ?? PARK_MS),
    );
    const isInTurn = protocol === "saga" && decision === "aborted";
    const unasked = new Set(isInTurn ? [] : branches.keys());
    let [isDelayed, parked]: [boolean, string | undefined] = [false, undefined];
    const asked = (branch: number): void => {
      unasked.delete(branch);
      if (isDelayed && unasked.size === 0) onDelay();
    };
    const tell = async (branch: number): Promise<void> => {
      const { participant, data = entry.data } = branches[branch] as Branch;
      const goesOn = (): boolean => {
        isDelayed = true;
        asked(branch);
        return isInTime();
      };
      await runtime
        .retry(
          () => runtime.call(participant, { type: "decide", id, branch, deadlineMs, decision, data }),
          goesOn,
        )
        .catch((error: unknown) => {
          parked ??= `${participant}: ${reasonOf(error)}`;
        });
      asked(branch);
    };
    // The step that failed too: one that timed out may have been done.
    if (isInTurn) for (let step = done; step >= 0 && parked === undefined; step -= 1) await tell(step);
    else await Promise.all(branches.map((_, branch) => tell(branch)));
    const last = await this.#save(entry, parked === undefined ? { isEnded: true } : { parked });
    if (last.parked !== undefined) this.#options.onParked?.(viewOf(last));
    return last;
  }

  #save(entry: Entry, change: Partial<Entry>): Promise<Entry> {
    return this.#journal.write(entry.id, entry, { ...entry, ...change });
  }

  async #known(id: string): Promise<Entry> {
    const entry = await this.#runtime.retry(() => this.#journal.read(id));
    if (entry === undefined)
      throw new TardigradeError("NOT_FOUND", `There is no transaction ${id}; it may have ended long ago.`);
    return entry;
  }
}

function peersOf({ branches }: Entry): readonly string[] {
  return branches.map(({ participant }) => participant);
}

function outcomeOf({ state, parked, isEnded }: Entry): string {
  return parked === undefined || isEnded ? state : "parked";
}

function viewOf({ done, nonce, ...transaction }: Entry): Transaction {
  return transaction;
}
