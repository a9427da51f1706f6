import { describe, expect, test } from "vitest";
import { meaningOf } from "../../../host/gateway/data/state/metric-meaning.ts";
import { decodersOf } from "../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../host/gateway/devices/plain/plain-source.ts";
import type { MetricModel } from "../../../host/model/device-model.ts";
import { openHomeAssistant } from "../../../host/observe/home-assistant.ts";
import { controlOf, sensorOf } from "../../../host/observe/home-assistant-entities.ts";
import { GatewayWorld, SITE } from "../../support/gateway/gateway-world.ts";
import { ModelledDevices } from "../../support/gateway/modelled-devices.ts";

async function opened(exclude: readonly string[] = []) {
  const world = new GatewayWorld();
  const gateway = await world.open({ sources: [new PlainSource(decodersOf(["tasmota"]))] });
  const close = await openHomeAssistant({
    ...{ site: SITE, broker: world.broker, service: gateway, clock: world.clock },
    prefix: "homeassistant",
    exclude,
  });
  const client = world.broker.connect({ clientId: "plug" });
  await client.publish("tele/plug/SENSOR", '{"ENERGY":{"Power":11,"Total":3}}', { qos: 1 });
  await client.publish("stat/plug/RESULT", '{"POWER":"ON","Dimmer":20}', { qos: 1 });
  await world.clock.advance(3000);
  return { world, client, close };
}
const TOPIC = "homeassistant/device/tasmota-plug/config";

describe("Home Assistant", () => {
  test("finds a device by one retained config: sensors, a switch and a number", async () => {
    const { world } = await opened();
    const config = world.json(TOPIC);
    expect(config).toMatchObject({
      device: { identifiers: ["tardigrade_lab_tasmota-plug"], name: "tasmota-plug" },
      origin: { name: "tardigrade" },
      state_topic: "tardi/lab/tasmota-plug",
      availability: [{ topic: "tardi/lab/tasmota-plug/availability" }, { topic: "tardi/lab/bridge/state" }],
      availability_mode: "all",
      components: {
        metric_power: {
          platform: "sensor",
          unit_of_measurement: "W",
          device_class: "power",
          state_class: "measurement",
        },
        metric_energy: {
          unit_of_measurement: "kWh",
          device_class: "energy",
          state_class: "total_increasing",
        },
        state_power: {
          platform: "switch",
          command_topic: "tardi/lab/tasmota-plug/set",
          payload_on: '{"power":true}',
        },
        state_dimmer: { platform: "number" },
      },
    });
    // What the templates read is there.
    const state = world.json("tardi/lab/tasmota-plug") as {
      metrics: { power: unknown };
      reported: { power: unknown };
    };
    expect(state.metrics.power).toMatchObject({ value: 11 });
    expect(state.reported.power).toBe(true);
    expect(world.text("tardi/lab/tasmota-plug/availability")).toBe("online");
  });

  test("is told again when it is born, and not while nothing changes", async () => {
    const { world, client } = await opened();
    let told = 0;
    await world.broker.subscribe(TOPIC, () => {
      told += 1;
    });
    await world.clock.advance(100);
    told = 0;
    await client.publish("tele/plug/SENSOR", '{"ENERGY":{"Power":12,"Total":3}}', { qos: 1 });
    await world.clock.advance(5000);
    expect(told).toBe(0);
    await client.publish("homeassistant/status", "online", { qos: 1 });
    await world.clock.advance(3000);
    expect(told).toBe(1);
  });

  test("an excluded device is removed", async () => {
    const { world } = await opened(["tasmota-*"]);
    expect(world.text(TOPIC) ?? "").toBe("");
  });
});

describe("its entities", () => {
  test("of what nobody can change are sensors", async () => {
    const { world, client } = await opened();
    await client.publish("tele/plug/SENSOR", '{"Switch1":"ON"}', { qos: 1 });
    await world.clock.advance(3000);
    const { components } = world.json(TOPIC) as { components: Record<string, Record<string, unknown>> };
    expect(components.state_switch1).toMatchObject({ platform: "binary_sensor" });
    expect(components.state_switch1).not.toHaveProperty("command_topic");
    expect(components.state_power).toMatchObject({ platform: "switch" });
  });

  test("stay text in a template, whatever their name", () => {
    const name = `a'b"c{{ 1 }}%}\\`;
    const { value_template } = sensorOf({ name, unit: "W" }, "x");
    expect(value_template).toContain(`['a\\'b"c{{ 1 }}%}\\\\']`);
    expect(
      controlOf({ name, kind: "state" }, 1, { unique: "x", set: "t", isSettable: true }).command_template,
    ).toBe(`{{ {'a\\'b"c{{ 1 }}%}\\\\': value} | tojson }}`);
  });
});

