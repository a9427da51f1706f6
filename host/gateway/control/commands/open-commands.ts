/** Commands as a feature of the gateway. */
import { TardigradeError } from "../../../../protocols/error.ts";
import { codeOf } from "../../../model/ports.ts";
import type { CommandRequest, CommandView } from "../../../model/service/commands.ts";
import type { OpenShare } from "../../data/storing/ownership-gate.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { refusalOf } from "../outputs/refusals.ts";
import { Commands } from "./commands.ts";
import { resumeQueued } from "./queued-commands.ts";

export const commands: Feature<"command" | "runningCommands", { readonly share?: OpenShare }> = (host) => {
  const { meter, ownership } = host;
  const open = new Commands(host, host.share !== undefined);
  if (host.share === undefined) resumeQueued(host, open);
  return {
    name: "commands",
    greeted: (device) => open.reopened(device),
    commandResult: (device, result) => {
      // A repeated command is answered twice, and nobody waits for the second answer.
      if (!open.answer(device, result)) meter.count("tardigrade_command_results_unexpected_total");
    },
    commandProgress: (device, progress) => open.progress(device, progress),
    keepsAwake: (device) => open.keepsAwake(device),
    waitingFor: ({ id }) => {
      const { length } = open.running(id);
      return length === 0 ? undefined : { commands: length };
    },
    handedOver: (device, error) => open.abandon(device, error),
    answers: {
      runningCommands: (device, idempotencyKey) => open.running(device, idempotencyKey),
      command: async (device, request) => {
        ownership.mustServe(device);
        const row = request.name === "set" && host.isProxied(device) ? host.row(device) : undefined;
        for (const [key, value] of Object.entries(request.args ?? {})) {
          const refusal = row && refusalOf(host.meanings, row, key, value);
          if (refusal) throw new TardigradeError("REQUEST_INVALID", `${device} was not changed: ${refusal}`);
        }
        return traced(host, device, request, open.run(device, request));
      },
    },
    info: () => ({ totals: { commandsSent: open.totals.sent, commandsAcked: open.totals.acked } }),
    close: () => open.close(),
  };
};

function traced(
  { tracer, clock, row }: GatewayHost,
  device: string,
  { name, traceparent }: CommandRequest,
  running: Promise<CommandView>,
): Promise<CommandView> {
  if (tracer === undefined) return running;
  const begun = { device, name, traceparent, boot: row(device)?.boot ?? 0, startMs: clock.wallMs() };
  running.then(
    ({ id }) => tracer.commanded({ ...begun, seq: id }),
    (error: unknown) => tracer.commanded({ ...begun, seq: 0, error: codeOf(error) }),
  );
  return running;
}
