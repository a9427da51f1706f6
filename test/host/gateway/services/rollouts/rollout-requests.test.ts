/** Which releases and rollouts a site accepts, and how its driver and its alerts follow them. */
import { expect, test, vi } from "vitest";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { RolloutDriver } from "../../../../../host/gateway/services/rollouts/driver.ts";
import type { Rollout } from "../../../../../host/gateway/services/rollouts/records.ts";
import { RolloutRequests } from "../../../../../host/gateway/services/rollouts/rollout-requests.ts";
import { RolloutStore } from "../../../../../host/gateway/services/rollouts/rollout-store.ts";
import { rollouts } from "../../../../../host/gateway/services/rollouts/rollouts.ts";
import { Transfers } from "../../../../../host/gateway/services/rollouts/transfers.ts";
import type { AlertView } from "../../../../../host/model/service/alerts.ts";
import type { DeviceSummary } from "../../../../../host/model/service/devices.ts";
import type { KeptRelease, ReleaseTools } from "../../../../../host/model/service/rollouts.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { indexOf } from "../../../../support/gateway/device-index.ts";
import { settle } from "../../../../support/manual-clock.ts";
import {
  countingRandom,
  FakeClock,
  fake,
  fakeLogger,
  fakeMonitor,
  fakeStore,
  range,
} from "../../../../support/small-fakes.ts";

const DAY = 86_400_000;

/** A release's file has its sequence number and its version. The devices run version 1 of the release 1. */
function site(count = 2, given: Partial<ReleaseTools> = {}) {
  const [clock, logger, shared] = [new FakeClock(), fakeLogger(), fakeStore()];
  const devices = range(count).map((at) =>
    fake<DeviceSummary>({
      id: `d${at}`,
      app: "pump",
      version: "1.0.0",
      board: "pico",
      metrics: [{ name: "t" }],
      firmware: { keyId: "key", sequence: 1 },
    }),
  );
  const rows = indexOf(devices.map(({ id }) => [id, { ...newRow(id), tags: ["all"], board: "pico" }]));
  const ownership = { isSpokesman: true, serves: (_: string): boolean => true };
  const signals: (AbortSignal | undefined)[] = [];
  const host = fake<GatewayHost>({
    clock,
    logger,
    ownership,
    random: countingRandom(),
    projection: { rows },
    row: (id) => rows.get(id),
    queries: {
      devices: () => devices,
      device: (id) => devices.find((one) => one.id === id),
      logs: () => ({ entries: [] }),
      restarts: () => [],
      updateDevice: (_, __, options) => new Promise(() => signals.push(options?.signal)),
    },
  });
  const prepare = vi.fn(async (_: Uint8Array, __: string, _revision?: string) =>
    fake<Awaited<ReturnType<ReleaseTools["prepare"]>>>({
      manifest: new Uint8Array(200),
      image: new Uint8Array(5000),
    }),
  );
  const read = async ([sequence = 0, major = 0]: Uint8Array) =>
    fake<KeptRelease>({
      id: `r${sequence}.${major}`,
      name: "pump",
      version: `${major}.0.0`,
      sequence,
      key: major === 9 ? "other" : "key",
      boards: ["pico", "esp32"],
      capabilities: [],
      ...(major === 8 && { needsLargeTablesOn: [] }),
    });
  const tools = { read, prepare, ...given };
  const store = new RolloutStore(shared);
  const transfers = new Transfers(store, tools);
  const requests = new RolloutRequests(host, store, tools, transfers);
  const add = (sequence: number, major = 2) => requests.addRelease(Uint8Array.of(sequence, major));
  const start = (target: string, more = {}) =>
    requests.startRollout({ release: "r2.2", target, ...more }, "ann");
  const change = (to: Partial<Rollout>) =>
    store.changeList(async (list) => list.map((one) => ({ ...one, ...to })));
  return {
    clock,
    logger,
    shared,
    devices,
    ownership,
    signals,
    prepare,
    store,
    requests,
    add,
    start,
    change,
    driver: new RolloutDriver(host, store, transfers),
  };
}

test("a release is compiled once for the boards that the site has, if a device trusts its key", async () => {
  const { add, prepare } = site();
  await add(2);
  await add(2);
  expect(prepare.mock.calls.map(([, board]) => board)).toEqual(["pico"]);
  await expect(add(3, 9)).rejects.toThrow("No device trusts");
  await expect(add(2, 3)).rejects.toThrow("already has the sequence number");
});

test("the 65th release replaces the oldest that no device runs and no rollout names", async () => {
  const { add, start, requests } = site();
  for (const sequence of range(64, 1)) await add(sequence);
  await start("d0");
  await add(65);
  const { releases } = await requests.firmware();
  expect([
    releases.length,
    ...releases.slice(-3).map(({ sequence, devices }) => [sequence, devices]),
  ]).toEqual([64, [4, 0], [2, 0], [1, 2]]);
});

