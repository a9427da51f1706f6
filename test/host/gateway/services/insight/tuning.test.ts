/** Trials of a device's setting and of the gateway's own, one measurement at a time. */
import { expect, test } from "vitest";
import type { Applied } from "../../../../../host/gateway/data/state/apply-message.ts";
import { SavedLists } from "../../../../../host/gateway/data/state/saved-lists.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { GatewayTuning } from "../../../../../host/gateway/services/insight/gateway-tuning.ts";
import { knobOf, Tuning } from "../../../../../host/gateway/services/insight/tuning.ts";
import type { AlertView } from "../../../../../host/model/service/alerts.ts";
import type { GatewayTuningRule } from "../../../../../host/model/service/insight.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { quietLogger } from "../../../../support/quiet.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

function memoryLists() {
  const state = memoryState();
  const all = new Map<string, SavedLists<never>>();
  return <Item>(name: string): SavedLists<Item> => {
    const lists = all.get(name) ?? new SavedLists<never>(state, name);
    all.set(name, lists);
    return lists;
  };
}

function device() {
  const shadow = { desired: {} as Record<string, unknown>, reported: { ms: 40 } };
  const alerts: AlertView[] = [];
  const host = fake<GatewayHost>({
    clock: new FakeClock(7),
    ownership: { serves: () => true },
    queries: {
      device: () => ({}),
      shadow: () => shadow as never,
      alerts: () => alerts,
      setDesired: async (_, values) => void Object.assign(shadow.desired, values) as never,
    },
  });
  const lists = memoryLists();
  const open = () =>
    new Tuning(
      host,
      [{ device: "pot", setting: "ms", min: 0, max: 80, metric: "power", better: "less", readings: 3 }],
      lists,
    );
  const tuning = open();
  const read = async (
    value: number,
    { id = "pot", metric = "power", isBacklog = false, obeys = true } = {},
  ) => {
    for (const _ of range(3))
      tuning.applied([
        fake<Applied>({ type: "readings", isBacklog, row: { id }, readings: [{ metric, value }] }),
      ]);
    await settle();
    if (obeys) Object.assign(shadow.reported, shadow.desired);
    return tuning.views[0]?.state;
  };
  return { shadow, alerts, tuning, open, read };
}

test("a better value is tried between two stretches of the old one, and then kept", async () => {
  const { read, shadow, tuning } = device();
  for (const other of [{ id: "pan" }, { metric: "heat" }, { isBacklog: true }])
    expect(await read(9, other)).toBe("Waiting for readings.");
  expect([await read(9), shadow.desired.ms]).toEqual(["Trying 60 instead of 40.", 60]);
  expect([await read(5), shadow.desired.ms]).toEqual(["Measuring the current value 40.", 40]);
  expect([await read(9), shadow.desired.ms]).toEqual(["Measuring the current value 60.", 60]);
  expect(tuning.views[0]?.trials).toMatchObject([{ from: 40, to: 60, isKept: true, timeMs: 7 }]);
});

test("readings do not count until the device reports the value on trial", async () => {
  const { read } = device();
  await read(9, { obeys: false });
  expect(await read(5)).toBe("Trying 60 instead of 40.");
});

test("only an open alert about the device ends its trial, even without a reading", async () => {
  const { read, alerts, tuning, shadow } = device();
  alerts.push(fake<AlertView>({ devices: ["pan"] }), fake<AlertView>({ devices: ["pot"], clearedMs: 1 }));
  await read(9);
  expect(shadow.desired.ms).toBe(60);
  alerts.push(fake<AlertView>({ devices: ["pot"] }));
  tuning.tick();
  await settle();
  expect([shadow.desired.ms, tuning.views[0]?.trials[0]?.isKept]).toEqual([40, false]);
});

test.each([
  [60, 40],
  [70, 70],
])("after a restart during a trial, the value %i becomes %i", async (found, wanted) => {
  const { read, open, shadow } = device();
  await read(9);
  shadow.desired.ms = found;
  open().applied([
    fake<Applied>({ type: "readings", row: { id: "pot" }, readings: [{ metric: "power", value: 1 }] }),
  ]);
  await settle();
  expect(shadow.desired.ms).toBe(wanted);
});

test("a value that somebody sets begins the tuning anew, or stops it", async () => {
  const { read, shadow } = device();
  await read(9);
  shadow.desired.ms = shadow.reported.ms = 10;
  expect(await read(9)).toBe("Trying 30 instead of 10.");
  shadow.desired.ms = 81;
  expect(await read(9)).toBe("Stopped: ms is 81, not a number between min and max.");
});

test("a knob lies in its range or among its choices, and is whole if all its numbers are", () => {
  const rule = { setting: "s", metric: "m", readings: 3 };
  expect([0, 1, 1.5, 2, 3, "1"].map((found) => knobOf({ ...rule, min: 1, max: 2 }, found))).toMatchObject([
    undefined,
    { value: 1, isWhole: true },
    { isWhole: false },
    { value: 2, min: 1, max: 2 },
    undefined,
    undefined,
  ]);
  expect(["b", "c"].map((found) => knobOf({ ...rule, choices: ["a", "b"] }, found))).toEqual([
    { name: "s", value: "b", choices: ["a", "b"] },
    undefined,
  ]);
});

