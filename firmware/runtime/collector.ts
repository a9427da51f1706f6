/**
 * The garbage collector. It runs between callbacks, when no function is active and the app's top-level
 * variables are the only roots. It marks what is reachable and slides it to the start of the heap, so the
 * heap cannot become fragmented. It needs no stack: objects that wait to be scanned are chained through the
 * link in their headers.
 *
 * The generated code calls `visit` for each root, then `trace`, then `visit` for each root again, and then
 * `compact`.
 *
 * `layouts` is a table of u16. It starts with one entry for each generated id, which is the index of that
 * id's list. A list has the offset of each field that can hold a reference, plus 1 if the field is a box.
 */
import { bottom, limit, permanentEnd, roundedSize, setTop, top } from "./memory";
import {
  ARRAY_ID,
  FIRST_GENERATED_ID,
  FIRST_VIEW_ID,
  HEADER_BYTES,
  idOf,
  STORAGE_ID,
  sizeOf,
} from "./values";

const END_OF_LIST: u32 = 0xffff;
const END_OF_CHAIN: u32 = 1;
/** A collection is due when a sixteenth of the memory that setup() has left is in use. */
const DUE_SHIFT: u32 = 4;

let waiting: u32 = END_OF_CHAIN;
let isMoving: bool = false;
let collectedTop: u32 = 0;

/**
 * Even a callback that allocates nothing can have let go of something, so this looks at all that is in use.
 */
export function isCollectionDue(): bool {
  return top - permanentEnd > (limit() - permanentEnd) >> DUE_SHIFT;
}

/** Marks an object in the first phase, and returns its new address in the second. */
export function visit(reference: u32): u32 {
  if (reference <= permanentEnd) return reference;
  const link = u32(load<u16>(reference - 6));
  if (isMoving) return link;
  if (link == 0) {
    store<u16>(reference - 6, waiting);
    waiting = reference;
  }
  return reference;
}
export function visitBox(box: u64): u64 {
  return u32(box >> 32) == 0xffff_ffff ? ((box >> 32) << 32) | visit(u32(box)) : box;
}
export function visitAt(address: u32): void {
  store<u32>(address, visit(load<u32>(address)));
}

/** Marks everything that the roots reach, and decides where each object goes. */
export function trace(layouts: u32): void {
  scanAll(layouts, permanentEnd);
  while (waiting != END_OF_CHAIN) {
    const object = waiting;
    waiting = load<u16>(object - 6);
    scan(layouts, object);
  }
  let next = permanentEnd + HEADER_BYTES;
  for (let object = next; object <= top; object += strideOf(object)) {
    if (load<u16>(object - 6) == 0) continue;
    store<u16>(object - 6, next);
    next += strideOf(object);
  }
  collectedTop = next - HEADER_BYTES;
  isMoving = true;
}

export function compact(layouts: u32): void {
  scanAll(layouts, top);
  let object = permanentEnd + HEADER_BYTES;
  while (object <= top) {
    const target = u32(load<u16>(object - 6));
    const stride = strideOf(object);
    store<u16>(object - 6, 0);
    if (target != 0 && target != object)
      for (let at: u32 = 0; at < stride; at += 4) store<u32>(target - 8 + at, load<u32>(object - 8 + at));
    object += stride;
  }
  setTop(collectedTop);
  isMoving = false;
}

function strideOf(object: u32): u32 {
  return HEADER_BYTES + roundedSize(sizeOf(object));
}

/** Scans the objects up to `end` that are permanent or marked. */
function scanAll(layouts: u32, end: u32): void {
  for (let object = bottom() + HEADER_BYTES; object <= end; object += strideOf(object))
    if (object <= permanentEnd || load<u16>(object - 6) != 0) scan(layouts, object);
}

function scan(layouts: u32, object: u32): void {
  const id = idOf(object);
  if (id == ARRAY_ID || (id >= FIRST_VIEW_ID && id < FIRST_GENERATED_ID)) visitAt(object);
  else if (id == STORAGE_ID) for (let at: u32 = 0; at < sizeOf(object); at += 8) visitBoxAt(object + at);
  else if (id >= FIRST_GENERATED_ID) {
    let entry = layouts + 2 * u32(load<u16>(layouts + 2 * (id - FIRST_GENERATED_ID)));
    for (; load<u16>(entry) != END_OF_LIST; entry += 2) {
      const field = u32(load<u16>(entry));
      if ((field & 1) == 0) visitAt(object + field);
      else visitBoxAt(object + field - 1);
    }
  }
}

function visitBoxAt(address: u32): void {
  if (load<u32>(address, 4) == 0xffff_ffff) visitAt(address);
}