test("an inspection is kept unless it has failed", async () => {
  const inspect = vi.fn().mockRejectedValueOnce(new Error("Slow.")).mockResolvedValue("seen");
  const { add, requests } = site(1, { inspect });
  await add(2);
  await expect(requests.inspectRelease("r3.2")).rejects.toMatchObject({ code: "NOT_FOUND" });
  await expect(requests.inspectRelease("r2.2")).rejects.toThrow("Slow.");
  expect([
    await requests.inspectRelease("r2.2"),
    await requests.inspectRelease("r2.2"),
    inspect.mock.calls.length,
  ]).toEqual(["seen", "seen", 2]);
});

test("a rollout starts once, and takes only devices that are free and fit", async () => {
  const { add, start, devices, requests, change } = site(3);
  await expect(start("d0")).rejects.toThrow("no release");
  await add(2);
  expect(await start(" D0 ")).toMatchObject({
    id: 1,
    state: "updating",
    wave: 0,
    target: "d0",
    firmware: "pump 2.0.0",
    comparison: undefined,
  });
  expect([(await start("d0")).id, (await start("d1", { metric: { name: "t", percent: 5 } })).id]).toEqual([
    1, 2,
  ]);
  await expect(start("d0", { failuresMax: 1 })).rejects.toThrow("d0 is in rollout 1");
  await expect(start("d2", { metric: { name: "x", percent: 5 } })).rejects.toThrow("Its metrics are: t.");
  await expect(start("none")).rejects.toMatchObject({ code: "DEVICE_UNKNOWN" });
  await expect(requests.steerRollout(9, "pause", "bob")).rejects.toMatchObject({ code: "NOT_FOUND" });
  expect(await requests.steerRollout(1, "pause", "bob")).toMatchObject({ id: 1, state: "paused" });
  await change({ state: "done" });
  for (const device of devices) Object.assign(device, { app: "fan" });
  await expect(start("tag:all")).rejects.toThrow("2 more devices cannot be updated");
  await start("tag:all", { force: true });
  await expect(requests.steerRollout(1, "revert", "bob")).rejects.toThrow("d0 is in rollout 3");
});

test("a release is compared with the one that most devices run", async () => {
  const { add, start, devices } = site(3, {
    changes: async ({ before, after }) => [`${before[0]} to ${after[0]}`],
  });
  await Promise.all([add(1, 1), add(2, 2), add(3, 3)]);
  Object.assign(devices[0]?.firmware ?? {}, { sequence: 2 });
  await expect(start("d0")).rejects.toMatchObject({ context: { reason: "ALREADY_INSTALLED" } });
  expect((await start("tag:all", { release: "r3.3" })).comparison).toEqual({
    before: "pump 1.0.0",
    changes: ["1 to 3"],
  });
});

test.each([
  [new TardigradeError("TIMED_OUT", "Late."), /took too long .* lists the differences/],
  [new Error("Broken."), /log says why/],
])("a comparison that fails says where to look (%#)", async (error, wanted) => {
  const { add, start } = site(1, { changes: () => Promise.reject(error) });
  await Promise.all([add(1, 1), add(2, 2)]);
  const { comparison } = await start("d0", { release: "r2.2" });
  expect(comparison?.changes).toEqual([expect.stringMatching(wanted)]);
});

test("a lower version needs force", async () => {
  const { add, start } = site(1);
  await add(2, 0);
  await expect(start("d0", { release: "r2.0" })).rejects.toThrow("lower version");
  expect(await start("d0", { release: "r2.0", force: true })).toMatchObject({ state: "updating" });
});

test("a site keeps 20 rollouts, and the oldest that has ended makes room", async () => {
  const { add, start, change, requests, shared } = site(21);
  await add(2);
  for (const at of range(20)) await start(`d${at}`);
  await expect(start("d20")).rejects.toThrow("already under way");
  await change({ state: "done" });
  await start("d20");
  await settle();
  expect((await requests.firmware()).rollouts.map(({ id }) => id)).toEqual(range(20, 2).reverse());
  expect([...shared.texts.keys()].filter((key) => key.includes("/plan/"))).toHaveLength(20);
});

test("a kept rollout stays in the list, and catch-ups take no place there", async () => {
  const { add, start, change, store } = site(1);
  await add(2);
  await start("tag:all", { keep: true });
  await change({ state: "done" });
  await store.changeList(async (list) => [
    fake({ ...list[0], id: 2, catchesUp: 1, state: "reverted", isKept: false }),
    ...list,
  ]);
  for (const _ of range(20)) {
    await start("d0");
    await store.changeList(async (list) => list.with(0, { ...(list[0] as Rollout), state: "done" }));
  }
  expect((await store.list()).map(({ id }) => id)).toEqual([...range(19, 4).reverse(), 2, 1]);
});

