/** Takes up the commands that still waited for a sleeping board when the gateway stopped. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { codeOf } from "../../../model/ports.ts";
import { keptCommands } from "../../data/state/kept-commands.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import type { Commands } from "./commands.ts";

/** Only a gateway that runs alone may call this. In a site, the caller may have asked another node meanwhile. */
export function resumeQueued(host: GatewayHost, commands: Commands): void {
  // The commands in a backup may have run since.
  if ((host.serviceOf("outputs") as Reconciler | undefined)?.wasRestored) return;
  const nowMs = host.clock.wallMs();
  const unsent = keptCommands(host.state).filter(({ sent, answer }) => (sent ?? answer) === undefined);
  for (const { device, key, name, args, askedMs, expiresMs = 0 } of unsent) {
    // A clock that is behind cannot tell whether the command has expired.
    if (nowMs >= expiresMs || nowMs < askedMs) continue;
    const given = Object.fromEntries(JSON.parse(args) as [string, Value][]);
    commands
      .run(device, { name, args: given, timeoutMs: Math.ceil(expiresMs - nowMs), idempotencyKey: key })
      .catch((error: unknown) =>
        host.logger.info(`the queued command ${name} has ended with ${codeOf(error)}`, { device }),
      );
  }
}
