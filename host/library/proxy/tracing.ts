/**
 * A span for each request, and below it one for each attempt at a service. A caller's W3C trace goes on, with
 * its choice to sample; of the rest a share is sampled, and what was slow or failed is kept too.
 */
import type { ServerResponse } from "node:http";
import type { FastifyRequest } from "fastify";
import { parseTraceparent } from "../../../protocols/trace.ts";
import { createRateSampler, createRatioSampler, type Sampler } from "../../core/samplers.ts";
import type { Refusal } from "./refusal.ts";
import type { ProxyParts } from "./settings.ts";

export interface HttpSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentId: string | undefined;
  readonly kind: "server" | "client";
  readonly name: string;
  readonly startMs: number;
  readonly durationMs: number;
  readonly error: string | undefined;
  /** By OpenTelemetry's conventions for HTTP. */
  readonly attributes: Readonly<Record<string, string | number | undefined>>;
}

export interface ProxyTracingOptions {
  readonly ratio: number;
  readonly slowMs: number;
  readonly onSpan: (span: HttpSpan) => void;
}

export interface AttemptSpan {
  /** For the service. */
  readonly traceparent: string;
  end(result: { readonly status: number; readonly refusal: Refusal | undefined }): void;
}

/** Traces a second that are kept for being slow or failed: an outage must not flood the receiver. */
const ODD_PER_SECOND = 2;
const PATH_CHARS_MAX = 256;

type Seams = Pick<ProxyParts, "core" | "clock" | "random"> & { readonly clock: { wallMs(): number } };

export class ProxyTracer {
  readonly #seams: Seams;
  readonly #options: ProxyTracingOptions;
  readonly #share: Sampler;
  readonly #odd: Sampler;

  constructor(seams: Seams, options: ProxyTracingOptions) {
    this.#seams = seams;
    this.#options = options;
    this.#share = createRatioSampler(seams.core, options);
    this.#odd = createRateSampler(seams.core, seams.clock, { limit: ODD_PER_SECOND });
  }

  begin(request: FastifyRequest): RequestTrace {
    const {
      traceId = idOf(this.#seams) + idOf(this.#seams),
      parentId,
      isSampled = this.#share.sampleTrace(traceId),
    } = parseTraceparent(request.headers.traceparent) ?? {};
    return new RequestTrace(this.#seams, { request, traceId, parentId, isSampled }, (spans) => {
      const isOdd = spans.some(({ error, durationMs }) => error || durationMs > this.#options.slowMs);
      if (isSampled || (isOdd && this.#odd.sampleTrace(traceId))) spans.forEach(this.#options.onSpan);
    });
  }
}

interface Begun {
  readonly request: FastifyRequest;
  readonly traceId: string;
  readonly parentId: string | undefined;
  readonly isSampled: boolean;
}

type Ending = Pick<HttpSpan, "kind" | "name" | "parentId" | "attributes"> & Parameters<AttemptSpan["end"]>[0];

export class RequestTrace {
  /** Path of the route that took it. */
  route: string | undefined;
  readonly #seams: Seams;
  readonly #begun: Begun;
  readonly #onEnd: (spans: readonly HttpSpan[]) => void;
  readonly #spans: HttpSpan[] = [];
  readonly #own: { readonly spanId: string; end(ending: Ending): void };

  constructor(seams: Seams, begun: Begun, onEnd: (spans: readonly HttpSpan[]) => void) {
    this.#seams = seams;
    this.#begun = begun;
    this.#onEnd = onEnd;
    this.#own = this.#open();
  }

  attempt(service: string, url: string): AttemptSpan {
    const { traceId, isSampled, request } = this.#begun;
    const { spanId, end } = this.#open();
    const attributes = { "peer.service": service, "url.full": url };
    const name = `${request.method} ${service}`;
    return {
      traceparent: `00-${traceId}-${spanId}-${isSampled ? "01" : "00"}`,
      end: ({ status, refusal }) =>
        end({ kind: "client", name, parentId: this.#own.spanId, attributes, status, refusal }),
    };
  }

  end({ headersSent, statusCode }: ServerResponse, refusal: Refusal | undefined): void {
    const { request, parentId } = this.#begun;
    // A query may hold a password.
    const [path = ""] = request.url.split("?", 1);
    const attributes = { "http.route": this.route, "url.path": path.slice(0, PATH_CHARS_MAX) };
    const name = `${request.method} ${this.route ?? ""}`.trim();
    const status = headersSent ? statusCode : 0;
    // What a caller did wrong is no error of the proxy's.
    const own = status >= 400 && status < 500 ? undefined : refusal;
    this.#own.end({ kind: "server", name, parentId, attributes, status, refusal: own });
    this.#onEnd(this.#spans);
  }

  #open(): { readonly spanId: string; end(ending: Ending): void } {
    const { clock } = this.#seams;
    const { traceId, request } = this.#begun;
    const [spanId, startMs, beganMs] = [idOf(this.#seams), clock.wallMs(), clock.monotonicMs()];
    const end = ({ kind, name, parentId, attributes, status, refusal }: Ending): void => {
      this.#spans.push({
        traceId,
        spanId,
        parentId,
        kind,
        name,
        startMs,
        durationMs: clock.monotonicMs() - beganMs,
        error: refusal?.message ?? (status >= 500 ? `answered ${status}` : undefined),
        attributes: {
          "http.request.method": request.method,
          "http.response.status_code": status || undefined,
          ...attributes,
        },
      });
    };
    return { spanId, end };
  }
}

const BYTES_IN_HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Sixteen digits. By a table, since toString(16) of a large number is slow. */
function idOf({ random }: Seams): string {
  let id = "";
  for (const word of [random.u32(), random.u32()])
    for (let shift = 0; shift < 32; shift += 8) id += BYTES_IN_HEX[(word >>> shift) & 255];
  return id;
}
