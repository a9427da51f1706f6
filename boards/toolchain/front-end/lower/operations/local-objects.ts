/**
 * Keeps objects that do not escape (escapes.ts) out of the heap. Such a *local object* is never created. Its
 * members are locals, a call passes them one by one, and a function returns them in globals, which its caller
 * reads at once. A rest parameter is a local object too, with its elements and its length as members.
 *
 * A function is not copied for this. If one caller passes a real object, or keeps the result, all callers do.
 * The code that finds this out sets a flag, and is lowered again.
 * Only a method has a second version, for a local `this`.
 */
import ts from "typescript";
import { thisVariableOf } from "../../analyse/scopes.ts";
import { implicitVariable, isReference, parametersOf } from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { type FieldUse, fieldUseOf } from "../../infer/class-escapes.ts";
import { MEMBERS_MAX, type Members, returnedMembersOf, usedMembersOf } from "../../infer/escapes.ts";
import { isNever, isOnly, NULLISH, NUMBER, representationOf } from "../../infer/inferred.ts";
import { Slot } from "../../infer/slot.ts";
import type { LocalObject, Unit } from "../../infer/unit.ts";
import { MACHINE_TYPES, numberValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { readCopy, writeCopy } from "./counter-copies.ts";
import { split } from "./dispatch.ts";
import { indexCode } from "./elements.ts";

export type MemberValues = ReadonlyMap<string, Value>;

const INDEXES = Array.from({ length: MEMBERS_MAX }, (_, at) => `${at}`);

/** This becomes true if a parameter, the result of a function or each instance of a class must be a real object. */
export function realObjectFlag(world: World, node: ts.Node): Slot {
  return world.flag(node, "is a real object");
}

/** Ends a lowering that has wrongly assumed a local object. It must have read the flag. */
export function needRealObject(body: Body, node: ts.Node): Value {
  body.set(realObjectFlag(body.world, node));
  return body.end("unreachable();");
}

/** The members have no values until `storeMembers` has run. */
export function newLocalObject(body: Body, node: ts.Node, keys: readonly string[]): LocalObject {
  return new Map(
    keys.map((key) => {
      const slot = slotOf(body.world, body.unit, node, key);
      return [key, { slot, name: body.temporary(representationOf(body.read(slot))) }];
    }),
  );
}

export function declareLocalObject(
  body: Body,
  declaration: ts.Node,
  keys: readonly string[],
  members: MemberValues,
): void {
  const object = newLocalObject(body, declaration, keys);
  storeMembers(body, object, members);
  body.localObjects.set(declaration, object);
}

/** Returns the local object that a name or `this` stands for, if it does. */
export function localObjectAt({ world, localObjects }: Body, node: ts.Node): LocalObject | undefined {
  if (localObjects.size === 0) return undefined;
  if (node.kind === ts.SyntaxKind.ThisKeyword) return localObjects.get(thisVariableOf(node));
  const declaration = isReference(node) && world.program.declarationOf(node);
  return declaration ? localObjects.get(declaration) : undefined;
}

export function storeMembers(body: Body, object: LocalObject, members: MemberValues): void {
  for (const key of object.keys()) storeMember(body, object, key, members.get(key) ?? UNDEFINED_VALUE);
}

export function storeMember(body: Body, object: LocalObject, key: string, value: Value): void {
  const member = object.get(key);
  if (member === undefined) return;
  body.emit(`${member.name} = ${body.codeFor(member.slot, writeCopy(body, member.slot, value))};`);
}

export function loadMember(body: Body, object: LocalObject, key: string): Value {
  const member = object.get(key);
  if (member === undefined) return UNDEFINED_VALUE;
  return readCopy(body, member.slot) ?? body.load(body.read(member.slot), member.name);
}

/** `at` is the code of an integer. `isInside` says that it is an index below the length. */
export function loadElement(body: Body, list: LocalObject, at: string, isInside: boolean): Value {
  const keys = INDEXES.filter((key) => list.has(key));
  const from = (index: number): Value =>
    index === keys.length
      ? body.end("unreachable();")
      : body.select(
          body.test(index === keys.length - 1 || `(${at} == ${index})`),
          () => loadMember(body, list, `${index}`),
          () => from(index + 1),
        );
  const test =
    isInside || (keys.length > 0 && `(u32(${at}) < u32(${loadMember(body, list, "length").code}))`);
  return body.select(
    body.test(test),
    () => from(0),
    () => UNDEFINED_VALUE,
  );
}

/** Lowers `rest[key]`. A key that can be a string needs the array. */
export function readRest(body: Body, name: ts.Node, list: LocalObject, key: Value): Value {
  if (!isOnly(key.type, NUMBER | NULLISH))
    return needRealObject(body, body.world.program.declarationOf(name) as ts.Node);
  const read = (index: Value): Value => loadElement(body, list, body.once("i32", indexCode(index)), false);
  return split(body, key, { kinds: NUMBER }, read, () => UNDEFINED_VALUE);
}

/** Returns the arguments for a rest parameter as a local object, if they can be one. */
export function restAsMembers(
  body: Body,
  parameter: ts.ParameterDeclaration,
  given: Arguments,
  from: number,
): Value | undefined {
  const { world } = body;
  if ("packed" in given || given.length - from > MEMBERS_MAX || !usedMembersOf(world, parameter))
    return undefined;
  if (body.isSet(realObjectFlag(world, parameter))) return undefined;
  const values = given.slice(from);
  const elements = values.map((value, at) => [`${at}`, value] as const);
  return { ...UNDEFINED_VALUE, members: new Map([...elements, ["length", numberValue(values.length)]]) };
}

/** Returns the code of what a call passes for a parameter. */
export function argumentCodes(body: Body, callee: Unit, index: number, value: Value): readonly string[] {
  const { members } = value;
  if (members === undefined) return [body.codeFor(callee.parameter(index), value)];
  const parameter = parametersOf(callee.node)[index] as ts.ParameterDeclaration;
  if (!isNever(body.read(callee.parameter(index)))) needRealObject(body, parameter);
  if (parameter.dotDotDotToken)
    for (const [key, { type }] of members) body.write(slotOf(body.world, callee, parameter, key), type);
  return [...(passedMembersOf(body, callee, index) ?? [])].map(([key, slot]) =>
    parameter.dotDotDotToken && !members.has(key)
      ? `${MACHINE_TYPES[representationOf(slot.type)]}(0)`
      : body.codeFor(slot, members.get(key) ?? UNDEFINED_VALUE),
  );
}

/** Returns the slots of the members that take the place of a parameter, if no call passes a real object. */
export function passedMembersOf(
  body: Body,
  unit: Unit,
  index: number,
): ReadonlyMap<string, Slot> | undefined {
  const { world } = body;
  const parameter = parametersOf(unit.node)[index] as ts.ParameterDeclaration;
  const used = isNever(body.read(unit.parameter(index))) ? usedMembersOf(world, parameter) : undefined;
  if (used === undefined) return undefined;
  const slotAt = (key: string): Slot => slotOf(world, unit, parameter, key);
  const keys = parameter.dotDotDotToken
    ? ["length", ...INDEXES.filter((key) => !isNever(body.read(slotAt(key))))]
    : used.keys;
  return new Map(keys.map((key) => [key, slotAt(key)]));
}

/** Returns the members that a function returns in place of an object, if it does. */
export function resultMembersOf(body: Body, node: ts.Node): Members | undefined {
  const members = returnedMembersOf(body.world, node);
  return members && !body.isSet(realObjectFlag(body.world, node)) ? members : undefined;
}

/** The collector does not know these globals, so nothing may allocate before `takeResult`. */
export function storeResult(body: Body, { keys }: Members, members: MemberValues): void {
  const { world, unit } = body;
  for (const [index, key] of keys.entries()) {
    const slot = slotOf(world, unit, unit.node, key);
    const code = body.codeFor(slot, members.get(key) ?? UNDEFINED_VALUE);
    body.emit(`${globalFor(world, index, slot)} = ${code};`);
  }
}

export function takeResult(body: Body, callee: Unit, wanted: Members): MemberValues {
  const { world } = body;
  const members = new Map<string, Value>();
  for (const [index, key] of (returnedMembersOf(world, callee.node) as Members).keys.entries()) {
    const slot = slotOf(world, callee, callee.node, key);
    if (wanted.keys.includes(key))
      members.set(key, body.load(body.read(slot), globalFor(world, index, slot)));
  }
  return members;
}

export function receiverFor(local: LocalObject): Value {
  return { ...UNDEFINED_VALUE, local };
}

/** Returns the code of what a call passes in place of `this`. Its arguments may have changed those fields. */
export function receiverCodes(body: Body, callee: Unit, object: LocalObject): readonly string[] {
  callee.hasLocalThis = true;
  return fieldUseIn(body, callee).taken.map((key) =>
    body.codeFor(fieldSlotOf(body, callee, key), loadMember(body, object, key)),
  );
}

/** Declares `this` in a function that gets its fields. `passed` adds a parameter. */
export function declareLocalThis(body: Body, passed: (name: string, slot: Slot) => Value): void {
  const { unit } = body;
  const { taken, changed } = fieldUseIn(body, unit);
  const variable = implicitVariable(unit.node, "this");
  const object = newLocalObject(body, variable, [...new Set([...taken, ...changed])]);
  for (const [at, key] of taken.entries())
    storeMember(body, object, key, passed(`$this$${at}`, fieldSlotOf(body, unit, key)));
  body.localObjects.set(variable, object);
}

/** Hands back the fields that the current function may have changed, in the way of `storeResult`. */
export function storeChanges(body: Body): void {
  const object = body.localObjects.get(implicitVariable(body.unit.node, "this"));
  for (const { key, global } of changesOf(body, body.unit))
    body.emit(`${global} = ${object?.get(key)?.name};`);
}

export function takeChanges(body: Body, callee: Unit, object: LocalObject): void {
  for (const { key, slot, global } of changesOf(body, callee))
    storeMember(body, object, key, body.load(slot.type, global));
}

/** The initializers leave out a field that the constructor sets, and its slot then stays empty. */
function changesOf(body: Body, unit: Unit): readonly { key: string; slot: Slot; global: string }[] {
  return fieldUseIn(body, unit).changed.flatMap((key, at) => {
    const slot = fieldSlotOf(body, unit, key);
    return isNever(body.read(slot))
      ? []
      : { key, slot, global: globalFor(body.world, MEMBERS_MAX + at, slot) };
  });
}

function fieldUseIn({ world }: Body, { node }: Unit): FieldUse {
  return fieldUseOf(world, node) as FieldUse;
}

function fieldSlotOf({ world }: Body, unit: Unit, key: string): Slot {
  return slotOf(world, unit, implicitVariable(unit.node, "this"), key);
}

function globalFor(world: World, index: number, slot: Slot): string {
  const type = MACHINE_TYPES[representationOf(slot.type)];
  const name = `$member${index}$${type}`;
  world.declarations.set(name, `@lazy let ${name}: ${type} = ${type}(0);`);
  return name;
}

function slotOf(world: World, unit: Unit, node: ts.Node, key: string): Slot {
  return world.memo(
    world.memo(unit, node, () => ({})),
    `member ${key}`,
    () => new Slot(),
  );
}
