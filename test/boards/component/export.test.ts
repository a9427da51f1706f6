/** What `tardi build --sdk` writes into the user's folder, and what it leaves alone. */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { firmwareFile, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-export-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}
const build = (...args: string[]) =>
  promisify(execFile)(process.execPath, ["host/cli/main.ts", "build", ...args]);
const APP = "test/fixtures/apps/conform/app.ts";

test("the command writes a component, and names what is wrong with its options", async () => {
  const out = scratch();
  const { stdout } = await build(APP, "--sdk", "cmake", "--out", out, "--json");
  expect(JSON.parse(stdout)).toMatchObject({ sdk: "cmake", name: "conform", version: "1.2.3" });
  expect(readFileSync(join(out, "include/tardigrade.h"), "utf8")).toContain(
    '#define TARDI_APP_NAME "conform"',
  );
  await expect(build(APP, "--mqtt")).rejects.toThrow("--mqtt needs --sdk");
  await expect(build(APP, "--sdk", "cmake")).rejects.toThrow("--sdk needs a folder");
  await expect(build(APP, "--sdk", "arduino", "--out", out)).rejects.toThrow("The SDKs are: cmake");
  await expect(build("core", "--out", out)).rejects.toThrow("The library for C needs an SDK");
});

test("a file of the user's is never overwritten, and nothing is written beside it", async () => {
  const out = scratch();
  writeFileSync(join(out, "CMakeLists.txt"), "project(mine)\n");
  const files = new Map([
    ["src/a.c", ""],
    ["CMakeLists.txt", ""],
  ]);
  await expect(writeComponent(out, files)).rejects.toThrow("CMakeLists.txt was not written by tardi");
  expect(readFileSync(join(out, "CMakeLists.txt"), "utf8")).toBe("project(mine)\n");
  expect(existsSync(join(out, "src"))).toBe(false);
});

test("a second export removes its own stale sources, and leaves unchanged files untouched", async () => {
  const out = scratch();
  const kept = ["src/kept.c", "int kept;"] as const;
  await writeComponent(out, new Map([kept, ["src/stale.c", ""]]));
  writeFileSync(join(out, "src/mine.c"), "");
  utimesSync(join(out, "src/kept.c"), 1, 1);
  await writeComponent(out, new Map([kept]));
  expect(["stale.c", "mine.c"].map((name) => existsSync(join(out, "src", name)))).toEqual([false, true]);
  expect(statSync(join(out, "src/kept.c")).mtimeMs).toBe(1000);
});

test.for(["component/tardigrade.h", "library/tardigrade-core.h"])(
  "the statuses in %s are the error codes that they name",
  (header) => {
    const statuses = [...firmwareFile(header).matchAll(/^#define TARDI_\w+ \(-(\d+)\) +\/\* ([A-Z_]+)/gm)];
    expect(statuses.length).toBeGreaterThan(8);
    for (const [line, number, code] of statuses)
      expect(Number(number), line).toBe(ERRORS[code as ErrorCode].number);
  },
);
