/** `tardi cluster run`: runs one node of the replicated store until it gets a signal or its log fails. */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { NodeAddresses } from "../../cluster/kv-node.ts";
import { systemClock } from "../../io/clock.ts";
import { tierUpEarly } from "../../io/machine/tier-up.ts";
import { createLogger, type LoggerLevel } from "../../observe/logger.ts";
import { note, progress } from "../../terminal/output.ts";
import { endWithin, FAILED_MS, STOP_MS } from "../machine/end-within.ts";
import { type ClusterNodeOptions, openClusterNode } from "../store-node/store-node.ts";
import { endWithStarter } from "./lifeline.ts";

export async function clusterRunCommand(
  options: Omit<ClusterNodeOptions, "logger"> & {
    readonly logLevel: LoggerLevel;
    readonly announce?: boolean;
  },
): Promise<number> {
  endWithStarter();
  tierUpEarly();
  const { id, nodes, data, announce } = options;
  const line = announce
    ? undefined
    : progress(`Node ${id} of cluster ${options.cluster} (${data})`, { isLogging: true });
  const logger = createLogger({ level: options.logLevel, clock: systemClock(), base: { node: id } });
  const running = await openClusterNode({ ...options, logger }).catch((error: unknown) => {
    endWithin(0, 1);
    throw error;
  });
  const own = nodes.get(id) as NodeAddresses;
  line?.done(`listening for nodes at ${own.peer}, and for clients at ${own.client}`);
  if (announce) process.stdout.write(`${JSON.stringify({ type: "ready", id })}\n`);
  const how = await Promise.race([running.failed, signalled()]);
  if (how instanceof Error) {
    note(`Node ${id} is stopping: ${how.message}`);
    endWithin(FAILED_MS, 1);
    await running.close().catch(ignoring(OUTAGES, DISK_FAILURES));
    return 1;
  }
  endWithin(STOP_MS, 0);
  await running.close();
  return 0;
}

function signalled(): Promise<"signal"> {
  return new Promise((resolve) => {
    process.once("SIGTERM", () => resolve("signal"));
    process.once("SIGINT", () => resolve("signal"));
  });
}
