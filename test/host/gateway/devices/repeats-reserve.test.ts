/** The small memories of third-party devices: repeats, the reserve, timers, switches and clocks that are behind. */
import { expect, test, vi } from "vitest";
import { AddedFilter } from "../../../../host/gateway/devices/plain/added-filter.ts";
import { Allowance } from "../../../../host/gateway/devices/plain/allowance.ts";
import { ClockBehind } from "../../../../host/gateway/devices/plain/clock-behind.ts";
import type { Decoded } from "../../../../host/gateway/devices/plain/decoder.ts";
import { DeviceValues } from "../../../../host/gateway/devices/plain/device-values.ts";
import { OffTimers } from "../../../../host/gateway/devices/plain/off-timers.ts";
import { Repeats } from "../../../../host/gateway/devices/plain/repeats.ts";
import { Reserve } from "../../../../host/gateway/devices/plain/reserve.ts";
import { switched } from "../../../../host/gateway/devices/plain/said.ts";
import { encoderOf, Switches } from "../../../../host/gateway/devices/plain/switches.ts";
import { settle } from "../../../support/manual-clock.ts";
import { bytesOf, FakeClock, fake, fakeMonitor, range, textOf } from "../../../support/small-fakes.ts";

const historyOf = (points: [number, number][]) =>
  vi.fn(({ fromMs = 0, toMs = 0 }: { fromMs?: number; toMs?: number }) =>
    points.filter(([ms]) => ms >= fromMs && ms < toMs).map(([timeMs, value]) => ({ timeMs, value })),
  );

function openRepeats(points: [number, number][]) {
  const [clock, history] = [new FakeClock(), historyOf(points)];
  const device = fake<Parameters<Repeats["isCopy"]>[0]>({ id: "d", values: new DeviceValues(undefined) });
  return {
    clock,
    history,
    device,
    repeats: new Repeats(fake({ clock, history, known: () => ({ values: { n: { timeMs: 9000 } } }) })),
  };
}
const frame = (content: string, ms: number, value = 1) =>
  fake<Decoded>({
    frame: { content, repeatMs: 100, counter: "n" },
    time: { ms },
    readings: [{ metric: "n", field: "n", unit: "", value }],
  });

test.each<[Decoded, number, number, boolean]>([
  [frame("a", 50), 99, 0, true],
  [frame("a", 50), 100, 0, false],
  [frame("a", 50), 100, 1, true],
  [frame("a", 150), 0, 0, false],
  [frame("b", 50), 0, 0, false],
  [frame("b", 3000, 7), 0, 0, true],
  [frame("b", 2999, 7), 0, 0, false],
  [frame("b", 7000, 7), 0, 0, true],
  [frame("b", 7001, 7), 0, 0, false],
  [frame("b", 5000, 8), 0, 0, false],
  [fake({}), 0, 0, false],
])(
  "the frame of row %# is a copy of the last one, or of one in the history",
  (decoded, afterMs, waitedMs, isCopy) => {
    const { repeats, device, clock } = openRepeats([[5000, 7]]);
    clock.nowMs = 500;
    repeats.remember(device, frame("a", 50), 0);
    clock.nowMs += afterMs;
    expect(repeats.isCopy(device, decoded, waitedMs)).toBe(isCopy);
  },
);

test("resent readings that the history has are left out, and a page serves one turn", async () => {
  const { repeats, device, history } = openRepeats([
    [4000, 1],
    [5000.5, 1],
    [9001, 1],
    [9002, 1],
  ]);
  const readings = [
    [5000, 1],
    [5000, 2],
    [5001, 1],
    [9001, 1],
    [9002, 1],
    [0, 1],
    [4000, 1],
  ].map(([timeMs, value]) => ({ metric: "n", unit: "", timeMs, value }));
  const left = (mayBeResent: boolean) =>
    repeats
      .withoutStored(device, fake({ mayBeResent, readings: readings as never }))
      .readings.map(({ timeMs }) => timeMs);
  expect([left(false).length, left(true), history.mock.calls.length]).toEqual([7, [5000, 5001, 9002, 0], 2]);
  await settle();
  left(true);
  expect(history).toHaveBeenCalledTimes(4);
});

