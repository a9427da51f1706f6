// @module-tag slow
/**
 * Plain MQTT devices: payloads as the families' public documentation prints them become the right metrics,
 * states and commands.
 */
import { encode } from "cbor-x";
import { describe, expect, test, vi } from "vitest";
import { deviceIdOf } from "../../../../host/gateway/devices/plain/decoder.ts";
import { DeviceNames } from "../../../../host/gateway/devices/plain/names.ts";
import { readPayload } from "../../../../host/gateway/devices/plain/payload.ts";
import { PAYLOAD_BYTES_MAX } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { MODEL_VALUES_MAX } from "../../../../host/model/device-model.ts";
import { GatewayWorld } from "../../../support/gateway/gateway-world.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

describe("Homie", () => {
  // homieiot.github.io: Homie convention 4.0, topology, device life cycle.
  test("numbers are metrics, the rest is state, $state is presence, attributes are neither", async () => {
    const { world, say, metrics } = await openedPlain();
    await say("homie/super-car/$name", "Super car", { retain: true });
    await say("homie/super-car/$fw/version", "1.0", { retain: true });
    await say("homie/super-car/engine/$name", "Car engine", { retain: true });
    await say("homie/super-car/engine/temperature/$unit", "°C", { retain: true });
    await say("homie/super-car/engine/temperature", "21.5", { retain: true });
    await say("homie/super-car/lights/on", "true", { retain: true });
    await say("homie/super-car/$state", "ready", { retain: true });
    expect(metrics("homie-super-car")).toEqual({ "engine-temperature": [21.5, "Cel"] });
    expect(world.gateway.shadow("homie-super-car").reported).toEqual({ "lights-on": true });
    expect(world.gateway.device("homie-super-car")?.state).toBe("online");
    await say("homie/super-car/$state", "lost", { retain: true });
    expect(world.gateway.device("homie-super-car")?.state).toBe("offline");
  });
});

