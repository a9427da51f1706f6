// @module-tag own-process
/**
 * A network file system whose server keeps no locks refuses each one (ENOLCK), for which SQLite says the same
 * as for one that is held.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { takeLock } from "../../../host/io/machine/lock-file.ts";

vi.mock("node:sqlite", () => ({
  DatabaseSync: class {
    exec(): void {
      throw Object.assign(new Error("database is locked"), { errcode: 5 });
    }
    close(): void {}
  },
}));

test("where nothing can be locked the lock's file alone decides", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardi-lock-"));
  const lock = await takeLock(join(folder, "lock"));
  await expect(takeLock(join(folder, "lock"))).rejects.toMatchObject({ code: "LOG_LOCKED" });
  await lock.release();
  expect(readdirSync(folder)).toEqual([]);
  rmSync(folder, { recursive: true });
});
