/** Reads notes for lists and charts, and tells both when this page has changed one. */
import { useEffect, useState } from "preact/hooks";
import type { Note } from "../../model/schemas/notes.ts";
import { every } from "../clock.ts";
import { valueText } from "../format.ts";
import { ask, store } from "../store.ts";

const AGAIN_MS = 60_000;
let changes = 0;

/** Returns the notes of those devices whose gateway has answered. */
export function useNotes(devices: readonly string[]): readonly Note[] | undefined {
  const [notes, setNotes] = useState<readonly Note[]>();
  const ids = [...new Set(devices)];
  useEffect(() => {
    const asking = new AbortController();
    const { signal } = asking;
    const read = async (): Promise<void> => {
      const answers = await Promise.allSettled(
        ids.map(async (device) =>
          (await ask<{ notes: Note[] }>(`api/devices/${device}/notes`, { signal })).notes.map((one) => ({
            ...one,
            device,
          })),
        ),
      );
      const lists = answers.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
      if (!signal.aborted && lists.length > 0) setNotes(lists.flat());
    };
    void read();
    const stop = every(AGAIN_MS, () => void read());
    return () => {
      asking.abort();
      stop();
    };
  }, [ids.join(), changes]);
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
