// @module-tag slow
/** The brewery's settings run on a real gateway, because the simulator has no HTTP listener or users. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { freePorts } from "../../host/io/free-ports.ts";
import { scratchFolder } from "../support/command-line.ts";
import { ROOT } from "../support/processes.ts";
import { QuickSiteNode } from "../support/site/quick-site-node.ts";

const root = scratchFolder();
const PATIENCE = { timeout: 60_000, interval: 300 };

test("an iSpindel's request reaches the exports, and a brewer's note has her name", {
  timeout: 300_000,
}, async () => {
  const node = new QuickSiteNode(root, "cellar", await freePorts(3));
  const [mqtt, http, listener] = node.ports;
  const settings = parse(readFileSync(join(ROOT, "docs/examples/brewery/tardigrade.yaml"), "utf8"));
  settings.mqtt.port = mqtt;
  settings.mqtt.listeners[0].port = listener;
  settings.alerts.receivers = [];
  delete settings.heartbeat;
  writeFileSync(
    node.file,
    stringify({ ...settings, http: { port: http }, modbus: undefined, discovery: { mdns: false } }),
  );
  const tardi = async (line: string) => (await node.tardi(...line.split(" "))).stdout;
  const red = JSON.parse(await tardi("device add red --topic ispindel/red --json"));
  const ana = JSON.parse(await tardi("user add ana --role operator --json"));
  onTestFinished(() => node.stop());
  await node.start();
  const headers = { "content-type": "application/json", cookie: "", origin: `http://127.0.0.1:${http}` };
  const send = (path: string, body?: object) =>
    fetch(`http://127.0.0.1:${http}${path}`, {
      headers,
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
  const read = async (path: string) => (await send(path)).text();

  const posted = await fetch(`http://127.0.0.1:${listener}/publish/ispindel/red?u=red&p=${red.password}`, {
    method: "POST",
    body: JSON.stringify({ name: "red", angle: 52.3, temperature: 18.2, battery: 3.9, gravity: 1.0487 }),
  });
  expect(posted.ok).toBe(true);
  expect((await send("/api/dashboards")).status).toBe(401);
  const session = await send("/api/session", { user: "ana", password: ana.password });
  expect(session.ok, await session.text()).toBe(true);
  headers.cookie = session.headers.get("set-cookie")?.split(";")[0] ?? "";
  await expect.poll(() => read("/api/dashboards"), PATIENCE).toContain('"title":"Cellar"');
  const reading = /^tardigrade_reading.*ispindel-red.*"sg".*/m;
  await expect.poll(() => read("/metrics"), PATIENCE).toMatch(reading);
  expect(reading.exec(await read("/metrics"))?.[0]).toContain(" 1.0487");
  const note = await send("/api/devices/ispindel-red/notes", { text: "Calibrated" });
  expect(note.ok, await note.text()).toBe(true);

  await node.stop();
  expect(await tardi("audit Calibrated")).toContain("ana");
  await tardi("export batch.csv --resolution raw");
  expect(readFileSync(join(node.folder, "batch.csv"), "utf8")).toContain("1.0487");
});
