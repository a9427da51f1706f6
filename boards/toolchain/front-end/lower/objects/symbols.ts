/**
 * Symbols. A *fixed* symbol exists once in the whole run: a well-known one, one from `Symbol.for`, or one
 * that the top level creates. It has a shape of its own, so as a key it compiles to a key that is written
 * out, with a prefix that hides it. Any other symbol is an object of the library, and cannot be a key.
 */
import ts from "typescript";
import { runsOnce } from "../../analyse/scopes.ts";
import { SYMBOL_PREFIX } from "../../analyse/syntax.ts";
import type { Arguments, Body } from "../../infer/body.ts";
import { isOnly, UNDEFINED } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { argumentAt } from "../calls/calls.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { toText } from "../operations/conversions.ts";
import { dispatch, isOf, split, variantsOf } from "../operations/dispatch.ts";
import { arrayOf } from "../operations/elements.ts";
import { throwForKind } from "../operations/exceptions.ts";
import { staticObject } from "../operations/objects.ts";
import { libraryClass } from "./classes.ts";
import { ENUMERABLE, PLAIN, stateOf, symbolKeysOf } from "./extensions.ts";
import { readMember, writeMember } from "./members.ts";
import { hasBit } from "./properties.ts";
import { symbolShapesIn } from "./symbol-shapes.ts";

export const TAG_KEY: string = `${SYMBOL_PREFIX}toStringTag`;
/** The names of the symbols from `Symbol.for` begin with this. */
const REGISTERED = "for ";
const NOT_A_KEY = "A symbol can be a key only if it is from Symbol.for, or is created at the top level";

/** `name` identifies the symbol in the whole program. */
export function fixedSymbol(world: World, name: string, description: string | undefined): Value {
  const key = SYMBOL_PREFIX + name;
  const declaration = libraryClass(world, "Symbol");
  const shape = world.memo("symbol", key, () =>
    world.shapes.add({ name: "Symbol", kind: "class", declaration, symbol: { key, description } }),
  );
  return staticObject(world, shape);
}

/** Lowers `Symbol(description)`. */
export function createSymbol(body: Body, given: Arguments): Value {
  const { world, node } = body;
  const description = argumentAt(body, given, 0);
  const isKnown = description.text !== undefined || isOnly(description.type, UNDEFINED);
  if (!isKnown || !ts.isCallExpression(node) || !runsOnce(node))
    return body.library("newSymbol", description);
  return fixedSymbol(
    world,
    world.memo(node, "symbol", () => world.uniqueName("")),
    description.text,
  );
}

/** Lowers `Symbol.for(name)`. */
export function registeredSymbol(body: Body, { text }: Value): Value {
  return text === undefined
    ? body.refuse("Symbol.for needs a literal string.")
    : fixedSymbol(body.world, REGISTERED + text, text);
}

/** Lowers `use` once for each symbol that a key can be, with its hidden key, and once for all other keys. */
export function withKey(body: Body, key: Value, use: (key: Value) => Value): Value {
  const shapes = symbolShapesIn(body, key);
  if (shapes === 0n) return use(key);
  const useSymbol = (symbol: Value): Value =>
    dispatch(body, symbol, (variant) => {
      const fixed = (variant as Shape).symbol;
      return { key: fixed, run: () => (fixed ? use(stringValue(fixed.key)) : throwForKind(body, NOT_A_KEY)) };
    });
  return split(body, key, { kinds: 0, shapes }, useSymbol, use);
}

/** Converts the computed key of a literal or a pattern, where the build must know which symbol it is. */
export function toKey(body: Body, key: Value): Value {
  const convert = (one: Value): Value => toText(body, one);
  if (variantsOf(body, key.type).length === 1) return withKey(body, key, convert);
  const refuse = (): Value => throwForKind(body, "A computed key in braces must always be the same symbol");
  return split(body, key, { kinds: 0, shapes: symbolShapesIn(body, key) }, refuse, convert);
}

/** The functions of library/primitives.d.ts for symbols. */
export const SYMBOL_PRIMITIVES: Readonly<Record<string, (body: Body, one: Value, other: Value) => Value>> = {
  descriptionOf: (body, symbol) =>
    dispatch(body, symbol, (variant) => {
      const fixed = (variant as Shape).symbol;
      const known = fixed?.description === undefined ? UNDEFINED_VALUE : stringValue(fixed.description);
      return { key: fixed, run: (one) => (fixed ? known : readMember(body, one, "text")) };
    }),
  isRegistered: (body, symbol) => {
    const isChosen = (shape: Shape): boolean =>
      shape.symbol?.key.startsWith(SYMBOL_PREFIX + REGISTERED) ?? false;
    return conditionValue(body, isOf(body, symbol, 0, body.world.shapes.where(symbol.type.shapes, isChosen)));
  },
  symbolsOf: (body, object) => {
    const list = arrayOf(body, []);
    forSymbolKeys(body, object, PLAIN, (key) =>
      body.method(list, "push", fixedSymbol(body.world, key.slice(SYMBOL_PREFIX.length), undefined)),
    );
    return list;
  },
  copySymbols: (body, target, source) =>
    forSymbolKeys(body, source, ENUMERABLE, (key, one) =>
      writeMember(body, target, key, readMember(body, one, key)),
    ),
};

/** Lowers `use` for each symbol's key that an object has with one of these bits in its state. */
function forSymbolKeys(
  body: Body,
  object: Value,
  bits: number,
  use: (key: string, object: Value) => unknown,
): Value {
  return dispatch(body, object, (variant) => {
    const keys = symbolKeysOf(body, variant);
    const run = (one: Value): Value => {
      for (const key of keys)
        body.branch(hasBit(body, stateOf(body, variant as Shape, one, stringValue(key)), bits), () =>
          use(key, one),
        );
      return UNDEFINED_VALUE;
    };
    return { key: keys.length > 0 && variant, run };
  });
}
