// @module-tag slow
/**
 * Home Assistant's discovery as an input. The messages have the keys, topics and templates that each
 * firmware's source code writes. The names, numbers and addresses in them are made up.
 */
import { describe, expect, test } from "vitest";
import { decodersOf } from "../../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../../host/gateway/devices/plain/plain-source.ts";
import { openTemplates } from "../../../../host/io/templates.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { openedPlain, plainSources } from "../../../support/gateway/plain-world.ts";

const templates = openTemplates();
const alone = () => [new PlainSource(decodersOf(["homeassistant"], { templates }))];

async function opened(sources = alone) {
  const plain = await openedPlain(sources);
  const { world, client, say } = plain;
  const heard: string[] = [];
  await client.subscribe("#", ({ topic, payload }) => {
    if (!topic.startsWith("tardi/")) heard.push(`${topic} ${new TextDecoder().decode(payload)}`);
  });
  return {
    ...plain,
    ids: () => world.gateway.devices().map(({ id }) => id),
    device: (id: string) => world.gateway.device(id),
    reported: (id: string) => world.gateway.shadow(id).reported,
    events: (device: string) =>
      world.gateway.logs({ device, limit: 100 }).entries.map(({ name, value }) => `${name} ${value}`),
    announce: (place: string, config: unknown) =>
      say(`homeassistant/${place}/config`, config, { retain: true }),
    /** Returns what the command publishes, and how it ends while the device does not answer. */
    set: async (id: string, args: Record<string, Value>) => {
      heard.length = 0;
      const end = await world.settle(world.gateway.command(id, { name: "set", args, timeoutMs: 300 })).then(
        ({ state }) => state,
        ({ code }) => code,
      );
      await world.clock.advance(50);
      return end === "COMMAND_TIMEOUT" ? heard.join() : `${heard.join()} (${end})`;
    },
  };
}

