/** The test plays the node "b" of a site with that node's key, and sends wrong frames to the node "a". */

import { connect } from "node:tls";
import { encodeRange, encodeRequest } from "../../../host/cluster/service/protocol.ts";
import { encodeHello, FRAME_HEADER_BYTES, putFrame } from "../../../host/cluster/transport/frame.ts";
import { openIdentity } from "../../../host/config/membership-file.ts";
import { encodeFrame, type Frame } from "../../../host/gateway/data/copies/frames.ts";
import { JOIN_PROTOCOL, REMOVAL_PROTOCOL } from "../../../host/io/tls/member-port.ts";
import { createAuthority } from "../../../host/server/authority/files.ts";
import { crc32 } from "../../../protocols/crc.ts";
import { cbor } from "./messages.ts";
import type { Mutator } from "./mutator.ts";
import { type Entrances, sendAndEnd, times } from "./servers.ts";

const numberOf = (name: string): number => crc32(Buffer.from(name));
const cursor = { part: "raw", device: "fuzz", metric: "m", fromMs: 0 } as const;
const range = { ...cursor, toMs: 2e12 };
const COPIES: readonly Frame[] = [
  {
    kind: "have",
    gateway: "b",
    run: 7,
    version: 3,
    isAsking: true,
    isJoined: false,
    hasHoles: false,
    places: new Map([[7, 5]]),
  },
  { kind: "records", run: 7, after: -1, records: [Buffer.alloc(60, 1)] },
  { kind: "pull", run: 7, after: -1 },
  { kind: "pullState", cursor, sinceMs: { raw: 0, minute: 0, hour: 0 } },
  { kind: "state", cursor, places: [[7, 1]], rows: [], slices: [] },
  { kind: "pullDigests", id: 1, cursor, sinceMs: 0, untilMs: 2e12 },
  { kind: "digests", id: 1, places: [], ranges: [{ ...range, digest: "0" }], cost: 1 },
  { kind: "pullPoints", id: 1, range },
  { kind: "points", id: 1, places: [], toMs: 1, points: Buffer.alloc(16) },
  { kind: "pullTime", askedMs: 1 },
  { kind: "time", askedMs: 1, wallMs: 1 },
];
const AUTHORITY = createAuthority("home");
const STORE = [
  encodeRequest("get", Buffer.from("fuzz")),
  encodeRequest("status"),
  encodeRequest("cancel", Buffer.alloc(4)),
  encodeRequest("change", Buffer.from("{}")),
  encodeRequest("command", Buffer.alloc(40, 1)),
  ...(["range", "watch"] as const).map((kind) =>
    encodeRange(kind, { from: "a", to: "z", limit: 5, fromRevision: 1 } as never),
  ),
];
/** What the gateways of a site say to each other through their brokers. */
const BETWEEN_GATEWAYS = {
  heartbeat: { node: "b", status: "starting", members: ["a"], hears: ["a"], uptimeMs: 1 },
  presence: { node: "b", online: ["fuzz"], isAsking: false },
  "request/errors": { transaction: "t", forwarded: { by: "x", node: "b", untilMs: 1 } },
  "home-assistant/fuzz": { components: { a: { platform: "sensor" } } },
};

function framed(body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEADER_BYTES + body.length);
  putFrame(bytes, 0, body);
  return bytes;
}

function brokerFrame(body: Uint8Array): Uint8Array {
  const { length } = body;
  return Buffer.concat([
    Uint8Array.of(0, length | 0x80, (length >> 7) | 0x80, (length >> 14) | 0x80, length >> 21),
    body,
  ]);
}

function fromBroker(mutator: Mutator, at: number): Uint8Array {
  const [path, json] = mutator.pick(Object.entries(BETWEEN_GATEWAYS));
  const packet = { topic: `tardi/home/bridge/${path}`, payload: mutator.json(json), qos: 1, retain: false };
  const stamp = [1, "b"];
  const publish = ["publish", at, 0, { packet, isForGateway: true, isForClients: true, groups: [] }];
  const others = [
    ["heartbeat", 1, "mqtt://127.0.0.1:1"],
    ["subscribe", "raw/#"],
    ["connected", "raw", stamp],
    ["have", [["raw/a", stamp]]],
    ["retained", { ...packet, topic: "raw/a", retain: true }, stamp, true],
  ];
  const frame = mutator.pick([publish, mutator.pick(others)]);
  const bytes = cbor.encode(mutator.random.chance(0.2) ? mutator.value(frame) : frame);
  return brokerFrame(mutator.random.chance(0.05) ? mutator.bytes(bytes) : bytes);
}

function fromLog(mutator: Mutator): Uint8Array {
  const frame = mutator.pick(COPIES);
  try {
    if (mutator.random.chance(0.7)) return framed(encodeFrame(mutator.value(frame) as Frame));
  } catch {
    // The encoder cannot write it, so the bytes are changed instead.
  }
  return framed(mutator.bytes(encodeFrame(frame)));
}

export async function nodeEntrances(port: number, data: string): Promise<Entrances> {
  const { cert, key } = await openIdentity(data, "b");
  const send = async (protocol: string, frames: readonly Uint8Array[]): Promise<number> => {
    await sendAndEnd(
      connect({ host: "127.0.0.1", port, cert, key, ALPNProtocols: [protocol], rejectUnauthorized: false }),
      frames,
    );
    return frames.length;
  };
  const hello = (cluster: string, from: number, to: number) =>
    encodeHello({ clusterId: BigInt(numberOf(cluster)), from, to });
  return {
    "log replication": (mutator) =>
      send("tardigrade-copies", [
        hello("copies of home", numberOf("b"), numberOf("a")),
        ...times(60, () => fromLog(mutator)),
      ]),
    "linked brokers": async (mutator) => {
      const greeting = () => brokerFrame(cbor.encode(["hello", "b", "a", String(mutator.random.u32()), []]));
      for (let left = 4; left > 0; left -= 1)
        await send("tardigrade-brokers", [greeting(), ...times(8, (at) => fromBroker(mutator, at))]);
      return 32;
    },
    // Raft believes a member's valid messages, so these are only noise with a valid frame.
    raft: (mutator) =>
      send("tardigrade-nodes", [
        hello("boxes of home", 2, 1),
        ...times(40, () => framed(mutator.random.bytes(mutator.random.below(120)))),
      ]),
    "replicated store": (mutator) =>
      send(
        "tardigrade-store",
        [
          encodeRequest("hello", Uint8Array.of(1, 0)),
          ...times(10, () => mutator.bytes(mutator.pick(STORE))),
        ].map(framed),
      ),
    "certificate authorities": (mutator) => {
      const list = { format: 1, trusted: [{ ...AUTHORITY }], replaced: [AUTHORITY.id], retired: [] };
      return send("tardigrade-authority", [Buffer.from(`${mutator.json(list)}\n`)]);
    },
    "joining and leaving": (mutator) =>
      send(mutator.pick([JOIN_PROTOCOL, REMOVAL_PROTOCOL, "tardigrade-status"]), [
        Buffer.from(`${mutator.json({ version: 1, secret: "x", gateway: "c", port: 1 })}\n`),
      ]),
  };
}
