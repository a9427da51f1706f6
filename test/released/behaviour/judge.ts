/** Compares the traces of two versions. */
import type { Story } from "./story.ts";
import type { Trace, TraceEntry } from "./trace.ts";

/** The same thing may happen this much earlier or later. */
export const TOLERANCE_MS = 15_000;

/** Something that only one version did. What comes too late is two differences, one on each side. */
export interface Difference extends TraceEntry {
  readonly only: "older" | "newer";
}

export interface Played {
  readonly story: Story;
  readonly older: Trace;
  readonly newer: Trace;
}

export interface Correction {
  /** Says why the old result was wrong. */
  readonly why: string;
  matches(difference: Difference, played: Played): boolean;
}

/** Returns the differences that no correction explains, the earliest first. */
export function judge(played: Played, corrections: readonly Correction[]): readonly Difference[] {
  return differencesOf(played, TOLERANCE_MS).filter(
    (difference) => !corrections.some(({ matches }) => matches(difference, played)),
  );
}

export function describeDifference({ only, kind, device, subject, what, atMs }: Difference): string {
  const time = `${Math.floor(atMs / 3_600_000)}:${new Date(atMs).toISOString().slice(14, 19)}`;
  return `At ${time}, only the ${only} version has this ${kind}: ${`${device} ${subject}`.trim()}: ${what}`;
}

export function topicOf({ kind, device, subject }: TraceEntry): string {
  return `${kind} ${device} ${subject}`;
}

function differencesOf({ older, newer }: Played, toleranceMs: number): readonly Difference[] {
  const all: readonly Difference[] = [
    ...older.map((entry) => ({ ...entry, only: "older" as const })),
    ...newer.map((entry) => ({ ...entry, only: "newer" as const })),
  ];
  return [...Map.groupBy(all, topicOf).values()]
    .flatMap((entries) => unpaired(entries, toleranceMs))
    .sort((a, b) => a.atMs - b.atMs);
}

/** Pairs the entries of one topic in their order, so that "on, off" never equals "off, on". */
function unpaired(entries: readonly Difference[], toleranceMs: number): readonly Difference[] {
  const older = entries.filter(({ only }) => only === "older");
  const newer = entries.filter(({ only }) => only === "newer");
  const left: Difference[] = [];
  while (older[0] !== undefined && newer[0] !== undefined) {
    const laterMs = newer[0].atMs - older[0].atMs;
    if (older[0].what === newer[0].what && Math.abs(laterMs) <= toleranceMs) {
      older.shift();
      newer.shift();
    } else left.push((laterMs >= 0 ? older : newer).shift() as Difference);
  }
  return [...left, ...older, ...newer];
}
