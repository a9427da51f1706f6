/**
 * Compresses large responses with gzip, which every client takes, also without TLS. The work runs on Node.js's pool
 * of threads.
 *
 * The size of a compressed response can betray a secret to somebody who can put text beside it (the BREACH attack).
 * So nothing is compressed that may hold a secret: the response to a change, which may be a new token, and whatever
 * only an admin may read. Neither is the response to a request that another site's page has made.
 */
import type { IncomingHttpHeaders, ServerResponse } from "node:http";
import { promisify } from "node:util";
import { constants, createGzip, gzip } from "node:zlib";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

/** A smaller response takes only a few packets anyway. */
export const COMPRESSED_BYTES_MIN = 8192;
const TEXT_TYPE = /^(text\/|application\/json)/;
const OWN_SITE: readonly unknown[] = [undefined, "same-origin", "none"];

/** Streams pass unchanged, because their clients show each line when it comes. */
export function addCompression(app: FastifyInstance): void {
  // The log's syncs use the same pool, so only one response is compressed at a time. Each connection adds one at most.
  let last: Promise<unknown> = Promise.resolve();
  app.addHook("onSend", (request, reply, payload, done) => {
    const isLarge =
      (typeof payload === "string" || Buffer.isBuffer(payload)) && payload.length >= COMPRESSED_BYTES_MIN;
    if (!isLarge || !mayCompress(request, reply)) return done(null, payload);
    reply.header("vary", varyWithEncoding(reply.getHeader("vary")));
    if (!takesGzip(request.headers)) return done(null, payload);
    last = last
      .then(() => promisify(gzip)(payload))
      .then((bytes) => {
        reply.header("content-encoding", "gzip").removeHeader("content-length");
        done(null, bytes);
      })
      .catch(done);
  });
}

/** An ETag is a version for If-Match, and a second encoding would need another one. */
function mayCompress({ method, routeOptions }: FastifyRequest, reply: FastifyReply): boolean {
  return (
    method === "GET" &&
    routeOptions.config.role !== "admin" &&
    reply.statusCode === 200 &&
    !reply.hasHeader("etag") &&
    TEXT_TYPE.test(String(reply.getHeader("content-type")))
  );
}

export function takesGzip(headers: IncomingHttpHeaders): boolean {
  const accepted = /(?:^|,)\s*gzip\s*(?:;\s*q=([\d.]+)\s*)?(?:,|$)/i.exec(String(headers["accept-encoding"]));
  return accepted !== null && Number(accepted[1] ?? 1) > 0 && OWN_SITE.includes(headers["sec-fetch-site"]);
}

function varyWithEncoding(vary: unknown): string {
  return vary === undefined ? "accept-encoding" : `${vary}, accept-encoding`;
}

/** Compresses a response that is written piece by piece. The client can read each piece as soon as it arrives. */
export class CompressedStream {
  readonly #gzip = createGzip({ flush: constants.Z_SYNC_FLUSH });
  /** What is written while the thread is busy goes to it in one piece afterwards. */
  #waiting = "";
  #isBusy = false;

  /** The response must not have sent its headers yet. */
  constructor(response: ServerResponse) {
    response.setHeader("content-encoding", "gzip");
    response.setHeader("vary", varyWithEncoding(response.getHeader("vary")));
    this.#gzip.on("data", (bytes: Buffer) => response.write(bytes));
    this.#gzip.on("end", () => response.end());
    this.#gzip.on("error", () => response.destroy());
    response.on("close", () => this.#gzip.destroy());
  }

  /** The characters that the thread has not got yet. */
  get waitingChars(): number {
    return this.#waiting.length;
  }

  write(text: string): void {
    this.#waiting += text;
    if (this.#isBusy || this.#waiting === "") return;
    this.#isBusy = true;
    this.#gzip.write(this.#takeWaiting(), () => {
      this.#isBusy = false;
      this.write("");
    });
  }

  end(text: string): void {
    this.#gzip.end(this.#takeWaiting() + text);
  }

  #takeWaiting(): string {
    const text = this.#waiting;
    this.#waiting = "";
    return text;
  }
}
