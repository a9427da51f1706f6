// @module-tag slow
/**
 * A board that stands still while a command is asked: over HTTP, with a process that is stopped as a whole.
 */
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { type RunningGateway, runGateway } from "../../../host/server/run-gateway.ts";
import { writeImage } from "../../../host/simulation/tools/firmware/image-folder.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { ask } from "../../support/gateway/api-rig.ts";
import { ended, running } from "../../support/processes.ts";

const folder = mkdtempSync(join(tmpdir(), "tardigrade-stopped-"));
let gateway: RunningGateway | undefined;
let board: ChildProcess | undefined;
afterAll(async () => {
  board?.kill("SIGKILL");
  if (board !== undefined) await ended(board);
  await gateway?.close();
  rmSync(folder, { recursive: true, force: true });
});

test("the pump stays off when the time is up, and runs once when it is asked again", async () => {
  const image = join(folder, "image");
  await writeImage(image, await builtApp("test/fixtures/apps/conform/app.ts"));
  const port = await freePort();
  const data = `data: ${join(folder, "data")}\nlog: { level: error }\n`;
  gateway = await runGateway(loadConfig(`${data}mqtt: { port: ${port} }\nhttp: { port: 0 }\n`, "x.yaml"));
  const { httpPort } = gateway;
  const url = `mqtt://127.0.0.1:${port}`;
  board = await running(["boards", "run", "--image", image, "--url", url], /"connected":1/, folder);
  const command = async (body: object, key?: string) => {
    const headers: Record<string, string> = key === undefined ? {} : { "idempotency-key": key };
    const path = "/api/devices/board-01/commands";
    const { status, json } = await ask(httpPort, path, {
      method: "POST",
      body: { timeoutMs: 30_000, ...body },
      headers,
    });
    return { status, ...json };
  };
  const pump = { name: "pin", args: { level: 1 } };
  const count = { name: "runs" };

  board.kill("SIGSTOP");
  // Only the commands that must expire get a short timeout.
  const expiring = (body: object, key?: string) => command({ ...body, timeoutMs: 500 }, key);
  const late = await Promise.all([expiring(pump, "pump"), expiring(count, "count"), expiring(count)]);
  board.kill("SIGCONT");
  expect(late.map(({ status, error }) => [status, error.code])).toEqual(
    late.map(() => [504, "COMMAND_TIMEOUT"]),
  );
  // Behind the others in its socket. Bits: what was asked of the outputs, and what the pins do.
  expect(await command({ name: "outputs" })).toMatchObject({ status: 200, result: 0 });
  for (let time = 0; time < 2; time += 1) {
    expect(await command(pump, "pump")).toMatchObject({ status: 200, state: "acked" });
    expect(await command(count, "count")).toMatchObject({ status: 200, result: 1 });
  }
  expect(await command({ name: "outputs" })).toMatchObject({ result: 0b001_001 });
  expect(await command(count)).toMatchObject({ result: 2 });
  expect(await command(count, "pump")).toMatchObject({
    status: 422,
    error: { code: "IDEMPOTENCY_KEY_REUSED" },
  });
});
