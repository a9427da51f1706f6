/** How the uplink gathers messages: in batches, in lanes of live messages, and in the tally of unsent readings. */
import { expect, test, vi } from "vitest";
import { encodeRecord, type RecordBody } from "../../../../../host/gateway/data/ingest/record.ts";
import { Batch } from "../../../../../host/gateway/services/forwarding/batch.ts";
import { Lane, type LaneOptions } from "../../../../../host/gateway/services/forwarding/live/lane.ts";
import { Tickets } from "../../../../../host/gateway/services/forwarding/live/tickets.ts";
import { UnsentTally } from "../../../../../host/gateway/services/forwarding/unsent-tally.ts";
import { TICKET_MS } from "../../../../../protocols/uplink.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { countingRandom, FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const message = (json: string) => ({ type: "t", json });

test.each([
  [7, "abc", 1],
  [8, "abc", 2],
  [1, "abc", 1],
  [9999, "a", 200],
  [1, undefined, 10_000],
])("a batch of %i bytes takes the message %j %i times", (bytes, json, count) => {
  const batch = new Batch({ bytes, waitMs: 5 }, new FakeClock(), () => {});
  const taken = range(count + 1).filter((offset) =>
    batch.add(fake({ offset }), json === undefined ? undefined : message(json)),
  );
  expect([taken.length, batch.records.length + batch.skipped.length]).toEqual([count, count]);
});

test("a batch is due after its wait", async () => {
  const [clock, onDue] = [new FakeClock(), vi.fn()];
  const batch = new Batch({ bytes: 9, waitMs: 5 }, clock, onDue);
  expect(batch.isDue).toBe(false);
  await clock.advance(5);
  expect([batch.isDue, onDue.mock.calls.length]).toEqual([true, 1]);
});

function openLane(bytes: number | undefined, keys: string) {
  const [clock, onOutcome] = [new FakeClock(), vi.fn()];
  const lane = new Lane(
    fake<LaneOptions>({
      clock,
      onOutcome,
      batchBytes: () => bytes,
      messageOf: (key) => (key === "-" ? undefined : message(key)),
      format: {
        live: (all, isBatch) =>
          isBatch
            ? [{ topic: all.map(({ json }) => json).join("") }]
            : [1, 2].map((part) => ({ topic: `${all[0]?.json}${part}` })),
      },
    }),
  );
  for (const key of keys) lane.add(key);
  const send = (outcome: "accepted" | "again" | { refused: string } = "accepted") => {
    const next = lane.next();
    next?.done(outcome);
    return next?.topic;
  };
  return { clock, onOutcome, lane, send };
}

test("a lane fills its batches, and what must be sent again goes first", () => {
  const { lane, send, onOutcome } = openLane(4, "a-bacde");
  lane.forget("d");
  expect([send("again"), lane.hasSucceeded, send(), send(), lane.isEmpty]).toEqual([
    "ab",
    false,
    "ab",
    "ce",
    true,
  ]);
  lane.add("-");
  expect([send(), lane.hasSucceeded, onOutcome.mock.lastCall]).toEqual([undefined, true, ["ce", undefined]]);
});

test("a reset prepares a lane's messages again", () => {
  const { lane, send } = openLane(undefined, "ab");
  expect(send()).toBe("a1");
  lane.reset();
  expect([send(), send(), send()]).toEqual(["a1", "a2", "b1"]);
});

test("a lane that was only refused pauses for 1, 4, 16 and then 60 minutes", () => {
  const { lane, send, clock, onOutcome } = openLane(2, "a");
  expect([lane.isRefused, send({ refused: "no" }), lane.isRefused, onOutcome.mock.calls]).toEqual([
    false,
    "a",
    true,
    [["a", "no"]],
  ]);
  lane.add("b");
  for (const minutes of [1, 4, 16, 60]) {
    clock.nowMs += minutes * 60_000 - 1;
    expect(send()).toBeUndefined();
    clock.nowMs += 1;
    expect(send({ refused: "no" })).toBeDefined();
  }
});

test("in a lane that has succeeded, only the refused keys wait", () => {
  const { lane, send, clock, onOutcome } = openLane(2, "abcd");
  expect([send(), send({ refused: "no" }), send({ refused: "no" })]).toEqual(["a", "b", "c"]);
  lane.add("b");
  lane.forget("c");
  expect([send(), send(), onOutcome.mock.lastCall]).toEqual(["d", undefined, ["c", "no"]]);
  clock.nowMs = 60_000;
  expect([send(), send(), onOutcome.mock.lastCall]).toEqual(["b", undefined, ["b", undefined]]);
});

test("a ticket works once, for its verb and its time, until 1,024 newer ones are out", () => {
  const clock = new FakeClock();
  const tickets = new Tickets({ clock, random: countingRandom() });
  const [forgotten, first, second] = range(1025).map(() => tickets.issue("command"));
  clock.nowMs = TICKET_MS;
  expect([
    tickets.use(first, "other"),
    ...[forgotten, 7, first, first].map((one) => tickets.use(one, "command")),
  ]).toEqual(["unknown", "unknown", "unknown", "valid", "used"]);
  clock.nowMs += 1;
  expect(tickets.use(second, "command")).toBe("expired");
});

test("the tally counts the readings between two offsets, if it has read all of them", async () => {
  const reading = { metric: 0, offsetUs: 0, value: 1 };
  const bodyAt = (at: number): RecordBody =>
    ({
      type: "message",
      message:
        at === 1
          ? { kind: "shadow", role: 1, version: 1, entries: [] }
          : { kind: "telemetry", boot: 1, seq: 1, uptimeUs: 0, readings: [reading, reading] },
    }) as RecordBody;
  const read = vi.fn(async (at: number) => ({
    next: at + 1,
    records: [
      { offset: at, payload: encodeRecord({ device: "d", stamp: 1n, wallMs: 100 * at, body: bodyAt(at) }) },
    ],
  }));
  const tally = new UnsentTally(
    fake({ log: { start: 0, read }, interpreter: { correctionOf: () => ({ correctionMs: 5 }) } }),
  );
  tally.cover(0, 3);
  tally.cover(0, 3);
  await settle();
  expect([tally.between(0, 3), tally.between(1, 2), tally.between(0, 4)]).toEqual([
    { readings: 4, fromMs: 5, toMs: 205 },
    { readings: 0, fromMs: 105, toMs: 105 },
    undefined,
  ]);
  tally.cover(2, 4);
  await settle();
  expect([tally.between(1, 4), tally.between(2, 4)?.readings, read.mock.calls.length]).toEqual([
    undefined,
    4,
    4,
  ]);
});
