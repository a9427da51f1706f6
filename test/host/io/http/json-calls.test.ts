/** How the server of JSON calls answers, without a socket. */

import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { jsonListener } from "../../../../host/io/http/json-calls.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { standIn } from "../../../support/stand-in.ts";

const LINES = { "content-type": "application/x-ndjson" };

async function answer(body: unknown): Promise<unknown> {
  if (body === "wrong") throw new TardigradeError("REQUEST_INVALID", "no");
  if (body === "down") throw new TardigradeError("TIMED_OUT", "later");
  return [body];
}

function post(
  body: string,
  headers: object = {},
  { remoteAddress = "127.0.0.1", ...options }: { remoteAddress?: string; token?: string } = {},
): Promise<string> {
  return new Promise((resolve) => {
    let text = "";
    const write = (more: unknown = "") => (text += `${more} `);
    const request = Object.assign(new PassThrough().end(body), {
      headers,
      socket: { remoteAddress },
      complete: true,
    });
    jsonListener(answer, options)(
      standIn(request),
      standIn({
        writeHead: write,
        write,
        end: (last: unknown) => resolve(write(last).trim()),
        destroy: () => resolve("destroyed"),
      }),
    );
  });
}

test.each([
  ["1", {}, {}, /^200 \[1]$/],
  ["{", {}, {}, /^400/],
  ['"wrong"', {}, {}, /^400 "no"$/],
  ['"down"', {}, {}, /^503 "later"$/],
  ["1", { origin: "http://page" }, {}, /^401/],
  ["1", {}, { remoteAddress: "192.0.2.7" }, /^401/],
  ["1", { authorization: "Bearer t" }, { remoteAddress: "192.0.2.7", token: "t" }, /^200/],
  ["1", { authorization: "Bearer u" }, { token: "t" }, /^401/],
  ['1\n"down"', LINES, {}, /^200 \[0,200,\[1]]\n \[1,503,"later"]$/],
  [`${"1\n".repeat(63)}2`, LINES, {}, /^200.*\[63,200,\[2]]$/s],
  [`${"1\n".repeat(64)}2`, LINES, {}, /^413/],
])("request %# gets its status and its replies", async (body, headers, options, response) =>
  expect(await post(body, headers, options)).toMatch(response),
);
