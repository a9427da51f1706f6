/**
 * Decides which crashes are the same. A line moves from one release to the next, and a message contains numbers, so neither
 * can name a crash. What stays is its kind: the app, the reason, the file, and the message without its numbers.
 *
 * Crashes of one kind differ by their function. Within one release, an error also differs by its line, and by the line that has
 * called the function with the `throw`. Between releases, names take the place of those lines: the caller's, and for an arrow
 * function that of the callback.
 *
 * The function is known only if the gateway has the release. A crash without one joins another crash if only one can be the
 * same. So a board that was flashed by cable counts with those that were updated.
 */
import { crc32 } from "../../../protocols/crc.ts";
import type { CrashFacts, CrashFrame, CrashGroup, CrashReason, ReleaseHealth } from "../service/crashes.ts";
import { restartText } from "../wording/crashes.ts";

/** The same crash, as often as it has happened on one board in one release, or on all boards of a site. */
export interface Occurrences extends CrashFacts {
  readonly app: string;
  readonly version: string;
  readonly reason: CrashReason;
  readonly devices: readonly string[];
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The board's number for the call of the function with the `throw`. It tells calls apart without the release. */
  readonly callerSite?: number | undefined;
}

type Identity = CrashFacts & Pick<Occurrences, "app" | "version" | "reason" | "callerSite">;

export const DEVICES_SHOWN = 10;
/** A report leaves out the groups beyond these, which are those that have not happened for longest. */
export const GROUPS_MAX = 200;
const encoder = new TextEncoder();

/** What tells a crash from the others of its kind. Whatever is unknown, or does not count for this crash, is undefined. */
interface Marks {
  readonly version: string;
  readonly name: string | undefined;
  readonly place: string | undefined;
  readonly calledAt: string | undefined;
  readonly callerSite: number | undefined;
  readonly caller: string | undefined;
  readonly callback: string | undefined;
}

interface Group {
  readonly id: string;
  readonly members: Marks[];
}

/** Returns the function that gives a crash the id of its group among these. */
export function groupIds(
  all: readonly (Identity & Pick<Occurrences, "firstMs">)[],
): (crash: Identity) => string {
  const functionOf = functionsOf(all);
  const kinds = new Map<string, Group[]>();
  const ids = new Map<string, string>();
  const idOf = (crash: Identity): string => {
    const kind = kindOf(crash);
    const marks = marksOf(crash, functionOf(crash));
    return ids.getOrInsertComputed(JSON.stringify([kind, marks]), () => {
      const group = groupFor(kind, marks, kinds.getOrInsert(kind, []));
      group.members.push(marks);
      return group.id;
    });
  };
  // The oldest come first, so that a later crash takes no id away. Those without a function can then see all their choices.
  const rank = ({ frames }: Identity): number => Number(frames === undefined);
  for (const crash of all.toSorted((a, b) => rank(a) - rank(b) || a.firstMs - b.firstMs)) idOf(crash);
  return idOf;
}

/** `releases` shows in which release a crash is new. The latest crash comes first. */
export function groupsOf(
  all: readonly Occurrences[],
  releases: readonly ReleaseHealth[],
): readonly CrashGroup[] {
  const latestFirst = all.toSorted((a, b) => b.lastMs - a.lastMs);
  return [...Map.groupBy(latestFirst, groupIds(all))].slice(0, GROUPS_MAX).map(([id, members]) => {
    const { app, reason, place, calledAt, message, callback, frames, program } = exampleOf(members);
    const facts = {
      ...(place && { place }),
      ...(calledAt && { calledAt }),
      ...(message && { message }),
      ...(callback && { callback }),
      ...(frames && { frames }),
      ...(program && { program }),
    };
    const devices = devicesOf(members);
    const byVersion = [
      ...Map.groupBy(
        members.toSorted((a, b) => a.firstMs - b.firstMs),
        ({ version }) => version,
      ),
    ];
    const newIn = newInOf(
      app,
      byVersion.map(([version]) => version),
      releases,
    );
    return {
      ...{ id, app, reason, text: restartText(reason, facts), ...facts },
      count: countOf(members),
      units: devices.length,
      devices: devices.slice(0, DEVICES_SHOWN),
      firstMs: byVersion[0]?.[1][0]?.firstMs ?? 0,
      lastMs: members[0]?.lastMs ?? 0,
      releases: byVersion.map(([version, some]) => ({
        version,
        count: countOf(some),
        units: devicesOf(some).length,
      })),
      ...(newIn !== undefined && { newIn }),
    };
  });
}

/** Returns the oldest of the versions that have a crash, if a still older release has run without it. */
export function newInOf(
  app: string,
  versions: readonly string[],
  releases: readonly ReleaseHealth[],
): string | undefined {
  const ofApp = releases.filter((one) => one.app === app);
  const oldest = ofApp.findLastIndex(({ version }) => versions.includes(version));
  return oldest < ofApp.length - 1 ? ofApp[oldest]?.version : undefined;
}

