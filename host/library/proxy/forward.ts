/** A request through a service's policies: rate limit, bulkhead, then attempts within the retry budget. */
import type { IncomingMessage } from "node:http";
import { growingDelayMs } from "../../core/policy/growing-delay.ts";
import { timersOf } from "../../core/policy/timers.ts";
import { attempt, isUnavailable, type Result } from "./attempt.ts";
import { type Exchange, isIdempotent, isRepeatable } from "./exchange.ts";
import type { Headers } from "./headers.ts";
import type { Instance } from "./instance.ts";
import { ANSWER, REQUESTS, RETRIES } from "./metrics.ts";
import type { Refusal } from "./refusal.ts";
import type { Service } from "./service.ts";
import type { ProxyParts } from "./settings.ts";

/** Bodies up to it are held, so that they can be sent again. */
export const HELD_BYTES_MAX = 64 * 1024;
/** The longest wait before the same instance is asked again. It doubles until the attempts run out. */
const BACKOFF_MS = { first: 50, most: Number.POSITIVE_INFINITY };

export interface ForwardOptions {
  /** Hears how each attempt fared. The first one's time includes its wait in the queue. */
  readonly onResult?: (isFailure: boolean, tookMs: number) => void;
  /** Hears of a request that found no instance to ask. */
  readonly onLeftAlone?: () => void;
  /** One attempt and no queue, since another service can step in: for a canary and a mirror. */
  readonly isOptional?: boolean;
  /** In place of the service's. */
  readonly attempts?: number;
}

/** Returns undefined if the caller went away before the body was complete. */
export function heldBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | Refusal | undefined> {
  // The caller may have left while its password was checked.
  if (request.destroyed) return Promise.resolve(undefined);
  const chunks: Buffer[] = [];
  let bytes = 0;
  return new Promise((resolve) => {
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= bytesMax) return void chunks.push(chunk);
      const message = `A body without a Content-Length may have ${bytesMax / 1024} KB here. State its length, or raise the route's bufferKb.`;
      resolve({ code: "PAYLOAD_OVERSIZE", message });
    });
    request.once("end", () => resolve(Buffer.concat(chunks)));
    request.once("close", () => resolve(undefined));
  });
}

/** What to tell the caller; undefined when it has the service's answer, or is gone. */
export async function forward(
  parts: ProxyParts,
  service: Service,
  exchange: Exchange,
  options: ForwardOptions = {},
): Promise<Refusal | undefined> {
  const { bulkhead, rate, settings } = service;
  if (rate !== undefined && rate.tryAcquire() !== 0)
    return {
      code: "RATE_LIMITED",
      message: `The service ${settings.name} has reached its rate limit; try again.`,
    };
  if (bulkhead.tryAcquire() === 0)
    return admitted(parts, service, exchange, { ...options, waitedMs: 0, leave: () => bulkhead.release() });
  const full: Refusal = {
    code: "BULKHEAD_FULL",
    message: `The service ${settings.name} is busy; try again.`,
  };
  if (options.isOptional || bulkhead.state.queued >= settings.queue) return full;
  const waiting = new AbortController();
  exchange.onGone = () => waiting.abort();
  const queuedMs = parts.clock.monotonicMs();
  return new Promise((resolve) => {
    const enter = (): Promise<void> =>
      new Promise((leave) => {
        const waitedMs = parts.clock.monotonicMs() - queuedMs;
        resolve(admitted(parts, service, exchange, { ...options, waitedMs, leave }));
      });
    bulkhead
      .execute(enter, { signal: waiting.signal })
      .catch(() => resolve(exchange.isGone ? undefined : full));
  });
}

interface Admission extends ForwardOptions {
  readonly waitedMs: number;
  /** Gives the request's place in the bulkhead back. */
  readonly leave: () => void;
}

/** A response that stays open moves from the bulkhead to the service's streams, so that it starves nobody. */
async function admitted(
  parts: ProxyParts,
  service: Service,
  exchange: Exchange,
  options: Admission,
): Promise<Refusal | undefined> {
  let isStream = false;
  const onStream = (): boolean => {
    if (isStream || service.streamsMax === 0) return true;
    if (service.streams >= service.streamsMax) return false;
    isStream = true;
    service.streams += 1;
    options.leave();
    return true;
  };
  try {
    return await attempts(parts, service, exchange, options, onStream);
  } finally {
    if (isStream) service.streams -= 1;
    else options.leave();
  }
}

