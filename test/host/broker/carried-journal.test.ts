/** A gateway and its broker on one simulated disk. The ledger is what a client was told on its connection. */
import mqttPacket, { type IPublishPacket, type Packet } from "mqtt-packet";
import { expect, test } from "vitest";
import type { EmbeddedBroker } from "../../../host/broker/embedded-broker.ts";
import { readCarried } from "../../../host/gateway/data/ingest/carried-journal.ts";
import { decodersOf } from "../../../host/gateway/devices/plain/families.ts";
import { PlainSource } from "../../../host/gateway/devices/plain/plain-source.ts";
import type { ByteStream, Disk } from "../../../host/io/seams.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { GatewayWorld } from "../../support/gateway/gateway-world.ts";
import { openTestBroker } from "../../support/mqtt/mqtt-raw.ts";
import { seedsByTier } from "../../support/tier.ts";

const nothing = () => () => undefined;

class Site extends GatewayWorld {
  embedded!: EmbeddedBroker<string>;
  readonly syncs = { broker: 0, log: 0 };
  /** The numbers that the publisher has had acknowledged, and those that the subscriber has got. */
  readonly acknowledged: number[] = [];
  readonly delivered = new Set<number>();
  #sent = 0;
  #publish!: (packet: Packet) => void;

  async start(): Promise<void> {
    const { clock, random } = this;
    const mounted = this.disk.mount();
    const disk: Disk = {
      ...mounted,
      open: async (path, options) => {
        const [file, part] = [await mounted.open(path, options), /^(broker|log)\//.exec(path)?.[1]];
        const sync = file.sync.bind(file);
        return Object.assign(file, {
          sync: () => {
            if (part !== undefined) this.syncs[part as "log"] += 1;
            return sync();
          },
        });
      },
    };
    const storage = {
      disk,
      folder: "broker",
      segmentBytes: this.segmentBytes,
      onFatal: nothing(),
      readCarried: (from: number, to: number) => readCarried(disk, from, to),
    };
    this.embedded = await this.settle(openTestBroker({ port: undefined, clock, random, storage }));
    await this.open({
      disk,
      broker: this.embedded,
      state: memoryState(),
      sources: [new PlainSource(decodersOf(["zigbee2mqtt"]))],
      log: { segmentBytes: this.segmentBytes / 16 },
      limits: { syncDelayMs: 750, logBytesMax: 1 },
    });
    this.#publish = this.connect(
      "bridge",
      (packet) => packet.cmd === "puback" && this.acknowledged.push(packet.messageId ?? 0),
    );
  }

  segmentBytes = 128 * 1024;

  connect(clientId: string, onPacket: (packet: Packet) => unknown): (packet: Packet) => void {
    const parser = mqttPacket.parser().on("packet", onPacket);
    let onData = (_bytes: Uint8Array): void => undefined;
    const stream: ByteStream = {
      write: (bytes) => parser.parse(Buffer.from(bytes)) >= 0,
      onData: (listener) => {
        onData = listener;
        return nothing();
      },
      onDrain: nothing,
      onClose: nothing,
      close: nothing(),
    };
    this.embedded.accept(stream);
    const send = (packet: Packet): void =>
      void this.clock.alarm(0, () => onData(mqttPacket.generate(packet)));
    send({ cmd: "connect", clientId, clean: clientId === "bridge", keepalive: 0 });
    return send;
  }

  /** A subscriber with a persistent session. Returns the function with which it leaves. */
  async subscribe(isFirst: boolean): Promise<() => void> {
    const send = this.connect("app", (packet) => {
      if (packet.cmd !== "publish") return;
      this.delivered.add(numberIn(packet));
      send({ cmd: "puback", messageId: packet.messageId ?? 0 });
    });
    if (isFirst)
      send({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "zigbee2mqtt/+", qos: 1 }] });
    await this.clock.advance(500);
    return () => send({ cmd: "disconnect" });
  }

  /** Publishes about ten retained messages a second. */
  async run(count: number, noteBytes = 0): Promise<void> {
    for (let left = count; left > 0; left -= 1) {
      const n = ++this.#sent;
      const note = Buffer.from(this.random.bytes(noteBytes)).toString("hex");
      const [topic, payload] = [
        `${noteBytes > 0 ? "notes" : "zigbee2mqtt"}/s${n % 5}`,
        JSON.stringify({ n, ...(note && { note }) }),
      ];
      this.#publish({
        cmd: "publish",
        topic,
        payload,
        qos: noteBytes > 0 ? 0 : 1,
        retain: true,
        dup: false,
        messageId: n,
      });
      await this.clock.advance(90 + this.random.below(20));
    }
  }
}

function numberIn({ payload }: Pick<IPublishPacket, "payload">): number {
  return JSON.parse(String(payload)).n;
}

test("retained and queued messages share the log's syncs", { tags: "slow" }, async () => {
  const site = new Site(1, { syncMs: 3 });
  site.segmentBytes = 4 * 2 ** 20;
  await site.start();
  await site.subscribe(true);
  await site.run(200);
  Object.assign(site.syncs, { broker: 0, log: 0 });
  await site.run(600);
  expect(site.acknowledged.length).toBeGreaterThan(790);
  expect(site.syncs.log).toBeLessThan(90);
  expect(site.syncs.broker).toBeLessThan(8);
});

test("a retained message that holds no reading is acknowledged only when the log has it on disk", async () => {
  const site = new Site(1, { syncMs: 20 });
  site.segmentBytes = 4 * 2 ** 20;
  await site.start();
  for (let n = 1; n <= 6; n += 1) {
    let isAcknowledged = false;
    const send = site.connect("other", ({ cmd }) => (isAcknowledged ||= cmd === "puback"));
    await site.run(150 + n);
    send({
      cmd: "publish",
      topic: "own/note",
      payload: `{"n":${n}}`,
      qos: 1,
      retain: true,
      dup: false,
      messageId: n,
    });
    await site.clock.runUntil(() => isAcknowledged, { limitMs: 5000 });
    site.disk.powerCut();
    await site.start();
    expect(site.embedded.router.retainedFor("own/note").map(numberIn)).toEqual([n]);
  }
});

test.each(seedsByTier({ short: 1, hunt: 100 }))(
  "seed %i: crashes take no acknowledged message, while the log is trimmed and the journal is compacted",
  async (seed) => {
    const site = new Site(seed, { syncMs: 20 });
    const { random, clock, acknowledged } = site;
    await site.start();
    let leave = await site.subscribe(true);
    for (let life = 0; life < 5; life += 1) {
      await site.run(random.below(60));
      if (random.chance(0.7)) leave();
      if (random.chance(0.3)) await site.run(random.below(40), 20_000);
      await site.run(random.below(200));
      await clock.advance(random.chance(0.3) ? 11_000 : random.below(800));
      for (let crashes = 1 + random.below(2); crashes > 0; crashes -= 1) {
        site.disk[random.chance(0.7) ? "powerCut" : "kill"]();
        await site.start();
      }
      const retained = new Map(
        site.embedded.router
          .retainedFor("zigbee2mqtt/+")
          .map(numberIn)
          .map((n) => [n % 5, n]),
      );
      expect(acknowledged.filter((n) => n > (retained.get(n % 5) ?? 0))).toEqual([]);
      leave = await site.subscribe(false);
      expect(acknowledged.filter((n) => !site.delivered.has(n))).toEqual([]);
    }
    expect(acknowledged.length).toBeGreaterThan(50);
  },
);
