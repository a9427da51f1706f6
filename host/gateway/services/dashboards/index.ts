/** Saved dashboards: pages of cards and tiles that all users of a site share. */
import { Type } from "typebox";
import {
  Dashboard,
  DashboardEdit,
  DashboardId,
  type DashboardService,
} from "../../../model/dashboards/schemas.ts";
import { operationsOn } from "../../../model/operations/operation.ts";
import { fields, NoFields, Nothing } from "../../../model/operations/schema-parts.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<DashboardService>();

export const dashboards = declareFeature({
  operations: [
    operation({
      summary: "Lists the saved dashboards",
      role: "viewer",
      input: NoFields,
      output: Type.Object({ dashboards: Type.Array(Dashboard) }),
      mqtt: { verb: "dashboards" },
      http: { method: "GET", path: "/api/dashboards", id: "listDashboards" },
      handle: async (_input, { service }) => ({ dashboards: await service.list() }),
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
