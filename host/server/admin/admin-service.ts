/** Assembles what the routes for admins need from a running gateway. */

import { once } from "node:events";
import { createServer } from "node:net";
import { resolve } from "node:path";
import { requestError } from "../../../protocols/error.ts";
import type { AdminService } from "../../api/admin/schemas.ts";
import type { ConfigPlace } from "../../config/config-file.ts";
import type { Config } from "../../config/load.ts";
import { isMember, MEMBER_PORT, readMembership } from "../../config/membership-file.ts";
import { furtherListeners } from "../../config/sections/listeners.ts";
import type { Broker } from "../../io/seams.ts";
import { FAMILIES } from "../../model/family-names.ts";
import type { OpenNode } from "../node/open-node.ts";
import { ownGateway } from "../settings/review/own-gateway.ts";
import { beginSite, inviteTo } from "../site/inviting.ts";
import { accessService } from "./access-service.ts";
import { DeviceSearch } from "./device-search.ts";
import { listService } from "./list-service.ts";

export function adminService(
  config: Config,
  place: ConfigPlace,
  broker: Broker,
  { clock, gateway, devices, refused }: Pick<OpenNode, "clock" | "gateway" | "devices" | "refused">,
): AdminService {
  const { mqtt, plain, site } = config;
  const data = resolve(config.data);
  const isSite = (): boolean => isMember(data) || config.cluster !== undefined;
  // At an external broker, overlapping subscriptions could deliver a reading twice.
  const search = mqtt.mode === "external" ? undefined : new DeviceSearch(plain, broker, clock);
  return {
    ...accessService(data),
    ...listService(place, isSite(), ownGateway({ gateway, devices })),
    discovery: async () => {
      const found = await search?.look();
      return {
        ...(search && { broker: { host: mqtt.host, port: mqtt.port, hasTls: Boolean(mqtt.tls) } }),
        listeners: furtherListeners(mqtt),
        refused: refused.list(),
        families: FAMILIES.map((family) => ({
          family,
          isRead: plain.families.includes(family),
          unread: [...(found?.get(family) ?? [])].sort(),
        })),
      };
    },
    backup: async () => (await import("./backup-download.ts")).backupForDownload(data),
    createSite: async (node) => {
      if (isSite()) throw requestError("This gateway is part of a site already.");
      if (config.store.state === "memory")
        throw requestError("A node of a site needs the setting store.state: lmdb.");
      await requireFreePort(node.port ?? MEMBER_PORT);
      await beginSite(data, site, node);
    },
    invite: async () => {
      const membership = readMembership(data);
      if (membership !== undefined) return inviteTo(data, membership);
      throw requestError(
        isSite()
          ? "The nodes of this site join through their section `cluster`, and need no invitation."
          : "Make this gateway the first node of a site before you invite another.",
      );
    },
  };
}

/** A gateway that cannot listen there would not start again, and its admin may be far away. */
async function requireFreePort(port: number): Promise<void> {
  const server = createServer().listen(port, "127.0.0.1");
  await once(server, "listening").catch(() => {
    throw requestError(`The port ${port} is in use or not allowed. Choose another.`);
  });
  await once(server.close(), "close");
}
