// @module-tag hunt
// @module-tag release
/** Takes each kind of saved value through each kind of change, forwards and back, and cuts the power at the writes. */
import { expect, test } from "vitest";
import { buildApp, buildSystem } from "../../../boards/toolchain/build.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { prepareUpdate } from "../../../boards/toolchain/release/prepare.ts";
import { appWriter } from "../../support/boards/written-app.ts";
import { byTier } from "../../support/tier.ts";
import { KEY } from "../../support/updates/releases.ts";
import { UpdatedBoard } from "../../support/updates/updated-board.ts";
import { CASES, type Case, sourceOf } from "./saved-value-cases.ts";

const write = appWriter();
const build = (version: Parameters<typeof sourceOf>[0]) =>
  buildApp({
    path: write(sourceOf(version), { language: "typescript", layout: "large", tables: "large" }),
    board: "virtual",
    isDraft: true,
  });
const [first, second, refused] = [await build("first"), await build("second"), await build("refused")];
const updateTo = async (app: typeof first, sequence: number) =>
  prepareUpdate(
    await makeRelease(app, { key: KEY, sequence, boards: ["virtual"], settleMs: 600 }),
    "virtual",
  );
const [UPDATE, REFUSED] = [await updateTo(second, 5), await updateTo(refused, 4)];
const image = {
  ...first.manifest,
  capabilities: first.capabilities,
  app: await WebAssembly.compile(first.watched),
};
const system = await WebAssembly.compile((await buildSystem({ hasLargeTables: true })).wasm);

const each = (pick: (one: Case) => unknown) =>
  Object.fromEntries(Object.entries(CASES).map(([name, one]) => [name, pick(one) ?? null]));
const SET = each(({ set }) => set[0]);
const CONVERTED = each(({ set }) => set[1]);
const SET_AGAIN = each(({ setAgain }) => setAgain?.[0]);
const BACK = each(({ set, setAgain }) => (setAgain ? setAgain[1] : set[0]));

async function valuesOf(board: UpdatedBoard): Promise<Record<string, unknown>> {
  const values: Record<string, unknown> = {};
  for (const name of Object.keys(CASES))
    values[name] = JSON.parse((await board.command("get", { name })) as string);
  return values;
}

/** Reading a calibrated value gives the command its reading. */
async function setAll(board: UpdatedBoard, references: Record<string, string>): Promise<void> {
  await board.command("set");
  for (const [name, reference] of Object.entries(references)) {
    await board.command(`calibrate-${name}`, { reference });
    await board.command("get", { name: name === "sensor" ? "probe" : name });
  }
  await board.pass();
}
const setAgain = (board: UpdatedBoard) => setAll(board, { scale: "25000", sensor: "25" });

/** Returns a board whose totals are not saved yet. */
async function inService(): Promise<UpdatedBoard> {
  const board = new UpdatedBoard(image, system);
  await board.pass();
  await setAll(board, { scale: "20", probe: "20" });
  return board;
}
const saved = await inService();
await saved.command("restart-app");

async function started(model: UpdatedBoard): Promise<UpdatedBoard> {
  const board = model.copy();
  await board.pass();
  return board;
}

/** Plays a step once for each of its writes, with a power cut at that write. `prepare` returns the step. */
async function withEachCut(
  model: UpdatedBoard,
  prepare: (board: UpdatedBoard) => Promise<() => Promise<void>>,
  judge: (board: UpdatedBoard, cut: string) => Promise<void>,
): Promise<void> {
  for (let cut = 0; ; cut += byTier({ short: 11, hunt: 1 })) {
    const board = await started(model);
    const step = await prepare(board);
    board.cutAt = board.writes + cut;
    await step();
    const wasCut = board.writes > board.cutAt;
    // A cut that the step has not reached would hit the writes of the judge.
    board.cutAt = -1;
    await judge(board, `The power failed at write ${cut}.`);
    if (!wasCut) return expect(cut).toBeGreaterThan(20);
  }
}

/** Expects that each value is that of one of the two sets. */
function expectEither(
  values: Record<string, unknown>,
  one: typeof SET,
  other: typeof SET,
  message: string,
): void {
  for (const [name, value] of Object.entries(values))
    expect([one[name], other[name]], `${name}: ${message}`).toContainEqual(value);
}

