/**
 * Reads one HTTP/1 response from bytes. It accepts what old devices send, such as lines that end with LF
 * alone. That is safe because the proxy builds its own response, and because a connection is not used
 * again after anything that leaves the end of a response in doubt (RFC 9112, 6.3).
 */
import type { Headers } from "./headers.ts";

/** The limit for the status line and headers together, and for the trailers. */
export const HEAD_BYTES_MAX = 64 * 1024;

const LF = 10;
const STATUS_LINE = /^HTTP\/(\d\.\d) +([1-9]\d\d)(?![0-9])[ \t]*(.*)/s;
const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/;
/** RFC 9110, 5.5 lets a recipient replace control characters with spaces. */
const CONTROL = /[^\t\x20-\x7e\x80-\xff]/g;
const OUTER_SPACES = /^[ \t]+|(?<![ \t])[ \t]+$/g;
const CHUNK_SIZE = /^0*([0-9a-f]{1,12})[ \t]*(?:;.*)?$/is;

export interface ResponseHead {
  readonly status: number;
  readonly reason: string;
  /** The names are in lower case. A repeated header has a list of values. */
  readonly headers: Headers;
}

export interface ResponseSink {
  /** Receives a response with a status of 1xx, except 101. */
  onInterim(head: ResponseHead): void;
  onHead(head: ResponseHead): void;
  onBody(chunk: Buffer): void;
}

/** Its message completes the sentence "The response could not be read, because". */
export class MalformedResponse extends Error {}

type State = "status" | "header" | "body" | "chunk-size" | "chunk" | "chunk-end" | "trailer" | "done";

export class ResponseParser {
  readonly #sink: ResponseSink;
  readonly #isHeadRequest: boolean;
  #mayLackHead: boolean;
  #state: State = "status";
  /** The start of a line whose end has not arrived. */
  #line = "";
  #lineBytes = 0;
  #bytesLeft = 0;
  #version = "";
  #status = 0;
  #reason = "";
  #fields: [name: string, value: string][] = [];
  /** Whether the connection can carry another request, once this response is done. */
  isPersistent = false;

  /** On a connection that was used before, bytes without a status line are left over from that use. */
  constructor(sink: ResponseSink, method: string, isNewConnection: boolean) {
    this.#sink = sink;
    this.#isHeadRequest = method === "HEAD";
    this.#mayLackHead = isNewConnection;
  }

  get isDone(): boolean {
    return this.#state === "done";
  }

  /** Whether the end of the connection is the proper end of the response. */
  get endsWithConnection(): boolean {
    return this.#state === "body" && this.#bytesLeft === Number.POSITIVE_INFINITY;
  }

