// @needs mosquitto
/**
 * Data folders of released versions open whole. test/fixtures/released holds them, and beside each what must
 * be found in it.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectAsync } from "mqtt";
import { extract } from "tar";
import { afterAll, beforeAll, expect, test } from "vitest";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { runGateway } from "../../../host/server/run-gateway.ts";
import { startMosquitto } from "../../support/mqtt/brokers.ts";
import { ended, MAIN, ROOT, run } from "../../support/processes.ts";
import { until } from "../../support/until.ts";

const RELEASED = join(ROOT, "test/fixtures/released");
let folder = "";
let node: ChildProcess | undefined;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "tardigrade-released-"));
});
afterAll(() => {
  node?.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

const expectedOf = (name: string) =>
  JSON.parse(readFileSync(join(RELEASED, `${name}.json`), "utf8")).mustBeFound;

test("a gateway's, of 0.1.0: log, devices, shadows, history, alerts, users, and what is to be forwarded", async () => {
  const must = expectedOf("gateway-0.1.0");
  await extract({ file: join(RELEASED, "gateway-0.1.0.tar.gz"), cwd: folder });
  const cloud = await startMosquitto();
  const client = await connectAsync(`mqtt://127.0.0.1:${cloud.port}`);
  const arrived: string[] = [];
  client.on("message", (_, payload) => {
    const { device, seq } = JSON.parse(payload.toString()) as { device: string; seq: number };
    arrived.push(`${device} ${seq}`);
  });
  await client.subscribeAsync("tardi/+/+/telemetry", { qos: 2 });
  const text = readFileSync(join(folder, "tardigrade.yaml"), "utf8")
    .replace("./data", join(folder, "data"))
    .replace("21480", "0")
    .replace("21481", "0")
    .replace("21482", String(cloud.port));
  const { gateway, httpPort, close } = await runGateway(
    loadConfig(`${text}log: { level: error }\n`, "x.yaml"),
  );
  const { log, totals } = gateway.info();
  expect(totals).toMatchObject({ messages: must.log.sequencedMessages, readings: must.log.readings });
  expect(log.tornBytes).toBe(0);
  for (const [id, device] of Object.entries(must.devices))
    expect(gateway.device(id)).toMatchObject(device as object);
  for (const [id, shadow] of Object.entries(must.shadows))
    expect(gateway.shadow(id)).toMatchObject(shadow as object);
  const authorization = `Bearer ${must.access.tokens.prometheus.token}`;
  const answer = await fetch(`http://127.0.0.1:${httpPort}${must.history.query}`, {
    headers: { authorization },
  });
  const { points } = (await answer.json()) as { points: { timeMs: number; value: number }[] };
  expect([points.length, points[0], points.at(-1)]).toEqual([
    must.history.points,
    must.history.first,
    must.history.last,
  ]);
  expect(points.reduce((sum, { value }) => sum + value, 0)).toBe(must.history.sumOfValues);
  expect(gateway.alerts().some(({ code }) => code === "FORWARD_BLOCKED")).toBe(true);
  await until("what is to be forwarded", () => arrived.length >= 140);
  expect(new Set(arrived).size).toBe(140);
  expect(arrived.length).toBe(140);
  await close();
  await client.endAsync();
  await cloud.close();
});

test("a cluster node's, of 0.1.0: its keys, their versions, and nothing that was deleted", async () => {
  await extract({ file: join(RELEASED, "cluster-node-0.1.0.tar.gz"), cwd: folder });
  const [peer, port] = [await freePort(), await freePort()];
  const address = `1=127.0.0.1:${peer}/127.0.0.1:${port}`;
  const where = ["--node", address, "--data", join(folder, "1"), "--cluster", "released"];
  node = spawn(process.execPath, [MAIN, "cluster", "run", "--id", "1", ...where], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  let said = "";
  node.stderr?.on("data", (chunk) => {
    said += chunk;
  });
  await until("the node serves", () => said.includes("clients at"));
  const get = (key: string) =>
    run(process.execPath, [MAIN, "cluster", "get", key, "--endpoint", `127.0.0.1:${port}`]);
  expect((await get("key/003")).stdout.trim()).toBe("second 3");
  expect((await get("key/004")).stdout.trim()).toBe("value 4");
  expect((await get("key/012")).code).toBe(1);
  const end = ended(node);
  node.kill("SIGTERM");
  await end;
  expect(node.exitCode).toBe(0);
});
