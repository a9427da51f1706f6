/** The list of recoveries with its switches, and the alerts about storage. */
import { expect, test } from "vitest";
import { RecoveryLog } from "../../../../../host/gateway/data/errors/recovery-log.ts";
import { StorageAlerts } from "../../../../../host/gateway/data/errors/storage-alerts.ts";
import { encodeRecord } from "../../../../../host/gateway/data/ingest/record.ts";
import { memoryState } from "../../../../../host/store/memory-state.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { quietLogger, RecordingMeter } from "../../../../support/quiet.ts";
import { FakeClock, fake, fakeMonitor, range } from "../../../../support/small-fakes.ts";

function open() {
  const parts = {
    state: memoryState(),
    clock: new FakeClock(5),
    logger: quietLogger,
    meter: new RecordingMeter(),
  };
  return { ...parts, parts, log: new RecoveryLog(parts) };
}

test("the same recovery within an hour is counted, and 200 are kept", async () => {
  const { log, clock, parts, meter } = open();
  const [a, b] = [log.supervise("link", "a"), log.supervise("link", "b")];
  a.note("done", "Opened.");
  b.note("done", "Opened.");
  a.note("done", "Other.");
  clock.nowMs = 3_599_999;
  a.note("done", "Opened.");
  expect(log.actions).toMatchObject([
    { target: "a", count: 2, timeMs: 5, lastMs: 3_600_004 },
    { count: 1 },
    { target: "b" },
  ]);
  await settle();
  clock.nowMs += 1;
  a.note("done", "Opened.");
  await settle();
  expect([new RecoveryLog(parts).actions.length, ...meter.counts.values()]).toEqual([4, 5]);
  for (const _ of range(200))
    log.note({ kind: "link", target: "a", outcome: "switched", message: "On.", by: "ann" });
  expect(log.actions).toHaveLength(200);
});

test("a target's own switch comes before the one for all", async () => {
  const { log, state } = open();
  const woken: string[] = [];
  const all = (
    [
      ["link", "a"],
      ["link", "b"],
      ["plugin", "c"],
    ] as const
  ).map(([kind, id]) => log.supervise(kind, id, () => woken.push(id)));
  const set = async (enabled: boolean | null, target?: string) => {
    await log.switch({ kind: "link", enabled, by: "ann", ...(target && { target }) });
    return `${all.map((one) => Number(one.isEnabled())).join("")} ${woken.splice(0)}`;
  };
  expect(log.switches("link")).toEqual([{ kind: "link", enabled: true }]);
  expect([
    await set(true, "a"),
    await set(false),
    await set(null, "a"),
    await set(null),
    await set(false, "b"),
  ]).toEqual(["111 a", "101 ", "001 ", "111 a,b", "101 "]);
  await expect(set(true, "c")).rejects.toThrow("it has a, b.");
  state.flush = () => Promise.reject(new Error("Full."));
  await expect(set(false)).rejects.toThrow("Full.");
  expect(all[0]?.isEnabled()).toBe(true);
});

test("the disk counts as full until both the log and the state have room", () => {
  const monitor = fakeMonitor();
  const alerts = new StorageAlerts(fake(monitor));
  for (const isFull of [true, false])
    for (const which of ["log", "state"] as const) alerts.full(which, isFull);
  expect([monitor.raise.mock.calls.length, monitor.clear.mock.calls]).toEqual([3, [["disk-full"]]]);
});

test.each([
  [[], 0, undefined],
  [
    [20],
    25,
    "5 bytes of s at 20 (written after 1970-01-01T00:00:00.010Z and before 1970-01-01T00:00:00.020Z). The history has lost nothing",
  ],
  [[25], 29, "at 25 (written after 1970-01-01T00:00:00.020Z). Readings in that part"],
  [[1, 2, 3], 99, "at 3 (written before 1970-01-01T00:00:00.010Z). "],
  [[1, 2, 3, 4], 99, "at 3 (written before 1970-01-01T00:00:00.010Z) and 1 more. "],
])("damage at %j, with the state saved up to %i, is described", async (positions, savedEnd, words) => {
  const monitor = fakeMonitor();
  const all = [10, 20].map((offset) => ({
    offset,
    payload: encodeRecord({ device: "", stamp: 1n, wallMs: offset, body: { type: "joined" } }),
  }));
  const read = async (from: number) => ({ records: all.filter(({ offset }) => offset >= from), next: 30 });
  await new StorageAlerts(fake(monitor)).damage(
    fake({
      read,
      openReport: { damage: positions.map((position) => ({ segment: "s", position, bytes: 5 })) },
    }),
    savedEnd,
  );
  expect(monitor.raise.mock.lastCall?.[1].message).toEqual(words && expect.stringContaining(words));
});
