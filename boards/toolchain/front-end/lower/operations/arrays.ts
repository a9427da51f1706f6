/** The elements of plain arrays. What their families hold decides how much each access has to test. */
import { addElements, addTrait, elementsOf, hasTrait } from "../../infer/array-families.ts";
import type { Body } from "../../infer/body.ts";
import {
  isNever,
  join,
  LENGTH_MAX,
  NUMBER,
  ofKinds,
  ofRange,
  representationOf,
  UNDEFINED,
  without,
} from "../../infer/inferred.ts";
import { noteTaken } from "../../infer/risks.ts";
import { codeAs, MACHINE_TYPES, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { assertInside } from "./assertions.ts";
import { throwUnsupported } from "./exceptions.ts";
import { ARRAY_LENGTH_MAX } from "./sizes.ts";

export const INDEX_MAX: number = ARRAY_LENGTH_MAX - 1;

/** `at` is the code of an integer. `isInside` says that it is an index below the array's length. */
export function readArrayElement(body: Body, array: Value, at: string, isInside: boolean): Value {
  const hasHoles = hasTrait(body, array, "holes");
  if (isInside && !hasHoles) return readPresentElement(body, array, at);
  const type = join(elementsOf(body, array), ofKinds(UNDEFINED));
  noteTaken(body, array, type);
  const place = `(${codeAs(array, "reference")}, ${at})`;
  if ((type.kinds & NUMBER) === 0) return body.load(type, `$.referenceAt${place}`);
  const isInteger = representationOf(without(type, UNDEFINED)) === "i32";
  return body.load(type, `$.${isInteger ? "integerAt" : hasHoles ? "elementAt" : "denseElementAt"}${place}`);
}

/** The array must have an element at the index. */
export function readPresentElement(body: Body, array: Value, at: string): Value {
  assertInside(body, at, lengthCode(array));
  const type = elementsOf(body, array);
  if (isNever(type)) return body.end("unreachable();");
  noteTaken(body, array, type);
  const own = representationOf(type);
  const held = (type.kinds & NUMBER) === 0 ? "reference" : own === "i32" || own === "box" ? own : "tagged";
  return body.load(type, `load<${MACHINE_TYPES[held]}>(${addressOf(array, at)})`, held);
}

/** The index must be below the array's length. */
export function storeInside(body: Body, array: Value, at: string, value: Value): void {
  assertInside(body, at, lengthCode(array));
  addElements(body, array, value.type);
  // A hole and a reference have the same tag.
  if (elementsOf(body, array).kinds & NUMBER)
    body.emit(`$.initializeElement(${codeAs(array, "reference")}, ${at}, ${codeAs(value, "box")});`);
  else body.emit(`store<u32>(${addressOf(array, at)}, ${codeAs(value, "reference")});`);
}

/** `isValid` says that the index needs no check against INDEX_MAX. */
export function storeAnywhere(body: Body, array: Value, at: string, given: Value, isValid: boolean): void {
  const reference = codeAs(array, "reference");
  const value = body.hold(given);
  addTrait(body, array, "holes");
  body.branch(
    body.test(`(u32(${at}) < $.arrayLength(${reference}))`),
    () => storeInside(body, array, at, value),
    () =>
      body.rarely(() => {
        if (!isValid) body.branch(body.test(`(u32(${at}) > ${INDEX_MAX})`), () => refuseIndex(body));
        body.noteAllocation();
        body.emit(`$.extendSlowly(${reference}, ${at}, ${codeAs(value, "box")});`);
      }),
  );
}

export function refuseIndex(body: Body): Value {
  return throwUnsupported(body, `An array's index must be a whole number from 0 to ${INDEX_MAX}`);
}

/** Returns the array's new length. */
export function pushElement(body: Body, array: Value, value: Value = UNDEFINED_VALUE): Value {
  addElements(body, array, value.type);
  const code = `i32($.pushElement(${codeAs(array, "reference")}, ${codeAs(value, "box")}))`;
  return body.allocate(ofRange(1, LENGTH_MAX), code);
}

/** Tells the collector that arrays can have attachments (firmware/typescript-runtime/attachments.ts). */
export function useAttachments({ world }: Body): void {
  world.declarations.set("HAS_ATTACHMENTS", "@global @lazy @inline const HAS_ATTACHMENTS: bool = true;");
}

function lengthCode(array: Value): string {
  return `$.arrayLength(${codeAs(array, "reference")})`;
}

function addressOf(array: Value, at: string): string {
  return `$.elementAddress(${codeAs(array, "reference")}, ${at})`;
}
