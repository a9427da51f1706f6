/** Finds out what a key means for one kind of value: a field, a method, an accessor or nothing. */
import ts from "typescript";
import { isFunctionNode, isStatic, keyOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { BOOLEAN, NULL, NUMBER, STRING, UNDEFINED } from "../../infer/inferred.ts";
import { type Field, lineageOf, type Shape } from "../../infer/shapes.ts";
import type { Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { builtInOf } from "../operations/built-ins.ts";
import type { Variant } from "../operations/dispatch.ts";
import type { Sequence } from "../operations/sizes.ts";
import { classShape, findMembers, LIBRARY_SUFFIX, libraryClass } from "./classes.ts";
import { isError, mayBeAdded } from "./extensions.ts";

export type Member =
  | { readonly kind: "nullish" | "missing" | "entry" }
  | { readonly kind: "length"; readonly sequence: Sequence }
  /** The object may have this property in its extension (extensions.ts). */
  | { readonly kind: "added"; readonly otherwise: Member }
  | { readonly kind: "provided"; readonly read: (object: Value) => Value }
  | { readonly kind: "field"; readonly field: Field }
  | { readonly kind: "method"; readonly declaration: ts.MethodDeclaration }
  | { readonly kind: "accessor"; readonly declarations: readonly ts.ClassElement[] };

const PRIMITIVE_CLASSES: Readonly<Record<number, string>> = {
  [STRING]: "String",
  [NUMBER]: "Number",
  [BOOLEAN]: "Boolean",
};

export function dictionaryShape(world: World): Shape {
  return classShape(world, libraryClass(world, "Dictionary"));
}

/** Returns the member that the code which is being lowered sees. */
export function memberOf(body: Body, variant: Variant, key: string): Member {
  const { world } = body;
  const declared = declaredMemberOf(world, variant, key);
  const isApp = world.program.originOf(body.node) === "app" && !body.isInternalCall;
  const read =
    declared.kind === "missing"
      ? body.standardProperty(variant, key)
      : builtInOf(variant)?.property?.(body, key);
  const visible: Member = isApp && isInternal(world, variant, key, declared) ? { kind: "missing" } : declared;
  const member: Member = read ? { kind: "provided", read } : visible;
  if (member.kind === "missing" && variant === dictionaryShape(world) && !key.startsWith("\0"))
    return { kind: "entry" };
  const isOpen = member.kind === "method" || member.kind === "missing" || member.kind === "provided";
  return isOpen && mayBeAdded(body, variant, key, isClassMethod(world, member))
    ? { kind: "added", otherwise: member }
    : member;
}

/** Whether this is a method other than those that all objects have. */
export function isClassMethod(world: World, member: Member): boolean {
  return member.kind === "method" && member.declaration.parent !== libraryClass(world, "Any");
}

export function overridesValueOf(body: Body, variant: Variant): boolean {
  const member = memberOf(body, variant, "valueOf");
  return typeof variant !== "number" && (member.kind !== "method" || isClassMethod(body.world, member));
}

/** Returns what the value's class declares, including the members that the library has for its own use. */
export function declaredMemberOf(world: World, variant: Variant, key: string): Member {
  if (variant === UNDEFINED || variant === NULL) return { kind: "nullish" };
  const sequence = sequenceOf(world, variant);
  if (key === "length" && sequence !== undefined) return { kind: "length", sequence };
  const field =
    typeof variant === "number" || variant.kind === "closure" ? undefined : variant.fields.get(key);
  if (field !== undefined) return { kind: "field", field };
  const own = findMembers(world, classOf(world, variant), key);
  const declarations = own.length > 0 ? own : findMembers(world, libraryClass(world, "Any"), key);
  const [first] = declarations;
  if (first === undefined) return { kind: "missing" };
  return ts.isMethodDeclaration(first)
    ? { kind: "method", declaration: first }
    : { kind: "accessor", declarations };
}

/** Returns the names of the methods and accessors that a shape has from the app's own classes. */
export function methodNamesOf(world: World, shape: Shape): readonly string[] {
  return lineageOf(shape)
    .flatMap(({ declaration }) =>
      declaration && world.program.originOf(declaration) === "app" ? declaration.members : [],
    )
    .flatMap((member) =>
      member.name && isFunctionNode(member) && !isStatic(member) ? [keyOf(member.name) as string] : [],
    );
}

/** Whether the library has a member that Node's objects lack, such as the `count` of a Set. */
function isInternal(world: World, variant: Variant, key: string, member: Member): boolean {
  if (isError(world, variant)) return key === "$hasCause";
  const owner = typeof variant === "number" ? undefined : variant.declaration;
  if (owner !== undefined && world.program.isAppApi(owner)) return false;
  if (["next", "return", "throw", "lastIndex"].includes(key)) return false;
  const isOfLibrary =
    member.kind === "field"
      ? member.field.isHidden === true && !key.startsWith("\0")
      : member.kind === "method" && world.program.originOf(member.declaration) === "library";
  return isOfLibrary && !isStandardMember(variant, key);
}

export function sequenceOf(world: World, variant: Variant): Sequence | undefined {
  if (typeof variant === "number") return variant === STRING ? STRING : undefined;
  return variant === world.shapes.array || variant.element !== undefined ? variant : undefined;
}

function classOf(world: World, variant: Variant): ts.ClassLikeDeclaration | undefined {
  if (typeof variant === "number") return libraryClass(world, PRIMITIVE_CLASSES[variant] as string);
  if (variant.element !== undefined) return libraryClass(world, "TypedArray");
  return variant.kind === "builtin" || variant.kind === "closure"
    ? libraryClass(world, variant.name)
    : variant.declaration;
}

/** Whether such a value has this member in Node. If the library lacks it, it must not read as undefined. */
export function isStandardMember(variant: Variant, key: string): boolean {
  if (variant === UNDEFINED || variant === NULL) return false;
  const isStandard = typeof variant !== "number" && variant.kind !== "sdk" && variant.kind !== "literal";
  const name =
    typeof variant === "number"
      ? PRIMITIVE_CLASSES[variant]
      : isStandard
        ? lineageOf(variant).findLast(isOwnOfLibrary)?.name
        : undefined;
  return key in (Reflect.get(globalThis, name ?? "Object")?.prototype ?? {});
}

function isOwnOfLibrary({ name, declaration }: Shape): boolean {
  return (
    name in globalThis && (declaration === undefined || declaration.name?.text === `${name}${LIBRARY_SUFFIX}`)
  );
}
