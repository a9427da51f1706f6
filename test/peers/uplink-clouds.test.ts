// @needs openssl
/** The presets against models of the services, which are written from their documentation. */
import { createHmac } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { planUplink } from "../../host/server/uplink/plan.ts";
import { certificateAuthority } from "../support/certificates.ts";
import { until } from "../support/until.ts";
import { ModelBroker } from "../support/uplink/model-broker.ts";
import { asFiles, doctor, startUplinkSite, valuesOf } from "../support/uplink/site.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-uplink-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const authority = certificateAuthority("cloud");
const server = authority.issue("broker");
const tls = asFiles(folder, { ca: authority.cert, ...authority.issue("north") });
const COMMON = { batch: { waitMs: 50 }, requests: "operator" };

async function bodyOn(broker: ModelBroker, topic: string) {
  await until(topic, () => broker.received.some((one) => one.topic === topic));
  return JSON.parse(broker.received.findLast((one) => one.topic === topic)?.text ?? "");
}

test.each([
  ["aws-iot", 128 * 1024, undefined],
  ["azure-event-grid", 64_000 / 4, "north"],
])("%s", async (preset, bytesMax, name) => {
  using broker = await ModelBroker.open({
    tls: { ...server, ca: authority.cert, requestCert: true },
    admits: ({ clientId, username, will }) => clientId === "north" && username === name && will === undefined,
    allows: ({ topic, payload }) =>
      topic.startsWith("a/b/tardi/north/") && topic.split("/").length <= 8 && payload.length <= bytesMax,
    allowsFilter: (filter) => filter === "a/b/tardi/north/bridge/request/#",
    publishesPerSecond: 100,
  });
  const forward = { ...COMMON, preset, url: broker.url, tls, topicPrefix: "a/b/" };
  expect(await doctor(forward)).toMatch(/^ok: .*at least once.*\nok: /);
  await using site = await startUplinkSite(forward);
  await site.feed(400);
  await until("all readings", () => valuesOf(broker.messages("telemetry")).size === 400);
  broker.send("a/b/tardi/north/bridge/request/shadow/get", { device: "s-d0" });
  expect(await bodyOn(broker, "a/b/tardi/north/bridge/response/shadow/get")).toMatchObject({ status: "ok" });
  expect([broker.violations, broker.discarded]).toEqual([0, 0]);
});

test("aws-iot names its protocol by ALPN on the port 443", () => {
  const alpnOn = (port: number) =>
    planUplink({ preset: "aws-iot", url: `mqtts://aws.invalid:${port}`, tls }, "north").link.tls;
  expect([alpnOn(443), alpnOn(8883)]).toEqual([{ ...tls, alpn: "x-amzn-mqtt-ca" }, tls]);
});

test("azure-iot-hub", async () => {
  const key = Buffer.from("the primary key of the device");
  const isSigned = (token: string): boolean => {
    const {
      sr = "",
      sig,
      se,
    } = Object.fromEntries(new URLSearchParams(token.split("SharedAccessSignature ")[1]));
    const signature = createHmac("sha256", key)
      .update(`${encodeURIComponent(sr)}\n${se}`)
      .digest("base64");
    return sr === "hub.invalid/devices/Plant7" && sig === signature && Number(se) * 1000 > Date.now();
  };
  using broker = await ModelBroker.open({
    tls: server,
    onlyVersion4: true,
    admits: ({ clientId, username, password }) =>
      clientId === "Plant7" &&
      username === "hub.invalid/Plant7/?api-version=2021-04-12" &&
      isSigned(String(password)),
    allows: ({ topic }) =>
      /^(devices\/Plant7\/messages\/events\/[^/]*|\$iothub\/methods\/res\/\d+\/\?\$rid=\w+)$/.test(topic),
    allowsFilter: (filter) => filter === "$iothub/methods/POST/#",
  });
  const password = `HostName=hub.invalid;DeviceId=Plant7;SharedAccessKey=${key.toString("base64")}`;
  const forward = { ...COMMON, preset: "azure-iot-hub", url: broker.url, tls: { ca: tls.ca }, password };
  expect(await doctor(forward)).toMatch(/^ok: .*\nok: /);
  await using site = await startUplinkSite(forward);
  await site.feed(20);
  await until("all readings", () => valuesOf(broker.messages("telemetry")).size === 20);
  broker.send("$iothub/methods/POST/devices/?$rid=1", null);
  expect((await bodyOn(broker, "$iothub/methods/res/200/?$rid=1")).data).toHaveLength(5);
  const note = { device: "s-d0", place: "cellar" };
  broker.send("$iothub/methods/POST/device.note/?$rid=2", note);
  const { ticket } = await bodyOn(broker, "$iothub/methods/res/400/?$rid=2");
  broker.send("$iothub/methods/POST/device.note/?$rid=3", { ...note, ticket });
  await bodyOn(broker, "$iothub/methods/res/200/?$rid=3");
  expect([site.gateway.device("s-d0")?.place, broker.violations]).toEqual(["cellar", 0]);
});

