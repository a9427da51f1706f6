/** Crashes, restarts and the health of releases, as `tardi crashes` prints them. */
import type { CrashGroup, CrashReport, ReleaseHealth, Restart } from "../model/service/crashes.ts";
import { duration } from "../model/wording/amounts.ts";
import {
  figureText,
  frameText,
  RECORDING_DROPPED,
  RELEASE_FIGURES,
  releaseName,
  replayCommand,
  shownReleases,
  uptimeText,
} from "../model/wording/crashes.ts";
import { bold, counted, dim, red, table } from "./output.ts";

/** `--json` has them all. */
const GROUPS_SHOWN = 20;
const RELEASES_SHOWN = 4;

/** Writes a time for people. */
export type TimeText = (timeMs: number) => string;

export function reportText({ crashes, releases }: CrashReport, time: TimeText): string {
  const apps = Array.from(Map.groupBy(releases, ({ app }) => app).values(), releasesText);
  const groups = crashes.slice(0, GROUPS_SHOWN).map((group) => groupText(group, time));
  const more =
    crashes.length > GROUPS_SHOWN
      ? [`${crashes.length - GROUPS_SHOWN} older ones are left out. Add --json for all.`]
      : [];
  if (releases.length === 0) return "No board has connected yet.";
  return [...apps, ...(groups.length === 0 ? ["No app has crashed."] : groups), ...more].join("\n\n");
}

/** Puts the running and the newest releases of one app side by side. */
function releasesText(all: readonly ReleaseHealth[]): string {
  const shown = shownReleases(all, RELEASES_SHOWN);
  const rows = RELEASE_FIGURES.map((figure) => [
    figure.title,
    ...shown.map((one) => figureText(figure, one)),
  ]);
  const verdicts = shown.flatMap((one) =>
    one.comparison ? `${releaseName(one)}: ${one.comparison.text}` : [],
  );
  return [table(["", ...shown.map(releaseName)], rows), ...verdicts].join("\n");
}

export function groupText(group: CrashGroup, time: TimeText): string {
  const { id, app, text, count, units, devices, firstMs, lastMs, releases, newIn, frames = [] } = group;
  const others = units > devices.length ? `, and ${units - devices.length} more` : "";
  const inReleases = releases.map((one) => `${releaseName({ app, ...one })} (${one.count})`).join(", ");
  return [
    `${bold(id)}  ${text}`,
    ...(frames.length > 1 ? frames.slice(1).map((frame) => `    called by ${frameText(frame)}`) : []),
    `  ${counted(count, "time")} on ${counted(units, "unit")}: ${devices.join(", ")}${others}`,
    `  ${count === 1 ? time(lastMs) : `from ${time(firstMs)} to ${time(lastMs)}`}`,
    `  in ${inReleases}${newIn === undefined ? "" : `; ${red(`new in ${newIn || "that release"}`)}`}`,
  ].join("\n");
}

export function restartText(restart: Restart, time: TimeText): string {
  const {
    device,
    timeMs,
    text,
    formerVersion,
    times,
    callback,
    frames = [],
    before,
    crash,
    program,
  } = restart;
  const facts = [
    formerVersion === undefined
      ? releaseName(restart)
      : `${releaseName(restart)}, before that ${formerVersion}`,
    restart.reason === "callback-fault" && program ? `${program.name} ${program.version}`.trim() : [],
    program?.buildId === undefined ? [] : `build ${program.buildId}`,
    uptimeText(restart) ?? [],
    times === undefined ? [] : `${times} times`,
    crash === undefined ? [] : `crash ${crash}`,
  ].flat();
  return [
    `${dim(time(timeMs))}  ${bold(device)}  ${crash === undefined ? text : red(text)}`,
    `  ${facts.join("; ")}`,
    ...frames.map((frame, at) => `    ${at === 0 ? "in" : "called by"} ${frameText(frame)}`),
    ...(callback !== undefined && frames.length > 0 ? [`    for ${callback}`] : []),
    ...before.map((line) => dim(`  ${duration(Math.max(0, timeMs - line.timeMs))} before: ${line.text}`)),
    ...(restart.recording === undefined ? [] : [`  replay it: ${replayCommand(restart)}`]),
    ...(restart.isRecordingDropped ? [`  ${RECORDING_DROPPED}`] : []),
  ].join("\n");
}
