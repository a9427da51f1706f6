/** Restarts, crashes and the health of releases in words. The command, the pages and Prometheus all use these. */
import type { CrashFacts, CrashFrame, ReleaseHealth, Restart, RestartReason } from "../service/crashes.ts";
import { duration } from "./amounts.ts";

const DAY_MS = 86_400_000;

/** Chooses the columns of one app's table of health. It has each release that a board runs, and then the newest others. */
export function shownReleases(
  newestFirst: readonly ReleaseHealth[],
  columns: number,
): readonly ReleaseHealth[] {
  const running = newestFirst.filter(({ units }) => units > 0);
  const others = newestFirst
    .filter(({ units }) => units === 0)
    .slice(0, Math.max(0, columns - running.length));
  return newestFirst.filter((one) => running.includes(one) || others.includes(one));
}

export const REASON_WORDS: Readonly<Record<RestartReason, string>> = {
  exception: "The app threw an exception",
  "out-of-memory": "The app's heap was full",
  "stack-overflow": "The app's stack overflowed",
  trap: "The app had a runtime error",
  hang: "The board hung",
  panic: "The base firmware failed and restarted the board",
  program: "The C firmware crashed",
  "callback-fault": "The C firmware crashed during a callback of the app",
  power: "The board started after a power cut",
  reset: "The board was reset by its pin, or by a dip in its supply",
  software: "The firmware restarted the board",
  unknown: "The board restarted while no gateway heard it, and did not keep the reason",
  "first-boot": "The board started for the first time at this site",
  update: "The board restarted for an update",
  rollback: "The board returned to its previous firmware",
  flash: "The board was flashed by cable",
  wake: "The board woke from its deepest sleep",
};

/** Returns a sentence such as "The app threw an exception at station.ts:31, in startPump(): Error: no pump 2". */
export function restartText(
  reason: RestartReason,
  {
    place,
    message,
    callback,
    frames = [],
    program,
  }: { readonly [Key in keyof CrashFacts]: CrashFacts[Key] | undefined },
): string {
  const [{ name } = { name: undefined }] = frames;
  const within =
    name === undefined || (name === "an arrow function" && frames.length === 1) ? (callback ?? name) : name;
  const context = program?.isInInterrupt ? "an interrupt" : program?.thread && `the thread ${program.thread}`;
  const where = [place && `at ${place}`, within && `in ${within}`, context && `in ${context}`]
    .filter(Boolean)
    .join(", ");
  const start = `${REASON_WORDS[reason]}${where && ` ${where}`}`;
  if (reason === "hang") return `${start}, and its watchdog restarted it.`;
  return message ? `${start}: ${message}${/[.!?]$/.test(message) ? "" : "."}` : `${start}.`;
}

/** Returns text such as "station.ts:31", if the frame has a line. */
export function placeOf(frame: CrashFrame | undefined): string | undefined {
  return frame?.file === undefined ? undefined : `${frame.file}:${frame.line}`;
}

/** Without the symbols of a C firmware, the address takes the place of the line. */
export function addressOf(program: CrashFacts["program"]): string | undefined {
  return program?.pc ? `0x${program.pc.toString(16).padStart(8, "0")}` : undefined;
}

/** Returns text such as "startPump() at station.ts:31". */
export function frameText({ name, file, line }: CrashFrame): string {
  return file === undefined ? name : `${name} at ${file}:${line}`;
}

export interface ReleaseFigure {
  readonly title: string;
  /** The name and the help text of its gauge in Prometheus. */
  readonly metric: `tardigrade_release_${string}`;
  readonly help: string;
  /** Returns the gauge's value, or undefined if it is not known. */
  value(release: ReleaseHealth): number | undefined;
  text(value: number): string;
}

const rate = (value: number): string => String(Number(value.toPrecision(2)));
const bytes = (value: number): string => (value < 10_000 ? `${value} B` : `${Math.floor(value / 1024)} KB`);

/** The figures of a release, in the order in which tables show them. */
export const RELEASE_FIGURES: readonly ReleaseFigure[] = [
  {
    title: "Units",
    metric: "tardigrade_release_units",
    help: "Boards that run the release now.",
    value: ({ units }) => units,
    text: String,
  },
  {
    title: "Running time",
    metric: "tardigrade_release_running_seconds",
    help: "The time that all boards together have run the release.",
    value: ({ runningMs }) => Math.round(runningMs / 1000),
    text: (seconds) => unitTimeText(seconds * 1000),
  },
  {
    title: "Crashes",
    metric: "tardigrade_release_crashes",
    help: "Exceptions, other runtime errors and hangs of the release.",
    value: ({ crashes }) => crashes,
    text: String,
  },
  {
    title: "Crashes per unit-day",
    metric: "tardigrade_release_crashes_per_unit_day",
    help: "Crashes for each board and day. It is absent until the release has run for a unit-day.",
    value: ({ crashesPerUnitDay }) => crashesPerUnitDay,
    text: rate,
  },
  {
    title: "Unplanned restarts",
    metric: "tardigrade_release_unplanned_restarts",
    help: "Power cuts and resets of the boards while they ran the release.",
    value: ({ restarts }) => restarts,
    text: String,
  },
  {
    title: "Restarts per unit-day",
    metric: "tardigrade_release_unplanned_restarts_per_unit_day",
    help: "Unplanned restarts for each board and day. It is absent until the release has run for a unit-day.",
    value: ({ restartsPerUnitDay }) => restartsPerUnitDay,
    text: rate,
  },
  {
    title: "Least free heap",
    metric: "tardigrade_release_least_free_heap_bytes",
    help: "The least free heap that a board has reported for the release.",
    value: ({ leastFreeHeapBytes }) => leastFreeHeapBytes,
    text: bytes,
  },
  {
    title: "Least free stack",
    metric: "tardigrade_release_least_free_stack_bytes",
    help: "The least free stack that a board has reported for the release.",
    value: ({ leastFreeStackBytes }) => leastFreeStackBytes,
    text: bytes,
  },
];

export function figureText(figure: ReleaseFigure, release: ReleaseHealth): string {
  const value = figure.value(release);
  return value === undefined ? "–" : figure.text(value);
}

/** Returns the running time of several boards together, such as "12 unit-days". */
export function unitTimeText(ms: number): string {
  const [size, unit] =
    ms >= DAY_MS ? [DAY_MS, "day"] : ms >= 3_600_000 ? [3_600_000, "hour"] : [60_000, "minute"];
  const count = ms < 10 * size ? Math.floor((10 * ms) / size) / 10 : Math.floor(ms / size);
  return `${count} unit-${unit}${count === 1 ? "" : "s"}`;
}

export function releaseName({ app, version }: Pick<ReleaseHealth, "app" | "version">): string {
  return version === "" ? `a release of ${app} that failed its trial` : `${app} ${version}`;
}

/** A board that loses its power cannot say how long it has run, so the gateway knows only the least. */
export function uptimeText({ reason, uptimeMs }: Pick<Restart, "reason" | "uptimeMs">): string | undefined {
  return uptimeMs === undefined
    ? undefined
    : `it had run for ${reason === "power" ? "at least " : ""}${duration(uptimeMs)}`;
}

export const RECORDING_DROPPED = "The board has dropped the recording of this crash.";

export function replayCommand({ device, recording }: Pick<Restart, "device" | "recording">): string {
  return `tardi crashes replay ${device} ${recording}`;
}