export function withoutNumbers(text = ""): string {
  return text.replace(/0x[\da-f]+|-?\d+(\.\d+)?/g, "#");
}

/** A full heap, a full stack and a watchdog can stop one bug at any of its lines. */
function marksOf(crash: Identity, name: string | undefined): Marks {
  const { reason, version, place, calledAt, callback, frames = [] } = crash;
  const isExact = reason === "exception" || reason === "trap" || crash.program !== undefined;
  const caller = calledAt && frames[1]?.name;
  const isNameless = [frames[0]?.name, caller].includes("an arrow function");
  return {
    version,
    name,
    place: isExact ? place : undefined,
    calledAt,
    // Another build of the same version has other numbers, so a known line takes their place.
    callerSite: calledAt === undefined ? crash.callerSite : undefined,
    caller,
    callback: isNameless ? callback : undefined,
  };
}

/** Adds a group to those of the kind if the crash belongs to none. */
function groupFor(kind: string, marks: Marks, groups: Group[]): Group {
  const line = (place = ""): number => Number(place.slice(place.lastIndexOf(":") + 1));
  const distance = ({ members }: Group): number =>
    Math.min(
      ...members.map((one) =>
        one.version === marks.version
          ? -1
          : Math.abs(line(one.place) - line(marks.place)) +
            Math.abs(line(one.calledAt) - line(marks.calledAt)),
      ),
    );
  const [nearest, next] = groups
    .filter((one) => canJoin(marks, one))
    .sort((a, b) => distance(a) - distance(b));
  const isSure =
    nearest !== undefined && (marks.name !== undefined || !next || distance(nearest) < distance(next));
  if (isSure) return nearest;
  const rivals = groups.filter(({ members }) => members[0]?.name === marks.name).length;
  const key = `${kind}\n${marks.name ?? ""}${rivals === 0 ? "" : `\n${rivals}`}`;
  const group = { id: crc32(encoder.encode(key)).toString(16).padStart(8, "0"), members: [] };
  groups.push(group);
  return group;
}

function canJoin(marks: Marks, { members }: Group): boolean {
  const agrees = (others: readonly Marks[], key: keyof Marks): boolean => {
    const known = others.flatMap((one) => one[key] ?? []);
    return marks[key] === undefined || known.length === 0 || known.includes(marks[key]);
  };
  const ofRelease = members.filter(({ version }) => version === marks.version);
  if (!agrees(members, "name")) return false;
  if (marks.place !== undefined && ofRelease.length > 0)
    return agrees(ofRelease, "place") && agrees(ofRelease, "calledAt") && agrees(ofRelease, "callerSite");
  return agrees(members, "caller") && agrees(members, "callback");
}

/** A board names the file of an exception and of a full heap by itself, and the callback of a hang. */
function kindOf({ app, reason, place = "", message, callback = "", program }: Identity): string {
  // Without a place, as after a stack overflow, only the thread tells the faults of a C firmware apart.
  if (program !== undefined) return `${app}\n${reason}\n${place ? "" : (program.thread ?? "")}\n${message}`;
  const isPlaced = reason === "exception" || reason === "out-of-memory";
  const where = reason === "hang" ? callback : isPlaced ? place.replace(/:\d+$/, "") : "";
  return `${app}\n${reason}\n${where}\n${withoutNumbers(message)}`;
}

/**
 * The watchdog can find a loop in any function that the loop calls. So a hang counts for its outermost caller in which that
 * release was also found hanging. A hang in read(), called by wait(), joins one in wait(), but not one in drain().
 */
function functionsOf(all: readonly Identity[]): (crash: Identity) => string | undefined {
  const nameOf = ({ file = "", name }: CrashFrame): string => `${file} ${name}`;
  const placeOf = (hang: Identity, frame: CrashFrame): string =>
    `${kindOf(hang)}\n${hang.version}\n${nameOf(frame)}`;
  const found = new Set(
    all.flatMap((one) => (one.reason === "hang" && one.frames?.[0] ? placeOf(one, one.frames[0]) : [])),
  );
  return (crash) => {
    const { reason, frames = [] } = crash;
    const loop = reason === "hang" ? frames.findLast((one) => found.has(placeOf(crash, one))) : undefined;
    const frame = loop ?? frames[0];
    return frame && nameOf(frame);
  };
}

/** Returns the crash that shows its group. For a hang, that is the one in the function with the loop. */
function exampleOf(members: readonly Occurrences[]): Occurrences {
  const traced = members.filter(({ frames }) => frames !== undefined);
  if (traced[0]?.reason === "hang") traced.sort((a, b) => (a.frames?.length ?? 0) - (b.frames?.length ?? 0));
  return (traced[0] ?? members[0]) as Occurrences;
}

function countOf(members: readonly Occurrences[]): number {
  return members.reduce((sum, { count }) => sum + count, 0);
}

function devicesOf(members: readonly Occurrences[]): readonly string[] {
  return [...new Set(members.flatMap(({ devices }) => devices))];
}
