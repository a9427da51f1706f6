/** Tells a replay as a story: its last seconds, its failure, and the app's variables. */
import { basename } from "node:path";
import { duration } from "../../model/wording/amounts.ts";
import { frameText } from "../../model/wording/crashes.ts";
import { bold, dim, red } from "../../terminal/output.ts";
import type { Moment } from "./happenings.ts";
import type { Outcome } from "./outcome.ts";
import type { ShownVariable } from "./variables.ts";

export interface Story {
  readonly outcome: Outcome;
  readonly moments: readonly Moment[];
  readonly variables: readonly ShownVariable[];
}

const EXACT = "The replay is exact: it has made the same calls as the board, with the same values.";
const EXACT_UNTIL_FULL =
  "The replay is exact up to that line, where the callback had filled the recorder with its calls. On the board it ran on from there.";
/** A loop that polls a bus makes thousands. */
const HAPPENINGS_MAX = 24;

export function storyText({ outcome, moments, variables }: Story, lastMs: number): string {
  const { app, header, failure, doubt, replay } = outcome;
  const endMs = moments.at(-1)?.atMs ?? 0;
  const heldMs = endMs - (moments[0]?.atMs ?? 0);
  const fromStart = replay.callbacks[0]?.name === "start" ? ", from the app's start on" : "";
  const head = `${bold(`${app.manifest.name} ${app.manifest.version}`)} had run for ${duration(header.uptimeUs / 1000)}. The recording has ${moments.length} callbacks in ${(heldMs / 1000).toFixed(1)} s${fromStart}.`;
  const end = failure && [
    red(`${failure.place === undefined ? "" : `${failure.place}: `}${failure.message}`),
    ...failure.frames.map((frame, at) => `  ${at === 0 ? "in" : "called by"} ${frameText(frame)}`),
    `  for ${moments.at(-1)?.callback}`,
  ];
  const byFile = [...Map.groupBy(variables, ({ file }) => file)].map(([file, all]) => [
    `Variables of ${basename(file)} at the end:`,
    ...all.map(({ name, text }) => `  ${name} = ${text}`),
  ]);
  const exact = header.state === "full" ? EXACT_UNTIL_FULL : EXACT;
  return [
    [head],
    timeline(
      moments.filter(({ atMs }) => atMs >= endMs - lastMs),
      endMs,
    ),
    end ?? [],
    ...byFile,
    [doubt === undefined ? exact : ""],
  ]
    .map((lines) => lines.join("\n"))
    .filter((text) => text !== "")
    .join("\n\n");
}

/** A callback that has changed nothing gets no line, unless it is the last. */
function timeline(moments: readonly Moment[], endMs: number): string[] {
  return moments.flatMap(({ atMs, callback, happenings }, at) => {
    if (happenings.length === 0 && at < moments.length - 1) return [];
    const texts = happenings.map(({ text }) => text);
    const skipped = texts.length - HAPPENINGS_MAX;
    if (skipped > 1) texts.splice(HAPPENINGS_MAX / 2, skipped, `… and ${skipped} more`);
    const time = `${((atMs - endMs) / 1000).toFixed(3)} s`.padStart(10);
    return [`${dim(time)}  ${callback}`, ...texts.map((text) => `${" ".repeat(14)}${text}`)];
  });
}
