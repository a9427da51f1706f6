// @module-tag slow
/** The model of third-party devices: kinds, units, identity, time, limits and what inspection shows. */
import { describe, expect, test } from "vitest";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { type Field, ruleDecoder } from "../../../../host/gateway/devices/plain/rule.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

const MINUTE_MS = 60_000;
const LIST = "zigbee2mqtt/bridge/devices";
const listed = (name: string, address: string, ...exposes: object[]) => ({
  friendly_name: name,
  ieee_address: address,
  definition: { exposes },
});
const CONTACT = { type: "binary", property: "contact", access: 1, value_on: false, value_off: true };
const numeric = (property: string, unit?: string, access = 1) => ({
  type: "numeric",
  property,
  unit,
  access,
});

async function opened(sources = plainSources) {
  const plain = await openedPlain(sources);
  const { world } = plain;
  return {
    ...plain,
    ids: () => world.gateway.devices().map(({ id }) => id),
    reported: (id: string) => world.gateway.shadow(id).reported,
    points: (device: string, metric: string) =>
      world.gateway.history({
        device,
        metric,
        fromMs: 0,
        toMs: world.clock.wallMs() + 1,
        resolution: "raw",
        limit: 1000,
      }),
    events: (device: string) =>
      world.gateway.logs({ device, limit: 100 }).entries.map(({ name, value }) => `${name} ${value}`),
    restart: () => world.crash("kill", { sources: sources() }),
  };
}
const withRule = (...fields: Field[]) =>
  opened(() => [
    new PlainSource([ruleDecoder({ rules: [{ family: "x", topic: "x/{device}", fields }], controls: [] })]),
  ]);

