/** Decisions, readings and alerts keep their meaning when another version of a board's app declares other units. */
import { describe, expect, test } from "vitest";
import { mergeOutput } from "../../../../../host/model/arbiter/decisions.ts";
import type { KeptRelease, ReleaseTools } from "../../../../../host/model/service/rollouts.ts";
import type { SavedDeclaration } from "../../../../../protocols/release-needs.ts";
import { ERRORS, LIMITS } from "../../../../../protocols/table.ts";
import { HOUR, MINUTE } from "../../../../support/gateway/alert-rig.ts";
import { type ScriptedApp, versionedBoard } from "../../../../support/gateway/versioned-board.ts";
import { fake } from "../../../../support/small-fakes.ts";

type Board = Awaited<ReturnType<typeof versionedBoard>>;

const having = (value: number | string, unit?: string, hasDefaults = false): ScriptedApp => ({
  settings: { start: unit === undefined ? [value] : [value, unit] },
  hasDefaults,
});

const WAYS: Readonly<Record<string, (board: Board) => Promise<unknown>>> = {
  "a desired value": ({ set }) => set({ start: 250 }),
  "an enforced value": ({ set }) => set({ start: 250 }, { enforce: true }),
  "head office's value": ({ set }) => set({ start: 250 }, { yieldToAutomations: true }),
  "an override": ({ world }) =>
    world.settle(world.gateway.overrideOutputs("pit", { start: 250 }, { forSeconds: 3600 })),
  "a value that was not delivered": ({ set, link }) => {
    link.isDeaf = true;
    return set({ start: 250 });
  },
};

describe.each(Object.entries(WAYS))("%s of 250 cm", (way, decide) => {
  test("is 2500 in mm, and is in cm again after a restart of the gateway and a rollback", async () => {
    const board = await versionedBoard(having(120, "cm"));
    await decide(board);
    await board.pass(1000);
    board.link.losesReports = 1;
    await board.run(having(1200, "mm", true));
    expect(board.got).toEqual(["start 2500 mm"]);
    await board.restartGateway();
    await board.run(having(100, "cm", true));
    // An override ends if the board has lost it and the gateway cannot tell how long it was off.
    expect(board.got).toEqual([way === "an override" ? "start 120 cm" : "start 250 cm"]);
  });

  test.each([
    [having(40, "%", true), "is in %"],
    [having("low", undefined, true), "is a string"],
  ])("is not sent if it has no meaning, and waits for the rollback (%#)", async (other, why) => {
    const board = await versionedBoard(having(120, "cm"));
    await decide(board);
    await board.run(other);
    await board.pass(2 * MINUTE);
    expect(board.got).toEqual([]);
    expect(board.problems()).toEqual([
      expect.stringContaining(`start ${why} in this version of the app, so 250 cm`),
    ]);
    await board.run(having(120, "cm", true));
    expect(board.got).toEqual(["start 250 cm"]);
  });
});

test.each([
  ["has converted it", 2500, 2500, "person"],
  ["has left the bare number, as an app of 0.6.0 does", 250, 2500, "person"],
  ["has migrated it, or was set meanwhile", 2000, 2000, "device"],
])("a board that %s", async (_, kept, value, source) => {
  const board = await versionedBoard(having(120, "cm"));
  await board.set({ start: 250 });
  await board.run(having(kept, "mm"));
  const { gateway } = board.world;
  expect([board.values().start, gateway.outputs("pit")[0]?.decision.source]).toEqual([value, source]);
  expect(gateway.shadow("pit").delta).toEqual({});
  const { changes } = gateway.stateHistory({
    device: "pit",
    state: "start",
    fromMs: 0,
    toMs: 2 ** 50,
    limit: 9,
  });
  expect(changes.slice(0, 2).map((one) => one.value)).toEqual([1200, 2500]);
});

test("head office cannot repeat its number in the new unit, and anybody can name the unit", async () => {
  const board = await versionedBoard(having(120, "cm"));
  await board.run(having(1200, "mm"));
  await expect(board.set({ start: 250 }, { yieldToAutomations: true })).rejects.toThrow("was in cm");
  await board.set({ start: "2.6 m" });
  await expect(board.set({ start: "3 kg" })).rejects.toThrow("must be a number");
  expect([board.got, board.world.gateway.shadow("pit").desired]).toEqual([
    ["start 2600 mm"],
    { start: 2600 },
  ]);
});

