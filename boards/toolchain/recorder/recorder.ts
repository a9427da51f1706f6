/** Gives an app the flight recorder that its app.json asks for, and works out what that costs. */
import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { RECORDER_AT, RECORDING_HEADER_BYTES } from "../../../protocols/recording.ts";
import { alignUp } from "../back-end/layout.ts";
import type { DebugFacts } from "../front-end/emit/debug-facts.ts";
import { imageCapabilities, type Manifest, ownMemoryBytes } from "../manifest.ts";
import { buildOwn, buildSystem } from "../own-modules.ts";
import { watchedForm } from "../watched/form.ts";
import { recorderSection } from "./facts.ts";
import { type Linkable, linkRecorder } from "./link.ts";
import { runTrial, type Trial } from "./trial.ts";

export interface RecorderCost {
  readonly ramBytes: number;
  readonly wasmBytes: number;
  readonly snapshotBytes: number;
  readonly bytesASecond: number;
  /** A recording has at least the first and at most the second of these, on a board without parts. */
  readonly seconds: readonly [number, number];
}

export interface WithRecorder extends Linkable {
  readonly arenaBytes: number;
  readonly cost: RecorderCost;
  readonly heapBytes: number | undefined;
  readonly warnings: readonly string[];
}

export interface Recordable extends Linkable {
  readonly manifest: Manifest;
  readonly arenaBytes: number;
  readonly heapBytes?: number | undefined;
  readonly debugFacts?: DebugFacts | undefined;
}

/** A Pico's loader has its stack and its data in so much of the app's RAM. No update replaces it, so the recording keeps clear of it. */
export const LOADER_BYTES = { classic: 4096, large: 11_264 };
const SECONDS_WANTED = 10;
const SECONDS_MAX = 86_400;

/** The app's data must begin behind the recorder's status. Throws BUILD_SIZE. */
export async function withRecorder(
  app: Recordable,
  board: Parameters<typeof buildSystem>[0],
): Promise<WithRecorder> {
  const { manifest } = app;
  const bytes = manifest.recorderBytes as number;
  const memoryEnd = alignUp(Math.max(app.arenaBytes, LOADER_BYTES[manifest.layout ?? "classic"]), 8);
  if (memoryEnd > ownMemoryBytes(manifest))
    throw new TardigradeError(
      "BUILD_SIZE",
      `The app needs ${memoryEnd} bytes of memory, but its recorder leaves only ${ownMemoryBytes(manifest)}. Give "recorder" in app.json fewer bytes.`,
    );
  const place = { build: crc32(app.wasm), memoryEnd, recordingBytes: bytes - RECORDER_AT.appData };
  const linked = linkRecorder(app, await buildOwn("recorder"), place);
  const trial = runTrial(
    {
      ...manifest,
      capabilities: imageCapabilities(manifest),
      app: new WebAssembly.Module(watchedForm(linked)),
    },
    new WebAssembly.Module((await buildSystem(board)).wasm),
    memoryEnd + RECORDING_HEADER_BYTES,
  );
  const facts = { ...place, layout: manifest.layout, declared: trial.declared, variables: app.debugFacts };
  const cost = {
    ramBytes: bytes,
    wasmBytes: linked.wasm.length - app.wasm.length,
    ...holdings(bytes, trial),
  };
  const { heapBytes } = trial;
  const isHeapCut = heapBytes !== undefined && heapBytes < (app.heapBytes ?? 0);
  return {
    ...linked,
    wasm: new Uint8Array(Buffer.concat([linked.wasm, recorderSection(facts)])),
    arenaBytes: memoryEnd + place.recordingBytes,
    cost,
    heapBytes: isHeapCut ? heapBytes : app.heapBytes,
    warnings: [
      ...(isHeapCut
        ? [
            `The recorder leaves room for a heap of only ${heapBytes} bytes, so the app gets that. Set "heapBytes" in app.json to it if that is enough, or give "recorder" fewer bytes.`,
          ]
        : []),
      ...(cost.seconds[0] < SECONDS_WANTED
        ? [
            `The recorder may hold only ${cost.seconds[0]} s before a crash, because a snapshot takes ${cost.snapshotBytes} bytes, and each second ${cost.bytesASecond}. For ${SECONDS_WANTED} s, write "recorder": ${recorderBytesFor(cost.snapshotBytes + SECONDS_WANTED * cost.bytesASecond)} in app.json.`,
          ]
        : []),
    ],
  };
}

/** Returns the size of a recorder in which two generations of so many bytes fit with ease. */
export function recorderBytesFor(generationBytes: number): number {
  return 1024 * Math.ceil((2.5 * generationBytes) / 1024 + 1);
}

/** This follows endSnapshot() in firmware/recorder/recorder.ts. */
function holdings(
  bytes: number,
  trial: Trial,
): Pick<RecorderCost, "snapshotBytes" | "bytesASecond" | "seconds"> {
  const { snapshotBytes } = trial;
  const room = bytes - RECORDER_AT.appData - RECORDING_HEADER_BYTES;
  const reserve = room >> 4;
  const inputBytes = (room - reserve) / 2 - snapshotBytes;
  const held =
    inputBytes >= reserve ? [inputBytes, 2 * inputBytes] : [0, Math.max(0, room - reserve - snapshotBytes)];
  const [least = 0, most = 0] = held.map(
    (one) => one && Math.min(Math.floor(one / trial.bytesASecond), SECONDS_MAX),
  );
  return { snapshotBytes, bytesASecond: Math.ceil(trial.bytesASecond), seconds: [least, most] };
}
