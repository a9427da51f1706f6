/** What each cloud's preset makes of the section `forward`, and of the site's messages. */

import { createHmac } from "node:crypto";
import { describe, expect, test, vi } from "vitest";
import type { UplinkMessage } from "../../../../host/gateway/services/forwarding/forwarder-message.ts";
import { planUplink } from "../../../../host/server/uplink/plan.ts";
import { iotHubFormat } from "../../../../host/server/uplink/presets/azure-iot-hub.ts";
import { countPoints, thingsboardFormat } from "../../../../host/server/uplink/presets/thingsboard.ts";
import { standIn } from "../../../support/stand-in.ts";

const plan = (forward: object) => planUplink(standIn({ url: "mqtts://hub.example", ...forward }), "farm");

test.each([
  [{ qos: 2 }, 2, {}, undefined],
  [{ batch: {} }, undefined, { inFlight: 8 }, 32_768],
  [
    { batch: {}, limits: { bytesPerSecond: 100, inFlight: 2 } },
    undefined,
    { bytesPerSecond: 100, inFlight: 2 },
    1024,
  ],
  [
    { preset: "aws-iot", qos: 2 },
    1,
    { publishesPerSecond: 100, bytesPerSecond: 512_000, packetBytes: 131_072, inFlight: 8 },
    30_720,
  ],
  [
    { preset: "azure-event-grid" },
    1,
    { publishesPerSecond: 100, bytesPerSecond: 1_000_000, packetBytes: 16_000, inFlight: 4 },
    32_768,
  ],
  [
    { preset: "azure-iot-hub" },
    1,
    { publishesPerSecond: 100, packetBytes: 261_120, answerSeconds: 60, inFlight: 8 },
    32_768,
  ],
  [{ preset: "thingsboard" }, 1, { packetBytes: 65_536, inFlight: 8 }, 32_768],
])("%j has its QoS, limits and batches", (forward, qos, limits, bytes) => {
  const { link, batch } = plan(forward);
  expect([link.qos, link.limits, batch]).toEqual([qos, limits, bytes && { bytes, waitMs: 1000 }]);
});

test.each([
  [
    { preset: "aws-iot", url: "mqtts://a:443" },
    { clientId: "farm", version: 5, tls: { alpn: "mqtt" } },
  ],
  [
    { preset: "aws-iot", url: "mqtts://a:443", tls: { cert: "c" } },
    { tls: { alpn: "x-amzn-mqtt-ca", cert: "c" } },
  ],
  [
    { preset: "azure-event-grid", clientId: "c" },
    { clientId: "c", username: "c", version: 5 },
  ],
  [
    { preset: "fleet", batch: { holdSeconds: 2 } },
    { version: 5, holdMs: 2000 },
  ],
  [{ preset: "azure-iot-hub" }, { version: 4, username: "hub.example/farm/?api-version=2021-04-12" }],
])("%j logs in with %j", (forward, link) => expect(plan(forward).link).toMatchObject(link));

test("AWS needs ALPN only on port 443, and a hub without a password gets none", () => {
  expect([
    plan({ preset: "aws-iot" }).link.tls,
    plan({ preset: "azure-iot-hub" }).link.freshPassword,
  ]).toEqual([undefined, undefined]);
});

test("a hub's token is signed with the key of the connection string, for one day", () => {
  using _now = vi.spyOn(Date, "now").mockReturnValue(5_000_000);
  const password = (given: string) =>
    plan({ preset: "azure-iot-hub", password: given }).link.freshPassword?.();
  const signature = createHmac("sha256", "key").update("h%2Fdevices%2Fd\n91400").digest("base64");
  expect(password("HostName=h;DeviceId=d;SharedAccessKey=a2V5")).toBe(
    `SharedAccessSignature sr=h%2Fdevices%2Fd&sig=${encodeURIComponent(signature)}&se=91400`,
  );
  expect(password("a2V5")).toContain("sr=hub.example%2Fdevices%2Ffarm&");
  expect(password("SharedAccessSignature sr=x")).toBe("SharedAccessSignature sr=x");
});