describe("meaning", () => {
  test("a closed door stays closed when its description arrives", async () => {
    const { world, say, reported } = await opened();
    await say("zigbee2mqtt/door", { contact: true });
    const before = world.gateway.device("zigbee2mqtt-door")?.states;
    await say(LIST, [listed("door", "0x1", CONTACT)]);
    await say("zigbee2mqtt/door", { contact: true });
    expect(reported("zigbee2mqtt-door")).toEqual({ contact: true });
    expect(before).toMatchObject([{ name: "contact", class: "door", isInverted: true }]);
    expect(world.gateway.device("zigbee2mqtt-door")?.states).toEqual(before);
  });

  test("states are the same whether the description comes before or after a retained message", async () => {
    const lock = { type: "binary", property: "child_lock", access: 7, value_on: "LOCK", value_off: "UNLOCK" };
    const messages = [
      ["zigbee2mqtt/plug", { child_lock: "LOCK", delay: 5 }],
      [LIST, [listed("plug", "0x1", lock, numeric("delay", "s", 7))]],
    ] as const;
    for (const order of [messages, messages.toReversed()]) {
      const { say, reported } = await opened();
      for (const [topic, payload] of order) await say(topic, payload, { retain: true });
      expect(reported("zigbee2mqtt-plug")).toEqual({ "child-lock": true, delay: 5 });
    }
  });

  test("a position that turns out to be read-only leaves no stale state", async () => {
    const { say, metrics, reported } = await opened();
    await say("zigbee2mqtt/valve", { position: 1 });
    await say(LIST, [listed("valve", "0x1", numeric("position", "%"))]);
    await say("zigbee2mqtt/valve", { position: 2 });
    expect([metrics("zigbee2mqtt-valve"), reported("zigbee2mqtt-valve")]).toEqual([
      { position: [2, "%"] },
      {},
    ]);
  });

  test("what was declared holds after a restart, while the description is missing", async () => {
    const { say, restart, metrics, reported } = await opened();
    await say(LIST, [listed("a", "0x1", numeric("probe", "°F"), numeric("delay", "s", 7))]);
    await say("zigbee2mqtt/a", { probe: 212, delay: 1 });
    await restart();
    await say("zigbee2mqtt/a", { probe: 32, delay: 2 });
    expect(metrics("zigbee2mqtt-a")).toEqual({ probe: [0, "Cel"] });
    expect(reported("zigbee2mqtt-a")).toEqual({ delay: 2 });
  });

  test.each([
    ["mWh", "mW.h"],
    ["MWh", "MW.h"],
    ["mwh", "mwh"],
  ])("%s is %s", async (written, unit) => {
    const { say, metrics } = await opened();
    await say("homie/a/b/c/$unit", written);
    await say("homie/a/b/c", "950");
    expect(metrics("homie-a")).toEqual({ "b-c": [950, unit] });
  });

  test("a metric keeps its unit, and another quantity starts a new metric", async () => {
    const { say, metrics, points } = await opened();
    for (const [unit, value] of [
      ["Wh", 1234567.5],
      ["kWh", 1234.5685],
      ["V", 230],
    ]) {
      await say("homie/a/b/c/$unit", unit);
      await say("homie/a/b/c", String(value));
    }
    expect(points("homie-a", "b-c").map(({ value }) => value)).toEqual([1234567.5, 1234568.5]);
    expect(metrics("homie-a")).toEqual({ "b-c": [1234568.5, "W.h"], "b-c-v": [230, "V"] });
  });

  test("readings without a unit are not mixed with converted ones", async () => {
    const { say, metrics, points } = await opened();
    await say("homie/a/b/c", "70");
    await say("homie/a/b/c/$unit", "°F");
    await say("homie/a/b/c", "71");
    expect(points("homie-a", "b-c").map(({ value }) => value)).toEqual([70, 71]);
    expect(metrics("homie-a")).toEqual({ "b-c": [71, "[degF]"] });
  });

  test("fields with the same name keep their own metrics, also after a restart", async () => {
    const { say, metrics, restart } = await withRule({ path: "*", metric: "{1}" });
    await say("x/a", { PM2_5: 1, "pm2-5": 2, Влажность: 3 });
    const names = Object.keys(metrics("x-a"));
    await restart();
    await say("x/a", { Влажность: 6, "pm2-5": 5, PM2_5: 4 });
    expect(names).toEqual(["pm2-5", expect.stringMatching(/^pm2-5-\w{6}$/), "vlazhnost"]);
    expect(names.map((name) => metrics("x-a")[name]?.[0])).toEqual([4, 5, 6]);
  });

  test("the raw illuminance of Zigbee2MQTT 1 is not mixed with lux", async () => {
    const { say, metrics } = await opened();
    await say("zigbee2mqtt/a", { illuminance: 20000, illuminance_lux: 100 });
    expect(metrics("zigbee2mqtt-a")).toEqual({ "illuminance-raw": [20000, ""], illuminance: [100, "lx"] });
  });

  test("a rule gives kinds and classes", async () => {
    const { world, say, events } = await withRule(
      { path: "n", metric: "pulses", kind: "counter", wrapsAt: 65536, class: "gas" },
      { path: "dir", metric: "dir", kind: "angle" },
      { path: "wet", state: "wet", class: "moisture" },
      { path: "key", event: "key" },
    );
    await say("x/a", { n: 1, dir: 359, wet: true, key: "A" });
    expect(world.gateway.device("x-a")).toMatchObject({
      metrics: [{ kind: "counter", wrapsAt: 65536, class: "gas" }, { kind: "angle" }],
      states: [{ name: "wet", class: "moisture" }],
    });
    expect(events("x-a")).toEqual(["key A"]);
  });

  test("each press of a button is recorded, but not a retained one", async () => {
    const { client, say, events, world } = await opened();
    for (let count = 0; count < 3; count += 1)
      await client.publish("zigbee2mqtt/bell", '{"action":"single"}');
    await say("zigbee2mqtt/bell", { action: "single" }, { retain: true });
    await world.settle(world.gateway.close());
    await world.open({ sources: plainSources() });
    await world.clock.advance(500);
    expect(events("zigbee2mqtt-bell")).toEqual(Array(4).fill("action single"));
  });
});

