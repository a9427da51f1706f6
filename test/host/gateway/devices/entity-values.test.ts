/** The values of Home Assistant's entities: what their payloads mean, what sets them, and whose they are. */

import { expect, test } from "vitest";
import type { EntityConfig } from "../../../../host/gateway/devices/plain/discovery/configs.ts";
import { DiscoveredDevices } from "../../../../host/gateway/devices/plain/discovery/entities.ts";
import type { EntityValue } from "../../../../host/gateway/devices/plain/discovery/entity-keys.ts";
import { entityValues } from "../../../../host/gateway/devices/plain/discovery/entity-values.ts";
import { pathOf, readValue } from "../../../../host/gateway/devices/plain/discovery/read-value.ts";
import { Said } from "../../../../host/gateway/devices/plain/said.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { saidText } from "../../../support/gateway/said-text.ts";
import { fake } from "../../../support/small-fakes.ts";

const valuesOf = (platform: string, config: object) =>
  entityValues({ key: "", platform, config: { state_topic: "s", ...config } } as EntityConfig) ?? [];
const JSON_LIGHT = { schema: "json", command_topic: "c" };

test.each<[string, object, string, string]>([
  ["sensor", {}, "1.5", "x=1.5"],
  ["sensor", {}, "007", 'x:"007" ro'],
  ["sensor", {}, "wet", 'x:"wet" ro'],
  ["sensor", {}, "None", "-p"],
  ["sensor", { unit_of_measurement: "W" }, "007", "x=7 W"],
  ["sensor", { unit_of_measurement: "W" }, "wet", "-p"],
  ["sensor", { device_class: "enum" }, "1", 'x:"1" enum ro'],
  ["sensor", { device_class: "enum" }, "", "-p"],
  ["sensor", { device_class: "date" }, "", 'x:"" date ro'],
  [
    "sensor",
    { state_class: "total", last_reset_value_template: "t" },
    "2027-01-01T00:00:00Z",
    "x:1798761600000 timestamp ro, -p",
  ],
  ["sensor", { state_class: "measurement", last_reset_value_template: "t" }, "1", "x=1 measurement"],
  ["binary_sensor", { command_topic: "c" }, "OFF", "x:false ro"],
  ["binary_sensor", {}, "maybe", "-p"],
  ["binary_sensor", { payload_on: true }, "true", "x:true ro"],
  ["binary_sensor", { payload_off: false }, "False", "x:false ro"],
  ["binary_sensor", { off_delay: 5 }, "ON", "x!true"],
  ["binary_sensor", { off_delay: 5 }, "OFF", ""],
  ["binary_sensor", { off_delay: 5, device_class: "smoke" }, "fire", 'x:"fire" smoke ro'],
  ["binary_sensor", { device_class: "smoke" }, "{}", "-p"],
  ["switch", { payload_on: "1", state_off: "idle" }, "1", "x:true ro"],
  ["switch", { payload_on: "1", state_off: "idle" }, "idle", "x:false ro"],
  ["switch", {}, "OFF", "x:false ro"],
  ["lock", {}, "LOCKED", "x:true ro"],
  ["lock", {}, "UNLOCKED", "x:false ro"],
  ["lock", {}, "JAMMED", 'x:"JAMMED" ro'],
  ["light", JSON_LIGHT, '{"state":"ON","brightness":9}', "x:true, x:9"],
  ["light", JSON_LIGHT, '{"state":"OFF","color_temp":"warm"}', "x:false, -p"],
  ["light", { schema: "template" }, "on", "x:true"],
  ["light", { schema: "template" }, "off", "x:false"],
  ["cover", { state_closed: "down" }, "down", 'x:"closed" ro'],
  ["number", { unit_of_measurement: "°C" }, "3", "x:3 Cel ro"],
  ["climate", { current_temperature_topic: "t", temperature_unit: "F" }, "70", "x=70 [degF] temperature"],
  ["event", {}, '{"event_type":"ring"}', "x!ring"],
  ["device_automation", { topic: "t" }, "any", "x!any"],
  ["device_automation", { topic: "t", payload: "1", type: "press", subtype: "up" }, "1", "x!press up"],
  ["device_automation", { topic: "t", payload: "1" }, "2", ""],
])("a %s with %j reads %j", (platform, config, payload, wanted) => {
  const said = new Said("f", "d");
  for (const value of valuesOf(platform, config))
    readValue(said, value, payload, { field: "x", name: "x", path: "p" });
  expect(saidText(said.decoded())).toBe(wanted);
});

const C = { command_topic: "c" };
const ENDS = { position_open: 100, position_closed: 0, tilt_min: 0, tilt_max: 100 };
const TEMPLATE_LIGHT = {
  ...C,
  schema: "template",
  command_on_template: "on",
  command_off_template: "off",
  brightness_template: "b",
};

