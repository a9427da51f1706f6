/**
 * Requests to etcd by the JSON API that each of its members serves beside gRPC (version 3.4 and later):
 * https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway. It needs no package; the one for Node has had no
 * release since 2023.
 *
 * A request that may be repeated goes from member to member until its time is over. Another one is repeated
 * only where the member was not reached or says that it did nothing.
 */
import { Agent as HttpAgent, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Backoff } from "../../core/policy/backoff.ts";
import type { Clock } from "../seams.ts";
import { post, readText } from "./request.ts";

export interface EtcdTls {
  /** Of the authority that signed the members' certificates, PEM. */
  readonly ca?: string;
  /** This client's, where the members ask for one, PEM. */
  readonly cert?: string;
  readonly key?: string;
}

export interface EtcdLogin {
  /** The user and password, if etcd has authentication turned on. */
  readonly username?: string | undefined;
  readonly password?: string | undefined;
}

export interface EtcdHttpOptions extends EtcdLogin {
  /** URLs of members, such as http://10.0.0.7:2379. */
  readonly endpoints: readonly string[];
  readonly tls?: EtcdTls;
  readonly clock: Clock;
  readonly backoff: Backoff;
  /** For a request with all its tries; 10 s by default. */
  readonly timeoutMs?: number;
}

export type Json = Readonly<Record<string, unknown>>;

/** A member that is silent for so long is left for the next; one that looks for a leader takes a second. */
const SILENCE_MS = 2_000;
const TIMEOUT_MS = 10_000;
const ANSWER_CHARS_MAX = 64 * 1024 * 1024;
/** gRPC's codes of a member that is alive and cannot help now: DEADLINE_EXCEEDED, UNAVAILABLE. */
const AGAIN = new Set([4, 14]);
/** Such a member has done nothing. */
const DID_NOTHING = /no leader|too many requests/;

const AUTHENTICATE = "/v3/auth/authenticate";
/** The token has expired, or users and roles have changed since it was issued. The request did nothing. */
const STALE_TOKEN = /invalid auth token|revision (of auth store|in header) is old|user name is empty/;

/** A member refused what was asked. */
export class EtcdRefusal extends Error {
  /** gRPC's. */
  readonly code: number;
  constructor(message: string, code: number) {
    super(message);
    this.code = code;
  }
}

interface Attempt {
  /** The index of the member. */
  readonly at: number;
  readonly limitMs: number;
  readonly token?: string;
}

export class EtcdHttp {
  readonly #options: EtcdHttpOptions;
  readonly #agent: HttpAgent;
  /** Which member is asked. */
  #at = 0;
  #isClosed = false;
  /** It is empty where etcd needs none. Requests share a log-in, because etcd hashes passwords slowly. */
  #token: Promise<string> | undefined;
  /** Ends the streams of a member that did not answer. */
  readonly #streams = new Map<IncomingMessage, number>();

  constructor(options: EtcdHttpOptions) {
    this.#options = options;
    const isSecure = options.endpoints.some((url) => url.startsWith("https:"));
    this.#agent = isSecure
      ? new HttpsAgent({ keepAlive: true, ...options.tls })
      : new HttpAgent({ keepAlive: true });
  }

