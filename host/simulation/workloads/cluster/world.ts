/**
 * Simulated worlds as one thing to run: what `tardi world run` and `tardigrade/sim` offer. A world is a seed
 * and a few sizes; its report says what happened, and what was violated.
 */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { Core } from "../../../core/core.ts";
import { PROTOCOL_NAMES, PROTOCOLS, type ProtocolName } from "../../../library/consensus-protocols.ts";
import { checkRates, type FaultRates } from "../../machine/fault-rates.ts";
import { BYZANTINE_KINDS, type ByzantineKind } from "./byzantine.ts";
import { type ClusterWorldReport, runClusterWorld } from "./cluster-world.ts";
import { FAULTS, type Fault } from "./faults.ts";
import type { WorldUser } from "./users.ts";

export type { ClusterWorldReport } from "./cluster-world.ts";
export { FAULTS, type Fault } from "./faults.ts";
export type { WorldUser, WorldUserContext } from "./users.ts";

export interface WorldOptions {
  /** A whole number from 0 to 2^32 - 1. The same seed repeats the same run. */
  readonly seed: number;
  /** The simulated time during which faults are injected, in milliseconds. The default is 60 s. */
  readonly forMs?: number;
  /** The number of nodes, from 1 to 9. By default the seed chooses three or five. */
  readonly nodes?: number;
  /** The consensus protocol. The default is "raft". */
  readonly consensus?: ProtocolName;
  /** With "pbft", how the f malicious nodes among the 3f + 1 behave. By default the seed chooses. */
  readonly byzantine?: ByzantineKind | "none";
  /** The number of built-in clients (default 10). Set it to 0 to run only your own `users`. */
  readonly clients?: number;
  /** The faults to inject: "all" (the default), "none", or a list of kinds. */
  readonly faults?: "all" | "none" | readonly Fault[];
  /** The mean time between two faults, for each kind or for `all`. The defaults range from 1.5 to 75 s. */
  readonly faultEveryMs?: FaultRates<Fault>;
  /** Mean pause between two operations of a built-in client; 500 ms by default. */
  readonly thinkMs?: number;
  /** Your own clients. */
  readonly users?: readonly WorldUser[];
  /** Called for each fault and each election, with its simulated time. */
  readonly onEvent?: (atMs: number, what: string) => void;
}

const NODES_MAX = 9;
const CLIENTS_MAX = 100;
const FOR_MS_MAX = 30 * 86_400_000;

/** Throws ARGUMENT for what no world can be; everything else is in the report. */
export async function runWorld(core: Core, options: WorldOptions): Promise<ClusterWorldReport> {
  const { seed, forMs = 60_000, nodes, clients = 10, faults = "all", thinkMs = 500 } = options;
  whole("seed", seed, 0, 0xffff_ffff);
  whole("forMs", forMs, 1, FOR_MS_MAX);
  if (nodes !== undefined) whole("nodes", nodes, 1, NODES_MAX);
  whole("clients", clients, 0, CLIENTS_MAX);
  whole("thinkMs", thinkMs, 1, FOR_MS_MAX);
  const armed = faults === "all" ? FAULTS : faults === "none" ? [] : faults.map(known);
  const { faultEveryMs = {}, consensus = "raft", byzantine } = options;
  if (!PROTOCOL_NAMES.includes(consensus))
    throw new TardigradeError(
      "ARGUMENT",
      `There is no protocol "${consensus}". Choose one of: ${PROTOCOL_NAMES.join(", ")}.`,
    );
  if (consensus === "pbft" && nodes !== undefined && nodes !== 4 && nodes !== 7)
    throw new TardigradeError("ARGUMENT", `PBFT needs 3f + 1 nodes: 4 or 7, not ${nodes}.`);
  if (byzantine !== undefined && consensus !== "pbft")
    throw new TardigradeError("ARGUMENT", "Only PBFT tolerates Byzantine nodes; choose the consensus pbft.");
  if (byzantine !== undefined && byzantine !== "none" && !BYZANTINE_KINDS.includes(byzantine))
    throw new TardigradeError(
      "ARGUMENT",
      `There is no Byzantine behaviour "${byzantine}". Choose one of: ${BYZANTINE_KINDS.join(", ")}, none.`,
    );
  checkRates(faultEveryMs, armed);
  return runClusterWorld({
    ...{ core, seed, forMs, clients, thinkMs },
    ...(nodes === undefined ? {} : { nodes }),
    ...(consensus === "pbft"
      ? { pbft: { byzantine } }
      : consensus === "raft"
        ? {}
        : { protocol: await PROTOCOLS[consensus].load() }),
    faults: armed,
    faultEveryMs,
    ...(options.users === undefined ? {} : { users: options.users }),
    ...(options.onEvent === undefined ? {} : { onEvent: options.onEvent }),
  });
}

function known(fault: Fault): Fault {
  if (FAULTS.includes(fault)) return fault;
  throw new TardigradeError("ARGUMENT", `There is no fault "${fault}". Choose from: ${FAULTS.join(", ")}.`);
}

function whole(name: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw new TardigradeError("ARGUMENT", `${name} must be a whole number from ${min} to ${max}.`);
}