describe("Tasmota", () => {
  // tasmota.github.io/docs: MQTT, Status-Responses, Power-Monitoring-Calibration.
  const STATE = {
    Time: "2019-08-12T13:28:09",
    Uptime: "0T01:10:09",
    UptimeSec: 4209,
    Heap: 27,
    SleepMode: "Dynamic",
    Sleep: 50,
    LoadAvg: 19,
    MqttCount: 1,
    POWER: "ON",
    Wifi: {
      AP: 1,
      SSId: "net",
      BSSId: "00:00:00:00:00:00",
      Channel: 1,
      RSSI: 100,
      Signal: -43,
      LinkCount: 1,
      Downtime: "0T00:00:06",
    },
  };
  const SENSOR = {
    Time: "2019-08-12T13:28:19",
    ENERGY: {
      TotalStartTime: "2018-11-23T15:33:47",
      Total: 3.185,
      Yesterday: 0.058,
      Today: 0.041,
      Period: 0,
      Power: 11,
      ApparentPower: 27,
      ReactivePower: 25,
      Factor: 0.41,
      Voltage: 234,
      Current: 0.117,
    },
    AM2301: { Temperature: 22.5, Humidity: 41.3, DewPoint: 8.7 },
    TempUnit: "C",
  };

  test("a plug with a sensor", async () => {
    const { world, say, metrics } = await openedPlain();
    await say("tele/Plug_1/LWT", "Online", { retain: true });
    await say("tele/Plug_1/STATE", STATE);
    await say("tele/Plug_1/SENSOR", SENSOR);
    expect(metrics("tasmota-plug-1")).toEqual({
      uptime: [4209, "s"],
      "wifi-signal": [-43, "dBm"],
      power: [11, "W"],
      "apparent-power": [27, "V.A"],
      "reactive-power": [25, "var"],
      "power-factor": [0.41, "1"],
      voltage: [234, "V"],
      current: [0.117, "A"],
      energy: [3.185, "kW.h"],
      "energy-today": [0.041, "kW.h"],
      "energy-yesterday": [0.058, "kW.h"],
      "am2301-temperature": [22.5, "Cel"],
      "am2301-humidity": [41.3, "%"],
      "am2301-dew-point": [8.7, "Cel"],
    });
    expect(world.gateway.shadow("tasmota-plug-1").reported).toEqual({ power: true });
    expect(world.gateway.device("tasmota-plug-1")).toMatchObject({
      state: "online",
      app: "tasmota",
      commands: ["set"],
    });
    await say("tele/Plug_1/LWT", "Offline");
    expect(world.gateway.device("tasmota-plug-1")?.state).toBe("offline");
  });

  test("is switched by its shadow and by a command, and answers when it says so", async () => {
    const { world, client, say } = await openedPlain();
    const heard: string[] = [];
    await client.subscribe("cmnd/#", ({ topic, payload }) =>
      heard.push(`${topic} ${new TextDecoder().decode(payload)}`),
    );
    await say("stat/Plug_1/RESULT", { POWER1: "OFF", POWER2: "OFF", Dimmer: 10 });
    await world.settle(world.gateway.setDesired("tasmota-plug-1", { power2: true, dimmer: 40 }));
    await world.clock.advance(200);
    expect(heard).toEqual(["cmnd/Plug_1/POWER2 ON", "cmnd/Plug_1/Dimmer 40"]);
    await say("stat/Plug_1/RESULT", { POWER2: "ON" });
    await say("stat/Plug_1/RESULT", { Dimmer: 40 });
    expect(world.gateway.shadow("tasmota-plug-1")).toMatchObject({ delta: {}, reportedVersion: 1 });
    const command = world.gateway.command("tasmota-plug-1", { name: "set", args: { power1: true } });
    await world.clock.advance(500);
    expect(heard.at(-1)).toBe("cmnd/Plug_1/POWER1 ON");
    await say("stat/Plug_1/RESULT", { POWER1: "ON" });
    await expect(world.settle(command)).resolves.toMatchObject({ state: "acked", result: true });
    const silent = world.gateway.command("tasmota-plug-1", {
      name: "set",
      args: { power1: false },
      timeoutMs: 1000,
    });
    await expect(world.settle(silent)).rejects.toMatchObject({ code: "COMMAND_TIMEOUT" });
    const wrong = world.gateway.command("tasmota-plug-1", { name: "set", args: { window: true } });
    await expect(world.settle(wrong)).rejects.toMatchObject({ code: "COMMAND_REJECTED" });
  });

  test("gets no command late: none is kept for it while it is away, and none that timed out is in the way", async () => {
    const { world, client, say } = await openedPlain();
    const heard: string[] = [];
    await client.subscribe("cmnd/+/POWER", ({ payload }) => heard.push(new TextDecoder().decode(payload)));
    await say("stat/Plug_1/RESULT", { POWER: "OFF" });
    const publish = vi.spyOn(world.broker, "publish");
    const set = (power: boolean) =>
      world.settle(
        world.gateway.command("tasmota-plug-1", { name: "set", args: { power }, timeoutMs: 1000 }),
      );
    for (let times = 0; times < 9; times += 1)
      await expect(set(true)).rejects.toMatchObject({ code: "COMMAND_TIMEOUT" });
    expect(heard).toEqual(Array.from({ length: 9 }, () => "ON"));
    expect(publish).toHaveBeenCalledWith("cmnd/Plug_1/POWER", "ON", { qos: 0 });
    await say("tele/Plug_1/LWT", "Offline");
    await expect(set(true)).rejects.toMatchObject({ code: "COMMAND_TIMEOUT" });
    await say("tele/Plug_1/LWT", "Online");
    await world.clock.advance(5000);
    expect(heard).toHaveLength(9);
  });
});

