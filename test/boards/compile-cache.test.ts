// @module-tag slow
/** The compile cache returns only what the same toolchain has made from the same files. */
import { appendFileSync, cpSync, globSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { compile } from "../../boards/toolchain/assemblyscript/compile.ts";
import { fromCache } from "../../boards/toolchain/cache/compile-cache.ts";
import { toolchainFiles } from "../../boards/toolchain/cache/own-digest.ts";
import { scratchFolder } from "../support/command-line.ts";
import { ROOT, run } from "../support/processes.ts";

const root = scratchFolder();
const cache = join(root, "cache");
beforeEach(() => void vi.stubEnv("TARDIGRADE_CACHE", cache));
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(cache, { recursive: true, force: true });
});

test("the digest covers every module that the toolchain imports", async () => {
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: ["boards/toolchain/**/*.ts"],
    outdir: root,
    write: false,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    packages: "external",
    metafile: true,
  });
  const imported = Object.keys(metafile.inputs);
  const covered = new Set(toolchainFiles());
  expect(imported.length).toBeGreaterThan(100);
  expect(imported.filter((path) => !covered.has(path))).toEqual([]);
});

test("a change of the toolchain's code or of its dependencies makes it compile again", async () => {
  const copy = join(root, "checkout");
  for (const path of toolchainFiles()) cpSync(join(ROOT, path), join(copy, path));
  writeFileSync(
    join(copy, "build.js"),
    `import { fromCache } from "./boards/toolchain/cache/compile-cache.ts";
    console.log(await fromCache({ key: [], root: ".", names: [], isKept: () => true, encode: () => new Map(),
      make: async () => "compiled", decode: () => "cached" }));`,
  );
  const outcome = async () => (await run(process.execPath, ["build.js"], { cwd: copy })).stdout.trim();
  expect([await outcome(), await outcome()]).toEqual(["compiled", "cached"]);
  for (const path of [
    "boards/toolchain/assemblyscript/word-loads.ts",
    "boards/definitions/pico.json",
    "package.json",
  ]) {
    appendFileSync(join(copy, path), "\n");
    expect(await outcome(), path).toBe("compiled");
  }
});

test("a file that is saved during a build is compiled again", async () => {
  let saved = "old";
  const built = () =>
    fromCache({
      key: [],
      root,
      names: ["out"],
      read: () => saved,
      make: async (read) => {
        const text = read(join(root, "app.ts")) ?? "";
        saved = "new";
        return text;
      },
      encode: (text) => new Map([["out", text]]),
      decode: ([bytes]) => new TextDecoder().decode(bytes),
      isKept: () => true,
    });
  expect([await built(), await built()]).toEqual(["old", "new"]);
});

test("a draft has an entry of its own, unless its files are watched", async () => {
  const entry = join(root, "entry.ts");
  const virtual = new Map([[entry, "export function one(): i32 { return 1; }"]]);
  const entriesAfter = async (options: object) => {
    await compile({ entry, root, virtual, flags: ["--runtime", "stub"], ...options });
    return globSync("*/out.wasm", { cwd: cache }).length;
  };
  expect(await entriesAfter({ isDraft: true, beforeRead: () => {} })).toBe(0);
  expect(await entriesAfter({ isDraft: true })).toBe(1);
  expect(await entriesAfter({})).toBe(2);
});
