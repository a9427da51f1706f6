/**
 * A note is about one device. It marks a moment or a period, and can hold a reading that was taken by hand.
 */

import { type Static, Type } from "typebox";
import { Count, DeviceId, fields, Severity, TimeMs, Word } from "../operations/schema-parts.ts";
import type { ReportSeries } from "../service/reports.ts";
import type { Visible } from "../visible.ts";
import { Series } from "./reports.ts";

/** A device has at most this many notes. */
export const NOTES_MAX = 2000;
export const NOTE_CHARS_MAX = 1000;

const time = (description: string) =>
  Type.Optional(Type.Integer({ minimum: 0, maximum: 1e13, description: `${description}, ms since 1970` }));
const NoteId = Type.String({ pattern: "^[a-z0-9-]{1,40}$", description: "Id of the note" });

export const NoteInput = fields({
  device: DeviceId,
  note: Type.Optional(NoteId),
  version: Type.Optional(Type.Integer({ minimum: 0, description: "Version of the note that is replaced" })),
  text: Type.Optional(
    Type.String({ maxLength: NOTE_CHARS_MAX, description: "The text, or the name of a period" }),
  ),
  fromMs: time("Its time, which is now by default"),
  isPeriod: Type.Optional(Type.Boolean({ description: "It lasts until toMs, or is still running" })),
  toMs: time("End of the period"),
  metric: Type.Optional(Type.String({ ...Word, description: "What was measured by hand" })),
  value: Type.Optional(Type.Number({ description: "The reading that was taken by hand" })),
  unit: Type.Optional(
    Type.String({ maxLength: 32, description: "Its unit, by default that of the device's metric" }),
  ),
});
export const OfNote = fields({ device: DeviceId, note: NoteId });
export const NoteQuery = fields({
  device: DeviceId,
  fromMs: time("Start of the range"),
  toMs: time("End of the range"),
});

export const Note = Type.Object({
  ...NoteInput.properties,
  note: NoteId,
  version: Count,
  fromMs: TimeMs("Its time"),
  by: Type.String({ description: "Who has written it" }),
  inside: Type.Optional(
    Type.Array(Type.String(), {
      description: "The devices whose place was this one when the period was entered",
    }),
  ),
  changedBy: Type.Optional(Type.String()),
});

const PeriodAlert = Type.Object({
  severity: Severity,
  text: Type.String(),
  fromMs: TimeMs("When it began"),
  toMs: Type.Optional(TimeMs("When it ended")),
});
export const PeriodReport = Type.Object({
  period: Note,
  notes: Type.Array(Note),
  series: Type.Array(Series),
  alerts: Type.Array(PeriodAlert),
  mayLackAlerts: Type.Boolean({ description: "The period has had as many alerts as it can keep" }),
});

export type Note = Static<typeof Note>;
export type NoteInput = Static<typeof NoteInput>;
export type NoteQuery = Static<typeof NoteQuery>;
export type TimeField = "fromMs" | "toMs";
export type OfNote = Static<typeof OfNote>;
export type PeriodAlert = Static<typeof PeriodAlert>;
export type PeriodReport = Omit<Static<typeof PeriodReport>, "series"> & {
  readonly series: readonly ReportSeries[];
};

export interface NoteService {
  list(query: NoteQuery): Promise<Note[]>;
  /** Returns this node's copies of the notes of all devices. */
  all(): Promise<Note[]>;
  /** Returns all notes of a device. Unlike list(), it rejects without a majority. */
  current(device: string): Promise<Note[]>;
  /** `ownTime` names a time of the input that comes from this gateway's clock. */
  save(input: NoteInput, by: string, ownTime?: TimeField): Promise<Note>;
  remove(which: OfNote): Promise<void>;
  report(which: OfNote, signal?: AbortSignal, visible?: Visible): Promise<PeriodReport>;
}
