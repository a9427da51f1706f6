// @module-tag hunt
// @module-tag release
// @needs chromium
/** One node's dashboard shows and commands the devices of all three nodes. The nodes are real processes. */
import type { ChildProcess } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import type { DeviceSummary } from "../../host/model/service/devices.ts";
import { ask } from "../support/gateway/api-rig.ts";
import { connectDevice } from "../support/mqtt/mqtt-device.ts";
import { launchBrowser } from "../support/page/browser.ts";
import { ended, MAIN, run, running } from "../support/processes.ts";

const WAIT = { timeout: 90_000 };
const NAMES = ["attic", "barn", "cellar"] as const;
const IDS = Array.from({ length: 12 }, (_, at) => `lamp-${String(at).padStart(2, "0")}`);

async function startSite() {
  const root = mkdtempSync(join(tmpdir(), "tardigrade-site-page-"));
  const children: ChildProcess[] = [];
  onTestFinished(async () => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map(ended));
    rmSync(root, { recursive: true, force: true });
  });
  const nodes = [];
  for (const name of NAMES) {
    const [cwd, mqtt, http] = [join(root, name), await freePort(), await freePort()];
    const place = ["--name", name, "--host", "127.0.0.1", "--port", String(await freePort())];
    mkdirSync(cwd);
    writeFileSync(
      join(cwd, "tardigrade.yaml"),
      `site: farm\nmqtt: { port: ${mqtt} }\nhttp: { port: ${http} }\nlog: { level: error }\n`,
    );
    nodes.push({ name, cwd, mqtt, http, place });
  }
  const [first, ...others] = nodes as [(typeof nodes)[number], ...typeof nodes];
  const cluster = async (cwd: string, ...args: string[]) => {
    const { code, stdout, stderr } = await run(process.execPath, [MAIN, "cluster", ...args], { cwd });
    expect(code, stderr).toBe(0);
    return stdout;
  };
  const start = async (cwd: string) =>
    children.push(await running(["gateway", "run", "--announce"], /"ready"/, cwd));
  await start(first.cwd);
  for (const node of others) {
    const { invitation } = JSON.parse(await cluster(first.cwd, "invite", "--json", ...first.place));
    await cluster(node.cwd, "join", invitation, "--no-run", ...node.place);
    await start(node.cwd);
  }
  const shared = async ({ http }: typeof first) => (await ask(http, "/api/info")).json.shared;
  for (const node of nodes)
    await expect.poll(() => shared(node), WAIT).toMatchObject({ gateways: NAMES, isSettled: true });
  return nodes;
}

test("a dashboard shows every device's state, and commands a device of each node", {
  timeout: 600_000,
}, async () => {
  const nodes = await startSite();
  const portOf = (name: string) => nodes.find((node) => node.name === name)?.http as number;
  const devices = new Map<string, Awaited<ReturnType<typeof connectDevice>>>();
  onTestFinished(async () => void (await Promise.all([...devices.values()].map((device) => device.close()))));
  for (const [at, id] of IDS.entries()) {
    const commands = { blink: () => ({ code: 0, result: at + 100 }) };
    devices.set(id, await connectDevice({ port: nodes[at % 3]?.mqtt as number, site: "farm", id, commands }));
  }
  const speaking = setInterval(() => {
    for (const { model } of devices.values()) model.open ? model.telemetry([21]) : model.hello();
  }, 1000);
  onTestFinished(() => clearInterval(speaking));

  await using browser = await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  const url = `http://127.0.0.1:${portOf("attic")}/`;
  await page.goto(url);
  await page.getByText("12 of 12 online").waitFor(WAIT);
  await expect
    .poll(() => page.locator("tbody .state .word").allTextContents(), WAIT)
    .toEqual(IDS.map(() => "online"));

  const atAttic = async (path: string, options = {}) => (await ask(portOf("attic"), path, options)).json;
  const ownedBy = async (name: string) => {
    const listed: DeviceSummary[] = (await atAttic("/api/devices")).devices;
    return listed.find(({ servedBy = "attic" }) => servedBy === name)?.id as string;
  };
  // On an overloaded machine the nodes lose their leases for a while, and answer that no node owns the
  // device. A step is then repeated as a whole, with the owners that there are afterwards.
  const step = (work: () => Promise<void>) => vi.waitFor(work, { timeout: 120_000, interval: 1000 });
  for (const name of NAMES)
    await step(async () => {
      const id = await ownedBy(name);
      const commands = () =>
        new Set(devices.get(id)?.model.received.flatMap((one) => (one.kind === "command" ? [one.id] : [])))
          .size;
      const before = commands();
      await page.goto(`${url}#/device/${id}`);
      await page.getByRole("heading", { name: `${id} online` }).waitFor();
      const answered = page.waitForResponse(
        (response) => response.url().endsWith(`/${id}/commands`) && response.request().method() === "POST",
      );
      for (const name of ["Blink", "Run"]) await page.getByRole("button", { name, exact: true }).click();
      expect(await (await answered).json()).toMatchObject({ device: id, state: "acked" });
      await page.getByText(`blink was acknowledged with ${IDS.indexOf(id) + 100} `).waitFor();
      expect(commands()).toBe(before + 1);
      // The owner has carried it out, and its audit log names the caller.
      const entry =
        name === "attic" ? { via: "http" } : { from: "127.0.0.1 through attic", action: "command blink" };
      expect((await ask(portOf(name), "/api/audit")).json.entries).toContainEqual(
        expect.objectContaining({ ...entry, who: "anonymous", target: id, outcome: "ok" }),
      );
    });

  let remote = "";
  await step(async () => {
    remote = await ownedBy("barn");
    await atAttic(`/api/devices/${remote}/shadow`, { method: "PATCH", body: { desired: { level: 3 } } });
    expect((await atAttic(`/api/devices/${remote}/shadow`)).desired).toEqual({ level: 3 });
    const health = await atAttic(`/api/devices/${remote}/health`);
    // Only the owner keeps the history of a device's health.
    expect([health.state, health.history[0]?.state]).toEqual(["ok", "ok"]);
  });
  devices.get(remote)?.model.log("the bulb is warm");
  await expect
    .poll(async () => (await atAttic(`/api/logs?device=${remote}&text=bulb`)).entries, WAIT)
    .toHaveLength(1);

  await page.goto(url);
  const gone = devices.get(remote);
  devices.delete(remote);
  await gone?.close();
  await page.getByText("11 of 12 online").waitFor(WAIT);
  await page.locator("tbody tr", { hasText: remote }).getByText("offline").waitFor(WAIT);
});
