/** The responses that wait for the uplink. One that is too large for a publish goes in parts. */
import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Clock, LiveMessage } from "../../../../io/seams.ts";
import { errorResponse, type Response } from "../../bridge/responses.ts";
import { bytesOf, type IncomingRequest, type Publish } from "../format.ts";

/** A response that would exceed this is replaced by an error. If twice as much waits, it is dropped. */
const QUEUED_BYTES_MAX = 8 * 1024 * 1024;
/** By then its caller has given up. */
const AGE_MS_MAX = 180_000;
const PART_FRAME_BYTES = 100;
const PART_CHARS_MIN = 64;

export interface ResponseQueueOptions {
  readonly clock: Clock;
  readonly hasOneResponse: boolean;
  readonly payloadBytesMax: () => number;
  /** Reports whether the broker accepts responses. */
  readonly onOutcome: (topic: string, refusal: string | undefined) => void;
}

export class ResponseQueue {
  readonly #options: ResponseQueueOptions;
  readonly #waiting: (Publish & { readonly untilMs: number })[] = [];
  #bytes = 0;

  constructor(options: ResponseQueueOptions) {
    this.#options = options;
  }

  add(request: IncomingRequest, response: Response): void {
    const { clock, hasOneResponse, payloadBytesMax } = this.#options;
    if ((hasOneResponse && response.status === "progress") || this.#bytes > 2 * QUEUED_BYTES_MAX) return;
    const json = JSON.stringify(response);
    const bytesMax = hasOneResponse
      ? payloadBytesMax()
      : Math.max(QUEUED_BYTES_MAX - this.#bytes, payloadBytesMax());
    if (response.status === "ok" && bytesOf(json) > bytesMax) {
      const message = `The request was carried out, but its response has ${bytesOf(json)} bytes, and the uplink can take ${bytesMax}.`;
      return this.add(
        request,
        errorResponse(response.transaction, new TardigradeError("PAYLOAD_OVERSIZE", message)),
      );
    }
    const topic = request.responseTopic(response.status === "error");
    const texts = hasOneResponse ? [json] : partsOf(json, response.transaction, payloadBytesMax());
    const publishes = texts.map((text) => ({
      topic,
      payload: new TextEncoder().encode(text),
      untilMs: clock.monotonicMs() + AGE_MS_MAX,
    }));
    for (const publish of publishes) {
      this.#bytes += publish.payload.length;
      // A ticket would expire behind a long list.
      if (response.ticket === undefined) this.#waiting.push(publish);
      else this.#waiting.unshift(publish);
    }
  }

  next(): LiveMessage | undefined {
    const { clock, onOutcome } = this.#options;
    for (;;) {
      const publish = this.#waiting.shift();
      if (publish === undefined) return undefined;
      this.#bytes -= publish.payload.length;
      if (publish.untilMs < clock.monotonicMs()) continue;
      const done: LiveMessage["done"] = (outcome) => {
        if (outcome !== "again")
          return onOutcome(publish.topic, outcome === "accepted" ? undefined : outcome.refused);
        this.#bytes += publish.payload.length;
        this.#waiting.unshift(publish);
      };
      return { ...publish, done };
    }
  }
}

function partsOf(json: string, transaction: unknown, bytesMax: number): readonly string[] {
  if (bytesOf(json) <= bytesMax) return [json];
  // Inside a JSON string, a character of JSON takes at most three bytes.
  const chars = Math.floor((bytesMax - PART_FRAME_BYTES - bytesOf(JSON.stringify(transaction ?? 0))) / 3);
  if (chars < PART_CHARS_MIN) return [json];
  const texts: string[] = [];
  for (let from = 0, to = 0; from < json.length; from = to) {
    to = from + chars - (json.slice(from, from + chars).isWellFormed() ? 0 : 1);
    texts.push(json.slice(from, to));
  }
  return texts.map((text, index) =>
    JSON.stringify({ status: "part", transaction, index, of: texts.length, text }),
  );
}
