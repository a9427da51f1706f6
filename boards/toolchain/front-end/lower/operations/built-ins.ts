/**
 * Objects whose behaviour the front end provides: a class, a namespace or `Math` as a value, a method of the
 * library, or a bound function. Each has a shape of its own, so using one compiles to the same code as naming
 * it directly.
 */
import type { Arguments, Body, Call } from "../../infer/body.ts";
import type { Named } from "../../infer/named.ts";
import type { Shape } from "../../infer/shapes.ts";
import type { Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import type { Variant } from "./dispatch.ts";
import { staticObject } from "./objects.ts";

export interface BuiltIn {
  /** Returns how to read a property, or undefined if the object has no such property of its own. */
  property?(body: Body, key: string): ((object: Value) => Value) | undefined;
  /** Returns false if the property is to be added as to any other object. */
  write?(body: Body, key: string | undefined, value: Value): boolean;
  call?(body: Body, call: Call): Value;
  construct?(body: Body, given: Arguments): Value;
  /** The keys that a computed key can find, and those of them that are enumerable. */
  readonly keys?: readonly string[];
  readonly listed?: readonly string[];
  /** The keys of its own properties that are not enumerable. */
  readonly hidden?: readonly string[] | undefined;
  readonly target?: Named;
  /** For the `prototype` of a class: that class, and whether it is `Object`. */
  readonly prototypeOf?: Named;
  readonly isRoot?: boolean;
}

export const BUILT_INS: WeakMap<Shape, BuiltIn> = new WeakMap();

/** Returns the one object that `subject` and `name` identify. It is a function if it can be called. */
export function builtInValue(world: World, subject: unknown, name: string, describe: () => BuiltIn): Value {
  const shape = world.memo(subject, `built-in ${name}`, () => {
    const builtIn = describe();
    const made = world.shapes.add(
      builtIn.call ? { name: "Function", kind: "closure" } : { name: "Object", kind: "literal" },
    );
    BUILT_INS.set(made, builtIn);
    return made;
  });
  return staticObject(world, shape);
}

export function builtInOf(variant: Variant): BuiltIn | undefined {
  return typeof variant === "number" ? undefined : BUILT_INS.get(variant);
}
