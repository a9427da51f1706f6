/**
 * Stands between the network and a service's three handlers, the same in every protocol.
 *
 *   (none) ──► preparing ──► prepared ──► committed      each written before it is told
 *      └───────────┴────────────┴───────► aborted
 *
 * A repeated request gets the same reply without a second call (idempotency). An abort of what never came
 * calls nothing (empty rollback), and refuses the prepare that comes after it (suspension). A prepare that
 * began is aborted by its handler even when it threw, since it may have done half.
 */
import { handledElsewhere } from "../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../protocols/error.ts";
import { jsonWithin } from "../cluster/records/store.ts";
import { noContext, within } from "../core/policy/context.ts";
import { observed } from "../core/telemetry.ts";
import { continueTrace } from "../core/trace-carrier.ts";
import type { Dispose } from "../io/seams.ts";
import { Journal } from "./journal.ts";
import {
  type Address,
  type Decision,
  type Endpoint,
  isDecision,
  isRequest,
  type Prepare,
  type Reply,
  type Request,
  reasonOf,
} from "./messages.ts";
import { type CommonOptions, closed, Runtime, type Seams } from "./runtime.ts";
import { terminateThreePhase, terminateTwoPhase } from "./termination.ts";

export const RESULT_BYTES_MAX = 4096;
/** Requests under way, and their repeats behind handlers that hang. */
const WAITING_MAX = 20_000;

/**
 * Throw this from `prepare` to refuse the transaction. After any other error, `prepare` is retried until the
 * deadline.
 */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

export interface Call<Data, Result = unknown> {
  /**
   * An idempotency key that is the same in all calls for this participant's part. Use it to recognise a call
   * that is repeated after a crash.
   */
  readonly key: string;
  readonly data: Data;
  /** In a saga, the result of the previous step. */
  readonly previous: unknown;
  /** The result of `prepare`, if it has succeeded. */
  readonly result: Result;
}

export interface ParticipantOptions<Data = unknown, Result = unknown> extends CommonOptions {
  /** The name under which the participant's records are stored. Only one process at a time may use it. */
  readonly name: string;
  /** Performs a saga's step, the try of TCC, or the vote of 2PC. It may return up to 4 KB of JSON. */
  prepare(call: Call<Data>): Result | PromiseLike<Result>;
  /** Commits, which is the confirm of TCC. Like `abort`, it is retried until it does not throw. */
  commit?(call: Call<Data, NoInfer<Result>>): unknown;
  /** Undoes `prepare`, which is a saga's compensation or the cancel of TCC. */
  abort?(call: Call<Data, NoInfer<Result> | undefined>): unknown;
  /**
   * In 2PC and 3PC, how long to wait for a decision before asking the other participants. The default is
   * 30,000 ms.
   */
  readonly doubtMs?: number;
}

interface Entry
  extends Address,
    Partial<Pick<Prepare, "protocol" | "data" | "previous" | "peers">>,
    Omit<Reply, "state"> {
  readonly state: "preparing" | "prepared" | Decision;
  /** Decided, and the handler has not returned yet. */
  readonly isDue?: boolean;
  /** The coordinator knows the decision. Until then it may ask for it. */
  readonly isTold?: boolean;
}

export class Participant<Data = unknown, Result = unknown> implements Endpoint<Data, Result> {
  declare readonly types?: { readonly data: Data; readonly result: Result };
  readonly #options: ParticipantOptions<Data>;
  readonly #runtime: Runtime;
  readonly #journal: Journal<Entry>;
  readonly #turns = new Map<string, Promise<unknown>>();
  readonly #doubts = new Map<string, Dispose>();
  readonly #opened: Promise<void>;
  #waiting = 0;