describe("firmwares", () => {
  // esphome/components/mqtt/mqtt_component.cpp, mqtt_climate.cpp, mqtt_light.cpp and mqtt_cover.cpp
  test("ESPHome", async () => {
    const { say, announce, metrics, reported, device, set, events } = await opened();
    const dev = {
      ids: "a8032a010203",
      name: "hall",
      sw: "2024.10.2 (Oct 25 2024)",
      cns: [["mac", "a8032a010203"]],
    };
    const entity = (kind: string, item: string, more: object) =>
      announce(`${kind}/hall/${item}`, {
        name: item,
        avty_t: "hall/status",
        uniq_id: `ESP${kind}${item}`,
        dev,
        ...more,
      });
    const topics = (at: string) => ({ stat_t: `hall/${at}/state`, cmd_t: `hall/${at}/command` });
    await entity("sensor", "water", {
      stat_t: "hall/sensor/water/state",
      unit_of_meas: "m³",
      dev_cla: "water",
      stat_cla: "total_increasing",
    });
    await entity("binary_sensor", "leak", { stat_t: "hall/binary_sensor/leak/state", dev_cla: "moisture" });
    await entity("light", "lamp", { schema: "json", clrm: true, brightness: true, ...topics("light/lamp") });
    await entity("cover", "blind", {
      ...topics("cover/blind"),
      pos_t: "hall/cover/blind/position/state",
      set_pos_t: "hall/cover/blind/position/command",
    });
    await entity("event", "bell", { stat_t: "hall/event/bell/state", evt_typ: ["ring"] });
    const heater = "hall/climate/heater";
    await entity("climate", "heater", {
      curr_temp_t: `${heater}/current_temperature/state`,
      temp_stat_t: `${heater}/target_temperature/state`,
      temp_cmd_t: `${heater}/target_temperature/command`,
      mode_stat_t: `${heater}/mode/state`,
      mode_cmd_t: `${heater}/mode/command`,
      temp_unit: "C",
    });
    const said = {
      status: "online",
      "sensor/water/state": "950.125",
      "binary_sensor/leak/state": "ON",
      "light/lamp/state": { state: "ON", brightness: 155 },
      "cover/blind/state": "open",
      "cover/blind/position/state": "75",
      "event/bell/state": { event_type: "ring" },
      "climate/heater/current_temperature/state": "20.1",
      "climate/heater/target_temperature/state": "21.5",
      "climate/heater/mode/state": "off",
    };
    for (const [topic, payload] of Object.entries(said)) await say(`hall/${topic}`, payload);
    await say("hall/sensor/water/state", "nan");
    expect(metrics("ha-hall")).toEqual({ water: [950.125, "m3"], "heater-current-temp": [20.1, "Cel"] });
    expect(reported("ha-hall")).toEqual({
      leak: true,
      lamp: true,
      "lamp-brightness": 155,
      blind: "open",
      "blind-position": 75,
      "heater-target-temp": 21.5,
      "heater-mode": "off",
    });
    expect(device("ha-hall")).toMatchObject({ state: "online", isDiscovered: true, address: "a8032a010203" });
    expect(device("ha-hall")?.metrics[0]).toMatchObject({ kind: "counter", class: "water" });
    expect(device("ha-hall")?.states?.[0]).toMatchObject({ class: "moisture", isReadOnly: true });
    expect(events("ha-hall")).toEqual(["bell ring"]);
    expect(await set("ha-hall", { "lamp-brightness": 80 })).toBe(
      'hall/light/lamp/command {"state":"ON","brightness":80}',
    );
    expect(await set("ha-hall", { blind: "closed" })).toBe("hall/cover/blind/command CLOSE");
    expect(await set("ha-hall", { "heater-target-temp": 19 })).toBe(
      `${heater}/target_temperature/command 19`,
    );
    expect(await set("ha-hall", { leak: false })).toBe(" (COMMAND_REJECTED)");
    await say("hall/status", "offline");
    expect(device("ha-hall")?.state).toBe("offline");
  });

  // src/MqttHandleHass.cpp
  test("OpenDTU", async () => {
    const { say, announce, metrics, reported, device, set, ids } = await opened();
    const dev = {
      name: "Roof",
      ids: "114100000001",
      mf: "OpenDTU",
      sw: "v25.9.11",
      via_device: "OpenDTU_1234",
    };
    const at = "solar/114100000001";
    await announce("binary_sensor/OpenDTU_1234/status", {
      name: "Status",
      uniq_id: "OpenDTU_1234_status",
      stat_t: "solar/dtu/status",
      pl_on: "online",
      pl_off: "offline",
      dev: { name: "OpenDTU", ids: "OpenDTU_1234" },
    });
    const entity = (place: string, name: string, more: object) =>
      announce(place.replace("/", "/dtu_114100000001/"), {
        dev,
        name,
        uniq_id: `114100000001_${name}`,
        ...more,
      });
    await entity("sensor/ch0_YieldDay", "YieldDay", {
      stat_t: `${at}/0/yieldday`,
      unit_of_meas: "Wh",
      dev_cla: "energy",
      stat_cla: "total_increasing",
    });
    await entity("sensor/ch1_Power", "CH1 Power", {
      stat_t: `${at}/1/power`,
      unit_of_meas: "W",
      stat_cla: "measurement",
    });
    await entity("binary_sensor/producing", "Producing", {
      stat_t: `${at}/status/producing`,
      pl_on: "1",
      pl_off: "0",
    });
    await entity("number/limit_persistent_relative", "Limit Persistent Relative", {
      stat_t: `${at}/status/limit_relative`,
      cmd_t: `${at}/cmd/limit_persistent_relative`,
      unit_of_meas: "%",
    });
    await entity("button/restart_inverter", "Restart Inverter", {
      cmd_t: `${at}/cmd/restart`,
      payload_press: "1",
    });
    await say("solar/dtu/status", "online");
    for (const [topic, payload] of Object.entries({
      "0/yieldday": "1234",
      "1/power": "301.5",
      "status/producing": "0",
      "status/limit_relative": "100.00",
    }))
      await say(`${at}/${topic}`, payload);
    expect(ids()).toEqual(["ha-opendtu", "ha-roof"]);
    expect(device("ha-roof")).toMatchObject({ via: "ha-opendtu", version: "v25.9.11" });
    expect(metrics("ha-roof")).toEqual({ yieldday: [1234, "W.h"], "ch1-power": [301.5, "W"] });
    const limit = Object.keys(reported("ha-roof"))[1] ?? "";
    expect(reported("ha-roof")).toEqual({ producing: false, [limit]: 100 });
    expect(await set("ha-roof", { [limit]: 50 })).toBe(`${at}/cmd/limit_persistent_relative 50`);
    expect(await set("ha-roof", { "restart-inverter": true })).toBe(`${at}/cmd/restart 1 (acked)`);
  });

  // src/core/mqtt.cpp. A template gives a dummy for a missing value, and an availability template says so.
  test("EMS-ESP", async () => {
    const { say, announce, metrics, reported, device, set, world } = await opened();
    const entity = (place: string, key: string, dummy: string, more: object) => {
      const value = `value_json['${key}']`;
      return announce(`${place}/ems-esp/boiler_${key}`, {
        "~": "ems-esp",
        uniq_id: `boiler_${key}`,
        stat_t: "~/boiler_data",
        val_tpl: `{{${value} if ${value} is defined else ${dummy}}}`,
        avty: [
          { t: "~/boiler_data", val_tpl: `{{'online' if ${value} is defined else 'offline'}}` },
          { t: "~/status" },
        ],
        avty_mode: "all",
        dev: { ids: ["ems-esp-boiler"] },
        ...more,
      });
    };
    await entity("sensor", "curflowtemp", "0", {
      name: "flow",
      unit_of_meas: "°C",
      dev: { ids: ["ems-esp-boiler"], name: "ems-esp Boiler" },
    });
    await entity("sensor", "outdoortemp", "0", { name: "outside", unit_of_meas: "°C" });
    await entity("switch", "heatingactivated", "false", {
      name: "heating",
      pl_on: true,
      pl_off: false,
      cmd_t: "~/boiler/heatingactivated",
    });
    await entity("sensor", "servicecode", "0", { name: "service code" });
    await say("ems-esp/status", "online");
    await say("ems-esp/boiler_data", { curflowtemp: 48.5, heatingactivated: true, servicecode: "0H" });
    await say("ems-esp/boiler_data", { curflowtemp: 49 });
    const id = "ha-ems-esp-boiler";
    expect(metrics(id)).toEqual({ flow: [49, "Cel"] });
    expect(reported(id)).toEqual({ heating: true, "service-code": "0H" });
    expect(device(id)?.state).toBe("online");
    expect(JSON.stringify(world.gateway.rawMessages(id)[0])).toContain('\\"outside\\" is not available');
    expect(await set(id, { heating: false })).toBe("ems-esp/boiler/heatingactivated False");
  });

  // api/lib/Gateway.ts and api/hass/configurations.ts
  test("Z-Wave JS UI", async () => {
    const { say, announce, metrics, reported, device, set } = await opened();
    const availability = [
      {
        payload_available: "true",
        payload_not_available: "false",
        topic: "zwave/door/status",
        value_template: "{{'true' if value_json.value else 'false'}}",
      },
      {
        topic: "zwave/_CLIENTS/ZWAVE_GATEWAY-ui/status",
        value_template: "{{'online' if value_json.value else 'offline'}}",
      },
    ];
    const entity = (platform: string, name: string, more: object) =>
      announce(`${platform}/door/${name}`, {
        value_template: "{{ value_json.value }}",
        state_topic: `zwave/door/${name}`,
        availability,
        availability_mode: "all",
        device: { identifiers: ["zwavejs2mqtt_0xc0ffee_node7"], name: "door" },
        name: `door_${name}`,
        unique_id: `zwavejs2mqtt_0xc0ffee_7-${name}`,
        ...more,
      });
    await entity("lock", "lock", {
      command_topic: "zwave/door/lock/set",
      state_locked: 255,
      state_unlocked: 0,
      payload_lock: 255,
      payload_unlock: 0,
    });
    await entity("binary_sensor", "contact", { payload_on: false, payload_off: true, device_class: "door" });
    await entity("sensor", "battery_level", { device_class: "battery", unit_of_measurement: "%" });
    await entity("sensor", "notification", {
      value_template: `{{ {0: "idle",3: "Tampering"}[value_json.value] | default('idle') }}`,
    });
    await say("zwave/_CLIENTS/ZWAVE_GATEWAY-ui/status", { value: true });
    for (const [name, value] of Object.entries({
      status: true,
      lock: 255,
      contact: true,
      battery_level: 80,
      notification: 3,
    }))
      await say(`zwave/door/${name}`, { time: 1, value });
    expect(metrics("ha-door")).toEqual({ "battery-level": [80, "%"] });
    expect(reported("ha-door")).toEqual({ lock: true, contact: false, notification: "Tampering" });
    expect(await set("ha-door", { lock: false })).toBe("zwave/door/lock/set 0");
    await say("zwave/_CLIENTS/ZWAVE_GATEWAY-ui/status", { value: false });
    expect(device("ha-door")?.state).toBe("offline");
  });

  // examples/rtl_433_mqtt_hass.py
  test("rtl_433", async () => {
    const { say, announce, metrics } = await opened();
    const entity = (key: string, name: string, unit: string, template: string) =>
      announce(`sensor/Tower-7/Tower-7-${key}`, {
        name,
        unit_of_measurement: unit,
        value_template: template,
        state_topic: `rtl_433/devices/Tower/7/${key}`,
        unique_id: `Tower-7-${key}`,
        device: { identifiers: ["Tower-7"], name: "Tower-7" },
      });
    await entity("battery_ok", "Battery", "%", "{{ ((float(value) * 99)|round(0)) + 1 }}");
    await entity("temperature_F", "Temperature", "°F", "{{ value|float|round(1) }}");
    await entity("wind_avg_m_s", "Wind Average", "km/h", "{{ (float(value|float) * 3.6) | round(2) }}");
    for (const [key, value] of Object.entries({
      battery_ok: "1",
      temperature_F: "70.699997",
      wind_avg_m_s: "2.4",
    }))
      await say(`rtl_433/devices/Tower/7/${key}`, value);
    await say("rtl_433/devices/Tower/7/wind_avg_m_s", "calm");
    expect(metrics("ha-tower-7")).toEqual({
      battery: [100, "%"],
      temperature: [21.5, "Cel"],
      "wind-average": [8.64, "km/h"],
    });
  });

  // lib/extension/homeassistant.ts
  const zigbee = async ({ announce, say }: Awaited<ReturnType<typeof opened>>) => {
    const common = {
      availability: [{ topic: "zigbee2mqtt/bridge/state", value_template: "{{ value_json.state }}" }],
      device: { identifiers: ["zigbee2mqtt_0x1"], name: "plug" },
    };
    await announce("switch/0x1/switch", {
      ...common,
      name: null,
      state_topic: "zigbee2mqtt/plug",
      command_topic: "zigbee2mqtt/plug/set",
      payload_on: "ON",
      payload_off: "OFF",
      value_template: '{{ value_json["state"] }}',
      unique_id: "0x1_switch_zigbee2mqtt",
    });
    await announce("sensor/0x1/power", {
      ...common,
      device_class: "power",
      state_topic: "zigbee2mqtt/plug",
      unit_of_measurement: "W",
      value_template: '{{ value_json["power"] }}',
      unique_id: "0x1_power_zigbee2mqtt",
    });
    for (const subtype of ["single", "double"])
      await announce(`device_automation/0x1/action_${subtype}`, {
        automation_type: "trigger",
        type: "action",
        subtype,
        payload: subtype,
        topic: "zigbee2mqtt/plug/action",
        device: common.device,
      });
    await say("zigbee2mqtt/bridge/state", { state: "online" });
    await say("zigbee2mqtt/plug", { state: "ON", power: 12 });
    await say("zigbee2mqtt/plug/action", "double");
  };

  test("Zigbee2MQTT", async () => {
    const world = await opened();
    await zigbee(world);
    expect([world.metrics("ha-plug"), world.reported("ha-plug")]).toEqual([
      { power: [12, "W"] },
      { switch: true },
    ]);
    expect(world.events("ha-plug")).toEqual(["action action double"]);
    expect(await world.set("ha-plug", { switch: false })).toBe("zigbee2mqtt/plug/set OFF");
  });

  test("a device that another family reads does not appear twice", async () => {
    const world = await opened(plainSources);
    await zigbee(world);
    expect(world.ids()).toEqual(["zigbee2mqtt-bridge", "zigbee2mqtt-plug"]);
  });
});

