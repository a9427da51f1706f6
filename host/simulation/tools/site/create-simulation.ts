/** The entry to the simulator. It stands alone, so that the published types include none of the inside. */
import { SiteSimulation } from "./simulation.ts";
import type { Simulation, SimulationOptions } from "./types.ts";

/** Begins a simulation of whole sites. To test one app alone, buildFirmware() is simpler. */
export function createSimulation(options?: SimulationOptions): Simulation {
  return new SiteSimulation(options);
}
