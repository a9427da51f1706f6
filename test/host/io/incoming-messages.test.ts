import { expect, test } from "vitest";
import { IncomingMessages, UNSTORED_MAX } from "../../../host/io/mqtt/incoming-messages.ts";
import type { Delivery } from "../../../host/io/seams.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { TardigradeError } from "../../../protocols/error.ts";

function open() {
  const clock = new SimulatedClock();
  const sent: string[] = [];
  const taken: (Delivery & PromiseWithResolvers<void>)[] = [];
  let marker = "";
  const incoming = new IncomingMessages({
    clock,
    topics: { marker: "marker", unstored: "unstored" },
    deliver: (delivery) => {
      const stored = Promise.withResolvers<void>();
      taken.push({ ...delivery, ...stored });
      delivery.hold?.(stored.promise);
    },
    acknowledge: (id) => void sent.push(`ack ${id}`),
    publish: (_topic, payload) => {
      marker = payload;
    },
    retain: (_topic, payload) => void sent.push(`unstored ${payload || 0}`),
  });
  const take = (id: number | undefined, { topic = "t", text = "x", isDuplicate = false } = {}): void =>
    incoming.take({ topic, payload: Buffer.from(text), retain: false, id, isDuplicate });
  const echo = (text = marker): void => take(undefined, { topic: "marker", text });
  const connect = (hasSession = true): void => {
    incoming.opened(hasSession);
    incoming.subscribed();
  };
  const sentAfter = async (ms: number): Promise<string> => {
    await clock.advance(ms);
    return sent.splice(0).join();
  };
  connect();
  echo();
  return { incoming, taken, take, echo, connect, sentAfter };
}

test("acknowledgements wait for the disk, and keep the order of the messages", async () => {
  const { taken, take, sentAfter } = open();
  for (const id of [1, 2, 3]) take(id);
  taken[1]?.resolve();
  expect(await sentAfter(100)).toBe("");
  taken[0]?.reject(new TardigradeError("PAYLOAD_UNREADABLE", ""));
  expect(await sentAfter(100)).toBe("ack 1,ack 2");
});

test("nothing is acknowledged early while markers return, and everything while one is stuck", async () => {
  const { taken, take, echo, sentAfter } = open();
  take(1);
  for (let second = 0; second < 5; second += 1, echo()) expect(await sentAfter(1000)).toBe("");
  expect(await sentAfter(3000)).toBe("unstored 1,ack 1");
  echo();
  take(2);
  expect(await sentAfter(1)).toBe("unstored 2,ack 2");
  for (const { resolve } of taken) resolve();
  take(3);
  expect(await sentAfter(1)).toBe("unstored 0");
});

test("what a closing gateway has refused is never acknowledged", async () => {
  const { incoming, taken, take, sentAfter } = open();
  take(1);
  taken[0]?.reject(new TardigradeError("LINK_DOWN", ""));
  await sentAfter(60_000).then((sent) => expect(sent).toBe(""));
  incoming.close();
  expect(await sentAfter(1)).toBe("");
});

test("a repetition is taken once, but a later message with the same id and payload is new", async () => {
  const { taken, take, echo, connect, sentAfter } = open();
  take(1);
  taken[0]?.resolve();
  expect(await sentAfter(1)).toBe("ack 1");
  connect();
  take(1, { isDuplicate: true });
  expect([await sentAfter(1), taken.length]).toEqual(["ack 1", 1]);
  echo();
  await sentAfter(1000);
  echo();
  connect();
  take(1, { isDuplicate: true });
  expect(taken).toHaveLength(2);
});

test("only this connection's marker ends the backlog, or else ten seconds do", async () => {
  const { taken, take, echo, connect, sentAfter } = open();
  connect();
  for (const next of [() => echo(""), () => echo(), () => connect(), () => sentAfter(10_000)]) {
    await next();
    take(undefined);
  }
  expect(taken.map(({ isLate }) => isLate)).toEqual([true, false, true, false]);
});

test("messages that a restarted broker has forgotten count as unstored", async () => {
  const { take, connect, sentAfter } = open();
  take(1);
  connect(false);
  expect(await sentAfter(1)).toBe("unstored 1");
});

test("an earlier process's count is reported once, even if it comes after this one's own", async () => {
  const { incoming, take, connect, sentAfter } = open();
  const lost: number[] = [];
  incoming.onLost((count) => lost.push(count));
  take(1);
  connect(false);
  expect(await sentAfter(1)).toBe("unstored 1");
  for (const _ of [1, 2]) take(undefined, { topic: "unstored/earlier", text: "27" });
  expect([lost, await sentAfter(299_000), await sentAfter(2000)]).toEqual([[27], "", "unstored 0"]);
});

test("only so many messages wait for a full disk, and the others are passed on like QoS 0", async () => {
  const { taken, take, sentAfter } = open();
  for (let id = 1; id <= UNSTORED_MAX; id += 1) take(id);
  await sentAfter(3000);
  take(9000);
  expect([await sentAfter(1), taken.at(-1)?.hold]).toEqual(["ack 9000", undefined]);
});
