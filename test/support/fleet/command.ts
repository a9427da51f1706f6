/** Runs a command of `tardi fleet` in the test's process, and resolves with what it prints as JSON. */
import { Command } from "commander";
import { vi } from "vitest";
import { addFleetServer } from "../../../host/cli/fleet/server-options.ts";

export async function fleetCommand(line: string, config: string) {
  using output = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  using _notes = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const program = new Command().exitOverride();
  addFleetServer(program);
  await program.parseAsync(["fleet", ...line.split(" "), "--config", config, "--json"], { from: "user" });
  return JSON.parse(String(output.mock.lastCall?.[0]));
}
