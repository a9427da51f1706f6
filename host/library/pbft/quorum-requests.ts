/**
 * Requests of a client to a cluster that runs PBFT: signed, sent to all nodes, and answered when f + 1 of
 * them say the same (Castro and Liskov, 4.1). Reads are ordered as writes are: the paper's shortcut for them
 * lets a hostile primary block clients (Berger, Reiser and Bessani, SRDS 2021).
 */
import { errorCodeOf, TardigradeError } from "../../../protocols/error.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { equalBytes, putU32, u16At, u32At, u53At } from "../../cluster/bytes.ts";
import { type Answer, closedError, type RequestsOptions, refusedBy } from "../../cluster/client/requests.ts";
import {
  decodeRange,
  encodeRequest,
  FIXED_MEMBERS,
  KIND,
  MORE,
  RESPONSE_HEAD_BYTES,
} from "../../cluster/service/protocol.ts";
import { CLIENT, type Signer, weakQuorum } from "../../core/pbft.ts";
import type { Dispose, Random } from "../../io/seams.ts";
import { encodeBundle, NONCE_BYTES } from "./bundle.ts";
import { Links } from "./links.ts";
import { QuorumWatch } from "./quorum-watch.ts";

export interface QuorumOptions extends Omit<RequestsOptions, "backoff"> {
  /** With the client key. */
  readonly signer: Signer;
  readonly random: Random;
}

interface Request {
  readonly bytes: Uint8Array;
  readonly deadlineMs: number;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  /** Each node's newest response. */
  readonly responses: Map<number, Uint8Array>;
  /** In what it was last sent, and when. */
  sent: { readonly message: Uint8Array; readonly atMs: number } | undefined;
}

const LOOK_MS = 100;
/** A bundle takes no further request beyond this. */
const BUNDLE_BYTES = 8_192;
const ANY_KEY = Uint8Array.of(0x24);

export class QuorumRequests {
  readonly #options: QuorumOptions;
  readonly #links: Links;
  readonly #needed: number;
  readonly #againMs: number;
  readonly #requests = new Map<number, Request>();
  readonly #watches = new Map<QuorumWatch, (error: Error) => void>();
  #unsent: Request[] = [];
  #lookAlarm: Dispose | undefined;
  #reviveAtMs = 0;
  #lastId = 0;
  #seen = 0;
  #isClosed = false;

