// @module-tag own-process
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { keepPrivate } from "../../../host/server/data/private-files.ts";

const refused = vi.hoisted(() => [] as string[]);
vi.mock("node:fs", async (load) => ({
  ...(await load<typeof import("node:fs")>()),
  chmodSync: (path: string) => {
    refused.push(path);
    throw Object.assign(new Error("EPERM"), { code: "EPERM" });
  },
}));

test("a data folder on a file system without modes opens", () => {
  const data = mkdtempSync(join(tmpdir(), "tardigrade-modes-"));
  mkdirSync(join(data, "log"));
  writeFileSync(join(data, "log/lock"), "");
  keepPrivate(data);
  expect(refused).toEqual([join(data, "log/lock")]);
  rmSync(data, { recursive: true });
});
