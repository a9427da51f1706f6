// @module-tag hunt
// @module-tag release
/**
 * Three real processes with their own brokers and Raft. The one that runs an automation is killed in its
 * wait.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startJoinedSite } from "../../../../../bench/site/joined-site.ts";
import type { GatewayProcess } from "../../../../../bench/support/gateway-process.ts";
import { systemClock } from "../../../../../host/io/clock.ts";
import { untilAllVote } from "../../../../../host/simulation/workloads/demo/joined-nodes.ts";
import { connectPlug, FAMILIES, FLOOR, PLUG } from "../../../../support/automations/plug.ts";
import { MAIN } from "../../../../support/processes.ts";

const WAIT = { timeout: 90_000, interval: 250 };
const get = async ({ httpPort }: GatewayProcess, path: string) =>
  (await fetch(`http://127.0.0.1:${httpPort}${path}`)).text();

test("a pump is switched on and off once, although the node dies in between", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "tardigrade-failover-")), (path) =>
    rmSync(path, { recursive: true }),
  );
  const steps = [
    { device: PLUG, set: { power: true } },
    { waitSeconds: 15 },
    { device: PLUG, set: { power: false } },
  ];
  const automations = [
    { name: "pump", device: FLOOR, when: "water_leak", steps },
    // Only the coordinator counts a run in its metrics, which shows the test whom to kill.
    { name: "probe", device: FLOOR, when: "!water_leak", steps: [{ publish: "probe" }] },
  ];
  const nodes = await startJoinedSite(
    { cli: MAIN, folder, config: [FAMILIES, `automations: ${JSON.stringify(automations)}`] },
    stack,
  );
  const first = nodes[0] as GatewayProcess;
  await untilAllVote(first.data, systemClock());
  await expect.poll(() => get(first, "/api/automations"), WAIT).toContain('"isArmed":true');
  await (await connectPlug(first.port, "OFF"))[Symbol.asyncDispose]();
  const coordinator = async () =>
    (await Promise.all(nodes.map((node) => get(node, "/metrics")))).findIndex((text) =>
      /automation_runs_total\{.*done.* 1/.test(text),
    );
  await expect.poll(coordinator, WAIT).not.toBe(-1);
  const at = await coordinator();
  const survivor = nodes[(at + 1) % nodes.length] as GatewayProcess;
  const plug = stack.use(await connectPlug(survivor.port, "OFF"));
  const runs = async () => JSON.parse(await get(survivor, "/api/automations/pump/runs")).runs;

  await plug.leak(true);
  await expect.poll(runs, WAIT).toMatchObject([{ steps: [{ state: "done" }, { state: "pending" }, {}] }]);
  await nodes[at]?.child.kill();
  expect(plug.commands).toEqual(["ON"]);

  await expect.poll(runs, WAIT).toMatchObject([{ number: 1, outcome: "done" }]);
  expect(plug.commands).toEqual(["ON", "OFF"]);
}, 400_000);
