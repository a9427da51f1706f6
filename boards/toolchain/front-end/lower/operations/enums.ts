/** Enums. A member is a constant (names.ts), so only a lookup by a computed key needs code. */
import ts from "typescript";
import { keyOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { isOnly, NUMBER } from "../../infer/inferred.ts";
import { numberValue, stringValue, UNDEFINED_VALUE, type Value } from "../../infer/values.ts";
import { strictEquality } from "./comparisons.ts";
import { toText } from "./conversions.ts";

/** Returns the properties that an enum has as an object. */
export function enumEntriesOf(
  body: Body,
  declaration: ts.EnumDeclaration,
): ReadonlyMap<string, string | number> {
  const entries = new Map<string, string | number>();
  const { checker } = body.world.program;
  // Several declarations of one name are one enum.
  const parts = checker.getSymbolAtLocation(declaration.name)?.declarations ?? [declaration];
  for (const member of parts.filter(ts.isEnumDeclaration).flatMap(({ members }) => members)) {
    const value = checker.getConstantValue(member) as string | number;
    entries.set(keyOf(member.name) as string, value);
    if (typeof value === "number") entries.set(`${value}`, keyOf(member.name) as string);
  }
  return entries;
}

/** Lowers `Mode[key]`, which gives a member's value for its name, and the name for a number. */
export function enumLookup(body: Body, declaration: ts.EnumDeclaration, key: Value): Value {
  const entries = enumEntriesOf(body, declaration);
  const isNumber = isOnly(key.type, NUMBER);
  const given = isNumber ? key : body.hold(toText(body, key));
  const lookUp = [...entries].reduceRight(
    (otherwise: () => Value, [name, value]) =>
      () =>
        body.select(
          strictEquality(body, given, isNumber ? numberValue(Number(name)) : stringValue(name)),
          () => (typeof value === "string" ? stringValue(value) : numberValue(value)),
          otherwise,
        ),
    () => UNDEFINED_VALUE,
  );
  return lookUp();
}
