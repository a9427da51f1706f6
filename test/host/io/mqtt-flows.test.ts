// @module-tag slow
/**
 * The sending side of QoS 2 beside receivers of many habits, in simulated time, over the forwarder's real
 * journal.
 */
import { describe, expect, test } from "vitest";
import {
  type ForwarderJournal,
  openForwarderJournal,
} from "../../../host/gateway/services/forwarding/forwarder-journal.ts";
import { OutgoingFlows } from "../../../host/io/mqtt/qos2-sender.ts";
import type { OutgoingPacket, PacketStore } from "../../../host/io/seams.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { type Habits, Qos2Receiver } from "../../support/mqtt/qos2-receiver.ts";
import { seedsByTier } from "../../support/tier.ts";

class Sender {
  readonly clock = new SimulatedClock();
  readonly random: SeededRandom;
  readonly disk: SimulatedDisk;
  readonly receiver: Qos2Receiver;
  journal!: ForwarderJournal;
  flows!: OutgoingFlows;
  taken = 0;
  stuck = 0;
  #made = 0;
  #connections = 0;

  constructor(habits: Habits, seed = 1) {
    this.random = seededRandom(seed);
    this.disk = new SimulatedDisk({ random: this.random.fork("disk"), clock: this.clock, syncMs: 1 });
    this.receiver = new Qos2Receiver(this.clock, habits);
  }

  static async start(habits: Habits, seed?: number): Promise<Sender> {
    const sender = new Sender(habits, seed);
    await sender.begin();
    return sender;
  }

  /** A life of the process. */
  async begin(): Promise<void> {
    const opening = openForwarderJournal({
      ...{ disk: this.disk.mount(), folder: "forwarder", clock: this.clock, random: this.random },
      onRemoved: () => {
        this.taken += 1;
      },
      onRefused: (_packet, { isDoubtful }) => (isDoubtful === true ? "wait" : "aside"),
      onFailed: () => {},
    });
    await this.clock.advance(20);
    this.journal = await opening;
    this.flows = new OutgoingFlows({
      ...{ store: this.journal, clock: this.clock, unit: () => this.random.unit() },
      onEmpty: () => {},
      onStuck: () => {
        this.stuck += 1;
        this.flows.down();
        this.receiver.forget();
        this.connect();
      },
    });
    this.connect();
  }

