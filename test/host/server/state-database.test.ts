// @module-tag slow
// @module-tag own-process
/** The state database on a real disk. test/host/cli/state-setup.test.ts has the faults that need mocks. */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "../../../host/io/clock.ts";
import { silentLogger } from "../../../host/observe/logger.ts";
import { isStateWhole } from "../../../host/server/data/checked-lmdb.ts";
import { guardReading, openState } from "../../../host/server/data/state-database.ts";
import { DATABASE } from "../../../host/store/lmdb-state.ts";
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

test.each([
  { startSeconds: 60, checkSeconds: 60, isWhole: true },
  { startSeconds: 1, checkSeconds: 60, isWhole: false },
])("a slow machine is not taken for damage, but a check that hangs is: %o", async (row) => {
  await openAndClose();
  const [preload, gate] = [join(data, "slow.cjs"), join(data, "gate")];
  // The checking process stops before and after it says that it has started, until its gate is removed.
  writeFileSync(
    preload,
    `const fs = require("node:fs"), gate = ${JSON.stringify(gate)}, send = process.send.bind(process);
    const wait = () => {
      fs.writeFileSync(gate, "");
      while (fs.existsSync(gate)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    };
    wait();
    process.send = (message, sent) => send(message, () => sent(message === "started" ? wait() : undefined));`,
  );
  vi.stubEnv("NODE_OPTIONS", `--require ${JSON.stringify(preload)}`);
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers().unstubAllEnvs());
  const verdict = isStateWhole(state, "start");
  for (const [timers, seconds] of [row.startSeconds, row.checkSeconds].entries()) {
    while (!existsSync(gate) || vi.getTimerCount() < timers) await sleep(5);
    vi.advanceTimersByTime(seconds * 1000);
    rmSync(gate);
  }
  expect(await verdict).toBe(row.isWhole);
});

test("a check whose process hangs in its exit has still passed", async () => {
  await openAndClose();
  const preload = join(scratchFolder(), "hang.cjs");
  writeFileSync(
    preload,
    "process.exit = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);",
  );
  vi.stubEnv("NODE_OPTIONS", `--require ${JSON.stringify(preload)}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await isStateWhole(state, "read")).toBe(true);
});

test("a program that runs from `node -e` starts the check, and not itself again", async () => {
  await openAndClose();
  const module = new URL("../../../host/server/data/checked-lmdb.ts", import.meta.url);
  const program = `if (process.send) process.exit(1);
    import(${JSON.stringify(module)})
      .then(({ isStateWhole }) => isStateWhole(${JSON.stringify(state)}, "read"))
      .then(console.log);`;
  expect(execFileSync(process.execPath, ["-e", program], { encoding: "utf8" })).toBe("true\n");
});
