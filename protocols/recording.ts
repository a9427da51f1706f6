/**
 * What a flight recorder writes (firmware/recorder), and how it travels. All numbers are little-endian.
 *
 * ```
 *   header   +0 "TREC"   +4 length u32   +8 build u32   +12 hash of the running callback u32   +16 bytes of the last snapshot u32
 *            +20 state   +21 is in a callback   +23 cause: 0 asked, 1 hang, or 2 plus a trap's kind   +24 uptime u64   +32 boot u32
 *
 *   record   i < 96             import number i was called, and has returned what it did the last time
 *            96 + i, number     the same, and the result has changed by so much
 *            0xf0 + c, a, b     callback c begins, with these arguments
 *            0xf8, hash u16     it has returned; the hash covers all that it has passed to the system
 *            0xf9, address, length, bytes      the system has written these bytes; they belong to the next call or callback
 *            0xfa               the app collects its garbage
 *            0xfb, a number for each global that can change, memory      a snapshot; all previous results are 0 again
 *
 *   memory   a mask of which among 8 bytes are not zero, followed by those; or 0, followed by a count of such groups of zeros
 * ```
 *
 * Words are in LEB128, and a number is a word whose lowest bit is its sign. A recording begins with a snapshot, or with the app's start.
 * A *file* is a recording followed by its CRC-32.
 *
 * A recording travels in messages `appData` (app-data.ts). The board repeats a piece until the gateway names another offset.
 *
 * ```
 *   17, request u8, 0, 0, CRC-32 of the whole u32, offset u32, length of the whole u32, bytes
 * ```
 *
 * The gateway's request is 0 to go on at an offset, or 1 for a recording of the running app. A board without one answers with the length 0.
 */
import { viewOf } from "./bytes.ts";
import { crc32 } from "./crc.ts";
import { TardigradeError } from "./error.ts";
import { TRAP_KINDS, type TrapKind } from "./table.ts";

/** These are addresses in the app's memory, as in firmware/recorder/layout.ts. */
export const RECORDER_AT = { cursor: 132, hash: 140, neededBytes: 144, state: 148, appData: 944 } as const;
export const RECORDER_STATES = ["running", "full", "too-large", "moving", "off"] as const;
export const RECORDER_BYTES = { min: 4096, usual: 24_576, max: 131_072 } as const;
export const RECORDED_CALLBACKS = ["start", "setup", "on_timer", "on_command", "on_shadow"] as const;
export const RECORDED_IMPORTS_MAX = 96;
export const RECORDING_HEADER_BYTES = 36;
export const RECORDING_DATA_TYPE = 17;

const MAGIC = 0x43455254;
const CRC_BYTES = 4;
const PIECE_HEAD_BYTES = 16;
const [ENTER, LEAVE, WRITE, COLLECT, SNAPSHOT] = [0xf0, 0xf8, 0xf9, 0xfa, 0xfb];

export interface RecordingHeader {
  /** It identifies the app's code. */
  readonly build: number;
  readonly cause: "asked" | "hang" | "trap";
  readonly trap?: TrapKind;
  readonly boot: number;
  readonly uptimeUs: number;
  /** With any other state than "running", the recorder had stopped before the end. */
  readonly state: (typeof RECORDER_STATES)[number];
  readonly hash: number;
  readonly snapshotBytes: number;
}

export type RecordingEntry =
  | { readonly type: "call"; readonly index: number; readonly result: bigint }
  | {
      readonly type: "enter";
      readonly callback: (typeof RECORDED_CALLBACKS)[number];
      readonly values: readonly number[];
    }
  | { readonly type: "leave"; readonly hash: number }
  | { readonly type: "write"; readonly address: number; readonly bytes: Uint8Array }
  | { readonly type: "collect" }
  | { readonly type: "snapshot"; readonly globals: readonly bigint[]; readonly memory: Uint8Array };

/** A recording does not say these, because its build does. */
export interface SnapshotShape {
  readonly globals: number;
  readonly memoryBytes: number;
}

export interface RecordingPiece {
  readonly crc: number;
  readonly offset: number;
  readonly length: number;
  readonly bytes: Uint8Array;
}

/** Throws RECORDING_INVALID. */
export function readRecordingHeader(file: Uint8Array): RecordingHeader {
  const view = viewOf(file);
  if (file.length < RECORDING_HEADER_BYTES + CRC_BYTES || view.getUint32(0, true) !== MAGIC)
    throw new TardigradeError(
      "RECORDING_INVALID",
      "That file is not a recording. `tardi crashes replay --save` writes one.",
    );
  const length = file.length - CRC_BYTES;
  if (view.getUint32(4, true) !== length) throw damaged("its length is wrong");
  if (view.getUint32(length, true) !== crc32(file.subarray(0, length)))
    throw damaged("its checksum is wrong");
  const cause = view.getUint8(23);
  return {
    build: view.getUint32(8, true),
    cause: cause === 0 ? "asked" : cause === 1 ? "hang" : "trap",
    ...(cause > 1 && { trap: TRAP_KINDS[cause - 2] ?? "none" }),
    boot: view.getUint32(32, true),
    uptimeUs: Number(BigInt.asUintN(53, view.getBigUint64(24, true))),
    state: RECORDER_STATES[view.getUint8(20)] ?? "off",
    hash: view.getUint32(12, true),
    snapshotBytes: view.getUint32(16, true),
  };
}

