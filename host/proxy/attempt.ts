/** One request to one instance. The answer streams to the caller as fast as the caller reads. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import type { Dispatcher } from "undici";
import type { Outcome } from "../core/policy/breaker-options.ts";
import type { PolicyTimers } from "../core/policy/timers.ts";
import { type Exchange, isHeld } from "./exchange.ts";
import { responseHeaders, SERVICE_HEADER, UNSENT_HEADER } from "./headers.ts";
import type { Refusal } from "./refusal.ts";
import type { Turn } from "./service.ts";
import type { ProxyParts, ServiceSettings } from "./settings.ts";
import { tunnel } from "./websocket.ts";

export interface Result {
  readonly outcome: "answered" | "failed" | "cancelled";
  /** 0 without an answer. */
  readonly status: number;
  /** Until the answer began. */
  readonly tookMs: number;
  /** What to tell the caller, who has no whole answer yet. */
  readonly refusal: Refusal | undefined;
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
  readonly isDropped: (status: number, headers: IncomingHttpHeaders) => boolean;
}

const GIVEN_UP = new Error("the proxy cancelled the request");

/** Whether a status says that the instance cannot serve, and not that this one request went wrong. */
export function isUnavailable(status: number): boolean {
  return status >= 502 && status <= 504;
}

/** Never rejects. */
export function attempt(options: AttemptOptions): Promise<Result> {
  return new Promise((resolve) => new Attempt(options, resolve).begin());
}

class Attempt implements Dispatcher.DispatchHandler {
  readonly #options: AttemptOptions;
  readonly #resolve: (result: Result) => void;
  readonly #beganMs: number;
  readonly #wasSent: boolean;
  #controller: Dispatcher.DispatchController | undefined;
  #timer = 0;
  #status = 0;
  #tookMs = 0;
  #bytesLeft: number;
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
    const { exchange, turn, settings, traceparent } = this.#options;
    const { method, path, body } = exchange;
    const headers = traceparent === undefined ? exchange.headers : { ...exchange.headers, traceparent };
    const { instance } = turn;
    instance.inFlight += 1;
    exchange.onGone = () => this.#end("cancelled");
    this.#awaitService();
    instance.pool.dispatch(
      {
        method,
        path,
        headers:
          instance.fingerprint === undefined ? headers : { ...headers, [SERVICE_HEADER]: settings.name },
        // undici takes any async iterable, which its types leave out.
        body: body === null || Buffer.isBuffer(body) ? body : (this.#upload(body) as unknown as Buffer),
        // Whether it is sent again is not for undici to decide.
        idempotent: false,
        upgrade: exchange.socket === undefined ? null : "websocket",
      },
      this,
    );
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller;
    if (this.#isOver) controller.abort(GIVEN_UP);
    else this.#options.exchange.isSent = true;
  }

  onRequestUpgrade(_: unknown, status: number, headers: IncomingHttpHeaders, service: Duplex): void {
    const { exchange, turn, parts, settings } = this.#options;
    const { response, socket, prefix } = exchange;
    this.#controller = undefined;
    if (this.#isOver || response === undefined || socket === undefined) return void service.destroy();
    this.#stopTimer();
    this.#status = status;
    this.#tookMs = parts.clock.monotonicMs() - this.#beganMs;
    this.#report("success");
    const own = { connection: "upgrade", upgrade: "websocket" };
    response.writeHead(status, { ...responseHeaders(headers, turn.instance.url, prefix), ...own });
    response.flushHeaders();
    exchange.onGone = () => this.#end("answered");
    service.once("close", exchange.onGone);
    tunnel(socket, service, settings.idleMs, parts.clock);
  }

  onResponseStart(_: unknown, status: number, headers: IncomingHttpHeaders): void {
    if (status < 200 || this.#isOver) return;
    const { exchange, turn, parts, isDropped } = this.#options;
    const { instance } = turn;
    this.#stopTimer();
    this.#status = status;
    this.#tookMs = parts.clock.monotonicMs() - this.#beganMs;
    if (instance.fingerprint !== undefined && headers[UNSENT_HEADER] && isHeld(exchange))
      exchange.isSent = this.#wasSent;
    if (exchange.method !== "HEAD" && Number(headers["content-length"]) > this.#bytesLeft)
      this.#fail("CONNECTION_FAILED", "sent a response that is larger than its answerKbMax");
    else if (status >= 500 && isDropped(status, headers))
      this.#fail("CONNECTION_FAILED", `answered ${status}`);
    else {
      // Now, since a stream that never ends would keep a half-open breaker waiting.
      this.#report(isUnavailable(status) ? "failure" : "success");
      exchange.response?.writeHead(status, responseHeaders(headers, instance.url, exchange.prefix));
      // The first event of a stream may be long in coming.
      if (headers["content-type"]?.includes("text/event-stream")) exchange.response?.flushHeaders();
    }
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    if (this.#isOver) return;
    const { exchange, settings } = this.#options;
    const { response } = exchange;
    this.#bytesLeft -= chunk.length;
    if (this.#bytesLeft < 0)
      this.#fail("CONNECTION_FAILED", "sent a response that is larger than its answerKbMax");
    else if (response?.write(chunk) === false && !controller.paused) {
      controller.pause();
      this.#awaitCaller(settings.idleMs);
      response.once("drain", () => {
        this.#stopTimer();
        controller.resume();
      });
    }
  }

  onResponseEnd(): void {
    if (this.#isOver) return;
    this.#controller = undefined;
    this.#options.exchange.response?.end();
    this.#end(this.#status >= 500 ? "failed" : "answered");
  }

  onResponseError(_: unknown, error: Error & { readonly code?: string }): void {
    this.#controller = undefined;
    // The message would tell callers the instance's address.
    this.#fail("CONNECTION_FAILED", `gave no answer (${error.code ?? error.name})`);
  }

  /**
   * Reads only once there is a connection. The time that the caller takes is not held against the service.
   */
  async *#upload(body: IncomingMessage): AsyncGenerator<Buffer> {
    const { idleMs } = this.#options.settings;
    const isWaiting = (): boolean => this.#status === 0 && !this.#isOver;
    if (isWaiting()) this.#awaitCaller(idleMs);
    try {
      for await (const chunk of body.iterator({ destroyOnReturn: false })) {
        if (isWaiting()) this.#awaitService();
        yield chunk;
        if (isWaiting()) this.#awaitCaller(idleMs);
      }
      if (isWaiting()) this.#awaitService();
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

  #report(outcome: Outcome): void {
    const { instance, permit } = this.#options.turn;
    if (!this.#isReported) instance.breaker.report(permit, outcome);
    this.#isReported = true;
  }

  #fail(code: Refusal["code"], what: string): void {
    if (this.#isOver) return;
    this.#report("failure");
    this.#end("failed", { code, message: `The service ${this.#options.settings.name} ${what}.` });
  }

  #end(outcome: Result["outcome"], refusal?: Refusal): void {
    if (this.#isOver) return;
    const { exchange, turn, parts } = this.#options;
    this.#isOver = true;
    this.#stopTimer();
    this.#report("cancelled");
    turn.instance.inFlight -= 1;
    exchange.onGone = undefined;
    this.#controller?.abort(GIVEN_UP);
    const tookMs = this.#status === 0 ? parts.clock.monotonicMs() - this.#beganMs : this.#tookMs;
    this.#resolve({ outcome, status: this.#status, tookMs, refusal });
  }
}
