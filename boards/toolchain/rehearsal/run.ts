/** Runs an app's top-level code and setup() once on a virtual board, and notes what they ask for. */

import { ERRORS } from "../../../protocols/table.ts";
import type { BoardPins } from "../../definitions/definition.ts";
import { usedFeatures } from "../../definitions/targets.ts";
import { VirtualBoard } from "../../simulators/virtual/board.ts";
import type { AppExports } from "../../simulators/virtual/exports.ts";
import { meterFactsOf, type WasmFrame, wasmFrames } from "../../simulators/virtual/meter.ts";
import { type AppImports, HungApp, TURNS_MAX, WATCHDOG_MS } from "../../simulators/virtual/running-app.ts";
import { isOwn, locator, type SourceFrame } from "../wasm/source-map.ts";
import { ANNOUNCE_IMPORT, HEAP_GROWS, type RehearsalForm } from "./form.ts";
import { type Inputs, inputImports } from "./inputs.ts";
import { type Needs, NeedsWatcher, WATCHED_CALLS } from "./needs.ts";
import type { Sampling } from "./outbox-room.ts";
import {
  announcedProblem,
  busProblem,
  DECLARATIONS,
  type Problem,
  RELEASED,
  refusalOf,
  UNWAITING_LOAD,
  WAKE_PIN,
  weakPullDown,
} from "./refusals.ts";
import { RETAINED, retainedProblem } from "./retained.ts";
import type { StoredNumber } from "./wear.ts";

export interface Stage {
  readonly form: RehearsalForm;
  readonly app: WebAssembly.Module;
  readonly system: WebAssembly.Module;
  readonly board: BoardPins & { readonly name: string };
}

export interface Run {
  /** What ended it early: a trap, or HungApp. */
  readonly failure: { readonly error: Error; readonly frame: SourceFrame | undefined } | undefined;
  readonly problems: readonly (Problem & { readonly frame: SourceFrame | undefined })[];
  readonly stored: readonly StoredNumber[];
  readonly sampling: Sampling;
  readonly needs: Needs;
  readonly hasSwitch: boolean;
  /** The end of the heap after each allocation, including one that did not fit. */
  readonly heapEnds: readonly number[];
  readonly heapEnd: number;
  /** The app's own call that made allocation number `tracedAllocation`. */
  readonly traced: SourceFrame | undefined;
  readonly hasReadInput: boolean;
}

/** As in firmware/sdk/announce.ts and pins.ts. */
const PLAIN_OUTPUT = 16;
const MODE_OUTPUT = 2;
/** The part of this driver drives its input both ways, and so needs no pull-down. */
const DRIVES_PIN = /\bHcSr04\b/;
const ALL_CAPABILITIES = 0x00ff_ffff;
/** The form is not optimized and the cycles are an estimate, so the build leaves a margin. */
const WATCHDOG_MARGIN = 2;
/** Each look at the clock takes a microsecond at first, and longer in a long wait. */
const LOOKS = { short: 100_000, longUs: 100 };
const NEAR_BYTES = 200;
const STACK_FRAMES_MAX = 100;
/** An app that declares in an endless loop has said enough by then. */
const PROBLEMS_MAX = 50;

