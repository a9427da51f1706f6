/**
 * Events of the gateway as server-sent events (WHATWG HTML, section 9.2). An event's id is its log offset, so
 * a client that lost its connection says Last-Event-ID and goes on with the record after it.
 *
 * One record may cause several events of one offset. Only the last of them carries the id: a connection cut
 * between them resumes before that record and tells it again; one cut after them resumes behind it. So
 * nothing is missed, and what is told twice is told twice only after a cut in that spot. Events that come in
 * one go are written in one go, which is also how the run of one offset is seen.
 *
 * A client that reads slower than things happen is not waited for: at QUEUE_BYTES_MAX waiting in its socket
 * it is told why and closed. It comes back with Last-Event-ID and has lost nothing that the log still holds.
 */

import type { ServerResponse } from "node:http";
import { TardigradeError } from "../../protocols/error.ts";
import type { Clock, Dispose, Logger, Meter } from "../io/seams.ts";
import type { GatewayEvent, GatewayService } from "../model/service/service.ts";
import { CompressedStream } from "./compression.ts";
import type { EventFilter } from "./limited-events.ts";

export const CLIENTS_MAX = 64;
export const QUEUE_BYTES_MAX = 1024 * 1024;
/** A compressed stream is closed too when this much text waits for its compression. */
const UNCOMPRESSED_CHARS_MAX = 4 * QUEUE_BYTES_MAX;
/** Events between two writes; replay may tell many in one go. */
export const QUEUE_EVENTS_MAX = 10_000;
/** Below the 30 to 60 seconds after which proxies drop an idle connection. */
export const HEARTBEAT_MS = 15_000;
/** Time between checks whether a listener still may listen. */
export const LOOK_MS = 1500;
/** How long a browser waits before it connects again. */
const RETRY_MS = 2000;
/** Given to a closed client to read the reason. */
const LINGER_MS = 1000;

export type CloseReason = "client" | "slow" | "shutdown" | "revoked" | "error";

export interface EventStreams {
  /** Answers a request with the stream. Throws QUEUE_FULL when there are CLIENTS_MAX. */
  open(response: ServerResponse, options: StreamOptions): void;
  readonly clients: number;
  /** Ends all of them. */
  close(): void;
}

export interface StreamOptions {
  readonly from?: number;
  /** Asked every LOOK_MS: the stream of a revoked token or an ended log-in ends. */
  readonly isAllowed?: () => boolean;
  readonly filter?: EventFilter;
  readonly isCompressed?: boolean;
}

interface EventStreamOptions {
  readonly service: Pick<GatewayService, "events">;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly logger: Logger;
}

export function eventStreams(options: EventStreamOptions): EventStreams {
  const open = new Set<EventStream>();
  const updateGauge = (): void => options.meter.gauge("sse_clients", open.size);
  return {
    open: (response, { from, filter = (event) => event, isAllowed = () => true, isCompressed = false }) => {
      if (open.size >= CLIENTS_MAX) {
        throw new TardigradeError(
          "QUEUE_FULL",
          `The event stream has reached its limit of ${CLIENTS_MAX} clients; try again later.`,
        );
      }
      const stream = new EventStream({ ...options, isAllowed }, response, (reason) => {
        open.delete(stream);
        options.meter.count("sse_closed", { reason });
        updateGauge();
      });
      open.add(stream);
      updateGauge();
      stream.start(from, filter, isCompressed);
    },
    get clients() {
      return open.size;
    },
    close: () => {
      for (const stream of open) stream.end("shutdown", "SHUTDOWN", "The gateway is stopping.");
    },
  };
}

class EventStream {
  readonly #options: EventStreamOptions & { readonly isAllowed: () => boolean };
  readonly #response: ServerResponse;
  readonly #onEnd: (reason: CloseReason) => void;
  #compressed: CompressedStream | undefined;
  #pending: GatewayEvent[] = [];
  #flushing = false;
  #ended = false;
  /** Highest id written; ids never go back. */
  #lastId = -1;
  #unsubscribe: Dispose = () => undefined;
  #stopHeartbeat: Dispose = () => undefined;
  #stopLooking: Dispose = () => undefined;

