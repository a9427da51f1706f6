/**
 * Tasmota's topics. Their layout is the device's setting FullTopic. A device also announces that layout on
 * `tasmota/discovery/<MAC>/config`, with its MAC address and its words for on and off.
 */

import type { Announcement, Decode, DecodeResult, Decoder, DecoderContext } from "../decoder.ts";
import { fieldsOf, isRecord, type Json, readPayload } from "../payload.ts";
import { distinctFilters, payloadOf } from "../reading.ts";
import { Said } from "../said.ts";
import { filterOf, topicPattern } from "../topic-pattern.ts";
import { announcedBases, DISCOVERY } from "./tasmota-layout.ts";
import { ignoredKeysOf, settingsOf } from "./tasmota-settings.ts";
import { hasTimedPower, timedPower } from "./tasmota-timer.ts";
import { readSensors, readStart, readState, type Speaker, withTimersQuoted } from "./tasmota-values.ts";
import { readZigbee } from "./tasmota-zigbee.ts";

const FAMILY = "tasmota";
const TOPICS_MAX = 500_000;
/** So much of an announcement is kept for `tardi device inspect`. Real ones have about half of it. */
const SHOWN_BYTES = 2048;
const TEXT = new TextDecoder();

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
    ["INFO1", readStart],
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

/** With SetOption89, a bridge adds a level for each Zigbee device to its topic. */
const ZIGBEE_READS = new Map<string, Read>([
  ["SENSOR", readZigbee],
  ["ZbReceived", readZigbee],
]);

interface Place {
  readonly read: Read;
  readonly speaker: Speaker;
}

