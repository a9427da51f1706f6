/**
 * What a C program knows of its own fault. It follows the head of a crash note (crash-note.ts) whose reason is `program` or
 * `callback-fault`. firmware/component/faults.c writes it. Numbers are little-endian, and zeros fill up each text.
 *
 *   +0  kind u8, counted from 1 in FAULT_WORDS      +1  1 if an interrupt has failed u8
 *   +4  pc u32      +8  link register u32      +12 the line of an assert u32
 *   +16 the first 8 bytes of the linker's build id, or zeros
 *   +24 version, 24 bytes      +48 thread, 16 bytes      +64 the file of an assert, 24 bytes      +88 product, 24 bytes
 */
import { hexOf } from "./bytes.ts";

/** They are in the order of tardi_fault_t. */
const FAULT_WORDS = [
  "its watchdog expired",
  "hard fault",
  "memory protection fault",
  "bus fault",
  "bus fault of an earlier write",
  "undefined instruction",
  "division by zero",
  "unaligned access",
  "usage fault",
  "stack overflow",
  "unhandled interrupt",
  "kernel panic",
  "an assert failed",
] as const;
const FAULT_BYTES = 112;
export const BUILD_ID_BYTES = 8;

export interface ProgramFault {
  /** The name in the program's port. */
  readonly name: string;
  /** It is empty if the port names none, or if the program failed before it gave its port. */
  readonly version: string;
  readonly buildId?: string;
  readonly thread?: string;
  readonly isInInterrupt?: boolean;
  /** Each is 0 if the handler did not know it. */
  readonly pc: number;
  readonly lr: number;
}

export interface NotedFault {
  readonly program: ProgramFault;
  readonly message: string;
  /** An assert names its own file and line. */
  readonly place: string | undefined;
}

/** Returns undefined if the bytes are too few. */
export function readProgramFault(bytes: Uint8Array): NotedFault | undefined {
  if (bytes.length < FAULT_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  // A fault may have overwritten a thread's name with anything.
  const text = (at: number, length: number): string =>
    (String.fromCharCode(...bytes.subarray(at, at + length)).split("\0")[0] ?? "").replace(/[^ -~]/g, "?");
  const id = bytes.subarray(16, 16 + BUILD_ID_BYTES);
  const [thread, file] = [text(48, 16), text(64, 24)];
  return {
    program: {
      name: text(88, 24),
      version: text(24, 24),
      ...(id.some(Boolean) && { buildId: hexOf(id) }),
      ...(thread && { thread }),
      ...(view.getUint8(1) === 1 && { isInInterrupt: true }),
      pc: view.getUint32(4, true),
      lr: view.getUint32(8, true),
    },
    message: FAULT_WORDS[view.getUint8(0) - 1] ?? "a fault of an unknown kind",
    place: file ? `${file}:${view.getUint32(12, true)}` : undefined,
  };
}