  constructor(
    options: EventStreamOptions & { readonly isAllowed: () => boolean },
    response: ServerResponse,
    onEnd: (reason: CloseReason) => void,
  ) {
    this.#options = options;
    this.#response = response;
    this.#onEnd = onEnd;
  }

  start(from: number | undefined, filter: EventFilter, isCompressed: boolean): void {
    const response = this.#response;
    if (isCompressed) this.#compressed = new CompressedStream(response);
    response.on("close", () => this.#finish("client"));
    response.on("error", () => this.#finish("client"));
    response.writeHead(200, {
      "content-type": "text/event-stream; charset=utf-8",
      "cache-control": "no-store",
      "x-accel-buffering": "no",
      // Nothing follows a stream, and a client that was closed should see that it was.
      connection: "close",
      "x-content-type-options": "nosniff",
    });
    this.#body.write(`retry: ${RETRY_MS}\n\n`);
    this.#armHeartbeat();
    this.#look();
    try {
      const unsubscribe = this.#options.service.events(
        (event) => this.#take(filter(event)),
        from === undefined ? {} : { from },
      );
      if (this.#ended) unsubscribe();
      else this.#unsubscribe = unsubscribe;
    } catch (error) {
      this.#options.logger.error("the event stream could not be started", { error });
      this.end("error", "INTERNAL", "The event stream could not be started.");
    }
  }

  /** Says why, then closes. */
  end(reason: CloseReason, code: string, message: string): void {
    if (this.#ended) return;
    const response = this.#response;
    this.#finish(reason);
    this.#body.end(`event: closed\ndata: ${JSON.stringify({ error: { code, message } })}\n\n`);
    const { clock } = this.#options;
    const stop = clock.alarm(LINGER_MS, () => response.destroy(), { background: true });
    response.on("close", stop);
  }

  #take(event: GatewayEvent | undefined): void {
    if (this.#ended || event === undefined) return;
    this.#pending.push(event);
    if (this.#pending.length > QUEUE_EVENTS_MAX) return this.#tooSlow();
    if (this.#flushing) return;
    this.#flushing = true;
    queueMicrotask(() => {
      this.#flushing = false;
      this.#flush();
    });
  }

  #flush(): void {
    const events = this.#pending;
    if (this.#ended || events.length === 0) return;
    this.#pending = [];
    let text = "";
    for (let at = 0; at < events.length; at += 1) {
      const event = events[at] as GatewayEvent;
      const endsRecord = events[at + 1]?.offset !== event.offset;
      if (endsRecord && event.offset > this.#lastId) {
        this.#lastId = event.offset;
        text += `id: ${event.offset}\n`;
      }
      // JSON has no raw line feed, so one data line holds it.
      text += `event: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`;
    }
    this.#options.meter.count("sse_events", undefined, events.length);
    this.#body.write(text);
    const isBehind = (this.#compressed?.waitingChars ?? 0) > UNCOMPRESSED_CHARS_MAX;
    if (isBehind || this.#response.writableLength > QUEUE_BYTES_MAX) this.#tooSlow();
  }

  get #body(): Pick<CompressedStream, "write" | "end"> {
    return this.#compressed ?? this.#response;
  }

  #tooSlow(): void {
    this.#options.logger.warn("an event stream client read too slowly and was disconnected", {
      code: "QUEUE_FULL",
    });
    this.end("slow", "QUEUE_FULL", "This client reads events too slowly; reconnect with Last-Event-ID.");
  }

  #armHeartbeat(): void {
    this.#stopHeartbeat = this.#options.clock.alarm(
      HEARTBEAT_MS,
      () => {
        this.#body.write(": heartbeat\n\n");
        this.#armHeartbeat();
      },
      { background: true },
    );
  }

  #look(): void {
    if (!this.#options.isAllowed())
      return this.end("revoked", "UNAUTHORIZED", "The token or log-in has expired or was revoked.");
    this.#stopLooking = this.#options.clock.alarm(LOOK_MS, () => this.#look(), { background: true });
  }

  #finish(reason: CloseReason): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#pending = [];
    this.#unsubscribe();
    this.#stopHeartbeat();
    this.#stopLooking();
    this.#onEnd(reason);
  }
}