test("each value keeps its meaning through an update, a rollback and the same update again", async () => {
  const board = await inService();
  expect(await valuesOf(board)).toEqual(SET);
  await board.update(UPDATE);
  expect(board.status).toMatchObject({ running: 5, state: "idle" });
  expect(await valuesOf(board)).toEqual(CONVERTED);
  const untouched = await started(board);
  await untouched.revert(5);
  expect([await valuesOf(untouched), untouched.unfit.size]).toEqual([SET, 0]);

  await setAgain(board);
  await board.command("restart-app");
  await board.restart();
  expect([await valuesOf(board), board.unfit.size]).toEqual([SET_AGAIN, 0]);
  await board.revert(5);
  expect(await valuesOf(board)).toEqual(BACK);
  expect([...board.unfit].sort()).toEqual(
    Object.keys(CASES)
      .filter((name) => CASES[name]?.losesChange)
      .sort(),
  );
  await board.restart();
  expect(await valuesOf(board)).toEqual(BACK);

  // A value under its former name is taken over again only if the older version has changed it.
  await board.update(UPDATE);
  expect(await valuesOf(board)).toMatchObject({
    length: 2601,
    renamed: 3,
    wide: 250,
    mode: "auto",
    starts: 18,
  });
});

test("an update that no value fits is refused with each name, and changes nothing", async () => {
  const board = await started(saved);
  await board.update(REFUSED);
  expect(board.status).toMatchObject({ running: 0, failed: 4, reason: "UPDATE_VALUES" });
  const names = Object.entries(CASES).flatMap(([name, one]) => (one.refused ? (one.refusedAs ?? name) : []));
  expect([...board.unfit].sort()).toEqual(names.sort());
  expect(await valuesOf(board)).toEqual(SET);
  // The units that the failed release has noted for its new values count for nothing.
  await board.update(UPDATE);
  expect(await valuesOf(board)).toEqual(CONVERTED);
});

test(
  "a power cut at any write of an update leaves the values of the version that runs",
  { timeout: 900_000 },
  () =>
    withEachCut(
      saved,
      async (board) => {
        const finish = await board.download(UPDATE);
        return () => {
          finish();
          return board.pass(2000);
        };
      },
      async (board, cut) => {
        const isUpdated = board.status?.running === 5;
        expect(await valuesOf(board), cut).toEqual(isUpdated ? CONVERTED : SET);
        await board.revert(5);
        expect([await valuesOf(board), board.unfit.size], cut).toEqual([SET, 0]);
      },
    ),
);

test("a power cut while people change values, or during the rollback, leaves old or new ones", {
  timeout: 900_000,
}, async () => {
  const updated = await started(saved);
  await updated.update(UPDATE);
  const change = async (board: UpdatedBoard): Promise<void> => {
    await setAgain(board);
    await board.command("restart-app");
    await board.pass();
  };
  await withEachCut(
    updated,
    async (board) => () => change(board),
    async (board, cut) => {
      await board.restart();
      expectEither(await valuesOf(board), CONVERTED, SET_AGAIN, cut);
      await board.revert(5);
      expectEither(await valuesOf(board), SET, BACK, cut);
    },
  );
  await change(updated);
  await withEachCut(
    updated,
    async (board) => () => board.revert(5),
    async (board, cut) => {
      await board.revert(5);
      expect(await valuesOf(board), cut).toEqual(BACK);
    },
  );
});

test("the release declares its values", () => {
  expect([first.needs.readsStored, second.needs.readsStored]).toEqual([
    [],
    expect.arrayContaining(["count"]),
  ]);
  const named = (name: string) => second.needs.saved.find((one) => one.name === name);
  expect(["length", "named", "program", "doses", "scale", "hours", "fed"].map(named)).toMatchObject([
    { kind: "setting", type: "number", unit: "mm", min: 20, max: 3000, initial: 20 },
    { unit: "m", wasNamed: "renamed" },
    { type: "string", choices: ["off", "saving", "boost"], initial: "off", migrates: true },
    {
      type: "list",
      fields: [
        { name: "a", max: 0.9, unit: "kg" },
        { name: "b", default: 5 },
      ],
    },
    { kind: "calibration", type: "record", unit: "g", references: [0, 25_000] },
    { kind: "total", unit: "min", initial: 0 },
    { kind: "total", unit: "kg" },
  ]);
});