describe("Shelly", () => {
  // shelly-api-docs.shelly.cloud: Gen1 MQTT; Gen2 Switch status notifications.
  test("Gen1: relay, power, energy in watt-minutes", async () => {
    const { world, client, say, metrics } = await openedPlain();
    await say("shellies/shelly1pm-68C63AFB6B3A/online", "true");
    await say("shellies/shelly1pm-68C63AFB6B3A/announce", {
      id: "shelly1pm-68C63AFB6B3A",
      fw_ver: "20200827-065344/v1.8.3",
    });
    await say("shellies/shelly1pm-68C63AFB6B3A/relay/0", "on");
    await say("shellies/shelly1pm-68C63AFB6B3A/relay/0/power", "12.75");
    await say("shellies/shelly1pm-68C63AFB6B3A/relay/0/energy", "60000");
    await say("shellies/shelly1pm-68C63AFB6B3A/temperature", "41.23");
    const id = "shelly1pm-68c63afb6b3a";
    expect(metrics(id)).toEqual({
      "relay-0-power": [12.75, "W"],
      "relay-0-energy": [1, "kW.h"],
      temperature: [41.23, "Cel"],
    });
    expect(world.gateway.device(id)?.version).toBe("20200827-065344/v1.8.3");
    const heard: string[] = [];
    await client.subscribe("shellies/+/relay/0/command", ({ payload }) =>
      heard.push(new TextDecoder().decode(payload)),
    );
    await world.settle(world.gateway.setDesired(id, { "relay-0": false }));
    await world.clock.advance(100);
    expect(heard).toEqual(["off"]);
  });

  test("Gen2: a switch's status", async () => {
    const { world, client, say, metrics } = await openedPlain();
    const id = "shellyplus1pm-a8032ab12345";
    await say(`${id}/status/switch:0`, {
      id: 0,
      source: "WS_in",
      output: false,
      apower: 8.9,
      voltage: 237.5,
      current: 0.052,
      aenergy: { total: 6532.1, by_minute: [45.199, 47.141, 88.397], minute_ts: 1626935779 },
      temperature: { tC: 23.5, tF: 74.4 },
    });
    expect(metrics(id)).toEqual({
      "switch-0-power": [8.9, "W"],
      "switch-0-voltage": [237.5, "V"],
      "switch-0-current": [0.052, "A"],
      "switch-0-energy": [6.5321, "kW.h"],
      "switch-0-temperature": [23.5, "Cel"],
    });
    const heard: string[] = [];
    await client.subscribe(`${id}/command/#`, ({ topic, payload }) =>
      heard.push(`${topic} ${new TextDecoder().decode(payload)}`),
    );
    await world.settle(world.gateway.setDesired(id, { "switch-0": true }));
    await world.clock.advance(100);
    expect(heard).toEqual([`${id}/command/switch:0 on`]);
  });
});

describe("ESPHome", () => {
  // esphome.io: MQTT Client Component.
  test("sensors, a binary sensor, a switch, a light", async () => {
    const { world, client, say, metrics } = await openedPlain();
    await say("livingroom/status", "online");
    await say("livingroom/sensor/bme280_temperature/state", "21.7");
    await say("livingroom/sensor/bme280_humidity/state", "48.2");
    await say("livingroom/sensor/lux/state", "nan");
    await say("livingroom/binary_sensor/motion/state", "ON");
    await say("livingroom/switch/fan/state", "OFF");
    await say("livingroom/light/lamp/state", { state: "ON", brightness: 155, color_mode: "brightness" });
    expect(metrics("esphome-livingroom")).toEqual({
      "bme280-temperature": [21.7, ""],
      "bme280-humidity": [48.2, ""],
    });
    expect(world.gateway.shadow("esphome-livingroom").reported).toEqual({
      motion: true,
      fan: false,
      lamp: true,
      "lamp-level": 155,
    });
    const heard: string[] = [];
    await client.subscribe("livingroom/switch/fan/command", ({ payload }) =>
      heard.push(new TextDecoder().decode(payload)),
    );
    await world.settle(world.gateway.setDesired("esphome-livingroom", { fan: true }));
    await world.clock.advance(100);
    expect(heard).toEqual(["ON"]);
  });
});

