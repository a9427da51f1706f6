/** Arrays, typed arrays and strings: creating them, their lengths, and their elements by number. */
import { addElements, hasTrait, newArrayType } from "../../infer/array-families.ts";
import type { Body } from "../../infer/body.ts";
import {
  constantOf,
  I32_MAX,
  I32_MIN,
  type Inferred,
  isIntegerIn,
  join,
  LENGTH_MAX,
  NUMBER,
  ofKinds,
  ofRange,
  ofShapes,
  STRING,
  U32_MAX,
  UNDEFINED,
} from "../../infer/inferred.ts";
import type { ElementType, Shape } from "../../infer/shapes.ts";
import {
  booleanValue,
  codeAs,
  floatOf,
  low32Of,
  operandOf,
  simplified,
  typedValue,
  UNDEFINED_VALUE,
  type Value,
} from "../../infer/values.ts";
import { INDEX_MAX, readArrayElement, refuseIndex, storeAnywhere, storeInside } from "./arrays.ts";
import { assertInside } from "./assertions.ts";
import { ANY_NUMBER, ANY_STRING, INTEGER_RANGES, toNumber, toSized, truncatedRange } from "./conversions.ts";
import { dispatch, split } from "./dispatch.ts";
import { propagateIfThrown, throwError } from "./exceptions.ts";
import { unforked } from "./quick-paths.ts";
import { checkLength, type Sequence } from "./sizes.ts";

/** The caller must set every element before the app sees the array, or else note that it has holes. */
export function newArray(body: Body, length: string, shortest = 0): Value {
  return body.allocate(newArrayType(body, shortest), `$.newArray(${length})`);
}

export function arrayOf(body: Body, values: readonly Value[]): Value {
  const array = newArray(body, `${values.length}`, values.length);
  for (const [index, value] of values.entries()) initializeElement(body, array, index, value);
  return array;
}

/** Sets an element of an array that was just created with room for it. */
export function initializeElement(body: Body, array: Value, index: number, value: Value): void {
  addElements(body, array, value.type);
  body.emit(`$.initializeElement(${codeAs(array, "reference")}, ${index}, ${codeAs(value, "box")});`);
}

/** Lowers `new Uint8Array(length)` for any number. */
export function sizedTypedArray(body: Body, shape: Shape, given: Value): Value {
  const length = body.hold(given);
  if (length.type.low <= -1)
    body.branch(body.test(`(${floatOf(length)} <= -1)`), () =>
      throwError(body, "RangeError", "Invalid typed array length"),
    );
  const high = Math.min(Math.max(truncatedRange(length.type).high, 0), I32_MAX);
  const count = isIntegerIn(length.type, 0, U32_MAX)
    ? length
    : body.compute(ofRange(0, high), `$.toWhole(${floatOf(length)})`);
  // Where nothing could catch the error, the build reports how much memory a constant length needs.
  if (constantOf(count.type) === undefined || body.isSet(body.world.catches)) checkLength(body, shape, count);
  return newTypedArray(body, shape, count);
}

/** The length must be a whole number that is not negative. If it is too large, the app stops. */
export function newTypedArray(body: Body, shape: Shape, length: Value): Value {
  const { low, high } = length.type;
  const type = { ...ofShapes(shape.bit), shortest: Math.max(low, 0), longest: Math.min(high, LENGTH_MAX) };
  return body.allocate(type, `$.newTypedArray(${low32Of(length)}, ${shape.element?.shift}, ${shape.id})`);
}

export function lengthOf(body: Body, sequence: Sequence, value: Value): Value {
  const reference = codeAs(value, "reference");
  const variable = value.origin?.variable.isConstant ? value.origin.variable : undefined;
  if (sequence === body.world.shapes.array) {
    const mayShrink = hasTrait(body, value, "shrinking");
    const range = ofRange(mayShrink ? 0 : value.type.shortest, LENGTH_MAX);
    return {
      ...body.compute(range, `i32($.arrayLength(${reference}))`),
      lengthOf: mayShrink ? undefined : variable,
    };
  }
  const isString = typeof sequence === "number";
  const known = value.text?.length;
  const type = isString
    ? ofRange(known ?? 0, known ?? LENGTH_MAX)
    : ofRange(value.type.shortest, value.type.longest);
  const code = storedLengthCode(sequence, value);
  // The string in a variable or a field that changes may grow in place (appends.ts).
  if (isString && !variable && (value.origin || body.isSet(body.world.growsText)))
    return body.load(type, code);
  return simplified({ ...typedValue(type, code), lengthOf: variable });
}

/** Reads the length of a string or a typed array, whatever is known about it. */
function storedLengthCode(sequence: Sequence, value: Value): string {
  const reference = codeAs(value, "reference");
  if (typeof sequence === "number") return `i32($.sizeOf(${reference}) >> 1)`;
  const size = `$.sizeOf(${reference}) >> ${sequence.element?.shift}`;
  return `i32(${sequence.viewOf ? `$.arrayLength(${reference})` : size})`;
}

/** Whether an index is known to lie inside a string or typed array. */
export function isInside(sequence: Value, index: Value): boolean {
  if (!isIntegerIn(index.type, 0, I32_MAX)) return false;
  if (index.below !== undefined && index.below === sequence.origin?.variable) return true;
  const shortest = sequence.type.kinds & STRING ? (sequence.text?.length ?? 0) : sequence.type.shortest;
  return index.type.high < shortest;
}

function isInsideArray(body: Body, array: Value, index: Value): boolean {
  return isInside(array, index) && !hasTrait(body, array, "shrinking");
}

