/** What an app's tests pay for a battery's estimate, and for groups of boards with their gateway. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildRelease, createSimulation, type Relay } from "../../host/exports/testing.ts";
import { ROOT } from "../support/child.ts";
import { requireCount, type Timings } from "./timings.ts";

const BATTERY_APP = join(ROOT, "bench/apps/battery/app.ts");
const GROUP_APP = join(ROOT, "firmware/apps/pump-group/app.ts");
/** That app connects every six hours. */
const CONNECTIONS_A_DAY = 4;

export async function timeMeasure(days: number, timings: Timings): Promise<void> {
  const { board, clock } = await (await buildRelease(BATTERY_APP, { board: "virtual" })).start();
  await clock.advance("1h");
  const cpuMs = await ownCpuMsDuring(async () => {
    const { traffic } = await board.measure(() => clock.advance(`${days}d`));
    requireCount("connections a day", Math.round(traffic.connecting?.timesPerDay ?? 0), CONNECTIONS_A_DAY);
  });
  timings.of(days, "days")("a battery's life, board.measure()", cpuMs);
}

/** The groups run for half a simulated minute, in which each of them starts one pump. */
export async function timeGroups(count: number, folder: string, timings: Timings): Promise<void> {
  const file = join(folder, "groups.yaml");
  writeFileSync(file, "site: farm\n");
  await using simulation = createSimulation();
  const site = await simulation.addSite(file);
  const cpuMs = await ownCpuMsDuring(async () => {
    const groups = await Array.fromAsync({ length: count }, (_, at) =>
      site.addGroup<{ pump: Relay }>(`well${at}`, GROUP_APP),
    );
    await simulation.pass("30s");
    for (const { boards } of groups)
      requireCount("running pumps", boards.filter(({ parts }) => parts.pump.isOn).length, 1);
    requireCount("boards", site.gateway.devices().length, groups.flatMap(({ boards }) => boards).length);
  });
  timings.of(3 * count, "boards")("groups with their gateway, site.addGroup()", cpuMs);
}

async function ownCpuMsDuring(work: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}