describe("a message for a whole device", () => {
  const config = (name: string, id = "ea33") => ({
    dev: { ids: id, name },
    o: { name: "any" },
    stat_t: `${id}/state`,
    cmps: {
      t: {
        p: "sensor",
        dev_cla: "temperature",
        unit_of_meas: "°C",
        val_tpl: "{{ value_json.t / 10 }}",
        uniq_id: `${id}t`,
      },
      level: {
        p: "number",
        name: "Level",
        val_tpl: "{{ value_json.l }}",
        cmd_t: `${id}/set`,
        cmd_tpl: '{"l": {{ value | int }}}',
        uniq_id: `${id}l`,
      },
      gone: { p: "sensor" },
    },
  });

  test("gives its values and commands, keeps its id through a rename and a restart, and is removed", async () => {
    const { world, say, announce, metrics, reported, set, ids, device } = await opened();
    await say("ea33/state", { t: 1, l: 2 }, { retain: true });
    await announce("device/ea33", config("Cellar"));
    expect(reported("ha-cellar")).toEqual({ level: 2 });
    await announce("device/ea33", config("Attic"));
    await world.settle(world.gateway.close());
    await world.open({ sources: alone() });
    await world.clock.advance(200);
    await say("ea33/state", { t: 215, l: 3 });
    expect([ids(), device("ha-cellar")?.label]).toEqual([["ha-cellar"], "Attic"]);
    expect(metrics("ha-cellar")).toEqual({ temperature: [21.5, "Cel"] });
    expect(await set("ha-cellar", { level: 4.7 })).toBe('ea33/set {"l": 4}');
    await announce("device/ea33", "");
    expect(ids()).toEqual([]);
  });

  test("devices that share a retained topic all get its value", async () => {
    const { say, announce, reported } = await opened();
    await say("all", { a: "ON", b: "OFF" }, { retain: true });
    for (const id of ["a", "b"])
      await announce(`binary_sensor/${id}/on`, {
        stat_t: "all",
        val_tpl: `{{ value_json.${id} }}`,
        dev: { ids: id },
      });
    expect([reported("ha-a"), reported("ha-b")]).toEqual([{ on: true }, { on: false }]);
  });

  test("two devices with the same name stay apart", async () => {
    const { say, announce, metrics, ids } = await opened();
    for (const [id, t] of Object.entries({ a: 10, b: 20 })) {
      await announce(`device/${id}`, config("Sensor", id));
      await say(`${id}/state`, { t });
    }
    expect(ids().map((id) => metrics(id).temperature?.[0])).toEqual([1, 2]);
  });
});

