/** What depends on what, from what this node sees now. */
import type { AlertView } from "../../../model/service/alerts.ts";
import type { Part } from "../../../model/service/insight.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";

const [BROKER, UPLINK, STORE] = ["service:broker", "service:uplink", "service:store"];
const OF_CODE: Readonly<Record<string, string>> = {
  BROKER_UNREACHABLE: BROKER,
  FORWARD_BLOCKED: UPLINK,
  NO_MAJORITY: STORE,
};

export function ownNode({ ownership, site }: GatewayHost): string {
  return `box:${ownership.state()?.gateway ?? site}`;
}

/** The parts that an alert is about. */
export function partsOf(
  alert: Pick<AlertView, "code" | "devices" | "gateways">,
  host: GatewayHost,
): readonly string[] {
  const { code, devices, gateways } = alert;
  return (
    devices?.map((id) => `device:${id}`) ??
    (OF_CODE[code] ? [OF_CODE[code]] : gateways?.map((name) => `box:${name}`)) ?? [ownNode(host)]
  );
}

/** Nodes and services. */
export function backbone(host: GatewayHost): readonly Part[] {
  const { checks, state, cluster } = host.queries.health();
  // The information visits every device, and says nothing that matters here about a gateway that runs alone.
  const shared = cluster && host.queries.info().shared;
  const services = Object.entries({ broker: BROKER, forwarder: UPLINK, cluster: STORE }).flatMap(
    ([name, id]): Part[] => {
      const check = checks.find((one) => one.name === name);
      return check === undefined ? [] : [{ id, state: check.ok ? "ok" : "failed", needs: [] }];
    },
  );
  const needs = services.map(({ id }) => id);
  const others = new Set([
    ...(shared?.gateways ?? []),
    ...(shared?.copies ?? []).map(({ gateway }) => gateway),
  ]);
  others.delete(shared?.gateway ?? "");
  const nodes = [...others].map((name): Part => {
    const isHeard = shared?.copies?.find(({ gateway }) => gateway === name)?.isHeard ?? true;
    return { id: `box:${name}`, state: !isHeard ? "failed" : cluster?.live ? "ok" : "unknown", needs };
  });
  return [{ id: ownNode(host), state, needs }, ...nodes, ...services];
}

export function allParts(host: GatewayHost): readonly Part[] {
  const open = host.queries.alerts().filter(({ clearedMs }) => clearedMs === undefined);
  const alerted = new Map(
    open.flatMap((alert) => partsOf(alert, host).map((id) => [id, alert.code] as const)),
  );
  const isShared = host.ownership.state() !== undefined;
  const linkNeeds = new Map<string, readonly string[]>();
  const devices = [...host.projection.rows.values()]
    .filter(({ isRemoved }) => !isRemoved)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map(({ id, place, board, stopped }): Part => {
      const [other, presence] = [host.ownership.servedBy(id), host.presence(id)];
      const way =
        host.isCabled(id) || host.ownership.hangsAt(id) ? "serial" : host.isProxied(id) ? board : "MQTT";
      const node = other === undefined ? ownNode(host) : `box:${other}`;
      const link = `link:${way}${isShared ? ` at ${node.slice("box:".length)}` : ""}`;
      linkNeeds.set(link, way === "serial" ? [node] : [node, BROKER]);
      // Of another node's device the site's alerts tell.
      const isDown =
        other === undefined ? presence === "offline" : alerted.get(`device:${id}`) === "DEVICE_SILENT";
      const state =
        isDown || stopped ? "failed" : other === undefined && presence === "unknown" ? "unknown" : "ok";
      return { id: `device:${id}`, state, needs: [link, ...(place ? [`place:${place}`] : [])] };
    });
  const users = Map.groupBy(
    devices.flatMap(({ needs, state }) => needs.map((id) => ({ id, state }))),
    ({ id }) => id,
  );
  // Nobody hears a switch or a fuse: it has failed when all behind it have.
  const shared = [...users].map(
    ([id, all]): Part => ({
      id,
      state: all.length > 1 && all.every(({ state }) => state === "failed") ? "failed" : "ok",
      needs: linkNeeds.get(id) ?? [],
    }),
  );
  return [...devices, ...shared, ...backbone(host)].map((part) =>
    part.state === "ok" && alerted.has(part.id) ? { ...part, state: "degraded" } : part,
  );
}
