/** The hops of a message, which traces are kept, and what the hops' times say. */
import { expect, test } from "vitest";
import type { Entry } from "../../../../../host/gateway/data/ingest/log-appender.ts";
import { HopSamples, verdictOf } from "../../../../../host/gateway/data/tracing/hop-times.ts";
import { Tracer } from "../../../../../host/gateway/data/tracing/tracer.ts";
import type { HopTimes, Span } from "../../../../../host/model/service/traces.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { quietLogger, RecordingMeter } from "../../../../support/quiet.ts";
import { codeOf, FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const PARENT = `00-${"a".repeat(32)}-${"b".repeat(16)}`;

function open({ isSampled = false, keepsTail = true } = {}) {
  const clock = new FakeClock(1010);
  const told: Span[] = [];
  const tracer = new Tracer(
    {
      sampler: { ratio: 0.5, sampleTrace: () => isSampled },
      tailSampler: { sampleTrace: () => keepsTail },
      slowMs: 100,
      onSpans: (spans) => told.push(...spans),
    },
    {
      site: "lab",
      node: "one",
      clock,
      meter: new RecordingMeter(),
      logger: quietLogger,
      originMs: (_, boot) => (boot === 1 ? 900 : undefined),
    },
  );
  return {
    tracer,
    clock,
    told,
    reasons: () => tracer.traces().traces.map(({ reason, error }) => [reason, error].join(" ").trim()),
  };
}
/** The device sent it at 990, and the gateway heard it at 1000. */
const entry = (offset: number, message = {}, more = {}) =>
  fake<Entry>({
    device: "pot",
    offset,
    wallMs: 1000,
    body: {
      type: "message",
      message: {
        kind: "telemetry",
        boot: 1,
        seq: offset,
        uptimeUs: 80_000,
        readings: [{ offsetUs: 10_000 }],
        ...message,
      },
    },
    ...more,
  });

test("each hop begins where its parent ended, and the critical path leads to the last", () => {
  const { tracer, clock, told } = open();
  const one = entry(1, { callbackUs: 2000, batchUs: 50_000 });
  tracer.synced([one]);
  clock.nowMs = 5;
  tracer.covered([one]);
  tracer.applied(0);
  tracer.forwarded(1);
  clock.nowMs = 7;
  const context = tracer.forwarding({ offset: 1, record: one });
  expect(tracer.forwarding({ offset: 1, record: one })).toBeUndefined();
  clock.nowMs = 20;
  tracer.forwarded(1, "too large");
  tracer.forwarded(1);
  const { id, spans, ...summary } = tracer.trace(tracer.idOf("pot", { boot: 1, seq: 1 }));
  const hopOf = (spanId?: string) => spans.find((span) => span.spanId === spanId)?.hop;
  expect(
    spans.map((span) => [span.hop, hopOf(span.parentId), span.startMs, span.durationMs, span.isCritical]),
  ).toEqual([
    ["callback", undefined, 940, 2, true],
    ["batch", "callback", 942, 48, true],
    ["link", "batch", 990, 10, true],
    ["store", "link", 1000, 10, true],
    ["replicate", "store", 1010, 5, false],
    ["apply", "store", 1010, 7, true],
    ["queue", "apply", 1017, 0, true],
    ["forward", "queue", 1017, 13, true],
  ]);
  expect(summary).toEqual({
    device: "pot",
    kind: "telemetry",
    boot: 1,
    seq: 1,
    reason: "sampled",
    error: "refused: too large",
    startMs: 940,
    durationMs: 90,
  });
  expect([
    context,
    told.length,
    told.filter(({ error }) => error).length,
    tracer.traces().hops.length,
  ]).toEqual([`00-${id}-${spans[7]?.spanId}-01`, 8, 1, 8]);
  expect([codeOf(() => tracer.trace("none")), tracer.sampling("pot").traceShare]).toEqual([
    "NOT_FOUND",
    2 ** 23,
  ]);
});

test("a copy links to the other node's store, and hands on only its own hops", () => {
  const [first, second] = [open({ isSampled: true }), open({ isSampled: true })];
  first.tracer.synced([entry(1)]);
  second.tracer.synced([entry(1, {}, { origin: {} })]);
  expect(second.told).toMatchObject([
    { hop: "copy", linkId: first.told[1]?.spanId, parentId: first.told[0]?.spanId },
  ]);
});

test("a message of a backlog is traced from the forwarder on, and its old hops are not counted again", () => {
  const { tracer, told } = open({ isSampled: true });
  tracer.forwarding({ offset: 1, record: entry(1) });
  expect([told, tracer.traces().hops]).toMatchObject([[{ hop: "queue" }], [{ hop: "queue" }]]);
});

test.each<[object, string[]]>([
  [{}, []],
  [{ uptimeUs: 0 }, ["slow"]],
  [{ uptimeUs: 1000 }, []],
  [{ uptimeUs: 0, boot: 2 }, []],
  [{ hlc: 900n << 16n }, ["slow"]],
  [{ kind: "error", code: ERRORS.APP_TRAP.number }, ["failed APP_TRAP"]],
  [{ kind: "drop", readings: 3 }, ["failed 3 readings dropped"]],
  [{ kind: "log", level: 3, text: "Hm." }, []],
  [{ kind: "log", level: 4, text: "No." }, ["failed No."]],
  [{ kind: "event", severity: 1, name: "wet" }, []],
  [{ kind: "event", severity: 2, name: "wet" }, ["failed wet"]],
  [{ kind: "event", severity: 0, traceparent: `${PARENT}-01` }, ["sampled"]],
  [{ kind: "shadow", hlc: 1n }, []],
])("the unsampled message of row %# is kept if it is slow or has failed", (message, wanted) => {
  const [{ tracer, reasons }, limited] = [open(), open({ keepsTail: false })];
  for (const one of [tracer, limited.tracer]) one.synced([entry(1, message)]);
  expect([reasons(), limited.reasons()]).toEqual([wanted, wanted.filter((reason) => reason === "sampled")]);
});

test.each<[object, boolean, string[]]>([
  [{}, true, ["sampled"]],
  [{}, false, []],
  [{ startMs: 910 }, false, ["slow"]],
  [{ error: "No." }, false, ["failed No."]],
  [{ traceparent: `${PARENT}-00` }, true, []],
  [{ traceparent: `${PARENT}-01` }, false, ["sampled"]],
])("the command %j, sampled: %s, is kept as %j", (command, isSampled, wanted) => {
  const { tracer, reasons, told } = open({ isSampled });
  tracer.commanded(fake({ name: "water", device: "pot", startMs: 911, ...command }));
  expect([reasons(), told.length]).toEqual([wanted, wanted.length]);
});

test("the newest 100 traces of a reason are kept, and a command joins its caller's trace", () => {
  const { tracer } = open({ isSampled: true });
  for (const startMs of range(100)) tracer.commanded(fake({ name: "water", device: "pot", startMs }));
  tracer.commanded(
    fake({ name: "water", device: "pot", startMs: 2000, traceparent: `${PARENT}-01`, error: "No." }),
  );
  expect(tracer.traces().traces.map(({ startMs }) => startMs)).toEqual([2000, ...range(99, 1).reverse()]);
  expect(tracer.trace("a".repeat(32)).spans).toMatchObject([
    { hop: "command", parentId: "b".repeat(16), error: "No.", durationMs: 0, isCritical: true },
  ]);
});

test("beyond 4,096 open messages, the oldest quarter is let go", () => {
  for (const [count, applied] of [
    [4096, 1025],
    [4097, 1],
  ] as const) {
    const { tracer } = open();
    tracer.synced(range(count).map((offset) => entry(offset)));
    tracer.applied(1024);
    expect(tracer.traces().hops.find(({ hop }) => hop === "apply")?.count).toBe(applied);
  }
});

test("a hop's times are those of its last 2,048 messages within five minutes", () => {
  const samples = new HopSamples();
  for (const [startMs, endMs] of [
    [150, 160],
    [100, 130],
    [110, 120],
    [125, 135],
  ] as const)
    samples.add("store", startMs, endMs);
  for (const at of range(2148)) samples.add("link", 0, at < 100 ? 999 : at % 2);
  expect(samples.times(200)).toEqual([
    { hop: "link", count: 2048, medianMs: 0, p99Ms: 1, meanMs: 0.5 },
    { hop: "store", count: 4, medianMs: 10, p99Ms: 30, meanMs: 15, busyShare: 0.45 },
  ]);
  expect([samples.times(300_160), samples.times(300_161)]).toMatchObject([[{ count: 1 }], []]);
});

test.each<[Partial<HopTimes>[], RegExp]>([
  [[{ hop: "batch", meanMs: 9 }], /^No message/],
  [
    [
      { hop: "link", meanMs: 1 },
      { hop: "store", meanMs: 2, busyShare: 0.9, count: 20 },
    ],
    /slowest hop is store.* Saturated: /,
  ],
  [
    [
      { hop: "store", meanMs: 2, busyShare: 0.9, count: 19 },
      { hop: "batch", meanMs: 2 },
    ],
    /Nothing is saturated.$/,
  ],
  [
    [
      { hop: "link", meanMs: 2, count: 20 },
      { hop: "batch", meanMs: 3 },
    ],
    /Nothing is saturated. Before that/,
  ],
])("the hops of row %# have their verdict", (hops, verdict) => {
  expect(verdictOf(fake(hops))).toMatch(verdict);
});
