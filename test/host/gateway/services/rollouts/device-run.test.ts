/** One device's part in a rollout, round by round, and how a rollout is shown. */

import { expect, test } from "vitest";
import type { DeviceRow } from "../../../../../host/gateway/data/state/device-row.ts";
import { newRow } from "../../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../../host/gateway/feature-api/feature.ts";
import { DeviceRun } from "../../../../../host/gateway/services/rollouts/device-run.ts";
import type { Report, Rollout } from "../../../../../host/gateway/services/rollouts/records.ts";
import { viewOf } from "../../../../../host/gateway/services/rollouts/view.ts";
import type { Restart } from "../../../../../host/model/service/crashes.ts";
import type { LogEntry } from "../../../../../host/model/service/log-search.ts";
import type { UpdateOptions, UpdateOutcome } from "../../../../../host/model/service/updates.ts";
import { TardigradeError } from "../../../../../protocols/error.ts";
import { ERRORS } from "../../../../../protocols/table.ts";
import { settle } from "../../../../support/manual-clock.ts";
import { FakeClock, fake, range } from "../../../../support/small-fakes.ts";

const policy = { waves: [], watchMs: 1000, patienceMs: 5000, failuresMax: 0 };
const ROLLOUT = fake<Rollout>({
  state: "updating",
  step: 3,
  wave: 0,
  ends: [1, 2],
  policy,
  sinceMs: 0,
  startedMs: 0,
  firmware: "pump 2",
  sequence: 9,
});
const NO_ERRORS = { errors: 0, restarts: 0 };

function open(first: Report | undefined, given: Partial<DeviceRow> = {}) {
  const clock = new FakeClock();
  const row = { ...newRow("pot"), app: "pump", version: "2", ...given };
  const calls: (UpdateOptions & PromiseWithResolvers<UpdateOutcome> & { kind: string; retry?: boolean })[] =
    [];
  const call = (kind: string, options = {}) => {
    const made = { kind, ...options, ...Promise.withResolvers<UpdateOutcome>() };
    calls.push(made);
    return made.promise;
  };
  const device = { presence: "online" as "online" | "offline" };
  const log = { reads: 0, entries: [] as LogEntry[] };
  const host = fake<GatewayHost>({
    clock,
    row: () => row,
    presence: () => device.presence,
    queries: {
      logs: ({ fromMs = 0 }) => ({ entries: log.entries.filter(({ timeMs }) => timeMs >= fromMs) }),
      restarts: () => {
        log.reads += 1;
        const crashes = log.entries.filter(({ name }) => name === "APP_TRAP" || name === "RESTARTED");
        return crashes.map(({ timeMs, text = "" }) =>
          fake<Restart>({ ...row, timeMs, text, reason: "trap" }),
        );
      },
      updateDevice: (_, __, options) => call("update", options),
      revertDevice: (_, sequence, options) => call(`revert ${sequence}`, options),
    },
  });
  const run = new DeviceRun(host, "pot", async () => fake({}), []);
  let stored = first;
  const next = async (atMs: number, change: Partial<Rollout> = {}, isInHours = true) => {
    await settle();
    clock.nowMs = atMs;
    stored = run.next({ ...ROLLOUT, ...change }, stored, isInHours);
    await settle();
    return stored;
  };
  const logError = (name: string, component: string): void => {
    log.entries.push(fake({ name, text: `${component}: Help.`, timeMs: clock.nowMs }));
    run.noteGraveError();
  };
  return { next, calls, row, device, log, logError };
}

test("the figures from before are stored first, and then the phases follow the update", async () => {
  const { next, calls } = open(undefined);
  expect([await next(0), calls]).toEqual([{ phase: "waiting", before: NO_ERRORS }, []]);
  await next(0);
  for (const [heard, phase, isBegun] of [
    ["held", "held", undefined],
    ["sending", "sending", true],
    ["waiting", "sending", true],
  ] as const) {
    calls[0]?.onProgress?.(fake({ phase: heard }));
    expect(await next(0)).toEqual({ phase, isBegun, before: NO_ERRORS });
  }
  calls[0]?.resolve({ outcome: "confirmed" });
  expect([await next(0), calls]).toMatchObject([{ phase: "updated", settled: 3 }, [{ retry: true }]]);
  expect(await next(1000, { state: "watching", step: 4 })).toMatchObject({
    phase: "updated",
    settled: 4,
    after: NO_ERRORS,
  });
});

