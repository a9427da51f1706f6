/** `simulation-side.ts ROOT WORK SIZE SECONDS` simulates with the release at ROOT, and prints the CPU time of that. */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Testing from "../../host/exports/testing.ts";

export type Work = "cold chain" | "group";
/** Lets that many milliseconds pass. */
type Pass = (ms: number) => Promise<void>;

/** A new group has chosen its first pump by then. */
const FORMING_MS = 15_000;

const [root = "", work, size, seconds] = process.argv.slice(2);
const load = (path: string) => import(pathToFileURL(join(root, path)).href);
const { buildFirmware, createSimulation }: typeof Testing = await load("host/exports/testing.ts");
const pass = await (work === "group" ? openGroups : openShop)(Number(size));
const before = process.cpuUsage();
await pass(Number(seconds) * 1000);
const { user, system } = process.cpuUsage(before);
process.stdout.write(`${JSON.stringify({ type: "done", cpuS: (user + system) / 1e6 })}\n`);

/** A larger shop has further freezers, sensors and plugs, but still one meter. */
async function openShop(times: number): Promise<Pass> {
  const simulation = createSimulation();
  const { site }: { site: Testing.Site } = await (
    await load("docs/examples/cold-chain/simulation.mts")
  ).default(simulation);
  const app = join(root, "docs/examples/cold-chain/freezer/app.ts");
  for (let number = 4; number <= 3 * times; number += 1) {
    const { parts } = await site.addBoard<{ probe: Testing.Ds18b20 }>(`freezer-${number}`, app);
    parts.probe.celsius = -20;
  }
  for (let number = 2; number <= times; number += 1) {
    site.addTasmotaPlug(`plug-${number}`, { watts: 300 }).switch(true);
    for (const id of [`shelf-${number}`, `store-${number}`]) {
      const sensor = site.addMqttDevice(id);
      const read = (): object => ({ temperature: 18 + simulation.random.below(30) / 10 });
      simulation.every("5m", () => sensor.publish(`zigbee2mqtt/${id}`, read()));
    }
  }
  await simulation.pass("2m");
  return async (ms) => {
    await simulation.pass(ms);
    await simulation.close();
  };
}

/** Each group has its own line and its own time. */
async function openGroups(count: number): Promise<Pass> {
  const app = await buildFirmware<{ pump: Testing.Relay }>(join(root, "firmware/apps/pump-group/app.ts"));
  const groups = await Array.fromAsync({ length: count }, () => app.startGroup());
  for (const { clock } of groups) await clock.advance(FORMING_MS);
  return async (ms) => {
    for (const { clock, members } of groups) {
      await clock.advance(ms);
      if (members.filter(({ parts }) => parts.pump.isOn).length !== 1)
        throw new Error("Not exactly one pump runs.");
    }
  };
}
