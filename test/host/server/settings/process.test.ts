// @module-tag hunt
// @module-tag release
/** `tardi config` beside a gateway that runs. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePort } from "../../../../host/io/free-ports.ts";
import { connectDevice } from "../../../support/mqtt/mqtt-device.ts";
import { ended, MAIN, run } from "../../../support/processes.ts";
import { until } from "../../../support/until.ts";

/** Loaded before the gateway: SIGUSR2 is a bug that ends the process. */
const BUG = `process.on("SIGUSR2", () => setTimeout(() => { throw new Error("a bug"); }));`;

test("a taken port and a crash are taken back by themselves, and the gateway serves as before", async () => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-settings-"));
  const [mqtt, http] = [await freePort(), await freePort()];
  writeFileSync(join(folder, "tardigrade.yaml"), `mqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\n`);
  const other = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => other.once("listening", resolve));
  const { port } = other.address() as { port: number };
  const ask = async (path: string, body?: unknown): Promise<unknown> => {
    const headers = { "content-type": "application/json" };
    const patch = body === undefined ? {} : { method: "PATCH", headers, body: JSON.stringify(body) };
    return (await fetch(`http://127.0.0.1:${http}/api/${path}`, patch)).json();
  };
  const preload = join(folder, "bug.mjs");
  writeFileSync(preload, BUG);
  const args = ["--import", preload, MAIN, "gateway", "run", "--announce"];
  const gateway = spawn(process.execPath, args, { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
  /** Times that it has said so. */
  let ready = 0;
  gateway.stdout.on("data", (chunk: Buffer) => {
    ready += chunk.toString().split('"ready"').length - 1;
  });
  try {
    await until("the gateway serves", () => ready === 1);
    const set = [MAIN, "config", "set", "mqtt.port", String(port)];
    expect(await run(process.execPath, set, { cwd: folder })).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(
        `CONFIG_TAKEN_BACK Version 1 was rolled back: PORT_IN_USE Port ${port}`,
      ),
    });
    // The command ends when the version is taken back, which is before the gateway listens again.
    await until("it serves as before", () => ready === 2);
    const device = await connectDevice({ port: mqtt, site: "home", id: "a" });
    await device.close();
    expect(await ask("alerts")).toMatchObject({ alerts: [{ code: "CONFIG_TAKEN_BACK" }] });

    await ask("config", { set: { "http.requestsPerSecond": 50 } });
    await until("it serves with the next version", () => ready === 3);
    gateway.kill("SIGUSR2");
    await until("the same process serves again", () => ready === 4);
    expect(await ask("config/versions")).toMatchObject({
      version: 0,
      versions: [{ state: "taken back", reason: { message: "a bug" } }, { state: "taken back" }],
    });
    const history = await run(process.execPath, [MAIN, "config", "history"], { cwd: folder });
    expect(history.stdout).toMatch(/ rolled back +mqtt\.port/);
  } finally {
    gateway.kill("SIGTERM");
    await ended(gateway);
    other.close();
    rmSync(folder, { recursive: true, force: true });
  }
});
