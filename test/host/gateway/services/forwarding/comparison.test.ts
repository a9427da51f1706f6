/** The rounds in which a site compares its data with a fleet server's, against a scripted server. */

import { Value } from "typebox/value";
import { expect, test, vi } from "vitest";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import {
  type ComparisonParts,
  FleetComparison,
} from "../../../../../host/gateway/services/forwarding/comparison/comparison.ts";
import {
  Conversation,
  type ConversationParts,
  Interrupted,
} from "../../../../../host/gateway/services/forwarding/comparison/conversation.ts";
import {
  confirmedPosition,
  isBefore,
  parsePosition,
} from "../../../../../host/gateway/services/forwarding/comparison/position.ts";
import { QUESTIONS } from "../../../../../host/gateway/services/forwarding/comparison/questions.ts";
import type { AlertView } from "../../../../../host/model/service/alerts.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { quietLogger, RecordingMeter } from "../../../../support/quiet.ts";
import { bytesOf, countingRandom, FakeClock, fake, range, textOf } from "../../../../support/small-fakes.ts";

const [HOUR, DAY] = [3_600_000, 86_400_000];
const NOW = 100 * DAY;
const format = fake<ConversationParts["format"]>({
  stored: (messages) => ({ topic: "t", payload: bytesOf(`[${messages.map(({ json }) => json)}]`) }),
  split: (payload) => [payload.subarray(0, 9), payload.subarray(9)],
});

type Asked = {
  type: string;
  step?: string;
  number: number;
  device?: string;
  alert?: { id: string };
} & Record<string, unknown>;

function open(
  answers: Record<string, (asked: Asked) => unknown> = {},
  { kinds = "", terms = {}, alerts = [] as AlertView[], rawMs = 7 * DAY } = {},
) {
  const clock = new FakeClock(NOW);
  const step = { stepMs: 0, hasMoved: false };
  const heard: Asked[] = [];
  const forwarder = {
    confirmedEnd: 11,
    cursor: 0,
    alerts: { losses: 0, uncompared: vi.fn(), notResent: vi.fn(), unrepaired: vi.fn() },
    link: { wake: () => queueMicrotask(serve) },
  };
  const rows = new Map(
    ["a", "b"].map((id) => [
      id,
      { ...newRow(id), values: id === "a" ? { t: { value: 1, timeMs: 0, unit: "" } } : {} },
    ]),
  );
  const comparison = new FleetComparison(
    fake<ComparisonParts>({
      format,
      forwarder,
      roomBytes: () => 600,
      sends: (kind) => kinds.includes(kind),
      host: {
        clock,
        random: countingRandom(),
        meter: new RecordingMeter(),
        logger: quietLogger,
        state: memoryState(),
        row: () => undefined,
        log: { id: 36, start: 5 },
        history: { retentionMs: { raw: rawMs }, rollup: () => ({ points: [] }) },
        time: { isSet: true, isSettled: () => true, follow: () => () => step },
        projection: {
          rows,
          applied: 10,
          holes: {},
          forwarded: { seen: new Map(), flows: [] },
          interpreter: { moves: { corrections: [] } },
        },
        queries: { alerts: () => alerts, device: (id) => (rows.has(id) ? { state: "online" } : undefined) },
      },
    }),
  );
  const usual: typeof answers = {
    begin: () => ({
      epoch: "e",
      keptMs: 0,
      sinceMs: 0,
      comparedMs: 50 * DAY,
      isByHour: false,
      resendFrom: null,
      takesEdits: true,
      ...terms,
    }),
    totals: () => [[0, 0, false]],
  };
  function serve(): void {
    const next = comparison.next();
    for (const asked of JSON.parse(textOf(next?.payload)) as Asked[]) {
      heard.push(asked);
      const answer = { ...usual, ...answers }[asked.step ?? ""];
      comparison.confirmed({ answer: { number: asked.number, body: answer ? answer(asked) : null } });
    }
    next?.done("accepted");
  }
  /** Returns what the server hears after this time. */
  const look = async (ms: number) => {
    await clock.pass(ms);
    comparison.look();
    await clock.pass(4);
    return heard.splice(0);
  };
  comparison.confirmed({ epoch: "e" });
  return { comparison, look, forwarder, step, clock };
}