export function readElement(
  body: Body,
  sequence: Sequence,
  value: Value,
  key: Value,
  isChecked = false,
): Value {
  return withIndex(
    body,
    key,
    () => UNDEFINED_VALUE,
    (index) => {
      const reference = codeAs(value, "reference");
      const at = body.once("i32", indexCode(index));
      if (sequence === body.world.shapes.array)
        return readArrayElement(body, value, at, isChecked || isInsideArray(body, value, index));
      const isSure = isChecked || isInside(value, index);
      if (isSure) assertInside(body, at, storedLengthCode(sequence, value));
      const test = isSure ? "true" : body.temporary("bool", insideCode(body, sequence, value, at));
      const guarded = (read: () => Value): Value => body.select(body.test(test), read, () => UNDEFINED_VALUE);
      if (typeof sequence === "number")
        return guarded(() => body.allocate(ANY_STRING, `$.substring(${reference}, ${at}, ${at} + 1)`));
      const { name } = sequence.element as ElementType;
      const load = `load<${name}>(${addressCode(sequence, value, at)})`;
      if (name === "u64")
        return guarded(() => body.allocate(ofShapes(body.world.shapes.bigint.bit), `$.newBigint(${load})`));
      const range = INTEGER_RANGES[name];
      if (range === undefined) return guarded(() => body.compute(ANY_NUMBER, `$.withPlainNaN(${load})`));
      const integer = body.compute(ofRange(...range), isSure ? `i32(${load})` : `${test} ? i32(${load}) : 0`);
      if (isSure) return integer;
      // Bit operations read undefined as 0, so they need only the integer.
      const code = `(${test} ? ${codeAs(integer, "box")} : ${codeAs(UNDEFINED_VALUE, "box")})`;
      return {
        ...typedValue(join(integer.type, ofKinds(UNDEFINED)), code),
        low32: integer.code,
        guard: { tests: [test], integer: integer.code },
      };
    },
  );
}

export function writeElement(body: Body, shape: Shape, array: Value, key: Value, value: Value): Value {
  const refused = (): Value => refuseIndex(body);
  const isLibrary = body.world.program.originOf(body.node) === "library";
  return withIndex(body, key, refused, (index) => {
    const at = body.once("i32", indexCode(index));
    if (shape.element === undefined) {
      if (isInsideArray(body, array, index)) storeInside(body, array, at, value);
      else storeAnywhere(body, array, at, value, isIntegerIn(index.type, 0, isLibrary ? I32_MAX : INDEX_MAX));
      return UNDEFINED_VALUE;
    }
    const { name } = shape.element;
    const code = storedCode(body, shape, value);
    // A typed array ignores a store outside it.
    const test = isInside(array, index) || insideCode(body, shape, array, at);
    const address = addressCode(shape, array, at);
    body.branch(body.test(test), () => {
      assertInside(body, at, storedLengthCode(shape, array));
      body.emit(`store<${name}>(${address}, ${code});`);
    });
    return UNDEFINED_VALUE;
  });
}

/** Whether an array has an element at an index below its length. Only a plain array can have holes. */
export function hasElement(body: Body, array: Value, index: Value): Value {
  const code = (plain: Value): string => `$.hasElementAt(${codeAs(plain, "reference")}, ${low32Of(index)})`;
  return split(
    body,
    array,
    { kinds: 0, shapes: body.world.shapes.array.bit },
    (plain) =>
      isInsideArray(body, plain, index) && !hasTrait(body, plain, "holes")
        ? booleanValue(true)
        : body.compute(booleanValue("").type, code(plain)),
    () => booleanValue(true),
  );
}

function addressCode({ element, viewOf }: Shape, array: Value, at: string): string {
  const reference = codeAs(array, "reference");
  const start = viewOf ? `$.viewBuffer(${reference}) + $.viewOffset(${reference})` : reference;
  return `${start} + (u32(${at}) << ${element?.shift})`;
}

function storedCode(body: Body, shape: Shape, value: Value): string {
  const { name } = shape.element as ElementType;
  if (name === "u64") return longCode(body, value);
  const number = toNumber(body, value);
  if (shape.name === "Uint8ClampedArray") return `$.toClamped(${floatOf(number)})`;
  if (name === "f32" || name === "f64") return `${name}(${floatOf(number)})`;
  return `i32(${low32Of(toSized(body, number, "i32"))})`;
}

/** Returns the code of a u64 for a bigint or a number. */
export function longCode(body: Body, value: Value): string {
  const long = body.temporary("i64");
  dispatch(body, value, (variant) => ({
    key: variant === body.world.shapes.bigint,
    run: (one) => {
      const isBigint = variant === body.world.shapes.bigint;
      const number = isBigint ? undefined : toNumber(body, one);
      if (number === undefined) body.emit(`${long} = load<i64>(${codeAs(one, "reference")});`);
      else if (isIntegerIn(number.type, I32_MIN, I32_MAX))
        body.emit(`${long} = i64(i32(${low32Of(number)}));`);
      else {
        body.markSite();
        body.emit(`${long} = $.toLong(${floatOf(number)});`);
        propagateIfThrown(body);
      }
      return UNDEFINED_VALUE;
    },
  }));
  return `u64(${long})`;
}

function withIndex(body: Body, key: Value, absent: () => Value, present: (index: Value) => Value): Value {
  return split(body, key, { kinds: NUMBER }, present, absent);
}

/** The result is negative for a number that is no index. */
export function indexCode(index: Value): string {
  return isWholeIndex(index.type) ? low32Of(index) : `$.indexIn(${operandOf(unforked(index))})`;
}

function isWholeIndex(type: Inferred): boolean {
  return isIntegerIn(type, I32_MIN, U32_MAX);
}

function insideCode(body: Body, sequence: Sequence, value: Value, at: string): string {
  return `(u32(${at}) < u32(${lengthOf(body, sequence, value).code}))`;
}
