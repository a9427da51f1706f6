/** The CPU time of simulated time in which nothing fails, beside the last release. */
import { join } from "node:path";
import { Child, ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { median, type SuiteOptions, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow, goalRow } from "../support/rows.ts";
import type { Work } from "./simulation-side.ts";

const HOUR_S = 3600;
const DAY_S = 24 * HOUR_S;
/** A busy machine may need several times the CPU time. */
const SIDE_MS_MAX = 600_000;

interface Case {
  readonly claim: string;
  readonly work: Work;
  /** How many times the example's devices it has. */
  readonly size: number;
  /** The time that the claim is about, and the part of it that is simulated. */
  readonly claimedS: number;
  readonly simulatedS: number;
  readonly goalS?: number;
}

const COLD_CHAIN = { work: "cold chain", claimedS: DAY_S } as const;
const GROUP = { work: "group", claimedS: HOUR_S } as const;
const CASES: readonly Case[] = [
  { ...COLD_CHAIN, claim: "a day of the cold chain", size: 1, simulatedS: DAY_S / 3, goalS: 1.5 },
  {
    ...COLD_CHAIN,
    claim: "a day of the cold chain with ten times the devices",
    size: 10,
    simulatedS: HOUR_S,
  },
  { ...GROUP, claim: "an hour of the example group", size: 1, simulatedS: 240, goalS: 2 },
  { ...GROUP, claim: "an hour of ten such groups", size: 10, simulatedS: 15 },
];

export async function simulationSuite({ rounds, scale, say }: SuiteOptions): Promise<BenchRow[]> {
  const former = lastRelease(say);
  const rows: BenchRow[] = [];
  for (const one of CASES) {
    const { claim, claimedS, goalS } = one;
    say(claim);
    const seconds = scaled(one.simulatedS, scale);
    const timesS = { ours: [] as number[], peer: [] as number[] };
    for (let round = 0; round < rounds; round += 1) {
      // Both sides run at the same time, so that other work on the machine slows them alike.
      const [ours, peer] = await Promise.all([
        cpuSecondsOf(ROOT, one, seconds),
        cpuSecondsOf(former, one, seconds),
      ]);
      timesS.ours.push((ours * claimedS) / seconds);
      timesS.peer.push((peer * claimedS) / seconds);
    }
    const [ours, value] = [median(timesS.ours), median(timesS.peer)];
    const note = `It is scaled from ${seconds} simulated seconds.`;
    const peer = { ...LAST_RELEASE, value };
    rows.push(benchRow({ claim, unit: "s of CPU", ours, peer, better: "less", checksum: "", note }));
    if (goalS !== undefined) rows.push(goalRow(`${claim}, beside its goal`, "s of CPU", ours, goalS));
  }
  return rows;
}

async function cpuSecondsOf(root: string, { work, size }: Case, seconds: number): Promise<number> {
  const script = join(import.meta.dirname, "simulation-side.ts");
  const child = Child.node(work, [
    "--conditions=tardigrade-source",
    script,
    root,
    work,
    `${size}`,
    `${seconds}`,
  ]);
  try {
    return Number((await child.next("done", SIDE_MS_MAX)).cpuS);
  } finally {
    await child.stop();
  }
}
