/** The site of the drill, with a pager that notes which node has sent each notification. */
import { onTestFinished } from "vitest";
import type { GatewayOptions } from "../../../../host/gateway/assembly/options.ts";
import type { Notification, SiteAlerts } from "../../../../host/model/alerts/settings.ts";
import type { SimulatedNode } from "../../../../host/simulation/tools/site/node.ts";
import { World } from "../../../../host/simulation/tools/site/world.ts";
import { DrillSite } from "../../../../host/simulation/workloads/drill/drill-site.ts";

interface Changes {
  readonly onSending?: (node: SimulatedNode) => void;
  readonly gateway?: (node: SimulatedNode, options: GatewayOptions) => Partial<GatewayOptions>;
  readonly alerts?: (node: SimulatedNode, real: SiteAlerts) => Partial<SiteAlerts>;
}

export async function siteOf(seed: number, changes: Changes = {}) {
  const got: (Notification & { node: string })[] = [];
  const world = new World({ seed });
  onTestFinished(() => world.close());
  const site = await new DrillSite(world, {
    adjust: (options, node) => {
      const travel = () => new Promise<void>((resolve) => options.clock.alarm(50, resolve));
      const send = async (notification: Notification) => {
        changes.onSending?.(node);
        await travel();
        got.push({ ...notification, node: node.name });
        await travel();
      };
      const settings = { receivers: [{ name: "pager", send }] };
      const real = options.alerts?.site as SiteAlerts;
      const alerts = { settings: () => settings, site: { ...real, ...changes.alerts?.(node, real) } };
      return { ...options, alerts, ...changes.gateway?.(node, options) };
    },
  }).open();
  await world.pass("3m");
  return { world, site, got };
}