test("the end of a timed step can be converted, although its first end is final", () => {
  const end = {
    id: "a",
    by: "a",
    source: "automation",
    rank: "ordinary",
    atMs: 1,
    order: 1,
    outcome: "ended",
  } as const;
  const inCm = { decisions: [{ ...end, value: 250, after: 120, unit: "cm", revision: 1 }] };
  const inMm = { decisions: [{ ...end, value: 2500, after: 1200, unit: "mm", revision: 2 }] };
  expect([mergeOutput(inCm, inMm), mergeOutput(inMm, inCm)]).toEqual([inMm, inMm]);
});

test("a decision for a name that the app has lost is quiet, and yields to what the board has when the name returns", async () => {
  const board = await versionedBoard(having(120, "cm"));
  await board.set({ start: 250 });
  await board.run({ settings: { startLevel: [250, "cm"] } });
  await board.set({ startLevel: 300 });
  await board.pass(2 * MINUTE);
  expect([board.got, board.problems()]).toEqual([["startLevel 300 cm"], []]);
  await board.run(having(300, "cm"));
  expect(board.values()).toEqual({ start: 300 });
});

test("after a rename, the old name is no difference, and a change after a rollback wins at the next update", async () => {
  const board = await versionedBoard(having(120));
  const shadow = () => board.world.gateway.shadow("pit");
  await board.set({ start: 250 });
  await board.update({ settings: { level: [250] } });
  await board.set({ level: 300 });
  await board.pass(2 * MINUTE);
  expect([board.got, board.problems(), shadow().delta]).toEqual([["level 300"], [], {}]);
  await board.update(having(250));
  await board.set({ start: 70 });
  await board.update({ settings: { level: [70] } });
  expect([board.got, board.values(), shadow().delta]).toEqual([[], { level: 70 }, {}]);
  await board.set({ start: 80 });
  expect(shadow().delta).toEqual({ start: 80 });
});

test("a value that the app has migrated in an update stands", async () => {
  const board = await versionedBoard(having(120));
  await board.set({ start: 250 });
  await board.update(having(200));
  expect(board.values()).toEqual({ start: 200 });
});

test("a replacement gets a value under its new name, and one that needs a migration is named", async () => {
  const saved = [
    { name: "level", wasNamed: "start", wasUnit: "cm" },
    { name: "low", wasNamed: "goal", migrates: true },
    { name: "high", wasNamed: "goal", migrates: true },
  ].map((one): SavedDeclaration => ({ kind: "setting", type: "number", ...one }));
  const needs = [{ pins: [], saved, checksSavedValues: true }];
  const read = async () =>
    fake<KeptRelease>({
      id: "r",
      name: app,
      key: "07".repeat(32),
      boards: [],
      version: "2.0.0",
      sequence: 2,
      needs,
    });
  const releases = fake<ReleaseTools>({ read, crashFrames: async () => [] });
  const old: ScriptedApp = { settings: { start: [250], goal: [35] } };
  const board = await versionedBoard(old, {}, { releases });
  // The gateway keeps a release only if a board trusts its key.
  Object.assign(board.identity, { capabilities: 1 << LIMITS.TAKES_UPDATES_BIT });
  await board.run(old);
  const idle = {
    request: 0,
    state: 0,
    code: 0,
    target: 0,
    offset: 0,
    running: 0,
    manifestCrc: 0,
    failed: 0,
    failedCode: 0,
  };
  board.model.raw({
    kind: "updateStatus",
    ...idle,
    keyId: new Uint8Array(8).fill(7),
    ...board.model.stamped(),
  });
  await board.pass(1000);
  const { gateway } = board.world;
  const app = gateway.device("pit")?.app ?? "";
  await board.world.settle(gateway.addRelease(Uint8Array.of(1)));
  Object.assign(board.identity, { chipId: 2n, version: "2.0.0" });
  await board.run({ settings: { level: [1200, "mm"], low: [4], high: [6] }, hasDefaults: true }, () =>
    board.model.reflash(),
  );
  await board.pass(MINUTE);
  expect(gateway.device("pit")?.inherited).toMatchObject([
    { name: "level", isAsked: true },
    { name: "goal", problem: expect.stringContaining("Set low and high yourself") },
  ]);
  await board.world.settle(gateway.settleReplacement("pit", "old"));
  await board.set({ low: 2, high: 5 });
  await board.pass(2 * MINUTE);
  expect([board.values(), board.problems()]).toEqual([{ level: 2500, low: 2, high: 5 }, []]);
});