describe("said again", () => {
  test("when the broker was away", async () => {
    const { world } = await opened();
    const told: string[] = [];
    await world.broker.subscribe("#", ({ topic, retain }) => {
      if (!retain) told.push(topic);
    });
    world.broker.setUp(false);
    await world.clock.advance(1000);
    told.length = 0;
    world.broker.setUp(true);
    await world.clock.advance(3000);
    expect(told).toEqual(
      expect.arrayContaining([TOPIC, "tardi/lab/tasmota-plug", "tardi/lab/tasmota-plug/availability"]),
    );
  });

  test("a metric that went, after a restart too, is named once more by its platform alone", async () => {
    const { world, close } = await opened();
    close();
    const before = world.json(TOPIC) as { components: Record<string, { platform: string }> };
    const old = {
      ...before,
      components: { ...before.components, metric_gone: { platform: "sensor", name: "gone" } },
    };
    await world.crash("kill", { sources: [new PlainSource(decodersOf(["tasmota"]))] });
    await world.broker
      .connect({ clientId: "earlier" })
      .publish(TOPIC, JSON.stringify(old), { qos: 1, retain: true });
    await openHomeAssistant({
      ...{ site: SITE, broker: world.broker, service: world.gateway, clock: world.clock },
      prefix: "homeassistant",
      exclude: [],
    });
    await world.clock.advance(3000);
    expect(world.json(TOPIC)).toMatchObject({ components: { metric_gone: { platform: "sensor" } } });
    expect(JSON.stringify(world.json(TOPIC))).not.toContain('"gone"');
  });
});

test("a device can be given a name, and be removed until it speaks again", async () => {
  const { world } = await opened();
  const { gateway } = world;
  expect(await world.settle(gateway.rename("tasmota-plug", "Kaffee ☕"))).toMatchObject({
    label: "Kaffee ☕",
  });
  await world.clock.advance(3000);
  expect(world.json(TOPIC)).toMatchObject({ device: { name: "Kaffee ☕" } });
  await world.settle(gateway.remove("tasmota-plug"));
  await world.clock.advance(3000);
  expect(gateway.devices()).toEqual([]);
  expect(gateway.info().totals.devices).toBe(0);
  for (const topic of [TOPIC, "tardi/lab/tasmota-plug", "tardi/lab/tasmota-plug/availability"])
    expect(world.text(topic) ?? "").toBe("");
  await expect(world.settle(gateway.remove("tasmota-plug"))).rejects.toMatchObject({
    code: "DEVICE_UNKNOWN",
  });
  await world.crash("kill", { sources: [new PlainSource(decodersOf(["tasmota"]))] });
  await world.clock.advance(3000);
  expect(world.gateway.devices()).toEqual([]);
  const plug = world.broker.connect({ clientId: "plug" });
  await plug.publish("tele/plug/SENSOR", '{"ENERGY":{"Power":12}}', { qos: 1 });
  await world.clock.advance(3000);
  expect(world.gateway.devices()).toMatchObject([
    { id: "tasmota-plug", label: "Kaffee ☕", state: "online" },
  ]);
});

test.each<[MetricModel, string]>([
  [{ name: "water", unit: "m3" }, "water total_increasing m³"],
  [{ name: "gasUsed", unit: "m3" }, "gas total_increasing m³"],
  [{ name: "tap", unit: "[gal_us]", class: "water" }, "water total_increasing gal"],
  [{ name: "water-level", unit: "L" }, "- measurement L"],
  [{ name: "pumped", unit: "L", kind: "counter" }, "volume total_increasing L"],
  [{ name: "used", unit: "mW.h" }, "energy total_increasing mWh"],
  [{ name: "used", unit: "MW.h" }, "energy total_increasing MWh"],
  [{ name: "grid", unit: "kW.h", kind: "total" }, "energy total kWh"],
  [{ name: "energy-yesterday", unit: "kW.h" }, "- measurement kWh"],
  [{ name: "charge", unit: "kW.h", class: "energy_storage" }, "energy_storage measurement kWh"],
  [{ name: "heat", unit: "kW.h", kind: "measurement", class: "energy" }, "- measurement kWh"],
  [{ name: "reactive", unit: "kvar.h" }, "reactive_energy total_increasing kvarh"],
  [{ name: "wind-direction", unit: "deg" }, "wind_direction measurement_angle °"],
  [{ name: "tilt", unit: "deg" }, "- measurement °"],
  [{ name: "dust", unit: "ug/m3", class: "pm25" }, "pm25 measurement µg/m³"],
  [{ name: "co2", unit: "[ppm]", class: "carbon_dioxide" }, "carbon_dioxide measurement ppm"],
  [{ name: "acidity", unit: "[pH]", class: "ph" }, "ph measurement -"],
  [{ name: "cell", unit: "V", class: "battery" }, "voltage measurement V"],
  [{ name: "battery", unit: "%" }, "battery measurement %"],
  [{ name: "signal", unit: "dBm" }, "signal_strength measurement dBm"],
  [{ name: "cost", unit: "EUR", kind: "counter", class: "monetary" }, "monetary total EUR"],
  [{ name: "pulses", unit: "1", kind: "counter", class: "unheard_of" }, "- total_increasing -"],
])("the metric %j is announced as %s", (metric, expected) => {
  const meaning = meaningOf({ model: { metrics: [metric] }, values: {} }, metric.name);
  const {
    device_class = "-",
    state_class,
    unit_of_measurement = "-",
  } = sensorOf({ ...metric, ...meaning }, "x");
  expect(`${device_class} ${state_class} ${unit_of_measurement}`).toBe(expected);
});

