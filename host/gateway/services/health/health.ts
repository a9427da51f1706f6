/** The health of each device, and the history of all health. Changes are saved at each tick. */

import { TardigradeError } from "../../../../protocols/error.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import type { DeviceHealth, HealthChange, HealthCheck } from "../../../model/service/health.ts";
import { SavedLists } from "../../data/state/saved-lists.ts";
import type { Answering, GatewayHost } from "../../feature-api/feature.ts";
import { deviceHealthOf } from "./checks.ts";

/** Changes kept of the gateway, the cluster and each device; the oldest goes. */
export const CHANGES_MAX = 50;

export function health({
  state: store,
  clock,
  queries,
  events,
}: GatewayHost): Answering<"deviceHealth" | "healthHistory"> {
  const lists = new SavedLists<HealthChange>(store, "health/");
  /** The gist of each list's newest change, so that a look that finds nothing new reads no list. */
  const gists = new Map<string, string>();
  /** Returns the change, if it is one. */
  const note = (
    name: string,
    state: HealthChange["state"],
    checks: readonly HealthCheck[],
  ): HealthChange | undefined => {
    const reasons = checks.filter(({ ok }) => !ok).map((check) => `${check.name}: ${check.detail}`);
    const change = { timeMs: clock.wallMs(), state, reasons };
    if (gists.get(name) === gistOf(change)) return undefined;
    gists.set(name, gistOf(change));
    const before = lists.get(name);
    if (before[0] !== undefined && gistOf(before[0]) === gistOf(change)) return undefined;
    lists.set(name, [change, ...before].slice(0, CHANGES_MAX));
    return change;
  };
  const lookAtDevice = (id: string): void => {
    const device = queries.device(id);
    if (device === undefined) {
      gists.delete(`device/${id}`);
      return lists.set(`device/${id}`, []);
    }
    const { state, checks } = deviceHealthOf(device);
    if (state === "unknown" || device.servedBy !== undefined) return;
    const change = note(`device/${id}`, state, checks);
    if (change !== undefined) events.emit({ type: "health", offset: -1, device: id, health: change });
  };
  const lookAtGateway = (): void => {
    const { state, checks, cluster } = queries.health();
    note("gateway", state, checks);
    if (cluster !== undefined) note("cluster", cluster.state, cluster.checks);
  };
  const deviceHealth = (id: string): DeviceHealth => {
    const device = queries.device(id);
    if (device === undefined)
      throw new TardigradeError("DEVICE_UNKNOWN", `There is no device "${id.slice(0, 40)}".`);
    const open = queries
      .alerts()
      .filter(({ clearedMs, devices }) => clearedMs === undefined && devices?.includes(id));
    return {
      device: id,
      ...deviceHealthOf(device),
      openAlerts: open.length,
      history: lists.get(`device/${id}`),
    };
  };
  if ((lists.get("gateway")[0]?.state ?? "stopped") !== "stopped")
    note("gateway", "failed", [
      { name: "process", ok: false, detail: "crashed or lost power before this start" },
    ]);
  return {
    name: "health",
    presence: lookAtDevice,
    applied: (applied) => {
      for (const { type, row } of applied)
        if (type === "hello" || type === "edited" || type === "resources") lookAtDevice(row.id);
    },
    dueMs: ON_EVENTS,
    tick: () => {
      lookAtGateway();
      void lists.trySave();
    },
    answers: {
      deviceHealth,
      healthHistory: () => {
        lookAtGateway();
        return { gateway: lists.get("gateway"), cluster: lists.get("cluster") };
      },
    },
    close: () => {
      const { live, checks } = queries.health();
      if (!live) note("gateway", "failed", checks);
      note("gateway", "stopped", []);
      return lists.trySave();
    },
  };
}

/** Without the details, whose figures move all the time. */
function gistOf({ state, reasons }: HealthChange): string {
  return [state, ...reasons.map((reason) => reason.split(":", 1)[0])].join();
}