/** `layouts` are written like FullTopic, such as `%prefix%/%topic%`. */
export function tasmota(layouts: readonly string[]): Decoder {
  /** By topic. */
  const announced = new Map<string, Place>();
  const speakersByMac = new Map<string, Speaker>();
  const speakersByName = new Map<string, Speaker>();
  const topicsByMac = new Map<string, readonly string[]>();
  /** The announced topics that their device has left. */
  const former = new Set<string>();
  /** The announcements that have ignored keys. */
  const announcements = new WeakMap<Speaker, Announcement>();
  /** The devices with SetOption4, by the topics below which they report and answer. */
  const answering = new Map<string, Speaker>();
  let context: DecoderContext | undefined;
  const decodeAnswer: Decode = (topic, payload) => {
    const [speaker, answer] = [answering.get(topic.slice(0, topic.lastIndexOf("/"))), readPayload(payload)];
    // A relay also sends its state as a bare word, after the JSON.
    if (!speaker?.answersByCommand || announced.has(topic) || !isRecord(answer)) return [];
    const said = new Said(FAMILY, speaker.device);
    readState(said, answer, speaker);
    return said.decoded();
  };
  const patternsOf = (prefix: string, topic: string, reads: ReadonlyMap<string, Read>) =>
    layouts.map((layout) => {
      const base = layout.replace("%prefix%", prefix).replace("%topic%", topic);
      return { layout, reads, base, match: topicPattern(base) };
    });
  const own = ROLES.flatMap((role) => patternsOf(role, "{device}", READS[role]));
  const patterns = [...own, ...patternsOf("tele", "{device}/{child}", ZIGBEE_READS)];
  const laidOut = (topic: string, among: typeof patterns): Place | undefined => {
    const slash = topic.lastIndexOf("/");
    for (const { layout, reads, match } of among) {
      const read = reads.get(topic.slice(slash + 1));
      const device = read && match(topic.slice(0, slash))?.device;
      if (read === undefined || device === undefined) continue;
      const commands = layout.replace("%prefix%", "cmnd").replace("%topic%", () => device);
      return { read, speaker: { device, commands, ...USUAL_WORDS } };
    }
    return undefined;
  };
  const announce = (mac: string, payload: Uint8Array): void => {
    const config = fieldsOf(payloadOf(payload));
    const bases = announcedBases(mac, config);
    if (bases === undefined || announced.size >= TOPICS_MAX) return;
    const { topic, commands } = bases;
    const { state: texts, onln, ofln } = config;
    const [off = "OFF", on = "ON"] = Array.isArray(texts) ? texts.map(String) : [];
    // A device keeps the name that it has without its announcement.
    const wanted = laidOut(`${bases.tele}/LWT`, own)?.speaker.device ?? topic;
    // Devices may share their Topic if the rest of their FullTopic differs.
    const isTaken =
      speakersByMac.get(mac)?.device !== wanted &&
      (speakersByName.get(wanted)?.commands ?? commands) !== commands;
    const device = isTaken ? `${wanted} ${mac.slice(-6)}` : wanted;
    const [online, offline] = [String(onln ?? "Online"), String(ofln ?? "Offline")];
    const hasTimer = typeof config.sw === "string" && hasTimedPower(config.sw);
    const before = speakersByMac.get(mac);
    speakersByName.delete(before?.device ?? "");
    // The messages on its former topics are read again, and they must give its current name and commands.
    const words = { on, off, online, offline };
    const speaker = Object.assign(before ?? {}, { device, commands, hasTimer }, words, settingsOf(config));
    const ignored = ignoredKeysOf(config);
    if (ignored.length === 0) announcements.delete(speaker);
    else {
      const [text, timeMs] = [TEXT.decode(payload.subarray(0, SHOWN_BYTES)), context?.clock.wallMs() ?? 0];
      announcements.set(speaker, { topic: `tasmota/discovery/${mac}/config`, text, timeMs, ignored });
    }
    for (const whole of topicsByMac.get(mac) ?? []) former.add(whole);
    const topics: string[] = [];
    topicsByMac.set(mac, topics);
    speakersByName.set(device, speaker);
    speakersByMac.set(mac, speaker);
    context?.identify(FAMILY, [{ name: device, address: mac }]);
    for (const role of ROLES)
      for (const [last, read] of READS[role]) {
        const whole = `${bases[role]}/${last}`;
        announced.set(whole, { read, speaker });
        former.delete(whole);
        topics.push(whole);
        context?.subscribe(whole);
      }
    for (const role of speaker.answersByCommand ? ROLES : []) {
      answering.set(bases[role], speaker);
      context?.subscribe(`${bases[role]}/+`, decodeAnswer);
    }
    context?.redeclared(FAMILY, { name: device });
  };
  return {
    filters: distinctFilters([
      "tasmota/discovery/+/config",
      ...patterns.flatMap(({ reads, base }) => [...reads.keys()].map((last) => `${filterOf(base)}/${last}`)),
    ]),
    open: (given) => {
      context = given;
    },
    reads: (topic) => announced.has(topic) || laidOut(topic, own) !== undefined,
    // STATE has the relays and the uptime, and STATUS 10 has the sensors and the switches.
    questionsOf: ({ family, name, fields, switchTopic }) => {
      const commands =
        speakersByName.get(name)?.commands ??
        switchTopic?.replace(/\/[^/]*$/, "") ??
        layouts[0]?.replace("%prefix%", "cmnd").replace("%topic%", () => name);
      if (family !== FAMILY || /[+#]/.test(name)) return [];
      const named = speakersByName.get(name)?.switchNames ?? [];
      // A device that watches a switch stays awake. One that sleeps all the same has said "Offline".
      const sensors = fields.some((field) => /^Switch\d/.test(field) || named.includes(field))
        ? [{ topic: `${commands}/STATUS`, payload: "10", isAlwaysAnswered: true }]
        : [];
      return [{ topic: `${commands}/STATE`, payload: "" }, ...sensors];
    },
    announcementsOf: ({ name }) => {
      const speaker = speakersByName.get(name);
      return [(speaker && announcements.get(speaker)) ?? []].flat();
    },
    timerOf: ({ name, field = "" }) => {
      const speaker = speakersByName.get(name);
      return speaker?.hasTimer ? timedPower(speaker.commands, field) : undefined;
    },
    learn: (topic, payload) => {
      const mac = DISCOVERY.exec(topic)?.[1];
      if (mac === undefined) return false;
      const name = speakersByMac.get(mac)?.device;
      // An empty payload is how one deletes a device from Home Assistant, too.
      if (payload.length > 0) announce(mac, payload);
      else if (name !== undefined) {
        // A device whose discovery is turned off sends it at each connection, and that must not count again.
        speakersByMac.delete(mac);
        topicsByMac.delete(mac);
        speakersByName.delete(name);
        context?.remove(FAMILY, { name, address: mac });
      }
      return true;
    },
    decode: (topic, payload, { isReplay = false } = {}): DecodeResult => {
      const known = isReplay || !former.has(topic) ? announced.get(topic) : undefined;
      const found = known ?? laidOut(topic, patterns);
      if (found === undefined) return undefined;
      const said = new Said(FAMILY, found.speaker.device);
      found.read(said, payloadOf(withTimersQuoted(payload)), found.speaker);
      const all = said.decoded();
      // A topic with one more level may also belong to a device whose layout is not known.
      return found.read === readZigbee && all.length === 1 ? undefined : all;
    },
  };
}
