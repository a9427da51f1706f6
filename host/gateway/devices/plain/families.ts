/** The families of devices that the gateway recognises by their topics. */
import type { Templates } from "../../../io/seams.ts";
import { FAMILIES, type Family, topicsOfFamily } from "../../../model/family-names.ts";
import type { Decoder } from "./decoder.ts";
import { Discovery } from "./discovery/discovery.ts";
import { esphome } from "./families/esphome.ts";
import { homie } from "./families/homie.ts";
import { influx } from "./families/influx.ts";
import { chirpStack, thingsStack } from "./families/lorawan.ts";
import { rtl433 } from "./families/rtl433.ts";
import { shelly } from "./families/shelly.ts";
import { tasmota } from "./families/tasmota.ts";
import { zigbee2mqtt } from "./families/zigbee2mqtt.ts";

export interface FamilyOptions {
  /** Each family's topics, in the form that its own settings use. */
  readonly topics?: Partial<Readonly<Record<Family, readonly string[]>>>;
  /** The family homeassistant needs them. */
  readonly templates?: Templates;
}

/** Returns new decoders, because some remember what devices have said about themselves. */
export function decodersOf(
  families: readonly Family[],
  { topics = {}, templates }: FamilyOptions = {},
): Decoder[] {
  const of = (family: Family): readonly string[] => topicsOfFamily(family, topics);
  const nodes = families.includes("esphome")
    ? esphome(of("esphome"), of("homeassistant"), families.includes("homeassistant") ? templates : undefined)
    : undefined;
  const makers: Readonly<Record<Family, () => readonly Decoder[]>> = {
    tasmota: () => [tasmota(of("tasmota"))],
    shelly: () => [shelly(of("shelly"))],
    esphome: () => (nodes ? [nodes] : []),
    zigbee2mqtt: () => zigbee2mqtt(of("zigbee2mqtt"), of("homeassistant")),
    homie: () => of("homie").map(homie),
    rtl433: () => [rtl433(of("rtl433"))],
    ttn: () => [thingsStack(of("ttn"))],
    chirpstack: () => [chirpStack(of("chirpstack"))],
    influx: () => of("influx").map(influx),
    homeassistant: () => {
      if (templates === undefined) throw new TypeError("The family homeassistant needs a template engine.");
      return [new Discovery(of("homeassistant"), templates, { isTaken: nodes?.takes })];
    },
  };
  return FAMILIES.filter((family) => families.includes(family)).flatMap((family) => makers[family]());
}