test.each<[Report, Partial<Rollout>, boolean, Report]>([
  [{ phase: "failed" }, {}, true, { phase: "failed", settled: 3 }],
  [{ phase: "untouched" }, {}, false, { phase: "untouched" }],
  [{ phase: "untouched" }, { state: "paused" }, true, { phase: "untouched" }],
  [{ phase: "waiting" }, { state: "watching" }, false, { phase: "waiting", settled: 3 }],
  [{ phase: "untouched" }, { state: "reverting" }, true, { phase: "reverted", settled: 3 }],
  [{ phase: "reverted" }, { state: "reverting" }, true, { phase: "reverted", settled: 3 }],
  [{ phase: "updated", settled: 3 }, { state: "watching" }, true, { phase: "updated", settled: 3 }],
])("%j in the rollout %j needs no call", async (report, change, isInHours, wanted) => {
  const { next, calls } = open(report);
  expect([await next(9000, change, isInHours), calls]).toEqual([wanted, []]);
});

const TARGET = { name: "target", kind: "state", unit: "Cel", isOfProgram: true, isReadOnly: false } as const;

test.each<[string, object, Partial<Rollout>, Report["phase"]]>([
  ["keeps", {}, {}, "updated"],
  ["renames", { name: "setpoint" }, {}, "failed"],
  ["changes the unit of", { unit: "K" }, {}, "failed"],
  ["narrows", {}, {}, "failed"],
  ["is forced, and renames", { name: "setpoint" }, { force: true }, "updated"],
])("a firmware that %s a setting of its C program", async (deed, change, options, phase) => {
  const { next, calls, row } = open(undefined, { reported: { version: 1, entries: {}, states: [TARGET] } });
  const round = () => next(0, { bringsFirmware: true, ...options });
  await round();
  await round();
  row.reported = { ...row.reported, states: [{ ...TARGET, ...change }] };
  if (deed === "narrows") row.unfit = { life: row.life, boot: row.helloBoot, names: ["target"] };
  calls[0]?.onProgress?.(fake({ phase: "trial" }));
  expect((await round()).phase).toBe(phase === "failed" ? phase : "trial");
  calls[0]?.resolve({ outcome: "confirmed" });
  const { phase: reached, problem = "" } = await round();
  expect([reached, problem.includes("saved for target")]).toEqual([phase, phase === "failed"]);
});

test("a removed device delays nobody, and nor does one that has delayed the step before", async () => {
  expect(await open(undefined, { isRemoved: true }).next(0)).toEqual({
    phase: "skipped",
    problem: "It was removed, so the rollout has skipped it.",
    settled: 3,
  });
  expect(await open({ phase: "waiting", settled: 2 }).next(0)).toEqual({ phase: "waiting", settled: 3 });
});

test.each<[Report["phase"], Rollout["state"], number, Partial<Report>]>([
  ["waiting", "updating", 5000, { settled: 3 }],
  ["trial", "updating", 605_000, { phase: "failed" }],
  ["restarting", "updating", 605_000, { phase: "failed" }],
  ["updated", "reverting", 5000, { settled: 3 }],
  ["updated", "watching", 62_000, { phase: "failed" }],
])("a silent device that is %s in a rollout that is %s gets %i ms", async (phase, state, waitMs, wanted) => {
  const { next, device } = open({ phase });
  device.presence = "offline";
  await next(100, { state });
  expect(await next(99 + waitMs, { state })).toEqual({ phase });
  expect(await next(100 + waitMs, { state })).toMatchObject(wanted);
});

test("a watch ends on time for a device that is online, or that was heard at its end", async () => {
  const { next, device, row } = open({ phase: "updated" });
  expect((await next(999, { state: "watching" })).settled).toBeUndefined();
  device.presence = "offline";
  row.lastSeenMs = 1000;
  expect((await next(1000, { state: "watching" })).settled).toBe(3);
});

