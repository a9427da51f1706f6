/** Makes one attempt at a step, on the node that owns the step's device. */

import { TardigradeError } from "../../../../../protocols/error.ts";
import type { Action, ActionResult } from "../../../../model/service/automations.ts";
import type { CommandTicket } from "../../../../model/service/commands.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { sentToOf } from "../../commands/commands.ts";
import type { Reconciler } from "../../outputs/reconciler.ts";
import type { VariableStore } from "../../shadows/variable-store.ts";
import { ATTEMPT_MS } from "../operations.ts";
import { StepDecisions } from "./step-decisions.ts";

/** The ids of tickets stay below those of other commands, which follow the seconds since 1970. */
const TICKET_IDS = 2 ** 30;

/** Throws LINK_DOWN while the device is offline. */
export function ticketFor(host: GatewayHost, device: string): CommandTicket {
  host.ownership.mustServe(device);
  const sent = sentToOf(host, device);
  if (sent !== undefined) return { id: 1 + (host.random.u32() % TICKET_IDS), ...sent };
  throw new TardigradeError(
    "LINK_DOWN",
    host.row(device) ? `${device} is offline.` : `There is no device ${device}.`,
  );
}

/** Resolves when the device has confirmed the action. */
export async function act(reconciler: Reconciler, action: Action, by: string): Promise<ActionResult> {
  const { host } = reconciler;
  const { device, kind, command: name = "", values: args } = action;
  host.ownership.mustServe(device);
  if (host.row(device) === undefined)
    throw new TardigradeError("DEVICE_UNKNOWN", `There is no device ${device}.`);
  if (kind === "variables") {
    await (host.serviceOf("shadows") as VariableStore).set(reconciler.rowOf(device), args, action.step);
    return {};
  }
  if (kind !== "command") return (await new StepDecisions(reconciler, action)[kind]()) ?? {};
  const { ticket = ticketFor(host, device) } = action;
  const idempotencyKey = `ticket ${ticket.id} ${ticket.sinceUs}`;
  await host.queries.command(device, { name, args, ticket, by, idempotencyKey, timeoutMs: ATTEMPT_MS });
  return {};
}
