/** Shadows: the values that a device should have (desired), those that it reports, and the difference. */

import type { ShadowService, ShadowView } from "../../../model/service/shadows.ts";
import type { Applied } from "../../data/state/apply-message.ts";
import { contentOf } from "../../data/state/desired-keys.ts";
import { conflictsOf } from "../../data/state/desired-replica.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { shownDesired } from "../../data/state/shown-desired.ts";
import type { Answering, GatewayHost } from "../../feature-api/feature.ts";
import type { AppData } from "../app-data/app-data.ts";
import { isLeftBehind } from "../outputs/board-units.ts";
import { desire } from "../outputs/people.ts";
import type { Reconciler } from "../outputs/reconciler.ts";
import { acceptedValues, splitVariables, VariableStore } from "./variable-store.ts";

export function shadows(host: GatewayHost): Answering<keyof ShadowService> {
  const reconciler = host.serviceOf("outputs") as Reconciler;
  const store = new VariableStore(host);
  const changed = (applied: readonly Applied[]): void => {
    store.applied();
    for (const { type, offset, row } of applied)
      if (type === "desired" || type === "reported" || (type === "edited" && row.appData))
        host.events.emit({ type: "shadow", offset, shadow: viewOf(host, row) });
  };
  return {
    name: "shadows",
    service: store,
    applied: changed,
    copied: changed,
    answers: {
      shadow: (device) => viewOf(host, reconciler.rowOf(device)),
      setDesired: async (device, given, options = {}) => {
        const patch = (host.serviceOf("appData") as AppData).patchOf(device, given);
        const { variables, others } = splitVariables(host.row(device), patch);
        // A request that is refused changes nothing.
        if (variables) acceptedValues(reconciler.rowOf(device), variables);
        const hasDesired = others !== undefined || options.ifVersion !== undefined;
        const stored = hasDesired ? desire(reconciler, device, others ?? {}, options) : undefined;
        // The response shows this change, which the row may not have yet, and no later one.
        const desired = reconciler.store.current(reconciler.rowOf(device));
        const outputs = reconciler.book.all(device);
        await stored;
        if (variables) await store.set(reconciler.rowOf(device), variables);
        const { conflicts: _, ...view } = viewOf(host, { ...reconciler.rowOf(device), desired, outputs });
        const conflicts = desired.keys === undefined ? [] : contentOf(desired.keys).conflicts;
        return conflicts.length === 0 ? view : { ...view, conflicts };
      },
    },
  };
}

function viewOf(host: GatewayHost, row: DeviceRow): ShadowView {
  const shown = shownDesired(row);
  const reported = row.reported.entries;
  const readOnly = host.readOnly(row.id);
  return {
    device: row.id,
    ...shown,
    reported,
    delta: Object.fromEntries(
      Object.entries(shown.desired).filter(
        ([key, value]) => reported[key] !== value && !isLeftBehind(row, key),
      ),
    ),
    version: row.desired.version,
    reportedVersion: row.reported.version,
    ...conflictsOf(row),
    ...(host.serviceOf("appData") as AppData).viewOf(row, shown.desired),
    ...(readOnly.length > 0 && { readOnly }),
  };
}
