// @module-tag slow
/** What the families do across several messages: announcements, renames, children, events and layouts. */
import { describe, expect, test } from "vitest";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { openedPlain } from "../../../support/gateway/plain-world.ts";

const RETAIN = { retain: true };

async function opened(sources?: () => PlainSource[]) {
  const plain = await openedPlain(sources);
  const { world, client } = plain;
  const events: string[] = [];
  world.gateway.events((event) => {
    if (event.type === "event") events.push(`${event.device} ${event.name}=${event.value}`);
  });
  const published: string[] = [];
  await client.subscribe("#", ({ topic, payload }) => {
    if (!topic.startsWith("tardi/")) published.push(`${topic} ${new TextDecoder().decode(payload)}`);
  });
  return {
    ...plain,
    events,
    ids: () =>
      world.gateway
        .devices()
        .map(({ id }) => id)
        .toSorted(),
    states: (id: string) => world.gateway.shadow(id).reported,
    kinds: (id: string) =>
      Object.fromEntries((world.gateway.device(id)?.metrics ?? []).map(({ name, kind }) => [name, kind])),
    /** Returns what the gateway publishes to set a state. */
    set: async (id: string, args: Record<string, Value>) => {
      published.length = 0;
      const command = world.gateway.command(id, { name: "set", args, timeoutMs: 300 });
      await expect(world.settle(command)).rejects.toMatchObject({ code: "COMMAND_TIMEOUT" });
      return [...published];
    },
  };
}

describe("Tasmota", () => {
  const MAC = "A4CF12B3C4D5";
  const announcement = (more: object, mac = MAC) =>
    [
      `tasmota/discovery/${mac}/config`,
      { t: "plug", hn: "plug-1237", ft: "%prefix%/%topic%/", tp: ["cmnd", "stat", "tele"], ...more },
      RETAIN,
    ] as const;

  test.each([
    ["barn/%topic%/%prefix%/", "barn/plug/tele", "barn/plug/cmnd", "tasmota-plug"],
    ["site/%id%/%prefix%/", `site/${MAC}/tele`, `site/${MAC}/cmnd`, "tasmota-plug"],
    ["site/%topic%/", "site/plug", "site/plug/cmnd", "tasmota-plug"],
    ["%prefix%/%hostname%/", "tele/plug-1237", "cmnd/plug-1237", "tasmota-plug-1237"],
  ])("the gateway follows the announced FullTopic %s", async (ft, tele, cmnd, id) => {
    const { say, ids, set } = await opened();
    await say(...announcement({ ft }));
    await say(`${tele}/STATE`, { POWER: "ON" });
    expect(ids()).toEqual([id]);
    expect(await set(id, { power: false })).toEqual([`${cmnd}/POWER OFF`]);
  });

  test("two devices that share their Topic stay apart", async () => {
    const { say, ids, states } = await opened();
    await say(...announcement({ ft: "barn/%topic%/%prefix%/" }));
    await say(...announcement({ ft: "shed/%topic%/%prefix%/" }, "A4CF12000001"));
    await say("barn/plug/tele/STATE", { POWER: "ON" });
    await say("shed/plug/tele/STATE", { POWER: "OFF" });
    expect(ids().map(states)).toEqual([{ power: true }, { power: false }]);
  });

  test("StateText counts even if it is announced after the state", async () => {
    const { say, states } = await opened();
    await say("tele/plug/STATE", { POWER: "AN" });
    await say(...announcement({ state: ["AUS", "AN", "UM", "HALT"] }));
    expect(states("tasmota-plug")).toEqual({ power: true });
  });

  test("a renamed device keeps its id, and takes commands on its new topic at once", async () => {
    const { say, ids, set, states } = await opened();
    await say(...announcement({}));
    await say("tele/plug/STATE", { POWER: "ON" });
    await say(...announcement({ t: "lamp" }));
    expect(await set("tasmota-plug", { power: false })).toEqual(["cmnd/lamp/POWER OFF"]);
    await say("stat/lamp/RESULT", { POWER: "OFF" });
    expect(ids()).toEqual(["tasmota-plug"]);
    expect(states("tasmota-plug")).toEqual({ power: false });
  });

  test("an empty announcement removes a device once, and the device returns if it still speaks", async () => {
    const { say, ids } = await opened();
    const [topic] = announcement({});
    await say(...announcement({}));
    await say("tele/plug/STATE", { POWER: "ON" });
    await say(topic, "", RETAIN);
    expect(ids()).toEqual([]);
    await say("tele/plug/STATE", { POWER: "OFF" });
    await say(topic, "", RETAIN);
    expect(ids()).toEqual(["tasmota-plug"]);
  });

  test("buttons and detached switches give events, and a switch also gives its state", async () => {
    const { say, events, states } = await opened();
    await say("stat/wall/RESULT", { Button1: { Action: "DOUBLE" } });
    await say("stat/wall/RESULT", { Button1: { Action: "DOUBLE" } });
    await say("stat/wall/RESULT", { Switch2: { Action: "ON" } });
    expect(events).toEqual(
      ["button1=DOUBLE", "button1=DOUBLE", "switch2=ON"].map((one) => `tasmota-wall ${one}`),
    );
    expect(states("tasmota-wall")).toEqual({ switch2: true });
  });

  test("a counter in timer mode is a measurement in seconds, even if it is zero", async () => {
    const { say, metrics, kinds } = await opened();
    await say("tele/well/SENSOR", '{"COUNTER":{"C1":8,"C2":0.000000}}');
    expect(metrics("tasmota-well")).toEqual({ "counter-c1": [8, ""], "counter-c2": [0, "s"] });
    expect(kinds("tasmota-well")).toEqual({ "counter-c1": "counter", "counter-c2": "measurement" });
  });

  const plug = { Device: "0x4773", Name: "Pump", Power: 1, Temperature: 21.5, Endpoint: 1 };
  test.each([
    ["by default", "tele/zb/SENSOR", { ZbReceived: { "0x4773": plug } }],
    ["with SetOption100", "tele/zb/SENSOR", { Pump: plug }],
    ["with SetOption119", "tele/zb/SENSOR", { ZbReceived: plug }],
    ["with SetOption89", "tele/zb/4773/SENSOR", { ZbReceived: { "0x4773": plug } }],
    ["with SetOption89, 118 and 119", "tele/zb/4773/ZbReceived", plug],
  ])("a Zigbee device is a device of its own %s", async (_, topic, payload) => {
    const { say, metrics, states, set } = await opened();
    await say(topic, payload);
    expect(metrics("tasmota-zb-pump")).toEqual({ temperature: [21.5, "Cel"] });
    expect(states("tasmota-zb-pump")).toEqual({ power: true });
    expect(await set("tasmota-zb-pump", { power: false })).toEqual([
      'cmnd/zb/ZbSend {"Device":"0x4773","Endpoint":1,"Send":{"Power":0}}',
    ]);
  });

  test("a Zigbee alarm's low battery ends, and the bridge's cache gives no readings", async () => {
    const { say, metrics, states } = await opened();
    const from = (values: object) => ({ "0x1A2B": { Device: "0x1A2B", Name: "Sink", ...values } });
    await say("tele/zb/SENSOR", { ZbReceived: from({ ZoneStatusChange: 9, Water: 1, BatteryLow: 1 }) });
    expect(states("tasmota-zb-sink")).toEqual({ water: true, tamper: false, "battery-low": true });
    await say("tele/zb/SENSOR", { ZbReceived: from({ ZoneStatusChange: 0, Water: 0 }) });
    expect(states("tasmota-zb-sink")).toEqual({ water: false, tamper: false, "battery-low": false });
    await say("tele/zb/SENSOR", { ZbInfo: from({ Temperature: 20 }) });
    expect(metrics("tasmota-zb-sink").temperature).toBeUndefined();
  });
});

