/** Runs a node on the real machine, and adds its HTTP server, its observers and the scans of its data. */

import { resolve } from "node:path";
import { reportUnexpectedTo } from "../../protocols/dropped-errors.ts";
import { startApi } from "../api/server.ts";
import type { ConfigPlace } from "../config/config-file.ts";
import type { Config } from "../config/load.ts";
import type { RunningGateway } from "../gateway/assembly/options.ts";
import { guardedBroker } from "../io/boundary.ts";
import { withGrowingHeap } from "../io/machine/small-heap.ts";
import { adminOptions } from "./admin/admin.ts";
import { noteOrigin } from "./backup/config-origin.ts";
import { closedOnFailure } from "./machine/closers.ts";
import { systemMachine } from "./machine/machine.ts";
import { openObservers } from "./monitoring/observers.ts";
import { apiOptions } from "./node/api-options.ts";
import { type OpenNode, openNode } from "./node/open-node.ts";
import { startScans } from "./repair/scan.ts";

export type { RunningGateway } from "../gateway/assembly/options.ts";

export interface GatewayProcess extends RunningGateway {
  /** Applies the settings that can change while the gateway runs. */
  apply(config: Config): void;
  /** Resolves when a check has found damage that a restart repairs. */
  readonly damaged: Promise<"damaged">;
}

export function runGateway(config: Config, place?: ConfigPlace): Promise<GatewayProcess> {
  return withGrowingHeap(async () => {
    const node = await openNode(config, systemMachine());
    return closedOnFailure(serve(node, config, place), node.closers, node.clock);
  });
}

async function serve(
  node: OpenNode,
  config: Config,
  place: ConfigPlace | undefined,
): Promise<GatewayProcess> {
  const { gateway, broker, shared, certificates, token, core, clock, logger, metrics, closers } = node;
  try {
    if (place !== undefined) noteOrigin(config.data, place.config);
  } catch (error) {
    logger.warn(`backups may lack the configuration until the next start: ${(error as Error).message}`);
  }
  closers.push(reportUnexpectedTo((text) => logger.warn(text)));
  const damaged = Promise.withResolvers<"damaged">();
  void node.state.laterCheck?.damaged.then(() => damaged.resolve("damaged"));
  closers.unshift(
    startScans({
      data: resolve(config.data),
      everyMs: config.store.scanSeconds * 1000,
      clock,
      logger,
      monitor: gateway.errorMonitor,
      // A gateway that keeps its state in memory does not use the database.
      onDamagedState: () =>
        config.store.state !== "memory" && !node.state.hasFailedRepair && damaged.resolve("damaged"),
    }),
  );
  const guarded = guardedBroker(broker, gateway.errorMonitor);
  await openObservers(config, {
    gateway,
    metrics,
    broker: guarded,
    clock,
    closers,
    certificatesEnd: certificates.ends,
  });
  const { host, port } = config.http;
  const api = await startApi({
    ...apiOptions(node),
    host,
    port,
    ...proxyOf(config),
    ...(certificates.http === undefined ? {} : { tls: certificates.http }),
    ...(place && adminOptions(config, place, guarded, node)),
  });
  closers.unshift(() => api.close());
  if (config.virtualAddress !== undefined) {
    const { openVirtualAddress } = await import("./site/virtual-address.ts");
    closers.unshift(
      openVirtualAddress(config.virtualAddress.hook, {
        site: config.site,
        shared,
        core,
        clock,
        logger,
        isAble: () => !gateway.isShedding(),
      }),
    );
  }
  return {
    gateway,
    apply: node.apply,
    httpPort: api.port,
    failed: node.failed,
    damaged: damaged.promise,
    reload: () => {
      logger.info(
        "reloading the certificates and the token file; to change other settings, use `tardi config set`, " +
          "or edit tardigrade.yaml and restart",
      );
      certificates.look();
      token.reload();
    },
    close: node.close,
  };
}

/** A proxy on this machine is believed as soon as a public URL says that there is one. */
function proxyOf({ http }: Config) {
  const {
    publicUrl,
    trustedProxies = publicUrl === undefined ? undefined : ["127.0.0.1", "::1"],
    corsOrigins,
  } = http;
  return {
    ...(publicUrl === undefined ? {} : { publicUrl }),
    ...(trustedProxies === undefined ? {} : { trustedProxies }),
    ...(corsOrigins === undefined ? {} : { corsOrigins }),
  };
}
