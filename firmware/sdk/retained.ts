/**
 * The memory that survives a power-down, as *pieces* in one static block. firmware/system/retained.ts draws a piece, and
 * copies the block. Only an app in TypeScript that powers down has this code.
 *
 * A piece gets its bytes back if its tag is that of the last power-down. The tag depends on the build, on the piece's name
 * or else its place in the order of declarations, and on its options.
 */
/// <reference path="../typescript-runtime/settings.d.ts" />
import { POOL_FULL, SEVERITY_WARNING } from "../../assembly/errors/codes.generated";
import { announce, USES_RETAINED } from "./announce";
import * as tardi from "./tardi";

export const RETAINS: bool = isDefined(POWERS_DOWN);

/** These are the kinds of pieces, as in boards/toolchain/rehearsal/retained.ts and ../typescript/app/retained.ts. */
const OWN: u32 = 0;
export const TOTAL: u32 = 1;
export const FILTER: u32 = 2;
/** This kind and the later ones have times. */
export const TIMED_FILTER: u32 = 4;
/** This kind cannot survive. */
const SDK_POLICY: u32 = 10;

const BLOCK_BYTES: u32 = 1280;
const PIECE_HEAD: u32 = 12;
const HAS_NO_ROOM: u32 = 0x100;

let usedBytes: u32 = 0;
let unnamed: u32 = 0;
/** Whether the last piece that was declared has got its bytes back. */
export let wasRestored: bool = false;

/** Works like `now()`, but in an app that powers down it runs on through the power-downs. */
export function lastingUs(): u64 {
  return RETAINS ? tardi.retained_origin_us() + tardi.now_us() : tardi.now_us();
}

/** Lets the build refuse a policy of `tardigrade/firmware` in an app that powers down. */
export function announceForgottenPolicy(): void {
  announce(USES_RETAINED, SDK_POLICY);
}

/** Returns FNV-1a. */
export function digestOfBytes(seed: u32, at: usize, length: u32): u32 {
  let digest = (seed ^ 0x811c_9dc5) * 0x0100_0193;
  for (let index: u32 = 0; index < length; index += 1) digest = (digest ^ load<u8>(at + index)) * 0x0100_0193;
  return digest;
}

/** Declares a piece whose first bytes are those at `from`. Returns the address of its bytes, or 0 if it cannot survive. */
export function declarePiece(kind: u32, digest: u32, from: usize, length: u32, number: i32): usize {
  const piece = memory.data(BLOCK_BYTES, 8) + usedBytes;
  const bytes = PIECE_HEAD + ((length + 3) & ~3);
  const hasRoom = usedBytes + bytes <= BLOCK_BYTES;
  announce(USES_RETAINED, hasRoom ? kind : kind | HAS_NO_ROOM);
  wasRestored = false;
  if (!hasRoom) return 0;
  store<u32>(piece, ((digest + kind) << 1) | u32(kind >= TIMED_FILTER));
  store<u32>(piece, length, 8);
  memory.copy(piece + PIECE_HEAD, from, length);
  const status = tardi.retain(piece, number);
  // The build cannot know the size of the outbox in a C program.
  if (status == -POOL_FULL)
    tardi.error(
      POOL_FULL,
      SEVERITY_WARNING,
      memory.data<u8>([114, 101, 116, 97, 105, 110, 101, 100]),
      8,
      bytes,
    );
  if (status < 0) return 0;
  usedBytes += bytes;
  wasRestored = status > 0;
  return piece + PIECE_HEAD;
}

/** Makes the present bytes of a piece those that come back after a crash. */
export function commitPiece(bytes: usize): void {
  tardi.retain(bytes - PIECE_HEAD, -1);
}

/** Moves a struct that has just got its options into a piece, and returns its new address. */
export function retainStruct(kind: u32, at: usize, length: u32): usize {
  return moved(kind, ++unnamed, at, length);
}

/**
 * Moves an object without references into a piece, and returns it. The piece's head ends like the object's header, and the
 * collector leaves alone what is outside the heap. `name` is the address of a string, which may be empty.
 */
export function retainObject(object: usize, kind: u32, name: usize): usize {
  const nameBytes = load<u32>(name - 4);
  const seed = nameBytes == 0 ? ++unnamed : digestOfBytes(0, name, nameBytes);
  const copy = moved(kind, seed, object, load<u32>(object - 4));
  store<u32>(copy - 8, load<u32>(object - 8));
  return copy;
}

function moved(kind: u32, seed: u32, at: usize, length: u32): usize {
  // The first bytes are the options, except in the app's own memory, which may begin with a reading.
  const digest = digestOfBytes(BUILD_DIGEST + (seed << 4), at, kind == OWN ? 0 : length);
  const copy = declarePiece(kind, digest, at, length, -1);
  return copy == 0 ? at : copy;
}
