// @module-tag slow
/**
 * What `tardi boards check` says before there is a board, and apps that go by their names. The checks
 * themselves: test/firmware/native.
 */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { appPath } from "../../../host/develop/app-path.ts";

const ROOT = join(import.meta.dirname, "../../..");

test("without a port it shows the wiring, what is plugged in, and how to go on", async () => {
  const { stdout, stderr } = await promisify(execFile)(
    process.execPath,
    ["host/cli/main.ts", "boards", "check"],
    { cwd: ROOT },
  );
  expect(stderr).toMatch(/19 GP14 ─.*─ GP17 22/);
  expect(stderr).toContain("tardi flash check --board pico");
  expect(stdout).toMatch(/^port |^No serial port/);
});

test("the package's own apps are flashed by name, others by path", () => {
  expect(appPath("check")).toBe(join(ROOT, "firmware/apps/check/app.ts"));
  expect(existsSync(appPath("check"))).toBe(true);
  expect(appPath("mine/app.ts")).toBe("mine/app.ts");
  expect(appPath("unknown")).toBe("unknown");
});