test.each<[string, object, Value, object[]]>([
  ["switch", C, true, [{ topic: "c", payload: "ON" }]],
  ["switch", { ...C, payload_off: false }, false, [{ payload: "False" }]],
  ["switch", C, 1, []],
  ["lock", C, false, [{ payload: "UNLOCK", variables: { value: "UNLOCK", code: null } }]],
  ["light", JSON_LIGHT, true, [{ payload: '{"state":"ON"}' }]],
  [
    "light",
    JSON_LIGHT,
    5,
    [{ payload: '{"state":"ON","brightness":5}' }, { payload: '{"state":"ON","color_temp":5}' }],
  ],
  ["light", TEMPLATE_LIGHT, true, [{ template: "on", variables: { state: "on" } }]],
  ["light", TEMPLATE_LIGHT, false, [{ template: "off" }]],
  ["light", TEMPLATE_LIGHT, 5, [{ template: "on", variables: { brightness: 5 } }]],
  [
    "light",
    { rgb_command_topic: "r" },
    "255,0,9",
    [{ topic: "r", variables: { red: 255, green: 0, blue: 9 } }],
  ],
  ["light", { rgb_command_topic: "r" }, true, []],
  ["cover", C, "closed", [{ payload: "CLOSE" }]],
  ["cover", { set_position_topic: "p" }, "open", []],
  [
    "cover",
    { set_position_topic: "p", tilt_command_topic: "t" },
    30,
    [
      { topic: "p", variables: { position: 30, ...ENDS } },
      { topic: "t", variables: { tilt_position: 30, ...ENDS } },
    ],
  ],
  [
    "climate",
    { mode_command_topic: "m", temperature_command_topic: "t" },
    "heat",
    [{ topic: "m", payload: "heat" }],
  ],
  ["number", C, "x", []],
  ["number", C, 2, [{ payload: "2" }]],
  ["select", C, "x", [{ payload: "x" }]],
  ["button", C, true, [{ payload: "PRESS" }]],
  ["button", C, false, []],
])("a %s with %j is set to %j", (platform, config, value, commands) => {
  expect(valuesOf(platform, config).flatMap(({ command }) => command?.(value) ?? [])).toMatchObject(commands);
});

test.each([
  ["{{ value_json.a['b'][0][\"c\"].get('d') }}", "", "a.b.0.c"],
  ["{{ value_json.get('a') }}", "", ""],
  ["{{ value }}", "state", "state"],
])("the template %s with the key %j reads the path %j", (template, key, path) => {
  expect(pathOf(fake<EntityValue>({ template, key }))).toBe(path);
});

const entityOf = (config: object, devices = new DiscoveredDevices(), platform = "sensor") =>
  devices.entityOf(
    {
      key: "",
      platform,
      config: { device: { identifiers: "id", name: "Tilt Red" }, ...config },
    } as EntityConfig,
    ["node", "object"],
    [],
  );

test.each([
  [{}, "object"],
  [{ name: null }, "sensor"],
  [{ name: null, device_class: "power" }, "power"],
  [{ name: "tilt red Battery" }, "Battery"],
  [{ name: "Tilt Redder" }, "Tilt Redder"],
  [{ name: "Tilt Specific Gravity - Red" }, "Specific Gravity"],
  [{ name: "Tilt Specific Gravit Red" }, "Tilt Specific Gravit Red"],
  [{ name: "Tilt Specific Gravity - Blue" }, "Tilt Specific Gravity - Blue"],
])("an entity with %j is called %j", (config, name) => {
  expect(entityOf(config)?.name).toBe(name);
});

test("entities that share an identifier or a connection have one device", () => {
  const devices = new DiscoveredDevices();
  const first = entityOf(
    { device: { identifiers: ["a"], connections: [["mac", "1"]], sw_version: "2", via_device: "hub" } },
    devices,
  );
  const second = entityOf(
    {
      device: { connections: [["mac", "1"]] },
      unique_id: "u",
      availability_mode: "all",
      availability_topic: "t",
      availability: [{ topic: "v", payload_available: true }],
    },
    devices,
  );
  expect([
    first?.id,
    first?.needsAll,
    second?.device === devices.find("a"),
    entityOf({ device: {} })?.device.address,
  ]).toEqual(["sensor/object", false, true, "topic node"]);
  expect(second).toMatchObject({
    id: "u",
    needsAll: true,
    device: { name: "a", version: "2", via: "hub" },
    availability: [
      { topic: "t", online: "online", offline: "offline" },
      { topic: "v", online: "True" },
    ],
  });
});