describe("Zigbee2MQTT", () => {
  // zigbee2mqtt.io: MQTT Topics and Messages.
  test("a climate sensor, a plug, availability as JSON", async () => {
    const { world, client, say, metrics } = await openedPlain();
    await say("zigbee2mqtt/bridge/state", { state: "online" });
    await say("zigbee2mqtt/Bath Room", {
      temperature: 27.34,
      humidity: 44.72,
      pressure: 993,
      battery: 100,
      voltage: 2995,
      linkquality: 96,
    });
    await say("zigbee2mqtt/plug", { state: "ON", power: 12.1, linkquality: 120 });
    await say("zigbee2mqtt/plug/availability", { state: "online" });
    expect(metrics("zigbee2mqtt-bath-room")).toEqual({
      temperature: [27.34, "Cel"],
      humidity: [44.72, "%"],
      pressure: [993, ""],
      battery: [100, "%"],
      voltage: [2995, ""],
      "link-quality": [96, "1"],
    });
    const heard: string[] = [];
    await client.subscribe("zigbee2mqtt/plug/set", ({ payload }) =>
      heard.push(new TextDecoder().decode(payload)),
    );
    await world.settle(world.gateway.setDesired("zigbee2mqtt-plug", { state: false }));
    await world.clock.advance(100);
    expect(heard).toEqual(['{"state":"OFF"}']);
    await say("zigbee2mqtt/plug/availability", { state: "offline" });
    expect(world.gateway.device("zigbee2mqtt-plug")?.state).toBe("offline");
    expect(world.gateway.devices().map(({ id }) => id)).toEqual([
      "zigbee2mqtt-bath-room",
      "zigbee2mqtt-bridge",
      "zigbee2mqtt-plug",
    ]);
  });
});

describe("what comes from anybody", () => {
  test("is bounded and makes no device of nonsense", async () => {
    const { world, say } = await openedPlain();
    await say("zigbee2mqtt/a", "{not json");
    await say("zigbee2mqtt/a", "[1,2,3]");
    await say("zigbee2mqtt/a", '{"temperature":{},"humidity":null,"battery":"1e999"}');
    await say("zigbee2mqtt/---", { temperature: 1 });
    await say("tele//SENSOR", { ENERGY: { Power: 1 } });
    await say("tele/gone/LWT", "Offline");
    await say("zigbee2mqtt/__proto__", { state_: "ON" });
    await say("zigbee2mqtt/big", JSON.stringify({ temperature: 1, fill: "x".repeat(PAYLOAD_BYTES_MAX) }));
    expect(world.gateway.devices().filter(({ id }) => id !== "zigbee2mqtt-proto")).toEqual([]);
    expect(world.gateway.errors().map(({ code }) => code)).toEqual([
      "PAYLOAD_OVERSIZE",
      "DEVICE_ID_INVALID",
      "PAYLOAD_UNREADABLE",
    ]);
  });

  test("metrics beyond the limit are left out and counted, and the others are kept", async () => {
    const { world, say, metrics } = await openedPlain();
    const many = Object.fromEntries(
      Array.from({ length: MODEL_VALUES_MAX + 10 }, (_, at) => [`DS18B20-${at + 10}`, { Temperature: at }]),
    );
    await say("tele/many/SENSOR", many);
    const kept = Object.keys(metrics("tasmota-many")).length;
    expect(kept).toBe(MODEL_VALUES_MAX);
    expect(world.meter.counts.get("tardigrade_plain_metrics_left_out_total")).toBe(10);
  });

  test("a retained reading is not stored again when the gateway starts anew", async () => {
    const world = new GatewayWorld();
    const client = world.broker.connect({ clientId: "z2m" });
    await client.publish("zigbee2mqtt/a", '{"temperature":20,"state":"ON"}', { qos: 1, retain: true });
    await world.open({ sources: plainSources() });
    await world.clock.advance(500);
    expect(world.gateway.device("zigbee2mqtt-a")?.counts.readings).toBe(0);
    expect(world.gateway.shadow("zigbee2mqtt-a").reported).toEqual({ state: true });
  });

  test.each([
    ["tasmota", "DVES_12AB", "tasmota-dves-12ab"],
    ["tank", "tank1", "tank-tank1"],
    ["tank", "Tank 1", "tank-1"],
    ["shelly", "shelly1-98F4", "shelly1-98f4"],
    ["zigbee2mqtt", "0x00158d0001d82999", "zigbee2mqtt-0x00158d0001d82999"],
    ["esphome", "äöü", ""],
    ["esphome", "a".repeat(60), `esphome-${"a".repeat(23)}`],
  ])("%s %s is %s", (family, name, id) => expect(deviceIdOf(family, name)).toBe(id));
});

