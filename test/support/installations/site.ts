/** An example's site in the public simulator, and the ledger's view of it. */
import { join } from "node:path";
import { parse } from "yaml";
import type { FaultName, FaultOptions, Site as SimulatedSite } from "../../../host/exports/testing.ts";
import type { Audience } from "./ledger.ts";
import type { Life } from "./life.ts";
import { HOUR, MINUTE } from "./time.ts";

export async function openSite(life: Life, name: string, nodes = 1): Promise<Site> {
  const file = join(life.folder, "tardigrade.yaml");
  return new Site(life, await life.simulation.addSite(file, { nodes, set: { site: name } }));
}

export class Site {
  readonly life: Life;
  readonly name: string;
  readonly simulated: SimulatedSite;
  readonly nodes: SimulatedSite["nodes"];
  /** Everybody who must hear of an error. */
  readonly everybody: readonly Audience[];
  /** The contents of tardigrade.yaml. */
  readonly config;

  constructor(life: Life, simulated: SimulatedSite) {
    this.life = life;
    this.simulated = simulated;
    this.name = simulated.name;
    this.nodes = simulated.nodes;
    this.config = parse(life.read("tardigrade.yaml"));
    this.everybody = this.config.forward ? ["site", "office"] : ["site"];
    simulated.onNotification = (notification) => life.ledger.notified("site", notification);
  }

  get isUp(): boolean {
    return this.nodes.some(({ isRunning }) => isRunning);
  }

  /** Returns a function that begins a fault when it is called with true, and ends it with false. */
  fault(name: FaultName, options?: FaultOptions): (isSo: boolean) => void {
    let end = (): void => undefined;
    return (isSo) => {
      if (isSo) end = this.simulated.inject(name, options);
      else end();
    };
  }

  /** Waits until the devices have connected. */
  async setUp(): Promise<void> {
    const end = this.life.ledger.begin({ site: this.name, what: "lacks devices", allows: ["RULE_IDLE"] });
    // A sleeping sensor may take this long to appear.
    await this.life.pass(21 * MINUTE);
    end();
    await this.life.pass(HOUR / 2);
  }
}
