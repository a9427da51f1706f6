/** The ranges and choices that third-party devices declare for their settable states. */
import { expect, test } from "vitest";
import { exposesOf } from "../../../../host/gateway/devices/plain/families/zigbee2mqtt-exposes.ts";
import { settingOf } from "../../../../host/gateway/devices/plain/families/zigbee2mqtt-values.ts";
import { openedPlain, type PlainWorld, plainSources } from "../../../support/gateway/plain-world.ts";

const offered = ({ world }: PlainWorld) =>
  world.gateway.devices().flatMap(({ states = [] }) => states.map(({ accepts }) => accepts));
const topics = (prefix = "") => ({ [`${prefix}stat_t`]: "barn/is", [`${prefix}cmd_t`]: "barn/set" });

test.each([
  ["number", { ...topics(), min: "-5", max: 5, step: 0.5 }, { min: -5, max: 5, step: 0.5 }],
  ["number", topics(), { min: 0, max: 100, step: 1 }],
  ["number", { ...topics(), min: 9, max: 1 }, undefined],
  ["select", { ...topics(), ops: ["1", "Eco mode"] }, { choices: ["1", "Eco mode"] }],
  ["select", { ...topics(), ops: ["1", "x".repeat(5000)] }, undefined],
  ["light", { ...topics("bri_"), bri_scl: 1000 }, { min: 0, max: 1000, step: 1 }],
  ["fan", { ...topics("pct_"), spd_rng_max: 3 }, { min: 0, max: 3, step: 1 }],
  ["climate", { ...topics("temp_"), min_temp: 5, max_temp: 30 }, { min: 5, max: 30 }],
  ["climate", { ...topics("pr_mode_"), pr_modes: ["away"] }, { choices: ["none", "away"] }],
  ["valve", topics(), { choices: ["open", "closed"] }],
  [
    "cover",
    { pos_t: "barn/is", set_pos_t: "barn/set", pos_clsd: 255, pos_open: 0 },
    { min: 0, max: 255, step: 1 },
  ],
])("Home Assistant's discovery: %s, case %#", async (platform, config, accepts) => {
  const plain = await openedPlain();
  await plain.say(`homeassistant/${platform}/barn/config`, { name: "it", dev: { ids: "barn" }, ...config });
  await plain.say("barn/is", "1");
  expect(offered(plain)).toEqual([accepts]);
});

test.each([
  ["float", "-1:1:0.25", { min: -1, max: 1, step: 0.25 }],
  ["integer", ":10", { max: 10, step: 1 }],
  ["enum", "1,high", { choices: ["1", "high"] }],
])("Homie: %s %s", async (datatype, format, accepts) => {
  const plain = await openedPlain();
  for (const [name, value] of Object.entries({ datatype, format, settable: "true" }))
    await plain.say(`homie/barn/fan/level/$${name}`, value);
  await plain.say("homie/barn/fan/level", "1");
  expect(offered(plain)).toEqual([accepts]);
});

test("a range follows the description, and is kept through a restart", async () => {
  const plain = await openedPlain();
  for (const value_max of [10, 20]) {
    const exposes = [{ type: "numeric", property: "delay", access: 7, value_min: 1, value_max }];
    await plain.say("zigbee2mqtt/bridge/devices", [
      { friendly_name: "a", ieee_address: "0x1", definition: { exposes } },
    ]);
    await plain.say("zigbee2mqtt/a", { delay: value_max });
  }
  await plain.world.crash("kill", { sources: plainSources() });
  await plain.say("zigbee2mqtt/a", { delay: 3 });
  expect(offered(plain)).toEqual([{ min: 1, max: 20 }]);
});

test("Zigbee2MQTT gets a choice in the type that it has declared", () => {
  const exposed = exposesOf([{ type: "enum", property: "melody", access: 7, values: [1, "2"] }]).get(
    "melody",
  );
  expect([settingOf("1", exposed), settingOf("2", exposed)]).toEqual([1, "2"]);
});
