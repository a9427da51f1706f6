/** The state database on a real disk. test/host/cli/state-setup.test.ts has the faults that need mocks. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { DATABASE } from "../../../host/server/data/checked-lmdb.ts";
import { guardReading, openState } from "../../../host/server/data/state-database.ts";
import { scratchFolder } from "../../support/command-line.ts";

const data = scratchFolder();
const state = join(data, "state");

async function openAndClose(): Promise<string | undefined> {
  const { setAside, close } = await openState(data, { clock: systemClock(), logger: silentLogger });
  await close();
  return setAside;
}

test("a damaged database is set aside unchanged, and the next start uses the new one", async () => {
  await openAndClose();
  const damaged = "not a database".repeat(2000);
  writeFileSync(join(state, DATABASE), damaged);
  expect(readFileSync(join((await openAndClose()) ?? "", DATABASE), "utf8")).toBe(damaged);
  expect(await openAndClose()).toBeUndefined();
});

test("a reader beside the gateway notices when its table of readers is gone", async () => {
  await openAndClose();
  const check = guardReading(state);
  check();
  rmSync(join(state, "lock.mdb"));
  expect(check).toThrow("The gateway restarted in the meantime");
});
