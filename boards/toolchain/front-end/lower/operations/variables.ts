/** Reading and writing variables, wherever scopes.ts has decided that they live. */
import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { isGlobal, isUndeclared, ownerOf } from "../../analyse/scopes.ts";
import { nameOf } from "../../analyse/syntax.ts";
import type { Body, Fact } from "../../infer/body.ts";
import { type Representation, representationOf } from "../../infer/inferred.ts";
import type { Field } from "../../infer/shapes.ts";
import { Slot } from "../../infer/slot.ts";
import type { Unit, Variable } from "../../infer/unit.ts";
import { codeAs, NO_VALUE, simplified, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { assertType } from "./assertions.ts";
import { asAnnotated } from "./conversions.ts";
import { readCopy, writeCopy } from "./counter-copies.ts";
import { throwError } from "./exceptions.ts";
import { noteRead } from "./growing-text.ts";
import { addField, allocateObject, loadCode, storeCode } from "./objects.ts";

/** The parameter in which a closure's function gets the closure. */
export const CLOSURE = "$closure";
/** What a checked variable holds until its declaration has run. */
export const UNSET = "u64(0)";

/** AssemblyScript's own keywords, and its names that the generated code uses. */
const RESERVED = new Set(
  `abstract as async constructor declare from get is keyof module namespace of override readonly set type
  abs bool ceil changetype clz f32 f64 floor i16 i32 i64 i8 idof load max memory min reinterpret sqrt store string
  trunc u16 u32 u64 u8 unreachable usize Infinity NaN NativeMath StaticArray`.split(/\s+/),
);

export function variableOf(body: Body, declared: ts.Node): Variable {
  const { world } = body;
  const declaration = world.scopes.mainDeclarationOf(declared);
  if (isGlobal(declaration)) return globalOf(world, declaration);
  const node = ownerOf(declaration);
  let owner: Unit = body.unit;
  while (owner.node !== node && owner.parent !== undefined) owner = owner.parent;
  const isQuick = isOfQuickLoop(body, declaration);
  const variables = isQuick ? owner.quickVariables : owner.variables;
  const known = variables.get(declaration);
  if (known !== undefined) return known;
  // A local keeps its name where it can, so that a debugger shows it.
  const written = nameOf(declaration) ?? "value";
  const isTaken = isQuick || [...variables.values()].some(({ name }) => name === written);
  const isUsable =
    /^[A-Za-z]\w*$/.test(written) &&
    !ts.isIdentifier(declaration) &&
    !isJavaScript(declaration) &&
    !RESERVED.has(written) &&
    !isTaken;
  const variable = newVariable(world, declaration, isUsable ? written : world.uniqueName(written), owner);
  variables.set(declaration, variable);
  return variable;
}

/** A `var` outlives its loop, so both versions share it. */
function isOfQuickLoop({ loopVersion }: Body, declaration: ts.Node): boolean {
  return (
    loopVersion?.isQuick === true &&
    ts.findAncestor(declaration, (above) => above === loopVersion.loop) !== undefined &&
    (ts.getCombinedNodeFlags(declaration) & ts.NodeFlags.BlockScoped) !== 0
  );
}

function globalOf(world: World, declaration: ts.Node): Variable {
  const known = world.globals.get(declaration);
  if (known !== undefined) return known;
  const variable = newVariable(
    world,
    declaration,
    world.uniqueName(nameOf(declaration) ?? "default"),
    undefined,
  );
  world.globals.set(declaration, variable);
  // The first function is the start of the program, which sets the library's globals that are in use.
  if (world.program.originOf(declaration) === "library") world.lowerAgain(world.units[0] as Unit);
  return variable;
}

function newVariable(world: World, declaration: ts.Node, name: string, owner: Unit | undefined): Variable {
  const { scopes, shapes } = world;
  const slot = new Slot();
  const isChecked = scopes.isUsedEarly(declaration);
  if (scopes.isUndefinedAtFirst(declaration)) world.write(slot, UNDEFINED_VALUE.type);
  const cell = scopes.needsCell(declaration)
    ? shapes.add({ name: `cell of ${name}`, kind: "internal" })
    : undefined;
  if (cell !== undefined) addField(world, cell, "value", { content: isChecked ? "box" : slot });
  return {
    name,
    declaration,
    slot,
    owner,
    cell,
    isChecked,
    isConstant: scopes.isConstant(declaration),
  };
}

/** Prepares the variables of a scope that is entered. */
export function enterScope(body: Body, declarations: readonly ts.Node[]): void {
  for (const declaration of declarations) {
    const variable = variableOf(body, declaration);
    if (variable.owner === undefined) continue;
    if (variable.cell !== undefined) {
      body.unit.output.locals.set(variable.name, "reference");
      body.emit(`${variable.name} = ${allocateObject(body, variable.cell).code};`);
    }
    if (variable.isChecked) storeVariable(body, variable, UNSET);
    else if (body.world.scopes.isUndefinedAtFirst(declaration))
      initializeVariable(body, declaration, UNDEFINED_VALUE);
  }
}

/** Gives the next turn of a `for` loop its own copies of the variables that closures have captured. */
export function renewCells(body: Body, declarations: readonly ts.Node[]): void {
  for (const declaration of declarations) {
    const variable = variableOf(body, declaration);
    if (variable.cell === undefined) continue;
    const content = body.temporary(storageOf(body, variable), contentCode(body, variable));
    noteRead(body, variable.slot);
    enterScope(body, [declaration]);
    storeVariable(body, variable, content);
  }
}

export function readVariable(body: Body, declaration: ts.Node): Value {
  const value = peekVariable(body, declaration);
  if (body.isReachable && value.type.hasComputedText) noteRead(body, variableOf(body, declaration).slot);
  return value;
}

/** Reads the operand of `typeof`, which is undefined for an undeclared name that nothing has assigned to. */
export function readIfSet(body: Body, declaration: ts.Node): Value {
  const isUnset = body.test(`(${contentCode(body, variableOf(body, declaration))} == ${UNSET})`);
  return body.select(
    isUnset,
    () => UNDEFINED_VALUE,
    () => readVariable(body, declaration),
  );
}

/** Throws if an expression begins with the name of a class whose declaration has not run yet. */
export function requireDeclaredClass(body: Body, node: ts.Node): void {
  let head = node;
  while (
    ts.isNewExpression(head) ||
    ts.isCallExpression(head) ||
    ts.isPropertyAccessExpression(head) ||
    ts.isParenthesizedExpression(head)
  )
    head = head.expression;
  const { program, scopes } = body.world;
  const declaration = ts.isIdentifier(head) ? program.declarationOf(head) : undefined;
  if (declaration && ts.isClassDeclaration(declaration) && scopes.isUsedEarly(declaration))
    readVariable(body, declaration);
}

/** Works like `readVariable`, but lets a string go on growing in place (growing-text.ts). */
export function peekVariable(body: Body, declaration: ts.Node): Value {
  if (!body.isReachable) return NO_VALUE;
  const variable = variableOf(body, declaration);
  const copy = readCopy(body, variable.slot);
  if (copy !== undefined) return copy;
  if (variable.owner === undefined) body.set(body.world.flag(variable.declaration, "is read"));
  const representation = storageOf(body, variable);
  const isDirect =
    variable.isConstant && !variable.isChecked && variable.cell === undefined && isNear(body, variable);
  const content = variable.address ?? contentCode(body, variable);
  if (variable.isChecked) requireSet(body, variable, content);
  const fact = factOf(body, variable);
  // A value that the fact makes a constant is not read below.
  assertType(body, { type: fact.type, representation, code: content });
  const value = isDirect
    ? simplified({ type: fact.type, representation, code: content })
    : body.load(fact.type, content, representation);
  const origin = isTracked(body, variable) ? { variable, identity: fact.identity } : undefined;
  return body.checked({ ...value, below: fact.below, lengthOf: fact.lengthOf, origin });
}

export function initializeVariable(body: Body, declaration: ts.Node, given: Value): void {
  const annotated = asAnnotated(
    body,
    given,
    ts.isFunctionLike(declaration) ? undefined : (declaration as ts.VariableDeclaration).type,
  );
  if (!body.isReachable) return;
  const variable = variableOf(body, declaration);
  const value = writeCopy(body, variable.slot, annotated);
  body.write(variable.slot, value.type);
  storeVariable(body, variable, codeAs(value, storageOf(body, variable)));
  const { type, below, lengthOf } = value;
  if (isTracked(body, variable))
    body.facts = new Map(body.facts).set(variable, { identity: Symbol(), type, below, lengthOf });
}

export function assignVariable(body: Body, declaration: ts.Node, value: Value): void {
  const variable = variableOf(body, declaration);
  if (variable.isChecked && !isUndeclared(declaration))
    requireSet(body, variable, contentCode(body, variable));
  if (ts.getCombinedNodeFlags(declaration) & ts.NodeFlags.Const && isJavaScript(declaration))
    throwError(body, "TypeError", "Assignment to constant variable.");
  initializeVariable(body, declaration, value);
}

/** Forgets what is known about the variables that a loop assigns, because its start is reached again. */
export function forgetAssigned(body: Body, loop: ts.Node): void {
  if (body.facts === undefined) return;
  const assigned = body.world.scopes.assignedIn(loop);
  body.facts = new Map([...body.facts].filter(([variable]) => !assigned.has(variable.declaration)));
}

/**
 * Returns the representation and the code of what a closure captures for a variable: its value or its cell.
 */
export function capturedPart(
  body: Body,
  variable: Variable,
): { representation: Representation; code: string } {
  const representation = variable.cell === undefined ? storageOf(body, variable) : "reference";
  if (!isNear(body, variable))
    return {
      representation,
      code: loadCode(representation, CLOSURE, body.unit.captured.get(variable) as Field),
    };
  if (variable.owner !== undefined) body.unit.output.locals.set(variable.name, representation);
  return { representation, code: variable.name };
}

/** A variable without a fact can hold anything that its slot allows. Its value gets an identity here. */
function factOf(body: Body, variable: Variable): Fact {
  const known = body.facts?.get(variable);
  if (known !== undefined) return known;
  const fact = { identity: Symbol(), type: variable.slot.type };
  if (body.isReachable && !variable.isConstant && isTracked(body, variable))
    body.facts = new Map(body.facts).set(variable, fact);
  return fact;
}

function requireSet(body: Body, variable: Variable, code: string): void {
  const message = `Cannot access '${nameOf(variable.declaration)}' before initialization`;
  body.branch(body.test(`(${code} == ${UNSET})`), () => throwError(body, "ReferenceError", message));
}

function storageOf(body: Body, variable: Variable): Representation {
  const type = body.read(variable.slot);
  return variable.isChecked ? "box" : representationOf(type);
}

function contentCode(body: Body, variable: Variable): string {
  const { code } = capturedPart(body, variable);
  const field = variable.cell?.fields.get("value");
  return field === undefined ? code : loadCode(storageOf(body, variable), code, field);
}

function storeVariable(body: Body, variable: Variable, content: string): void {
  const { code } = capturedPart(body, variable);
  const field = variable.cell?.fields.get("value");
  body.emit(
    field === undefined
      ? `${code} = ${content};`
      : storeCode(storageOf(body, variable), code, field, content),
  );
}

/** Whether the variable can be named directly, without going through the closure. */
function isNear(body: Body, { owner }: Variable): boolean {
  return owner === undefined || owner === body.unit;
}

/** Facts are kept only about variables that no other function can change. */
function isTracked(body: Body, variable: Variable): boolean {
  return variable.isConstant || (variable.owner === body.unit && variable.cell === undefined);
}
