/**
 * Recovery without people, in one list.
 *
 *   kind      done by                         its limit                             default
 *   app       app-restarts.ts                 three tries a day                     off
 *   link      links/reopening.ts              back-off up to 10 s                   on
 *   plugin    host/gateway/devices/plain/plugin-decoder.ts   a breaker, then 15 minutes of rest    on
 *   takeover  host/cluster/ownership          not before the node's lease has ended  always
 */

import { requestError } from "../../../../protocols/error.ts";
import { dueWhile } from "../../../io/every.ts";
import type { RecoveryChange, RecoveryService, RecoveryView } from "../../../model/service/recovery.ts";
import type { RecoveryLog } from "../../data/errors/recovery-log.ts";
import type { Feature, GatewayHost } from "../../feature-api/feature.ts";
import { AppRestarts, RESTART_TAG } from "./app-restarts.ts";

export const recovery: Feature<keyof RecoveryService, { readonly supervisor: RecoveryLog }> = (host) => {
  const log = host.supervisor;
  const apps = new AppRestarts(host, log);
  const view = (): RecoveryView => {
    const allowed = [...host.projection.rows.values()]
      .filter(({ tags, isRemoved }) => !isRemoved && tags?.includes(RESTART_TAG))
      .map(({ id }) => ({ kind: "app" as const, target: id, enabled: true }));
    return {
      actions: log.actions,
      switches: [...log.switches("link"), ...log.switches("plugin"), ...allowed],
    };
  };
  return {
    name: "recovery",
    applied: (applied) => {
      for (const one of applied)
        if (one.type === "error" && one.name === "APP_TRAP") apps.trapped(one.row.id);
    },
    ownershipGained: takeovers(host, log),
    dueMs: () => dueWhile(host.projection.rows.values().some(({ stopped }) => stopped)),
    tick: () => {
      apps.look();
      void log.save();
    },
    answers: { recovery: view, switchRecovery: (change) => setSwitch(host, log, change).then(view) },
    close: () => log.save(),
  };
};

async function setSwitch({ queries }: GatewayHost, log: RecoveryLog, change: RecoveryChange): Promise<void> {
  const { kind, target = "", enabled, by } = change;
  if (kind === "takeover")
    throw requestError(
      "Takeovers cannot be turned off, because the failed node's devices would have no owner. To undo a " +
        "takeover, restart that node.",
    );
  if (kind === "app" && target === "")
    throw requestError(
      "Name a device. A restarted app drives its outputs again, so app restarts must be turned on for each device separately.",
    );
  if (kind === "app") await queries.note(target, { [enabled ? "addTags" : "removeTags"]: [RESTART_TAG] });
  else await log.switch(change);
  const position = enabled ? "on" : "off";
  const message = `Restarts were switched ${enabled === null ? "to the default" : position}.`;
  log.note({ kind, target, outcome: "switched", message, by });
  await log.save();
}

/** Called when the devices are shared anew. */
function takeovers({ ownership }: GatewayHost, log: RecoveryLog): () => void {
  let before = ownership.state()?.gateways ?? [];
  const note = (target: string, message: string): void =>
    log.note({ kind: "takeover", target, outcome: "done", message });
  return () => {
    const { gateways = [], isSettled = false } = ownership.state() ?? {};
    if (!isSettled) return;
    for (const node of before)
      if (!gateways.includes(node))
        note(node, `The node is unreachable, so its devices moved to ${gateways.join(", ")}.`);
    for (const node of before.length === 0 ? [] : gateways)
      if (
        !before.includes(node) &&
        log.actions.some(({ kind, target }) => kind === "takeover" && target === node)
      )
        note(node, "The node is back, and owns its share of the devices again.");
    before = gateways;
  };
}
