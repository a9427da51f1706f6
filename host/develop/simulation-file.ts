/** Finds and loads the program that builds a user's simulation. */
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { TardigradeError } from "../../protocols/error.ts";
import type { SiteSimulation } from "../simulation/tools/site/simulation.ts";
import { SimulationError } from "../simulation/tools/site/world.ts";

const FILES = ["simulation.mts", "simulation.ts", "simulation.js", "simulation.mjs"];
const GUIDE = "docs/guides/simulate-a-site.md";

/** It resolves when the simulation has at least one site. */
export type Builder = (simulation: SiteSimulation) => Promise<void>;

export function simulationIn(folder: string): string | undefined {
  return FILES.map((name) => join(folder, name)).find(existsSync);
}

/** `path` is the program or its folder. */
export async function loadBuilder(path: string): Promise<Builder> {
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory();
  const file = isFolder ? (simulationIn(path) ?? join(path, String(FILES[0]))) : path;
  if (!existsSync(file))
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `There is no file ${file}. ${GUIDE} shows how to write one.`,
    );
  const refuse = (problem: string): never => {
    throw new TardigradeError("ARGUMENT", `${file} ${problem}. ${GUIDE} has an example.`);
  };
  if (!/\.[cm]?[jt]s$/.test(file)) refuse("is not a program that builds a simulation");
  const { default: build } = await import(pathToFileURL(file).href).catch((error: Error) =>
    refuse(`cannot be loaded: ${error.message}`),
  );
  if (typeof build !== "function") refuse("must export a default function that takes the simulation");
  return async (simulation) => {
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
    if (simulation.sites.length === 0)
      throw new TardigradeError("ARGUMENT", "The simulation has no site: await simulation.addSite() in it.");
  };
}
