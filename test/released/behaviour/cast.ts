/** The devices that stories and settings have in common. */
import type { SeededRandom } from "../../../host/simulation/machine/random.ts";

export const MINUTE = 60_000;
export const HOUR = 3_600_000;
export const SITE = "house";
/** Every story begins at midnight in the site's time zone, which is UTC. */
export const START_MS = Date.UTC(2026, 0, 5);

export const THERMOMETER = "zigbee2mqtt-room";
export const DOOR = "zigbee2mqtt-door";
export const METER = "tasmota-inverter";
export const BOARD = "tank";
/** Only the themes have this sensor that states its times, this plug that tells its uptime, and this client of InfluxDB. */
export const CISTERN = "level-cistern";
export const IRON = "tasmota-iron";
export const COOLER = "influx-cooler";
export const COOLER_FIELDS = ["t", "discharge_line_celsius"];
/** The plugs, each with the name of its state. */
export const PLUGS: Readonly<Record<string, string>> = {
  "zigbee2mqtt-freezer": "state",
  "tasmota-pump": "power",
};

export interface Range {
  readonly name: string;
  readonly low: number;
  readonly high: number;
  /** A story picks one of these periods for the device's reports. */
  readonly everySeconds: readonly number[];
}

/** What each sensor measures. The door's value is a state. */
export const RANGES: Readonly<Record<string, Range>> = {
  [THERMOMETER]: { name: "temperature", low: 0, high: 30, everySeconds: [300, 1800] },
  [DOOR]: { name: "occupancy", low: 0, high: 1, everySeconds: [600, 3000] },
  [METER]: { name: "power", low: 0, high: 1000, everySeconds: [20, 60, 300, 300] },
  [BOARD]: { name: "level", low: 0, high: 100, everySeconds: [30] },
};

export function pick<T>(random: SeededRandom, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}
