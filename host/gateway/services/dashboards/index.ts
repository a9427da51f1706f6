/** Saved dashboards: pages of cards and tiles that all users of a site share. */

import { Type } from "typebox";
import { findDashboard } from "../../../model/dashboards/layout.ts";
import {
  Dashboard,
  DashboardEdit,
  DashboardId,
  type DashboardService,
} from "../../../model/dashboards/schemas.ts";
import { operationsOn } from "../../../model/operations/operation.ts";
import { fields, NoFields, Nothing } from "../../../model/operations/schema-parts.ts";
import type { Visible } from "../../../model/visible.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<DashboardService>();

export const dashboards = declareFeature({
  operations: [
    operation({
      summary: "Lists the saved dashboards",
      role: "viewer",
      limited: "filtered",
      input: NoFields,
      output: Type.Object({ dashboards: Type.Array(Dashboard) }),
      mqtt: { verb: "dashboards" },
      http: { method: "GET", path: "/api/dashboards", id: "listDashboards" },
      handle: async (_input, { service, visible }) => ({
        dashboards: visibleAmong(await service.list(), visible),
      }),
    }),
    operation({
      summary: "Creates or replaces a dashboard, unless somebody else has changed it since it was read",
      role: "operator",
      input: DashboardEdit,
      output: Dashboard,
      mqtt: { verb: "dashboard/save" },
      http: { method: "POST", path: "/api/dashboards", id: "saveDashboard" },
      handle: (dashboard, { service }) => service.save(dashboard),
    }),
    operation({
      summary: "Removes a dashboard",
      role: "operator",
      input: fields({ id: DashboardId }),
      output: Nothing,
      mqtt: { verb: "dashboard/remove" },
      http: { method: "DELETE", path: "/api/dashboards/:id", id: "removeDashboard" },
      handle: ({ id }, { service }) => service.remove(id).then(() => ({})),
    }),
  ] as const,
  start: async ({ store }) => (await import("./dashboards.ts")).openDashboards(store),
});

function visibleAmong(all: readonly Dashboard[], visible: Visible): Dashboard[] {
  if (visible.dashboard === undefined) return all.filter((one) => isVisible(one, visible));
  const shown = findDashboard(all, visible.dashboard);
  return shown ? [shown] : [];
}

/** A limited caller gets a dashboard only if every device and tag in it is theirs, because its titles may name them. */
function isVisible({ sections = [], tiles }: Dashboard, visible: Visible): boolean {
  if (visible.tags === undefined) return true;
  const cards = sections.flatMap((section) => section.cards);
  const items = cards.flatMap((card) => card.items ?? []);
  const devices = [...cards, ...items, ...tiles].flatMap(({ device }) => device ?? []);
  const tags = [...cards.map(({ tag }) => tag), ...items.flatMap(({ inside, beside }) => [inside, beside])];
  const named = [...new Set(tags)].filter((tag) => tag !== undefined);
  return devices.length + named.length > 0 && devices.every(visible.has) && named.every(visible.hasTag);
}
