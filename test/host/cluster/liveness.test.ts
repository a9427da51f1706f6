// @module-tag slow
/** Connections that die without a word, as they do in a partition, are noticed and replaced. */
import { describe, expect, test } from "vitest";
import { KvClient } from "../../../host/cluster/client/kv-client.ts";
import { encodeResponse, KIND, MORE } from "../../../host/cluster/service/protocol.ts";
import { RECEIVER_SILENT_TICKS_MAX, TICK_MS } from "../../../host/cluster/transport/liveness.ts";
import type { ByteStream, Network } from "../../../host/io/seams.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { bytesOf, hostOf, TransportWorld } from "./transport-world.ts";

const HEALED_MS = 10_000;

/** Wraps the connections that a node dials. A direction that is stuck loses all bytes, and no end is told. */
function sticky(network: Network) {
  const all: { out: boolean; back: boolean }[] = [];
  const connect: Network["connect"] = async (address) => {
    const stream = await network.connect(address);
    const stuck = { out: false, back: false };
    all.push(stuck);
    return {
      write: (bytes) => stuck.out || stream.write(bytes),
      onData: (listener) => stream.onData((bytes) => stuck.back || listener(bytes)),
      onDrain: (listener) => stream.onDrain(listener),
      onClose: (listener) => stream.onClose((error) => stuck.back || listener(error)),
      close: () => stuck.out || stream.close(),
    } satisfies ByteStream;
  };
  const stick = (how: { out: boolean; back: boolean }): void => {
    for (const stuck of all) Object.assign(stuck, how);
  };
  return { network: { ...network, connect }, stick };
}

async function pair() {
  const world = new TransportWorld();
  const { network, stick } = sticky(world.network.host(hostOf(1)));
  const a = await world.start(1, { network });
  const b = await world.start(2);
  for (const { transport } of [a, b]) transport.setPeers(world.addresses(1, 2));
  await world.clock.advance(20);
  return { world, a, b, stick };
}

describe("the transport", () => {
  test.each([
    ["both directions", { out: true, back: true }],
    ["the way there", { out: true, back: false }],
    ["the way back", { out: false, back: true }],
  ])("replaces an idle connection within 10 s when it is stuck in %s", async (_, how) => {
    const { world, a, b, stick } = await pair();
    stick(how);
    await world.clock.advance(HEALED_MS);
    expect(a.peers).toEqual(["2 up", "2 down", "2 up"]);
    a.transport.send(2, bytesOf("again"));
    await world.clock.advance(20);
    expect(b.got).toEqual(["1:again"]);
  });

  test("keeps an idle connection that is healthy, and passes no heartbeat on as a message", async () => {
    const { world, a, b } = await pair();
    await world.clock.advance(600_000);
    expect([a.peers, b.peers, a.got, b.got]).toEqual([["2 up"], ["1 up"], [], []]);
  });

  test("drops the connection of a peer that has vanished", async () => {
    const { world, a, b, stick } = await pair();
    stick({ out: true, back: true });
    await a.transport.close();
    await world.clock.advance(RECEIVER_SILENT_TICKS_MAX * TICK_MS + HEALED_MS);
    expect(b.counts["in TIMED_OUT"]).toBe(1);
  });
});

test("a client of the store that only watches notices a dead connection within 10 s", async () => {
  const clock = new SimulatedClock();
  let isDead = false;
  const kv = new KvClient({
    endpoints: ["node:1"],
    clock,
    backoff: () => 10,
    open: async () => {
      let respond: (response: Uint8Array) => void = () => undefined;
      return {
        send: (request) => {
          const [id, kind] = [new DataView(request.buffer).getUint32(0, true), request[4] as number];
          const response = encodeResponse({ id, kind }, { leader: 1, flags: kind === KIND.watch ? MORE : 0 });
          if (!isDead) queueMicrotask(() => respond(response));
        },
        onResponse: (listener) => {
          respond = listener;
          return () => undefined;
        },
        onClose: () => () => undefined,
        close: () => undefined,
      };
    },
  });
  let ended: unknown;
  kv.watch({ keys: { from: "a", to: "b" }, onEvents: () => undefined }).catch((error: unknown) => {
    ended = error;
  });
  await clock.advance(60_000);
  expect(ended).toBeUndefined();
  isDead = true;
  await clock.advance(HEALED_MS);
  expect(ended).toMatchObject({ code: "LINK_DOWN" });
  kv.close();
});