  /** Throws ARGUMENT. */
  constructor(options: QuorumOptions) {
    const { signer, endpoints, silenceMs = 2_000 } = options;
    if (signer.id !== CLIENT)
      throw new TardigradeError(
        "ARGUMENT",
        `This is the key of node ${signer.id}. Clients must use client.key.`,
      );
    if (new Set(endpoints).size < signer.replicas)
      throw new TardigradeError(
        "ARGUMENT",
        `With PBFT a client must contact all ${signer.replicas} nodes, but only ${new Set(endpoints).size} are named. Give the endpoint of each node.`,
      );
    this.#options = options;
    this.#needed = weakQuorum(signer);
    this.#againMs = silenceMs;
    this.#links = new Links({
      ...{ ...options, silenceMs },
      onUp: (node) => this.#greeted(node),
      onResponse: (node, response) => this.#answered(node, response),
    });
  }

  /** Rejects with what f + 1 nodes refused with, TIMED_OUT, or LINK_DOWN after close(). */
  send(bytes: Uint8Array, { onPart }: { readonly onPart?: (answer: Answer) => void } = {}): Promise<Answer> {
    if (this.#isClosed) return Promise.reject(closedError());
    if (bytes[4] === KIND.change) return Promise.reject(new TardigradeError("ARGUMENT", FIXED_MEMBERS));
    if (bytes[4] === KIND.snapshot) {
      const text =
        "Snapshots are not available with PBFT, because a single node cannot be trusted; read the keys as a range instead.";
      return Promise.reject(new TardigradeError("ARGUMENT", text));
    }
    if (onPart !== undefined) return this.#watch(bytes, onPart);
    return new Promise((resolve, reject) => {
      const deadlineMs = this.#options.clock.monotonicMs() + (this.#options.timeoutMs ?? 10_000);
      const request = { bytes, deadlineMs, resolve, reject, responses: new Map(), sent: undefined };
      this.#requests.set(this.#number(bytes), request);
      this.#queue(request);
      if (this.#lookAlarm === undefined) this.#look();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#lookAlarm?.();
    this.#links.close();
    for (const { reject } of this.#requests.values()) reject(closedError());
    for (const reject of this.#watches.values()) reject(closedError());
    this.#requests.clear();
    this.#watches.clear();
  }

  async #watch(request: Uint8Array, onPart: (answer: Answer) => void): Promise<never> {
    const range = decodeRange(request);
    if (range === undefined) throw refusedBy("ARGUMENT");
    // All nodes must begin at the same revision.
    const fromRevision =
      range.fromRevision || u53At((await this.send(encodeRequest("get", ANY_KEY))).body, 0) + 1;
    if (this.#isClosed) throw closedError();
    return new Promise((_, reject) => {
      const watch: QuorumWatch = new QuorumWatch({
        ...{ range: { ...range, fromRevision }, needed: this.#needed },
        ask: (node, bytes) => {
          const id = this.#number(bytes);
          this.#links.send(bytes, node);
          return id;
        },
        onEvents: (body) => onPart({ flags: MORE, body }),
        onEnd: (code) => {
          this.#watches.delete(watch);
          reject(refusedBy(code));
        },
      });
      this.#watches.set(watch, reject);
      for (const node of this.#links.nodes) watch.begin(node);
      if (this.#lookAlarm === undefined) this.#look();
    });
  }

  #number(request: Uint8Array): number {
    this.#lastId = (this.#lastId % 0xffff_ffff) + 1;
    putU32(request, 0, this.#lastId);
    return this.#lastId;
  }

  /** What is asked in one turn shares a signature. */
  #queue(request: Request): void {
    request.sent = undefined;
    if (request.bytes[4] === KIND.status) this.#transmit(request.bytes, [request]);
    else if (this.#unsent.push(request) === 1) queueMicrotask(() => this.#bundle());
  }

  #bundle(): void {
    const { signer, random } = this.#options;
    const unsent = this.#unsent;
    this.#unsent = [];
    for (let from = 0, to = 0; from < unsent.length; from = to) {
      for (let bytes = 0; to < unsent.length && bytes < BUNDLE_BYTES; to += 1)
        bytes += (unsent[to] as Request).bytes.length;
      const some = unsent.slice(from, to);
      const bundle = { nonce: random.bytes(NONCE_BYTES), seen: this.#seen };
      const body = encodeBundle(signer, { ...bundle, requests: some.map(({ bytes }) => bytes) });
      this.#transmit(encodeRequest("bundle", body), some);
    }
  }

  #transmit(message: Uint8Array, requests: readonly Request[]): void {
    const sent = { message, atMs: this.#options.clock.monotonicMs() };
    for (const request of requests) request.sent = sent;
    this.#links.send(message);
  }

  #greeted(node: number): void {
    for (const sent of new Set([...this.#requests.values()].map((request) => request.sent)))
      if (sent !== undefined) this.#links.send(sent.message, node);
    for (const watch of this.#watches.keys()) watch.begin(node);
  }

  #answered(node: number, response: Uint8Array): void {
    const id = u32At(response, 0);
    const request = this.#requests.get(id);
    if (request === undefined) {
      for (const watch of this.#watches.keys()) if (watch.take(node, id, response)) return;
      return;
    }
    const code = u16At(response, 6);
    if (code === ERRORS.QUEUE_FULL.number) return;
    const own = response.slice();
    request.responses.set(node, own);
    let same = 0;
    for (const other of request.responses.values())
      if (other.length === own.length && equalBytes(other, 0, own)) same += 1;
    if (same < (request.bytes[4] === KIND.status ? 1 : this.#needed)) return;
    const body = own.subarray(RESPONSE_HEAD_BYTES);
    if (code === ERRORS.RAFT_NOT_READY.number && request.bytes[4] === KIND.command) {
      // A session is opened by a bundle that has seen a recent index (execution.ts).
      this.#seen = Math.max(this.#seen, u53At(body, 0));
      request.responses.clear();
      if (request.sent !== undefined) this.#queue(request);
      return;
    }
    this.#requests.delete(id);
    if (code === 0) request.resolve({ flags: own[5] as number, body });
    else request.reject(refusedBy(errorCodeOf(code) ?? "ERROR_UNKNOWN"));
  }

  #look(): void {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [id, request] of this.#requests) {
      if (request.deadlineMs <= nowMs) {
        this.#requests.delete(id);
        request.reject(this.#timedOut());
      } else if (request.sent !== undefined && nowMs - request.sent.atMs > this.#againMs)
        this.#queue(request);
    }
    this.#lookAlarm = undefined;
    if (this.#requests.size + this.#watches.size === 0) return;
    this.#links.look();
    if (nowMs >= this.#reviveAtMs) {
      this.#reviveAtMs = nowMs + this.#againMs;
      for (const watch of this.#watches.keys()) watch.revive();
    }
    this.#lookAlarm = clock.alarm(LOOK_MS, () => this.#look());
  }

  #timedOut(): TardigradeError {
    const { replicas } = this.#options.signer;
    const [why = ""] = this.#links.failures.values();
    return new TardigradeError(
      "TIMED_OUT",
      `The cluster did not answer in time; whether a command was applied is not known. ${2 * this.#needed - 1} of its ${replicas} nodes must work together, and ${this.#links.nodes.length} can be reached. ${why}`.trim(),
      { context: { component: "kv-client" } },
    );
  }
}