test("thingsboard", async () => {
  using broker = await ModelBroker.open({
    admits: ({ username, password }) => username === "T0KEN" && password === undefined,
    allows: ({ topic, payload }) =>
      /^v1\/(gateway\/(telemetry|attributes|(dis)?connect)|devices\/me\/(telemetry|rpc\/response\/\d+))$/.test(
        topic,
      ) && payload.length <= 65_536,
    allowsFilter: (filter) => filter === "v1/devices/me/rpc/request/+",
  });
  const forward = { ...COMMON, preset: "thingsboard", url: broker.url, token: "T0KEN" };
  expect(await doctor(forward)).toMatch(/^ok: .*\nok: /);
  await using site = await startUplinkSite(forward, {
    alerts: { rules: [{ name: "warm", metric: "n", above: 8, forSeconds: 0 }] },
  });
  await site.publish("s/freezer", { n: 12, door: true });
  const seen = (topic: string, pattern: RegExp) =>
    until(`${pattern}`, () => broker.received.some((one) => one.topic === topic && pattern.test(one.text)));
  await seen("v1/gateway/telemetry", /^\{"north\/s-freezer":\[.*\{"ts":\d{13},"values":\{[^}]*"n":12/);
  await seen("v1/gateway/telemetry", /"ts":\d{13},"values":\{[^}]*"door":true/);
  await seen("v1/devices/me/telemetry", /"values":\{"alert\.[^"]*warm/);
  await site.publish("s/freezer/lwt", "down");
  await seen("v1/gateway/attributes", /"north\/s-freezer":\{"door":true,"presence":"offline"/);
  await seen("v1/gateway/disconnect", /^\{"device":"north\/s-freezer"\}$/);
  broker.send("v1/devices/me/rpc/request/7", { method: "device", params: { device: "s-freezer" } });
  expect(await bodyOn(broker, "v1/devices/me/rpc/response/7")).toMatchObject({ data: { state: "offline" } });
  expect(broker.violations).toBe(0);
});

test.each([{}, { pointsPerSecond: 100 }])(
  "a backlog passes ThingsBoard's quota of points, with the limits %j",
  async (limits) => {
    const numbersIn = (text: string) => [...text.matchAll(/"n":([^,}]+)/g)].map(([, number]) => number);
    using broker = await ModelBroker.open({ exceedsQuota: (_topic, text) => numbersIn(text).length > 100 });
    broker.setUp(false);
    await using site = await startUplinkSite({
      ...COMMON,
      preset: "thingsboard",
      url: broker.url,
      token: "T",
      limits,
    });
    for (let n = 1; n <= 120; n += 1) await site.publish(`s/d${n % 10}`, { n: Math.fround(n / 300) });
    broker.setUp(true);
    const arrived = () => new Set(broker.received.flatMap(({ text }) => numbersIn(text)));
    await until("all readings", () => arrived().size === 120);
    expect(broker.violations).toBe("pointsPerSecond" in limits ? 0 : 3);
    // ThingsBoard would store these as strings.
    expect([...arrived()].join()).not.toMatch(/\.\d{17}/);
  },
);

test("a message that never fits into a quota does not hold up the others", async () => {
  using broker = await ModelBroker.open({ exceedsQuota: (_topic, text) => text.includes('"value":0}') });
  await using site = await startUplinkSite({ url: broker.url, qos: 1, kinds: ["telemetry"] });
  await site.feed(20);
  await until("the others have arrived", () => valuesOf(broker.messages("telemetry")).size === 19);
  await until("an alert", () =>
    site.gateway.alerts().some(({ message }) => /refuses messages.*quota/.test(message)),
  );
});
