// @needs gcc
/** A disk whose syncs take long holds up what waits for it, and nothing else: the event loop goes on. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ROOT, run } from "../support/processes.ts";

let folder = "";
let slow = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-slow-"));
  slow = join(folder, "slow.so");
  execFileSync("gcc", ["-shared", "-fPIC", "-o", slow, join(ROOT, "test/support/slow-sync.c"), "-ldl"]);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Commits five times, and counts how often a timer of 5 ms came meanwhile. */
const SCRIPT = `
const { openLmdbState } = await import(${JSON.stringify(join(ROOT, "host/store/lmdb-state.ts"))});
const store = await openLmdbState({ path: process.argv[1] });
let ticks = 0;
setInterval(() => { ticks += 1; }, 5).unref();
const during = [];
for (let at = 0; at < 5; at += 1) {
  const before = ticks;
  const from = performance.now();
  await store.transaction((t) => t.put("k" + at, new Uint8Array(100)));
  if (performance.now() - from > 150) during.push(ticks - before);
}
await store.close();
console.log(JSON.stringify(during));
process.exit(0);
`;

test("while the state is committed, timers go on", async () => {
  const env = ["env", `LD_PRELOAD=${slow}`, "SYNC_MS=200"];
  const ran = await run(env[0] as string, [
    ...env.slice(1),
    process.execPath,
    "--input-type=module",
    "-e",
    SCRIPT,
    join(folder, "state"),
  ]);
  const during = JSON.parse(ran.stdout) as number[];
  expect(during.length).toBeGreaterThan(2);
  // Forty would be due.
  for (const ticks of during) expect(ticks).toBeGreaterThan(5);
});
