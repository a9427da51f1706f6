/** Commands: the gateway sends one to a device, and waits for the result. */

import { counter, duration } from "../../../io/metric-rows.ts";
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const commands = declareFeature({
  load: async () => (await import("./open-commands.ts")).commands,
  operations: OPERATIONS,
  metrics: [
    counter("tardigrade_commands_total", "Commands sent to devices, by outcome.", ["state"]),
    counter(
      "tardigrade_command_results_unexpected_total",
      "Command results that matched no pending command, because they were late, repeated or unknown.",
    ),
    duration("tardigrade_command_seconds", "Time from sending a command until the device responds."),
  ],
});
