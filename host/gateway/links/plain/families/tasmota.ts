/**
 * Tasmota's topics. Their layout is the device's setting FullTopic. A device also announces that layout on
 * `tasmota/discovery/<MAC>/config`, with its MAC address and its words for on and off.
 */
import type { DecodeResult, Decoder, DecoderContext } from "../decoder.ts";
import { fieldsOf, type Json } from "../payload.ts";
import { distinctFilters, payloadOf } from "../reading.ts";
import { Said } from "../said.ts";
import { filterOf, topicPattern } from "../topic-pattern.ts";
import { readSensors, readState, type Speaker } from "./tasmota-values.ts";

const FAMILY = "tasmota";
const DISCOVERY = /^tasmota\/discovery\/([^/]+)\/config$/;
const DEVICES_MAX = 50_000;

type Read = (said: Said, payload: Json, speaker: Speaker) => void;

const within =
  (key: string, read: Read): Read =>
  (said, payload, speaker) =>
    read(said, fieldsOf(payload)[key] ?? null, speaker);

/**
 * By the last level of the topic. Those after `tele` are sent by themselves, and those after `stat` answer.
 */
const READS: Readonly<Record<"tele" | "stat", ReadonlyMap<string, Read>>> = {
  tele: new Map<string, Read>([
    ["LWT", (said, payload, { online, offline }) => said.presence(payload, { online, offline })],
    ["STATE", readState],
    ["SENSOR", readSensors],
    ["RESULT", readState],
  ]),
  stat: new Map<string, Read>([
    ["RESULT", readState],
    ["STATUS11", within("StatusSTS", readState)],
    ["STATUS10", within("StatusSNS", readSensors)],
    ["STATUS8", within("StatusSNS", readSensors)],
    ["STATUS2", within("StatusFWR", (said, payload) => said.version("Version", fieldsOf(payload).Version))],
  ]),
};
const ROLES = ["tele", "stat"] as const;
const USUAL_WORDS = { on: "ON", off: "OFF", online: "Online", offline: "Offline" };

interface Place {
  readonly role: (typeof ROLES)[number];
  readonly speaker: Speaker;
}

/** `layouts` are written like FullTopic, such as `%prefix%/%topic%`. */
export function tasmota(layouts: readonly string[]): Decoder {
  /** By the topic without its last level. */
  const announced = new Map<string, Place>();
  const namesByMac = new Map<string, string>();
  let context: DecoderContext | undefined;
  const patterns = layouts.flatMap((layout) =>
    ROLES.map((role) => {
      const base = layout.replace("%prefix%", role).replace("%topic%", "{device}");
      return { layout, role, base, match: topicPattern(base) };
    }),
  );
  const placeOf = (base: string): Place | undefined => {
    const known = announced.get(base);
    if (known !== undefined) return known;
    for (const { layout, role, match } of patterns) {
      const { device } = match(base) ?? {};
      if (device === undefined) continue;
      const commands = layout.replace("%prefix%", "cmnd").replace("%topic%", () => device);
      return { role, speaker: { device, commands, ...USUAL_WORDS } };
    }
    return undefined;
  };
  const find = (topic: string): { readonly read: Read; readonly speaker: Speaker } | undefined => {
    const slash = topic.lastIndexOf("/");
    const place = placeOf(topic.slice(0, slash));
    const read = place && READS[place.role].get(topic.slice(slash + 1));
    return place && read && { read, speaker: place.speaker };
  };
  const announce = (mac: string, config: Readonly<Record<string, Json>>): void => {
    const { t: device, ft: layout, tp: prefixes, hn: host = "", state: words, onln, ofln } = config;
    if (typeof device !== "string" || typeof layout !== "string" || namesByMac.size >= DEVICES_MAX) return;
    const [cmnd = "cmnd", stat = "stat", tele = "tele"] = Array.isArray(prefixes) ? prefixes.map(String) : [];
    const [off = "OFF", on = "ON"] = Array.isArray(words) ? words.map(String) : [];
    const baseOf = (prefix: string): string => {
      const parts = new Map(
        Object.entries({ prefix, topic: device, hostname: String(host), id: mac.slice(-6) }),
      );
      return layout.replace(/%(\w+)%/g, (all, name: string) => parts.get(name) ?? all).replace(/\/+$/, "");
    };
    if (/[#+\0]/.test(baseOf(tele) + baseOf(stat))) return;
    const speaker = {
      device,
      commands: baseOf(cmnd),
      on,
      off,
      online: String(onln ?? "Online"),
      offline: String(ofln ?? "Offline"),
    };
    namesByMac.set(mac, device);
    context?.identify(FAMILY, [{ name: device, address: mac }]);
    for (const [role, base] of [
      ["stat", baseOf(stat)],
      ["tele", baseOf(tele)],
    ] as const) {
      announced.set(base, { role, speaker });
      for (const last of READS[role].keys()) context?.subscribe(`${base}/${last}`);
    }
    context?.redeclared(FAMILY, { name: device });
  };
  return {
    filters: distinctFilters([
      "tasmota/discovery/+/config",
      ...patterns.flatMap(({ role, base }) =>
        [...READS[role].keys()].map((last) => `${filterOf(base)}/${last}`),
      ),
    ]),
    open: (given) => {
      context = given;
    },
    reads: (topic) => find(topic) !== undefined,
    learn: (topic, payload) => {
      const mac = DISCOVERY.exec(topic)?.[1];
      if (mac === undefined) return false;
      const name = namesByMac.get(mac);
      // An empty payload is how one deletes a device from Home Assistant, too.
      if (payload.length > 0) announce(mac, fieldsOf(payloadOf(payload)));
      else if (name !== undefined) context?.remove(FAMILY, { name, address: mac });
      return true;
    },
    decode: (topic, payload): DecodeResult => {
      const found = find(topic);
      if (found === undefined) return undefined;
      const said = new Said(FAMILY, found.speaker.device);
      found.read(said, payloadOf(payload), found.speaker);
      return said.decoded();
    },
  };
}
