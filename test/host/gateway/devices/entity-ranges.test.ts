/** The option names and defaults are those of Home Assistant's MQTT integration. */
import { expect, test } from "vitest";
import { acceptedBy } from "../../../../host/gateway/devices/plain/discovery/entity-ranges.ts";

test.each([
  ["cover", "tilt", {}, { min: 0, max: 100 }],
  ["cover", "tilt", { tilt_min: 180, tilt_max: 0 }, { min: 0, max: 180 }],
  ["humidifier", "target-humidity", { min_humidity: 30, max_humidity: "80" }, { min: 30, max: 80 }],
  ["climate", "fan-mode", { fan_modes: ["low", "high"] }, { choices: ["low", "high"] }],
  ["climate", "swing-mode", { swing_modes: ["off", "both"] }, { choices: ["off", "both"] }],
])("the %s's %s with %j accepts %j", (platform, part, config, accepted) => {
  expect(acceptedBy({ platform, config } as never, part)).toMatchObject(accepted);
});
