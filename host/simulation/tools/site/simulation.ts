/** A world with users' sites. Its nodes are opened by openNode(), as in production. */
import { TardigradeError } from "../../../../protocols/error.ts";
import { checkOptions } from "../../../../protocols/options.ts";
import { readConfigText } from "../../../config/config-file.ts";
import { pathOf } from "../firmware/path-of.ts";
import type { Duration } from "../firmware/test-clock.ts";
import { SimulatedSite, type SimulatedSiteOptions } from "./site.ts";
import type { FleetServer, Simulation, SiteOptions } from "./types.ts";
import { World } from "./world.ts";

const NODES_MAX = 9;

export class SiteSimulation extends World implements Simulation {
  readonly sites: SimulatedSite[] = [];
  /** How many calls of pass() and until() have not ended. */
  unfinished = 0;

  override pass(time: Duration): Promise<void> {
    return this.#count(super.pass(time));
  }

  override until(condition: () => boolean, within?: Duration): Promise<void> {
    return this.#count(super.until(condition, within));
  }

  /** A test that has forgotten an await would otherwise pass without having checked anything. */
  override async close(): Promise<void> {
    await super.close();
    if (this.unfinished > 0)
      throw new TardigradeError(
        "ARGUMENT",
        "The simulation was closed during pass() or until(). Await that call, or give the test a longer time limit.",
      );
  }

  #count(waiting: Promise<void>): Promise<void> {
    this.unfinished += 1;
    return waiting.finally(() => {
      this.unfinished -= 1;
    });
  }

  async addSite(file: string | URL, options: SiteOptions = {}): Promise<SimulatedSite> {
    checkOptions("simulation", options, { nodes: "number", set: "object" });
    const { nodes = 1, set = {} } = options;
    if (!Number.isInteger(nodes) || nodes < 1 || nodes > NODES_MAX)
      throw new TardigradeError("ARGUMENT", `A simulated site has 1 to ${NODES_MAX} nodes, not ${nodes}.`);
    const site = this.newSite({ file: readConfigText(pathOf(file)), set, nodes });
    if (this.sites.some(({ name }) => name === site.name))
      throw new TardigradeError(
        "ARGUMENT",
        `There already is a site "${site.name}". Give this one its own name with { set: { site: "NAME" } }.`,
      );
    this.sites.push(site);
    return site.open();
  }

  protected newSite(options: SimulatedSiteOptions): SimulatedSite {
    return new SimulatedSite(this, options);
  }

  addFleetServer(file: string | URL, options: { readonly database: string }): Promise<FleetServer> {
    checkOptions("simulation", options, { database: "string" });
    return this.clock.outside(async () => {
      const { openFleetServer } = await import("./fleet-server.ts");
      return openFleetServer(this, this.sites, { ...options, ...readConfigText(pathOf(file)) });
    });
  }
}
