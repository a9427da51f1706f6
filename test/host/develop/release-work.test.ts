// @module-tag slow
// @module-tag own-process
/** How often a release makes machine code, and in which thread. */
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { PROCESSOR_NAMES } from "../../../boards/toolchain/back-end/processor-names.ts";
import { compileRelocatable } from "../../../boards/toolchain/back-end/relocatable/compile.ts";
import { compileThumb } from "../../../boards/toolchain/back-end/thumb/compile.ts";
import { isLargeSlot } from "../../../boards/toolchain/back-end/thumb/trap-word.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { newKeyPem, signingKey } from "../../../boards/toolchain/release/keys.ts";
import { makeRelease } from "../../../boards/toolchain/release/make.ts";
import { makeReleaseOnCores } from "../../../host/develop/release/image-threads.ts";
import { buildRelease } from "../../../host/develop/release/release-file.ts";
import { folderWith } from "../../support/folder-with.ts";

vi.mock("../../../boards/toolchain/build.ts", { spy: true });
vi.mock("../../../boards/toolchain/back-end/thumb/compile.ts", { spy: true });
vi.mock("../../../boards/toolchain/back-end/relocatable/compile.ts", { spy: true });

const FILES = {
  "app.ts": `import { every, line } from "tardigrade/firmware";
    export function setup(): void { every(1000, () => { line("tick").info(); }); }`,
  "app.json": '{ "name": "tick", "version": "1.0.0", "language": "assemblyscript", "capabilities": ["log"] }',
  "release.key": newKeyPem(),
};

test("a release makes a Pico's image once, and another thread gives the same bytes for the processors", async () => {
  const folder = folderWith(FILES);
  const path = join(folder, "app.ts");
  vi.stubEnv("TARDIGRADE_CACHE", join(folder, "cache"));
  onTestFinished(() => void vi.unstubAllEnvs());
  const { file } = await buildRelease(path, {
    key: join(folder, "release.key"),
    board: ["pico"],
    settle: 1,
    trial: 2,
  });
  expect(readRelease(file).analysis).toBeDefined();
  // The analysis takes its bounds of stack and cycles from code for the large layout, which every app fits.
  const slots = vi
    .mocked(compileThumb)
    .mock.calls.map(([{ bytesMax }]) => (isLargeSlot(bytesMax) ? "large" : "classic"));
  expect(slots).toEqual(["classic", "large"]);

  const app = await buildApp({ path, board: "virtual" });
  const options = { key: signingKey(FILES["release.key"]), sequence: 1, boards: PROCESSOR_NAMES };
  const alone = await makeRelease(app, options);
  vi.mocked(compileRelocatable).mockClear();
  expect(await makeReleaseOnCores([app], options, () => 1)).toEqual(alone);
  expect(compileRelocatable).toHaveBeenCalledTimes(3);
});

test("once one image of the usual form exceeds the slot, no other image of that form is made", async () => {
  const folder = folderWith({ ...FILES, "long.ts": FILES["app.ts"].replace("tick", "tick ".repeat(2000)) });
  const path = join(folder, "app.ts");
  // The two apps stand for the two forms, because an app in TypeScript takes much longer to build.
  const usual = await buildApp({ path: join(folder, "long.ts"), board: "virtual" });
  const smallest = await buildApp({ path, board: "virtual" });
  const releaseFor = (slotBytes: number): ReturnType<typeof buildRelease> => {
    vi.mocked(buildApp).mockImplementation(async ({ isSmallest }) => (isSmallest ? smallest : usual));
    vi.mocked(compileRelocatable).mockClear();
    const board = ["cortex-m3", "rv32imc"];
    return buildRelease(path, { key: join(folder, "release.key"), board, slotBytes, settle: 1, trial: 2 });
  };
  onTestFinished(() => void vi.mocked(buildApp).mockReset());
  const forms = (): string[] =>
    vi
      .mocked(compileRelocatable)
      .mock.calls.map(([, { wasm }]) => (wasm === usual.wasm ? "usual" : "smallest"));

  expect((await releaseFor(8192)).warnings).toEqual([
    expect.stringContaining("8192 bytes on rv32imc, and perhaps"),
  ]);
  expect(forms()).toEqual(["usual", "smallest", "smallest"]);
  expect((await releaseFor(32_768)).warnings).toEqual([]);
  expect(forms()).toEqual(["usual", "usual"]);
  await expect(releaseFor(64)).rejects.toThrow("Even in its smallest form");
});