  constructor(seams: Seams, options: ParticipantOptions<Data, Result>) {
    this.#options = options;
    this.#runtime = new Runtime(seams, options);
    const name = `participants/${encodeURIComponent(options.name)}`;
    this.#journal = new Journal(this.#runtime, {
      ...options,
      name,
      isOver: ({ isTold, isDue }) => isTold === true && !isDue,
    });
    this.#opened = this.#runtime.retry(async () => {
      for (const entry of await this.#journal.open()) within(noContext(), () => this.#doubt(entry));
    });
    this.#opened.catch(handledElsewhere);
  }

  async handle(request: Request): Promise<Reply> {
    if (!isRequest(request) || request.type === "pass" || request.type === "return")
      throw requestError("The request is not a valid message for a participant of a transaction.");
    return continueTrace(request.trace, () => this.#answer(request));
  }

  /** Closes the participant, but not its store. Resolves when no handler is running. */
  async close(): Promise<void> {
    this.#runtime.close();
    await Promise.all(this.#turns.values());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #answer(request: Exclude<Request, { readonly type: "pass" | "return" }>): Promise<Reply> {
    return this.#inTurn(request, async (entry) => {
      if (entry === undefined && this.#journal.isForgotten(request)) return { state: "forgotten" };
      if (request.type === "prepare") return replyOf(await this.#prepare(entry, request));
      if (request.type === "decide")
        return replyOf(await this.#decide(entry, request, { state: request.decision, isTold: true }));
      if (entry === undefined || entry.state === "preparing")
        return replyOf(await this.#decide(entry, request, { state: "aborted" }));
      if (entry.state !== "prepared" || request.ballot === undefined) return replyOf(entry);
      const { ballot } = request;
      // A promise is given once, so no two win the same ballot.
      if (request.type === "inquire" ? ballot <= (entry.promised ?? 0) : ballot < (entry.promised ?? 0))
        return replyOf(entry);
      const accepted = request.type === "accept" ? { ballot, decision: request.decision } : entry.accepted;
      return {
        ...replyOf(await this.#write(entry, { ...entry, promised: ballot, accepted })),
        granted: true,
      };
    });
  }

  /** One request at a time for a branch: an abort must not overtake its prepare. */
  #inTurn<T>(address: Address, work: (entry: Entry | undefined) => Promise<T>): Promise<T> {
    const key = keyOf(address);
    if (this.#waiting >= WAITING_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `${WAITING_MAX} requests are waiting, which is the limit. Check whether a handler hangs.`,
      );
    this.#waiting += 1;
    const done = (this.#turns.get(key) ?? this.#opened).then(async () => {
      if (this.#runtime.isClosed) throw closed();
      return work(await this.#journal.read(key));
    });
    const leave = (): void => {
      this.#waiting -= 1;
      if (this.#turns.get(key) === turn) this.#turns.delete(key);
    };
    const turn = done.then(leave, leave);
    this.#turns.set(key, turn);
    return done;
  }

  async #prepare(
    known: Entry | undefined,
    { id, branch, deadlineMs, protocol, data, previous, peers }: Prepare,
  ): Promise<Entry> {
    const entry =
      known ??
      (await this.#write(undefined, {
        id,
        branch,
        deadlineMs,
        protocol,
        data,
        previous,
        peers,
        state: "preparing",
      }));
    if (entry.state !== "preparing") return entry;
    this.#doubt(entry);
    let result: unknown;
    try {
      result = await this.#callHandler("prepare", entry);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return this.#decide(entry, entry, { state: "aborted", reason: reasonOf(error) });
    }
    try {
      jsonWithin("What prepare() gives", result, RESULT_BYTES_MAX);
    } catch (error) {
      return this.#decide(entry, entry, { state: "aborted", reason: reasonOf(error) });
    }
    return this.#write(entry, { ...entry, state: "prepared", result });
  }

  async #decide(
    known: Entry | undefined,
    { id, branch, deadlineMs }: Address,
    news: Pick<Entry, "isTold" | "reason"> & { readonly state: Decision },
  ): Promise<Entry> {
    const state = known?.state ?? "unknown";
    if (state !== news.state && (isDecision(state) || (news.state === "committed" && state !== "prepared")))
      throw requestError(
        `Transaction ${id} is ${state} at this participant and cannot be ${news.state}. Check whether its id was used twice, or a store was lost.`,
      );
    if (known === undefined) return this.#write(undefined, { id, branch, deadlineMs, ...news });
    // Once abort() has begun, no prepare may come. What is prepared needs no write for that.
    const entry =
      state === "preparing" ? await this.#write(known, { ...known, ...news, isDue: true }) : known;
    if (entry.state === "prepared" || entry.isDue)
      await this.#callHandler(news.state === "committed" ? "commit" : "abort", entry);
    else if (entry.isTold || !news.isTold) return entry;
    const ended = await this.#write(entry, {
      id,
      branch,
      deadlineMs,
      reason: entry.reason,
      isTold: entry.isTold === true,
      ...news,
    });
    this.#doubts.get(keyOf(entry))?.();
    this.#doubts.delete(keyOf(entry));
    return ended;
  }

  #callHandler(operation: "prepare" | "commit" | "abort", entry: Entry): unknown {
    const options = this.#options;
    if (options[operation] === undefined) return undefined;
    return observed({ part: "participant", name: options.name, operation, id: entry.id }, () =>
      options[operation]?.(callOf(entry)),
    );
  }

  #doubt(entry: Entry): void {
    const { doubtMs = 30_000, send } = this.#options;
    const { protocol, peers } = entry;
    const [runtime, key] = [this.#runtime, keyOf(entry)];
    if (peers === undefined || send === undefined || this.#doubts.has(key)) return;
    const terminate = async (): Promise<void> => {
      if (!this.#doubts.has(key)) return;
      const state = await (protocol === "3pc" ? terminateThreePhase : terminateTwoPhase)(runtime, {
        ...entry,
        peers,
      });
      await this.#inTurn(entry, async (now) => now && this.#decide(now, entry, { state }));
    };
    this.#doubts.set(
      key,
      runtime.later(doubtMs * (1 + runtime.random.unit() / 2), () => runtime.retry(terminate)),
    );
  }

  async #write(before: Entry | undefined, next: Entry): Promise<Entry> {
    if ((await this.#journal.write(keyOf(next), before, next)) === next) return next;
    throw new TardigradeError(
      "KV_REFUSED",
      `Another process also runs as the participant ${this.#options.name}; give each process its own name.`,
    );
  }
}

export function keyOf({ id, branch }: Pick<Address, "id" | "branch">): string {
  return `${id}/${branch}`;
}

/** Copies, since the entry is compared with what is stored. */
function callOf<Data>(entry: Entry): Call<Data> {
  const { data, previous, result } = entry;
  return JSON.parse(JSON.stringify({ key: keyOf(entry), data, previous, result }));
}

function replyOf({ state, result, reason, promised, accepted }: Entry): Reply {
  return { state: state as Reply["state"], result, reason, promised, accepted };
}
