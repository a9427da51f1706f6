/** Reads notes for lists and charts, and tells both when this page has changed one. */

import type { Note } from "../../model/schemas/notes.ts";
import { useLoad } from "../answer.ts";
import { valueText } from "../format.ts";
import { ask, store } from "../store.ts";

const AGAIN_MS = 60_000;
let changes = 0;

/** Returns the notes of those devices whose gateway has answered. */
export function useNotes(devices: readonly string[]): readonly Note[] | undefined {
  const ids = [...new Set(devices)];
  const read = async (signal: AbortSignal): Promise<readonly Note[] | undefined> => {
    const answers = await Promise.allSettled(
      ids.map(async (device) =>
        (await ask<{ notes: Note[] }>(`api/devices/${device}/notes`, { signal })).notes.map((one) => ({
          ...one,
          device,
        })),
      ),
    );
    const lists = answers.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
    if (lists.length > 0) return lists.flat();
    // A fleet's site has its notes itself, and may be away.
    if (answers[0]?.status === "rejected" && !store.fleet) throw answers[0].reason;
    return undefined;
  };
  const { answer: notes } = useLoad(ids.join(), read, { cause: changes, againMs: AGAIN_MS });
  return notes?.filter(({ device }) => ids.includes(device));
}

export async function changeNotes(
  device: string,
  route: "notes" | "notes/remove",
  body: object,
): Promise<void> {
  try {
    await ask(`api/devices/${device}/${route}`, { method: "POST", body });
  } finally {
    changes += 1;
    store.changed();
  }
}

export function noteText({ text, metric, value, unit = "" }: Note): string {
  return [metric && `${metric} ${valueText(value, unit)} by hand`, text].filter(Boolean).join(": ");
}