  connect(): void {
    const { flows } = this;
    this.#connections += 1;
    const connection = this.#connections;
    const { peer, write } = this.receiver.connect({
      answer: (answer) => flows.answer(answer),
      ended: () => {
        flows.down();
        this.clock.alarm(10, () => {
          if (connection === this.#connections) this.connect();
        });
      },
    });
    flows.up(peer, write);
  }

  /** It connects no more. */
  die(): void {
    this.#connections += 1;
    this.flows.close();
    this.receiver.cut();
  }

  cut(): void {
    this.receiver.cut();
    this.flows.down();
    this.connect();
  }

  send(count: number, { topic = "t", text = "" }: { topic?: string; text?: string } = {}): void {
    for (let at = 0; at < count; at += 1) {
      this.#made += 1;
      this.flows.publish(topic, new TextEncoder().encode(`${this.#made}${text}`), this.#made);
    }
  }

  /** How often each message was delivered, least and most. */
  get deliveries(): [number, number] {
    const counts = new Map<string, number>();
    for (const text of this.receiver.delivered) counts.set(text, (counts.get(text) ?? 0) + 1);
    return [counts.size === this.#made ? 1 : 0, Math.max(...counts.values())];
  }
}

describe("a sender of QoS 2", () => {
  test("keeps within the window that the receiver tells, and the order", async () => {
    const sender = await Sender.start({ receiveMax: 3, room: 3, holds: true });
    sender.send(50);
    await sender.clock.advance(1000);
    expect(sender.receiver.delivered).toEqual(Array.from({ length: 50 }, (_, at) => String(at + 1)));
    expect([sender.receiver.violations, sender.taken]).toEqual([0, 50]);
  });

  test("finds the room that there really is", async () => {
    const sender = await Sender.start({ room: 2 });
    sender.send(60);
    await sender.clock.advance(2000);
    expect([sender.deliveries, sender.taken, sender.stuck]).toEqual([[1, 1], 60, 0]);
  });

  test.each([
    { holds: false, isCut: false },
    { holds: true, isCut: false },
    { holds: false, isCut: true },
  ])("loses nothing under ids that a predecessor left open: %o", async ({ holds, isCut }) => {
    const sender = await Sender.start({ holds, receiveMax: 10 });
    Object.assign(sender.journal, { mayLackFlows: true });
    for (let id = 1; id <= 65_535; id += 1) sender.receiver.leave(id);
    sender.cut();
    sender.send(5);
    if (isCut) sender.cut();
    await sender.clock.advance(1000);
    expect(sender.receiver.delivered.filter((text) => text !== "another's").join()).toBe("1,2,3,4,5");
  });

  test("begins a new session when others' flows use up the old one's quota", async () => {
    const sender = await Sender.start({ room: 2 });
    for (const id of [65_534, 65_535]) sender.receiver.leave(id);
    sender.cut();
    sender.send(5);
    await sender.clock.advance(60_000);
    expect([sender.deliveries, sender.taken, sender.stuck]).toEqual([[1, 1], 5, 1]);
  });

  test("a packet at which connections end holds up no other, and is set aside", async () => {
    const sender = await Sender.start({ endsAtBytes: 10 });
    sender.send(5);
    sender.send(1, { text: "x".repeat(20) });
    sender.send(30);
    await sender.clock.advance(5000);
    expect([sender.receiver.delivered.length, sender.taken, sender.journal.aside.count]).toEqual([35, 35, 1]);
  });

  test("where there is no other, it is not given up: the line may be bad", async () => {
    const sender = await Sender.start({ endsAtBytes: 10 });
    sender.send(1, { text: "x".repeat(20) });
    await sender.clock.advance(5000);
    expect([sender.journal.aside.count, sender.journal.outstandingCount]).toEqual([0, 1]);
  });

  test("a refused topic is tried again by one packet, and all follow it", async () => {
    const habits = { refusedTopic: "shut" as string | undefined };
    const sender = await Sender.start(habits as Habits);
    sender.send(20, { topic: "shut" });
    sender.send(20);
    await sender.clock.advance(1000);
    expect([sender.taken, sender.journal.aside.count]).toEqual([20, 20]);
    habits.refusedTopic = undefined;
    await sender.clock.advance(61_000);
    expect([sender.taken, sender.journal.aside.count, sender.deliveries]).toEqual([40, 0, [1, 1]]);
  });

  test.each([true, false])(
    "of a receiver that forgets, and holds back: %s, nothing is lost",
    async (holds) => {
      const sender = await Sender.start({ holds, receiveMax: 5 });
      sender.send(60);
      for (let round = 0; round < 10; round += 1) {
        await sender.clock.advance(3);
        sender.receiver.forget();
        sender.cut();
      }
      await sender.clock.advance(1000);
      expect([sender.deliveries[0], sender.taken]).toEqual([1, 60]);
    },
  );
});

test("of a receiver that is killed before it was told to release, nothing is lost", async () => {
  const sender = await Sender.start({ holds: true, receiveMax: 5 });
  sender.cut();
  sender.send(5);
  // On disk after 1 ms, there after 2, answered after 3; the releases are on disk after 4.
  await sender.clock.advance(3);
  sender.receiver.kill();
  sender.cut();
  await sender.clock.advance(1000);
  expect([sender.deliveries, sender.taken]).toEqual([[1, 1], 5]);
});

describe("each message arrives once, whatever dies", () => {
  const HABITS: readonly Habits[] = [
    { holds: true, receiveMax: 20, room: 20 },
    { holds: false },
    { holds: true, room: 1 },
    { holds: false, room: 7, latencyMs: 10 },
    { holds: true, receiveMax: 1, latencyMs: 3 },
    { holds: true, room: 5, endsAtRefusal: true },
  ];

  test.each(HABITS.map((habits, at) => [JSON.stringify(habits), habits, at] as const))(
    "with a receiver of %s",
    async (_name, habits, at) => {
      for (const seed of seedsByTier({ short: 8, hunt: 160 })) {
        const sender = await Sender.start(habits, 100 * at + seed);
        const { random, clock, disk } = sender;
        for (let round = 0; round < 12; round += 1) {
          sender.send(random.below(12));
          // All are on disk: what is not was never told to be taken from the log.
          await clock.advance(3 + random.below(30));
          if (random.chance(0.4)) sender.cut();
          await clock.advance(random.below(12));
          if (!random.chance(0.4)) continue;
          sender.die();
          if (random.chance(0.5)) disk.powerCut();
          await sender.begin();
        }
        await clock.advance(30_000);
        expect([sender.deliveries, sender.journal.outstandingCount], `seed ${seed}`).toEqual([[1, 1], 0]);
      }
    },
  );
});

test("a store that tells what was on its way only after the connection is up", () => {
  let tell: (packets: readonly OutgoingPacket[]) => void = () => {};
  const store: PacketStore = {
    ...{ unique: "x", session: "x", setSession: () => {}, put: () => {}, replace: () => {} },
    ...{ refuse: () => "aside" as const, remove: () => {}, get: () => undefined },
    outstanding: (done) => {
      tell = done;
    },
  };
  const sent: number[] = [];
  const flows = new OutgoingFlows({
    ...{ store, clock: new SimulatedClock(), unit: () => 0, onEmpty: () => {}, onStuck: () => {} },
  });
  flows.up(
    { version: 4, qos: 2, hasSession: true, receiveMax: 10, packetBytesMax: Number.POSITIVE_INFINITY },
    (bytes) => sent.push(bytes.length),
  );
  tell([{ state: "publish", messageId: 7, topic: "a", payload: new Uint8Array(1) }]);
  expect(sent).toHaveLength(1);
});