describe("names", () => {
  const named = async (...names: readonly string[]) => {
    const { world, say } = await openedPlain();
    for (const name of names) await say(`zigbee2mqtt/${name}`, { temperature: 20 });
    return world.gateway.devices().map(({ id, label }) => [id, label]);
  };

  test("of any script, with slashes, long or alike, are devices of their own that can be read", async () => {
    expect(await named("Кухня", "客厅灯", "Küche", "kitchen/floor light", "lamp 1", "Lamp-1")).toEqual(
      [
        ["zigbee2mqtt-kitchen-floor-light", "kitchen/floor light"],
        ["zigbee2mqtt-kuche", "Küche"],
        ["zigbee2mqtt-kukhnya", "Кухня"],
        ["zigbee2mqtt-lamp-1", "lamp 1"],
        ["zigbee2mqtt-lamp-1-814328", "Lamp-1"],
        ["zigbee2mqtt-ketingdeng", "客厅灯"],
      ].toSorted(([a = ""], [b = ""]) => (a < b ? -1 : 1)),
    );
  });

  test("keep their ids whoever speaks first after a restart, and an id of an earlier version stays", async () => {
    const world = new GatewayWorld();
    await world.open({ sources: plainSources() });
    const say = async (name: string) => {
      await world.broker
        .connect({ clientId: name })
        .publish(`zigbee2mqtt/${name}`, '{"temperature":20}', { qos: 1 });
      await world.clock.advance(150);
    };
    for (const name of ["lamp 1", "Lamp-1"]) await say(name);
    const ids = world.gateway.devices().map(({ id }) => id);
    await world.crash("kill", { sources: plainSources() });
    for (const name of ["Lamp-1", "lamp 1"]) await say(name);
    expect(world.gateway.devices().map(({ id }) => id)).toEqual(ids);
    const plain = "zigbee2mqtt-1";
    const idBeside = (label: string) => {
      const known = (id: string) => (id === plain ? { label, metrics: [] } : undefined);
      return new DeviceNames("zigbee2mqtt", { known, knownOf: () => [plain] }).idOf({
        name: "Лампа 1",
        plain,
      });
    };
    expect(idBeside("")).toBe(plain);
    for (const label of ["", "tank1"]) {
      const known = (id: string) => (id === "tank1" ? { label, metrics: [] } : undefined);
      const names = new DeviceNames("tank", { known, knownOf: () => ["tank1"] });
      expect(names.idOf({ name: "tank1", plain: deviceIdOf("tank", "tank1") })).toBe("tank1");
    }
    expect(idBeside("Датчик 1")).toBe("zigbee2mqtt-lampa-1");
  });
});

