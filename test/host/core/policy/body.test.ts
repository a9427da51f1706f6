/** A response whose headers came and whose body stalls. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createTimeout } from "../../../../host/core/policy/timeout.ts";
import { hedge, retry, timeout, wrap } from "../../../../host/exports/policy.ts";
import { policyRig } from "../../../support/core/policy-rig.ts";

/** Ends the bodies that have begun. */
const endings: (() => void)[] = [];
const server = createServer((_, response) => {
  response.writeHead(200);
  response.write('{"t":');
  endings.push(() => response.end("21}"));
});
let url = "";
beforeAll(async () => {
  await new Promise<void>((resolve) => void server.listen(0, "127.0.0.1", resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

test("read within the call, it is ended by the timeout and by the caller", async () => {
  const read = async ({ signal }: { signal: AbortSignal }) => (await fetch(url, { signal })).json();
  await expect(timeout({ ms: 50 }).execute(read)).rejects.toMatchObject({ code: "TIMED_OUT" });
  const caller = new AbortController();
  const reading = timeout({ ms: 60_000 }).execute(read, { signal: caller.signal });
  setTimeout(() => caller.abort(new Error("gave up")), 20);
  await expect(reading).rejects.toThrow("gave up");
});

test("read after the call, it is still ended by the caller", async () => {
  const caller = new AbortController();
  const call = wrap(retry(), hedge({ delayMs: 60_000 }), timeout({ ms: 60_000 }));
  const response = await call.execute(({ signal }) => fetch(url, { signal }), { signal: caller.signal });
  const text = response.text();
  caller.abort(new Error("gave up"));
  await expect(text).rejects.toThrow("gave up");
});

test("read after the call, it may take longer than the timeout, as a stream does", async () => {
  const { clock, seams } = policyRig();
  const limit = createTimeout(seams, { ms: 50 });
  const response = await limit.execute(({ signal }) => fetch(url, { signal }));
  await clock.advance(1000);
  for (const end of endings) end();
  expect(await response.json()).toEqual({ t: 21 });
});
