// @module-tag hunt
// @module-tag long
// @module-tag release
/** The simulator's guide and the examples' simulations work with an installed package outside the clone. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { scratchFolder } from "../support/command-line.ts";
import { packedTarball } from "../support/environments/tarball.ts";
import { installTarball } from "../support/installed-package.ts";
import { ROOT, run } from "../support/processes.ts";
import { drawVariants } from "../support/tier.ts";

const folder = scratchFolder();
const installed = join(folder, "node_modules/tardigrade");
const SIMULATE = [join(installed, "dist/cli.js"), "simulate", "--port", "0"];
const LONG = { timeout: 600_000 };
/** The examples simulate days, so each piece of the hunt runs one of them. */
const EXAMPLES = drawVariants(["garden", "brewery", "fortnight"] as const);
const node = (...args: string[]) => run(process.execPath, args, { cwd: folder });
const page = readFileSync(join(ROOT, "docs/guides/simulate-a-site.md"), "utf8");
const guide = page.split("\n## ").find((part) => part.startsWith("Read a failed test")) ?? "";
const blocks = Array.from(guide.matchAll(/^```(?:yaml|ts|text)\n(.*?)^```/gms), ([, text = ""]) => text);

beforeAll(async () => {
  cpSync(await packedTarball(), join(folder, "package.tgz"));
  await installTarball("package.tgz", folder);
  cpSync(join(installed, "docs/examples"), folder, { recursive: true });
  for (const [at, name] of ["tardigrade.yaml", "simulation.mts", "tank.test.mts"].entries())
    writeFileSync(join(folder, name), blocks[at] ?? "");
}, LONG.timeout);

test.runIf(EXAMPLES.includes("garden"))("the garden passes its own tests", LONG, async () => {
  const { code, stdout, stderr } = await node("irrigation/simulation.test.mts");
  expect(code, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/pass [1-9]/);
});

test.runIf(EXAMPLES.includes("brewery"))(
  "a project from the brewery passes its own tests",
  LONG,
  async () => {
    await node(join(installed, "dist/cli.js"), "init", "cellar", "--example", "brewery");
    const { code, stdout, stderr } = await node("cellar/simulation.test.mts");
    expect(code, stdout + stderr).toBe(0);
    expect(stdout).toMatch(/pass [1-9]/);
  },
);

test.runIf(EXAMPLES.includes("fortnight"))(
  "the brewery gets through a fortnight",
  { timeout: 1_800_000 },
  async () => {
    const { code, stdout, stderr } = await node("brewery/simulation-fortnight.mts");
    expect(code, stdout + stderr).toBe(0);
  },
);

test("the guide's test fails as the guide shows", LONG, async () => {
  const { code, stdout } = await node("tank.test.mts");
  expect(code).toBe(1);
  for (const line of String(blocks[3]).split("\n")) expect(stdout).toContain(line);
});

test("the guide's test passes with the plug that the guide then names", LONG, async () => {
  const plug = String(/Write `(addTasmotaPlug.*?)`/.exec(guide)?.[1]);
  writeFileSync(join(folder, "timer.mts"), String(blocks[1]).replace('addTasmotaPlug("pump")', plug));
  writeFileSync(join(folder, "timer.test.mts"), String(blocks[2]).replace("simulation.mts", "timer.mts"));
  const { code, stdout } = await node("timer.test.mts");
  expect(code, stdout).toBe(0);
});

test.each([
  ["energy", "2026-07-01T11:00+02:00", "12:00:00 house/tasmota-boiler goes on"],
  ["cold-chain", "2026-07-01T02:00+02:00", "03:00:00 north/freezer-3: heater goes on"],
])("tardi simulate runs %s without an alert", LONG, async (name, at, line) => {
  const { code, stdout, stderr } = await node(...SIMULATE, name, "--at", at, "--skip", "3h", "--for", "1s");
  expect(code, stderr).toBe(0);
  expect(stdout).toContain(line);
  expect(stdout).not.toContain("firing");
});

test("the dashboard has the simulated time, survives a power cut, and switches a plug", LONG, async () => {
  const program = `import farm from "./simulation.mts";
    export default async (simulation) => {
      const { site } = await farm(simulation);
      simulation.after("1m", () => site.inject("power cut", { for: "10s" }));
      simulation.after("90s", () => simulation.note("All is back."));
    };`;
  writeFileSync(join(folder, "cut.mjs"), program);
  const child = spawn(process.execPath, [...SIMULATE, "cut.mjs"], { cwd: folder });
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  await expect.poll(() => output, { timeout: 60_000 }).toContain("All is back.");
  const url = /http:\S+/.exec(output)?.[0];
  expect(await (await fetch(`${url}/`)).text()).toContain("<title>");
  const { headers, ok } = await fetch(`${url}/api/devices/tasmota-pump/shadow`, {
    method: "PATCH",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ desired: { power: true } }),
  });
  expect([ok, headers.get("date")]).toEqual([true, expect.stringContaining("01 Jan 2026 00:")]);
  await expect.poll(() => output, { timeout: 60_000 }).toMatch(/ 00:\S+ farm\/tasmota-pump goes on/);
  child.kill("SIGINT");
  expect(await once(child, "close")).toEqual([0, null]);
  expect(output).toContain("with 1 fault.");
});

test("a failed check ends the command with code 1 and its seed", async () => {
  const program = `export default async (simulation) => {
    await simulation.addSite("tardigrade.yaml");
    simulation.always("all is well", () => false);
  };`;
  writeFileSync(join(folder, "broken.mjs"), program);
  const { code, stderr } = await node(...SIMULATE, "broken.mjs", "--seed", "5");
  expect([code, stderr]).toEqual([1, expect.stringMatching(/"all is well" does not hold.*--seed 5/s)]);
});

test("a wrong file is refused with a pointer to the guide", async () => {
  for (const file of ["nothing.mts", "tardigrade.yaml"])
    expect((await node(...SIMULATE, file)).stderr).toMatch(new RegExp(`${file}.*simulate-a-site.md`, "s"));
});
