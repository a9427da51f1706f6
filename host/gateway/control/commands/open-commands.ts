/**
 * Commands, as a gateway's other parts make them: who is there, what the log and the state know of earlier
 * ones.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { codeOf } from "../../../model/ports.ts";
import type { CommandRequest, CommandView } from "../../../model/service/commands.ts";
import { keptCommands } from "../../data/state/kept-commands.ts";
import type { OpenShare } from "../../data/storing/ownership-gate.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { decideCommand } from "../outputs/people.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { refusalOf } from "../outputs/refusals.ts";
import { Commands } from "./commands.ts";

export const commands: Feature<"command" | "runningCommands", { readonly share?: OpenShare }> = (host) => {
  const isShared = host.share !== undefined;
  const { appender, clock, monitor, meter, random, projection, events, ownership } = host;
  const { rows } = projection;
  const kept = keptCommands(host.state);
  const ids = [...[...rows.values()].map(({ lastCommandId }) => lastCommandId), ...kept.map(({ id }) => id)];
  const open = new Commands({
    ...{ appender, clock, monitor, meter, kept },
    send: (device, message) => host.send(device, message),
    onChange: (command, offset) => {
      if (command.state === "sent" && command.percent === undefined)
        host.commanded(command.device, command.name);
      events.emit({ type: "command", offset, command });
    },
    onBegin: (device, { name, args = {}, by, ticket }, timeoutMs) =>
      name === "set" && (host.isProxied(device) || rows.get(device)?.model !== undefined)
        ? decideCommand(host.serviceOf("outputs") as Reconciler, device, {
            args,
            by,
            isStep: ticket !== undefined,
            timeoutMs,
          })
        : undefined,
    failureOf: (device, id) => host.failureOf(device, id),
    isKnown: (device) => rows.has(device),
    takes: (device) => (host.isProxied(device) ? undefined : (rows.get(device)?.arguments ?? [])),
    reach: (device) => {
      const session = host.session(device);
      if (session === undefined || host.isGone(device)) return undefined;
      return { boot: session.helloBoot, uptime: session.uptime };
    },
    askHello: (device) => {
      // For one that does not speak our protocol we would answer ourselves.
      if (!host.isProxied(device)) host.send(device, { kind: "helloRequest", code: 0 });
    },
    lastId: ids.reduce((highest, id) => Math.max(highest, id), 0),
    ...(isShared ? { randomId: random.u32() } : {}),
  });
  return {
    name: "commands",
    greeted: (device) => open.reopened(device),
    commandResult: (device, result) => {
      // A repeated command is answered twice, and nobody waits for the second answer.
      if (!open.answer(device, result)) meter.count("tardigrade_command_results_unexpected_total");
    },
    commandProgress: (device, progress) => open.progress(device, progress),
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
