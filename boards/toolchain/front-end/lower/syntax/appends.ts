/**
 * `text += piece` without a copy of `text`. growing-text.ts explains the case of a single character.
 *
 * In a loop, any piece can be appended so. If the loop does nothing else with the variable, nobody can see the string
 * before the loop has ended, so it grows in place (`appendText` in firmware/typescript-runtime/strings.ts).
 */
import ts from "typescript";
import { isGlobal, ownerOf } from "../../analyse/scopes.ts";
import { walk } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { isBusy } from "../../infer/economy.ts";
import { isOnly, STRING } from "../../infer/inferred.ts";
import { codeAs, low32Of, NO_VALUE, stringValue, type Value } from "../../infer/values.ts";
import { findMembers, libraryClass } from "../objects/classes.ts";
import { named } from "../objects/names.ts";
import { ANY_STRING, toSized, toText } from "../operations/conversions.ts";
import { letGrow } from "../operations/growing-text.ts";
import { assignVariable, readVariable, variableOf } from "../operations/variables.ts";
import type { Place } from "./targets.ts";

/** Runs before a loop, whose variables may begin with strings that something else uses. */
export function prepareAppends(body: Body, loop: ts.Node): void {
  for (const declaration of onlyAppendedIn(body, loop))
    if (growsInPlace(body, loop, declaration) && !growsInPlace(body, loop.parent, declaration))
      body.emit(`${ownershipOf(body, declaration)} = false;`);
}

/** Returns undefined for any other assignment. */
export function lowerAppend(body: Body, node: ts.BinaryExpression): Value | undefined {
  const declaration = isAppendedTo(node.left) ? body.world.program.declarationOf(node.left) : undefined;
  if (declaration === undefined || !growsInPlace(body, node, declaration)) return undefined;
  const added = body.expression(node.right);
  // Adding an object to a string is not the same as converting it.
  const piece =
    added.type.shapes === 0n ? toText(body, added) : body.library("addValues", stringValue(""), added);
  const codes = [readVariable(body, declaration), piece].map((value) => codeAs(value, "reference"));
  const isOwned = ownershipOf(body, declaration);
  const text = body.allocate(ANY_STRING, `$.appendText(${codes.join(", ")}, ${isOwned})`);
  body.emit(`${isOwned} = true;`);
  assignVariable(body, declaration, text);
  return text;
}

/** Lowers `place += String.fromCharCode(unit)`, and returns undefined for any other assignment. */
export function lowerUnitAppend(body: Body, node: ts.BinaryExpression, place: Place): Value | undefined {
  const { world } = body;
  const argument = ts.isExpressionStatement(node.parent) ? charCodeIn(body, node.right) : undefined;
  const plain = argument && !world.program.isSmallest && body.isReachable ? place.plainSlot?.() : undefined;
  if (argument === undefined || plain === undefined || !isOnly(body.read(plain.slot), STRING))
    return undefined;
  letGrow(body, plain.slot);
  const text = codeAs(body.checked(plain.peek()), "reference");
  const used = body.temporary("i32", `$.sizeOf(${text})`);
  const given = body.expression(argument);
  if (!body.isReachable) return NO_VALUE;
  const unit = body.once("i32", low32Of(toSized(body, given, "i32")));
  const longer = isBusy(body)
    ? appendInPlace(body, text, used, unit)
    : body.allocate(ANY_STRING, `$.appendUnit(${text}, ${used}, ${unit})`);
  if (body.isReachable) place.write(longer);
  return longer;
}

/** Works like `appendUnit` of the runtime. Its usual way cannot collect, and so needs no roots. */
function appendInPlace(body: Body, text: string, used: string, unit: string): Value {
  const quick = body.compute(ANY_STRING, `$.lengthenQuickly(${text}, ${used}, ${body.site})`);
  const longer = body.select(
    body.test(`(${quick.code} != 0)`),
    () => quick,
    () => body.rarely(() => body.allocate(ANY_STRING, `$.lengthenSlowly(${text}, ${used})`)),
  );
  body.emit(`store<u16>(${longer.code} + ${used}, ${unit});`);
  return longer;
}

/** Returns the only argument of a call of `String.fromCharCode`. */
function charCodeIn(body: Body, call: ts.Expression): ts.Expression | undefined {
  if (!ts.isCallExpression(call) || call.arguments.length !== 1) return undefined;
  const { world } = body;
  const callee = named(body, call.expression);
  const [method] = findMembers(world, libraryClass(world, "String"), "fromCharCode", true);
  const isIt = callee?.kind === "function" && callee.declaration === method;
  return isIt ? call.arguments.find((one) => !ts.isSpreadElement(one)) : undefined;
}

/** Returns the local that says whether the loop has created the variable's string. */
function ownershipOf(body: Body, declaration: ts.Node): string {
  const name = `${variableOf(body, declaration).name}$isOwned`;
  body.unit.output.locals.set(name, "bool");
  return name;
}

/** Whether the innermost loop at or around a node only appends to a local variable that holds strings. */
function growsInPlace(body: Body, node: ts.Node, declaration: ts.Node): boolean {
  const loop = ts.findAncestor(node, (above) => ts.isIterationStatement(above, false));
  if (loop === undefined || !onlyAppendedIn(body, loop).has(declaration)) return false;
  if (isGlobal(declaration) || ownerOf(declaration) !== body.unit.node) return false;
  const { cell, isChecked, isConstant, slot } = variableOf(body, declaration);
  return !isConstant && cell === undefined && !isChecked && isOnly(body.read(slot), STRING);
}

/** Returns the variables from before a loop that it appends to, and of which it reads at most the length. */
function onlyAppendedIn({ world }: Body, loop: ts.Node): ReadonlySet<ts.Node> {
  return world.memo(loop, "only appended", () => {
    const appended = new Set<ts.Node>();
    const used = new Set<ts.Node>();
    walk(loop, (node) => {
      const isName =
        ts.isIdentifier(node) && !(ts.isPropertyAccessExpression(node.parent) && node.parent.name === node);
      const declaration = isName && world.program.declarationOf(node);
      if (!declaration || !ts.isVariableDeclaration(declaration) || declaration.end > loop.pos) return;

      const isLength = ts.isPropertyAccessExpression(node.parent) && node.parent.name.text === "length";
      if (!isLength) (isAppendedTo(node) ? appended : used).add(declaration);
    });
    return new Set([...appended].filter((one) => !used.has(one)));
  });
}

function isAppendedTo(node: ts.Node): boolean {
  const { parent } = node;
  return (
    ts.isIdentifier(node) &&
    ts.isBinaryExpression(parent) &&
    parent.left === node &&
    parent.operatorToken.kind === ts.SyntaxKind.PlusEqualsToken &&
    ts.isExpressionStatement(parent.parent)
  );
}