describe("a device with a model", () => {
  type Sent = { device: object; components: Record<string, Record<string, unknown>> };
  async function modelled() {
    const [world, devices] = [new GatewayWorld(), new ModelledDevices()];
    const service = await world.open({ sources: [devices] });
    const { broker, clock } = world;
    await openHomeAssistant({ site: SITE, broker, service, clock, prefix: "ha", exclude: [] });
    const heard = async (filter: string): Promise<string[]> => {
      const payloads: string[] = [];
      await broker.subscribe(filter, ({ payload }) => void payloads.push(new TextDecoder().decode(payload)));
      return payloads;
    };
    const config = (id: string) => world.json(`ha/device/${id}/config`) as Sent;
    return { world, heard, config, port: devices.port.bind(devices), pass: () => clock.advance(3000) };
  }

  test("has binary sensors with their class and polarity, and names its bridge", async () => {
    const { port, pass, config } = await modelled();
    port("hub");
    const contact = {
      name: "contact",
      kind: "state",
      class: "door",
      isInverted: true,
      isReadOnly: true,
    } as const;
    const states = [contact, { name: "target", kind: "state", unit: "Cel" }] as const;
    port("door", { states, via: "hub" }).report({ contact: true, smoke: false, target: 20 });
    port("orphan", { via: "nowhere" });
    await pass();
    expect(config("door")).toMatchObject({
      device: { via_device: "tardigrade_lab_hub" },
      components: {
        state_contact: {
          platform: "binary_sensor",
          device_class: "door",
          value_template: expect.stringContaining("{true: 'OFF', false: 'ON'}"),
        },
        state_smoke: { platform: "binary_sensor", device_class: "smoke" },
        state_target: { platform: "number", unit_of_measurement: "°C" },
      },
    });
    expect(config("orphan").device).not.toHaveProperty("via_device");
  });

  test("gives each control its range, its step or its choices, which include the present value", async () => {
    const { port, pass, config } = await modelled();
    const states = [
      { name: "target", kind: "state", accepts: { min: 5, max: 30, step: 0.5 } },
      { name: "level", kind: "state", accepts: { min: 1, max: 9, step: 1e-6 } },
      { name: "mode", kind: "state", accepts: { choices: ["open", "closed"] } },
    ] as const;
    port("vent", { states }).report({ target: 20, level: 0, mode: "opening", pulses: 2e9 });
    await pass();
    expect(config("vent").components).toMatchObject({
      state_target: { platform: "number", min: 5, max: 30, step: 0.5 },
      state_level: { min: 0, max: 9, step: 0.001 },
      state_mode: { platform: "text", enabled_by_default: false },
      choice_mode: { platform: "select", options: ["open", "closed", "opening"] },
      state_pulses: { min: -1e15, max: 1e15 },
    });
  });

  test("loses an entity under its own id before that id gets another platform", async () => {
    const { port, pass, heard } = await modelled();
    const configs = await heard("ha/device/fan/config");
    for (const mode of [3, "eco"]) {
      port("fan").report({ mode });
      await pass();
    }
    expect(configs.map((json) => (JSON.parse(json) as Sent).components)).toEqual([
      { state_mode: expect.objectContaining({ platform: "number", name: "mode" }) },
      { state_mode: { platform: "number" } },
      { state_mode: expect.objectContaining({ platform: "text", name: "mode" }) },
    ]);
  });

  test("has each of its events sent once, unless it is old, and so has a board", async () => {
    const { world, port, pass, heard, config } = await modelled();
    const [pressed, rung] = [
      await heard("tardi/lab/bridge/+/switch"),
      await heard("tardi/lab/bridge/+/bell"),
    ];
    port("switch", { events: [{ name: "action", class: "button" }] });
    const bell = await world.device("bell");
    bell.connect();
    await pass();
    for (const agoMs of [3_600_000, 0, 0])
      port("switch").event("action", "single", world.clock.wallMs() - agoMs);
    bell.event("ring");
    await pass();
    bell.hello();
    await pass();
    expect(config("switch").components.event_action).toMatchObject({
      platform: "event",
      device_class: "button",
      event_types: ["action"],
      state_topic: "tardi/lab/bridge/home-assistant/switch",
    });
    expect(pressed).toEqual(new Array(2).fill('{"event_type":"action","value":"single"}'));
    expect([config("bell").components.event_ring?.event_types, rung]).toEqual([
      ["ring"],
      ['{"event_type":"ring"}'],
    ]);
  });

  test("is never announced if it came from discovery, and is withdrawn if that turns out later", async () => {
    const { world, port, pass, heard } = await modelled();
    const [own, late] = [await heard("ha/device/own/config"), await heard("ha/device/late/config")];
    port("own", { isDiscovered: true, events: [{ name: "press" }] }).event("press", 1);
    port("late");
    await pass();
    port("late", { isDiscovered: true });
    await world.settle(world.gateway.remove("own"));
    await pass();
    expect([own, late.map((json) => json !== "")]).toEqual([[], [true, false]]);
  });
});
