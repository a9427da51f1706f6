/** The names of devices and metrics that come from payloads. */

import { expect, test } from "vitest";
import { type DecodeResult, listOf } from "../../../../host/gateway/devices/plain/decoder.ts";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { namedTopics } from "../../../../host/gateway/devices/plain/named-topics.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { type Rule, ruleDecoder } from "../../../../host/gateway/devices/plain/rule.ts";
import { plainSource } from "../../../../host/gateway/devices/plain/start.ts";
import { shortFormOf } from "../../../../host/model/metric-names.ts";
import { AutomatedSite } from "../../../support/automations/site.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";
import { standIn } from "../../../support/stand-in.ts";

const rules: Rule[] = [
  {
    family: "hub",
    topic: "hub/{device}",
    fields: [
      { path: "nodes.*.values.*.*", metric: "{type}" },
      { path: "nodes.*.id", as: "device" },
      { path: "nodes.*.values.*.type", as: "type" },
      { path: "load", metric: "load" },
      { path: "at", time: true },
    ],
  },
  { family: "own", topic: "influx/{device}/air", fields: [{ path: "fields.*", metric: "{1}" }] },
];
const decoder = ruleDecoder({ rules, controls: [] });
const node = (id: unknown, ...types: string[]) => ({ id, values: types.map((type, v) => ({ v, type })) });
const bytesOf = (payload: object) => Buffer.from(JSON.stringify(payload));
const decode = (payload: object, isRetained = false) =>
  listOf(decoder.decode("hub/roof", bytesOf(payload), { isRetained }) as DecodeResult);

test("each value gets the device and the metric that stand beside it, and the message's time", () => {
  const all = decode({ at: 18e8, load: 5, nodes: [node("a", "temp", "wind"), node(7, "wind")] });
  expect(
    all.map(({ device, time, readings }) => [
      device,
      time?.ms,
      ...readings.map(({ metric, value }) => `${metric}=${value}`),
    ]),
  ).toEqual([
    ["hub-roof", 18e11, "load=5"],
    ["hub-a", 18e11, "temp=0", "wind=1"],
    ["hub-7", 18e11, "wind=0"],
  ]);
});

test("every other device needs a grant, and a retained message names none", () => {
  const payload = { nodes: [node("roof"), node("Küche", "t"), node(7)] };
  const named = namedTopics({ families: [], rules })("hub/roof", bytesOf(payload));
  expect(named.map(({ topic }) => topic)).toEqual(["devices/hub/kuche", "devices/hub/7"]);
  expect(decode(payload, true)).toEqual([]);
});

test.each(["", "a/b", "#", "$a", "a".repeat(65)])("'%s' cannot name a device", (id) => {
  expect(() => decode({ nodes: [node(id, "t")] })).toThrow("nodes.0.id");
});

test("a rule replaces the family influx for its points", async () => {
  const { say, world } = await openedPlain(() => [new PlainSource([decoder, ...decodersOf(["influx"])])]);
  await say("influx/a/air", { measurement: "air", fields: { t: 1 } });
  expect(world.gateway.devices().map(({ id }) => id)).toEqual(["own-a"]);
});

test("a Tilt's gravity gets a readable name, unless it has a series already", async () => {
  const { world, say, metrics } = await openedPlain();
  const report = async (colour: string, name: string, gravity: number) => {
    const config = {
      name: `Tilt Specific Gravity - ${colour}`,
      uniq_id: colour,
      stat_t: `tilt/${colour}`,
      unit_of_meas: "SG",
      dev: { name, ids: colour },
    };
    await say(`homeassistant/sensor/${colour}/sp_gravity/config`, config, { retain: true });
    await say(config.stat_t, gravity);
  };
  // Under another name, nothing can be left out of the entity's name.
  await report("Red", "Old", 1.06);
  await world.clock.advance(2000);
  await world.crash("kill", { sources: plainSources() });
  for (const colour of ["Red", "Blue"]) await report(colour, `Tilt ${colour}`, 1.05);
  expect(world.gateway.devices().map(({ id }) => metrics(id))).toEqual([
    { "tilt-specific-gravity-red": [1.05, expect.any(String)] },
    { "specific-gravity": [1.05, expect.any(String)] },
  ]);
});

const POINT = { measurement: "cpu", tags: { cpu: "cpu0", host: "raspberrypi" } };
const [HASHED, WHOLE] = ["cpu-cpu0-raspberr-2fedf7", "cpu-cpu0-raspberrypi-usage-"];

/** With this tag, a whole name has more than 64 characters, so its hash cannot be worked out from what is stored. */
const HUGE = { ...POINT, tags: { ...POINT.tags, zone: "z".repeat(50) } };
const hugeHash = (field: string) => shortFormOf(`cpu-cpu0-raspberrypi-${"z".repeat(50)}-${field}`);

test("a name that is too long to be stored whole keeps a hash that the site or its settings use", async () => {
  const settings = { alerts: { rules: [{ metric: hugeHash("idle") }, { metric: HASHED }] } };
  const plain = { families: ["influx"], rules: [], plugins: [] };
  const source = await plainSource(standIn(plain), standIn({}), () => settings);
  const { world, say, metrics } = await openedPlain(() => [source]);
  await say("influx/old/cpu", { ...HUGE, fields: { idle: 90 } });
  await say("influx/old/cpu", { ...POINT, fields: { usage_idle: 80 } });
  await world.clock.advance(2000);
  await world.crash("kill", { sources: plainSources() });
  await say("influx/new/cpu", { ...HUGE, fields: { idle: 80, user: 7 } });
  expect([Object.keys(metrics("influx-old")), Object.keys(metrics("influx-new"))]).toEqual([
    [hugeHash("idle"), `${WHOLE}idle`],
    [hugeHash("idle"), expect.stringMatching(/^.{64}$/)],
  ]);
});

test("a metric is found under its whole name and under that of version 0.5.0", async () => {
  const site = new AutomatedSite({
    "plain.families": ["influx"],
    "alerts.rules": [
      { name: "old", metric: HASHED, above: 50, forSeconds: 0 },
      { name: "whole", metric: `${WHOLE}idle`, above: 50, forSeconds: 0 },
      { name: "expression", device: "influx-pi", when: `value("${HASHED}") > 50`, forSeconds: 0 },
    ],
    meanings: [{ metric: HASHED, kind: "counter" }],
  });
  const pi = site.addMqttDevice("pi");
  await site.open();
  for (const usage_idle of [60, 80]) {
    pi.publish("influx/pi/cpu", JSON.stringify({ ...POINT, fields: { usage_idle, usage_user: 99 } }));
    await site.pass(20);
  }
  const [device, metric] = ["influx-pi", HASHED];
  const fired = site.gateway.alerts().flatMap(({ code, rule }) => (code === "RULE_IDLE" ? [] : (rule ?? [])));
  expect(fired.sort()).toEqual(["expression", "old", "whole"]);
  const query = { device, metric, fromMs: 0, toMs: 2 ** 45, resolution: "raw", limit: 9 } as const;
  expect(site.gateway.history(query)).toMatchObject([{ value: 60 }, { value: 80 }]);
  const from = new Date(site.world.clock.wallMs()).toISOString().slice(0, 10);
  expect(await site.settle(site.request("consumption", { device, metric, from }))).toMatchObject({
    metric: `${WHOLE}idle`,
  });
  expect(await site.settle(site.request("report", { metric, from }))).toMatchObject({
    series: [{ metric: `${WHOLE}idle`, above: 50 }],
  });
});
