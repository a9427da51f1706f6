/** Picks the frames of a crash that the app's author has written, and leaves out those of the library and the runtime. */
import { basename } from "node:path";
import { isOwn, type SourceFrame, type SourceLines, shortName } from "../wasm/source-map.ts";

export interface OwnFrame {
  /** Such as "startPump()". */
  readonly name: string;
  readonly file?: string;
  readonly line?: number;
}

const FRAMES_MAX = 12;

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

/**
 * `reported` is the line that the app itself has named, such as "app.ts:31". It comes first, because an exception can have
 * left its function before it stops the app. A recursion appears once.
 */
export function ownFrames(
  all: readonly SourceFrame[],
  lines: SourceLines | undefined,
  reported?: string,
): readonly OwnFrame[] {
  const first = reported === undefined ? undefined : frameAt(reported, lines);
  const others = framesOfAuthor(all).map(shown);
  const frames =
    first === undefined ? others : [first, ...others.slice(Number(others[0]?.name === first.name))];
  return frames
    .filter(
      ({ name, line }, at) =>
        !frames.slice(0, at).some((one) => one.name === name && one.line === (line ?? one.line)),
    )
    .slice(0, FRAMES_MAX);
}

export function spoken({ name }: SourceFrame): string {
  if (name.includes("~anonymous")) return "an arrow function";
  return /^~start|^start:/.test(name) ? "the top level" : `${shortName(name)}()`;
}

function shown(frame: SourceFrame): OwnFrame {
  const place = hasOwnLine(frame) ? frame.place : undefined;
  return { name: spoken(frame), ...(place && { file: basename(place.file), line: place.line }) };
}

function frameAt(reported: string, lines: SourceLines | undefined): OwnFrame | undefined {
  const [, file = "", digits] = /^(.+):(\d+)$/.exec(reported) ?? [];
  const line = Number(digits);
  // A board cuts a long name of a file.
  const [innermost] = (lines?.functions ?? [])
    .filter(
      (one) => isOwn(one.file) && basename(one.file).endsWith(file) && one.first <= line && line <= one.last,
    )
    .sort((a, b) => a.last - a.first - (b.last - b.first));
  return innermost && shown({ name: innermost.name, place: { file: innermost.file, line } });
}
