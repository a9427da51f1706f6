/** Replays a recording in the app that has made it, and says whether that has ended as on the board. */
import { basename } from "node:path";
import { meterFactsOf, wasmFrames } from "../../../boards/simulators/virtual/meter.ts";
import { failureOf, outOfRangeOf } from "../../../boards/simulators/virtual/traps.ts";
import { buildOwn } from "../../../boards/toolchain/build.ts";
import { debugForm, withFunctionNames } from "../../../boards/toolchain/debug/debug-form.ts";
import { framesOfOverflow, type OwnFrame, ownFrames } from "../../../boards/toolchain/debug/own-frames.ts";
import { type RecorderFacts, recorderFactsOf } from "../../../boards/toolchain/recorder/facts.ts";
import { recorderBytesFor } from "../../../boards/toolchain/recorder/recorder.ts";
import type { ReleasedApp } from "../../../boards/toolchain/release/build.ts";
import { watchedWithStack } from "../../../boards/toolchain/slot/with-stack.ts";
import { locator } from "../../../boards/toolchain/wasm/source-map.ts";
import { watchedForm } from "../../../boards/toolchain/watched/form.ts";
import { exactPlace } from "../../../protocols/crash-note.ts";
import { isTardigradeError, TardigradeError } from "../../../protocols/error.ts";
import { type RecordingHeader, readRecordingHeader } from "../../../protocols/recording.ts";
import { TRAP_WORDS } from "../../../protocols/trap-detail.ts";
import { frameText, placeOf } from "../../model/wording/crashes.ts";
import { type Ending, Replay } from "./replay.ts";

export interface Failure {
  readonly message: string;
  /** Such as "app.ts:31". */
  readonly place: string | undefined;
  /** They are innermost first. */
  readonly frames: readonly OwnFrame[];
}

export interface Outcome {
  readonly app: ReleasedApp;
  readonly facts: RecorderFacts;
  readonly header: RecordingHeader;
  readonly replay: Replay;
  /** How the replay has ended, unless the app was still running. */
  readonly failure: Failure | undefined;
  /** It says where the replay is not exact. */
  readonly doubt: string | undefined;
}

export interface ReplayOptions {
  /** Is called before the replay runs, which then has a source map for a debugger. */
  readonly beforeRun?: ((replay: Replay, facts: RecorderFacts) => void) | undefined;
}

const HUNG = "The callback did not return, so the watchdog restarted the board";

export function isRecordingOf(file: Uint8Array, { wasm }: Pick<ReleasedApp, "wasm">): boolean {
  return recorderFactsOf(wasm)?.build === readRecordingHeader(file).build;
}

/** Throws RECORDING_INVALID. */
export async function replayRecording(
  file: Uint8Array,
  app: ReleasedApp,
  options: ReplayOptions = {},
): Promise<Outcome> {
  const header = readRecordingHeader(file);
  const facts = recorderFactsOf(app.wasm);
  if (facts?.build !== header.build)
    throw new TardigradeError(
      "RECORDING_INVALID",
      `That recording was made by other code than that of ${app.manifest.name} ${app.manifest.version}. A replay needs the very release that the board ran.`,
    );
  checkIsWhole(header);
  const attempt = (watched: Uint8Array<ArrayBuffer>, { beforeRun }: ReplayOptions = {}): Outcome => {
    const form = beforeRun ? withFunctionNames(debugForm({ watched, lines: app.lines }), app.names) : watched;
    const replay = new Replay({ file, header }, { wasm: app.wasm, watched: form }, facts);
    beforeRun?.(replay, facts);
    return {
      app,
      facts,
      header,
      replay,
      ...judged(replay, header, (ending) => failureIn(ending, app, watched)),
    };
  };
  // Boards differ in their stacks, so the replay counts a Pico's only if that leads to the recording's end.
  if (header.trap === "stack") {
    const counted = await watchedWithStack(
      { ...app, runtime: (await buildOwn("runtime")).wasm },
      facts.layout,
    );
    if (attempt(counted).doubt === undefined) return attempt(counted, options);
  }
  return attempt(watchedForm(app), options);
}

function checkIsWhole({ state, snapshotBytes }: RecordingHeader): void {
  if (state === "too-large")
    throw new TardigradeError(
      "RECORDING_INVALID",
      `The recording is empty, because a snapshot of the app had grown to ${snapshotBytes} bytes, which did not fit. Write "recorder": ${recorderBytesFor(snapshotBytes)} in app.json.`,
    );
  if (state === "moving" || state === "off")
    throw new TardigradeError(
      "RECORDING_INVALID",
      "The recording is incomplete, because the board stopped during a snapshot.",
    );
}

function judged(
  replay: Replay,
  header: RecordingHeader,
  failureOfEnding: (ending: Ending) => Failure | undefined,
): Pick<Outcome, "failure" | "doubt"> {
  let ending: Ending;
  try {
    ending = replay.run();
  } catch (error) {
    if (!isTardigradeError(error) || error.code !== "REPLAY_DIFFERS") throw error;
    return { failure: undefined, doubt: error.message };
  }
  const { cause, trap, state } = header;
  // A loop that calls the system fills the recorder, or is stopped between two calls. The stack may end within a call.
  if (ending.type === "cut-off" && (cause === "hang" || (trap === "stack" && state === "running")))
    ending = trap === undefined ? { ...ending, type: "hang" } : { ...ending, type: "trap", kind: trap };
  const failure = failureOfEnding(ending);
  const isSame =
    ending.type === "trap"
      ? ending.kind === trap && (trap === "stack" || replay.hash === header.hash)
      : ending.type === (cause === "asked" ? "returned" : cause);
  if (isSame && replay.isAtEnd) return { failure, doubt: undefined };
  if (state === "full" && replay.isAtEnd && ending.type !== "trap")
    return {
      failure: undefined,
      doubt: `The recorder was full${failure?.frames[0] ? ` in ${frameText(failure.frames[0])}` : ""}, so the replay stops before the end. Give "recorder" in app.json more bytes.`,
    };
  const onBoard = trap
    ? `failed with "${TRAP_WORDS[trap]}"`
    : cause === "hang"
      ? "met the watchdog"
      : "went on";
  return {
    failure: ending.type === "cut-off" ? undefined : failure,
    doubt: `The replay is exact only up to its last callback, which ends differently here. On the board, the app ${onBoard}.`,
  };
}

function failureIn(ending: Ending, app: ReleasedApp, watched: Uint8Array<ArrayBuffer>): Failure | undefined {
  if (ending.type === "returned") return undefined;
  const { error } = ending;
  const locate = locator(app);
  const all = wasmFrames(error, meterFactsOf(new WebAssembly.Module(watched))).flatMap(
    ({ functionIndex, at }) => locate(functionIndex, at),
  );
  const [reported, range] = [failureOf(error), outOfRangeOf(error)];
  const place = exactPlace(reported?.place);
  const isOverflow = ending.type === "trap" && ending.kind === "stack";
  const frames = ownFrames(isOverflow ? framesOfOverflow(all) : all, app.lines, {
    place: place && basename(place),
  });
  const words = ending.type === "trap" ? TRAP_WORDS[ending.kind] : HUNG;
  return {
    message: reported?.message ?? (range ? `index ${range.index} of ${range.length}` : words),
    place: place ?? placeOf(frames[0]),
    frames,
  };
}
