/**
 * A request and its reply as JSON, by POST over connections that are kept.
 *
 * A POST costs more than a synced write. So where a server says `Accept-Post: application/x-ndjson`, the
 * requests of one turn go as the lines of one; each reply comes as a line [place, status, body] when it is
 * ready, and a slow one holds up no other.
 */
import { createHash, timingSafeEqual } from "node:crypto";
import type { IncomingMessage, RequestListener } from "node:http";
import { isTardigradeError, messageOf, TardigradeError } from "../../../protocols/error.ts";
import { noContext, within } from "../../core/policy/context.ts";
import { post, readText } from "./request.ts";

const LINES = "application/x-ndjson";
const TRACE_HEADERS = ["traceparent", "tracestate"];
const HEADER_VALUE = /^[ -~]{1,512}$/;
const LINES_MAX = 64;
const BODY_CHARS_MAX = LINES_MAX * 131_072;
/** Ends connections whose callers have given up. */
const IDLE_MS = 300_000;

export interface HttpOptions {
  /**
   * A bearer token that clients send and the server requires. Without one, the server answers only localhost.
   */
  readonly token?: string;
}

type Asked = PromiseWithResolvers<unknown> & {
  readonly json: string;
  readonly trace: Readonly<Record<string, string>>;
};
type Answer = readonly [status: number, body: unknown];

export function jsonClient({ token }: HttpOptions): (url: string, body: unknown) => Promise<unknown> {
  const takesLines = new Set<string>();
  const gathering = new Map<string, Asked[]>();
  const exchange = async (url: string, all: readonly Asked[]): Promise<void> => {
    const headers = {
      ...(all.length === 1 && all[0]?.trace),
      "content-type": all.length > 1 ? LINES : "application/json",
      ...(token && { authorization: `Bearer ${token}` }),
    };
    const response = await post(new URL(url), all.map(({ json }) => json).join("\n"), {
      headers,
      idleMs: IDLE_MS,
    });
    if (response.headers["accept-post"]?.includes(LINES)) takesLines.add(url);
    else takesLines.delete(url);
    if (response.statusCode !== 200) throw refusal([response.statusCode ?? 0, await read(response)]);
    if (all.length === 1) return all[0]?.resolve(JSON.parse(await read(response)));
    await read(response, (line) => {
      const [place, status, body] = JSON.parse(line);
      if (status === 200) all[place]?.resolve(body);
      else all[place]?.reject(refusal([status, body]));
    });
  };
  const send = (url: string, all: readonly Asked[]): void => {
    if (gathering.get(url) === all) gathering.delete(url);
    // A POST with several requests belongs to none of their callers.
    within(all.length > 1 ? noContext() : undefined, exchange, url, all).catch((error: unknown) =>
      all.map(({ reject }) => reject(error)),
    );
  };
  return async (url, body) => {
    if (!/^https?:\/\//.test(url))
      throw new TardigradeError("ARGUMENT", `"${url}" is not an http:// or https:// URL.`);
    const all = gathering.get(url) ?? [];
    const asked = {
      ...Promise.withResolvers<unknown>(),
      json: JSON.stringify(body),
      trace: traceHeadersOf(body),
    };
    if (all.push(asked) === 1) setImmediate(send, url, all);
    if (takesLines.has(url) && all.length < LINES_MAX) gathering.set(url, all);
    else gathering.delete(url);
    return asked.promise;
  };
}

export function jsonListener(
  answer: (body: unknown) => Promise<unknown>,
  options: HttpOptions,
): RequestListener {
  const isAllowed = guardOf(options);
  const answerTo = async (json: string): Promise<Answer> => {
    try {
      return [200, await answer(JSON.parse(json))];
    } catch (error) {
      const isWrong =
        error instanceof SyntaxError || (isTardigradeError(error) && error.code === "REQUEST_INVALID");
      return [isWrong ? 400 : 503, messageOf(error)];
    }
  };
  return (request, response) => {
    const begin = (status: number, type: string): unknown =>
      response.writeHead(status, { "content-type": type, "accept-post": `application/json, ${LINES}` });
    const end = ([status, body]: Answer): void => {
      begin(status, "application/json");
      response.end(JSON.stringify(body));
    };
    const serve = async (): Promise<void> => {
      if (!isAllowed(request))
        return end([401, "The token is missing or wrong. Use the same token on both sides."]);
      // Express and its like may have read it already.
      const text = request.readableEnded ? JSON.stringify(Object(request).body) : await read(request);
      if (request.headers["content-type"] !== LINES) return end(await answerTo(text));
      const lines = text.split("\n", LINES_MAX + 1);
      if (lines.length > LINES_MAX) return end([413, `One POST can contain at most ${LINES_MAX} requests.`]);
      begin(200, LINES);
      await Promise.all(
        lines.map(async (line, place) =>
          response.write(`${JSON.stringify([place, ...(await answerTo(line))])}\n`),
        ),
      );
      response.end();
    };
    serve().catch(() => response.destroy());
  };
}

/** Repeats a request's trace context as headers, for a server that looks only there (W3C Trace Context). */
function traceHeadersOf(body: unknown): Readonly<Record<string, string>> {
  const { trace } = Object(body);
  return Object.fromEntries(
    TRACE_HEADERS.flatMap((name) => (HEADER_VALUE.test(trace?.[name] ?? "") ? [[name, trace[name]]] : [])),
  );
}

function guardOf({ token }: HttpOptions): (request: IncomingMessage) => boolean {
  // A browser names an origin, and no service does.
  if (token === undefined)
    return ({ headers, socket }) =>
      headers.origin === undefined && /^(::1$|(::ffff:)?127\.)/.test(socket.remoteAddress ?? "");
  const digest = (text = ""): Buffer => createHash("sha256").update(text).digest();
  const wanted = digest(`Bearer ${token}`);
  return ({ headers }) => timingSafeEqual(digest(headers.authorization), wanted);
}

function refusal([status, body]: Answer): Error {
  return new Error(`${status} ${String(body).slice(0, 500)}`);
}

function read(message: IncomingMessage, onLine?: (line: string) => void): Promise<string> {
  return readText(message, BODY_CHARS_MAX, onLine);
}
