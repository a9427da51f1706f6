/** What the HTTP API takes from an open node. */
import type { ApiOptions } from "../../api/server.ts";
import type { OpenNode } from "../node/open-node.ts";

export function apiOptions(node: OpenNode): Omit<ApiOptions, "port"> {
  const { gateway, shared, metrics, clock, logger } = node;
  return {
    ...node.token.options,
    ...node.access,
    ...(shared?.boxes && { siteNodes: shared.boxes }),
    service: gateway,
    operations: gateway.operations,
    meter: metrics.meter,
    metrics: metrics.metricsText,
    clock,
    logger,
  };
}
