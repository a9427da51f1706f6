/** What the features get of a gateway. */
import type { Session } from "../data/ingest/session.ts";
import type { Dispatcher } from "../feature-api/dispatcher.ts";
import type { GatewayHost } from "../feature-api/feature.ts";
import type { Parts } from "./device-parts.ts";
import { OPERATIONS } from "./operation-table.ts";
import type { GatewayOptions } from "./options.ts";
import type { Queries } from "./queries.ts";

/** The result has more than GatewayHost, because a feature may ask for options of its own. */
export function featureHost(options: GatewayOptions, parts: Parts, queries: Queries, operations: Dispatcher) {
  const { features, ownership, ingest, presence, links, proxies, meanings, row } = parts;
  const openSession = (device: string): Session | undefined => {
    const known = ingest.sessions.get(device);
    return known?.open ? known : undefined;
  };
  return {
    ...options,
    ...parts,
    queries: queries.answers,
    longReads: queries.longReads,
    operations,
    table: OPERATIONS,
    serviceOf: (feature) => features.all.find(({ name }) => name === feature)?.service,
    addDevice: (id, onReleased) => proxies.addVirtual(id, onReleased),
    slot: () => options.copies?.slot?.() ?? 0,
    presence: (device) => presence.state(device),
    heard: (device) => presence.lastHeard(device),
    isGone: (device) => presence.isGone(device),
    isAsleep: (device) => parts.departures.isAsleep(device),
    waitingChanged: (device) => {
      if (row(device)?.sleep !== undefined) features.tell("waitingChanged", device);
    },
    openSession,
    session: (device) => (ownership.serves(device) ? openSession(device) : undefined),
    readOnly: (device) => [...new Set([...links.readOnly(device), ...meanings.readOnlyOf(row(device))])],
    failureOf: (device, commandId) => links.failureOf(device, commandId),
    ask: (device, states) => proxies.ask(device, states),
    flush: (device) => proxies.flush(device),
    write: (device, write) => proxies.write(device, write),
    isCabled: (device) => links.isCabled(device),
    unstored: (device) => features.tell("unstored", device),
    commanded: (device, name) => features.tell("commanded", device, name),
  } satisfies Omit<GatewayHost, "ranUntilMs"> & Record<string, unknown>;
}
