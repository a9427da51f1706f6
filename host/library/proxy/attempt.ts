/** One request to one instance. The answer streams to the caller as fast as the caller reads. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { PolicyTimers } from "../../core/policy/timers.ts";
import type { Call, CallListener, Failure } from "./connections.ts";
import { type Exchange, isHeld, isIdempotent, sendInterim } from "./exchange.ts";
import { FINAL_HEADER, type Headers, responseHeaders, UNSENT_HEADER } from "./headers.ts";
import type { Verdict } from "./health.ts";
import { isChunked, keptHostOf, requestHead } from "./outgoing.ts";
import type { Refusal } from "./refusal.ts";
import type { ResponseHead } from "./response-parser.ts";
import type { Turn } from "./service.ts";
import type { ProxyParts, ServiceSettings } from "./settings.ts";
import { tunnel } from "./websocket.ts";

const NO_BYTES = Buffer.alloc(0);

export interface Result {
  readonly outcome: "answered" | "failed" | "cancelled";
  /** 0 without an answer. */
  readonly status: number;
  /** Until the answer began. */
  readonly tookMs: number;
  /** What to tell the caller, who has no whole answer yet. */
  readonly refusal: Refusal | undefined;
  /** The service had closed a kept connection, which says nothing about its health. */
  readonly isStale: boolean;
  /** Nothing listens at the instance's address, so the request has not reached it. */
  readonly isRefused: boolean;
}

export interface AttemptOptions {
  readonly parts: ProxyParts;
  readonly timers: PolicyTimers;
  readonly settings: ServiceSettings;
  readonly turn: Turn;
  readonly exchange: Exchange;
  /** In place of the caller's. */
  readonly traceparent: string | undefined;
  /** Whether an answer of 500 or above is dropped, since another attempt follows. */
  readonly isDropped: (status: number, headers: Headers) => boolean;
  /** Whether another attempt could follow this one, if the request is idempotent. */
  readonly mayBeRetried: boolean;
  /** The request has failed at this instance before, and counts against its health only once. */
  readonly isRepeat: boolean;
  /** Called when the response turns out to be a stream. Returns false if there is no room for one. */
  readonly onStream: () => boolean;
}

const GIVEN_UP = new Error("the proxy cancelled the request");
const CRLF = Buffer.from("\r\n");
const LAST_CHUNK = Buffer.from("0\r\n\r\n");
/** The content types of responses that are meant to stay open. */
const ENDLESS = /^(?:text\/event-stream|multipart\/x-mixed-replace)/i;

/** Whether a status says that the instance cannot serve, and not that this one request went wrong. */
export function isUnavailable(status: number): boolean {
  return status >= 502 && status <= 504;
}

/** Never rejects. */
export function attempt(options: AttemptOptions): Promise<Result> {
  return new Promise((resolve) => new Attempt(options, resolve).begin());
}

class Attempt implements CallListener {
  readonly #options: AttemptOptions;
  readonly #resolve: (result: Result) => void;
  readonly #beganMs: number;
  readonly #wasSent: boolean;
  #call: Call | undefined;
  #timer = 0;
  #status = 0;
  #tookMs = 0;
  #bytesLeft: number;
  #isConnected = false;
  #isStale = false;
  #isRefused = false;
  #isStreaming = false;
  #isPaused = false;
  #isReported = false;
  #isOver = false;

  constructor(options: AttemptOptions, resolve: (result: Result) => void) {
    this.#options = options;
    this.#resolve = resolve;
    this.#beganMs = options.parts.clock.monotonicMs();
    this.#wasSent = options.exchange.isSent;
    this.#bytesLeft = (options.settings.answerKbMax ?? Number.POSITIVE_INFINITY) * 1024;
  }

