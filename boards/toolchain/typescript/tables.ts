/** Arrays of literal numbers, such as a font or a calibration curve. They are copied from static data. */
import ts from "typescript";
import type { Body } from "./body.ts";
import { newArray, newTypedArray } from "./elements.ts";
import { join, ofNumber } from "./inferred.ts";
import type { Shape } from "./shapes.ts";
import { unwrapped } from "./syntax.ts";
import { numberValue, type Value } from "./values.ts";

/** Returns the array or typed array of these elements, or undefined if they are not all literal numbers. */
export function constantTable(
  body: Body,
  elements: readonly ts.Expression[],
  typed?: Shape,
): Value | undefined {
  const numbers = elements.map(literalNumberOf);
  if (numbers.length < 2 || !numbers.every((value) => value !== undefined) || typed?.element?.name === "u64")
    return undefined;
  const Elements = Reflect.get(globalThis, typed?.name ?? "Float64Array") as Float64ArrayConstructor;
  const bytes = new Uint8Array(Elements.from(numbers).buffer);
  const { world } = body;
  const name = world.memo("table", bytes.join(), () => world.uniqueName("table"));
  world.declarations.set(name, `@lazy const ${name}: usize = memory.data<u8>([${bytes.join(", ")}], 4);`);
  const array = typed
    ? newTypedArray(body, typed, numberValue(numbers.length))
    : newArray(body, `${numbers.length}`);
  // A number in an array is its own box, and the array's first field is its storage.
  body.emit(`memory.copy(${typed ? array.code : `load<u32>(${array.code})`}, ${name}, ${bytes.length});`);
  if (typed === undefined) body.write(world.elements, numbers.map(ofNumber).reduce(join));
  return array;
}

function literalNumberOf(expression: ts.Expression): number | undefined {
  const node = unwrapped(expression);
  if (ts.isNumericLiteral(node)) return Number(node.text);
  const isNegative = ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.MinusToken;
  const magnitude = isNegative ? literalNumberOf(node.operand) : undefined;
  return magnitude === undefined ? undefined : -magnitude;
}
