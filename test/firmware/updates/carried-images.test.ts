// @module-tag own-process
/** A gateway installs, explains and compares releases without the back end that this version has. */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test, vi } from "vitest";
import { boardNamed, type NativeDefinition } from "../../../boards/definitions/definition.ts";
import { packageRoot } from "../../../boards/package-files.ts";
import { decode } from "../../../boards/toolchain/back-end/decode.ts";
import { relocatableImage } from "../../../boards/toolchain/component/app-image.ts";
import { compileApp } from "../../../boards/toolchain/image/image.ts";
import { changesBetween } from "../../../boards/toolchain/inspect/changes.ts";
import { analyse, withAnalysis } from "../../../boards/toolchain/inspect/release-analysis.ts";
import type { SignedParts } from "../../../boards/toolchain/release/build.ts";
import { readRelease, writeBuilds } from "../../../boards/toolchain/release/file.ts";
import { resignRelease } from "../../../boards/toolchain/release/resign.ts";
import { signedPlaces } from "../../../boards/toolchain/release/signed-image.ts";
import { inspectCommand } from "../../../host/cli/inspect/inspect-command.ts";
import { changes, crashFrames, inspect, prepare } from "../../../host/server/tasks/release-tasks.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { folderWith } from "../../support/folder-with.ts";
import { APP, BROKEN_APP, flipped, KEY, releaseOf } from "../../support/updates/releases.ts";

// Every back end, and the analysis, begins by decoding the app.
vi.mock("../../../boards/toolchain/back-end/decode.ts", { spy: true });

const boards = ["virtual", "pico", "rv32imc"];
const before = await withAnalysis(await releaseOf(5, { boards }), KEY);
const after = await withAnalysis(await releaseOf(6, { boards }, BROKEN_APP), KEY);
const stored = (name: string): Buffer =>
  gunzipSync(readFileSync(join(import.meta.dirname, `../released/${name}.wasm.gz`)));

test("a new release is installed, shown and compared from what it carries", async () => {
  vi.mocked(decode).mockClear();
  for (const board of boards)
    expect(await prepare({ file: after, board })).toMatchObject({ board, sequence: 6 });
  const places = Array.from(readRelease(after).app.wasm, (_, detail) => ({ detail, callers: [] }));
  for (const board of boards)
    expect(await crashFrames({ file: after, board, places })).toContainEqual([
      { name: "tick()", file: "app.ts", line: 9 },
    ]);
  expect((await inspect(after)).callbacks).toContainEqual(
    expect.objectContaining({
      name: "every 100 ms",
      touches: expect.arrayContaining(["sends metric share"]),
    }),
  );
  expect(await changes({ before, after })).toContain("now sends metric share");
  expect(decode).not.toHaveBeenCalled();
});

test("the gateway's tasks load no compiler", () => {
  const loaded = new Set([join(packageRoot(), "host/server/tasks/release-tasks.ts")]);
  for (const file of loaded)
    for (const [, path = ""] of readFileSync(file, "utf8").matchAll(
      /^import (?!type )[^;]*?"(\.[^"]+\.ts)";/gm,
    ))
      loaded.add(join(dirname(file), path));
  const paths = [...loaded].map((file) => relative(packageRoot(), file).replaceAll("\\", "/"));
  expect(paths.filter((path) => /toolchain\/(back-end|assemblyscript|front-end)\//.test(path))).toEqual([
    "boards/toolchain/back-end/processor-names.ts",
  ]);
});

test.each(["pico", "rv32imc"] as const)(
  "the stored table of %s gives the frames that the compiler gives",
  async (board) => {
    const built = await builtApp(APP);
    const compiled = await (board === "pico"
      ? compileApp(boardNamed(board) as NativeDefinition, built, "updatable")
      : relocatableImage(board, built));
    const { app, parts } = readRelease(before);
    const { framesOf } = await signedPlaces(app, parts.get(board) as SignedParts);
    const start = compiled.frames.kind === "slot" ? compiled.frames.slotAddress : 0;
    const returns = [...compiled.frames.sites.keys()].map((address) => (address - start) / 2);
    const traps = returns.map((half, at): [number, number[]] => [
      board === "pico" ? (start + 2 * half) & 0xffff : half,
      returns.slice(at + 1, at + 21),
    ]);
    const hangs = Array.from({ length: compiled.bytes.length / 2 }, (_, half): [number, number[]] => [
      0,
      [half],
    ]);
    const crashes = [...traps, ...hangs];
    const expected = crashes.map((crash) => compiled.framesOf(...crash));
    expect(expected.some((frames) => frames.length > 2)).toBe(true);
    expect(crashes.map((crash) => framesOf(...crash))).toEqual(expected);
  },
);

