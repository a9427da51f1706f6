/** Runs an app with its recorder on a virtual board without parts, to learn its names and how much it records. */
import { RECORDER_AT, RECORDER_STATES } from "../../../protocols/recording.ts";
import { VirtualBoard } from "../../simulators/virtual/board.ts";
import type { AppExports } from "../../simulators/virtual/exports.ts";
import type { BoardImage } from "../../simulators/virtual/image.ts";
import type { AppImports } from "../../simulators/virtual/running-app.ts";
import type { Declarations } from "./facts.ts";

export interface Trial {
  readonly declared: Declarations;
  readonly bytesASecond: number;
  readonly snapshotBytes: number;
  /** The heap ends with the app's memory, so the recorder can have made it smaller. */
  readonly heapBytes: number | undefined;
}

const TRIAL_MS = 30_000;
const CALLBACKS_MAX = 2000;
const STATE_TYPES = ["boolean", "number", "text"] as const;

/** `recordsAt` is the address of the first record. */
export function runTrial(image: BoardImage, system: WebAssembly.Module, recordsAt: number): Trial {
  const declared: Declarations = {
    metrics: [],
    states: [],
    commands: [],
    stored: [],
    timersMs: [],
    busPins: [],
  };
  let app: () => AppExports | undefined = () => undefined;
  let nowMs = 0;
  const alarms = new Set<{ readonly atMs: number; readonly call: () => void }>();
  const board = new VirtualBoard({
    ...{ id: "build", system, image, random: () => 0, analog: () => 0.5 },
    clock: {
      monotonicMs: () => nowMs,
      alarm: (ms, call) => {
        const alarm = { atMs: nowMs + ms, call };
        alarms.add(alarm);
        return () => void alarms.delete(alarm);
      },
    },
    link: { kind: "message", send: () => true },
    intercept: (imports, running) => {
      app = running;
      return { ...imports, ...declarationWatchers(imports, declared, running) };
    },
  });
  const memory = (): DataView => new DataView(app()?.memory.buffer ?? new ArrayBuffer(RECORDER_AT.appData));
  const cursor = (): number => memory().getUint32(RECORDER_AT.cursor, true);
  board.powerOn();
  const [start, end] = [app()?.heap_start?.value, app()?.heap_end?.value];
  let [recordedBytes, recordedMs] = [0, 0];
  for (let count = 0; count < CALLBACKS_MAX && nowMs < TRIAL_MS && alarms.size > 0; count += 1) {
    const next = [...alarms].reduce((first, one) => (one.atMs < first.atMs ? one : first));
    const [waitedMs, before] = [next.atMs - nowMs, cursor()];
    alarms.delete(next);
    nowMs = next.atMs;
    // Each callback then finds an empty recorder, so no snapshot is counted as input.
    if (before !== 0) memory().setUint32(RECORDER_AT.cursor, recordsAt, true);
    next.call();
    recordedBytes += Math.max(0, cursor() - recordsAt);
    recordedMs += waitedMs;
  }
  // A recorder that has lost something takes a snapshot after the next callback. This one changes no setting.
  memory().setUint8(RECORDER_AT.state, RECORDER_STATES.indexOf("full"));
  attempt(() => app()?.on_shadow(0, 0));
  return {
    declared,
    bytesASecond: (1000 * recordedBytes) / Math.max(recordedMs, 1),
    snapshotBytes: memory().getUint32(RECORDER_AT.neededBytes, true),
    heapBytes: start && end ? end - start : undefined,
  };
}

/** An app without its parts may well crash. */
function attempt(run: () => void): void {
  try {
    run();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
  }
}

function declarationWatchers(imports: AppImports, declared: Declarations, app: () => AppExports): AppImports {
  const text = (at: number, length: number): string =>
    Buffer.from(app().memory.buffer, at, length).toString();
  const watched = <Entry>(name: string, list: Entry[], entryOf: (...values: number[]) => Entry) => ({
    [name]: (...values: number[]): number => {
      const index = (imports[name] as (...values: number[]) => number)(...values);
      if (index >= 0) list[index] = entryOf(...values);
      return index;
    },
  });
  return {
    pin_claim: (pin: number, capability: number): number => {
      declared.busPins.push(pin);
      return (imports.pin_claim as (...values: number[]) => number)(pin, capability);
    },
    ...watched("metric", declared.metrics, text),
    ...watched("command", declared.commands, text),
    ...watched("stored_declare", declared.stored, text),
    ...watched("every", declared.timersMs, (periodUs) => Number(periodUs) / 1000),
    ...watched("shadow_declare", declared.states, (at, length, type, initial) => ({
      initial,
      name: text(at, length),
      type: STATE_TYPES[type - 1] ?? "number",
    })),
  };
}