test("a motion sensor that only says ON gives events, and no state that stays on", async () => {
  const { say, announce, events, reported } = await opened();
  await announce("binary_sensor/pir/motion", { stat_t: "pir", off_delay: 5 });
  for (const payload of ["ON", "ON"]) await say("pir", payload);
  expect([events("ha-pir"), reported("ha-pir")]).toEqual([["motion true", "motion true"], {}]);
});

test("a description that cannot be used is reported, and none can reach the gateway's own topics", async () => {
  const { world, say, announce, set, ids } = await opened();
  await announce("sensor/a/b", { stat_t: "a/b", val_tpl: "{{ value" });
  await announce("sensor/a/c", { stat_t: "#" });
  await announce("vacuum/a/d", { stat_t: "a/d" });
  await announce("switch/x/y", { name: "y", stat_t: "x/y", cmd_t: "tardi/lab/bridge/request/devices" });
  await say("x/y", "ON");
  expect(world.gateway.unmatchedTopics().map(({ reason }) => reason)).toEqual([
    expect.stringContaining('platform "vacuum"'),
    expect.stringContaining('"#" is no topic'),
    expect.stringContaining("syntax error"),
  ]);
  expect(ids()).toEqual(["ha-x"]);
  expect(await set("ha-x", { y: false })).toBe(" (COMMAND_REJECTED)");
});

