/**
 * Goes through the keys of a declaration, such as the arguments of a command, when the app is built. The keys of an
 * object literal are known then, so the app needs no list of keys, no lookup by name and no dictionary for the values.
 * Any other object takes the library's loop.
 */
import type { Body } from "../../infer/body.ts";
import { stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { callValue } from "../calls/calls.ts";
import { isExtended } from "../objects/extensions.ts";
import { buildObject, ownKeysOf, type Part } from "../objects/literals.ts";
import { readMember } from "../objects/members.ts";
import { dispatch } from "../operations/dispatch.ts";

export function forEachField(body: Body, object: Value, visit: Value, context: Value): Value {
  return byField(body, [object, visit, context], "forEachEntry", () => UNDEFINED_VALUE);
}

/** The results get a shape of their own, so that their types do not mix with those of the declaration. */
export function mapFields(body: Body, object: Value, convert: Value, context: Value): Value {
  return byField(body, [object, convert, context], "mapEntries", (parts) =>
    buildObject(body, body.node, parts, "mapped"),
  );
}

function byField(
  body: Body,
  [object, callee, context]: readonly [Value, Value, Value],
  loopName: string,
  finish: (results: readonly Part[]) => Value,
): Value {
  return dispatch(body, object, (variant) => {
    if (typeof variant === "number" || variant.kind !== "literal" || isExtended(body, variant))
      return { key: loopName, run: (one) => body.library(loopName, one, callee, context) };
    const partAt = (one: Value, name: string): Part => {
      const key = stringValue(name);
      return { key, value: callValue(body, callee, { given: [key, readMember(body, one, name), context] }) };
    };
    return { key: variant, run: (one) => finish(ownKeysOf(variant).map((name) => partAt(one, name))) };
  });
}