function openReserve(fate: "store" | "keep" | "forget", stepMs = 0) {
  const [clock, add, store] = [new FakeClock(), vi.fn(), vi.fn()];
  const reserve = new Reserve(
    fake({
      clock,
      discards: { add },
      storing: { fateOf: () => fate },
      time: { follow: () => () => ({ stepMs }) },
      history: historyOf([[5000, 1]]),
    }),
  );
  const keep = (timeMs: number, value = 1, isLate = false) =>
    reserve.add({ device: "d", isLate, store, readings: [{ metric: "n", timeMs, value }] });
  return { clock, add, store, reserve, keep };
}

test.each([
  [6000, 1, 0, false, 0],
  [6001, 1, 0, false, 1],
  [4001, 1, 0, false, 0],
  [3999, 1, 0, false, 1],
  [5000, 2, 0, false, 1],
  [5000, 1, 0, true, 1],
  [1000, 1, 4000, false, 0],
  [5000, 1, 4000, false, 0],
])(
  "a reading in reserve at %i with the value %i, after a step of %i, late: %s, is stored %i times",
  async (timeMs, value, stepMs, isLate, count) => {
    const { keep, clock, store } = openReserve("store", stepMs);
    keep(timeMs, value, isLate);
    keep(5000, 1);
    await clock.pass(1000);
    expect(store.mock.calls.map(([readings, step]) => [readings.length, step])).toEqual([
      [count, stepMs],
      [1 - count, stepMs],
    ]);
  },
);

test.each([
  ["keep", 1],
  ["forget", 0],
] as const)("a message whose fate is to %s is reported %i times after two minutes", async (fate, count) => {
  const { keep, clock, add, reserve } = openReserve(fate);
  keep(0);
  await clock.advance(119_500);
  expect(add).not.toHaveBeenCalled();
  await clock.advance(500);
  expect(add).toHaveBeenCalledTimes(count);
  await clock.advance(500);
  reserve.close();
  expect([add.mock.calls.length, clock.waiting]).toEqual([count, []]);
});

function openTimers() {
  const [publish, device] = [vi.fn(), { hasTimer: true }];
  const timer = {
    start: (inMs: number) => [{ topic: "t", payload: `for ${inMs}` }],
    cancel: { topic: "t", payload: "cancel" },
  };
  const timers = new OffTimers(fake({ publish }), () => (device.hasTimer ? timer : undefined));
  const packet = { topic: "t", payload: "set" };
  const start = (value: boolean, next: boolean, inMs: number) =>
    timers.start(fake({ state: "s", value, next: { value: next, inMs } }), packet)?.[0]?.payload;
  const write = (value: boolean, mayHaveTimer = false) =>
    timers
      .withCancel(fake({ state: "s", value, mayHaveTimer }), packet)
      .map(({ payload }) => payload)
      .join();
  return { timers, publish, device, start, write };
}

test("a timer only switches off, within 24 days, and the next write cancels it in the safe order", () => {
  const { start, write } = openTimers();
  expect([
    start(false, false, 5),
    start(true, true, 5),
    start(true, false, 2_073_600_001),
    write(true),
  ]).toEqual([undefined, undefined, undefined, "set"]);
  expect([0, 1.2, 2_073_600_000].map((inMs) => start(true, false, inMs))).toEqual([
    "for 1",
    "for 2",
    "for 2073600000",
  ]);
  expect([write(false), write(false), write(true, true)]).toEqual(["set,cancel", "set", "cancel,set"]);
});

test("a timer is cancelled when its output goes off, or when the device announces how", () => {
  const { timers, start, write, publish, device } = openTimers();
  start(true, false, 5);
  for (const s of [false, true, true]) timers.observed({ s });
  timers.redeclared();
  expect(publish).not.toHaveBeenCalled();
  for (const s of [false, false]) timers.observed({ s });
  device.hasTimer = false;
  expect(write(true, true)).toBe("set");
  device.hasTimer = true;
  timers.redeclared();
  expect(publish.mock.calls).toEqual(range(2).map(() => ["t", "cancel", { qos: 0 }]));
});