test.each([
  [{}, 48 * DAY, NOW + 2000],
  [{ comparedMs: 0 }, 10 * DAY, NOW + 2000],
  [{ comparedMs: 200 * DAY }, 98 * DAY, NOW + 2000],
  [{ sinceMs: 60 * DAY, isByHour: true }, 60 * DAY, NOW],
])("with the terms %j, a round compares from %i to %i", async (terms, fromMs, toMs) => {
  expect(await open({}, { terms }).look(2000)).toMatchObject([
    { step: "begin" },
    { step: "totals", series: [{ device: "a", metric: "t" }], fromMs, toMs },
    { step: "done", epoch: "e", untilMs: toMs, position: "10:b" },
  ]);
});

test("a server that can compare nothing yet keeps its progress", async () => {
  expect(await open({}, { terms: { sinceMs: NOW, isByHour: true } }).look(2000)).toMatchObject([
    { step: "begin" },
    { step: "done", untilMs: 50 * DAY },
  ]);
});

test.each([
  [7 * DAY, 6 * HOUR],
  [4 * HOUR, HOUR],
])("with raw readings kept for %i ms, rounds are %i ms apart", async (rawMs, pauseMs) => {
  const { look, comparison } = open({}, { rawMs });
  expect([await look(1995), (await look(1)).length]).toEqual([[], 3]);
  comparison.confirmed({ epoch: "e" });
  expect([await look(pauseMs - 5), (await look(1)).length]).toEqual([[], 3]);
});

test.each(["epoch", "refresh", "loss", "step"])(
  "a new %s causes a round soon, and only a loss widens it",
  async (cause) => {
    const { look, comparison, forwarder, step } = open();
    await look(2000);
    comparison.confirmed({ epoch: cause === "epoch" ? "f" : "e", refresh: cause === "refresh" });
    forwarder.alerts.losses = Number(cause === "loss");
    step.stepMs = cause === "step" ? DAY : 0;
    expect(await look(0)).toEqual([]);
    step.stepMs = 0;
    expect((await look(2000))[1]?.fromMs).toBe(cause === "loss" ? 10 * DAY : 48 * DAY);
    expect((await look(6 * HOUR))[1]?.fromMs).toBe(48 * DAY);
  },
);

test("the fifth failure in a row is reported, and a success ends that", async () => {
  const answers: Record<string, () => unknown> = { begin: () => "nonsense" };
  const { look, forwarder } = open(answers);
  for (const _ of range(4)) await look(HOUR);
  expect(forwarder.alerts.uncompared).not.toHaveBeenCalled();
  await look(HOUR);
  delete answers.begin;
  await look(HOUR);
  answers.begin = () => undefined;
  await look(6 * HOUR);
  expect(forwarder.alerts.uncompared.mock.calls).toEqual([
    [expect.stringContaining("not valid")],
    [undefined],
  ]);
});

test("a server that applies no edits is refused, with the step to take", async () => {
  const { look, forwarder } = open({}, { terms: { takesEdits: undefined } });
  for (const _ of range(5)) expect(await look(HOUR)).toMatchObject([{ step: "begin" }]);
  expect(forwarder.alerts.uncompared.mock.calls).toEqual([[expect.stringContaining("upgraded to 0.7.0")]]);
});

test("a round waits until late readings are delivered, and ends if the clock moves", async () => {
  const { look, forwarder, comparison, step } = open();
  forwarder.confirmedEnd = 10;
  expect(await look(2000)).toHaveLength(1);
  comparison.applied(
    fake([
      { type: "readings", offset: 12, readings: [{ timeMs: NOW }] },
      { type: "readings", offset: 20, readings: [{ timeMs: NOW + 2000 }] },
    ]),
  );
  forwarder.confirmedEnd = 12;
  expect(await look(1000)).toEqual([]);
  forwarder.confirmedEnd = 13;
  expect(await look(250)).toHaveLength(2);
  step.hasMoved = true;
  expect([(await look(6 * HOUR)).length, (await look(2000)).length]).toEqual([1, 1]);
});

test("a busy server is asked again after two seconds, and a series that differs is looked into", async () => {
  const totals = [[[1, 5, false]], null];
  const { look } = open({ totals: () => totals.pop(), hours: () => [], gaps: () => [] });
  expect([(await look(2000)).length, await look(1991)]).toEqual([2, []]);
  expect(await look(20)).toMatchObject([
    { step: "totals" },
    { step: "hours", fromMs: 10 * DAY, limit: 12 },
    { step: "gaps", fromMs: 10 * DAY, toMs: 1e14, gaps: [] },
    { step: "done" },
  ]);
});