describe("limits", () => {
  test("300 metrics and 300 states are stored, and are there after a restart", async () => {
    const { say, metrics, reported, restart } = await withRule(
      { path: "m*", metric: "m{1}" },
      { path: "s*", state: "s{1}" },
    );
    const many = (prefix: string, of: (at: number) => unknown) =>
      Object.fromEntries(Array.from({ length: 300 }, (_, at) => [prefix + at, of(at)]));
    const states = many("s", (at) => `state ${at} ${"x".repeat(60)}`);
    await say("x/a", { ...many("m", (at) => at), ...states });
    await restart();
    await say("x/a", { s0: "new" });
    expect(metrics("x-a")).toEqual(many("m", (at) => [at, ""]));
    expect(reported("x-a")).toEqual({ ...states, s0: "new" });
  });

  test("a message that the topics of two rules match is stored once for each", async () => {
    const rules = ["home/{device}/{what}", "{site}/{device}/bell"].map((topic, at) => ({
      family: `r${at}`,
      topic,
      fields: [{ metric: "n" }],
    }));
    const { say, points } = await opened(() => [new PlainSource([ruleDecoder({ rules, controls: [] })])]);
    await say("home/x/bell", "1");
    expect([points("r0-x", "n").length, points("r1-x", "n").length]).toEqual([1, 1]);
  });

  test("a wanted field is found at the end of a long payload", async () => {
    const { say, metrics } = await withRule({ path: "a.b.c.d.e.f.t", metric: "t" });
    await say("x/a", {
      list: Array.from({ length: 20_000 }, (_, at) => at),
      a: { b: { c: { d: { e: { f: { t: 7 } } } } } },
    });
    expect(metrics("x-a")).toEqual({ t: [7, ""] });
  });
});

describe("identity", () => {
  test("a renamed device keeps its id and history, and takes commands under its new name", async () => {
    const { world, say, ids, points, restart } = await opened();
    await say(LIST, [listed("sensor", "0x1")]);
    await say("zigbee2mqtt/sensor", { temperature: 12, state: "ON" });
    await say(LIST, [listed("fridge", "0x1")]);
    await say("zigbee2mqtt/fridge", { temperature: 4 });
    await restart();
    await say("zigbee2mqtt/fridge", { temperature: 5 });
    expect(ids()).toEqual(["zigbee2mqtt-sensor"]);
    expect(world.gateway.device("zigbee2mqtt-sensor")).toMatchObject({ label: "fridge", address: "0x1" });
    expect(points("zigbee2mqtt-sensor", "temperature").map(({ value }) => value)).toEqual([12, 4, 5]);
    const topics: string[] = [];
    await world.broker
      .connect({ clientId: "bridge" })
      .subscribe("zigbee2mqtt/+/set", ({ topic }) => topics.push(topic));
    await world.settle(world.gateway.setDesired("zigbee2mqtt-sensor", { state: false }));
    await world.clock.advance(200);
    expect(topics).toEqual(["zigbee2mqtt/fridge/set"]);
  });

  test("two devices that swap names keep their own histories, and a new one with an old name gets a new id", async () => {
    const { say, ids, metrics } = await opened();
    await say(LIST, [listed("a", "0x1"), listed("b", "0x2")]);
    for (const [name, temperature] of Object.entries({ a: 1, b: 2 }))
      await say(`zigbee2mqtt/${name}`, { temperature });
    await say(LIST, [listed("b", "0x1"), listed("c", "0x2"), listed("a", "0x3")]);
    for (const [name, temperature] of Object.entries({ b: 11, c: 22, a: 33 }))
      await say(`zigbee2mqtt/${name}`, { temperature });
    expect(ids().map((id) => [id.slice(0, 13), metrics(id).temperature?.[0]])).toEqual([
      ["zigbee2mqtt-a", 11],
      ["zigbee2mqtt-a", 33],
      ["zigbee2mqtt-b", 22],
    ]);
  });

  test("a removed device goes, also if that happened during a restart, and its replacement continues it", async () => {
    const { say, ids, points, restart } = await opened();
    await say(LIST, [listed("fridge", "0x1"), listed("lamp", "0x2")]);
    for (const name of ["fridge", "lamp"]) await say(`zigbee2mqtt/${name}`, { temperature: 1 });
    await restart();
    await say(LIST, [listed("lamp", "0x2"), listed("0x3", "0x3")]);
    expect(ids()).toEqual(["zigbee2mqtt-lamp"]);
    await say("zigbee2mqtt/0x3", { temperature: 2 });
    await say(LIST, [listed("lamp", "0x2"), listed("fridge", "0x3")]);
    await say("zigbee2mqtt/fridge", { temperature: 3 });
    expect(ids()).toEqual(["zigbee2mqtt-fridge", "zigbee2mqtt-lamp"]);
    expect(points("zigbee2mqtt-fridge", "temperature").map(({ value }) => value)).toEqual([1, 3]);
  });

  test("a new device that speaks under a renamed device's old name does not get its history", async () => {
    const { say, ids, metrics } = await opened();
    const announce = (mac: string, t: string) =>
      say(`tasmota/discovery/${mac}/config`, { t, ft: "%prefix%/%topic%/" });
    await announce("A", "plug");
    await say("tele/plug/SENSOR", { ENERGY: { Total: 500 } });
    await announce("A", "lamp");
    await say("tele/plug/SENSOR", { ENERGY: { Total: 1 } });
    await announce("B", "plug");
    await say("tele/lamp/SENSOR", { ENERGY: { Total: 501 } });
    expect(ids().map((id) => metrics(id).energy?.[0])).toEqual([501, 1]);
  });

  test("two bridges keep their devices apart", async () => {
    const { world, say } = await opened(() => [
      new PlainSource(decodersOf(["zigbee2mqtt"], { topics: { zigbee2mqtt: ["house", "barn"] } })),
    ]);
    for (const base of ["house", "barn"]) {
      await say(`${base}/bridge/devices`, [listed("door", base)]);
      await say(`${base}/door`, { contact: true });
    }
    await say("house/bridge/devices", [listed("door", "house")]);
    await say("barn/bridge/state", "offline");
    expect(world.gateway.devices().map(({ id, state }) => `${id} ${state}`)).toEqual([
      "zigbee2mqtt-barn-door offline",
      "zigbee2mqtt-door online",
    ]);
  });
});

