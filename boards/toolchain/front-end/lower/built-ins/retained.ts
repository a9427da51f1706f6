/** What the front end does for the memory that survives a power-down (firmware/sdk/retained.ts). */
import type { Body } from "../../infer/body.ts";
import { BOOLEAN, constantOf, NUMBER, STRING } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { codeAs, low32Of, type Value } from "../../infer/values.ts";
import { isExtended } from "../objects/extensions.ts";
import { throwForKind } from "../operations/exceptions.ts";

/** The kind of the app's own memory, as in firmware/sdk/retained.ts. */
const OWN = 0;
const ADVICE =
  "Give retained() a typed array, or an object literal with numbers and booleans. Keep a string in a setting or in Storage.";

/** Moves an object to where it survives. In an app that does not power down, it stays where it is. */
export function retainObject(body: Body, object: Value, kind: Value, name: Value): Value {
  const { world } = body;
  // The build runs setup(), so this exception fails it, with the app's own line.
  const refuse = (what: string): Value =>
    throwForKind(body, `${what} cannot survive a power-down. ${ADVICE}`, object);
  if (object.type.kinds !== 0) return refuse("This value");
  // The library's own objects hold only numbers, also where inference cannot prove it.
  for (const shape of constantOf(kind.type) === OWN ? world.shapes.in(object.type.shapes) : []) {
    const lost = lostPartOf(body, shape);
    if (lost !== undefined) return refuse(lost);
  }
  if (!body.isSet(world.powersDown)) return object;
  const alias = "retainObject$sdk";
  world.declarations.set(
    alias,
    `import { retainObject as ${alias} } from "tardigrade/firmware/sdk/retained";`,
  );
  const given = [codeAs(object, "reference"), `u32(${low32Of(kind)})`, codeAs(name, "reference")];
  return body.compute(object.type, `u32(${alias}(${given.join(", ")}))`);
}

/** Names what would point into the heap of a former start. */
function lostPartOf(body: Body, shape: Shape): string | undefined {
  if (shape.element !== undefined) return shape.viewOf && "A view of another array";
  if (shape.kind !== "literal") return "A list, a function or an instance of a class";
  if (isExtended(body, shape) || (shape.isDynamic && body.isSet(shape.isDynamic)))
    return "An object that gains or loses properties";
  for (const [key, { content }] of shape.fields) {
    const type = typeof content === "string" ? undefined : body.read(content);
    // All settings share one inferred type, so a number may look like a string too. The signature of retained() refuses a true mixture.
    if (type !== undefined && type.kinds & (NUMBER | BOOLEAN)) continue;
    if (type ? type.kinds & STRING || type.shapes !== 0n : content === "reference" || content === "box")
      return `The property "${key}" can hold a string or an object, which`;
  }
  return undefined;
}
