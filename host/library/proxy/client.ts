/** A program's own requests to a service, through the same policies as a proxy's callers. */
import { PassThrough } from "node:stream";
import { TardigradeError } from "../../../protocols/error.ts";
import { type Answer, exchangeOf } from "./exchange.ts";
import { forward } from "./forward.ts";
import { type Headers, requestHeaders } from "./headers.ts";
import type { Service } from "./service.ts";
import type { ProxyParts } from "./settings.ts";

/** The Fetch standard allows them no body. */
const EMPTY = new Set([204, 205, 304]);

class FetchAnswer extends PassThrough implements Answer {
  readonly begun: PromiseWithResolvers<Response> = Promise.withResolvers();
  headersSent = false;

  writeHead(status: number, statusText: string, given: Headers): void {
    const headers = Object.entries(given).flatMap(([name, values]) =>
      [values].flat().map((value): [string, string] => [name, value]),
    );
    const body = EMPTY.has(status) ? null : this.#body();
    this.begun.resolve(new Response(body, { status, statusText, headers }));
    this.headersSent = true;
    if (body === null) this.resume();
  }

  flushHeaders(): void {}

  /** Node's `Readable.toWeb` throws an uncaught error when it is cancelled before its first read. */
  #body(): ReadableStream<Uint8Array> {
    const chunks = this[Symbol.asyncIterator]();
    return new ReadableStream<Uint8Array>(
      {
        pull: async (controller) => {
          const { done, value } = await chunks.next();
          if (done) controller.close();
          else controller.enqueue(value);
        },
        cancel: () => void this.destroy(),
      },
      new ByteLengthQueuingStrategy({ highWaterMark: this.readableHighWaterMark }),
    );
  }
}

/** Rejects with ARGUMENT, the signal's reason, and the codes of a proxy's refusals. */
export async function fetchFrom(
  parts: ProxyParts,
  service: Service,
  path: string,
  init: RequestInit = {},
): Promise<Response> {
  if (!path.startsWith("/"))
    throw new TardigradeError(
      "ARGUMENT",
      `A path must begin with a slash, but "${path.slice(0, 60)}" does not.`,
    );
  service.hold();
  const answer = new FetchAnswer();
  const abort = (): void => void answer.destroy(init.signal?.reason);
  answer
    .on("error", answer.begun.reject)
    .once("close", () => init.signal?.removeEventListener("abort", abort));
  const send = async (): Promise<void> => {
    const request = new Request(`http://service${path}`, init);
    const body = request.body && Buffer.from(await request.arrayBuffer());
    init.signal?.throwIfAborted();
    init.signal?.addEventListener("abort", abort);
    // The length is counted from the body itself.
    request.headers.delete("content-length");
    const { pathname, search } = new URL(request.url);
    const exchange = exchangeOf(answer, {
      method: request.method,
      path: pathname + search,
      prefix: "",
      body,
      headers: requestHeaders(Object.fromEntries(request.headers)),
      socket: undefined,
      trace: undefined,
    });
    const refusal = await forward(parts, service, exchange);
    if (refusal !== undefined) throw new TardigradeError(refusal.code, refusal.message);
  };
  send()
    .catch((error: Error) => answer.destroy(error))
    .finally(() => service.release());
  return answer.begun.promise;
}
