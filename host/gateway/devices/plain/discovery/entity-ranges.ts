/** The range or the choices of an entity's settable values, with the defaults of Home Assistant. */
import type { Accepted } from "../../../../model/device-model.ts";
import { choicesOf, rangeOf } from "../accepted.ts";
import type { Json } from "../payload.ts";
import type { EntityConfig } from "./configs.ts";

/** `part` is that of an EntityValue. */
export function acceptedBy({ platform, config }: EntityConfig, part: string): Accepted | undefined {
  switch (part || platform) {
    case "number":
      return rangeOf(config.min ?? 0, config.max ?? 100, config.step ?? 1);
    case "select":
      return choicesOf(config.options);
    case "cover":
    case "valve":
      return choicesOf([
        "open",
        "closed",
        ...((platform === "cover" ? config.payload_stop !== null : config.payload_stop) ? ["stopped"] : []),
      ]);
    case "brightness":
      return rangeOf(0, config.brightness_scale ?? 255, 1);
    case "color-temp":
    case "color_temp":
      return config.color_temp_kelvin === true
        ? rangeOf(config.min_kelvin ?? 2000, config.max_kelvin ?? 6535, 1)
        : rangeOf(config.min_mireds ?? 153, config.max_mireds ?? 500, 1);
    case "position":
      return between(config.position_closed ?? 0, config.position_open ?? 100);
    case "tilt":
      return between(config.tilt_min ?? 0, config.tilt_max ?? 100);
    case "speed":
      // The value below the lowest speed means off.
      return rangeOf(Number(config.speed_range_min ?? 1) - 1, config.speed_range_max ?? 100, 1);
    case "target-temperature":
    case "target-low":
    case "target-high":
      // The default limits depend on a unit that only Home Assistant may know.
      return rangeOf(config.min_temp, config.max_temp, config.temp_step);
    case "target-humidity":
      return rangeOf(config.min_humidity, config.max_humidity);
    case "mode":
      return choicesOf(config.modes);
    case "fan-mode":
      return choicesOf(config.fan_modes);
    case "swing-mode":
      return choicesOf(config.swing_modes);
    case "preset": {
      const modes = config.preset_modes;
      // A thermostat does not list "none", which ends a preset.
      return choicesOf(platform === "climate" && Array.isArray(modes) ? ["none", ...modes] : modes);
    }
    default:
      return undefined;
  }
}

/** A cover may count in either direction. */
function between(a: Json, b: Json): Accepted | undefined {
  return rangeOf(a, b, 1) ?? rangeOf(b, a, 1);
}
