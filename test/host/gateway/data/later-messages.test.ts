/**
 * Messages of a version that this gateway does not know: stored as they came, acknowledged, counted, and in
 * nobody's way.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeLater, decodeMessage, encodeMessage } from "../../../../protocols/message.ts";
import type { Message } from "../../../../protocols/messages.generated.ts";
import { GatewayWorld, SITE } from "../../../support/gateway/gateway-world.ts";

const event = (seq: number): Uint8Array<ArrayBuffer> =>
  encodeMessage({ kind: "event", boot: 1, seq, uptimeUs: 1_000_000, name: "x", severity: 0 });

/** The same message of a kind of tomorrow. */
function ofKind(kind: number, bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  const changed = Uint8Array.from(bytes);
  changed[2] = kind;
  return changed;
}

/** With a severity that no table has: a known kind, said in words of tomorrow. */
function ofSeverity(severity: number, bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  const changed = Uint8Array.from(bytes);
  changed[changed.length - 1] = severity;
  return changed;
}

async function greeted() {
  const world = new GatewayWorld();
  await world.open();
  const client = world.broker.connect({ clientId: "pot" });
  const acknowledged: number[] = [];
  await client.subscribe(`tardi/${SITE}/pot/down`, ({ payload }) => {
    const decoded = decodeMessage(payload);
    if (decoded.ok && decoded.message.kind === "durableAck") acknowledged.push(decoded.message.seq);
  });
  const say = async (bytes: Uint8Array) => {
    client.publish(`tardi/${SITE}/pot/up`, bytes, { qos: 1 });
    await world.clock.advance(100);
  };
  const hello: Message = {
    ...{ kind: "hello", major: 1, minor: 9, boot: 1, session: 7, uptimeUs: 1, oldestBoot: 1, oldestSeq: 1 },
    ...{ board: "b", app: "a", version: "1.0.0", reason: 9, capabilities: 1, metrics: [], commands: [] },
  };
  await say(encodeMessage(hello));
  return { world, acknowledged, say };
}

test("a kind, a word and a reason of tomorrow hold up nothing, and the log has them as they came", async () => {
  const { world, acknowledged, say } = await greeted();
  const said = [event(1), ofKind(15, event(2)), ofSeverity(23, event(3)), ofKind(200, event(4)), event(5)];
  // Kind 200 takes two bytes.
  said[3] = Uint8Array.from([...(said[3] as Uint8Array).slice(0, 2), 0x18, 200, ...event(4).slice(3)]);
  for (const bytes of said) await say(bytes);
  expect(acknowledged).toEqual([1, 2, 3, 4, 5]);
  expect(world.gateway.device("pot")?.counts.messages).toBe(5);
  expect(world.gateway.errors().find(({ code }) => code === "MESSAGE_KIND")?.count).toBe(3);
  const disk = await world.disk.list("log");
  const log = Buffer.from(world.disk.peek(`log/${disk.find((name) => name.endsWith(".segment"))}`));
  for (const bytes of said) expect(log.includes(Buffer.from(bytes))).toBe(true);
  // One that comes again is known.
  await say(said[1] as Uint8Array);
  expect(world.gateway.device("pot")?.counts.messages).toBe(5);
  // And over a restart, which reads them again.
  await world.settle(world.gateway.close());
  await world.open();
  await say(event(5));
  expect(world.gateway.device("pot")?.counts.messages).toBe(5);
});

test("one without a number is stored too, and nothing waits for it", async () => {
  const { world, acknowledged, say } = await greeted();
  const status = encodeMessage({ kind: "commandResult", id: 1, code: 0, result: "on" });
  await say(ofKind(15, status));
  await say(event(1));
  expect(acknowledged).toEqual([1]);
  const later = (await world.records()).filter(({ body }) => body.type === "later");
  expect(later).toMatchObject([{ body: { message: { number: 15, seq: 0 } } }]);
});

test("whatever arrives, a message is taken for a later one only when it is whole", () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.nat(60), (noise, cut) => {
      const whole = ofKind(17, event(9));
      expect(decodeLater(whole)).toEqual({ kind: "later", number: 17, boot: 1, seq: 9, uptimeUs: 1_000_000 });
      if (cut < whole.length) expect(decodeLater(whole.slice(0, cut))).toBeUndefined();
      if (noise.length > 0) expect(decodeLater(Uint8Array.from([...whole, ...noise]))).toBeUndefined();
      decodeLater(noise);
    }),
    { numRuns: 2000, seed: 4 },
  );
  expect(decodeLater(ofKind(11, encodeMessage({ kind: "commandResult", id: 1, code: 0 })))).toBeUndefined();
});
