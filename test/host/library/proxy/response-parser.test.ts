// @module-tag slow
/** The proxy's response parser against Node's own (llhttp), on generated responses that arrive in pieces. */
import assert from "node:assert/strict";
import { request } from "node:http";
import { Duplex } from "node:stream";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  HEAD_BYTES_MAX,
  MalformedResponse,
  ResponseParser,
} from "../../../../host/library/proxy/response-parser.ts";
import { byTier } from "../../../support/tier.ts";

const RUNS = { numRuns: byTier({ short: 600, hunt: 30_000 }) };

interface Reading {
  interim: number[];
  status: number;
  reason: string;
  headers: Record<string, unknown>;
  body: string;
}

/** The proxy rewrites Content-Length. The body shows whether it was understood. */
function comparable(headers: object): Record<string, unknown> {
  const others = Object.entries(headers).filter(([name]) => name !== "content-length");
  return Object.fromEntries(others.map(([name, value]) => [name, [value].flat()]));
}

/** The reading is undefined if the response is malformed or incomplete. */
function readByProxy(text: string, method: string, pieceBytes: number) {
  const reading: Reading = { interim: [], status: 0, reason: "", headers: {}, body: "" };
  const parser = new ResponseParser(
    {
      onInterim: ({ status }) => reading.interim.push(status),
      onHead: (head) => Object.assign(reading, head, { headers: comparable(head.headers) }),
      onBody: (chunk) => {
        reading.body += chunk.toString("latin1");
      },
    },
    method,
    false,
  );
  const bytes = Buffer.from(text, "latin1");
  let usedBytes = 0;
  try {
    for (let at = 0; at < bytes.length; at += pieceBytes)
      usedBytes += parser.push(bytes.subarray(at, at + pieceBytes));
  } catch (error) {
    if (error instanceof MalformedResponse) return {};
    throw error;
  }
  if (!parser.isDone && !parser.endsWithConnection) return {};
  return { reading, usedBytes, isPersistent: parser.isPersistent };
}

function readByNode(text: string, method: string): Promise<{ reading?: Reading; isPersistent?: boolean }> {
  const socket = new Duplex({ read: () => undefined, write: (_, __, done) => done() });
  const call = request({ method, headers: { connection: "keep-alive" }, createConnection: () => socket });
  const interim: number[] = [];
  call.on("information", ({ statusCode }) => interim.push(statusCode));
  call.end(() => {
    socket.push(text, "latin1");
    socket.push(null);
  });
  return new Promise((resolve) => {
    call.on("error", () => resolve({}));
    call.on("response", (response) => {
      const { statusCode: status = 0, statusMessage = "", headersDistinct } = response;
      // The proxy drops leading spaces of the reason phrase, and replaces control characters.
      const reason = statusMessage.replace(/^[ \t]+/, "").replace(/[^\t -~\x80-\xff]/g, " ");
      const head = { interim, status, reason, headers: comparable(headersDistinct) };
      response
        .setEncoding("latin1")
        .toArray()
        .then(
          (parts) =>
            resolve({ reading: { ...head, body: parts.join("") }, isPersistent: call.shouldKeepAlive }),
          () => resolve({}),
        );
    });
  });
}

const textOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 12 });
const value = textOf(...'aZ09 \t:;,="\xe9\xa0');
const field = fc
  .tuple(fc.constantFrom("Set-Cookie", "set-cookie", "ETag", "X_1.~", "constructor"), value)
  .map(([name, text]) => `${name}:${text}\r\n`);
const fields = fc.array(field, { maxLength: 4 }).map((lines) => lines.join(""));

