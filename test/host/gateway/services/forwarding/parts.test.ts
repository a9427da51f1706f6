// @module-tag slow
/** The uplink's parts that decide without a connection. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { loadConfig } from "../../../../../host/config/load.ts";
import { nativeFormat, type UplinkFormat } from "../../../../../host/gateway/services/forwarding/format.ts";
import { uplinkMessage } from "../../../../../host/gateway/services/forwarding/forwarder-message.ts";
import { ResponseQueue } from "../../../../../host/gateway/services/forwarding/live/response-queue.ts";
import { divided } from "../../../../../host/gateway/services/forwarding/shared-forwarder.ts";
import { AnswerWatch } from "../../../../../host/io/mqtt/answer-watch.ts";
import { Pacer } from "../../../../../host/io/mqtt/pacer.ts";
import { thingsboardFormat } from "../../../../../host/server/uplink/presets/thingsboard.ts";
import { SimulatedClock } from "../../../../../host/simulation/machine/clock.ts";

const parsed = (payload: Uint8Array) => JSON.parse(new TextDecoder().decode(payload));

/** Returns how many small publishes the pacer allows in the second from `fromMs` on. */
function rateAt(pacer: Pacer, fromMs: number): number {
  let count = 0;
  for (let nowMs = fromMs; nowMs < fromMs + 1000; nowMs += pacer.waitMs(nowMs), count += 1)
    pacer.sent(1, nowMs);
  return count;
}

test("no second exceeds the limits, whenever publishes come", () => {
  const publish = fc.tuple(fc.oneof({ weight: 50, arbitrary: fc.constant(0) }, fc.nat(3000)), fc.nat(30_000));
  fc.assert(
    fc.property(fc.array(publish, { minLength: 200 }), fc.constantFrom(1, 0.01), (publishes, scale) => {
      const pacer = new Pacer({ publishesPerSecond: 100, bytesPerSecond: 512_000 });
      let [nowMs, second] = [0, [] as (readonly [number, number])[]];
      for (const [pauseMs, bytes] of publishes) {
        nowMs += pauseMs + pacer.waitMs(nowMs + pauseMs);
        pacer.sent(bytes * scale, nowMs);
        second = [...second.filter(([atMs]) => nowMs - atMs < 1000), [nowMs, bytes * scale]];
        assert.ok(second.length <= 100 && second.reduce((sum, [, size]) => sum + size, 0) <= 512_000);
      }
    }),
  );
});

test("a learnt limit holds at first, and is soon outgrown", () => {
  const pacer = new Pacer({});
  pacer.accepted(0);
  expect(pacer.slowDown(0)).toBeUndefined();
  for (let count = 1; count < 100; count += 1) pacer.accepted(count);
  expect(pacer.slowDown(10_000)).toBe(100);
  expect(rateAt(pacer, 10_000)).toBe(93);
  expect(rateAt(pacer, 1_810_000)).toBeGreaterThan(40_000);
});

test("a slow line is not taken for a broker that discards", async () => {
  const clock = new SimulatedClock();
  const pings: (() => void)[] = [];
  let verdicts = 0;
  const watch = new AnswerWatch({
    clock,
    timeoutMs: 10_000,
    ping: (answered) => pings.push(answered),
    onUnanswered: () => ++verdicts,
  });
  watch.sent(1);
  await clock.advance(50_000);
  watch.answered(1);
  pings.shift()?.();
  watch.sent(2);
  await clock.advance(6000);
  expect(verdicts).toBe(0);
  pings.shift()?.();
  await clock.advance(5000);
  expect(verdicts).toBe(1);
});

test("a batch that is split again and again keeps every reading, under ids that differ", () => {
  fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 }),
      fc.integer({ min: 250, max: 2000 }),
      (counts, payloadBytesMax) => {
        let total = 0;
        const reading = () => ({ metric: "wärme", timeMs: ++total, value: total });
        const messages = counts.map((length, seq) =>
          uplinkMessage({
            type: "telemetry",
            device: "d",
            id: `d/${seq}`,
            readings: Array.from({ length }, reading),
          }),
        );
        const pieces = (
          format: UplinkFormat,
          payload = format.stored(messages, true).payload,
        ): Uint8Array[] =>
          payload.length <= payloadBytesMax
            ? [payload]
            : (format.split(payload, { payloadBytesMax, isKnown: true }) ?? []).flatMap((piece) =>
                pieces(format, piece),
              );
        const all = Array.from({ length: total }, (_, at) => at + 1);
        const byId = new Map(
          pieces(nativeFormat("s"))
            .flatMap((one) => parsed(one).messages)
            .map((one) => [one.id, one.readings]),
        );
        assert.deepEqual(
          [...byId.values()].flat().map(({ value }) => value),
          all,
        );
        assert.deepEqual(
          pieces(thingsboardFormat("s"))
            .flatMap((one) => parsed(one)["s/d"])
            .map(({ values }) => values.wärme),
          all,
        );
      },
    ),
  );
});

test("the parts of any response fit, and join to the whole", () => {
  fc.assert(
    fc.property(fc.string({ unit: "binary", minLength: 400 }), (data) => {
      const queue = new ResponseQueue({
        clock: new SimulatedClock(),
        hasOneResponse: false,
        payloadBytesMax: () => 400,
        onOutcome: () => undefined,
      });
      queue.add(
        { verb: "", payload: new Uint8Array(0), responseTopic: () => "" },
        { status: "ok", transaction: "t", data },
      );
      let text = "";
      for (let part = queue.next(); part !== undefined; part = queue.next()) {
        assert.ok(part.payload.length <= 400 && parsed(part.payload).text.isWellFormed());
        text += parsed(part.payload).text;
      }
      assert.equal(JSON.parse(text).data, data);
    }),
  );
});

test("a record that a new forwarder lacks does not hold up the rest of its batch", () => {
  const batch = [
    [1, 10, "a", 1, 1],
    [2, 20, "b", 1, 1],
  ] as const;
  expect(
    divided([{ id: 65_534, state: "publish", run: 2, place: 20, batch }], ({ run }) => run === 1),
  ).toMatchObject({
    ready: [{ id: 65_534, run: 1, batch: [batch[0]] }],
    waiting: [{ id: 65_533, run: 2, batch: [batch[1]] }],
  });
});

test.each([
  ["url: mqtt://a, password: x", /needs a username/],
  ["url: mqtt://a, username: a, token: x", /cannot be combined with a token/],
  ["url: mqtt://a, tls: { ca: ca.pem }", /needs a url that begins with mqtts/],
  ["url: mqtts://a, tls: { cert: c.pem }", /needs cert and key/],
  ["url: mqtt://a, proxy: proxy:3128", /such as http:\/\/proxy:3128/],
  ["url: mqtt://a, proxyEnv: HTTPS_PROXY", /HTTPS_PROXY is not set/],
  ["url: mqtt://a, kinds: [alerts]", /must include telemetry/],
  ["url: mqtt://a, batch: { holdSeconds: 2 }", /needs forward.qos 1/],
  ["url: mqtts://a, preset: aws-iot", /needs a client certificate/],
  ["url: mqtts://a, preset: aws-iot, topicPrefix: a/b/c/", /at most 2 slashes/],
  ["url: mqtts://a, preset: azure-iot-hub", /connection string/],
  ["url: mqtt://a, preset: thingsboard", /access token/],
])("forward: { %s } is refused", (keys, message) => {
  expect(() => loadConfig(`forward: { ${keys} }`, "t.yaml")).toThrow(message);
});
