/**
 * Properties that an object of a class gets although the class does not declare them, and methods that are
 * replaced. They lie in a dictionary in a hidden field, which only the classes that need it have.
 */
import type { Body } from "./body.ts";
import type { Variant } from "./dispatch.ts";
import { addField, loadField, storeField } from "./objects.ts";
import { type Field, lineageOf, type Shape } from "./shapes.ts";
import { Slot } from "./slot.ts";
import { UNDEFINED_VALUE, type Value } from "./values.ts";
import type { World } from "./world.ts";

const EXTENSION = "\0extension";
/** Stands for the keys that are computed when the app runs. */
const ANY_KEY = "\0any";

export function isError({ program }: World, variant: Variant): boolean {
  const root = typeof variant === "number" ? undefined : lineageOf(variant).at(-1);
  return root?.declaration !== undefined && root.declaration === program.libraryExport("ErrorObject");
}

/** The objects of the app's own classes can be extended, and so can errors. */
export function isExtensible(world: World, variant: Variant): boolean {
  if (typeof variant === "number" || variant.declaration === undefined) return false;
  return world.program.originOf(variant.declaration) === "app" || isError(world, variant);
}

export function isExtended(body: Body, variant: Variant): boolean {
  return isExtensible(body.world, variant) && body.isSet(flagOf(body.world, variant, EXTENSION));
}

/** Only a key that is written out can replace a method, so that the other methods keep their direct calls. */
export function mayBeAdded(body: Body, variant: Variant, key: string, isMethod: boolean): boolean {
  const keys = isMethod ? [key] : [key, ANY_KEY];
  return isExtended(body, variant) && keys.some((one) => body.isSet(flagOf(body.world, variant, one)));
}

/** Returns the dictionary of an object's added properties, which is undefined until it gets one. */
export function extensionOf(body: Body, variant: Variant, object: Value): Value {
  if (!isExtended(body, variant)) return UNDEFINED_VALUE;
  return loadField(body, object, (variant as Shape).fields.get(EXTENSION) as Field);
}

/** The shape must be extensible, and the key must be a string. */
export function addProperty(body: Body, shape: Shape, object: Value, key: Value, value: Value): Value {
  const { world } = body;
  if (!body.isReachable) return UNDEFINED_VALUE;
  const field = shape.fields.get(EXTENSION) ?? addField(world, shape, EXTENSION, { isHidden: true });
  body.set(flagOf(world, shape, EXTENSION));
  body.set(flagOf(world, shape, key.text ?? ANY_KEY));
  storeField(body, object, field, body.library("withEntry", loadField(body, object, field), key, value));
  return UNDEFINED_VALUE;
}

function flagOf(world: World, variant: Variant, key: string): Slot {
  return world.memo(variant, `added ${key}`, () => new Slot());
}
