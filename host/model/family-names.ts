/**
 * The names of the families of third-party devices, and the topics that each uses unless it is set otherwise.
 */
import { withoutEnding } from "../../protocols/trim.ts";

/** homeassistant is last, because it skips the devices that the other families read. */
export const FAMILIES = [
  "tasmota",
  "shelly",
  "esphome",
  "zigbee2mqtt",
  "homie",
  "rtl433",
  "ttn",
  "chirpstack",
  "influx",
  "homeassistant",
] as const;
export type Family = (typeof FAMILIES)[number];

export const DEFAULT_TOPICS: Readonly<Record<Family, readonly string[]>> = {
  tasmota: ["%prefix%/%topic%/", "%topic%/%prefix%/"],
  shelly: ["{device}"],
  esphome: ["{device}"],
  zigbee2mqtt: ["zigbee2mqtt"],
  homie: ["homie"],
  rtl433: ["rtl_433/+/events"],
  ttn: ["v3/+/devices/+/up", "ttn/webhook"],
  chirpstack: ["application/+/device/+/event/+", "chirpstack/webhook"],
  influx: ["influx/{device}"],
  homeassistant: ["homeassistant"],
};

export function topicsOfFamily(
  family: Family,
  configured: Partial<Readonly<Record<Family, readonly string[]>>> = {},
): readonly string[] {
  return [
    ...new Set((configured[family] ?? DEFAULT_TOPICS[family]).map((topic) => withoutEnding(topic, "/"))),
  ];
}