test("a device keeps up to 16 short switches, and looks at each state once", () => {
  const switches = new Switches([{ state: "old", topic: "t", on: "1", off: "0" }]);
  const plain = switched("t", "on", "off");
  expect([
    switches.unseen("old")?.on,
    switches.take("old", undefined),
    switches.unseen("old"),
    switches.take("old", plain),
    switches.take("old", switched("u", "1", "0")),
  ]).toEqual(["1", true, undefined, true, false]);
  switches.lookAgain();
  expect([switches.take("old", plain), switches.all]).toEqual([
    false,
    [{ state: "old", topic: "t", on: "on", off: "off" }],
  ]);
  const unfit = [
    switched("t".repeat(512), "1", "0"),
    (value: unknown) => ({ topic: `${value}`, payload: "" }),
    () => ({ topic: "t", payload: "", isUnconfirmed: true }),
    () => expect.fail("Broken."),
  ];
  expect(unfit.map((control, at) => switches.take(`unfit${at}`, control))).not.toContain(true);
  expect(range(16).filter((at) => switches.take(`s${at}`, plain))).toHaveLength(15);
  const encoded = (decoder: object, state: object) =>
    encoderOf(
      fake({ encode: ({ field }) => ({ topic: `${field}` }), ...decoder }),
      fake({}),
      fake({ name: "s", ...state }),
    )?.(1)?.topic;
  expect([encoded({}, {}), encoded({ isSlow: true }, {}), encoded({}, { isReadOnly: true })]).toEqual([
    "s",
    undefined,
    undefined,
  ]);
});

test.each([
  [120_001, [0, 1, 2500], 0, true],
  [120_000, [0, 1, 2500], 0, false],
  [120_001, [0, 2500], 0, false],
  [120_001, [0, 1, 2499], 0, false],
  [120_001, [0, 1, 2500], 1500, true],
  [120_001, [0, 1, 2500], 1501, false],
])(
  "messages that are %i ms old at %j, the last %i ms more, show a clock that is behind: %s",
  (ageMs, times, moreMs, isPresent) => {
    const monitor = fakeMonitor();
    const behind = new ClockBehind("d", monitor);
    const verdicts = times.map((ms, at) =>
      behind.isPresent(1e6 + ms - ageMs - (at === 2 ? moreMs : 0), 1e6 + ms, at === 0),
    );
    expect([verdicts.at(-1), monitor.raise.mock.calls.length, monitor.clear.mock.calls.length]).toEqual([
      isPresent,
      isPresent ? 2 : 1,
      times.length - (isPresent ? 2 : 1),
    ]);
  },
);

test("holders share 32 MB beyond their usual size", () => {
  const [allowance, all] = [new Allowance(10), 10 + 2 ** 25];
  expect([
    allowance.exchange(0, all + 1),
    allowance.exchange(0, all),
    allowance.exchange(5, 10),
    allowance.exchange(0, 11),
    allowance.exchange(all, 0),
    allowance.exchange(0, 11),
  ]).toEqual([false, true, true, false, true, true]);
});

test("a filter repeats the last message of a retained topic once for a burst, if there is room for it", async () => {
  const [clock, allowance, heard] = [new FakeClock(), new Allowance(0), [] as string[]];
  allowance.exchange(0, 2 ** 25 - 2);
  const filter = new AddedFilter(clock, allowance, ({ payload, retain }) =>
    heard.push(`${textOf(payload)}${retain ? "*" : ""}`),
  );
  for (const [text, retain] of [
    ["a", false],
    ["b", true],
    ["c", false],
    ["dd", true],
  ] as const) {
    filter.hear({ topic: "t", payload: bytesOf(text), retain });
    filter.repeat();
    filter.repeat();
    await clock.pass(50);
  }
  expect(heard).toEqual(["a", "b*", "b*", "c", "c*", "dd*"]);
});
