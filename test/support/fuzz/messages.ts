/** The messages of each protocol, as the mutator changes them. */
import { Encoder } from "cbor-x";
import mqttPacket, { type Packet } from "mqtt-packet";
import { OPERATIONS } from "../../../host/gateway/assembly/operation-table.ts";
import { decodeMessage, encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { VALID } from "../core/vectors.ts";
import { PAYLOADS } from "../gateway/plain-payloads.ts";
import type { Mutator, Schema } from "./mutator.ts";
import { type Publish, times } from "./servers.ts";

export const cbor = new Encoder({ useRecords: false, mapsAsObjects: true, tagUint8Array: false });

const ENTITY = {
  "~": "found/one",
  name: "Fuzz",
  uniq_id: "one",
  stat_t: "~/state",
  cmd_t: "~/set",
  val_tpl: "{{ value_json.a.get('b', 0) | float * 2 }}",
  avty: [{ t: "~/status" }],
  options: ["a", "b"],
  min: 0,
  stat_cla: "total",
  dev: { ids: ["one"], cns: [["mac", "01"]], name: "Found", sw: "1", via_device: "two" },
};
const PLATFORMS = [
  "sensor",
  "binary_sensor",
  "switch",
  "light",
  "cover",
  "climate",
  "number",
  "select",
  "event",
];
const THIRD_PARTY: readonly (readonly [string, unknown])[] = [
  ...Object.values(PAYLOADS)
    .flatMap(({ cases }) => cases)
    .flatMap(({ topic, payload, before = [] }) => [...before, [topic, payload] as const]),
  ...PLATFORMS.flatMap((p) => [
    [`homeassistant/${p}/one/fuzz/config`, ENTITY] as const,
    ["homeassistant/device/one/config", { dev: ENTITY.dev, cmps: { a: { ...ENTITY, p } } }] as const,
    ["found/one/state", { a: { b: 1 }, state: "ON" }] as const,
  ]),
  ["found/one/status", "online"],
  ["homeassistant/status", "online"],
  [
    "tasmota/discovery/AABBCC/config",
    {
      t: "lamp",
      hn: "lamp",
      ft: "%prefix%/%topic%/",
      tp: ["cmnd", "stat", "tele"],
      state: ["OFF", "ON"],
      onln: "Online",
    },
  ],
  ["meter/fuzz", { n: 1, time: 1_700_000_000, traceparent: `00-${"1".repeat(32)}-${"1".repeat(16)}-01` }],
];

export function thirdParty(mutator: Mutator): Publish {
  const [topic, payload] = mutator.pick(THIRD_PARTY);
  const levels = topic.split("/");
  // A topic that MQTT forbids would only end the connection. packets() has those.
  if (mutator.random.chance(0.05))
    levels[1 + mutator.random.below(levels.length - 1)] = mutator
      .text()
      .replace(/[#+\p{C}]/gu, "")
      .slice(0, 30_000);
  const isCbor = mutator.random.chance(0.05);
  return [levels.join("/"), isCbor ? mutator.bytes(cbor.encode(payload)) : mutator.json(payload)];
}

const maps = new Encoder({ mapsAsObjects: false, useTag259ForMaps: false, tagUint8Array: false } as object);
let boots = 0;

/** Returns a hello and the numbered messages after it. */
export function boardSession(mutator: Mutator, length: number): Buffer[] {
  const all = VALID.map(({ message }) => message);
  const hello = all.find(({ kind }) => kind === "hello") as Message;
  const boot = ++boots;
  const greeting = Buffer.from(
    encodeMessage({ ...hello, boot, session: boot, oldestBoot: boot, oldestSeq: 1 } as Message),
  );
  let seq = 1;
  return times(length, (at) => {
    if (at === 0) return greeting;
    const picked = mutator.pick(all);
    for (let tries = mutator.pick([0, 5, 5]); tries > 0; tries -= 1)
      try {
        // The encoder refuses most changes. Those that it takes get past the gateway's decoder, too.
        const bytes = Buffer.from(
          encodeMessage({ ...(mutator.value(picked) as Message), boot, seq } as Message),
        );
        seq += Number("seq" in picked && decodeMessage(bytes).ok);
        return bytes;
      } catch {
        // Another change is tried.
      }
    const bytes = encodeMessage(picked);
    return mutator.random.chance(0.5)
      ? mutator.bytes(bytes)
      : Buffer.from(maps.encode(mutator.value(maps.decode(bytes))));
  });
}

export function request(mutator: Mutator): Publish {
  if (mutator.random.chance(0.05)) return ["tardi/home/fuzz/set", mutator.json({ a: 1 })];
  const { mqtt, input } = mutator.pick(OPERATIONS);
  const fields = mutator.generated(input as Schema) as object;
  return [`tardi/home/bridge/request/${mqtt.verb}`, mutator.json({ transaction: "t", ...fields })];
}

const properties = {
  userProperties: { traceparent: "x" },
  messageExpiryInterval: 1,
  responseTopic: "r",
  correlationData: Buffer.from("c"),
};
const PUBLISH = {
  cmd: "publish",
  topic: "raw/a",
  payload: "x",
  dup: false,
  retain: true,
  messageId: 1,
  properties,
} as const;
const BOTH_WAYS: readonly Packet[] = [
  ...([0, 1, 2] as const).map((qos) => ({ ...PUBLISH, qos })),
  { ...PUBLISH, qos: 0, properties: { topicAlias: 1 } },
  ...(["puback", "pubrec", "pubrel", "pubcomp"] as const).map((cmd) => ({ cmd, messageId: 1 })),
];
const PACKETS: Readonly<Record<"client" | "broker", readonly Packet[]>> = {
  client: [
    {
      cmd: "subscribe",
      messageId: 2,
      subscriptions: [
        { topic: "raw/#", qos: 2 },
        { topic: "$share/g/raw/+", qos: 1 },
      ],
    },
    { cmd: "unsubscribe", messageId: 3, unsubscriptions: ["raw/#"] },
    { cmd: "pingreq" },
  ],
  broker: [
    { cmd: "suback", messageId: 0xffff, granted: [1] },
    {
      cmd: "connack",
      returnCode: 0,
      reasonCode: 0,
      sessionPresent: true,
      properties: { receiveMaximum: 5, serverKeepAlive: 9 },
    },
    { cmd: "pingresp" },
  ],
};

/** Returns the MQTT packets of one side of a connection, of which about a quarter are damaged. */
export function packets(
  mutator: Mutator,
  side: "client" | "broker",
  protocolVersion: 4 | 5,
  first?: Packet,
): Buffer[] {
  return times(6, (at) => {
    const packet = (at === 0 && first) || mutator.pick([...BOTH_WAYS, ...PACKETS[side]]);
    const bytes = mqttPacket.generate(packet, { protocolVersion });
    return mutator.random.chance(0.25) ? mutator.bytes(bytes) : bytes;
  });
}

/** Returns the answer to a Modbus TCP request that reads registers. */
export function modbusAnswer(mutator: Mutator, asked: Buffer): Buffer {
  const count = 2 * asked.readUInt16BE(10);
  return Buffer.from([
    ...asked.subarray(0, 5),
    3 + count,
    ...asked.subarray(6, 8),
    count,
    ...mutator.random.bytes(count),
  ]);
}