test("outside the hours the call ends, what it says later is ignored, and the patience rests", async () => {
  const { next, calls } = open({ phase: "sending", isBegun: true });
  await next(0);
  await next(9000, {}, false);
  calls[0]?.onProgress?.(fake({ phase: "trial" }));
  calls[0]?.resolve({ outcome: "confirmed" });
  expect(await next(9001)).toEqual({ phase: "sending", isBegun: true });
  await next(9002, { state: "reverting", step: 4 });
  calls[1]?.reject(new Error("Aborted."));
  expect((await next(9003, { state: "reverting", step: 4 })).phase).toBe("sending");
  expect(calls.map(({ kind, signal, retry }) => [kind, signal?.aborted, retry])).toEqual([
    ["update", true, false],
    ["update", true, false],
    ["revert 9", false, undefined],
  ]);
});

test.each<[Rollout["state"], UpdateOutcome | Error, Report, number]>([
  [
    "updating",
    { outcome: "reverted", code: "APP_TRAP", message: "Trap." },
    { phase: "failed", problem: "Trap.", settled: 3 },
    1,
  ],
  ["reverting", { outcome: "reverted", code: "APP_TRAP", message: "" }, { phase: "reverted", settled: 3 }, 1],
  [
    "updating",
    { outcome: "refused", code: "UPDATE_REPLAY", message: "Old." },
    { phase: "refused", problem: "Old.", settled: 3 },
    1,
  ],
  [
    "updating",
    { outcome: "refused", code: "UPDATE_NO_WAY_BACK", message: "Stuck." },
    { phase: "failed", problem: "Stuck.", settled: 3 },
    1,
  ],
  ["updating", new Error("Broken."), { phase: "failed", problem: "Broken.", settled: 3 }, 1],
  ["updating", new TardigradeError("LINK_DOWN", "Down."), { phase: "sending" }, 2],
])("while %s, the end %j gives %j", async (state, end, wanted, count) => {
  const { next, calls } = open({ phase: "sending" });
  await next(0, { state });
  if (end instanceof Error) calls[0]?.reject(end);
  else calls[0]?.resolve(end);
  expect([await next(0, { state }), calls.length]).toEqual([wanted, count]);
});

test("the log of an updated device is read once, and again only after a grave error", async () => {
  const { next, log, logError } = open({ phase: "updated", updatedMs: 0 });
  for (const atMs of range(10)) await next(atMs);
  expect(log.reads).toBe(1);
  logError("RESTARTED", "system");
  expect(await next(10)).toMatchObject({ phase: "failed", problem: "system: Help." });
});

test("a board that returns by itself fails at once, but a row from before the update proves nothing", async () => {
  const boots = (originMs: number) => [{ boot: 0, originMs, metrics: [] }];
  const { next, row } = open(
    { phase: "updated", updatedMs: 50 },
    { version: "1", stopped: 1, boots: boots(10) },
  );
  expect((await next(100)).phase).toBe("updated");
  row.boots = boots(90);
  expect((await next(100)).problem).toBe("The device is running 1 again.");
});

test.each([
  [true, "new app: start."],
  [false, "Unfit."],
])("a failed trial waits a moment for the value's name, which comes: %s", async (isNamed, problem) => {
  const { next, calls, logError } = open({ phase: "trial" });
  await next(0);
  calls[0]?.resolve({ outcome: "reverted", code: "UPDATE_VALUES", message: "Unfit." });
  expect((await next(4999)).phase).toBe("trial");
  if (isNamed) logError("SAVED_VALUE_UNFIT", "start");
  expect((await next(5000)).problem).toContain(problem);
});

test("an app may hold its revert after one crash, and not after a second within an hour", async () => {
  const { next, calls, logError } = open({ phase: "failed", updatedMs: 0 });
  await next(0, { state: "reverting" });
  calls[0]?.onProgress?.(fake({ phase: "held" }));
  const forces = [];
  for (const atMs of [1000, 3_601_000, 3_602_000]) {
    await next(atMs, { state: "reverting" });
    logError("APP_TRAP", "system");
    await next(atMs, { state: "reverting" });
    forces.push(calls.at(-1)?.force);
  }
  expect(forces).toEqual([undefined, undefined, true]);
});

