/**
 * tardigrade/sim: simulates a whole cluster with its disks, network and faults, in one process and in virtual
 * time. The same seed always gives the same run:
 *
 *     const report = await world.run({ seed: 42, forMs: 60_000, nodes: 5, clients: 10 });
 *     expect(report.violation).toBeUndefined();
 */

import type { Core } from "../core/core.ts";
import { checkOptions, type Kinds } from "../core/policy/options.ts";
import {
  type ClusterWorldReport,
  FAULTS,
  runWorld,
  type WorldOptions,
} from "../simulation/workloads/cluster/world.ts";

export { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
export type { KvClient, WriteResult } from "../cluster/client/kv-client.ts";
export type {
  ClusterWorldReport,
  Fault,
  WorldOptions,
  WorldUser,
  WorldUserContext,
} from "../simulation/workloads/cluster/world.ts";

import { openCheckedCore } from "../core/checked-core.ts";

const OPTIONS: Kinds<WorldOptions> = {
  seed: "number",
  forMs: "number",
  nodes: "number",
  consensus: "string",
  byzantine: "any",
  clients: "number",
  faults: "any",
  faultEveryMs: "any",
  thinkMs: "number",
  users: "object",
  onEvent: "function",
};

let core: Core | undefined;

export const world = {
  /** The kinds of faults. */
  faults: FAULTS,
  /** Runs a simulation to its end. Concurrent runs do not affect each other, but one at a time is faster. */
  async run(options: WorldOptions): Promise<ClusterWorldReport> {
    checkOptions("world", options, OPTIONS);
    core ??= openCheckedCore();
    return runWorld(core, options);
  },
} as const;