test("a device without a revision is sent the build that the plan has chosen", async () => {
  const { start, store, driver, clock, prepare, devices } = site(2);
  const needs = ["a", "b"].map((revision) => ({ revision, pins: [], saved: [], checksSavedValues: true }));
  const release = {
    id: "r2.2",
    name: "pump",
    version: "2.0.0",
    sequence: 2,
    key: "key",
    boards: ["pico"],
    capabilities: [],
    needs,
  };
  await store.putRelease(fake(release), Uint8Array.of(2));
  Object.assign(devices[0] ?? {}, { revision: "a" });
  await expect(start("tag:all", { revision: "c" })).rejects.toThrow("It has a, b.");
  await start("tag:all", { revision: "b", waves: [] });
  driver.wake();
  await clock.pass(2000);
  driver.close();
  expect(prepare.mock.calls.map(([, , revision]) => revision).sort()).toEqual(["a", "b"]);
});

test("the driver begins 64 devices a second, and lets go of those that it no longer serves", async () => {
  const { add, start, driver, clock, store, prepare, signals, ownership } = site(66);
  await add(2);
  await start("tag:all", { waves: [] });
  const [rollout] = await store.list();
  const begun = async (ms: number) => {
    await clock.pass(ms);
    return (await store.reports(rollout as Rollout)).size;
  };
  driver.wake();
  expect([await begun(0), await begun(999), await begun(1), await begun(1000)]).toEqual([64, 64, 66, 66]);
  expect([signals.length, prepare.mock.calls.length]).toEqual([66, 2]);
  for (const isServed of [false, true]) {
    ownership.serves = (id) => id !== "d0" || isServed;
    await begun(1000);
  }
  expect([signals.length, signals.filter((one) => one?.aborted).length]).toEqual([67, 1]);
  driver.close();
  driver.wake();
  expect([clock.waiting, signals.every((one) => one?.aborted)]).toEqual([[], true]);
});

test("only the node that speaks for the site decides, and the rounds end with the rollout", async () => {
  const { add, start, driver, clock, store, ownership } = site();
  await add(2);
  await start("d0");
  await start("d1");
  await store.changeList(async (list) =>
    list.map((one) => ({ ...one, state: one.id === 1 ? "reverting" : "done" })),
  );
  ownership.isSpokesman = false;
  driver.wake();
  await clock.pass(2000);
  expect((await store.list()).map(({ state }) => state)).toEqual(["done", "reverting"]);
  ownership.isSpokesman = true;
  await clock.pass(2000);
  expect([(await store.list()).map(({ state }) => state), clock.waiting]).toEqual([["done", "reverted"], []]);
});

test.each<[string, Partial<Rollout>[], number, Partial<AlertView>[], string[]]>([
  ["for a day", [{}], DAY - 1, [], ["rollout 0"]],
  ["not after a day", [{}], DAY, [], []],
  ["not if it is no alarm", [{ isAlarming: false }], 0, [], []],
  ["until its devices get another", [{ isAlarming: false }, {}, { target: "b" }], 0, [], ["rollout 2"]],
  ["not again after a restart", [{}], 5, [{ clearedMs: 100 + DAY }], []],
  ["again if it ended early", [{}], 5, [{ clearedMs: 99 + DAY }], ["rollout 0"]],
  ["not by a clock that is far behind", [{}], -DAY, [{ clearedMs: 1 }], []],
  ["on, if it was open when the clock fell behind", [{}], -DAY, [{}], ["rollout 0"]],
])("a reverted rollout alerts %s", async (_, list, ageMs, stored, wanted) => {
  const [monitor, transactions] = [fakeMonitor(), fakeStore()];
  transactions.texts.set(
    "rollouts/list",
    JSON.stringify(
      list.map((one, id) => ({ id, state: "reverted", target: "a", isAlarming: true, sinceMs: 100, ...one })),
    ),
  );
  const feature = await rollouts(
    fake({
      monitor,
      transactions,
      releases: {},
      clock: new FakeClock(100 + ageMs),
      disk: { list: async () => [] },
      queries: { alerts: () => stored.map((one) => ({ id: "rollout 0", ...one })) },
    }),
  );
  feature.tick?.();
  await settle();
  expect(monitor.raise.mock.calls.map(([id]) => id)).toEqual(wanted);
  transactions.texts.clear();
  feature.tick?.();
  await settle();
  expect(monitor.clear.mock.calls.flat()).toEqual(wanted);
});

test("a gateway without the tools has no releases, and refuses them", async () => {
  const { answers } = await rollouts(fake({}));
  expect(await answers.firmware()).toEqual({ releases: [], rollouts: [] });
  await expect(answers.addRelease(new Uint8Array())).rejects.toMatchObject({ code: "REQUEST_INVALID" });
});
