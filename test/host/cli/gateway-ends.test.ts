// @module-tag slow
/**
 * A gateway that cannot go on leaves, with a code that a supervisor understands, whoever is still connected.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freePort } from "../../../host/io/free-ports.ts";
import { connectDevice } from "../../support/mqtt/mqtt-device.ts";
import { MAIN, run } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-test-"));
});
const children: ChildProcess[] = [];
afterAll(() => {
  for (const child of children) child.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

/** Loaded before the gateway: from SIGUSR2 on each sync fails as on a disk that is dying. */
const DYING_DISK = `
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
const sync = fs.fdatasync;
let isDying = false;
process.on("SIGUSR2", () => { isDying = true; });
fs.fdatasync = (descriptor, done) =>
  isDying ? setImmediate(done, Object.assign(new Error("EIO"), { code: "EIO" })) : sync(descriptor, done);
syncBuiltinESMExports();
`;

async function configured(): Promise<{ file: string; port: number; httpPort: number }> {
  const [port, httpPort] = [await freePort(), await freePort()];
  const file = join(folder, `${port}.yaml`);
  const data = join(folder, `data-${port}`);
  writeFileSync(file, `data: ${data}\nmqtt: { port: ${port} }\nhttp: { port: ${httpPort} }\n`);
  return { file, port, httpPort };
}

/** A gateway that is up, and what it has said. */
async function begun(file: string, options: readonly string[] = []) {
  const args = [...options, MAIN, "gateway", "run", "--config", file];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  children.push(child);
  let text = "";
  const hear = (chunk: Buffer) => {
    text += chunk;
  };
  child.stdout.on("data", hear);
  child.stderr.on("data", hear);
  await until("the gateway is up", () => text.includes("HTTP http"));
  return { child, said: () => text };
}

test("a failed sync ends the process with 1, with a device and a page connected", async () => {
  const preload = join(folder, "dying-disk.mjs");
  writeFileSync(preload, DYING_DISK);
  const { file, port, httpPort } = await configured();
  const { child, said } = await begun(file, ["--import", preload]);
  const page = fetch(`http://127.0.0.1:${httpPort}/api/events`);
  const device = await connectDevice({ port, site: "home", id: "a" });
  await until("the device's session is open", () => device.model.open);
  child.kill("SIGUSR2");
  device.model.telemetry([1]);
  await until("the process has ended", () => child.exitCode !== null || child.signalCode !== null);
  expect([child.exitCode, said().includes("The gateway is stopping: Syncing")]).toEqual([1, true]);
  await page.then((answer) => answer.body?.cancel()).catch(() => undefined);
  await device.close();
});

test("what it cannot start with ends it with 1 and is named", async () => {
  const taken = await configured();
  const gateway = (file: string) => run(process.execPath, [MAIN, "gateway", "run", "--config", file]);
  const { child: first } = await begun(taken.file);
  const { file } = await configured();
  writeFileSync(file, `data: ${folder}/other\nmqtt: { port: 0 }\nhttp: { port: ${taken.httpPort} }\n`);
  expect(await gateway(file)).toMatchObject({ code: 1, stderr: expect.stringContaining("PORT_IN_USE") });
  const tls = "tls: { cert: none.pem, key: none.pem }";
  writeFileSync(file, `data: ${folder}/tls\nmqtt: { port: 0, ${tls} }\nhttp: { port: 0 }\n`);
  expect(await gateway(file)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("none.pem"),
  });
  first.kill("SIGTERM");
  await until("the first gateway has ended", () => first.exitCode !== null);
  expect(first.exitCode).toBe(0);
});