  async call(path: string, body: Json, { isRepeatable }: { readonly isRepeatable: boolean }): Promise<Json> {
    const { clock, backoff, timeoutMs = TIMEOUT_MS } = this.#options;
    const endMs = clock.monotonicMs() + timeoutMs;
    for (let failures = 1; ; failures += 1) {
      const leftMs = endMs - clock.monotonicMs();
      const at = this.#at;
      const how = { at, limitMs: isRepeatable ? Math.min(SILENCE_MS, leftMs) : leftMs };
      const login = this.#logIn(at);
      let token: string | undefined;
      try {
        token = await login;
        return await this.#ask(path, body, { ...how, token });
      } catch (error) {
        if (this.#isClosed) throw new TardigradeError("LINK_DOWN", "The client of etcd was closed.");
        const isStale = this.#options.username !== undefined && STALE_TOKEN.test(wordsOf(error));
        if (isStale && this.#token === login) this.#token = undefined;
        if (isStale && clock.monotonicMs() < endMs) continue;
        if (error instanceof EtcdRefusal && !AGAIN.has(error.code)) throw error;
        if (this.#at === at) this.#leave(at);
        const waitMs = backoff(failures);
        const isOver = clock.monotonicMs() + waitMs >= endMs;
        if (isOver || !(isRepeatable || token === undefined || hasDoneNothing(error))) throw timedOut(error);
        await new Promise<void>((resolve) => clock.alarm(waitMs, resolve, { background: true }));
      }
    }
  }

  /** Each line of an answer that goes on. Rejects when it ended, or when its member is silent to others. */
  async stream(path: string, body: Json, onLine: (line: Json) => void): Promise<never> {
    const at = this.#at;
    try {
      const answer = await this.#post(path, body, { at, limitMs: SILENCE_MS, token: await this.#logIn(at) });
      if (answer.statusCode !== 200)
        throw refusalIn(await readText(answer, ANSWER_CHARS_MAX), answer.statusCode);
      this.#streams.set(answer, at);
      try {
        await readText(answer, ANSWER_CHARS_MAX, (line) => {
          if (line !== "") onLine(JSON.parse(line) as Json);
        });
      } finally {
        this.#streams.delete(answer);
      }
      throw new Error("the response ended");
    } catch (error) {
      // etcd cancels a watch whose token has expired, without saying that the token is the reason.
      this.#token = undefined;
      if (error instanceof TardigradeError || error instanceof EtcdRefusal) throw error;
      if (this.#at === at) this.#leave(at);
      throw new TardigradeError("LINK_DOWN", `A member of etcd closed the connection: ${wordsOf(error)}.`);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const stream of this.#streams.keys()) stream.destroy();
    this.#agent.destroy();
  }

  #logIn(at: number): Promise<string> {
    const { username: name, password } = this.#options;
    if (name === undefined) return Promise.resolve("");
    this.#token ??= this.#ask(AUTHENTICATE, { name, password }, { at, limitMs: 2 * SILENCE_MS }).then(
      ({ token }) => String(token),
      (error: unknown) => {
        // The gateways can get their password before authentication is turned on.
        if (/authentication is not enabled/.test(wordsOf(error))) return "";
        this.#token = undefined;
        throw error;
      },
    );
    return this.#token;
  }

  #leave(at: number): void {
    this.#at = (at + 1) % this.#options.endpoints.length;
    for (const [stream, member] of this.#streams) if (member === at) stream.destroy();
  }

  async #ask(path: string, body: Json, how: Attempt): Promise<Json> {
    const answer = await this.#post(path, body, how);
    // It may stall after its head, too.
    const stop = this.#options.clock.alarm(Math.max(1, how.limitMs), () =>
      answer.destroy(new Error("the response is incomplete")),
    );
    const text = await readText(answer, ANSWER_CHARS_MAX).finally(stop);
    if (answer.statusCode !== 200) throw refusalIn(text, answer.statusCode);
    return JSON.parse(text) as Json;
  }

  /** Until the answer begins. */
  #post(path: string, body: Json, { at, limitMs, token }: Attempt): Promise<IncomingMessage> {
    const url = new URL(path, this.#options.endpoints[at]);
    const late = new AbortController();
    const stop = this.#options.clock.alarm(Math.max(1, limitMs), () => late.abort());
    const headers = token ? { authorization: token } : {};
    return post(url, JSON.stringify(body), { headers, agent: this.#agent, signal: late.signal })
      .catch((error: unknown) => {
        throw late.signal.aborted
          ? new Error(`${url.host} did not answer in ${Math.round(limitMs)} ms`)
          : error;
      })
      .finally(stop);
  }
}

function refusalIn(text: string, status: number | undefined): EtcdRefusal {
  try {
    const { message, error, code } = JSON.parse(text) as Json;
    return new EtcdRefusal(String(message ?? error), Number(code));
  } catch {
    return new EtcdRefusal(`HTTP ${status}: is this a member of etcd 3.4 or later?`, -1);
  }
}

function hasDoneNothing(error: unknown): boolean {
  if (error instanceof EtcdRefusal) return DID_NOTHING.test(error.message);
  return ["ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH", "ENOTFOUND"].includes(
    (error as { code?: string }).code ?? "",
  );
}

function timedOut(cause: unknown): TardigradeError {
  return new TardigradeError(
    "TIMED_OUT",
    `etcd did not answer (${wordsOf(cause)}); check that a majority of its members are running.`,
    { context: { component: "etcd" }, cause },
  );
}

function wordsOf(error: unknown): string {
  return error instanceof Error && error.message !== ""
    ? error.message
    : String((error as { code?: string }).code);
}

/** Keys and values stand in base64. */
export function encoded(value: string | Uint8Array): string {
  return Buffer.from(value as string).toString("base64");
}
export function decoded(text: unknown): Uint8Array {
  return new Uint8Array(Buffer.from(String(text ?? ""), "base64"));
}