describe("time", () => {
  const agesOf = (points: readonly { timeMs: number }[], nowMs: number) =>
    points.map(({ timeMs }) => Math.round((nowMs - timeMs) / MINUTE_MS) + 0);

  test("a logger's readings are stored at their own times, and a wrong clock does not count", async () => {
    const { world, say, points } = await withRule({ path: "t", metric: "t" }, { path: "at", time: true });
    const nowMs = world.clock.wallMs();
    for (const minutes of [10, 20_000, 30, -600])
      await say("x/a", { t: minutes, at: new Date(nowMs - minutes * MINUTE_MS) });
    await say("x/a", { t: 0, at: "1970-01-01T00:00:09Z" });
    await say("x/a", { t: 1, at: new Date(nowMs - 500 * 1440 * MINUTE_MS) });
    await world.clock.advance(2000);
    expect(agesOf(points("x-a", "t"), nowMs)).toEqual([30, 10, 0, 0]);
    // It is older than raw readings are kept, so only the summaries have it.
    const range = { device: "x-a", metric: "t", fromMs: 0, toMs: nowMs - 1440 * MINUTE_MS, limit: 9 };
    expect(world.gateway.history({ ...range, resolution: "hour" })).toMatchObject([{ value: 20_000 }]);
    expect(JSON.stringify(world.gateway.alerts())).toContain("more than 400 days ago");
  });

  test("each sample of a list has its own time, in the rule's time zone", async () => {
    const { world, say, points } = await withRule(
      { path: "s.*.t", metric: "t" },
      { path: "s.*.at", time: true, timeZone: "Asia/Kolkata" },
    );
    const nowMs = world.clock.wallMs();
    const local = (minutes: number) =>
      new Date(nowMs + (330 - minutes) * MINUTE_MS).toISOString().slice(0, 19);
    await say("x/a", {
      s: [
        { t: 1, at: local(90) },
        { t: 2, at: local(45) },
      ],
    });
    expect(agesOf(points("x-a", "t"), nowMs)).toEqual([90, 45]);
  });

  test("an old message does not replace the current state, also after a restart", async () => {
    const { world, say, reported, restart } = await withRule(
      { path: "t", metric: "t" },
      { path: "door", state: "door" },
      { path: "at", time: true },
    );
    const old = { t: 2, door: "open", at: world.clock.wallMs() - 60 * MINUTE_MS };
    await say("x/a", { t: 1, door: "closed", at: world.clock.wallMs() });
    await say("x/a", old);
    await restart();
    await say("x/a", old);
    expect(reported("x-a")).toEqual({ door: false });
  });

  test("samples whose times cannot be used stay one metric", async () => {
    const { say, metrics } = await withRule({ path: "*.t", metric: "t" }, { path: "*.at", time: true });
    await say("x/a", [
      { t: 1, at: "noon" },
      { t: 2, at: "later" },
    ]);
    expect(metrics("x-a")).toEqual({ t: [2, ""] });
  });

  test("an old time without a zone is reported with its remedy", async () => {
    const { world, say } = await withRule({ path: "t", metric: "t" }, { path: "at", time: true });
    await say("x/a", {
      t: 1,
      at: new Date(world.clock.wallMs() - 22 * MINUTE_MS).toISOString().slice(0, 19),
    });
    expect(JSON.stringify(world.gateway.errors())).toContain("timeZone");
  });

  test("with last_seen, a bridge's cache is no reading and no sign of life, also after a restart", async () => {
    const { world, say, points, restart } = await opened();
    const cached = { temperature: 4, last_seen: new Date(world.clock.wallMs()) };
    await say("zigbee2mqtt/a", cached);
    await say("zigbee2mqtt/bridge/state", "offline");
    await world.clock.advance(10 * MINUTE_MS);
    await say("zigbee2mqtt/a", cached);
    expect(world.gateway.device("zigbee2mqtt-a")?.state).toBe("offline");
    await restart();
    await say("zigbee2mqtt/a", cached);
    expect(world.gateway.device("zigbee2mqtt-a")?.state).not.toBe("online");
    expect(points("zigbee2mqtt-a", "temperature")).toHaveLength(1);
    await say("zigbee2mqtt/a", { ...cached, last_seen: new Date(world.clock.wallMs()) });
    expect(world.gateway.device("zigbee2mqtt-a")?.state).toBe("online");
    expect(points("zigbee2mqtt-a", "temperature")).toHaveLength(2);
  });

  test("a changed value within the same second of last_seen is stored", async () => {
    const { world, say, points } = await opened();
    const last_seen = new Date(world.clock.wallMs());
    for (const humidity of [40, 55, 55]) await say("zigbee2mqtt/a", { humidity, last_seen });
    expect(points("zigbee2mqtt-a", "humidity").map(({ value }) => value)).toEqual([40, 55]);
  });

  test("without last_seen, unchanged values right after the bridge's start are its cache", async () => {
    const { world, say, points } = await opened();
    await say("zigbee2mqtt/a", { temperature: 4, linkquality: 90 });
    for (const state of ["offline", "online"]) await say("zigbee2mqtt/bridge/state", { state });
    await say("zigbee2mqtt/a", { temperature: 4 });
    expect(points("zigbee2mqtt-a", "temperature")).toHaveLength(1);
    await world.clock.advance(MINUTE_MS);
    await say("zigbee2mqtt/a", { temperature: 4 });
    expect(points("zigbee2mqtt-a", "temperature")).toHaveLength(2);
  });

  test("single values that repeat a JSON message are not stored twice", async () => {
    const { say, points, events } = await opened();
    await say(LIST, [listed("a", "0x1")]);
    await say("zigbee2mqtt/a", { temperature: 4, action: "on" });
    await say("zigbee2mqtt/a/temperature", "4");
    await say("zigbee2mqtt/a/action", "on");
    expect([points("zigbee2mqtt-a", "temperature").length, events("zigbee2mqtt-a")]).toEqual([
      1,
      ["action on"],
    ]);
  });
});