const exchange = fc
  .record({
    method: fc.constantFrom("GET", "GET", "GET", "HEAD"),
    interim: fc.array(fc.tuple(fc.constantFrom(100, 102, 103), fields), { maxLength: 2 }),
    version: fc.constantFrom("1.1", "1.1", "1.0"),
    status: fc.constantFrom(200, 200, 204, 206, 302, 304, 404, 503, 999),
    reason: value,
    fields,
    connection: fc.constantFrom("", "Connection: Keep-Alive\r\n", "connection: x, Close\r\n"),
    framing: fc.constantFrom("length", "chunks", "close"),
    parts: fc.array(textOf("a", "\0", "\xff", "\n", "\r\n", "0\r\n\r\n", "HTTP/1.1 200 OK"), {
      maxLength: 4,
    }),
    zeros: fc.constantFrom("", "00"),
    extension: fc.constantFrom("", ";a", ';a="b;c"'),
    trailers: fields,
  })
  .map(({ method, status, parts, zeros, extension, ...one }) => {
    const whole = parts.join("");
    const chunks = parts.map(
      (part) => part && `${zeros}${part.length.toString(16)}${extension}\r\n${part}\r\n`,
    );
    const [framing, body] = {
      length: [`Content-Length: ${zeros}${whole.length}\r\n`, whole],
      chunks: ["Transfer-Encoding: Chunked\r\n", `${chunks.join("")}0\r\n${one.trailers}\r\n`],
      close: ["", whole],
    }[one.framing];
    const hasBody = method !== "HEAD" && status !== 204 && status !== 304;
    const text = [
      ...one.interim.map(([code, lines]) => `HTTP/1.1 ${code} Wait\r\n${lines}\r\n`),
      `HTTP/${one.version} ${status} ${one.reason}\r\n${one.fields}${framing}${one.connection}\r\n`,
      hasBody ? body : "",
    ].join("");
    return { method, text };
  });
const pieceSize = fc.integer({ min: 1, max: 200 });

test("a valid response is read as Node reads it, and no byte of the next one is taken", async () => {
  const property = fc.asyncProperty(exchange, pieceSize, async ({ text, method }, pieceBytes) => {
    const [ours, theirs] = [readByProxy(text, method, pieceBytes), await readByNode(text, method)];
    assert.ok(theirs.reading);
    assert.deepEqual(ours.reading, theirs.reading);
    if (!ours.isPersistent) return;
    assert.ok(theirs.isPersistent);
    assert.equal(readByProxy(text + text, method, pieceBytes).usedBytes, text.length);
  });
  await fc.assert(property, RUNS);
});

test("a response that is cut off is complete only if Node finds it complete", async () => {
  const property = fc.asyncProperty(
    exchange,
    fc.nat(60),
    pieceSize,
    async ({ text, method }, lost, pieceBytes) => {
      const start = text.slice(0, -1 - lost);
      assert.deepEqual(
        readByProxy(start, method, pieceBytes).reading,
        (await readByNode(start, method)).reading,
      );
    },
  );
  await fc.assert(property, RUNS);
});

test("a damaged response that both parsers accept has one meaning, however it is split", async () => {
  const damage = fc.tuple(fc.noBias(fc.nat()), fc.nat(2), fc.constantFrom("", ..."\r\n\0 \t:;,-+7fx\xa0"));
  let compared = 0;
  const property = fc.asyncProperty(
    exchange,
    damage,
    pieceSize,
    async ({ text, method }, [place, lost, added], pieceBytes) => {
      const at = place % text.length;
      const damaged = text.slice(0, at) + added + text.slice(at + lost);
      const ours = readByProxy(damaged, method, pieceBytes);
      assert.deepEqual(ours, readByProxy(damaged, method, damaged.length));
      if (ours.reading === undefined || ours.reading.status === 101) return;
      // RFC 9110, 5.5 and 5.6.1 allow a tab or a comma there, but Node then passes the chunks on undecoded.
      if (/Chunked[\t,]/.test(damaged)) return;
      const theirs = await readByNode(damaged, method);
      if (theirs.reading === undefined) return;
      compared += 1;
      assert.deepEqual(ours.reading, theirs.reading);
    },
  );
  await fc.assert(property, RUNS);
  expect(compared).toBeGreaterThan(RUNS.numRuns / 5);
});

test.each([1, 1000, 100_000])(
  "the limit for headers is exact when they arrive in pieces of %i bytes",
  (pieceBytes) => {
    const statusAt = (bytes: number) =>
      readByProxy(`${"HTTP/1.1 204 OK\r\nX: ".padEnd(bytes - 4, "a")}\r\n\r\n`, "GET", pieceBytes).reading
        ?.status;
    expect([statusAt(HEAD_BYTES_MAX), statusAt(HEAD_BYTES_MAX + 1)]).toEqual([204, undefined]);
  },
);