  /** Returns how many of the bytes belong to the response. Throws MalformedResponse. */
  push(bytes: Buffer): number {
    let at = 0;
    while (at < bytes.length && this.#state !== "done") {
      if (this.#state === "body" || this.#state === "chunk") at = this.#readBody(bytes, at);
      else if (this.#mayLackHead && this.#lacksHead(bytes, at)) this.#beginWithoutHead();
      else at = this.#readLine(bytes, at);
    }
    return at;
  }

  #readBody(bytes: Buffer, at: number): number {
    const end = Math.min(bytes.length, at + this.#bytesLeft);
    this.#bytesLeft -= end - at;
    if (this.#bytesLeft === 0) this.#state = this.#state === "body" ? "done" : "chunk-end";
    this.#sink.onBody(bytes.subarray(at, end));
    return end;
  }

  #lacksHead(bytes: Buffer, at: number): boolean {
    const start = (this.#line + bytes.toString("latin1", at, at + 5)).slice(0, 5);
    return !"HTTP/".startsWith(start) && start[0] !== "\r" && start[0] !== "\n";
  }

  /** HTTP/0.9 has only a body. */
  #beginWithoutHead(): void {
    this.#state = this.#isHeadRequest ? "done" : "body";
    this.#bytesLeft = Number.POSITIVE_INFINITY;
    this.#sink.onHead({ status: 200, reason: "OK", headers: {} });
    if (this.#line !== "" && !this.isDone) this.#sink.onBody(Buffer.from(this.#line, "latin1"));
  }

  #readLine(bytes: Buffer, at: number): number {
    const found = bytes.indexOf(LF, at);
    const end = found < 0 ? bytes.length : found;
    this.#lineBytes += end - at + (found < 0 ? 0 : 1);
    if (this.#lineBytes > HEAD_BYTES_MAX)
      throw new MalformedResponse(`its headers are longer than ${HEAD_BYTES_MAX / 1024} KB`);
    const line = this.#line + bytes.toString("latin1", at, end);
    this.#line = found < 0 ? line : "";
    if (found < 0) return end;
    this.#takeLine(line.endsWith("\r") ? line.slice(0, line.endsWith("\r\r") ? -2 : -1) : line);
    return end + 1;
  }

  #takeLine(line: string): void {
    if (this.#state === "status") this.#takeStatus(line);
    else if (this.#state === "header") {
      if (line === "") this.#endHead();
      else this.#takeHeader(line);
    } else if (this.#state === "chunk-size") {
      const size = CHUNK_SIZE.exec(line)?.[1];
      if (size === undefined) throw new MalformedResponse("a chunk does not begin with its size");
      this.#bytesLeft = Number.parseInt(size, 16);
      this.#lineBytes = 0;
      this.#state = this.#bytesLeft === 0 ? "trailer" : "chunk";
    } else if (line === "") this.#state = this.#state === "trailer" ? "done" : "chunk-size";
    else if (this.#state === "chunk-end") throw new MalformedResponse("a chunk is longer than its size");
  }

  #takeStatus(line: string): void {
    if (line === "") return;
    const [, version, status, reason = ""] = STATUS_LINE.exec(line) ?? [];
    if (version === undefined) throw new MalformedResponse("it does not begin with a valid status line");
    this.#mayLackHead = false;
    this.#version = version;
    this.#status = Number(status);
    this.#reason = reason.replace(CONTROL, " ");
    this.#fields = [];
    this.#state = "header";
  }

  #takeHeader(line: string): void {
    const last = this.#fields.at(-1);
    // RFC 9112, 5.1 and 5.2: a proxy removes spaces before the colon, and joins folded lines.
    if (last !== undefined && (line[0] === " " || line[0] === "\t")) {
      last[1] = cleaned(`${last[1]} ${cleaned(line)}`);
      return;
    }
    const colon = line.indexOf(":");
    const name = (colon < 0 ? line : line.slice(0, colon)).replace(OUTER_SPACES, "").toLowerCase();
    this.#fields.push([name, colon < 0 ? "" : cleaned(line.slice(colon + 1))]);
  }

  #endHead(): void {
    const headers: Headers = {};
    for (const [name, value] of this.#fields) {
      if (!TOKEN.test(name) || name === "__proto__") continue;
      const before = Object.hasOwn(headers, name) ? headers[name] : undefined;
      if (Array.isArray(before)) before.push(value);
      else headers[name] = before === undefined ? value : [before, value];
    }
    const head = { status: this.#status, reason: this.#reason, headers };
    this.#lineBytes = 0;
    if (head.status < 200 && head.status !== 101) {
      this.#state = "status";
      this.#sink.onInterim(head);
      return;
    }
    const options = listOf(headers.connection);
    this.isPersistent =
      !options.includes("close") && (this.#version >= "1.1" || options.includes("keep-alive"));
    this.#state = this.#chooseFraming(head);
    this.#sink.onHead(head);
  }

  /** Applies RFC 9112, 6.3, and leaves at most one valid Content-Length in the headers. */
  #chooseFraming({ status, headers }: ResponseHead): State {
    const codings = listOf(headers["transfer-encoding"]).filter((coding) => coding !== "identity");
    const lengths = new Set(listOf(headers["content-length"]));
    const [length = ""] = lengths;
    const isValid = lengths.size === 1 && /^\d{1,15}$/.test(length);
    const mustLackLength = status === 101 || status === 204 || codings.length > 0;
    if (isValid && !mustLackLength) headers["content-length"] = length;
    else if (headers["content-length"] !== undefined) {
      delete headers["content-length"];
      // Some servers send a body after all.
      if (length !== "0" || codings.length > 0) this.isPersistent = false;
    }
    if (this.#isHeadRequest || status === 101 || status === 204 || status === 304) {
      // So do some old devices after a HEAD or with a 304, and it may arrive late.
      if (this.#isHeadRequest || codings.length > 0 || Number(length) > 0) this.isPersistent = false;
      return "done";
    }
    if (codings.length > 0) {
      if (codings.join() !== "chunked")
        throw new MalformedResponse("it has a Transfer-Encoding other than chunked");
      this.isPersistent &&= this.#version >= "1.1";
      return "chunk-size";
    }
    if (lengths.size > 0 && !isValid) throw new MalformedResponse("its Content-Length is not one number");
    this.#bytesLeft = isValid ? Number(length) : Number.POSITIVE_INFINITY;
    this.isPersistent &&= isValid;
    return this.#bytesLeft === 0 ? "done" : "body";
  }
}

/** Splits a header that is a list, such as Connection, into its elements in lower case. */
export function listOf(value: string | readonly string[] | undefined): string[] {
  if (value === undefined) return [];
  return String(value)
    .toLowerCase()
    .split(",")
    .map((element) => element.replace(OUTER_SPACES, ""))
    .filter((element) => element !== "");
}

function cleaned(value: string): string {
  return value.replace(CONTROL, " ").replace(OUTER_SPACES, "");
}
