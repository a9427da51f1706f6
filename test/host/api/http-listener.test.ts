// @module-tag slow
/** The port that takes readings by HTTP, with a manual clock and no broker behind it. */
import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Principal } from "../../../host/access/principal.ts";
import {
  type HttpListenerOptions,
  openHttpListener,
  STORE_MS,
} from "../../../host/api/ingest/http-listener.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { ManualClock } from "../../support/manual-clock.ts";
import { quietLogger, RecordingMeter } from "../../support/quiet.ts";

const HOST = "127.0.0.1";
/** Each point reserves over 2 KB until it is stored. The 64 MB have room for three such requests. */
const MANY_POINTS = "m v=1\n".repeat(10_000);

async function open(options: Partial<HttpListenerOptions> = {}) {
  const port = await freePort();
  const publish = vi.fn<HttpListenerOptions["posts"]["publish"]>(async () => {});
  const failed: unknown[] = [];
  const parts = {
    clock: new ManualClock(),
    meter: new RecordingMeter(),
    logger: { ...quietLogger, error: vi.fn() },
  };
  const listener = await openHttpListener({
    host: HOST,
    port,
    posts: { publish },
    authenticate: async ({ password }) => (password === "right" ? ({} as Principal) : "UNAUTHORIZED"),
    onFailed: ({ reason, address }) => failed.push(`${reason} ${address}`),
    requests: { take: () => true },
    limits: { clientsMax: 10, packetBytesMax: 100_000 },
    ...parts,
    ...options,
  });
  onTestFinished(() => listener.close());
  const post = (path: string, body = "m v=1", password = "right") =>
    fetch(`http://${HOST}:${port}${path}`, {
      method: "POST",
      body,
      headers: { authorization: `Token a:${password}` },
    });
  return { ...parts, port, publish, failed, post };
}

test("a stored reading gets an empty answer, is counted, and leaves no alarm", async () => {
  const { post, publish, meter, clock, failed } = await open();
  const { status, headers } = await post("/write?db=tank");
  expect([status, headers.get("cache-control")]).toEqual([204, "no-store"]);
  expect(["content-type", "retry-after", "www-authenticate"].filter((name) => headers.has(name))).toEqual([]);
  expect(publish.mock.calls).toMatchObject([[[{ topic: "influx/tank/m" }], {}, HOST]]);
  expect([...meter.counts]).toEqual([["http_requests POST listener 204", 1]]);
  expect([clock.waiting, failed]).toEqual([[], []]);
});

test("InfluxDB's clients can test the connection without a log-in", async () => {
  const { post } = await open();
  expect((await post("/ping", "", "wrong")).status).toBe(204);
  const health = await post("/health", "", "wrong");
  expect([health.status, health.headers.get("content-type")]).toEqual([
    200,
    "application/json; charset=utf-8",
  ]);
  expect(await health.json()).toMatchObject({ status: "pass" });
});

test("a wrong log-in stores nothing, and is not answered with a challenge for Basic", async () => {
  const { post, publish, failed } = await open();
  const { status, headers } = await post("/write?db=tank", "m v=1", "wrong");
  expect([status, headers.get("www-authenticate")]).toEqual([401, 'Bearer realm="tardigrade"']);
  expect([publish.mock.calls, failed]).toEqual([[], []]);
});

test("a sender that is too fast is told when to try again", async () => {
  const { post } = await open({ requests: { take: () => false } });
  const { status, headers } = await post("/write?db=tank");
  expect([status, headers.get("retry-after")]).toEqual([429, "5"]);
});

test.each([
  ["REQUEST_INVALID", 400, "http-malformed"],
  ["FORBIDDEN", 403, "http-forbidden"],
  ["NOT_FOUND", 404, "http-path"],
  ["PAYLOAD_OVERSIZE", 413, "http-oversize"],
  ["READINGS_DISCARDED", 422, "http-unread"],
] as const)("%s gets the status %i, and is listed as %s", async (code, status, reason) => {
  const { post, publish, failed, logger } = await open();
  publish.mockRejectedValue(new TardigradeError(code, "Why."));
  const response = await post("/write?db=tank");
  expect([response.status, await response.json()]).toEqual([
    status,
    { code, message: "Why.", error: "Why." },
  ]);
  expect([failed, logger.error.mock.calls]).toEqual([[`${reason} ${HOST}`], []]);
});

test("refused requests give their memory back", async () => {
  const { post, publish, logger } = await open();
  publish.mockRejectedValue(new Error("The broker has a bug."));
  for (let count = 0; count < 4; count += 1)
    expect((await post("/write?db=tank", MANY_POINTS)).status).toBe(500);
  expect(logger.error).toHaveBeenCalledTimes(4);
});

test("requests that wait for the disk fill the memory, until their time is up", async () => {
  const { post, publish, clock } = await open();
  publish.mockReturnValue(new Promise(() => {}));
  const all = [1, 2, 3, 4].map(() => post("/write?db=tank", MANY_POINTS).then(({ status }) => status));
  expect(await Promise.race(all)).toBe(503);
  expect(clock.waiting).toEqual([STORE_MS, STORE_MS, STORE_MS]);
  await clock.advance(STORE_MS);
  expect((await Promise.all(all)).sort()).toEqual([503, 504, 504, 504]);
  publish.mockResolvedValue();
  expect((await post("/write?db=tank", MANY_POINTS)).status).toBe(204);
});

test("a client that speaks MQTT is turned away and listed", async () => {
  const { port, failed } = await open();
  const socket = connect(port, HOST);
  socket.write("\x10\x0c\x00\x04MQTT");
  expect(await text(socket)).toContain("400 Bad Request");
  expect(failed).toEqual([`http-expected ${HOST}`]);
});

test("a client beyond the limit is turned away and listed, and an idle one does not delay the closing", async () => {
  const { port, failed } = await open({ limits: { clientsMax: 1, packetBytesMax: 100 } });
  const idle = connect(port, HOST).on("error", () => {});
  await once(idle, "connect");
  await text(connect(port, HOST));
  expect(failed).toEqual([`too-many-clients ${HOST}`]);
});