test("a command template gets its platform's variables, and one that prints another is not sent", async () => {
  const { announce, say, set } = await opened();
  const dev = { ids: "box", name: "box" };
  const rgb = {
    rgb_stat_t: "box/color",
    rgb_cmd_t: "box/rgb",
    rgb_cmd_tpl: "[{{ red }},{{ green }},{{ blue }}]",
  };
  await announce("light/box/lamp", { dev, name: "lamp", ...rgb });
  const template = "{{ tilt_position }}/{{ tilt_max }}{% if speed %}!{% endif %}{{ speed | d }}";
  await announce("cover/box/blind", {
    dev,
    name: "blind",
    tilt_status_t: "box/now",
    tilt_cmd_t: "box/tilt",
    tilt_cmd_tpl: template,
  });
  await say("box/color", "1,2,3");
  await say("box/now", "5");
  expect(await set("ha-box", { "lamp-color": "255,0,9" })).toBe("box/rgb [255,0,9]");
  expect(await set("ha-box", { "blind-tilt": 30 })).toBe("box/tilt 30/100");
  expect(await set("ha-box", { "lamp-color": "pink" })).toMatch(/^ \(/);
});

test("a device is read after a crash, although it never announces itself again", async () => {
  const { world, say, reported } = await opened();
  const announce = (name: string, state_topic?: string) =>
    say(
      `homeassistant/binary_sensor/floor/${name}/config`,
      state_topic ? { name, state_topic, device: { identifiers: "floor" } } : "",
    );
  for (const topic of ["floor/water", "floor/old", "floor/water"]) await announce("water", topic);
  await announce("door", "floor/door");
  await announce("door");
  // The first start reads the descriptions from the log, and the second from the checkpoint.
  for (const [word, water] of [
    ["ON", true],
    ["OFF", false],
  ] as const) {
    await world.crash("kill", { sources: alone() });
    for (const topic of ["water", "door"]) await say(`floor/${topic}`, word);
    await say("floor/old", "ON");
    expect(reported("ha-floor")).toEqual({ water });
  }
});
