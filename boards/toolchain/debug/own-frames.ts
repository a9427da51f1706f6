/** Picks the frames of a crash that the app's author has written, and leaves out those of the library and the runtime. */
import { basename } from "node:path";
import { type Declared, isOwn, type SourceFrame, type SourceLines, shortName } from "../wasm/source-map.ts";

export interface OwnFrame {
  /** Such as "startPump()". */
  readonly name: string;
  readonly file?: string;
  readonly line?: number;
}

const FRAMES_MAX = 12;
const TOP_LEVEL = "the top level";

export function hasOwnLine({ place }: SourceFrame): boolean {
  return place !== undefined && isOwn(place.file);
}

export function framesOfAuthor(all: readonly SourceFrame[]): readonly SourceFrame[] {
  // The optimizer merges equal library functions, so the line of a real caller is surer than the line that
  // caller-lines.ts gave to library code.
  const isBorrowed = (at: number) => all[at + 1]?.place === undefined && !isOwn(all[at + 1]?.name ?? "");
  const sure = all.filter(({ name }, at) => isOwn(name) && !isBorrowed(at));
  return sure.some(hasOwnLine) ? sure : all.filter(({ name }) => isOwn(name));
}

/** What the app itself has said of its failure. */
export interface Reported {
  /** Such as "app.ts:31". */
  readonly place?: string | undefined;
  /** The site of the call of the function with the `throw`. */
  readonly callerSite?: number | undefined;
}

/**
 * What was reported comes first, because an exception can have left its function before it stops the app. The stack then
 * begins at a line that has only passed it on. A recursion appears once.
 */
export function ownFrames(
  all: readonly SourceFrame[],
  lines: SourceLines | undefined,
  { place, callerSite }: Reported = {},
): readonly OwnFrame[] {
  const first = place === undefined ? undefined : frameAt(place, lines);
  const caller = first && callerSite ? frameAtSite(callerSite, lines) : undefined;
  const known = [first ?? [], caller ?? []].flat();
  let others = framesOfAuthor(all).map(
    (frame) =>
      (frame.place && frameAtLine(lines, (path) => path === frame.place?.file, frame.place.line)) ??
      shown(frame),
  );
  // The optimizer merges the ways to a failure, and with them their lines.
  if (first !== undefined && (others[0]?.line ?? first.line) !== first.line) others = others.slice(1);
  for (const { name } of known) if (others[0]?.name === name) others = others.slice(1);
  const frames = [...known, ...others];
  return frames
    .filter(
      ({ name, line }, at) =>
        !(line === undefined && frames[at + 1]?.name === name && frames[at + 1]?.line !== undefined) &&
        !frames.slice(0, at).some((one) => one.name === name && one.line === (line ?? one.line)),
    )
    .slice(0, FRAMES_MAX);
}

/** The stack overflows when a function begins, which is on none of its lines. */
export function framesOfOverflow(all: readonly SourceFrame[]): readonly SourceFrame[] {
  const [first, second] = all;
  if (first === undefined) return all;
  return second !== undefined && second.place === undefined && first.place !== undefined
    ? all.slice(1)
    : [{ name: first.name }, ...all.slice(1)];
}

export function spoken({ name }: SourceFrame): string {
  if (name.includes("~anonymous")) return "an arrow function";
  return /^~start|^start:/.test(name) ? TOP_LEVEL : `${shortName(name)}()`;
}

function shown(frame: SourceFrame): OwnFrame {
  const place = hasOwnLine(frame) ? frame.place : undefined;
  return { name: spoken(frame), ...(place && { file: basename(place.file), line: place.line }) };
}

function frameAt(reported: string, lines: SourceLines | undefined): OwnFrame | undefined {
  const [, file = "", digits] = /^(.+):(\d+)$/.exec(reported) ?? [];
  // A board cuts a long name of a file.
  return frameAtLine(lines, (path) => basename(path).endsWith(file), Number(digits));
}

function frameAtSite(site: number, lines: SourceLines | undefined): OwnFrame | undefined {
  let line = site;
  for (const [file, count] of lines?.siteFiles ?? []) {
    if (line <= count) return frameAtLine(lines, (path) => path === file, line);
    line -= count;
  }
  return undefined;
}

function frameAtLine(
  lines: SourceLines | undefined,
  isFile: (path: string) => boolean,
  line: number,
): OwnFrame | undefined {
  const around = (lines?.functions ?? [])
    .filter((one) => isOwn(one.file) && isFile(one.file) && one.first <= line && line <= one.last)
    .sort((a, b) => a.last - a.first - (b.last - b.first));
  // In `list.forEach((one) => {`, what can fail is the call, and not the function that begins there.
  const isHead = ({ first, last }: Declared): boolean => first === line && last > line;
  const innermost = around.find((one) => !isHead(one) && spoken(one) !== TOP_LEVEL) ?? around[0];
  return innermost && shown({ name: innermost.name, place: { file: innermost.file, line } });
}
