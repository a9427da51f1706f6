/**
 * The limit on the size of a string, an array or a typed array. The allocator stops the app at this limit, so
 * every length that the app asks for is checked here first, where it can still become a RangeError.
 */
import type { Body } from "../../infer/body.ts";
import type { STRING } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { numberValue, type Value } from "../../infer/values.ts";
import { relation } from "./comparisons.ts";
import { throwError } from "./exceptions.ts";

/** A string, or the shape of an array or typed array. */
export type Sequence = typeof STRING | Shape;

/** firmware/typescript-runtime/heap.ts has the same limit. */
const OBJECT_BYTES_MAX = 65_520;
const CODE_UNIT_BYTES = 2;
const BOX_BYTES = 8;

export const ARRAY_LENGTH_MAX: number = OBJECT_BYTES_MAX / BOX_BYTES;

/** Throws a RangeError if so many elements are too large. No code is needed if the length's range fits. */
export function checkLength(body: Body, sequence: Sequence, length: Value): void {
  const [name, elementBytes] = describe(sequence);
  body.branch(relation(body, ">", length, numberValue(OBJECT_BYTES_MAX / elementBytes)), () =>
    throwError(body, "RangeError", `Invalid ${name} length`),
  );
}

function describe(sequence: Sequence): readonly [name: string, elementBytes: number] {
  if (typeof sequence === "number") return ["string", CODE_UNIT_BYTES];
  return sequence.element ? ["typed array", 2 ** sequence.element.shift] : ["array", BOX_BYTES];
}