describe("Shelly", () => {
  const notified = (method: string, params: object) => ({ src: "shellyplus1-a8032ab1", method, params });

  test("each press is one event, although the first generation repeats its last one", async () => {
    const { say, events } = await opened();
    for (const count of [1, 1, 2]) await say("shellies/i3/input_event/0", { event: "S", event_cnt: count });
    const press = { events: [{ component: "input:0", id: 0, event: "long_push" }] };
    await say("shellyplus1-a8032ab1/events/rpc", notified("NotifyEvent", press));
    expect(events).toEqual([
      "shelly-i3 input-0=S",
      "shelly-i3 input-0=S",
      expect.stringMatching(/ input-0=long_push$/),
    ]);
  });

  test("a device with a prefix of its own is recognised, and keeps its id when the prefix changes", async () => {
    const { say, ids, set } = await opened();
    const on = notified("NotifyStatus", { "switch:0": { output: true } });
    await say("other/status/switch:0", { output: true });
    await say("porch/events/rpc", on);
    await say("gate/events/rpc", on);
    expect(ids()).toEqual(["shelly-porch"]);
    expect(await set("shelly-porch", { "switch-0": false })).toEqual(["gate/command/switch:0 off"]);
  });

  test.each([
    ["roller/0/pos", "-1"],
    ["sensor/tilt", "-1"],
    ["sensor/vibration", "-1"],
    ["sensor/state", "unknown"],
    ["ext_temperature/0", "999"],
  ])("%s %s is no value", async (topic, payload) => {
    const { say, metrics, states } = await opened();
    await say("shellies/one/online", "true");
    await say(`shellies/one/${topic}`, payload);
    expect([metrics("shelly-one"), states("shelly-one")]).toEqual([{}, {}]);
  });
});