export function runSetup(stage: Stage, inputs: Inputs, tracedAllocation = -1): Run {
  const facts = meterFactsOf(stage.app);
  const locate = locator(stage.form);
  // A call that the compiler adds, as for a template string, has no line. The expression around it follows.
  const locateNear = ({ functionIndex, at }: WasmFrame, bytes = 0): readonly SourceFrame[] => {
    const frames = locate(functionIndex, at + bytes);
    // In a function of the library that has no lines at all, the search would run on into the next function.
    const isFinal = frames[0]?.place || bytes === NEAR_BYTES || !isOwn(frames[0]?.name ?? "");
    return isFinal ? frames : locateNear({ functionIndex, at }, bytes + 1);
  };
  const framesOf = (error: unknown): SourceFrame[] =>
    wasmFrames(error, facts).flatMap((frame) => locateNear(frame));
  const ownFrame = (error: unknown): SourceFrame | undefined =>
    framesOf(error).find(({ name, place }) => isOwn(name) && isOwn(place?.file ?? ""));
  const problems: Run["problems"][number][] = [];
  const stored: StoredNumber[] = [];
  const sampling = { metrics: 0, periodsMs: [] as number[] };
  const heapEnds: number[] = [];
  let failure: Run["failure"];
  let traced: SourceFrame | undefined;
  let hasReadInput = false;
  let exports: () => AppExports | undefined = () => undefined;
  const bytes = (at: number, length: number) =>
    new Uint8Array((exports() as AppExports).memory.buffer, at, length);
  const text = (at: number, length: number) => new TextDecoder().decode(bytes(at, length));
  const note = (problem: Problem | undefined): void => {
    if (problem && problems.length < PROBLEMS_MAX)
      problems.push({ ...problem, frame: ownFrame(new Error()) });
  };
  const watcher = new NeedsWatcher(bytes);
  const claims = new Map<number, number[]>();
  const modes = new Map<number, number>();
  const powersDown = usedFeatures(stage.app).some((feature) => /powerDown/i.test(feature));
  const usesDormantMode = usedFeatures(stage.app).includes("powerDown");
  const sleeps = WebAssembly.Module.imports(stage.app).some(({ name }) => name === "sleep");
  const watched = (name: string, system: AppImports) =>
    function declare(...values: number[]): number {
      const status = (system[name] as (...values: number[]) => number)(...values);
      if (WATCHED_CALLS.includes(name)) watcher.call(name, values, status);
      if (!DECLARATIONS.includes(name)) return status;
      const [first = 0, second = 0, third = 0] = values;
      if (name === "stored_declare" && status >= 0)
        stored.push({ name: text(first, second), writesADay: third >>> 0 });
      if (name === "metric" && status >= 0) sampling.metrics += 1;
      if (name === "every" && status >= 0) sampling.periodsMs.push(Number(first) / 1000);
      if (name === "pin_mode" && status >= 0) modes.set(first, second);
      if (
        name === "edge_watch" &&
        status >= 0 &&
        !framesOf(new Error()).some((one) => DRIVES_PIN.test(one.name))
      )
        note(weakPullDown(first, modes.get(first)));
      if (name === "pin_claim" && status >= 0) {
        const claimed = [...(claims.get(second) ?? []), first];
        claims.set(second, claimed);
        note(busProblem(second, claimed, stage.board));
      }
      if (status !== -ERRORS.CAPABILITY_DENIED.number)
        note(refusalOf({ name, values, status, text, board: stage.board }));
      return status;
    };
  let declareOutput: (...values: number[]) => number = () => 0;
  const announce = (what: number, value: number): void => {
    // A plain output leaves its pin alone until the first write. The build declares the pin now, to check it.
    if (what === PLAIN_OUTPUT) return void declareOutput(value, MODE_OUTPUT, RELEASED, 0);
    if (what === RETAINED) return note(retainedProblem(value, stage.board.name, usesDormantMode));
    watcher.announce(what, value >>> 0);
    if ((what === WAKE_PIN && !powersDown) || (what === UNWAITING_LOAD && !sleeps)) return;
    if (what !== HEAP_GROWS) note(announcedProblem(what, value >>> 0, stage.board));
    else if (heapEnds.push(value >>> 0) - 1 === tracedAllocation) traced = ownFrame(new Error());
  };
  const board = new VirtualBoard({
    id: "build",
    system: stage.system,
    image: { app: stage.app, name: "app", version: "0.0.0", capabilities: ALL_CAPABILITIES },
    target: stage.board,
    turnsMax: TURNS_MAX * WATCHDOG_MARGIN,
    clock: { monotonicMs: () => 0, alarm: () => () => {} },
    random: () => 0,
    link: { kind: "message", send: () => true },
    onTrap: (error) => {
      throw error;
    },
    intercept: (system, app) => {
      exports = app;
      const answered = { ...system, ...inputImports(inputs, bytes, () => (hasReadInput = true)) };
      declareOutput = watched("pin_output", answered);
      return {
        ...answered,
        ...Object.fromEntries(
          [...DECLARATIONS, ...WATCHED_CALLS].map((name) => [name, watched(name, answered)]),
        ),
        exact_us: fastClock(inputs),
        [ANNOUNCE_IMPORT]: announce,
      };
    },
  });
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = STACK_FRAMES_MAX;
  try {
    board.powerOn();
  } catch (error) {
    failure = { error: error as Error, frame: ownFrame(error instanceof HungApp ? error.cause : error) };
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
  const heapEnd = exports()?.heap_end?.value ?? 0;
  const { needs, hasSwitch } = watcher;
  return { failure, problems, stored, sampling, needs, hasSwitch, heapEnds, heapEnd, traced, hasReadInput };
}

function fastClock({ uptimeUs }: Inputs): () => bigint {
  let [looks, waitedUs] = [0, 0];
  return () => {
    looks += 1;
    waitedUs += looks > LOOKS.short ? LOOKS.longUs : 1;
    if (waitedUs > WATCHDOG_MS * 1000) throw new HungApp();
    return BigInt(uptimeUs + waitedUs);
  };
}
