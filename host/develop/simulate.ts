/** `tardi simulate`: runs a user's simulation at a chosen speed, with the real dashboard on each site. */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { TardigradeError } from "../../protocols/error.ts";
import { Dashboard } from "../simulation/tools/site/dashboard.ts";
import { SiteSimulation } from "../simulation/tools/site/simulation.ts";
import type { Simulation } from "../simulation/tools/site/types.ts";
import { SimulationError } from "../simulation/tools/site/world.ts";
import { note, print } from "../terminal/output.ts";

const FILES = ["simulation.mts", "simulation.ts", "simulation.js", "simulation.mjs"];
const GUIDE = "docs/guides/simulate-a-site.md";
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

type Builder = (simulation: Simulation) => unknown;

async function loadBuilder(path: string): Promise<Builder> {
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory();
  const candidates = isFolder ? FILES.map((name) => join(path, name)) : [path];
  const file = candidates.find(existsSync);
  if (file === undefined)
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `There is no file ${candidates[0]}. ${GUIDE} shows how to write one.`,
    );
  const refuse = (problem: string): never => {
    throw new TardigradeError("ARGUMENT", `${file} ${problem}. ${GUIDE} has an example.`);
  };
  if (!/\.[cm]?[jt]s$/.test(file)) refuse("is not a program that builds a simulation");
  const loaded = await import(pathToFileURL(file).href).catch((error: Error) =>
    refuse(`cannot be loaded: ${error.message}`),
  );
  return typeof loaded.default === "function"
    ? loaded.default
    : refuse("must export a default function that takes the simulation");
}

async function run(simulation: SiteSimulation, build: Builder, options: SimulateOptions): Promise<void> {
  const { speed, port, faults, skip = 0 } = options;
  const { sites, clock } = simulation;
  note("Building the apps and starting the site.");
  try {
    await build(simulation);
  } catch (error) {
    if (error instanceof TardigradeError || error instanceof SimulationError) throw error;
    throw new SimulationError(
      String(Object(error).stack ?? error)
        .split("\n", 2)
        .join("\n"),
    );
  }
  if (sites.length === 0)
    throw new TardigradeError("ARGUMENT", "The simulation has no site: await simulation.addSite() in it.");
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
