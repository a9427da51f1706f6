/** A trap in words: "app.ts:31, division by zero, in ohm(), called by tick()". */
import { basename } from "node:path";
import { exactPlace } from "../../../protocols/crash-note.ts";
import { TRAP_KINDS } from "../../../protocols/table.ts";
import { isStackOverflow, TRAP_WORDS, trapDetailIn } from "../../../protocols/trap-detail.ts";
import { meterFactsOf, wasmFrames } from "../../simulators/virtual/meter.ts";
import { HungApp } from "../../simulators/virtual/running-app.ts";
import { type Failure, failureOf, outOfRangeOf, trapKindOf } from "../../simulators/virtual/traps.ts";
import { decode } from "../back-end/decode.ts";
import type { BuiltApp } from "../build.ts";
import { isOwn, locator, type SourceFrame } from "../wasm/source-map.ts";
import { placesIn, type TrapPlaces, type VirtualTable } from "./frame-table.ts";
import { framesOfAuthor, framesOfOverflow, hasOwnLine, spoken } from "./own-frames.ts";

const HUNG = "no return within the four seconds of a Pico's watchdog";
const SPLIT = "Split long work into steps with after(ms, callback).";
/** Functions that are named; a recursion has thousands. */
const FRAMES_MAX = 4;

/** `detail` is that of an APP_TRAP, and `failure` is what the app has reported before it. */
export function detailedTrapText(places: TrapPlaces, detail: number, failure?: Failure): string {
  const words = failure?.message ?? TRAP_WORDS[TRAP_KINDS[Math.floor(detail / 2 ** 32)] ?? "none"];
  const frames = places.framesOf(detail);
  return trapText(words, isStackOverflow(detail) ? framesOfOverflow(frames) : frames, failure?.place);
}

/** The same from a gateway's record, whose text contains the detail; undefined for any other record. */
export function recordedTrapText(
  places: TrapPlaces,
  { name, text = "" }: { readonly name: string; readonly text?: string },
  failure?: Failure,
): string | undefined {
  const detail = trapDetailIn(text);
  return name === "APP_TRAP" && detail !== undefined ? detailedTrapText(places, detail, failure) : undefined;
}

export function virtualTrapPlaces(app: Pick<BuiltApp, "wasm" | "names" | "lines">): TrapPlaces {
  return placesIn(virtualTable(app.wasm), app);
}

export function virtualTable(wasm: BuiltApp["wasm"]): VirtualTable {
  const starts = decode(wasm).functions.flatMap(({ imported, body, index }) => {
    const offset = imported ? undefined : body[0]?.at;
    return offset === undefined ? [] : [[offset, index] as const];
  });
  return { kind: "virtual", starts };
}

/** `error` is what the app's watched form threw on a virtual board. */
export function virtualTrapText(app: Pick<BuiltApp, "watched" | "names" | "lines">, error: Error): string {
  const locate = locator(app);
  const framesAt = (trap: unknown) =>
    wasmFrames(trap, meterFactsOf(new WebAssembly.Module(app.watched))).flatMap(({ functionIndex, at }) =>
      locate(functionIndex, at),
    );
  if (error instanceof HungApp && isFromApp(error.cause))
    return `${trapText(HUNG, framesAt(error.cause))}. ${SPLIT}`;
  const kind = trapKindOf(error);
  // What the board throws itself says all in its message.
  if (kind === undefined || (kind !== "stack" && !isFromApp(error))) return error.message;
  const failure = failureOf(error);
  if (failure !== undefined) return trapText(failure.message, framesAt(error), failure.place);
  const range = outOfRangeOf(error);
  return trapText(
    range === undefined ? TRAP_WORDS[kind] : `index ${range.index} of ${range.length}`,
    kind === "stack" ? framesOfOverflow(framesAt(error)) : framesAt(error),
  );
}

function isFromApp(error: unknown): boolean {
  return error instanceof Error && error.stack?.split("\n")[1]?.includes("wasm://") === true;
}

/** Shows the app's own functions and its innermost line, since that is the one to change. */
function trapText(words: string, all: readonly SourceFrame[], knownPlace?: string): string {
  const own = framesOfAuthor(all);
  const frames = own.some(hasOwnLine) ? own : withoutDispatch(all);
  const place = (frames.find(hasOwnLine) ?? frames.find((frame) => frame.place !== undefined))?.place;
  const where = exactPlace(knownPlace) ?? (place && `${basename(place.file)}:${place.line}`);
  // An exception can have left the app's functions before it stops the app.
  const names = [
    ...new Set((knownPlace === undefined ? frames : all.filter(({ name }) => isOwn(name))).map(spoken)),
  ];
  return [
    ...(where === undefined ? [] : [where]),
    words,
    ...(names.length === 0 ? [] : [`in ${names.slice(0, FRAMES_MAX).join(", called by ")}`]),
  ].join(", ");
}

/** Leaves out the library's functions that called the app's. */
function withoutDispatch(frames: readonly SourceFrame[]): readonly SourceFrame[] {
  const last = frames.findLastIndex(({ name }) => isOwn(name));
  return last < 0 ? frames : frames.slice(0, last + 1);
}
