/** Edits of the history: an admin deletes a range, joins a replaced device's readings, or imports some. */
import { Type } from "typebox";
import { operationsOn } from "../../../model/operations/operation.ts";
import { fields, NoFields, Word } from "../../../model/operations/schema-parts.ts";
import {
  Deletion,
  Edited,
  type HistoryEditService,
  Import,
  Join,
  LastImport,
  Metrics,
  Target,
  TargetQuery,
  Undo,
} from "../../../model/schemas/history-edits.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<HistoryEditService>();

export const historyEdits = declareFeature({
  operations: [
    operation({
      summary: "Returns the site's time zone, and the stored metrics of a device, even a removed one",
      role: "viewer",
      limited: "filtered",
      input: fields({ device: Type.Optional(Type.String({ ...Word, description: "Id of the device" })) }),
      output: Metrics,
      mqtt: { verb: "history/metrics" },
      http: { method: "GET", path: "/api/history/metrics", id: "listStoredMetrics" },
      handle: ({ device }, { service }) => service.metrics(device),
    }),
    operation({
      summary: "Deletes a range of a metric's history for good",
      role: "admin",
      input: Deletion,
      output: Edited,
      mqtt: { verb: "history/delete" },
      http: { method: "POST", path: "/api/devices/:id/history/delete", id: "deleteHistory" },
      handle: (request, { service }) => service.delete(request),
    }),
    operation({
      summary: "Copies a replaced device's readings to the time before this device's first one",
      role: "admin",
      input: Join,
      output: Edited,
      mqtt: { verb: "history/join" },
      http: { method: "POST", path: "/api/devices/:id/history/join", id: "joinHistory" },
      handle: (request, { service }) => service.join(request),
    }),
    operation({
      summary: "Adds past readings to a metric's history, at the times that it lacks",
      role: "admin",
      input: Import,
      output: Edited,
      mqtt: { verb: "history/import" },
      http: { method: "POST", path: "/api/devices/:id/history/import", id: "importHistory" },
      handle: (request, { service }) => service.import(request),
    }),
    operation({
      summary: "Returns the unit and the kind of a metric, and its readings around the time of an import",
      role: "viewer",
      input: TargetQuery,
      output: Target,
      mqtt: { verb: "history/target" },
      http: { method: "GET", path: "/api/devices/:id/history/target", id: "getImportTarget" },
      handle: (request, { service }) => service.target(request),
    }),
    operation({
      summary: "Returns the metrics that have readings of the last import",
      role: "viewer",
      input: NoFields,
      output: LastImport,
      mqtt: { verb: "history/imported" },
      http: { method: "GET", path: "/api/history/last-import", id: "getLastImport" },
      handle: (_, { service }) => service.lastImport(),
    }),
    operation({
      summary: "Removes the readings that the last import has added to a metric",
      role: "admin",
      input: Undo,
      output: Edited,
      mqtt: { verb: "history/undo" },
      http: { method: "POST", path: "/api/devices/:id/history/undo", id: "undoImport" },
      handle: (request, { service }) => service.undo(request),
    }),
  ] as const,
  start: async () => (await import("./history-edits.ts")).openHistoryEdits,
});