  begin(): void {
    const { exchange, turn, settings, traceparent, mayBeRetried } = this.#options;
    const { method, body } = exchange;
    const { instance } = turn;
    instance.enter();
    instance.health.onSent(this.#beganMs);
    exchange.onGone = () => this.#end("cancelled");
    this.#awaitService();
    const outgoing = {
      method,
      head: requestHead(exchange, instance, { service: settings.name, traceparent }),
      body: body === null || Buffer.isBuffer(body) ? body : this.#upload(body),
      isRepeatable: mayBeRetried && isIdempotent(exchange),
    };
    this.#call = instance.connections.send(outgoing, this);
  }

  onSent(): void {
    this.#isConnected = true;
    this.#options.exchange.isSent = true;
  }

  onInterim(head: ResponseHead): void {
    sendInterim(this.#options.exchange, { ...head, headers: this.#publicHeaders(head.headers) });
  }

  onHead({ status, reason, headers }: ResponseHead): void {
    const { exchange, turn, parts, isDropped } = this.#options;
    this.#stopTimer();
    this.#status = status;
    this.#tookMs = parts.clock.monotonicMs() - this.#beganMs;
    turn.instance.health.onAnswer(this.#tookMs);
    if (turn.instance.fingerprint !== undefined) {
      if (headers[UNSENT_HEADER] && isHeld(exchange)) exchange.isSent = this.#wasSent;
      if (headers[FINAL_HEADER]) exchange.isFinal = true;
      // The node could not connect to its own instance.
      if (headers[UNSENT_HEADER] && status === 502) this.#report("refused");
    }
    if (status >= 500) this.#report(isUnavailable(status) ? "path-failed" : "error");
    const hasBody = exchange.method !== "HEAD" && status !== 304;
    const isEndless = status === 101 || (hasBody && ENDLESS.test(String(headers["content-type"])));
    if (status === 101 && exchange.socket === undefined)
      this.onFailure({ kind: "unreadable", cause: "it switches to a protocol that nobody asked for" });
    else if (hasBody && Number(headers["content-length"]) > this.#bytesLeft)
      this.#fail("CONNECTION_FAILED", "sent a response that is larger than its answerKbMax");
    else if (status >= 500 && isDropped(status, headers))
      this.#fail("CONNECTION_FAILED", `answered ${status}`);
    else {
      // Now, since a stream that never ends would keep the instance in doubt.
      this.#report("success");
      if (isEndless && !this.#options.onStream()) {
        exchange.isFinal = true;
        this.#fail("BULKHEAD_FULL", "has as many open streams as its setting `streams` allows");
        return;
      }
      const own = this.#publicHeaders(headers);
      if (status === 101) Object.assign(own, { connection: "upgrade", upgrade: "websocket" });
      exchange.response?.writeHead(status, reason, own);
    }
  }

  onBody(chunk: Buffer): void {
    const { exchange, settings } = this.#options;
    const { response } = exchange;
    this.#bytesLeft -= chunk.length;
    if (this.#bytesLeft < 0)
      this.#fail("CONNECTION_FAILED", "sent a response that is larger than its answerKbMax");
    else if (response?.write(chunk) === false && !this.#isPaused) {
      this.#isPaused = true;
      this.#call?.pause();
      this.#awaitCaller(settings.idleMs);
      response.once("drain", () => {
        if (this.#isOver) return;
        this.#isPaused = false;
        this.#awaitBody();
        this.#call?.resume();
      });
    }
  }

  onIncomplete(): void {
    if (this.#status === 0) return;
    if (!this.#isPaused) this.#awaitBody();
    if (this.#isStreaming) return;
    this.#isStreaming = true;
    // The first byte of the body may be long in coming, and Node.js would hold the headers until then.
    // flushHeaders() would encode them as UTF-8, which changes each byte above 127.
    this.#options.exchange.response?.write(NO_BYTES);
    this.#options.onStream();
  }

  onEnd(): void {
    this.#options.exchange.response?.end();
    this.#end(this.#status >= 500 ? "failed" : "answered");
  }

  onUpgrade(service: Socket): void {
    const { exchange, parts, settings } = this.#options;
    const { response, socket } = exchange;
    if (response === undefined || socket === undefined) return void service.destroy();
    // The headers go out in the socket's encoding, and must keep their bytes.
    socket.setDefaultEncoding("latin1");
    response.flushHeaders();
    exchange.onGone = () => this.#end("answered");
    service.once("close", exchange.onGone);
    tunnel(socket, service, settings.idleMs, parts.clock);
  }

  onFailure({ kind, cause }: Failure): void {
    this.#isStale = kind === "stale";
    this.#isRefused = kind === "refused";
    if (this.#isStale) this.#report("ignored");
    if (this.#isRefused) this.#report("refused");
    // The service has acted on the request, and would only give the same response again.
    if (kind === "unreadable") this.#options.exchange.isFinal = true;
    const what =
      kind === "unreadable"
        ? `sent a response that cannot be read, because ${cause}`
        : `gave no answer (${cause})`;
    this.#fail("CONNECTION_FAILED", what);
  }

  #publicHeaders(headers: Headers): Headers {
    const { exchange, turn } = this.#options;
    const { prefix, path } = exchange;
    const keptHost = keptHostOf(exchange, turn.instance);
    return responseHeaders(headers, { origin: turn.instance.url, prefix, path, keptHost });
  }

  /**
   * Reads only once there is a connection. The time that the caller takes is not held against the service.
   */
  async *#upload(body: IncomingMessage): AsyncGenerator<Buffer> {
    const { idleMs } = this.#options.settings;
    const isInChunks = isChunked(this.#options.exchange);
    const isWaiting = (): boolean => this.#status === 0 && !this.#isOver;
    if (isWaiting()) this.#awaitCaller(idleMs);
    try {
      for await (const chunk of body.iterator({ destroyOnReturn: false })) {
        if (isWaiting()) this.#awaitService();
        yield isInChunks
          ? Buffer.concat([Buffer.from(`${chunk.length.toString(16)}\r\n`), chunk, CRLF])
          : chunk;
        if (isWaiting()) this.#awaitCaller(idleMs);
      }
      if (isWaiting()) this.#awaitService();
      if (isInChunks) yield LAST_CHUNK;
    } catch {
      this.#end("cancelled");
      throw GIVEN_UP;
    } finally {
      // What the service did not want is read to its end, so that the caller gets to the answer.
      body.resume();
    }
  }

  #awaitService(): void {
    const { timers, settings } = this.#options;
    this.#stopTimer();
    this.#timer = timers.start(settings.timeoutMs, () => {
      this.#timer = 0;
      this.#fail("TIMED_OUT", `did not answer within ${settings.timeoutMs} ms`);
    });
  }

  #awaitBody(): void {
    const { timers, settings } = this.#options;
    this.#stopTimer();
    this.#timer = timers.start(settings.idleMs, () => {
      this.#timer = 0;
      this.#fail("TIMED_OUT", `sent nothing more for ${settings.idleMs} ms`);
    });
  }

  #awaitCaller(limitMs: number): void {
    this.#stopTimer();
    this.#timer = this.#options.timers.start(limitMs, () => {
      this.#timer = 0;
      this.#end("cancelled");
      this.#options.exchange.response?.destroy();
    });
  }

  #stopTimer(): void {
    if (this.#timer !== 0) this.#options.timers.stop(this.#timer);
    this.#timer = 0;
  }

  #report(verdict: Verdict): void {
    const { turn, isRepeat } = this.#options;
    const isCounted = !isRepeat || verdict === "success" || verdict === "refused";
    if (!this.#isReported) turn.instance.report(turn.period, turn.path, isCounted ? verdict : "ignored");
    this.#isReported = true;
  }

  #fail(code: Refusal["code"], what: string): void {
    if (this.#isOver) return;
    this.#report(this.#isConnected ? "path-failed" : "unreachable");
    this.#end("failed", { code, message: `The service ${this.#options.settings.name} ${what}.` });
  }

  #end(outcome: Result["outcome"], refusal?: Refusal): void {
    if (this.#isOver) return;
    const { exchange, turn, parts } = this.#options;
    this.#isOver = true;
    this.#stopTimer();
    this.#report("ignored");
    turn.instance.inFlight -= 1;
    exchange.onGone = undefined;
    this.#call?.abort();
    const tookMs = this.#status === 0 ? parts.clock.monotonicMs() - this.#beganMs : this.#tookMs;
    this.#resolve({
      outcome,
      status: this.#status,
      tookMs,
      refusal,
      isStale: this.#isStale,
      isRefused: this.#isRefused,
    });
  }
}
