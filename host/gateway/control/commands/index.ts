/** Commands: the gateway sends one to a device, and waits for the result. */

import { Type } from "typebox";
import { counter, duration } from "../../../io/metric-rows.ts";
import { knownDevice } from "../../../model/known-device.ts";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import { fields, OptionalWord, Word } from "../../../model/operations/schema-parts.ts";
import {
  COMMAND_FIELDS,
  COMMAND_ROUTE,
  Command,
  toCommand,
  withIdempotencyKey,
} from "../../../model/schemas/commands.ts";
import { declareFeature } from "../../feature-api/declaration.ts";
import { TIMEOUT_MS, timeoutOf } from "./timeouts.ts";

const OPERATIONS = [
  operation({
    summary: "Sends a command to a device and waits for its response",
    role: "operator",
    limited: "device",
    input: fields({ device: Word, ...COMMAND_FIELDS }),
    output: Command,
    mqtt: { verb: "command" },
    http: {
      ...COMMAND_ROUTE,
      path: "/api/devices/:id/commands",
      id: "sendCommand",
      toInput: (given) => withIdempotencyKey(given),
    },
    atOwner: {
      ...AT_OWNER,
      unanswered: "COMMAND_OUTCOME_UNKNOWN",
      within: (input, leftMs) => ({ ...input, timeoutMs: Math.min(input.timeoutMs ?? TIMEOUT_MS, leftMs) }),
      // A broker may deliver the request twice, and the key makes the owner run the command once.
      prepare: (input, newId) => ({
        input: { idempotencyKey: newId(), ...input },
        timeoutMs: timeoutOf(input),
      }),
    },
    handle: ({ device, ...command }, { service, by }) =>
      service.command(device, { ...toCommand(command), ...(command.name === "set" && { by }) }),
  }),
  operation({
    summary: "Lists the commands that wait for a device's response, with their progress",
    role: "viewer",
    limited: "device",
    input: fields({ device: Word, idempotencyKey: OptionalWord }),
    output: Type.Array(Command),
    mqtt: { verb: "commands/running" },
    http: {
      method: "GET",
      path: "/api/devices/:id/commands",
      id: "listRunningCommands",
      fields: {
        idempotencyKey: Type.Optional(Type.String({ description: "Only the command with this key" })),
      },
      check: ({ device }, service) => knownDevice(service, device),
    },
    atOwner: AT_OWNER,
    handle: ({ device, idempotencyKey }, { service }) => service.runningCommands(device, idempotencyKey),
  }),
] as const;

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