test("a group gets a minute to spare its board before the hold is ignored", async () => {
  const reported = { version: 1, entries: { "pumps-members": "3f2a9c01/1 duty ready voter" } };
  const { next, calls } = open({ phase: "waiting" }, { reported });
  const forcedAt = async (atMs: number) => {
    await next(atMs, { ignoresHolds: true });
    return calls.at(-1)?.force;
  };
  expect(await forcedAt(100_000)).toBeUndefined();
  calls[0]?.onProgress?.(fake({ phase: "held" }));
  expect([await forcedAt(159_999), await forcedAt(160_000), await forcedAt(161_000), calls.length]).toEqual([
    undefined,
    true,
    true,
    2,
  ]);
});

const shown = (change: Partial<Rollout>, reports: Report[], count = 3) =>
  viewOf(
    { ...ROLLOUT, ends: [1, count], ...change },
    {
      devices: range(count).map(String),
      reports: new Map(reports.map((one, at) => [`${at}`, one])),
      nowMs: 0,
    },
  );

test("a view counts the phases of each wave, and names 20 devices and problems", () => {
  const { waves, waveDevices, problems } = shown(
    {},
    range(22).map(() => ({ phase: "failed", problem: "No." })),
    25,
  );
  expect([waves, waveDevices, problems.length]).toEqual([
    [{ failed: 1 }, { failed: 21, untouched: 3 }],
    [["0"], range(20, 1).map(String)],
    20,
  ]);
});

test("a view says what a rollout waits for, and which devices are behind", () => {
  const night = { policy: { ...policy, hours: { from: "02:00", to: "05:00", zone: "UTC" } }, reason: "Own." };
  expect([shown(night, []).reason, shown({ ...night, state: "paused" }, []).reason]).toEqual([
    "The rollout continues at 02:00 (UTC).",
    "Own.",
  ]);
  const stalled = (state: Rollout["state"], isAlarming: boolean) =>
    shown({ state, isAlarming }, []).isStalled;
  expect([stalled("paused", true), stalled("paused", false), stalled("reverted", true)]).toEqual([
    true,
    undefined,
    undefined,
  ]);
  expect(shown({}, [{ phase: "held" }, { phase: "held", settled: 1 }]).problems).toEqual([
    { device: "1", problem: "The device's app is postponing the update." },
  ]);
  const problem = ERRORS.UPDATE_NO_WAY_BACK.help;
  expect(
    shown({ state: "reverted" }, [{ phase: "reverted" }, { phase: "updated" }, { phase: "failed", problem }])
      .problems,
  ).toEqual([
    { device: "1", problem: expect.stringContaining("revert again later") },
    { device: "2", problem },
  ]);
});

const HOUR = 3_600_000;

test("the patience with a board grows by the longest sleep that it has stated", async () => {
  const { next, row } = open({ phase: "waiting" }, { sleep: { forMs: HOUR, atMs: 0 } });
  await next(0);
  row.sleep = { forMs: 60_000, atMs: 0 };
  expect(await next(2 * HOUR)).not.toHaveProperty("settled");
  expect(await next(3 * HOUR)).toHaveProperty("settled", 3);
});

test("a board that sleeps is watched for a whole cycle, and judged when it has sent all", async () => {
  const watching = { state: "watching" } as const;
  const { next, row, device } = open({ phase: "updated" }, { sleep: { forMs: HOUR, atMs: 0 } });
  device.presence = "offline";
  await next(0, watching);
  row.lastSeenMs = HOUR / 2;
  expect(await next(HOUR, watching)).toEqual({ phase: "updated" });
  Object.assign(row, { lastSeenMs: 2 * HOUR, sleep: { forMs: HOUR, atMs: 0, hasWoken: true } });
  expect(await next(2 * HOUR, watching)).toEqual({ phase: "updated" });
  row.sleep = { forMs: HOUR, atMs: 0 };
  expect(await next(2 * HOUR, watching)).toMatchObject({ phase: "updated", settled: 3 });
});
