/** What gives way when the log, the history or the disk is too full, and what people are told. */
import { expect, test, vi } from "vitest";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { type BudgetOptions, Budgets } from "../../../../host/gateway/services/upkeep/budgets.ts";
import { upkeepNotices } from "../../../../host/gateway/services/upkeep/notices.ts";
import { FakeClock, fake, fakeLogger, fakeMonitor } from "../../../support/small-fakes.ts";

/** The disk has 1,000 bytes, so its reserve is 250, and the log and the history each keep 100. */
function open(
  given: Partial<{
    free: number;
    reusable: number;
    logEnd: number;
    used: number;
    days: number;
    applied: number;
    historyBytesMax: number;
  }>,
) {
  const disk = { free: 900, reusable: 0, logEnd: 0, used: 0, days: 9, applied: 999, ...given };
  const said: string[] = [];
  const log = {
    start: 0,
    end: disk.logEnd,
    startOfNewest: (bytes: number) => disk.logEnd - bytes,
    removeBefore: async (offset: number) => {
      said.push(`remove ${offset}`);
      disk.free += offset - log.start;
      log.start = offset;
    },
  };
  const keepStartReserve = vi.fn(async () => {});
  const clock = new FakeClock();
  const options = fake<BudgetOptions>({
    clock,
    log,
    logBytesMax: 300,
    historyBytesMax: given.historyBytesMax,
    state: {
      get: () => undefined,
      range: () => [],
      usedBytes: () => disk.used,
      flush: async () => void said.push("flush"),
    },
    space: {
      measure: async () => ({ totalBytes: 1000, freeBytes: disk.free, reusableBytes: disk.reusable }),
      keepStartReserve,
    },
    applied: () => disk.applied,
    saveThrough: async (offset) => void said.push(`save ${offset}`),
    onNearBudget: (isNear) => void said.push(`near ${isNear}`),
    onBudget: (isMet) => void said.push(`met ${isMet}`),
    onShort: (parts) => void said.push(parts.size > 0 ? `shortened ${[...parts]}` : "told"),
    onRoom: () => void said.push("room"),
  });
  const budgets = new Budgets(options, async () => {
    if (disk.days-- <= 0) return false;
    disk.used -= 50;
    disk.free += 50;
    return said.push("day") > 0;
  });
  /** The reserve was short an hour ago. */
  const warn = async () => {
    const { free, reusable } = disk;
    Object.assign(disk, { free: 249, reusable: 0 });
    await budgets.keepReserve();
    Object.assign(disk, { free, reusable });
    clock.nowMs += 3_600_000;
    said.length = 0;
    keepStartReserve.mockClear();
  };
  return { budgets, said, disk, clock, warn, keepStartReserve };
}

test.each([
  [{ logEnd: 300 }, []],
  [{ logEnd: 400 }, ["save 100", "remove 100"]],
  [{ logEnd: 400, applied: 30 }, ["save 30", "remove 30"]],
])("the log %j loses only what is applied and saved", async (given, wanted) => {
  const { budgets, said } = open(given);
  await budgets.trimLog();
  expect(said).toEqual(wanted);
});

test.each([
  [{ used: 900 }, []],
  [{ used: 90, historyBytesMax: 100 }, []],
  [{ used: 91, historyBytesMax: 100 }, ["near true"]],
  [{ used: 100, historyBytesMax: 100 }, ["near true"]],
  [{ used: 200, historyBytesMax: 100 }, ["near true", "flush", "day", "day", "met true"]],
  [{ used: 200, historyBytesMax: 100, days: 1 }, ["near true", "flush", "day", "met false"]],
])("the history %j loses days until it fits", async (given, wanted) => {
  const { budgets, said } = open(given);
  await budgets.limitHistory();
  expect(said).toEqual(wanted);
});

