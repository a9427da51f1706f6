/** `object[key]`, where the key is computed when the app runs. */
import type { Body } from "./body.ts";
import { strictEquality } from "./comparisons.ts";
import { toText } from "./conversions.ts";
import { dispatch, type Plan, type Variant } from "./dispatch.ts";
import { readElement, writeElement } from "./elements.ts";
import { stop } from "./exceptions.ts";
import { constantOf, NULL, UNDEFINED } from "./inferred.ts";
import { hasFixedKeys } from "./literals.ts";
import {
  dictionaryShape,
  nullishPlan,
  readMember,
  refuseNewKey,
  sequenceOf,
  writeMember,
} from "./members.ts";
import { lineageOf, type Shape } from "./shapes.ts";
import { isFunctionNode, isStatic, keyOf } from "./syntax.ts";
import { stringValue, UNDEFINED_VALUE, type Value } from "./values.ts";
import type { World } from "./world.ts";

/** Lowers `object[key]`. */
export function readIndexed(body: Body, object: Value, key: Value): Value {
  if (key.text !== undefined && !/^\d+$/.test(key.text)) return readMember(body, object, key.text);
  return dispatch(body, object, (variant): Plan => {
    const sequence = sequenceOf(body.world, variant);
    if (sequence !== undefined) return { key: sequence, run: (one) => readElement(body, sequence, one, key) };
    if (variant === UNDEFINED || variant === NULL)
      return nullishPlan(body, `${constantOf(key.type) ?? "an element"}`, "read");
    if (variant === dictionaryShape(body.world))
      return { key: variant, run: (one) => body.library("readEntry", one, toText(body, key)) };
    return {
      key: variant,
      run: (one) =>
        byName(
          body,
          variant,
          key,
          (name) => readMember(body, one, name),
          () => UNDEFINED_VALUE,
        ),
    };
  });
}

export function writeIndexed(body: Body, object: Value, key: Value, value: Value): void {
  if (key.text !== undefined && !/^\d+$/.test(key.text)) {
    writeMember(body, object, key.text, value);
    return;
  }
  dispatch(body, object, (variant): Plan => {
    const sequence = sequenceOf(body.world, variant);
    if (typeof sequence === "object")
      return { key: sequence, run: (one) => writeElement(body, sequence, one, key, value) };
    if (variant === UNDEFINED || variant === NULL)
      return nullishPlan(body, `${constantOf(key.type) ?? "an element"}`, "set");
    if (variant === dictionaryShape(body.world))
      return { key: variant, run: (one) => body.library("writeEntry", one, toText(body, key), value) };
    const write = (one: Value, name: string): Value => {
      writeMember(body, one, name, value);
      return UNDEFINED_VALUE;
    };
    return {
      key: variant,
      run: (one) =>
        byName(
          body,
          variant,
          key,
          (name) => write(one, name),
          () => refuseNewKey(body, variant),
        ),
    };
  });
}

/** Compares a key with the name of each member that a variant has. */
export function byName(
  body: Body,
  variant: Variant,
  key: Value,
  found: (name: string) => Value,
  missing: () => Value,
): Value {
  const isOpaque =
    typeof variant === "number" ||
    !(hasFixedKeys(body, variant) || lineageOf(variant).at(-1)?.name === "Error");
  if (isOpaque) return stop(body, "A computed key is not supported for this kind of value");
  const text = body.hold(toText(body, key));
  const names = namesOf(body.world, variant);
  const from = (index: number): Value => {
    const name = names[index];
    if (name === undefined) return missing();
    return body.select(
      strictEquality(body, text, stringValue(name)),
      () => found(name),
      () => from(index + 1),
    );
  };
  return from(0);
}

function namesOf(world: World, shape: Shape): readonly string[] {
  if (shape.kind === "closure") return [];
  const methods = lineageOf(shape)
    .flatMap(({ declaration }) =>
      declaration && world.program.originOf(declaration) === "app" ? declaration.members : [],
    )
    .flatMap((member) =>
      member.name && isFunctionNode(member) && !isStatic(member) ? [keyOf(member.name) as string] : [],
    );
  // The fields of the library's classes are its own business, except those of an error.
  const isError = lineageOf(shape).at(-1)?.name === "Error";
  const fields = [...shape.fields].flatMap(([name, { isHidden }]) => (isHidden && !isError ? [] : name));
  return [...new Set([...fields, ...methods])].filter((name) => !name.startsWith("\0"));
}