test("a hub's direct method is a request", () => {
  const { read, hasOneResponse } = iotHubFormat("farm", "d").requests;
  const call = (body: string) => read("$iothub/methods/POST/shadow.get/?$rid=7", Buffer.from(body));
  expect([
    hasOneResponse,
    call("null")?.verb,
    call("null")?.payload.length,
    call("nulls")?.payload.length,
  ]).toEqual([true, "shadow/get", 0, 5]);
  expect([false, true].map((isError) => call("{}")?.responseTopic(isError))).toEqual([
    "$iothub/methods/res/200/?$rid=7",
    "$iothub/methods/res/400/?$rid=7",
  ]);
  expect(read("other", Buffer.from("{}"))).toBeUndefined();
});

describe("ThingsBoard", () => {
  const format = thingsboardFormat("farm");
  const SIZE = standIn<Parameters<typeof format.split>[1]>({});
  const message = (body: { type: string } & Record<string, unknown>) =>
    standIn<UplinkMessage>({ type: body.type, device: "d", json: JSON.stringify(body) });
  const json = (payload: Uint8Array) => JSON.parse(Buffer.from(payload).toString());
  const live = (body: Parameters<typeof message>[0]) =>
    format.live([message(body)], false).map(({ topic, payload }) => [topic, json(payload)]);

  test("gets readings by their time, without those that it would refuse", () => {
    const readings = [
      ["a", 1.2, 1e-17],
      ["b", 1, 2],
      ["c", 1, null],
    ].map(([metric, timeMs, value]) => ({ metric, timeMs, value }));
    const { topic, payload } = format.stored(
      [
        message({ type: "telemetry", readings, histogram: { metric: "h", timeMs: 2, bytes: "AA" } }),
        message({ type: "drop", seq: 4 }),
      ],
      false,
    );
    expect(json(payload)).toEqual({
      "farm/d": [
        { ts: 1, values: { a: 0, b: 2 } },
        { ts: 2, values: { "h.histogram": "AA" } },
        { "tardigrade.drop": { seq: 4 } },
      ],
    });
    expect([
      countPoints(topic, payload),
      countPoints("other", payload),
      countPoints(topic, Buffer.from('{"a":[],"b":1}')),
    ]).toEqual([4, 1, 0]);
    const [half = payload] = format.split(payload, SIZE) ?? [];
    const quarters = format.split(half, SIZE) ?? [];
    expect(quarters.map((one) => [countPoints(topic, one), format.split(one, SIZE)])).toEqual([
      [1, undefined],
      [1, undefined],
    ]);
  });

  test("gets a device's status, and its disconnection last", () => {
    const gone = ["v1/gateway/disconnect", { device: "farm/d" }];
    expect(
      live({
        type: "status",
        presence: "online",
        reported: { on: true },
        values: { t: { timeMs: 1, value: null } },
      }),
    ).toEqual([["v1/gateway/attributes", { "farm/d": { on: true, presence: "online" } }]]);
    expect(
      live({ type: "status", presence: "offline", values: { t: { timeMs: 1, value: 2 } } }).slice(1),
    ).toEqual([["v1/gateway/telemetry", { "farm/d": [{ ts: 1, values: { t: 2 } }] }], gone]);
    expect(live({ type: "status", presence: "removed" })).toEqual([gone]);
  });

  test("gets alerts and health as the gateway's own series, and sends requests", () => {
    const alert = { id: "x", raisedMs: 1, clearedMs: 2 };
    expect([...live({ type: "alert", alert }), ...live({ type: "site", timeMs: 3, ok: true })]).toEqual([
      ["v1/devices/me/telemetry", [{ ts: 2, values: { "alert.x": alert } }]],
      ["v1/devices/me/telemetry", [{ ts: 3, values: { ok: true } }]],
    ]);
    const request = format.requests.read("v1/devices/me/rpc/request/7", Buffer.from('{"method":"info"}'));
    expect([
      request?.verb,
      request?.responseTopic(false),
      format.requests.read("other", Buffer.of()),
    ]).toEqual(["info", "v1/devices/me/rpc/response/7", undefined]);
  });
});
