/** The primitives with which the library changes arrays. Each notes what it does to the arrays' families. */
import ts from "typescript";
import { addElements, addTrait, elementsOf, hasTrait } from "../../infer/array-families.ts";
import type { Body } from "../../infer/body.ts";
import { isIntegerIn, isOnly, LENGTH_MAX, NUMBER, ofRange, STRING, U32_MAX } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { booleanValue, codeAs, low32Of, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { readPresentElement, storeInside, useAttachments } from "../operations/arrays.ts";
import { comparesBuffers } from "../operations/buffers.ts";
import { dispatch, split } from "../operations/dispatch.ts";
import { arrayOf, newArray, readElement, writeElement } from "../operations/elements.ts";
import { throwUnsupported } from "../operations/exceptions.ts";
import { checkLength } from "../operations/sizes.ts";
import { isPlainOrder } from "./plain-order.ts";

type Primitive = (body: Body, ...values: Value[]) => Value;

export const ARRAY_PRIMITIVES: Readonly<Record<string, Primitive>> = {
  createArray: (body, length) => {
    const array = newArray(body, low32Of(length));
    addTrait(body, array, "holes");
    return array;
  },
  noteHoles: (body, array) => {
    addTrait(body, array, "holes");
    return UNDEFINED_VALUE;
  },
  presentElement: (body, array, index) =>
    byKind(
      body,
      array,
      (plain) => readPresentElement(body, plain, low32Of(index)),
      (shape, typed) => readElement(body, shape, typed, index, true),
    ),
  setElement: (body, array, index, value) =>
    byKind(
      body,
      array,
      (plain) => {
        storeInside(body, plain, low32Of(index), value);
        return UNDEFINED_VALUE;
      },
      (shape, typed) => writeElement(body, shape, typed, index, value),
    ),
  fillElements: (body, array, from, to, value) => {
    addElements(body, array, value.type);
    return call(body, "fillElements", array, low32Of(from), low32Of(to), codeAs(value, "box"));
  },
  copyElements: (body, target, at, source, from, count) => {
    if (target.code !== source.code) {
      addElements(body, target, elementsOf(body, source));
      if (hasTrait(body, source, "holes")) addTrait(body, target, "holes");
    }
    return call(
      body,
      "copyElements",
      target,
      low32Of(at),
      codeAs(source, "reference"),
      low32Of(from),
      low32Of(count),
    );
  },
  makeHole: (body, array, index) => {
    addTrait(body, array, "holes");
    return call(body, "initializeElement", array, low32Of(index), "0");
  },
  findKey: (body, keys, key) => {
    comparesBuffers(body, key.type);
    const code = `$.findKey(${codeAs(keys, "reference")}, ${codeAs(key, "box")})`;
    return body.compute(ofRange(-1, LENGTH_MAX), code);
  },
  indexAfterInsertion: (body, keys, at) => {
    if (!body.world.program.isSmallest) useAttachments(body);
    return body.allocate(keys.type, `$.indexAfterInsertion(${codeAs(keys, "reference")}, ${low32Of(at)})`);
  },
  truncate: (body, array, length) => {
    addTrait(body, array, "shrinking");
    return call(body, "truncate", array, low32Of(length));
  },
  checkLength: (body, model, length) =>
    dispatch(body, model, (variant) => ({
      key: variant,
      run: () => {
        checkLength(body, typeof variant === "number" ? STRING : variant, length);
        return UNDEFINED_VALUE;
      },
    })),
  isPlainOrder: (body, list, compare) => booleanValue(isPlainOrder(body, list, compare)),
  lengthen,
  resize: (body, array, length) => {
    checkLength(body, body.world.shapes.array, length);
    addTrait(body, array, "shrinking");
    addTrait(body, array, "holes");
    return lengthen(body, array, length);
  },
};

/** Whether `sizedArray` takes this argument. */
export function isArraySize({ world }: Body, { type }: Value): boolean {
  return isOnly(type, NUMBER) || ((type.kinds & NUMBER) !== 0 && !world.program.savesFlash);
}

/**
 * Lowers `new Array(length)`. An argument that is no number becomes the only element. If `.fill(value)`
 * follows at once, nobody sees that element or the holes.
 */
export function sizedArray(body: Body, given: Value): Value {
  return split(
    body,
    given,
    { kinds: NUMBER },
    (length) => arrayOfHoles(body, length),
    (other) => (isFilledAtOnce(body.node) ? newArray(body, "1") : arrayOf(body, [other])),
  );
}

function arrayOfHoles(body: Body, given: Value): Value {
  const isWhole = isIntegerIn(given.type, 0, U32_MAX);
  const length = body.hold(isWhole ? given : body.library("wholeLength", given));
  checkLength(body, body.world.shapes.array, length);
  const array = newArray(body, low32Of(length), isWhole ? given.type.low : 0);
  if (!isFilledAtOnce(body.node)) addTrait(body, array, "holes");
  return array;
}

function isFilledAtOnce(node: ts.Node): boolean {
  const access = node.parent;
  const isDirect =
    (ts.isNewExpression(node) || ts.isCallExpression(node)) && node.expression.getText() === "Array";
  if (!isDirect || !ts.isPropertyAccessExpression(access) || access.name.text !== "fill") return false;
  const fill = access.parent;
  return (
    ts.isCallExpression(fill) &&
    fill.expression === access &&
    fill.arguments.length === 1 &&
    !fill.arguments.some(ts.isSpreadElement)
  );
}

function lengthen(body: Body, array: Value, length: Value): Value {
  body.noteAllocation();
  return call(body, "resize", array, low32Of(length));
}

function call(body: Body, name: string, array: Value, ...codes: readonly string[]): Value {
  body.emit(`$.${name}(${[codeAs(array, "reference"), ...codes].join(", ")});`);
  return UNDEFINED_VALUE;
}

function byKind(
  body: Body,
  array: Value,
  plain: (array: Value) => Value,
  typed: (shape: Shape, array: Value) => Value,
): Value {
  return dispatch(body, array, (variant) => {
    if (variant === body.world.shapes.array) return { key: variant, run: plain };
    return typeof variant === "number" || variant.element === undefined
      ? { key: "other", run: () => throwUnsupported(body, "This method needs an array") }
      : { key: variant, run: (one) => typed(variant, one) };
  });
}
