/** Which responses are compressed, and that they read the same. */
import { gunzipSync } from "node:zlib";
import { fastify } from "fastify";
import { expect, test } from "vitest";
import { addCompression, COMPRESSED_BYTES_MIN } from "../../../host/api/compression.ts";
import { apiRig } from "../../support/gateway/api-rig.ts";
import { device, readings } from "../../support/gateway/fake-service.ts";

const LARGE = "x".repeat(COMPRESSED_BYTES_MIN);
const GZIP = { "accept-encoding": "br, gzip" };

async function answer(url: string, headers: Record<string, string>, method: "GET" | "POST" = "GET") {
  await using app = fastify();
  addCompression(app);
  app.route({ method: ["GET", "POST"], url: "/large", handler: () => LARGE });
  app.get("/small", () => LARGE.slice(1));
  app.get("/admin", { config: { role: "admin" } }, () => LARGE);
  app.get("/version", (_, reply) => reply.header("etag", '"1"').send(LARGE));
  app.get("/file", () => Buffer.from(LARGE));
  app.get("/cors", (_, reply) => reply.header("vary", "Origin").send(LARGE));
  return await app.inject({ url, method, headers });
}

test("a large response is compressed for a client that takes gzip, and caches are told so", async () => {
  const { headers, rawPayload } = await answer("/cors", GZIP);
  expect(headers).toMatchObject({ "content-encoding": "gzip", vary: "Origin, accept-encoding" });
  expect([String(gunzipSync(rawPayload)), Number(headers["content-length"])]).toEqual([
    LARGE,
    rawPayload.length,
  ]);
  expect(await answer("/large", {})).toMatchObject({ body: LARGE, headers: { vary: "accept-encoding" } });
});

test.each([
  ["a small response", "/small", GZIP, "GET"],
  ["the response to a change", "/large", GZIP, "POST"],
  ["what only an admin may read", "/admin", GZIP, "GET"],
  ["a response with an ETag", "/version", GZIP, "GET"],
  ["a binary file", "/file", GZIP, "GET"],
  ["a response to another site's page", "/large", { ...GZIP, "sec-fetch-site": "same-site" }, "GET"],
  ["a response to a client that refuses gzip", "/large", { "accept-encoding": "gzip;q=0, br" }, "GET"],
] as const)("%s is not compressed", async (_, url, headers, method) => {
  const response = await answer(url, headers, method);
  expect([response.statusCode, response.headers["content-encoding"]]).toEqual([200, undefined]);
});

test("the API compresses a long list of devices", async () => {
  await using rig = await apiRig();
  const devices = Array.from({ length: 100 }, (_, at) => device(`d-${100 + at}`));
  Object.assign(rig.service, { devices: () => devices });
  const response = await fetch(`http://127.0.0.1:${rig.api.port}/api/devices`);
  expect(await response.json()).toEqual({ devices });
  expect(Number(response.headers.get("content-length"))).toBeLessThan(JSON.stringify(devices).length / 10);
});

test("a compressed event stream brings each event at once, and its reason when it ends", async () => {
  await using rig = await apiRig();
  rig.service.tell(readings(1));
  const response = await fetch(`http://127.0.0.1:${rig.api.port}/api/events?from=0`);
  expect(response.headers.get("content-encoding")).toBe("gzip");
  let text = "";
  for await (const piece of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += piece;
    if (piece.includes("id: 1")) rig.service.tell(readings(2));
    if (piece.includes("id: 2")) void rig.api.close();
  }
  expect(text.match(/^id: \d|SHUTDOWN/gm)).toEqual(["id: 1", "id: 2", "SHUTDOWN"]);
});
