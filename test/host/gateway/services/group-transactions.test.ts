/** A setting for all devices of a group or for none, and a request to each device of a group. */
import { expect, test, vi } from "vitest";
import { newRow } from "../../../../host/gateway/data/state/device-row.ts";
import type { GatewayHost } from "../../../../host/gateway/feature-api/feature.ts";
import { GroupTransactions } from "../../../../host/gateway/services/apply/group-transactions.ts";
import { devicesWith, groups } from "../../../../host/gateway/services/groups/groups.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { indexOf } from "../../../support/gateway/device-index.ts";
import { settle } from "../../../support/manual-clock.ts";
import { quietLogger } from "../../../support/quiet.ts";
import {
  codeOf,
  countingRandom,
  FakeClock,
  fake,
  fakeMonitor,
  fakeStore,
  opened,
  range,
} from "../../../support/small-fakes.ts";

function site(count = 2) {
  const [clock, monitor] = [new FakeClock(1e12), fakeMonitor()];
  const rows = indexOf(range(count).map((at) => [`d${at}`, { ...newRow(`d${at}`), tags: ["all"] }]));
  const shadow = { version: 4, desired: {}, reported: { level: 1, serial: "x" }, readOnly: ["serial"] };
  const [setDesired, command, presence] = [
    vi.fn().mockResolvedValue({}),
    vi.fn().mockResolvedValue({}),
    vi.fn().mockReturnValue("online"),
  ];
  const host = fake<GatewayHost>({
    clock,
    monitor,
    presence,
    random: countingRandom(),
    logger: quietLogger,
    projection: { rows },
    row: () => undefined,
    ownership: { servedBy: () => undefined, mustServe: () => {} },
    queries: { setDesired, command, shadow: () => shadow },
  });
  const transactions = new GroupTransactions(host, fakeStore());
  const apply = async (desired: object, id?: string, waitMs = 100) => {
    const report = transactions
      .apply("all", fake({ desired, ...(id && { id }) } as never))
      .catch(({ code }) => code);
    await clock.pass(waitMs);
    return report;
  };
  return { host, rows, monitor, shadow, setDesired, command, presence, transactions, apply };
}

test("a change that all devices can take is written to each, once", async () => {
  const { apply, setDesired, rows } = site();
  expect(await apply({ level: 2 }, "one")).toEqual({ id: "one", devices: 2, state: "committed" });
  rows.clear();
  expect([(await apply({ level: 2 }, "one")).devices, setDesired.mock.calls]).toEqual([
    2,
    ["d0", "d1"].map((id) => [id, { level: 2 }, { ifVersion: 4, by: "the change one" }]),
  ]);
});

test.each<[object, string, string]>([
  [{ level: 2 }, "offline", "it is offline"],
  [{ level: 2 }, "unknown", "sent nothing"],
  [{ levle: 2 }, "online", 'did you mean "level"?'],
  [{ serial: "y" }, "online", "its settings are: level."],
  [{ level: "2" }, "online", 'is a number, not "2"'],
])("the change %j with a device that is %s is written to none", async (desired, state, reason) => {
  const { apply, setDesired, presence } = site();
  presence.mockImplementation((id) => (id === "d1" ? state : "online"));
  expect([await apply(desired, undefined, 26_000), setDesired.mock.calls]).toMatchObject([
    { state: "aborted", reason: expect.stringContaining(reason) },
    [],
  ]);
  presence.mockReturnValue("online");
  expect((await apply({ level: 3 })).state).toBe("committed");
});

test("a request needs a plain id, values, and at most 1,000 devices", async () => {
  const { apply } = site();
  const codes = [
    await apply({ level: 1 }, "a b"),
    await apply({}),
    await apply({ level: null }),
    await apply({ "": 1 }),
    await site(1001).apply({ level: 1 }),
  ];
  expect(new Set(codes)).toEqual(new Set(["REQUEST_INVALID"]));
});

test("a device that has changed since its vote holds nobody up, and has an alert until its next setting", async () => {
  const { apply, setDesired, monitor, transactions, shadow } = site();
  setDesired
    .mockRejectedValueOnce(new TardigradeError("SHADOW_INVALID", "No."))
    .mockRejectedValueOnce(new TardigradeError("QUEUE_FULL", "Later."));
  expect([
    (await apply({ level: 2 }, "one", 2000)).state,
    setDesired.mock.calls.length,
    monitor.raise.mock.calls,
  ]).toMatchObject(["committed", 3, [["apply d0", { code: "SHADOW_INVALID" }]]]);
  monitor.clear.mockClear();
  expect(
    [4, 5, 6].map(
      (version) =>
        Object.assign(shadow, { version }) &&
        (transactions.reviewAlerts() ?? monitor.clear.mock.calls.length),
    ),
  ).toEqual([0, 1, 1]);
});

test("each device of a group has its own outcome, and those that are online come first", async () => {
  const { host, command, presence, monitor } = site(5);
  presence.mockImplementation((id) => (id === "d0" ? "offline" : "online"));
  command
    .mockResolvedValueOnce({ result: 0 })
    .mockResolvedValueOnce({ overruled: { s: "a rule" } })
    .mockRejectedValueOnce(new Error("Bug."));
  command.mockRejectedValueOnce(
    new TardigradeError("COMMAND_FAILED", "No.", { context: { deviceCode: "ARGUMENT" } }),
  );
  const tell = vi.fn();
  const outcomes = await opened(groups(host)).answers.commandGroup("all", { name: "go" }, tell).outcomes;
  expect(outcomes).toEqual([
    { device: "d1", outcome: "ok", result: 0 },
    { device: "d2", outcome: "ok", result: "s is overruled by a rule" },
    { device: "d3", outcome: "INTERNAL", message: expect.any(String) },
    { device: "d4", outcome: "ARGUMENT", message: "No." },
    { device: "d0", outcome: "ok" },
  ]);
  expect([tell.mock.calls.flat(), monitor.report.mock.calls.length]).toEqual([outcomes, 1]);
});

test("256 devices of a group are asked at once, and 16 groups", async () => {
  const { host, command } = site(257);
  const [{ answers }, waiting] = [opened(groups(host)), Promise.withResolvers()];
  const ask = () => codeOf(() => answers.commandGroup("all", { name: "go" }));
  command.mockReturnValue(waiting.promise);
  expect([range(17).map(ask).indexOf("QUEUE_FULL"), command.mock.calls.length]).toEqual([16, 16 * 256]);
  waiting.resolve({});
  await settle();
  expect(ask()).toBeUndefined();
});

test("an unknown tag is answered with up to ten that exist", () => {
  const find =
    (tags: string[], isRemoved = false) =>
    () =>
      devicesWith(fake({ rows: indexOf([["d", { tags, isRemoved }]]) }), "x");
  expect(find([..."kjihgfedcba"])).toThrow("are: a, b, c, d, e, f, g, h, i, j.");
  expect(find(["x"], true)).toThrow("To tag devices");
});
