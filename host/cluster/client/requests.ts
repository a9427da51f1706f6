/**
 * Requests of a client on their way to the cluster: sent on one connection at a time, and again where that
 * ended or its node does not lead, until they are answered or their time is over. A command is sent again
 * only in a session, where a second copy is not applied again.
 *
 * ```
 *   idle --request--> connecting --hello answered--> up --closed, refused, silent--> waiting
 *                         ^                                                             |
 *                         '-------------------------- back-off -------------------------'
 * ```
 */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { errorCodeOf, TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import { untilBeatMs } from "../../io/beat.ts";
import type { Clock, Dispose, Logger } from "../../io/seams.ts";
import { putU32, u16At, u32At } from "../bytes.ts";
import { encodeHello, encodeRequest, KIND, MORE, RESPONSE_HEAD_BYTES, textOf } from "../service/protocol.ts";
import type { KvChannel, OpenKvChannel } from "./channel.ts";

export interface RequestsOptions {
  /** Addresses of nodes for clients; any of them will do. */
  readonly endpoints: readonly string[];
  readonly open: OpenKvChannel;
  readonly clock: Clock;
  /** Waits between two tries. */
  readonly backoff: Backoff;
  /** Time for a request with all its tries; 10 s by default. */
  readonly timeoutMs?: number;
  /** A connection on which nothing is answered for so long is given up; 2 s by default. */
  readonly silenceMs?: number;
  /**
   * Returns the leader's address, where a node in this process knows it. After an election the client then
   * moves at once, instead of waiting for a dead leader's connection to time out.
   */
  readonly leader?: (() => string | undefined) | undefined;
  /** Calls its listener when the result of `leader` may have changed. */
  readonly onLeader?: ((listener: () => void) => Dispose) | undefined;
  readonly logger?: Logger;
}

export interface Answer {
  readonly flags: number;
  /** The answer's own. */
  readonly body: Uint8Array;
}

interface Request {
  readonly bytes: Uint8Array;
  /** May be sent a second time. */
  readonly isRepeatable: boolean;
  /** When it fails; for a watch or a snapshot only until it has begun. */
  deadlineMs: number;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  /** Takes the answers before the last one, for a watch or a snapshot. */
  readonly onPart: ((answer: Answer) => void) | undefined;
  /** One has come: to begin anew would give it twice. */
  hasBegun: boolean;
}

/** Codes of a request that did nothing and is tried at another node. */
const ELSEWHERE: ReadonlySet<ErrorCode> = new Set(["RAFT_NOT_LEADER", "RAFT_NO_LEADER", "RAFT_STOPPED"]);
/** The node is right, and busy. */
const LATER: ReadonlySet<ErrorCode> = new Set([
  ...["RAFT_LOG_FULL", "RAFT_TRANSFERRING", "RAFT_NOT_READY", "QUEUE_FULL"],
] as ErrorCode[]);
/** The shortest time between two looks, so that many deadlines in a row are handled together. */
const LOOK_MS = 100;

export class Requests {
  readonly #options: RequestsOptions;
  readonly #timeoutMs: number;
  readonly #silenceMs: number;
  readonly #underWay = new Map<number, Request>();
  #waiting: Request[] = [];
  #channel: KvChannel | undefined;
  #channelAlarm: Dispose = () => undefined;
  #lookAlarm: Dispose | undefined;
  #lookMs = Number.POSITIVE_INFINITY;
  readonly #stopFollowing: Dispose | undefined;
  #state: "idle" | "connecting" | "up" | "waiting" | "closed" = "idle";
  #attempt = 0;
  #endpoint = 0;
  /** Where the last connection went. */
  #address = "";
  #leader: string | undefined;
  /** What `options.leader` last returned. */
  #knownLeader: string | undefined;
  #failures = 0;
  #waitMs = 0;
  #nextId = 1;
  #heardMs = 0;
  /** The id of the connected node, and the id of the leader that its last response named. */
  #nodeId: number | undefined;
  #namedLeaderId = 0;
  /** The node has sent something since the last request. */
  #hasAnswered = false;

  constructor(options: RequestsOptions) {
    if (options.endpoints.length === 0)
      throw new TardigradeError("ARGUMENT", "Name at least one node of the cluster.");
    this.#options = options;
    this.#timeoutMs = options.timeoutMs ?? 10_000;
    this.#silenceMs = options.silenceMs ?? 2_000;
    this.#knownLeader = options.leader?.();
    this.#stopFollowing = options.onLeader?.(() => this.#followLeader());
  }

  /** Requests that are not answered. */
  get pending(): number {
    return this.#underWay.size + this.#waiting.length;
  }

  /** Whether this client is connected to the leader, and will be told when another node leads. */
  get followsLeader(): boolean {
    const isAtLeader = this.#state === "up" && this.#nodeId === this.#namedLeaderId;
    return isAtLeader && this.#options.leader?.() !== undefined;
  }

  /**
   * Rejects with the code that a node refused with, TIMED_OUT, RAFT_OUTCOME_UNKNOWN, or LINK_DOWN after
   * close().
   */
  send(
    bytes: Uint8Array,
    options: { readonly isRepeatable: boolean; readonly onPart?: (answer: Answer) => void },
  ): Promise<Answer> {
    return new Promise((resolve, reject) => {
      if (this.#state === "closed") {
        reject(closedError());
        return;
      }
      const deadlineMs = this.#options.clock.monotonicMs() + this.#timeoutMs;
      const { isRepeatable, onPart } = options;
      this.#put({ bytes, isRepeatable, deadlineMs, resolve, reject, onPart, hasBegun: false });
    });
  }

  close(): void {
    if (this.#state === "closed") return;
    this.#drop();
    this.#state = "closed";
    this.#lookAlarm?.();
    this.#stopFollowing?.();
    const all = [...this.#underWay.values(), ...this.#waiting];
    this.#underWay.clear();
    this.#waiting = [];
    for (const { reject } of all) reject(closedError());
  }

  #put(request: Request): void {
    this.#lookBy(Math.min(request.deadlineMs, this.#options.clock.monotonicMs() + this.#silenceMs));
    if (this.#state === "up") this.#transmit(request);
    else {
      this.#waiting.push(request);
      if (this.#state === "idle") this.#connect();
    }
  }

  #transmit(request: Request): void {
    const id = this.#nextId;
    this.#nextId = (this.#nextId % 0xffff_ffff) + 1;
    // The silence of a watch is no fault, so it counts only from the first request that follows it.
    if (this.#underWay.size === 0 || (this.#hasAnswered && !this.#isAsked))
      this.#heardMs = this.#options.clock.monotonicMs();
    this.#hasAnswered = false;
    this.#underWay.set(id, request);
    putU32(request.bytes, 0, id);
    this.#channel?.send(request.bytes);
  }

  // ---- the connection

  #connect(): void {
    this.#state = "connecting";
    this.#attempt += 1;
    const attempt = this.#attempt;
    const { endpoints, open, clock } = this.#options;
    const address = this.#leader ?? (endpoints[this.#endpoint % endpoints.length] as string);
    this.#leader = undefined;
    this.#address = address;
    this.#channelAlarm = clock.alarm(this.#silenceMs, () => this.#failed(), { background: true });
    open(address).then(
      (channel) => {
        if (attempt === this.#attempt) this.#greet(channel);
        else channel.close();
      },
      () => {
        if (attempt === this.#attempt) this.#failed();
      },
    );
  }

  #greet(channel: KvChannel): void {
    const attempt = this.#attempt;
    this.#channel = channel;
    channel.onResponse((response) => {
      if (attempt === this.#attempt) this.#answered(response);
      if (this.pending === 0) this.#stopLooking();
    });
    channel.onClose(() => {
      if (attempt === this.#attempt) this.#failed();
    });
    channel.send(encodeHello());
  }

  #welcomed(): void {
    this.#channelAlarm();
    this.#state = "up";
    this.#heardMs = this.#options.clock.monotonicMs();
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const request of waiting) this.#transmit(request);
  }

  /** Lets go of the connection; what was on it waits for the next. */
  #drop(): void {
    this.#attempt += 1;
    this.#channelAlarm();
    const channel = this.#channel;
    this.#channel = undefined;
    channel?.close();
    const lost = [...this.#underWay.values()];
    this.#underWay.clear();
    for (const request of lost) {
      if (request.hasBegun)
        request.reject(new TardigradeError("LINK_DOWN", "The connection to the node was lost."));
      else if (request.isRepeatable) this.#waiting.push(request);
      else request.reject(unknownOutcome());
    }
  }

  #failed(): void {
    if (this.#state === "closed" || this.#state === "waiting") return;
    this.#drop();
    this.#endpoint += 1;
    this.#backOff();
    if (this.pending === 0) this.#stopLooking();
  }

  #backOff(): void {
    const { clock, backoff } = this.#options;
    this.#failures += 1;
    this.#waitMs = backoff(this.#failures, this.#waitMs);
    this.#state = "waiting";
    this.#channelAlarm = clock.alarm(
      this.#waitMs,
      () => {
        if (this.#waiting.length > 0) this.#connect();
        else this.#state = "idle";
      },
      { background: true },
    );
  }

  // ---- answers

  #answered(response: Uint8Array): void {
    if (response.length < RESPONSE_HEAD_BYTES) {
      this.#failed();
      return;
    }
    const number = u16At(response, 6);
    this.#namedLeaderId = u32At(response, 8);
    if (this.#state === "connecting") {
      this.#nodeId =
        response.length >= RESPONSE_HEAD_BYTES + 4 ? u32At(response, RESPONSE_HEAD_BYTES) : undefined;
      if (response[4] === KIND.hello && number === 0) this.#welcomed();
      else this.#failed();
      return;
    }
    this.#heardMs = this.#options.clock.monotonicMs();
    this.#hasAnswered = true;
    const id = u32At(response, 0);
    const request = this.#underWay.get(id);
    if (request === undefined) return;
    if (number !== 0) {
      this.#underWay.delete(id);
      this.#refused(request, number, response);
      return;
    }
    this.#failures = 0;
    this.#waitMs = 0;
    const answer = { flags: response[5] as number, body: response.slice(RESPONSE_HEAD_BYTES) };
    if (request.onPart !== undefined && (answer.flags & MORE) !== 0) {
      request.hasBegun = true;
      request.deadlineMs = Number.POSITIVE_INFINITY;
      request.onPart(answer);
      return;
    }
    this.#underWay.delete(id);
    request.resolve(answer);
  }

  #refused(request: Request, number: number, response: Uint8Array): void {
    const code = errorCodeOf(number) ?? "ERROR_UNKNOWN";
    if (request.hasBegun) {
      request.reject(refusedBy(code));
      return;
    }
    if (code === "RAFT_OUTCOME_UNKNOWN" && !request.isRepeatable) {
      request.reject(unknownOutcome());
      return;
    }
    if (ELSEWHERE.has(code) || code === "RAFT_OUTCOME_UNKNOWN") {
      this.#waiting.push(request);
      const leader = textOf(response.subarray(RESPONSE_HEAD_BYTES));
      this.#moveOn(leader === "" ? undefined : leader);
    } else if (LATER.has(code)) this.#later(request);
    else request.reject(refusedBy(code));
  }

  /** Connects to the leader, when it is known; else to the next node, after a while. */
  #moveOn(leader: string | undefined): void {
    if (this.#state !== "up") return;
    this.#drop();
    if (leader === undefined) {
      this.#endpoint += 1;
      this.#backOff();
      return;
    }
    this.#leader = leader;
    this.#failures += 1;
    // Nodes that name each other for a while must not be asked in a circle without a pause.
    if (this.#failures > 2) this.#backOff();
    else this.#connect();
  }

  #later(request: Request): void {
    const { clock, backoff } = this.#options;
    clock.alarm(backoff(1, 0), () => {
      if (this.#state === "closed") request.reject(closedError());
      else this.#put(request);
    });
  }

  /** A watch asks nothing, so it would never notice a dead connection. Any answer of the node will do. */
  #probe(nowMs: number): void {
    if (nowMs - this.#heardMs <= this.#silenceMs) return;
    const cancelNoWatch = encodeRequest("cancel", new Uint8Array(4));
    this.send(cancelNoWatch, { isRepeatable: false }).catch(ignoring(OUTAGES, "NOT_FOUND", "KV_REFUSED"));
    this.#heardMs = nowMs;
  }

  #followLeader(): void {
    const leader = this.#options.leader?.();
    if (leader === undefined || leader === this.#knownLeader) return;
    const isElected = this.#knownLeader !== undefined;
    this.#knownLeader = leader;
    if (!isElected || (this.#address === leader && this.#state !== "waiting")) return;
    this.#drop();
    this.#leader = leader;
    if (this.pending > 0) this.#connect();
    else this.#state = "idle";
  }

  /** Whether the node owes an answer. It owes none to a watch that has begun. */
  get #isAsked(): boolean {
    for (const { hasBegun } of this.#underWay.values()) if (!hasBegun) return true;
    return false;
  }

  /** This alarm keeps the process alive while a request is open. */
  #lookBy(dueMs: number): void {
    if (dueMs >= this.#lookMs) return;
    const { clock } = this.#options;
    this.#lookAlarm?.();
    this.#lookMs = dueMs;
    this.#lookAlarm = clock.alarm(Math.max(LOOK_MS, Math.ceil(dueMs - clock.monotonicMs())), () =>
      this.#look(),
    );
  }

  #stopLooking(): void {
    this.#lookAlarm?.();
    this.#lookMs = Number.POSITIVE_INFINITY;
  }

  /** Fails the requests whose time is over, and gives up a silent connection. */
  #look(): void {
    this.#stopLooking();
    const nowMs = this.#options.clock.monotonicMs();
    for (const [id, request] of this.#underWay) {
      if (request.deadlineMs > nowMs) continue;
      this.#underWay.delete(id);
      request.reject(timedOut());
    }
    const late = this.#waiting.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    if (late.length > 0) this.#waiting = this.#waiting.filter(({ deadlineMs }) => deadlineMs > nowMs);
    for (const { reject } of late) reject(timedOut());
    this.#followLeader();
    const isAsked = this.#isAsked;
    if (this.#state === "up" && isAsked && nowMs - this.#heardMs >= this.#silenceMs) this.#failed();
    else if (this.#state === "up" && this.#underWay.size > 0 && !isAsked) this.#probe(nowMs);
    if (this.pending === 0) return;
    let dueMs = nowMs + this.#untilLookMs(nowMs, isAsked);
    for (const { deadlineMs } of [...this.#underWay.values(), ...this.#waiting])
      dueMs = Math.min(dueMs, deadlineMs);
    this.#lookBy(dueMs);
  }

  /** A connection that carries only watches is in no hurry, so its looks share the process's beat. */
  #untilLookMs(nowMs: number, isAsked: boolean): number {
    if (this.#state !== "up") return this.#silenceMs;
    if (!isAsked) return untilBeatMs(this.#options.clock, this.#silenceMs);
    return this.#silenceMs - ((nowMs - this.#heardMs) % this.#silenceMs);
  }
}

export function refusedBy(code: ErrorCode): TardigradeError {
  return new TardigradeError(code, ERRORS[code].help, {
    context: { component: "kv-client" },
  });
}
function timedOut(): TardigradeError {
  return new TardigradeError(
    "TIMED_OUT",
    "The cluster did not answer in time, so the command may or may not have been applied. Check that a majority of its nodes is running.",
    { context: { component: "kv-client" } },
  );
}
function unknownOutcome(): TardigradeError {
  return new TardigradeError(
    "RAFT_OUTCOME_UNKNOWN",
    "The connection was lost before the answer; the command may have been applied.",
    {
      context: { component: "kv-client" },
    },
  );
}
export function closedError(): TardigradeError {
  return new TardigradeError("LINK_DOWN", "The client was closed.", { context: { component: "kv-client" } });
}
