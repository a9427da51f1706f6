// @module-tag slow
/** The firmware's MQTT client (firmware/mqtt), packet by packet and in simulated time. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import mqttPacket from "mqtt-packet";
import { describe, expect, test } from "vitest";
import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import { type ScriptedConnection, scriptedClient } from "../../support/mqtt/scripted-broker.ts";
import { byTier } from "../../support/tier.ts";

const RUNS = { numRuns: byTier({ short: 300, hunt: 10_000 }) };
const DOWN = "tardi/home/pot/down";
const BROKERS = "tardi/home/bridge/brokers";
const LONGEST_NAME = "n".repeat(31);

function sendInPieces(connection: ScriptedConnection, bytes: Uint8Array, sizes: readonly number[]): void {
  for (let at = 0, index = 0; at < bytes.length; index += 1) {
    const size = sizes[index % sizes.length] as number;
    connection.sendBytes(bytes.subarray(at, at + size));
    at += size;
  }
}

describe("a connection", () => {
  test("logs in with a last will, says that it is online, and is up once it has subscribed", () => {
    const { client, next, statuses } = scriptedClient({ username: "ana", password: "pässword" });
    const broker = next();
    expect(broker.address).toBe("a 1883");
    expect(broker.packets).toMatchObject([
      {
        cmd: "connect",
        protocolVersion: 4,
        clean: true,
        keepalive: 30,
        clientId: "pot",
        username: "ana",
        password: Buffer.from("pässword"),
        will: { topic: "tardi/home/pot/availability", payload: Buffer.from("offline"), qos: 1, retain: true },
      },
    ]);
    broker.send({ cmd: "connack", returnCode: 0, sessionPresent: false });
    expect(broker.packets.slice(1)).toMatchObject([
      { subscriptions: [{ topic: DOWN, qos: 1 }] },
      { subscriptions: [{ topic: BROKERS, qos: 0 }] },
      { topic: "tardi/home/pot/availability", payload: Buffer.from("online"), qos: 1, retain: true },
    ]);
    expect(client.send(Uint8Array.of(1))).toBe(-ERRORS.LINK_DOWN.number);
    broker.send({ cmd: "suback", messageId: 1, granted: [1] });
    broker.send({ cmd: "suback", messageId: 2, granted: [128] });
    expect(statuses).toEqual(["connected"]);
  });

  test("has a will that is not retained and has another topic, or none", () => {
    const said = { topic: "events/pot", retain: false };
    const unretained = scriptedClient({ will: "unretained", willTopic: said.topic }).next().accept();
    expect([unretained.of("connect")[0]?.will, ...unretained.of("publish")]).toMatchObject([said, said]);
    const { next, statuses } = scriptedClient({ will: "none" });
    const broker = next().accept();
    expect([broker.of("connect")[0]?.will, broker.of("publish"), statuses]).toEqual([
      undefined,
      [],
      ["connected"],
    ]);
  });

  test("that the broker keeps closing at once is made ever later, until one has lasted", () => {
    const { next, clock } = scriptedClient();
    let broker = next();
    const waitsS = [0, 0, 0, 0, 0, 11_000].map((lastsMs) => {
      broker.accept();
      clock.advanceSync(lastsMs);
      broker.end("MQTT_CLOSED");
      const closedMs = clock.monotonicMs();
      broker = next();
      return 2 ** Math.ceil(Math.log2((broker.openedMs - closedMs) / 1000));
    });
    expect(waitsS).toEqual([1, 2, 4, 8, 8, 1]);
  });

  test("delivers a message that overtakes the acknowledgement of its subscription", () => {
    const { next, statuses, received } = scriptedClient();
    const broker = next();
    broker.send({ cmd: "connack", returnCode: 0, sessionPresent: false });
    broker.publish(DOWN, "a");
    broker.send({ cmd: "suback", messageId: 1, granted: [1] });
    expect([statuses, received]).toEqual([["connected"], [["down", "61"]]]);
  });

  test("uses the device id as the user name if it has only a password", () => {
    expect(scriptedClient({ password: "p" }).next().packets).toMatchObject([{ username: "pot" }]);
    expect(scriptedClient().next().packets[0]).not.toHaveProperty("username");
  });

  test("uses no topic below tardi/ without a site", () => {
    const { next, statuses, client } = scriptedClient({ site: "" });
    const broker = next().accept();
    expect(statuses).toEqual(["connected"]);
    expect(client.send(Uint8Array.of(1))).toBe(-ERRORS.LINK_DOWN.number);
    expect(broker.packets).toMatchObject([
      { will: { topic: "apps/pot/availability" } },
      { topic: "apps/pot/availability" },
    ]);
  });

  test("says offline before it disconnects, and waits five seconds at most for that", async () => {
    for (const isAnswered of [true, false]) {
      const { next, client, clock } = scriptedClient();
      const broker = next().accept();
      const closed = client.close();
      const last = broker.of("publish").at(-1);
      expect(last).toMatchObject({ payload: Buffer.from("offline"), retain: true });
      clock.advanceSync(4999);
      expect(broker.isClosed).toBe(false);
      if (isAnswered) broker.send({ cmd: "puback", messageId: last?.messageId ?? 0 });
      else clock.advanceSync(1);
      await closed;
      expect([broker.isClosed, broker.of("disconnect").length]).toEqual([true, Number(isAnswered)]);
      expect(clock.pendingAlarms).toBe(0);
    }
  });

  test("takes no more than 64 unacknowledged messages, and reports when it has room again", () => {
    let rooms = 0;
    const { next, client } = scriptedClient({ onRoom: () => rooms++ });
    const broker = next().accept();
    const statuses = Array.from({ length: 65 }, () => client.send(Uint8Array.of(1)));
    expect(statuses.indexOf(-ERRORS.QUEUE_FULL.number)).toBe(64);
    broker.send({ cmd: "puback", messageId: 4 });
    expect([rooms, client.send(Uint8Array.of(1))]).toEqual([1, 0]);
  });

  test("never uses the packet id 0", () => {
    const { next, client } = scriptedClient();
    const broker = next().accept();
    for (let count = 0; count < 66_000; count += 1) {
      client.send(Uint8Array.of(1));
      const { messageId = 0 } = broker.packets.pop() ?? {};
      assert.ok(messageId > 2);
      broker.sendBytes(Uint8Array.of(0x40, 2, messageId >> 8, messageId & 255));
    }
  });

  test.each([
    { brokers: "" },
    { brokers: "broker:1883" },
    { brokers: "mqtt://" },
    { brokers: "mqtt://a:" },
    { brokers: "mqtt://a:0" },
    { brokers: "mqtt://a:65536" },
    { brokers: "mqtt://a/path" },
    { brokers: "mqtt://[::1" },
    { brokers: "mqtts://a,mqtt://b" },
    { brokers: `mqtt://${"h".repeat(500)}` },
    { device: "" },
    { device: "a/b" },
    { device: `${LONGEST_NAME}n` },
    { site: "#" },
    { password: "p".repeat(1400) },
    { keepAliveS: 3601 },
  ])("is refused with the settings %j", (settings) => {
    expect(() => scriptedClient(settings)).toThrow(/MQTT settings are invalid/);
  });
});

describe("the status names the cause", () => {
  test.each([
    [1, "MQTT_REFUSED"],
    [2, "MQTT_REFUSED"],
    [3, "MQTT_REFUSED"],
    [4, "MQTT_LOGIN"],
    [5, "MQTT_LOGIN"],
  ])("of the CONNACK code %i", (returnCode, cause) => {
    const { next, statuses } = scriptedClient();
    next().send({ cmd: "connack", returnCode, sessionPresent: false });
    expect(statuses).toEqual([cause]);
  });

  test("of a server that speaks another protocol", () => {
    const { next, statuses } = scriptedClient();
    next().sendBytes(Buffer.from("HTTP/1.1 400 Bad Request\r\n"));
    next().sendBytes(Buffer.from("1503030002020a", "hex"));
    next().sendBytes(Buffer.from("20ffffffff01", "hex"));
    expect(statuses).toEqual(["MQTT_PROTOCOL", "MQTT_PROTOCOL", "MQTT_PROTOCOL"]);
  });

  test("of a subscription that is refused", () => {
    const { next, statuses } = scriptedClient();
    const broker = next();
    broker.send({ cmd: "connack", returnCode: 0, sessionPresent: false });
    broker.send({ cmd: "suback", messageId: 1, granted: [128] });
    expect(statuses).toEqual(["MQTT_TOPIC_REFUSED"]);
  });

  test("of a stream that never connects, and of a broker that never responds", () => {
    const never = { read: () => 0, write: () => 0, close: () => {} };
    const [unreachable, silent] = [scriptedClient({ openStream: () => never }), scriptedClient()];
    for (const { clock } of [unreachable, silent]) clock.advanceSync(30_000);
    expect([unreachable.statuses, silent.statuses]).toEqual([["MQTT_UNREACHABLE"], ["MQTT_SILENT"]]);
  });

  test("of a half-open connection, although the client keeps sending", () => {
    const { next, statuses, clock, client } = scriptedClient();
    const broker = next().accept();
    clock.advanceSync(30_000);
    expect(broker.of("pingreq")).toHaveLength(1);
    broker.send({ cmd: "pingresp" });
    for (let second = 0; second < 44; second += 1) {
      client.send(Uint8Array.of(1));
      clock.advanceSync(1000);
    }
    expect(statuses).toEqual(["connected"]);
    clock.advanceSync(1000);
    expect(statuses).toEqual(["connected", "MQTT_SILENT"]);
  });
});

test("a client that only receives still pings within its keep-alive", () => {
  const { next, clock } = scriptedClient({ keepAliveS: 10 });
  const broker = next().accept();
  for (let second = 0; second < 30; second += 1) {
    clock.advanceSync(1000);
    broker.publish("news", "x");
  }
  expect(broker.of("pingreq")).toHaveLength(3);
});

describe("reconnecting", () => {
  function waitsMs(cause: "MQTT_UNREACHABLE" | "MQTT_LOGIN", seed: number): number[] {
    const { next } = scriptedClient({}, seed);
    let connection = next();
    return Array.from({ length: 9 }, () => {
      const before = connection.openedMs;
      connection.end(cause);
      connection = next();
      return connection.openedMs - before;
    });
  }

  test.each([
    ["MQTT_UNREACHABLE", 8000],
    ["MQTT_LOGIN", 60_000],
  ] as const)("after %s backs off to %i ms, with jitter", (cause, capMs) => {
    const waits = waitsMs(cause, 1);
    waits.forEach((waitMs, index) => {
      const fullMs = Math.min(1000 * 2 ** index, capMs);
      expect(waitMs).toBeGreaterThanOrEqual(fullMs / 2);
      expect(waitMs).toBeLessThanOrEqual(fullMs + 1);
    });
    expect(waitsMs(cause, 2)).not.toEqual(waits);
  });

  test("starts with a short wait again after a connection that worked", () => {
    const { next, clock } = scriptedClient();
    for (let count = 0; count < 5; count += 1) next().end("MQTT_UNREACHABLE");
    next().accept().end("MQTT_CLOSED");
    const endedMs = clock.monotonicMs();
    expect(next().openedMs - endedMs).toBeLessThanOrEqual(1001);
  });

  test("tries each other broker once, then its home, and spreads a fleet over them", () => {
    const firsts = new Set<string>();
    for (let seed = 1; seed <= 20; seed += 1) {
      const { next } = scriptedClient({ brokers: "mqtts://a, mqtts://b:1" }, seed);
      const home = next().accept();
      home.publish(BROKERS, '["mqtts://a:8883","mqtt://plain:2","mqtts://[::1]:3","mqtts://c-1.lan:4"]');
      home.end("MQTT_CLOSED");
      const tried = Array.from({ length: 4 }, () => {
        const connection = next();
        connection.end("MQTT_UNREACHABLE");
        return connection.address;
      });
      expect(tried.slice(0, 3).sort()).toEqual(["tls ::1 3", "tls b 1", "tls c-1.lan 4"]);
      expect(tried[3]).toBe("tls a 8883");
      firsts.add(tried[0] as string);
    }
    expect(firsts.size).toBe(3);
  });

  test("leaves a silent broker after 7.5 seconds if it knows another", () => {
    const { next, clock, statuses } = scriptedClient();
    next().accept().publish(BROKERS, '["mqtt://b:1"]');
    clock.advanceSync(7500);
    expect(statuses).toEqual(["connected", "MQTT_SILENT"]);
    expect(next().packets).toMatchObject([{ keepalive: 5 }]);
  });

  test("keeps the configured broker and the one in use when the site's list changes", () => {
    const { next } = scriptedClient();
    const first = next().accept();
    first.publish(BROKERS, '["mqtt://b:1"]');
    first.end("MQTT_CLOSED");
    const second = next().accept();
    second.publish(BROKERS, "[]");
    second.end("MQTT_CLOSED");
    const third = next();
    third.end("MQTT_UNREACHABLE");
    expect([second.address, third.address, next().address]).toEqual(["b 1", "a 1883", "b 1"]);
  });
});

describe("properties", { timeout: 900_000 }, () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 700 }), { minLength: 1, maxLength: 6 });
  const lengths = fc.oneof(
    fc.nat(200),
    fc.integer({ min: 1020, max: 1028 }),
    fc.integer({ min: 1270, max: 1380 }),
    fc.nat(20_000),
  );
  const filled = (length: number, seed: number): Buffer =>
    Buffer.from(Array.from({ length }, (_, index) => (index * 31 + seed) & 255));

  test("messages arrive whole however the stream is cut, and one that is too long is reported", () => {
    const [site, device] = [LONGEST_NAME, LONGEST_NAME];
    const down = `tardi/${site}/${device}/down`;
    const message = fc.record({
      topic: fc.constantFrom(down, `${down}x`.slice(1), "a/ü", "x"),
      length: lengths,
      qos: fc.constantFrom(0 as const, 1 as const),
      messageId: fc.integer({ min: 1, max: 65_535 }),
    });
    const property = fc.property(fc.array(message, { maxLength: 8 }), sizes, (drawn, cuts) => {
      const { next, received, warnings, statuses } = scriptedClient({ site, device });
      const broker = next().accept();
      const sent = drawn.map((one) => ({ ...one, payload: filled(one.length, one.messageId) }));
      const packets = sent.map((one) =>
        mqttPacket.generate({ ...one, cmd: "publish", dup: false, retain: false }),
      );
      sendInPieces(broker, Buffer.concat(packets), cuts);
      const fitting = sent.filter(
        ({ topic, length }) =>
          length <= (topic === down ? LIMITS.MESSAGE_BYTES_MAX : LIMITS.TOPIC_PAYLOAD_BYTES_MAX),
      );
      assert.deepEqual(
        received,
        fitting.map(({ topic, payload }) => [topic === down ? "down" : topic, payload.toString("hex")]),
      );
      assert.equal(warnings.length, sent.length - fitting.length);
      assert.deepEqual(
        broker.of("puback").map(({ messageId }) => messageId),
        sent.filter(({ qos }) => qos === 1).map(({ messageId }) => messageId),
      );
      assert.deepEqual(statuses, ["connected"]);
    });
    fc.assert(property, RUNS);
  });

  test("every message that it takes is sent whole and in order, however little the stream takes", () => {
    const step = fc.record({ length: fc.nat(LIMITS.MESSAGE_BYTES_MAX), room: fc.nat(900) });
    const property = fc.property(
      fc.array(step, { maxLength: 12 }),
      fc.integer({ min: 1, max: 300 }),
      (steps, most) => {
        const { next, client } = scriptedClient({ site: LONGEST_NAME, device: LONGEST_NAME });
        const broker = next().accept();
        broker.writeBytesMax = most;
        const taken = steps.flatMap(({ length, room }, index) => {
          broker.room = room;
          broker.wake();
          const payload = filled(length, index);
          return client.send(payload) === 0 ? [payload] : [];
        });
        broker.room = Number.POSITIVE_INFINITY;
        broker.wake();
        const longest = filled(LIMITS.MESSAGE_BYTES_MAX, 0);
        assert.equal(client.send(longest), 0);
        assert.deepEqual(
          broker
            .of("publish")
            .slice(1)
            .map(({ payload }) => payload),
          [...taken, longest],
        );
      },
    );
    fc.assert(property, RUNS);
  });

  test("damaged packets and lists never trap it, and it works on the next connection", () => {
    const word = fc.constantFrom('"', ",", "mqtt://", "[", "]", ":", "7", "65535", "h", "h".repeat(90));
    const list = fc.array(word, { maxLength: 60, size: "max" }).map((words) => words.join(""));
    const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 });
    const property = fc.property(list, damage, sizes, (payload, changes, cuts) => {
      const { next, received } = scriptedClient();
      const broker = next().accept();
      const flags = { cmd: "publish", dup: false, retain: false, messageId: 9 } as const;
      const bytes = Buffer.concat([
        mqttPacket.generate({ ...flags, qos: 1, topic: DOWN, payload: "abc" }),
        mqttPacket.generate({ cmd: "suback", messageId: 5, granted: [0] }),
        mqttPacket.generate({ ...flags, qos: 0, topic: BROKERS, payload }),
      ]);
      for (const [at, value] of changes) bytes[at % Math.min(bytes.length, 70)] = value;
      sendInPieces(broker, bytes, cuts);
      broker.end("MQTT_CLOSED");
      const again = next().accept();
      assert.match(again.address, /^[\w.:-]+ [1-9]\d*$/);
      again.publish(DOWN, "ok");
      assert.deepEqual(received.at(-1), ["down", "6f6b"]);
    });
    fc.assert(property, RUNS);
  });
});