test("the server's lists of devices and alerts are read in pages, and corrected", async () => {
  const alert = (id: string, clearedMs?: number) =>
    fake<AlertView>({ id, raisedMs: 1, ...(clearedMs && { clearedMs }) });
  const there = [["a", "online"], ...range(11).map((at) => [`x${at}`, "online"])];
  const { look } = open(
    {
      devices: ({ after }) => (after === "" ? there : []),
      alerts: ({ skip }) =>
        [alert("same"), alert("ended"), alert("unknown")].slice(Number(skip), Number(skip) + 2),
    },
    {
      kinds: "status alerts",
      terms: { sinceMs: 2 * NOW },
      alerts: [alert("same"), alert("ended", 2), alert("new"), alert("old", 2)],
    },
  );
  expect(
    (await look(2000)).map((one) =>
      [one.step, one.after ?? one.skip ?? one.device ?? one.alert?.id ?? one.id].join(" ").trim(),
    ),
  ).toEqual([
    "begin",
    "devices",
    "devices x10",
    ...range(11).map((at) => `x${at}`),
    "b",
    "alerts 0",
    "alerts 2",
    "ended",
    "new",
    "forget unknown",
    "done",
  ]);
});

test.each([
  ["10:4", 1],
  ["10:5", 0],
  ["11:4", 0],
])("a resend from the position %s warns %i times of a shortened log", async (resendFrom, count) => {
  const { look, forwarder } = open({}, { terms: { resendFrom } });
  expect((await look(2000))[1]).toMatchObject({ step: "resent", epoch: "e" });
  expect(forwarder.alerts.notResent).toHaveBeenCalledTimes(count);
});

const talkOf = (room: number) =>
  new Conversation(fake<ConversationParts>({ format, roomBytes: () => room, wake: () => {} }));

test("pages and limits fit the room of a batch", () => {
  expect(talkOf(354).pages([1, 2, 3, 4444, 5])).toEqual([[1, 2], [3], [4444], [5]]);
  expect(talkOf(999).pages([1, 2, 3], String, 2)).toEqual([[1, 2], [3]]);
  expect([10, 149, 1e6].map((room) => talkOf(room).limitFor(50))).toEqual([1, 2, 1000]);
});

test("a message is tried five times, and one that is too large goes in pieces", async () => {
  const talk = talkOf(20);
  const failed = talk.send([{ type: "t", json: "x".repeat(18) }]).catch(({ message }) => message);
  for (const _ of range(5)) {
    talk.next()?.done("again");
    await settle();
  }
  expect([talk.next(), await failed]).toEqual([undefined, "the server does not confirm its messages"]);
  const sent = talk.send([{ type: "t", json: "x".repeat(19) }]);
  const pieces = [talk.next(), talk.next()];
  talk.end();
  for (const piece of pieces) piece?.done("accepted");
  await expect(sent).rejects.toBeInstanceOf(Interrupted);
  expect(pieces.map((piece) => piece?.payload.length)).toEqual([9, 12]);
});

test("a position has the places of the twelve newest runs, and its offset counts only in its own log", () => {
  const projection = {
    forwarded: { seen: new Map(range(13, 1).map((run) => [run, 40])), flows: [] },
    runs: { get: (end: number) => ({ end }) },
  };
  const text = confirmedPosition(fake({ log: { id: 7 }, projection }), 100);
  const position = parsePosition(fake({ log: { id: 7 } }), text);
  expect(position).toEqual({ offset: 100, places: new Map(range(12, 2).map((run) => [run, 40])) });
  expect(parsePosition(fake({ log: { id: 8 } }), text).offset).toBe(0);
  const origins = [{ run: 2, place: 40 }, { run: 2, place: 41 }, { run: 1, place: 0 }, undefined];
  expect([
    isBefore(position, 99, undefined),
    ...origins.map((origin) => isBefore(position, 100, origin && fake(origin))),
  ]).toEqual([true, true, false, false, false]);
});

test("a question's limits are checked", () => {
  const fits = (question: object) =>
    Value.Check(QUESTIONS.points, { device: "a", metric: "m", hourMs: 0, skip: 0, limit: 1, ...question });
  expect([{}, { limit: 1000 }, { metric: "m".repeat(4096) }].map(fits)).not.toContain(false);
  expect(
    [{ limit: 0 }, { limit: 1001 }, { skip: -1 }, { hourMs: -1 }, { metric: "m".repeat(4097) }].map(fits),
  ).not.toContain(true);
});
