/**
 * Two nodes of a site, in a network of their own: attic's proxy is the door, barn's stands before a service.
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { within } from "../namespaces.ts";
import { MAIN, ROOT } from "../processes.ts";
import { background, type LanNode, plugBoxes, step } from "./lan-site.ts";

const inside = (node: LanNode, ...args: readonly string[]): ChildProcess =>
  background(["nsenter", "--target", String(node.host.pid), "--net", process.execPath, ...args], node.folder);

const [attic, barn] = await plugBoxes();
const door = (path: string): Promise<string> =>
  within(attic.host, [
    process.execPath,
    "-e",
    `fetch("http://127.0.0.1:8000${path}").then((it) => it.text()).then(console.log)`,
  ]);

attic.configure(["site: farm"]);
await attic.start();
const { invitation } = JSON.parse(await attic.tardi("cluster", "invite", "--json", "--name", attic.name));
await barn.tardi("cluster", "join", invitation, "--name", barn.name, "--no-run");
const service = inside(barn, join(ROOT, "bench/proxy/peer-process.ts"));
const { url } = JSON.parse(await new Promise((resolve) => service.stdout?.once("data", resolve)));
barn.configure([`proxy: { meshPort: 7400, services: [{ name: scale, urls: ["${url}"], announce: true }] }`]);
attic.configure(["proxy: { services: [{ name: scale }], routes: [{ service: scale }] }"]);
await barn.start();
inside(attic, MAIN, "proxy");
const sidecar = inside(barn, MAIN, "proxy");
await step("barn's service answers at attic", async () => (await door("/")).startsWith("reading "));
const example = [
  process.execPath,
  "--conditions=tardigrade-source",
  join(ROOT, "docs/examples/services/client.ts"),
];
assert.match(
  await within(attic.host, ["env", `--chdir=${attic.folder}`, ...example]),
  /^reading .* from one of \[ 'https:.*:7400' \]/s,
);
sidecar.kill("SIGKILL");
await step("barn is forgotten", async () => (await door("/")).includes("no node announces it"));
process.exit(0);
