/**
 * `tardi cluster witness`: a vote for a site of two nodes, so that either may die. It runs on whatever is
 * always on, such as a NAS; it stores who belongs and who serves what, and nothing that a device says.
 */

import { resolve } from "node:path";
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { requestError } from "../../../protocols/error.ts";
import { configOf } from "../../config/config-file.ts";
import { CONFIG_FILES } from "../../config/file-names.ts";
import { readMembership } from "../../config/membership-file.ts";
import { openCore } from "../../core/core.ts";
import { readCoreBytes } from "../../core/core-bytes.ts";
import { createLogger } from "../../observe/logger.ts";
import { note } from "../../terminal/output.ts";
import { hideFromGit } from "../data/git-ignore.ts";
import { mendSmallFiles } from "../data/small-files.ts";
import { endWithin, FAILED_MS, STOP_MS } from "../machine/end-within.ts";
import { systemMachine } from "../machine/machine.ts";
import type { NodeOptions } from "../site/inviting.ts";
import { takeUp } from "../site/joining.ts";
import { openSiteNode } from "../site/site-node.ts";

/** Exit code. Runs until it is told to stop. */
export async function witnessCommand(
  line: string | undefined,
  options: NodeOptions & { readonly announce?: boolean },
): Promise<number> {
  if (line !== undefined) await takeUp(line, options, true);
  const { config } = configOf(options.config, options.data);
  if (line !== undefined) hideFromGit(options.config ?? CONFIG_FILES[0], config.data);
  await mendSmallFiles(config.data);
  const membership = readMembership(config.data);
  if (membership?.isWitness !== true)
    throw requestError(
      "This folder does not belong to a witness yet: run `tardi cluster invite` on a node, and pass the " +
        "invitation to this command.",
    );
  const machine = systemMachine();
  const { clock } = machine;
  const lock = await machine.disk(resolve(config.data)).lock("lock");
  const failed = Promise.withResolvers<Error>();
  const ended = Promise.withResolvers<undefined>();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => ended.resolve(undefined));
  const node = await openSiteNode(config.data, membership, {
    core: openCore(readCoreBytes()),
    machine,
    onFatal: failed.resolve,
    discovery: config.discovery,
    logger: createLogger({ level: config.log.level, clock }),
  });
  if (options.announce) process.stdout.write(`${JSON.stringify({ type: "ready" })}\n`);
  else
    note(
      `${membership.gateway} is running as a witness of site ${membership.site} on port ${membership.port}.`,
    );
  const failure = await Promise.race([failed.promise, ended.promise]);
  endWithin(failure === undefined ? STOP_MS : FAILED_MS, failure === undefined ? 0 : 1);
  if (failure !== undefined) note(`The witness is stopping: ${failure.message}`);
  await node.close().catch(ignoring(OUTAGES, DISK_FAILURES));
  await lock.release();
  return failure === undefined ? 0 : 1;
}