test.each([
  [{ free: 250, logEnd: 500 }, []],
  [{ free: 240, logEnd: 500, used: 400 }, ["save 41.25", "remove 41.25", "shortened log"]],
  [{ free: 100, logEnd: 150, used: 400 }, ["save 50", "remove 50", "day", "day", "shortened log,history"]],
  [{ free: 0, used: 150 }, ["day", "shortened history"]],
  [{ free: 0, used: 100, logEnd: 100 }, []],
  [{ free: 0, used: 400, reusable: 250 }, []],
])("on the disk %j the log gives way first", async (given, wanted) => {
  const { budgets, said, warn } = open(given);
  await warn();
  expect([await budgets.keepReserve(), said]).toEqual([wanted.length > 0, wanted]);
});

test("a disk that fills suddenly is reported, and for an hour loses only what new readings need", async () => {
  const { budgets, said, disk, clock } = open({ used: 400 });
  const step = async (free: number, minutes: number) => {
    disk.free = free;
    clock.nowMs += minutes * 60_000;
    await budgets.keepReserve();
    return said.splice(0);
  };
  expect(await step(130, 0)).toEqual(["told"]);
  expect(await step(130, 59)).toEqual([]);
  expect(await step(900, 1)).toEqual(["room"]);
  expect(await step(100, 1)).toEqual(["told", "day", "shortened history"]);
  expect(await step(150, 59)).toEqual([]);
  expect(await step(150, 1)).toEqual(["day", "day", "shortened history"]);
});

test("the shortening ends when twice the reserve is free, and the start's reserve needs half of it", async () => {
  const { budgets, said, disk, warn, keepStartReserve } = open({ free: 125, used: 150 });
  await warn();
  await budgets.keepReserve();
  expect(keepStartReserve).not.toHaveBeenCalled();
  for (const [free, news] of [
    [126, []],
    [500, []],
    [501, ["room"]],
    [501, []],
  ] as const) {
    said.length = 0;
    disk.free = free;
    await budgets.keepReserve();
    expect(said).toEqual(news);
  }
  expect(keepStartReserve).toHaveBeenCalledTimes(4);
});

test("the notices say what is left", () => {
  const [monitor, logger] = [fakeMonitor(), fakeLogger()];
  const history = { retentionMs: { raw: 86_400_000, minute: 3.5 * 86_400_000 } };
  const notices = upkeepNotices(
    fake<GatewayHost>({ monitor, logger, history, log: { start: 2 ** 20, end: 5.5 * 2 ** 20 } }),
  );
  notices.onBudget?.(true);
  expect(monitor.report).not.toHaveBeenCalled();
  notices.onBudget?.(false);
  expect(monitor.report.mock.calls).toMatchObject([
    ["CONFIG_INVALID", { message: expect.stringContaining("at most 3 days") }],
  ]);
  for (const parts of [[], ["log"], ["history"]] as const) notices.onShort?.(new Set(parts));
  notices.onRoom?.();
  expect(monitor.raise.mock.calls.map(([, { message }]) => message.split(". ")[0])).toEqual([
    expect.stringContaining("may be deleted in an hour"),
    "The disk is nearly full, so the log is cut to 5 MB",
    "The disk is nearly full, so single readings and minutes are kept for at most 3 days",
  ]);
  expect(monitor.clear.mock.calls).toEqual([["history-shortened"]]);
});

test("a history near its budget has an alert until it is well below it", async () => {
  const monitor = fakeMonitor();
  let used = 0;
  const options = {
    state: { usedBytes: () => used },
    historyBytesMax: 100,
    ...upkeepNotices(fake<GatewayHost>({ monitor })),
  };
  const budgets = new Budgets(fake<BudgetOptions>(options), async () => false);
  const counts = [];
  for (used of [95, 96, 75, 69]) {
    await budgets.limitHistory();
    counts.push([monitor.raise.mock.calls.length, monitor.clear.mock.calls.length].join());
  }
  expect(counts).toEqual(["1,0", "1,0", "1,0", "1,1"]);
  expect(monitor.raise.mock.calls[0]?.[1].code).toBe("HISTORY_SHORTENED");
});
