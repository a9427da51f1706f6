/** The steps `note`, `startPeriod` and `endPeriod`. A note has its step's id, so a repeat adds none. */
import { crc32 } from "../../../../../protocols/crc.ts";
import { NOTE_CHARS_MAX, type NoteService } from "../../../../model/schemas/notes.ts";
import type { Step } from "../../../../model/service/automations.ts";

interface Writing {
  readonly device: string;
  /** It is the same in each attempt at a step of a run. */
  readonly stepId: string;
  readonly by: string;
  readonly timeMs: number;
  readonly fill: (template: string, charsMax: number) => string;
}

export function isAboutNotes({ note, startPeriod, endPeriod }: Step): boolean {
  return (note ?? startPeriod ?? endPeriod) !== undefined;
}

export async function writeNotes(
  notes: Pick<NoteService, "current" | "save">,
  step: Step,
  writing: Writing,
): Promise<void> {
  const { device, stepId, by, timeMs, fill } = writing;
  const prefix = `step-${digestOf(fill(step.key ?? "", NOTE_CHARS_MAX))}-`;
  const id = prefix + digestOf(stepId);
  const all = await notes.current(device);
  if (all.some(({ note }) => note === id)) return;
  const isPeriod = step.note === undefined;
  for (const one of isPeriod ? all : [])
    if (one.isPeriod && one.toMs === undefined && one.note.startsWith(prefix))
      await notes.save({ ...one, toMs: Math.max(timeMs, one.fromMs + 1) }, by, "toMs");
  const template = step.note ?? step.startPeriod;
  if (template === undefined) return;
  const text = fill(template, NOTE_CHARS_MAX).trim() || "Untitled";
  await notes.save({ device, note: id, text, fromMs: timeMs, ...(isPeriod && { isPeriod }) }, by, "fromMs");
}

export function digestOf(text: string): string {
  return crc32(new TextEncoder().encode(text)).toString(36);
}
