/** Notes: what people know about a device and its readings do not show, such as a batch or a repair. */
import { Type } from "typebox";
import { operationsOn } from "../../../model/operations/operation.ts";
import { Nothing } from "../../../model/operations/schema-parts.ts";
import {
  Note,
  NoteInput,
  NoteQuery,
  type NoteService,
  OfNote,
  PeriodReport,
} from "../../../model/schemas/notes.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<NoteService>();

export const notes = declareFeature({
  operations: [
    operation({
      summary: "Lists a device's notes, periods and readings by hand, newest first",
      role: "viewer",
      input: NoteQuery,
      output: Type.Object({ notes: Type.Array(Note) }),
      mqtt: { verb: "notes" },
      http: { method: "GET", path: "/api/devices/:id/notes", id: "listNotes" },
      handle: async (query, { service }) => ({ notes: await service.list(query) }),
    }),
    operation({
      summary: "Adds a note, or replaces one unless somebody else has changed it since it was read",
      role: "operator",
      input: NoteInput,
      output: Note,
      mqtt: { verb: "notes/save" },
      http: { method: "POST", path: "/api/devices/:id/notes", id: "saveNote" },
      handle: (input, { service, by }) => service.save(input, by),
    }),
    operation({
      summary: "Removes a note",
      role: "operator",
      input: OfNote,
      output: Nothing,
      mqtt: { verb: "notes/remove" },
      http: { method: "POST", path: "/api/devices/:id/notes/remove", id: "removeNote" },
      handle: (which, { service }) => service.remove(which).then(() => ({})),
    }),
    operation({
      summary: "Returns a period with its figures, notes and alerts",
      role: "viewer",
      input: OfNote,
      output: PeriodReport,
      mqtt: { verb: "notes/report" },
      http: { method: "GET", path: "/api/devices/:id/notes/report", id: "getPeriodReport" },
      handle: (which, { service, signal }) => service.report(which, signal),
    }),
  ] as const,
  start: async ({ store }) => (await import("./notes.ts")).openNotes(store),
});
