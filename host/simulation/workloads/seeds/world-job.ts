/** A kind of world, as data that a thread can be given, and what runs one from a seed. */

import { openCheckedCore } from "../../../core/checked-core.ts";
import { assemble, type Wiring } from "../../tools/firmware/wiring.ts";
import { type ClusterWorldReport, runWorld, type WorldOptions } from "../cluster/world.ts";
import type { SiteWorldOptions, SiteWorldReport } from "../delivery/types.ts";

export interface ClusterJob {
  readonly kind: "cluster";
  readonly options: Omit<WorldOptions, "seed" | "users" | "onEvent">;
}
export interface SiteJob {
  readonly kind: "site";
  readonly options: Omit<SiteWorldOptions, "seed" | "onEvent" | "circuit">;
  readonly wiring?: Wiring;
}
export type WorldJob = ClusterJob | SiteJob;

export type OnEvent = (atMs: number, what: string) => void;
export type RunSeed<Report> = (seed: number, onEvent: OnEvent) => Promise<Report>;
export type ReportOf<Job extends WorldJob> = Job extends ClusterJob ? ClusterWorldReport : SiteWorldReport;

export function siteOf({ options, wiring = [] }: SiteJob): Omit<SiteWorldOptions, "seed"> {
  return { ...options, circuit: () => assemble(wiring).circuit };
}

export function worldOf<Job extends WorldJob>(job: Job): RunSeed<ReportOf<Job>>;
export function worldOf(job: WorldJob): RunSeed<ClusterWorldReport | SiteWorldReport> {
  if (job.kind === "site")
    return async (seed, onEvent) => {
      // A cluster does not need the code of whole nodes.
      const { runSiteWorld } = await import("../delivery/site-world.ts");
      return runSiteWorld({ ...siteOf(job), seed, onEvent });
    };
  const core = openCheckedCore();
  return (seed, onEvent) => runWorld(core, { ...job.options, seed, onEvent });
}
