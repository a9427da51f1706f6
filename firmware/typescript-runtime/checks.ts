/** The assertions of the checking build (boards/toolchain/front-end/lower/operations/assertions.ts). */
import { fail, restoreSite } from "./failure";
import {
  FALSE,
  idOf,
  isNumber,
  MINUS_ZERO_BOX,
  NULL,
  STRING_ID,
  simpleNumber,
  TRUE,
  UNDEFINED,
} from "./values";

/** The kinds of boards/toolchain/front-end/infer/inferred.ts. */
const STRING_KIND: u32 = 16;
const WHOLE_KIND: u32 = 32;
const FRACTION_KIND: u32 = 64;
const MINUS_ZERO_KIND: u32 = 128;
const NAN_KIND: u32 = 256;

/** Checks a value other than an object. Returns the id of an object, which the caller checks, or else 0. */
export function assertKind(box: u64, site: u32, kinds: u32, low: f64, high: f64): u32 {
  const kind = kindOf(box);
  if (kind == 0) return idOf(u32(box));
  if ((kind & kinds) == 0) failAt(site, "the compiler has inferred a wrong kind");
  if (isNumber(box) && (simpleNumber(box) < low || simpleNumber(box) > high))
    failAt(site, "the compiler has inferred a wrong range");
  return 0;
}

export function assertShape(isExpected: bool, site: u32): void {
  if (!isExpected) failAt(site, "the compiler has inferred a wrong shape");
}

export function assertFalse(isTrue: bool, site: u32): void {
  if (isTrue) failAt(site, "the compiler has decided a test wrongly");
}

export function assertInside(index: u32, length: u32, site: u32): void {
  if (index >= length) failAt(site, "the compiler has left out a bounds check that is needed");
}

/** The library has no sites, so a failure there names the app's line that was noted last. */
function failAt(site: u32, message: string): void {
  if (site != 0) restoreSite(site);
  fail(changetype<u32>(message));
}

function kindOf(box: u64): u32 {
  if (box == MINUS_ZERO_BOX) return MINUS_ZERO_KIND;
  if (isNumber(box)) {
    const value = simpleNumber(box);
    return isNaN(value) ? NAN_KIND : floor(value) == value ? WHOLE_KIND : FRACTION_KIND;
  }
  const reference = u32(box);
  // The kinds of these four are the lowest four bits, in the order of their references.
  if (reference == UNDEFINED || reference == NULL || reference == FALSE || reference == TRUE)
    return 1 << ((reference >> 3) - 1);
  return idOf(reference) == STRING_ID ? STRING_KIND : 0;
}