test("a value that a later version refuses stays desired, and its default does not", async () => {
  const board = await versionedBoard(having("daily"));
  await board.set({ start: "hourly" });
  board.identity.version = "1.1.0";
  await board.run({ ...having("daily", undefined, true), refuses: "hourly" });
  await board.pass(2 * MINUTE);
  expect(board.problems()).toEqual([expect.stringContaining("pit has refused it: no")]);
  board.identity.version = "1.0.0";
  await board.run(having("hourly"));
  expect([board.values(), board.world.gateway.shadow("pit").desired]).toEqual([
    { start: "hourly" },
    { start: "hourly" },
  ]);
});

test("a stopped app raises no alert about its settings", async () => {
  const board = await versionedBoard(having(120, "cm"));
  await board.set({ start: 457 });
  board.identity.stopped = ERRORS.APP_ISOLATED.number;
  await board.run(having(457, "cm"));
  await board.pass(3 * MINUTE);
  expect(board.problems().filter((one) => one.includes("start"))).toEqual(
    board.problems().filter((one) => one.startsWith("APP_ISOLATED")),
  );
});

test.each([
  ["somebody sets it", (board: Board) => board.set({ start: 130 })],
  ["it fits again", (board: Board) => board.run(having(250, "cm"))],
])("a saved value that does not fit is an alert until %s", { tags: "slow" }, async (_, repair) => {
  const board = await versionedBoard(having(120, "cm", true));
  board.model.error(ERRORS.SAVED_VALUE_UNFIT.number, { component: "start" });
  await board.pass(MINUTE);
  await board.restartGateway();
  await board.pass(HOUR);
  expect(board.problems()).toEqual([
    expect.stringMatching(/^SAVED_VALUE_UNFIT pit cannot use what was saved for start/),
  ]);
  await repair(board);
  await board.pass(2 * MINUTE);
  expect(board.problems()).toEqual([]);
});

test("a metric keeps its first unit, also in a backlog, and one that does not convert gets another name", async () => {
  const board = await versionedBoard(
    { settings: {} },
    { rules: [{ name: "high", metric: "level", above: 300 }] },
  );
  const { model, run, pass } = board;
  model.telemetry([100]);
  await run({ settings: {}, levelUnit: "mm" });
  model.telemetry([1100]);
  await board.restartGateway();
  await run({ settings: {} }, () => {
    model.telemetry([1200]);
    model.warmReset();
  });
  model.telemetry([130]);
  await run({ settings: {}, levelUnit: "%" });
  model.telemetry([400]);
  await pass(MINUTE);
  const { gateway } = board.world;
  const history = (metric: string) =>
    gateway
      .history({ device: "pit", metric, fromMs: 0, toMs: 2 ** 50, resolution: "raw", limit: 9 })
      .map((point) => ("value" in point ? point.value : undefined));
  expect([history("level"), history("level-pct")]).toEqual([[100, 110, 120, 130], [400]]);
  expect(gateway.device("pit")?.metrics).toMatchObject([
    { name: "level-pct", unit: "%", value: 400 },
    { name: "level", unit: "cm", value: 130 },
  ]);
  expect(board.phone.lines()).toEqual([expect.stringContaining("level in % instead of cm")]);
});

test("an older app's settings go to a replacement only when a person says so, and what has no place is named", async () => {
  const board = await versionedBoard({
    settings: { start: [250, "cm"], rest: [9], isOn: [true], fill: [3, "cm"] },
  });
  board.identity.chipId = 2n;
  await board.run(
    { settings: { start: [1200, "mm"], isOn: [false], fill: [50, "%"] }, hasDefaults: true },
    () => board.model.reflash(),
  );
  await board.restartGateway();
  await board.pass(MINUTE);
  const { gateway } = board.world;
  expect(gateway.device("pit")?.inherited).toMatchObject([
    { name: "start", isAsked: true },
    { name: "rest", problem: expect.stringContaining("has no value of this name") },
    { name: "isOn", problem: expect.stringContaining("may start") },
    { name: "fill", problem: "It was in cm, and is now in %." },
  ]);
  expect([board.got, board.problems()]).toEqual([
    [],
    [expect.stringMatching(/REPLACEMENT_INCOMPLETE.*start.*rest.*isOn.*fill/)],
  ]);
  const settle = (use: "old" | "new", names?: string[]) =>
    board.world.settle(gateway.settleReplacement("pit", use, names));
  await expect(settle("old", ["isOn"])).rejects.toThrow("cannot be taken over");
  expect([await settle("old"), await settle("new")]).toEqual([["start"], ["rest", "isOn", "fill"]]);
  await board.pass(2 * MINUTE);
  expect([board.got, board.problems()]).toEqual([["start 2500 mm"], []]);
});