describe("ESPHome", () => {
  test("a node's prefix is learned from its discovery message", async () => {
    const { say, ids, metrics } = await opened();
    const config = {
      stat_t: "home/attic/sensor/heat/state",
      avty_t: "home/attic/status",
      unit_of_meas: "°F",
      dev: { ids: "a4cf12b3c4d5" },
    };
    await say("homeassistant/sensor/attic/heat/config", config, RETAIN);
    await say(config.stat_t, "70.7");
    expect(ids()).toEqual(["esphome-home-attic"]);
    expect(metrics("esphome-home-attic")).toEqual({ heat: [21.5, "Cel"] });
  });

  test("a text sensor gives a text, and a sensor without a value gives nothing", async () => {
    const { say, states, metrics } = await opened();
    await say("attic/sensor/ssid/state", "open");
    await say("attic/sensor/heat/state", "nan");
    expect([states("esphome-attic"), metrics("esphome-attic")]).toEqual([{ ssid: "open" }, {}]);
  });

  test("another firmware's topic that looks like a node's is read by its template", async () => {
    const { say, ids, metrics } = await opened();
    const config = {
      name: "Level",
      stat_t: "tank/sensor/all/state",
      val_tpl: "{{ value_json.level }}",
      unit_of_meas: "cm",
      dev: { ids: "tank", name: "Tank" },
    };
    await say("homeassistant/sensor/tank/level/config", config, RETAIN);
    await say(config.stat_t, { level: 41 });
    expect(ids()).toEqual(["ha-tank"]);
    expect(metrics("ha-tank")).toEqual({ level: [41, "cm"] });
  });
});

describe("Homie", () => {
  test("a property that is not retained gives events, and so does an alert", async () => {
    const { say, events } = await opened();
    const bell = { properties: { ring: { datatype: "enum", retained: false } } };
    await say("homie/5/door/$description", { nodes: { bell } }, RETAIN);
    await say("homie/5/door/bell/ring", "short");
    await say("homie/5/door/bell/ring", "short");
    await say("homie/5/door/$alert/battery", "Low");
    expect(events).toEqual(
      ["bell-ring=short", "bell-ring=short", "alert-battery=Low"].map((one) => `homie-door ${one}`),
    );
  });

  test("statistics and the nodes of an array have their units, and an empty state removes the device", async () => {
    const { say, ids, metrics } = await opened();
    await say("homie/car/wheels/pressure/$unit", "psi", RETAIN);
    await say("homie/car/wheels_1/pressure", "32");
    await say("homie/car/$stats/battery", "80");
    expect(metrics("homie-car")).toEqual({ "wheels-1-pressure": [32, "[psi]"], battery: [80, "%"] });
    await say("homie/car/$state", "", RETAIN);
    expect(ids()).toEqual([]);
  });
});

describe("rtl_433", () => {
  const TOPIC = "rtl_433/attic/events";

  test("rain is a counter apart from its tips, and the wind's direction is an angle", async () => {
    const { say, metrics, kinds } = await opened();
    await say(TOPIC, { model: "Auriol", id: 1, rain_mm: 11.6, rain: 10, wind_dir_deg: 350 });
    expect(metrics("rtl433-auriol-1")).toEqual({
      rain: [11.6, "mm"],
      "rain-tips": [10, ""],
      "wind-dir": [350, "deg"],
    });
    expect(kinds("rtl433-auriol-1")).toEqual({
      rain: "counter",
      "rain-tips": "counter",
      "wind-dir": "angle",
    });
  });

  test("Efergy's optical reader gives a power", async () => {
    const { say, metrics } = await opened();
    await say(TOPIC, { model: "Efergy-Optical", id: 1, energy_kWh: 0.36 });
    expect(metrics("rtl433-efergy-optical-1")).toEqual({ power: [0.36, "kW"] });
  });

  test("a leak is a boolean, a button is an event, and a code stays a text", async () => {
    const { say, states, events } = await opened();
    await say(TOPIC, { model: "Acurite", id: 1, leak_detected: 1, button: 2, code: "0012e3" });
    expect(states("rtl433-acurite-1")).toEqual({ "leak-detected": true, code: "0012e3" });
    expect(events).toEqual(["rtl433-acurite-1 button=2"]);
  });
});

test("plain.topics replaces the layouts, for readings and for commands", async () => {
  const topics = {
    tasmota: ["barn/%topic%/%prefix%/"],
    shelly: ["home/{device}"],
    esphome: ["nodes/{device}"],
    homie: ["devices"],
    rtl433: ["radio/events"],
  };
  const decoders = decodersOf(["tasmota", "shelly", "esphome", "homie", "rtl433"], { topics });
  const { say, ids, set } = await opened(() => [new PlainSource(decoders)]);
  await say("tele/unlisted/STATE", { POWER: "ON" });
  await say("barn/a/tele/STATE", { POWER: "ON" });
  await say("home/b/status/switch:0", { output: true });
  await say("nodes/c/switch/fan/state", "ON");
  await say("devices/d/room/heat", "20");
  await say("radio/events", { model: "E", temperature_C: 3 });
  expect(ids()).toEqual(["esphome-c", "homie-d", "rtl433-e", "shelly-b", "tasmota-a"]);
  expect(await set("tasmota-a", { power: false })).toEqual(["barn/a/cmnd/POWER OFF"]);
  expect(await set("shelly-b", { "switch-0": false })).toEqual(["home/b/command/switch:0 off"]);
  expect(await set("esphome-c", { fan: false })).toEqual(["nodes/c/switch/fan/command OFF"]);
});
