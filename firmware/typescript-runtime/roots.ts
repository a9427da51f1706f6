/**
 * The root stack. WebAssembly cannot look at its own stack, so a function that needs references after a call
 * that may collect keeps them in a frame here (boards/toolchain/front-end/emit/roots.ts).
 *
 *   +0 the frame's size u16   +2 the offset of its first box u16   +4 references, and then boxes
 */
import { fail } from "./failure";
import { bottom, rootsStart } from "./heap";

export let rootBytesInUse: u32 = 0;

/** Returns the address of a new frame. The caller must set all its slots. */
export function pushRoots(bytes: u32, boxesAt: u32): u32 {
  const frame = (rootsStart() + rootBytesInUse) & rootsMask();
  rootBytesInUse += bytes;
  if (rootBytesInUse > ROOT_BYTES) {
    fail(changetype<u32>("stack overflow"));
    if (!IS_SMALLEST) unreachable();
  }
  store<u16>(frame, bytes);
  store<u16>(frame, boxesAt, 2);
  return frame;
}

/**
 * This mask keeps a frame's address, and proves to the compiler that it needs no bounds check. In the
 * smallest form, the check takes less flash.
 */
export function rootsMask(): u32 {
  return IS_SMALLEST ? u32.MAX_VALUE : u32.MAX_VALUE >> clz(bottom());
}

export function popRoots(bytes: u32): void {
  rootBytesInUse -= bytes;
}
