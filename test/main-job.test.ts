// @module-tag main-job
/**
 * The main job as a user runs it, with real processes, sockets and a disk. host/cli/start.test.ts adds the
 * emulated boards.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePort } from "../host/io/free-ports.ts";
import { dialogue, scratchFolder } from "./support/command-line.ts";
import { MAIN, run } from "./support/processes.ts";

const folder = scratchFolder();
const data = join(folder, "kept");

test("ten boards lose and repeat nothing while the gateway is killed every four seconds", async () => {
  const boards = ["--pico", "0", "--no-uno", "--no-weather", "--no-group", "--no-crash"];
  const ports = ["--port", `${await freePort()}`, "--http-port", `${await freePort()}`];
  const args = ["start", "--for", "10", "--kill-gateway", "4", "--json", "--data", data, ...boards, ...ports];
  const ran = await run(process.execPath, [MAIN, ...args], { cwd: folder });
  expect(ran.code, ran.stderr).toBe(0);
  const { telemetry, gateway } = JSON.parse(ran.stdout);
  // A busy machine has time for fewer restarts.
  expect(gateway.restarts).toBeGreaterThanOrEqual(1);
  expect(telemetry.produced).toBeGreaterThan(0);
  expect(telemetry).toMatchObject({ lost: 0, duplicated: 0, droppedByDevice: 0 });
  expect([telemetry.stored, telemetry.forwarded]).toEqual([telemetry.produced, telemetry.produced]);
});

test("that gateway's data can be backed up and restored, and a damaged backup is refused", async () => {
  const { prints, fails } = dialogue();
  const backup = join(folder, "backup.tgz");
  await prints(`backup ${backup} --data ${join(data, "gateway")} --json`, /"files": ?\d+/);
  const restored = join(folder, "restored");
  await prints(`restore ${backup} --data ${restored}`, restored);
  expect(readdirSync(join(restored, "log"))).not.toEqual([]);
  await fails(`restore ${backup} --data ${restored}`, "is not empty");
  const whole = readFileSync(backup);
  // A flipped bit in a run of zeros may unpack to the same bytes, so this one is in the stream's checksum.
  const flipped = Buffer.from(whole);
  flipped.writeUInt8(whole.readUInt8(whole.length - 6) ^ 1, whole.length - 6);
  for (const damaged of [flipped, whole.subarray(0, whole.length >> 1), Buffer.from("no archive")]) {
    writeFileSync(backup, damaged);
    await fails(`restore ${backup} --data ${join(folder, "other")}`, "BACKUP_INVALID");
  }
  expect(existsSync(join(folder, "other"))).toBe(false);
});