describe("inspection", () => {
  test("says what became of each field", async () => {
    const { world, say } = await opened();
    await say("tele/plug/SENSOR", {
      ENERGY: { Power: 11, TotalStartTime: "x", Period: 3 },
      DS: { Id: "1", Temperature: null },
      Switch1: "ON",
    });
    const [message] = world.gateway.rawMessages("tasmota-plug");
    expect(message?.payload).toContain('"Period":3');
    expect(
      Object.fromEntries(
        message?.fields.map(({ path, became, name, note }) => [path, `${became}: ${name ?? note}`]) ?? [],
      ),
    ).toEqual({
      "ENERGY.Power": "metric: power",
      Switch1: "state: switch1",
      "DS.Id": expect.stringMatching(/^ignored: This identifies/),
      "DS.Temperature": "ignored: The device sent no value.",
      "ENERGY.Period": expect.stringMatching(/^ignored/),
      "ENERGY.TotalStartTime": expect.stringMatching(/^unread/),
    });
  });

  test("lists the topics that gave no value or could not be read, and no others", async () => {
    const { world, say } = await withRule({ path: "t", metric: "t" });
    await say("x/a", { t: 1 });
    await say("x/b", { temp: 1 });
    await say("x/c", '{"t":');
    expect(world.gateway.unmatchedTopics()).toMatchObject([
      { topic: "x/c", reason: expect.stringContaining("neither text, JSON nor CBOR") },
      { topic: "x/b", payload: '{"temp":1}', reason: expect.stringContaining("no value") },
    ]);
  });
});
