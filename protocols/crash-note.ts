/**
 * What a board knows of a crash, as it travels in the field `crash` of an error record. firmware/system/crash-note.ts
 * writes it. All numbers are little-endian.
 *
 *   +0  code u16       APP_TRAP, APP_EXCEPTION, APP_OUT_OF_MEMORY, or RESTARTED for the end of a whole boot
 *   +2  bytes of callers u8      +3  bytes of text u8
 *   +4  boot u32       the boot that has crashed, and +8 its uptime in microseconds u64
 *   +16 detail i64     that of the trap (trap-detail.ts), or the index of the reason for the restart
 *   +24 release u32    the sequence number of the release that ran when the note was written, or 0
 *   +28 callback u32   the lowest three bits are an index into CALLBACK_KINDS, and the others are its argument
 *   +32 image u32      the CRC-32 of the app in flash, or 0; it finds the release of firmware that was flashed by cable
 *   +36 callers        up to 20 places in the app's code, innermost first, as u24
 *   +96 text           "app.ts:31: the message". Only EARLIER_CRASH has it, because other records say it otherwise.
 *
 * After a fault of a C program, the note has no callers and no text, and program-fault.ts draws what follows from +36 on.
 *
 * A native board cannot unwind its stack. Its callers are all words on the stack that point into the app's code, in
 * halfwords from its start, and the gateway finds the true ones (boards/toolchain/debug/call-chain.ts).
 */
import { type NotedFault, readProgramFault } from "./program-fault.ts";
import { ERRORS, RESET_REASONS } from "./table.ts";

/** The argument of `timer` is its period in milliseconds, and that of `command` is the command's index. A `topic` with 1 is a call from C. */
const CALLBACK_KINDS = ["none", "setup", "timer", "alarm", "edge", "command", "settings", "topic"] as const;
const HEAD_BYTES = 36;
const TEXT_AT = 96;
const CALLER_BYTES = 3;
const CALLERS_MAX = (TEXT_AT - HEAD_BYTES) / CALLER_BYTES;

export interface CrashNote {
  readonly code: number;
  readonly boot: number;
  readonly uptimeUs: number;
  readonly detail: number;
  readonly release: number;
  readonly imageCrc: number;
  readonly callback: { readonly kind: (typeof CALLBACK_KINDS)[number]; readonly argument: number };
  readonly callers: readonly number[];
  readonly text: string;
  readonly fault?: NotedFault;
}

/** Returns undefined if the bytes are too few. */
export function readCrashNote(bytes: Uint8Array | undefined): CrashNote | undefined {
  if (bytes === undefined || bytes.length < HEAD_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const places = bytes.subarray(HEAD_BYTES, Math.min(HEAD_BYTES + view.getUint8(2), TEXT_AT));
  const callback = view.getUint32(28, true);
  const code = view.getUint16(0, true);
  const reason = code === ERRORS.RESTARTED.number ? RESET_REASONS[view.getUint32(16, true)] : undefined;
  const hasFault = reason === "program" || reason === "callback-fault";
  const fault = hasFault ? readProgramFault(bytes.subarray(HEAD_BYTES)) : undefined;
  return {
    ...(fault && { fault }),
    code,
    boot: view.getUint32(4, true),
    uptimeUs: Number(BigInt.asUintN(53, view.getBigUint64(8, true))),
    detail: Number(BigInt.asUintN(53, view.getBigUint64(16, true))),
    release: view.getUint32(24, true),
    imageCrc: view.getUint32(32, true),
    callback: { kind: CALLBACK_KINDS[callback & 7] ?? "none", argument: callback >>> 3 },
    callers: Array.from({ length: Math.floor(places.length / CALLER_BYTES) }, (_, index) =>
      places
        .subarray(CALLER_BYTES * index, CALLER_BYTES * (index + 1))
        .reduceRight((sum, byte) => sum * 256 + byte),
    ),
    // The board may have cut the text inside a character.
    text: new TextDecoder().decode(bytes.subarray(TEXT_AT, TEXT_AT + view.getUint8(3)), { stream: true }),
  };
}

/** An app names the line 0 if none of its own lines has caused the failure, as when the heap fills in a timer of the library. */
export function exactPlace(place: string | undefined): string | undefined {
  return place?.endsWith(":0") ? undefined : place;
}

export function encodeCallers(callers: readonly number[]): Uint8Array {
  return Uint8Array.from(callers.slice(0, CALLERS_MAX).flatMap((at) => [at, at >> 8, at >> 16]));
}