function gateway(given: Partial<GatewayTuningRule> = {}) {
  type Listener = Parameters<GatewayHost["appender"]["onDurable"]>[0];
  let listener: Listener = () => {};
  const alerts: AlertView[] = [];
  const [syncs, log] = [{ delayMs: 40 }, { syncPauseMs: 20 }];
  const onDurable = (one: Listener) => {
    listener = one;
    return () => {};
  };
  const host = fake<GatewayHost>({
    clock: new FakeClock(5000),
    logger: quietLogger,
    log,
    appender: { syncs, onDurable },
    queries: { alerts: () => alerts },
  });
  const lists = memoryLists();
  const rule = {
    setting: "store.syncDelayMs",
    min: 0,
    max: 80,
    metric: "storeMs",
    storeMsMax: 100,
    readings: 3,
    ...given,
  } as const;
  const open = (change = {}) => new GatewayTuning(host, [{ ...rule, ...change }], lists);
  const tuning = open();
  const measure = (waitedMs: number, { ticks = 3, count = 10, more = {} } = {}) => {
    const entry = {
      wallMs: 5000 - waitedMs,
      body: { type: "message", message: { kind: "telemetry" } },
      ...more,
    };
    for (const _ of range(ticks)) {
      listener(range(count).map(() => entry as never));
      tuning.tick();
    }
    return tuning.views[0]?.state;
  };
  return { alerts, syncs, log, tuning, open, measure };
}

test("the gateway keeps a better value until its rule or the configured value changes", () => {
  const { measure, syncs, open, tuning } = gateway();
  expect(tuning.views).toMatchObject([
    { state: "Waiting, with the value 40.", isOfGateway: true, better: "less", trials: [] },
  ]);
  expect([measure(50), syncs.delayMs]).toEqual(["Trying 60 instead of 40.", 60]);
  measure(20);
  measure(50);
  expect(tuning.views[0]?.trials[0]?.why).toContain("measured 20, compared with 50 before and 50 after");
  for (const [change, configured, wanted] of [
    [{}, 40, 60],
    [{ max: 90 }, 40, 40],
    [{}, 41, 41],
  ] as const) {
    syncs.delayMs = configured;
    open(change);
    expect(syncs.delayMs).toBe(wanted);
  }
});

test("syncs are counted for each 1,000 messages, and a tick with fewer than ten messages is added to the next", () => {
  const { measure, log, tuning } = gateway({ setting: "store.syncPauseMs", metric: "syncs" });
  measure(1, { count: 9, ticks: 5 });
  expect(log.syncPauseMs).toBe(20);
  measure(1, { count: 9, ticks: 1 });
  expect(log.syncPauseMs).toBe(40);
  measure(1, { count: 20 });
  measure(1);
  expect(tuning.views[0]?.trials[0]?.why).toContain("measured 50, compared with 111 before and 100 after");
});

test.each([
  { origin: {} },
  { body: { type: "hello" } },
  { body: { type: "message", message: { kind: "shadow" } } },
])("the record %j is not measured", (more) => {
  expect(gateway().measure(50, { more })).toBe("Measuring the current value 40.");
});

test("an alert about the gateway or a slow disk stops the trial", () => {
  const { measure, alerts, syncs, tuning } = gateway();
  alerts.push(fake<AlertView>({ devices: ["pot"] }), fake<AlertView>({ clearedMs: 1 }));
  expect(measure(100)).toBe("Trying 60 instead of 40.");
  expect(measure(101, { ticks: 1 })).toBe(
    "Paused, because messages took 101 ms to reach the disk, which is above storeMsMax.",
  );
  expect([syncs.delayMs, tuning.views[0]?.trials[0]?.why]).toEqual([
    40,
    expect.stringContaining("stopped, because messages took"),
  ]);
  alerts.push(fake<AlertView>({ code: "DISK_FULL" }));
  expect(measure(1)).toBe("Paused, because the alert DISK_FULL is open.");
});

test("three slow measurements in a row bring the configured value back", () => {
  const { measure, syncs, tuning } = gateway();
  for (const waitedMs of [50, 20, 50]) measure(waitedMs);
  measure(200, { ticks: 2 });
  measure(50, { ticks: 1 });
  measure(200, { ticks: 2 });
  expect(syncs.delayMs).toBe(60);
  measure(200, { ticks: 1 });
  expect(syncs.delayMs).toBe(40);
  measure(200);
  expect(tuning.views[0]?.trials).toMatchObject([{ from: 40, to: 60, isKept: false }, { isKept: true }]);
  expect(gateway({ max: 30 }).measure(1)).toBe(
    "Stopped: store.syncDelayMs is 40, which the rule does not allow.",
  );
});