/** Reads the records one at a time, because snapshots are large when they are unpacked. Throws RECORDING_INVALID. */
export function* readRecordingEntries(
  file: Uint8Array,
  shape: SnapshotShape,
): Generator<RecordingEntry, undefined> {
  const reader = new Reader(file.subarray(RECORDING_HEADER_BYTES, -CRC_BYTES));
  const previous = new BigInt64Array(RECORDED_IMPORTS_MAX);
  while (!reader.isDone) {
    const first = reader.byte();
    const callback = RECORDED_CALLBACKS[first - ENTER];
    if (first < 2 * RECORDED_IMPORTS_MAX) {
      const index = first % RECORDED_IMPORTS_MAX;
      if (index !== first) previous[index] = (previous[index] as bigint) + reader.number();
      yield { type: "call", index, result: previous[index] as bigint };
    } else if (callback !== undefined)
      yield { type: "enter", callback, values: [reader.word(), reader.word()] };
    else if (first === LEAVE) yield { type: "leave", hash: reader.byte() | (reader.byte() << 8) };
    else if (first === WRITE)
      yield { type: "write", address: reader.word(), bytes: reader.bytes(reader.word()) };
    else if (first === COLLECT) yield { type: "collect" };
    else if (first === SNAPSHOT) {
      previous.fill(0n);
      const globals = Array.from({ length: shape.globals }, () => reader.number());
      yield { type: "snapshot", globals, memory: unpacked(reader, shape.memoryBytes) };
    } else throw damaged("it has a record of an unknown kind");
  }
}

export function recordingFile(recording: Uint8Array): Uint8Array {
  const file = new Uint8Array(recording.length + CRC_BYTES);
  file.set(recording);
  viewOf(file).setUint32(recording.length, crc32(recording), true);
  return file;
}

/** Returns undefined for any other message `appData`. */
export function readRecordingPiece(bytes: Uint8Array): RecordingPiece | undefined {
  if (bytes.length < PIECE_HEAD_BYTES || bytes[0] !== RECORDING_DATA_TYPE) return undefined;
  const [crc = 0, offset = 0, length = 0] = [4, 8, 12].map((at) => viewOf(bytes).getUint32(at, true));
  return { crc, offset, length, bytes: bytes.subarray(PIECE_HEAD_BYTES) };
}

/** Asks for the piece at an offset, or without a piece for a recording of the running app. */
export function encodeRecordingRequest(piece?: Pick<RecordingPiece, "crc" | "offset">): Uint8Array {
  const bytes = new Uint8Array(PIECE_HEAD_BYTES);
  bytes.set([RECORDING_DATA_TYPE, piece === undefined ? 1 : 0]);
  viewOf(bytes).setUint32(4, piece?.crc ?? 0, true);
  viewOf(bytes).setUint32(8, piece?.offset ?? 0, true);
  return bytes;
}

function unpacked(reader: Reader, length: number): Uint8Array {
  const memory = new Uint8Array(length);
  let at = 0;
  while (at < length) {
    const mask = reader.byte();
    for (let bit = 0; bit < 8; bit += 1) if ((mask >> bit) & 1) memory[at + bit] = reader.byte();
    at += mask === 0 ? 8 * reader.word() : 8;
  }
  if (at !== length) throw damaged("a snapshot has the wrong size");
  return memory;
}

class Reader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.#at === this.#bytes.length;
  }

  bytes(length: number): Uint8Array {
    if (length > this.#bytes.length - this.#at) throw damaged("it ends within a record");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  byte(): number {
    return this.bytes(1)[0] as number;
  }

  word(): number {
    return Number(BigInt.asUintN(32, this.#bits()));
  }

  number(): bigint {
    const bits = this.#bits();
    return BigInt.asIntN(64, (bits >> 1n) ^ -(bits & 1n));
  }

  #bits(): bigint {
    let bits = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.byte();
      bits |= BigInt(byte & 127) << shift;
      if (byte < 128) return bits;
    }
    throw damaged("a number is too long");
  }
}

function damaged(problem: string): TardigradeError {
  return new TardigradeError(
    "RECORDING_INVALID",
    `The recording is damaged: ${problem}. Fetch it from the gateway again.`,
  );
}