describe("payloads", () => {
  const read = (payload: string | Uint8Array) =>
    readPayload(typeof payload === "string" ? new TextEncoder().encode(payload) : payload);

  test("with the zero byte that closes a string in C, or as a text in quotes", () => {
    expect(['{"a":1}\0', "21.5\0\0", '"21.5"', '"ON"\n', '"a" and "b"'].map(read)).toEqual([
      { a: 1 },
      "21.5",
      "21.5",
      "ON",
      '"a" and "b"',
    ]);
    expect(read(Uint8Array.of(0xa1, 0x61, 0x61, 0))).toEqual({ a: 0 });
  });

  test("as firmware writes them", () => {
    expect(read('{"a":nan,"b":-inf,"c":"nan, inf","d":[1,NaN]}')).toEqual({
      ...{ a: null, b: null, c: "nan, inf", d: [1, null] },
    });
    expect(read('{"energy":12345678901234567890,"count":9007199254740991}')).toEqual({
      ...{ energy: "12345678901234567890", count: 9007199254740991 },
    });
    expect(read("on")).toBe("on");
    expect(read("{half")).toBeUndefined();
    expect(read(new Uint8Array([0xff, 0xd8, 0xff, 0xe0]))).toBeUndefined();
    expect(read(encode({ temperature: 21.5, on: true, big: 2n ** 60n }))).toEqual({
      ...{ temperature: 21.5, on: true, big: "1152921504606846976" },
    });
  });

  test("numbers come whole, in CBOR too", async () => {
    const { say, metrics } = await openedPlain();
    await say("zigbee2mqtt/meter", encode({ energy: 1234567890123.5 }));
    expect(metrics("zigbee2mqtt-meter")).toEqual({ energy: [1234567890123.5, "kW.h"] });
  });

  test("that cannot be read are told once, with their topic", async () => {
    const { world, say } = await openedPlain();
    for (let times = 0; times < 3; times += 1) await say("tele/plug/SENSOR", '{"ENERGY":');
    expect(world.gateway.errors()).toMatchObject([{ code: "PAYLOAD_UNREADABLE", count: 1 }]);
    expect(JSON.stringify(world.gateway.errors())).toContain("tele/plug/SENSOR");
  });
});

describe("who is there", () => {
  test("a retained message is no sign of life, and a retained last will says that it is gone", async () => {
    const world = new GatewayWorld();
    const client = world.broker.connect({ clientId: "esp" });
    const retained = { qos: 1, retain: true } as const;
    await client.publish("freezer/status", "offline", retained);
    await client.publish("freezer/switch/relay/state", "ON", retained);
    await client.publish("pump/switch/relay/state", "ON", retained);
    await world.open({ sources: plainSources() });
    await world.clock.advance(500);
    expect(world.gateway.devices().map(({ id, state }) => [id, state])).toEqual([
      ["esphome-freezer", "offline"],
      ["esphome-pump", "unknown"],
    ]);
    await world.settle(world.gateway.setDesired("esphome-freezer", { relay: false }));
    await world.clock.advance(10_000);
    expect(world.gateway.device("esphome-freezer")?.state).toBe("offline");
  });

  test("a device keeps its firmware's version when only the gateway restarts", async () => {
    const { world, say } = await openedPlain();
    const power = { ENERGY: { Power: 1 } };
    await say("tele/b/SENSOR", power);
    await say("tele/b/INFO1", { Info1: { Version: "14.0.0(tasmota)" } });
    await world.crash("kill", { sources: plainSources() });
    await say("tele/b/SENSOR", power);
    expect(world.gateway.device("tasmota-b")?.version).toBe("14.0.0(tasmota)");
  });

  test("with its bridge all devices are gone", async () => {
    const { world, say } = await openedPlain();
    await say("zigbee2mqtt/a", { temperature: 1 });
    await say("tele/b/SENSOR", { ENERGY: { Power: 1 } });
    await say("zigbee2mqtt/bridge/state", { state: "offline" });
    expect(world.gateway.devices().map(({ state }) => state)).toEqual(["online", "offline"]);
    await say("zigbee2mqtt/a", { temperature: 1 });
    expect(world.gateway.device("zigbee2mqtt-a")?.state).toBe("online");
  });

  test("Home Assistant's own topics make no device", async () => {
    const { world, say } = await openedPlain();
    await say("homeassistant/status", "online");
    await say("homeassistant/sensor/sun/state", "1");
    expect(world.gateway.devices()).toEqual([]);
  });
});