async function attempts(
  parts: ProxyParts,
  service: Service,
  exchange: Exchange,
  options: Admission,
  onStream: () => boolean,
): Promise<Refusal | undefined> {
  const {
    onResult,
    isOptional = false,
    attempts: attemptsMax = service.settings.attempts,
    waitedMs,
  } = options;
  const { settings, budget } = service;
  const timers = timersOf(parts.core, parts.clock);
  const tried: Instance[] = [];
  let attemptsLeft = attemptsMax;
  const hasUntried = (): boolean =>
    service.instances.some(
      (one) => !tried.includes(one) && (one.health.pause === undefined || one.health.pause === "refused"),
    );
  const hasServingPeer = (): boolean =>
    service.instances.some((one) => !tried.includes(one) && one.health.pause === undefined);
  // What never reached a service is no load on it, so going on to another instance costs no budget.
  const mayRetry = (): boolean =>
    !isOptional &&
    attemptsLeft > 0 &&
    isRepeatable(exchange) &&
    ((!exchange.isSent && hasUntried()) || budget.tryRetry());
  let isRetried = false;
  const isDropped = (status: number, headers: Headers): boolean => {
    if (isOptional) return isRepeatable(exchange);
    // A 500 may be the fault of the request itself, so only one other instance is asked.
    const mayPass = isUnavailable(status)
      ? headers["retry-after"] === undefined || hasUntried()
      : status === 500 && tried.length === 1 && hasServingPeer();
    isRetried = mayPass && mayRetry();
    return isRetried;
  };
  let refusal: Refusal | undefined;
  const path = `${exchange.method} ${exchange.path.split("?", 1)[0]}`;
  const mayBeRetried = !isOptional && attemptsMax > 1;
  budget.call();
  while (!exchange.isGone) {
    const canFail = attemptsLeft > 1 && isIdempotent(exchange);
    const turn = service.take({ path, tried, isRepeatable: canFail, isOptional });
    if (turn === undefined) {
      if (tried.length === 0) options.onLeftAlone?.();
      return refusal ?? noInstance(service);
    }
    if (tried.length > 0) parts.meter.count(RETRIES, { service: settings.name });
    const isRepeat = tried.includes(turn.instance);
    tried.push(turn.instance);
    attemptsLeft -= 1;
    isRetried = false;
    const span = exchange.trace?.attempt(settings.name, turn.instance.url);
    const traceparent = span?.traceparent;
    const result = await attempt({
      parts,
      timers,
      settings,
      turn,
      exchange,
      traceparent,
      isDropped,
      mayBeRetried,
      isRepeat,
      onStream,
    });
    span?.end(result);
    record(parts, settings.name, result);
    // A request that has not left uses up no attempt while there is another instance or connection to try.
    const isUnsent = result.isRefused ? hasUntried() : result.isStale && !exchange.isSent;
    const isPassedOn = isUnsent && !isOptional;
    if (isPassedOn) attemptsLeft += 1;
    // A connection that the service had closed is no sign of overload, so the retry costs no budget.
    if ((isPassedOn || (result.isStale && mayBeRetried)) && attemptsLeft > 0 && isRepeatable(exchange)) {
      refusal = result.refusal;
      continue;
    }
    // A request that its caller gave up counts by its time: a canary that hangs may never reach its time-out.
    onResult?.(result.outcome === "failed", result.tookMs + (tried.length === 1 ? waitedMs : 0));
    refusal = result.refusal;
    if (refusal === undefined || !(isRetried || mayRetry())) return refusal;
    if (hasUntried()) continue;
    const waitMs =
      growingDelayMs(BACKOFF_MS, attemptsMax - attemptsLeft - 1) * (parts.random.u32() / 2 ** 32);
    await new Promise<void>((resolve) => timers.start(waitMs, resolve));
  }
  return undefined;
}

function record({ meter }: ProxyParts, service: string, { outcome, tookMs }: Result): void {
  meter.count(REQUESTS, { service, outcome });
  if (outcome === "answered") meter.duration(ANSWER, tookMs, { service });
}

function noInstance({ settings, instances }: Service): Refusal {
  const why =
    instances.length === 0
      ? "has no urls, and no node announces it"
      : "keeps failing, so the proxy has paused requests to it";
  return { code: "BREAKER_OPEN", message: `The service ${settings.name} ${why}; try again.` };
}
