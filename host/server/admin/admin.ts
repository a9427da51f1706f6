/** The parts of the HTTP API that only a gateway with a configuration file has. */

import type { AdminService } from "../../api/admin/schemas.ts";
import type { ApiOptions } from "../../api/server.ts";
import type { ConfigPlace } from "../../config/config-file.ts";
import type { Config } from "../../config/load.ts";
import type { Broker } from "../../io/seams.ts";
import type { OpenNode } from "../node/open-node.ts";
import { ownGateway } from "../settings/review/own-gateway.ts";
import { configService } from "../settings/service.ts";

export function adminOptions(
  config: Config,
  place: ConfigPlace,
  broker: Broker,
  node: Pick<OpenNode, "clock" | "gateway" | "devices" | "refused">,
): Pick<ApiOptions, "config" | "admin"> {
  let service: Promise<AdminService> | undefined;
  return {
    config: configService(place, ownGateway(node)),
    admin: () => {
      service ??= import("../admin/admin-service.ts").then(({ adminService }) =>
        adminService(config, place, broker, node),
      );
      return service;
    },
  };
}
