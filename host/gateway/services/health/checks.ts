/** From what is known of a device or a cluster to its health. */

import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { DeviceHealth, Health, HealthCheck } from "../../../model/service/health.ts";
import type { GatewayInfo } from "../../../model/service/service.ts";
import { WEAK_SIGNAL_DBM } from "../../data/state/device-resources.ts";

/** A board that uses more of its stack, outbox or processor is degraded. */
const SHARE_MAX = 0.9;
/** Where the industrial range of most chips ends. */
const TEMPERATURE_C_MAX = 85;

type Device = Pick<DeviceSummary, "state" | "stopped" | "servedBy" | "resources">;

export function deviceHealthOf(device: Device): Omit<DeviceHealth, "device" | "history" | "openAlerts"> {
  const { state, stopped, servedBy } = device;
  const live = state === "online";
  const started = stopped === undefined;
  const unknown =
    servedBy === undefined
      ? "no message since the gateway started"
      : `its owner, the node ${servedBy}, has not reported it`;
  const checks = [
    { name: "link", ok: live, detail: state === "unknown" ? unknown : state },
    { name: "app", ok: started, detail: started ? "started" : `stopped with ${stopped}` },
    ...resourceChecks(device),
  ];
  return {
    started,
    live,
    ready: live && started,
    state: state === "unknown" ? state : stateOf(live, checks),
    checks,
  };
}

function resourceChecks({ resources, state }: Device): HealthCheck[] {
  if (resources === undefined) return [];
  const { stackUsedBytes = 0, stackBytes, outboxShare, processorShare, temperatureC, signalDbm } = resources;
  const stack = stackBytes ? stackUsedBytes / stackBytes : undefined;
  const { heapUsedBytes = 0, heapBytes, missedTimerCalls } = resources;
  const heap = heapBytes ? heapUsedBytes / heapBytes : undefined;
  const checks = Object.entries({ stack, heap, outbox: outboxShare, processor: processorShare }).flatMap(
    ([name, share]) =>
      share === undefined
        ? []
        : { name, ok: share <= SHARE_MAX, detail: `${Math.round(share * 100)} % used` },
  );
  // The count never falls, so one busy moment would otherwise leave the device degraded for ever.
  if (missedTimerCalls)
    checks.push({
      name: "timers",
      ok: true,
      detail: `${missedTimerCalls} calls missed since the app started`,
    });
  if (temperatureC !== undefined)
    checks.push({ name: "temperature", ok: temperatureC <= TEMPERATURE_C_MAX, detail: `${temperatureC} °C` });
  if (signalDbm !== undefined && state === "online")
    checks.push({ name: "signal", ok: signalDbm > WEAK_SIGNAL_DBM, detail: `${signalDbm} dBm` });
  return checks;
}

export function clusterHealthOf(
  shared: Omit<NonNullable<GatewayInfo["shared"]>, "serves">,
  started: boolean,
): Health {
  const { gateway, gateways, isSettled, copies = [] } = shared;
  const live = gateways.includes(gateway);
  const checks = [
    { name: "lease", ok: live, detail: live ? "held" : "no lease from the replicated store" },
    { name: "ownership", ok: isSettled, detail: isSettled ? "settled" : "devices are moving between nodes" },
    ...copies.map(({ gateway: node, isHeard, lacksHistory = false, differs = false, behindBytes }) => {
      if (isHeard && differs)
        return { name: `box ${node}`, ok: false, detail: "its history differs from another node's" };
      const copy = lacksHistory ? "still fetching history" : `${behindBytes} bytes behind`;
      return { name: `box ${node}`, ok: isHeard && !lacksHistory, detail: isHeard ? copy : "unreachable" };
    }),
  ];
  return { started, live, ready: live && isSettled, state: stateOf(live, checks), checks };
}

export function stateOf(live: boolean, checks: readonly HealthCheck[]): Health["state"] {
  if (!live) return "failed";
  return checks.every(({ ok }) => ok) ? "ok" : "degraded";
}

/** Such as "degraded (broker); 1 open alert". */
export function healthSummary(own: Health, cluster: Health | undefined, openAlerts: number): string {
  const textOf = ({ state, checks }: Health): string => {
    const names = checks.filter(({ ok }) => !ok).map(({ name }) => name);
    return names.length === 0 ? state : `${state} (${names.join(", ")})`;
  };
  const parts = [];
  if (own.started === false) parts.push("starting");
  if (own.state !== "ok") parts.push(textOf(own));
  if (cluster !== undefined && cluster.state !== "ok") parts.push(`cluster ${textOf(cluster)}`);
  if (openAlerts > 0) parts.push(`${openAlerts} open alert${openAlerts === 1 ? "" : "s"}`);
  return parts.join("; ") || "ok";
}
