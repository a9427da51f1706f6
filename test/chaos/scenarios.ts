/** What happens to the site in each run: one long fault, a seeded schedule of faults, or an upgrade. */
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "../../host/simulation/machine/random.ts";
import { FAULTS, type FaultName } from "./faults.ts";
import type { Site } from "./site.ts";
import type { SiteNode } from "./site-node.ts";

export interface Stage {
  readonly site: Site;
  readonly random: SeededRandom;
  /** The command line program that is tested. The site may have begun with an earlier one. */
  readonly cli: string;
  /** Replaces the duration of a single fault. */
  readonly seconds: number | undefined;
  note(text: string): void;
}

export interface Scenario {
  readonly boards: number;
  readonly meters: number;
  play(stage: Stage): Promise<void>;
}

interface Schedule {
  /** Each comes once in a round, in random order. */
  readonly faults: readonly FaultName[];
  readonly rounds: number;
  readonly seconds: { readonly min: number; readonly max: number };
  readonly gapSecondsMax: number;
}

const FLEET = { boards: 40, meters: 20 };

function inflict({ site, random, note }: Stage, fault: FaultName, node: SiteNode, seconds: number) {
  note(`${fault}: ${node.name}, ${seconds} s`);
  return FAULTS[fault]({ site, node, forMs: seconds * 1000, random });
}

/** The fault befalls the node on which the confined devices depend. */
function single(fault: FaultName, seconds: number): Scenario {
  return {
    ...FLEET,
    play: (stage) => inflict(stage, fault, stage.site.confinedNode, stage.seconds ?? seconds),
  };
}

function scheduled({ faults, rounds, seconds, gapSecondsMax }: Schedule): Scenario["play"] {
  return async (stage) => {
    const { site, random } = stage;
    for (let round = 0; round < rounds; round += 1) {
      const left = [...faults];
      while (left.length > 0) {
        const [fault] = left.splice(random.below(left.length), 1) as [FaultName];
        const node = site.nodes[random.below(site.nodes.length)] as SiteNode;
        await inflict(stage, fault, node, seconds.min + random.below(seconds.max - seconds.min + 1));
        await sleep(1000 * random.below(gapSecondsMax + 1));
      }
    }
  };
}

async function upgrade({ site, cli, note }: Stage, pauseMs: number): Promise<void> {
  for (const node of site.nodes) {
    note(`upgrade: ${node.name}`);
    await node.stop("SIGTERM");
    node.cli = cli;
    node.allowUnencrypted();
    await node.start();
    await sleep(pauseMs);
  }
}

export const SCENARIOS = {
  calm: { ...FLEET, play: ({ seconds = 10 }) => sleep(seconds * 1000) },
  partition: single("partition", 113),
  "one-way-partition": single("lost incoming packets", 93),
  "one-way-partition-outgoing": single("lost outgoing packets", 93),
  starvation: single("starvation", 100),
  "no-memory": single("no memory", 20),
  removal: single("removal", 70),
  "full-disk": single("full disk", 100),
  restore: single("restore", 30),
  upgrade: { ...FLEET, play: (stage) => upgrade(stage, 15_000) },
  "upgrade-short": { boards: 5, meters: 5, play: (stage) => upgrade(stage, 4000) },
  "random-short": {
    boards: 10,
    meters: 10,
    play: scheduled({
      faults: ["partition", "starvation", "kill"],
      rounds: 1,
      seconds: { min: 8, max: 13 },
      gapSecondsMax: 2,
    }),
  },
  "random-long": {
    ...FLEET,
    play: scheduled({
      faults: Object.keys(FAULTS) as FaultName[],
      rounds: 1,
      seconds: { min: 5, max: 45 },
      gapSecondsMax: 15,
    }),
  },
} as const satisfies Record<string, Scenario>;
export type ScenarioName = keyof typeof SCENARIOS;
