/** `tardi world run`: simulated worlds from the command line, for a desk and for CI. */

import type { ProtocolName } from "../../library/consensus-protocols.ts";
import type { ClusterWorldReport, Fault, WorldOptions } from "../../simulation/workloads/cluster/world.ts";
import { faultDoubts, operationDoubts } from "../../simulation/workloads/seeds/weak-runs.ts";
import type { ClusterJob } from "../../simulation/workloads/seeds/world-job.ts";
import { type PlayOptions, playWorlds, SECOND_MS } from "./world-play.ts";

export interface WorldCommandOptions extends PlayOptions {
  /** Drawn from the seed by default. */
  readonly nodes?: number;
  readonly consensus?: ProtocolName;
  readonly byzantine?: WorldOptions["byzantine"];
  readonly clients: number;
  readonly faults: "all" | "none" | readonly Fault[];
}

const operationsOf = ({ operations: { ok, uncertain, refused } }: ClusterWorldReport) =>
  ok + uncertain + refused;

/** A cluster of the replicated store with its clients. */
export async function worldCommand(options: WorldCommandOptions): Promise<number> {
  const { clients, faults, consensus = "raft", nodes: given, faultEvery: faultEveryMs = {} } = options;
  const { byzantine } = options;
  const forMs = options.for * SECOND_MS;
  const job: ClusterJob = {
    kind: "cluster",
    options: {
      forMs,
      clients,
      faults,
      faultEveryMs,
      consensus,
      ...(byzantine === undefined ? {} : { byzantine }),
      ...(given === undefined ? {} : { nodes: given }),
    },
  };
  return playWorlds(options, {
    job,
    rows: (sum) => [
      ["faults", sum((report) => report.faults)],
      ["crashes", sum(({ crashes }) => crashes)],
      ["elections", sum(({ elections }) => elections)],
      ["snapshots taken over", sum(({ snapshots }) => snapshots)],
      ["committed entries", sum(({ commits }) => commits)],
      ["messages", sum(({ messages }) => messages)],
      ["operations", sum(operationsOf)],
      ["  of uncertain outcome", sum(({ operations }) => operations.uncertain)],
      ["times the lock was held", sum(({ locked }) => locked)],
    ],
    doubts: (sum) => [
      ...faultDoubts({ isArmed: options.faults !== "none", faults: sum((report) => report.faults) }),
      ...operationDoubts({ ok: sum(({ operations }) => operations.ok), all: sum(operationsOf) }),
    ],
    again: ({ nodes }) =>
      `${consensus === "raft" ? "" : `--consensus ${consensus} `}${byzantine === undefined ? "" : `--byzantine ${byzantine} `}--nodes ${nodes} --clients ${clients} --faults ${typeof faults === "string" ? faults : faults.join(",")}`,
  });
}
