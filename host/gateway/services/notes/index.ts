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
import type { Visible } from "../../../model/visible.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<NoteService>();

export const notes = declareFeature({
  operations: [
    operation({
      summary: "Lists a device's notes, periods and readings by hand, newest first",
      role: "viewer",
      limited: "filtered",
      input: NoteQuery,
      output: Type.Object({ notes: Type.Array(Note) }),
      mqtt: { verb: "notes" },
      http: { method: "GET", path: "/api/devices/:id/notes", id: "listNotes" },
      handle: async (query, { service, visible }) => ({
        notes: (await service.list(query)).map((note) => noteFor(visible, note)),
      }),
    }),
    operation({
      summary: "Adds a note, or replaces one unless somebody else has changed it since it was read",
      role: "operator",
      limited: "filtered",
      input: NoteInput,
      output: Note,
      mqtt: { verb: "notes/save" },
      http: { method: "POST", path: "/api/devices/:id/notes", id: "saveNote" },
      handle: async (input, { service, by, visible }) => noteFor(visible, await service.save(input, by)),
    }),
    operation({
      summary: "Removes a note",
      role: "operator",
      limited: "device",
      input: OfNote,
      output: Nothing,
      mqtt: { verb: "notes/remove" },
      http: { method: "POST", path: "/api/devices/:id/notes/remove", id: "removeNote" },
      handle: (which, { service }) => service.remove(which).then(() => ({})),
    }),
    operation({
      summary: "Returns a period with its figures, notes and alerts",
      role: "viewer",
      limited: "filtered",
      input: OfNote,
      output: PeriodReport,
      mqtt: { verb: "notes/report" },
      http: { method: "GET", path: "/api/devices/:id/notes/report", id: "getPeriodReport" },
      handle: async (which, { service, signal, visible }) => {
        const report = await service.report(which, signal, visible);
        return {
          ...report,
          period: noteFor(visible, report.period),
          notes: report.notes.map((note) => noteFor(visible, note)),
        };
      },
    }),
  ] as const,
  start: async ({ store }) => (await import("./notes.ts")).openNotes(store),
});

/** A period names the devices that were inside its own, and those may be somebody else's. */
function noteFor(visible: Visible, note: Note): Note {
  return note.inside === undefined ? note : { ...note, inside: note.inside.filter(visible.has) };
}
