/** Reads, calls and constructs what a name stands for (names.ts), directly or as a value (built-ins.ts). */

import ts from "typescript";
import { isJavaScript } from "../../analyse/module-syntax.ts";
import { isFunctionNode, isPrivateKey, isStatic, keyOf, parametersOf } from "../../analyse/syntax.ts";
import { type Arguments, type Body, GENERATED } from "../../infer/body.ts";
import { ALL_KINDS } from "../../infer/inferred.ts";
import type { Named } from "../../infer/named.ts";
import type { Shape } from "../../infer/shapes.ts";
import { NO_VALUE, numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { argumentAt, callDeclared, functionValue, unitOf } from "../calls/calls.ts";
import { lowerGenerated } from "../calls/outline.ts";
import { callSdk } from "../calls/sdk-calls.ts";
import { fromSdk, sdkName } from "../calls/sdk-values.ts";
import { baseNameOf, findMembers, instantiate, LIBRARY_SUFFIX, libraryClass } from "../objects/classes.ts";
import { callGetter, callMember, callSetter, readMember } from "../objects/members.ts";
import { isTested, namedDeclaration, namedMember, titleOfNamed } from "../objects/names.ts";
import { constructRegExp } from "../objects/regexp.ts";
import { createSymbol, fixedSymbol, TAG_KEY } from "../objects/symbols.ts";
import { bufferShapeIn } from "../operations/buffers.ts";
import { type BuiltIn, builtInOf, builtInValue } from "../operations/built-ins.ts";
import { toNumber, toSized } from "../operations/conversions.ts";
import { dispatch, split } from "../operations/dispatch.ts";
import { newTypedArray, sizedTypedArray } from "../operations/elements.ts";
import { enumEntriesOf } from "../operations/enums.ts";
import { throwError, throwForKind, throwUnsupported } from "../operations/exceptions.ts";
import { mathCall } from "../operations/math.ts";
import { assignVariable, readVariable } from "../operations/variables.ts";
import { isArraySize, sizedArray } from "./array-primitives.ts";
import { globalObject } from "./global-object.ts";
import { callPrimitive } from "./primitives.ts";
import { callReflection } from "./reflection.ts";

/** The library's classes for these only hold methods. Their objects would not wrap a value, as Node's do. */
const WRAPPERS = ["Object", "Function", "Number", "String", "Boolean", "BigInt"];
const CALLABLE = new RegExp(`^(${WRAPPERS.join("|")}|Array|Date|RegExp|Symbol|.*Error)$`);
const WRONG_THIS = "This static method needs its own class as `this`";
const NEEDS_NEW = "A class cannot be called without `new`";

export function namedValue(body: Body, target: Named): Value {
  const { world } = body;
  switch (target.kind) {
    case "constant":
      if (target.value === undefined) return UNDEFINED_VALUE;
      return typeof target.value === "string" ? stringValue(target.value) : numberValue(target.value);
    case "variable":
      return readVariable(body, target.declaration);
    case "function":
      return (
        factoryValue(body, target.declaration) ??
        functionValue(world, unitOf(world, unaliased(world, target.declaration)))
      );
    case "accessor":
      return callGetter(body, target.declarations, UNDEFINED_VALUE);
    case "sdk":
      if (ts.isFunctionDeclaration(target.declaration)) return wrapperValue(body, target, target.declaration);
      return fromSdk(
        body,
        sdkName(world, target.declaration),
        (target.declaration as ts.VariableDeclaration).type,
      );
    case "symbol":
      return fixedSymbol(world, target.name, `Symbol.${target.name}`);
    case "global":
      return globalObject(body, namedValue);
    case "unsupported":
      // A package that looks for a feature takes its other way, as in an older browser.
      return isJavaScript(body.node) && isTested(body.node) ? UNDEFINED_VALUE : body.refuse(target.message);
    default: {
      if (target.kind === "typed array" && target.method) return typedFactoryValue(world, target.method);
      const subject = "shape" in target ? target.shape : "name" in target ? target.kind : target.declaration;
      return builtInValue(world, subject, titleOfNamed(body, target), () => describe(body, target));
    }
  }
}

/** As values, `Number.parseInt` and `Number.parseFloat` are the global functions. */
function unaliased(world: World, node: ts.Node): ts.Node {
  const key =
    ts.isMethodDeclaration(node) && node.parent === libraryClass(world, "Number")
      ? keyOf(node.name)
      : undefined;
  return (key?.startsWith("parse") && world.program.libraryExport(key)) || node;
}

/** Returns a static method of `Array` or `Promise` as a value. In Node, it creates an object of the class that is its `this`. */
function factoryValue({ world }: Body, method: ts.Node): Value | undefined {
  const owner = ["Array", "Promise"].find((name) => method.parent === libraryClass(world, name));
  const key = owner && keyOf((method as ts.MethodDeclaration).name);
  if (!key || key === "isArray") return undefined;
  return builtInValue(world, method, key, () => ({
    property: (_, name) => (name === "name" ? () => stringValue(key) : undefined),
    call: (body, { receiver = UNDEFINED_VALUE, given }) =>
      dispatch(body, receiver, (variant) => {
        const target = builtInOf(variant)?.target;
        const isOwner = target?.kind === "class" && target.declaration === method.parent;
        const mayConstruct = typeof variant !== "number" && variant.kind === "closure";
        return isOwner || (owner === "Array" && !mayConstruct)
          ? { key: true, run: () => callDeclared(body, method, { given }) }
          : { key: false, run: () => throwError(body, "TypeError", WRONG_THIS) };
      }),
  }));
}

/** Returns `from` or `of`, which all typed arrays share. */
function typedFactoryValue(world: World, method: string): Value {
  return builtInValue(world, "typed arrays", method, () => ({
    property: (_, name) => (name === "name" ? () => stringValue(method) : undefined),
    call: (body, { receiver = UNDEFINED_VALUE, given }) =>
      dispatch(body, receiver, (variant) => {
        const target = builtInOf(variant)?.target;
        return target?.kind === "typed array"
          ? { key: variant, run: () => callNamed(body, { ...target, method }, given) }
          : { key: false, run: () => throwError(body, "TypeError", WRONG_THIS) };
      }),
  }));
}

export function callNamed(body: Body, target: Named, given: Arguments): Value {
  if (!body.isReachable) return NO_VALUE;
  const { world } = body;
  switch (target.kind) {
    case "function":
      return callDeclared(body, versionForCount(world, target.declaration, given), { given });
    case "sdk":
      return callSdk(body, target.declaration as ts.FunctionDeclaration, given);
    case "primitive":
      return callPrimitive(body, target.declaration as ts.FunctionDeclaration, given as readonly Value[]);
    case "conversion":
      return toSized(body, argumentAt(body, given, 0), target.name);
    case "reflection":
      return callReflection(body, target.name, given);
    case "math": {
      if ("packed" in given && target.declaration) return callDeclared(body, target.declaration, { given });
      const { length } = "length" in given && target.declaration ? given : Math[target.name as "max"];
      return mathCall(
        body,
        target.name,
        Array.from({ length }, (_, at) => toNumber(body, argumentAt(body, given, at))),
      );
    }
    case "typed array":
      if (target.method === undefined) return refuseCall(body, target);
      return body.internally(() =>
        callMember(
          body,
          newTypedArray(body, target.shape, numberValue(0)),
          target.method as string,
          () => given,
        ),
      );
    case "class": {
      if (
        world.program.originOf(target.declaration) !== "library" ||
        !CALLABLE.test(titleOfNamed(body, target))
      )
        return refuseCall(body, target);
      if (target.declaration === libraryClass(world, "Symbol")) return createSymbol(body, given);
      const count = "packed" in given ? "" : Math.min(given.length, 1);
      const [call] = [`call${count}`, "call"].flatMap((key) =>
        findMembers(world, target.declaration, key, true),
      );
      return call ? callDeclared(body, call, { given }) : createObject(body, target.declaration, given);
    }
    default:
      return body.refuse("This cannot be called.");
  }
}

function refuseCall(body: Body, target: Named): Value {
  const title = titleOfNamed(body, target);
  const isOwn = target.kind === "class" && body.world.program.originOf(target.declaration) === "app";
  const exact =
    isOwn || title.startsWith("Text")
      ? `Class constructor ${title} cannot be invoked without 'new'`
      : title === "Promise"
        ? "Promise constructor cannot be invoked without 'new'"
        : `Constructor ${title} requires 'new'`;
  return throwError(body, "TypeError", NEEDS_NEW, exact);
}

/** The library can have a static method for one count of arguments, which needs no array for them. */
function versionForCount(world: World, method: ts.Node, given: Arguments): ts.Node {
  if ("packed" in given || !ts.isMethodDeclaration(method) || !ts.isClassLike(method.parent)) return method;
  if (world.program.originOf(method) !== "library" || !method.parameters.at(-1)?.dotDotDotToken)
    return method;
  return findMembers(world, method.parent, `${keyOf(method.name)}${given.length}`, true)[0] ?? method;
}

export function constructNamed(body: Body, target: Named, given: Arguments): Value {
  if (target.kind === "typed array" && !target.method) return constructTypedArray(body, target.shape, given);
  if (target.kind !== "class") return throwError(body, "TypeError", "The value is not a constructor");
  if (body.world.program.originOf(target.declaration) !== "sdk")
    return createObject(body, target.declaration, given);
  return callSdk(
    body,
    target.declaration.members.find(ts.isConstructorDeclaration) as ts.ConstructorDeclaration,
    given,
  );
}

function constructTypedArray(body: Body, shape: Shape, given: Arguments): Value {
  const create = (length: Value): Value => sizedTypedArray(body, shape, length);
  const copy = (source: Value): Value => body.method(create(numberValue(0)), "from", source);
  const view = (buffer: Value): Value =>
    body.library(
      "viewOfBuffer",
      create(numberValue(0)),
      buffer,
      argumentAt(body, given, 1),
      argumentAt(body, given, 2),
    );
  return split(
    body,
    argumentAt(body, given, 0),
    { kinds: ALL_KINDS },
    (length) => create(toNumber(body, length)),
    (source) => split(body, source, { kinds: 0, shapes: bufferShapeIn(body, source.type) }, view, copy),
  );
}

/** A class of the library can have a static method `construct` that stands for its constructor. */
export function createObject(body: Body, declaration: ts.ClassLikeDeclaration, given: Arguments): Value {
  const isLibrary = body.world.program.originOf(declaration) === "library";
  const name = declaration.name?.text.replace(LIBRARY_SUFFIX, "") ?? "";
  if (isLibrary && WRAPPERS.includes(name))
    return body.refuse(
      `Creating an object with ${name} is not supported. Write a literal, or convert a value without \`new\`.`,
    );
  const isOwnFile = body.unit.node.getSourceFile() === declaration.getSourceFile();
  if (isLibrary && ["Symbol", "Math", "JSON", "console", "performance"].includes(name) && !isOwnFile)
    return throwError(body, "TypeError", `${name} is not a constructor`);
  if (isLibrary && name === "RegExp" && body.node.getSourceFile() !== declaration.getSourceFile())
    return constructRegExp(body, given);
  const length = isLibrary && name === "Array" && "length" in given && given.length === 1 && given[0];
  if (length && isArraySize(body, length)) return sizedArray(body, length);
  const [create] = isLibrary
    ? [`construct${"length" in given ? given.length : ""}`, "construct"].flatMap((key) =>
        findMembers(body.world, declaration, key, true),
      )
    : [];
  return create && !isOwnFile ? callDeclared(body, create, { given }) : instantiate(body, declaration, given);
}

/** Returns a function of the SDK as a value, such as the `sendBatch` in `every(1000, sendBatch)`. */
function wrapperValue(body: Body, target: Named, declaration: ts.FunctionDeclaration): Value {
  const { world } = body;
  const unit = unitOf(world, declaration);
  GENERATED.set(unit, (inner) =>
    lowerGenerated(inner, parametersOf(declaration).length, (given) => callNamed(inner, target, given)),
  );
  return functionValue(world, unit);
}

function describe(outer: Body, target: Named): BuiltIn {
  const { world } = outer;
  const members = membersOf(outer, target);
  const title = titleOfNamed(outer, target);
  const own =
    target.kind === "class" && world.program.originOf(target.declaration) === "app"
      ? target.declaration
      : undefined;
  const standard = own || members ? undefined : Reflect.get(globalThis, title);
  const memberAt = (body: Body, key: string): Named | undefined => {
    const member = members ? members.get(key) : namedMember(body, target, key);
    return member?.kind === "unsupported" && !(key in Object(standard)) ? undefined : member;
  };
  const statics = (own?.members ?? []).filter(
    (one) => one.name && isStatic(one) && !ts.isPrivateIdentifier(one.name),
  );
  const keysOf = (list: readonly ts.ClassElement[]): string[] =>
    list.map(({ name }) => keyOf(name as ts.Node) as string);
  const listed = members
    ? Object.keys(Object.fromEntries(members))
    : keysOf(statics.filter(ts.isPropertyDeclaration));
  return {
    target,
    listed,
    hidden: members
      ? undefined
      : standard
        ? Object.getOwnPropertyNames(standard)
        : keysOf(statics.filter(isFunctionNode)),
    keys: members ? listed : standard ? Object.getOwnPropertyNames(standard) : keysOf(statics),
    property: (body, key) => {
      const member = memberAt(body, key);
      if (member?.kind === "unsupported" && !isTested(body.node))
        return () => throwUnsupported(body, `${title}.${key} is not supported`);
      if (member !== undefined) return () => namedValue(body, member);
      const parent =
        key === "__proto__" &&
        target.kind === "class" &&
        (own || title.endsWith("Error")) &&
        baseNameOf(target.declaration);
      if (parent) return () => body.expression(parent);
      if (key === TAG_KEY && typeof standard === "object")
        return () => stringValue(standard[Symbol.toStringTag]);
      const base = own && !(key in Function) && !isPrivateKey(key) ? baseNameOf(own) : undefined;
      return base && (() => readMember(body, body.expression(base), key));
    },
    write: (body, key, value) => {
      const member = key === undefined ? undefined : memberAt(body, key);
      if (own && member === undefined) return false;
      if (
        member?.kind === "variable" &&
        (!own || member.declaration.parent === own) &&
        !world.scopes.isConstant(member.declaration)
      )
        assignVariable(body, member.declaration, value);
      else if (member?.kind === "accessor") callSetter(body, member.declarations, UNDEFINED_VALUE, value);
      else throwForKind(body, `The members of ${title || "this object"} cannot be changed`);
      return true;
    },
    ...(members === undefined &&
      typeof standard !== "object" && {
        call: (body, { given }) => callNamed(body, target, given),
        construct: (body, given) => constructNamed(body, target, given),
      }),
  };
}

/** Returns the properties of an enum, a namespace or a module. */
function membersOf(body: Body, target: Named): ReadonlyMap<string, Named> | undefined {
  if (target.kind === "enum")
    return new Map(
      [...enumEntriesOf(body, target.declaration)].map(([key, value]) => [key, { kind: "constant", value }]),
    );
  if (target.kind !== "module") return undefined;
  const isFile = ts.isSourceFile(target.declaration);
  const exported = [...body.world.program.exportsOf(target.declaration)].sort(([a, one], [b, other]) =>
    isFile ? (a < b ? -1 : 1) : one.pos - other.pos,
  );
  return new Map(exported.map(([key, declaration]) => [key, namedDeclaration(body, declaration, key)]));
}
