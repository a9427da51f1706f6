/** Devices and dashboards that tardigrade.yaml declares. */
import { Type } from "typebox";
import { operationsOn } from "../../../model/operations/operation.ts";
import { NoFields } from "../../../model/operations/schema-parts.ts";
import { configSection, declareFeature } from "../../feature-api/declaration.ts";
import { checkDashboards, checkDevices, DashboardList, DeviceList } from "./config.ts";
import { DeclaredDifference, type DeclaredService } from "./items.ts";

export const declared = declareFeature({
  sections: {
    devices: configSection({ schema: Type.Optional(DeviceList), isLive: true, check: checkDevices }),
    dashboards: configSection({ schema: Type.Optional(DashboardList), isLive: true, check: checkDashboards }),
  },
  operations: [
    operationsOn<DeclaredService>()({
      summary: "Lists the labels, tags, places and dashboards that differ from what the settings declare",
      role: "viewer",
      input: NoFields,
      output: Type.Object({ differences: Type.Array(DeclaredDifference) }),
      mqtt: { verb: "differences" },
      http: { method: "GET", path: "/api/differences", id: "listDifferences" },
      handle: async (_input, { service }) => ({ differences: await service.differences() }),
    }),
  ] as const,
  start: async ({ settings, store }) => (await import("./declared.ts")).openDeclared(settings, store),
});
