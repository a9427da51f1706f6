/**
 * Arrays of literal numbers, such as a font or a calibration curve. They are copied from static data. A typed
 * array that a top-level variable is declared with is created only once, so it stays in the static data. It
 * then takes its memory once, and its address is a constant that needs no check.
 */
import ts from "typescript";
import { unwrapped } from "../../analyse/syntax.ts";
import { addElements } from "../../infer/array-families.ts";
import type { Body } from "../../infer/body.ts";
import { join, ofNumber, ofShapes } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { boxBitsOf, numberValue, typedValue, type Value } from "../../infer/values.ts";
import { newArray, newTypedArray } from "./elements.ts";
import { variableOf } from "./variables.ts";

/** Returns the array or typed array of these elements, or undefined if they are not all literal numbers. */
export function constantTable(
  body: Body,
  elements: readonly ts.Expression[],
  typed?: Shape,
): Value | undefined {
  const numbers = elements.map(literalNumberOf);
  if (numbers.length < 2 || !numbers.every((value) => value !== undefined) || typed?.element?.name === "u64")
    return undefined;
  const Elements = typed && (Reflect.get(globalThis, typed.name) as Float64ArrayConstructor);
  const bytes = new Uint8Array((Elements?.from(numbers) ?? BigUint64Array.from(numbers, boxBitsOf)).buffer);
  const { world } = body;
  const declaration = topLevelDeclarationOf(elements);
  if (typed !== undefined && declaration !== undefined) {
    const variable = variableOf(body, declaration);
    const header = new Uint8Array(Uint32Array.of(typed.id as number, bytes.length).buffer);
    const address = `${variable.name}$address`;
    const data = `memory.data<u8>([${[...header, ...bytes].join(", ")}], 8)`;
    world.declarations.set(address, `@lazy const ${address}: u32 = u32(${data}) + ${header.length};`);
    if (variable.isConstant && !variable.isChecked) variable.address = address;
    return typedValue({ ...ofShapes(typed.bit), shortest: numbers.length, longest: numbers.length }, address);
  }
  const name = world.memo("table", bytes.join(), () => world.uniqueName("table"));
  world.declarations.set(name, `@lazy const ${name}: usize = memory.data<u8>([${bytes.join(", ")}], 4);`);
  const array = typed
    ? newTypedArray(body, typed, numberValue(numbers.length))
    : newArray(body, `${numbers.length}`, numbers.length);
  // An array's first field is its storage.
  body.emit(`memory.copy(${typed ? array.code : `load<u32>(${array.code})`}, ${name}, ${bytes.length});`);
  if (typed === undefined) addElements(body, array, numbers.map(ofNumber).reduce(join));
  return array;
}

/** Returns the top-level variable whose first value is the table of these elements. */
function topLevelDeclarationOf([first]: readonly ts.Expression[]): ts.VariableDeclaration | undefined {
  const table = ts.findAncestor(first, (node) => ts.isCallExpression(node) || ts.isNewExpression(node));
  const declaration = table?.parent;
  if (!declaration || !ts.isVariableDeclaration(declaration) || !ts.isIdentifier(declaration.name))
    return undefined;
  const statement = declaration.parent.parent;
  return ts.isVariableStatement(statement) && ts.isSourceFile(statement.parent) ? declaration : undefined;
}

function literalNumberOf(expression: ts.Expression): number | undefined {
  const node = unwrapped(expression);
  if (ts.isNumericLiteral(node)) return Number(node.text);
  const isNegative = ts.isPrefixUnaryExpression(node) && node.operator === ts.SyntaxKind.MinusToken;
  const magnitude = isNegative ? literalNumberOf(node.operand) : undefined;
  return magnitude === undefined ? undefined : -magnitude;
}