test.each([
  ["release-0.2.0", "pico", undefined, 2242, "app.ts", 17],
  ["release-0.7.0", "pico2", undefined, 14_380, "app.ts", 9],
  ["release-0.7.0", "cortex-m3", undefined, 6985, "app.ts", 6],
  ["release-0.7.0", "virtual", undefined, 12_804, "app.ts", 22],
  ["revisions-0.7.0", "rv32imc", "b", 587, "b.ts", 4],
])(
  "%s gets its %s image and its lines from the frozen back end",
  async (name, board, revision, detail, source, line) => {
    vi.mocked(decode).mockClear();
    const file = stored(name);
    expect(await prepare({ file, board, revision })).toMatchObject({ board });
    expect(await crashFrames({ file, board, revision, places: [{ detail, callers: [] }] })).toMatchObject([
      [{ file: source, line }],
    ]);
    expect(decode).not.toHaveBeenCalled();
  },
);

test("an image is refused unless it has the signed digest, whether it is carried or restored", async () => {
  const { app, parts } = readRelease(after);
  const part = parts.get("pico") as SignedParts;
  const content =
    "image" in part.content ? { ...part.content, image: flipped(part.content.image, 9) } : part.content;
  const damaged = writeBuilds([{ app, parts: new Map([["pico", { ...part, content }]]) }], KEY);
  await expect(prepare({ file: damaged, board: "pico" })).rejects.toMatchObject({ code: "RELEASE_DIFFERS" });

  const old = readRelease(stored("release-0.2.0"));
  expect(await prepare({ file: resignRelease(old, KEY, 9), board: "pico" })).toMatchObject({ sequence: 9 });
  const builds = [{ ...old, app: { ...old.app, arenaBytes: old.app.arenaBytes + 8 } }];
  const file = resignRelease({ ...old, builds }, KEY, 9);
  await expect(prepare({ file, board: "pico" })).rejects.toMatchObject({ code: "RELEASE_DIFFERS" });
});

test("a release of 0.7.0 has no analysis, and is still compared with a new one", async () => {
  expect(await changes({ before: stored("release-0.2.0"), after })).toContain("now sends metric share");
});

test("the command compares what two releases carry, and looks closer only at an outline or an earlier release", async () => {
  const { app, parts } = readRelease(before);
  const analysis = Buffer.from(JSON.stringify(await analyse(app, { steps: 50, inexactSteps: 50 })));
  const folder = folderWith({});
  const compare = async (older: Uint8Array): Promise<{ text: string; isAnalysed: boolean }> => {
    const files = { app: join(folder, "old.wasm"), newer: join(folder, "new.wasm") };
    writeFileSync(files.app, older);
    writeFileSync(files.newer, after);
    using write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    vi.mocked(decode).mockClear();
    await inspectCommand(files, {});
    return {
      text: write.mock.calls.map(([text]) => text).join(""),
      isAnalysed: vi.mocked(decode).mock.calls.length > 0,
    };
  };
  const { text, isAnalysed } = await compare(before);
  expect([text, isAnalysed]).toEqual([expect.stringContaining("now sends metric share"), false]);
  for (const carried of [analysis, undefined])
    expect(await compare(writeBuilds([{ app, parts, analysis: carried }], KEY))).toEqual({
      text,
      isAnalysed: true,
    });
});

test("an analysis that runs out of steps says so, and invents no change", async () => {
  const { app, parts } = readRelease(before);
  const outline = await analyse(app, { steps: 50, inexactSteps: 50 });
  const outlined = [expect.stringContaining("compared only in outline")];
  expect(changesBetween(await analyse(app), outline)).toEqual(outlined);
  expect(changesBetween(outline, outline)).toEqual(outlined);
  expect(await analyse(app, { longSetupSteps: 5, steps: 1e6, inexactSteps: 1e6 })).toEqual(outline);
  expect(changesBetween(outline, await analyse(readRelease(after).app))).toContain("now runs every 100 ms");

  const analysis = Buffer.from(
    JSON.stringify(await analyse(app, { setupSteps: 5, steps: 5, inexactSteps: 5 })),
  );
  const file = writeBuilds([{ app, parts, analysis }], KEY);
  expect(await changes({ before: file, after })).toEqual([expect.stringContaining("too large to compare")]);
  expect((await inspect(file)).doubts.join()).toContain("too large to analyse");
});
