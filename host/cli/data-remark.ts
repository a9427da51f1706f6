/** Tells the user if the data folder of `--config` is not the one that they may expect. */
import type { Command } from "commander";
import { note } from "../terminal/output.ts";

/** These commands create the folder on purpose, or run on a simulated one. */
const UNCONCERNED = ["init", "restore", "simulate", "what-if"];

export async function remarkOnData(_program: Command, command: Command): Promise<void> {
  const { config, data } = command.opts<{ config?: string; data?: string }>();
  if (config === undefined || data !== undefined || UNCONCERNED.includes(command.name())) return;
  const isFleet = [command.parent, command.parent?.parent].some((one) => one?.name() === "fleet");
  const remark = isFleet
    ? (await import("../server/process/fleet-data.ts")).remarkOnFleetData(config)
    : (await import("../config/config-file.ts")).remarkOnData(config);
  if (remark !== undefined) note(remark);
}
