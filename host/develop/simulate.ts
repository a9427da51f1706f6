/** `tardi simulate`: runs a user's simulation at a chosen speed, with the real dashboard on each site. */
import { setTimeout as sleep } from "node:timers/promises";
import { Dashboard } from "../simulation/tools/site/dashboard.ts";
import { SiteSimulation } from "../simulation/tools/site/simulation.ts";
import { SimulationError } from "../simulation/tools/site/world.ts";
import { note, print } from "../terminal/output.ts";
import { type Builder, loadBuilder } from "./simulation-file.ts";

const FRAME_MS = 50;
/** The dashboards follow a node's restart after at most this much simulated time. */
const STEP_MS_MAX = 600_000;

/** Times are in seconds. */
interface SimulateOptions {
  readonly speed: number;
  readonly port: number;
  readonly skip?: number;
  readonly for?: number;
  readonly faults?: number;
  readonly seed?: number;
  readonly at?: string;
}

export async function simulateCommand(path: string | undefined, options: SimulateOptions): Promise<void> {
  const build = await loadBuilder(path ?? ".");
  const simulation = new SiteSimulation({ seed: options.seed, at: options.at, log: print });
  simulation.repeatBy = (seed) => `use the same options and --seed ${seed}`;
  const stopped = Promise.withResolvers<unknown>();
  process.once("SIGINT", stopped.resolve).once("SIGTERM", stopped.resolve);
  try {
    await Promise.race([stopped.promise, run(simulation, build, options)]);
    print(simulation.summary());
  } catch (error) {
    if (!(error instanceof SimulationError)) throw error;
    note(error.message);
    process.exitCode = 1;
  } finally {
    simulation.unfinished = 0;
    await simulation.close();
  }
}

async function run(simulation: SiteSimulation, build: Builder, options: SimulateOptions): Promise<void> {
  const { speed, port, faults, skip = 0 } = options;
  const { sites, clock } = simulation;
  note("Building the apps and starting the site.");
  await build(simulation);
  if (faults !== undefined) for (const site of sites) site.injectRandomly({ every: faults * 1000 });
  await simulation.pass(skip * 1000);
  const dashboards = sites.map((site, at) => new Dashboard(site, port && port + at));
  for (const dashboard of dashboards)
    note(`The dashboard of ${dashboard.site.name} is at ${await dashboard.open()}`);
  const endMs = clock.monotonicMs() + (options.for ?? Number.POSITIVE_INFINITY) * 1000;
  while (clock.monotonicMs() < endMs) {
    const beganMs = performance.now();
    const stepMs = Math.min(speed * FRAME_MS, STEP_MS_MAX, Math.ceil(endMs - clock.monotonicMs()));
    await simulation.pass(stepMs);
    await sleep(Math.max(0, beganMs + stepMs / speed - performance.now()));
    // This computer may be too slow for the speed that was asked for.
    for (const dashboard of dashboards) await dashboard.follow(stepMs / (performance.now() - beganMs));
  }
}
