/** Creating objects, and reading and writing their fields. */
import type { Body } from "../../infer/body.ts";
import { noteText } from "../../infer/field-texts.ts";
import { ofShapes, type Representation, representationOf } from "../../infer/inferred.ts";
import { noteTaken } from "../../infer/risks.ts";
import type { Field, Shape } from "../../infer/shapes.ts";
import { Slot } from "../../infer/slot.ts";
import { codeAs, MACHINE_TYPES, typedValue, type Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { readCopy, writeCopy } from "./counter-copies.ts";
import { noteRead } from "./growing-text.ts";

export function addField(world: World, shape: Shape, key: string, described: Partial<Field> = {}): Field {
  const field = { offset: world.uniqueName("offset"), content: new Slot(), ...described };
  shape.fields.set(key, field);
  return field;
}

/** Returns the name of the constant that holds the size of a shape's objects. */
export function sizeNameOf(shape: Shape): string {
  return `$size${shape.id}`;
}

export function allocateObject(body: Body, shape: Shape): Value {
  return body.allocate(ofShapes(shape.bit), `$.allocate(${sizeNameOf(shape)}, ${shape.id})`);
}

/** Returns the one object of a shape that has no fields. It lies in static data. */
export function staticObject(world: World, shape: Shape): Value {
  const name = `$object${shape.id}`;
  world.declarations.set(name, `@lazy const ${name}: u32 = u32(memory.data<u32>([${shape.id}, 0])) + 8;`);
  return typedValue(ofShapes(shape.bit), name);
}

export function isStaticShape(world: World, shape: Shape): boolean {
  return world.declarations.has(`$object${shape.id}`);
}

export function loadCode(representation: Representation, object: string, { offset }: Field): string {
  return representation === "bool"
    ? `(load<i32>(${object}, ${offset}) != 0)`
    : `load<${MACHINE_TYPES[representation]}>(${object}, ${offset})`;
}

export function storeCode(
  representation: Representation,
  object: string,
  field: Field,
  code: string,
): string {
  const type = representation === "bool" ? "i32" : MACHINE_TYPES[representation];
  return `store<${type}>(${object}, ${type}(${code}), ${field.offset});`;
}

/** The field must hold a value of the program. */
export function loadField(body: Body, object: Value, field: Field): Value {
  const value = readCopy(body, field.content as Slot, object) ?? peekField(body, object, field);
  noteRead(body, field.content as Slot);
  noteTaken(body, object, value.type);
  return field.notesTexts ? { ...value, textSlots: [field.content as Slot] } : value;
}

/** Works like `loadField`, but lets a string go on growing in place (growing-text.ts). */
export function peekField(body: Body, object: Value, field: Field): Value {
  const type = body.read(field.content as Slot);
  return body.load(type, loadCode(representationOf(type), codeAs(object, "reference"), field));
}

export function storeField(body: Body, object: Value, field: Field, given: Value): void {
  const slot = field.content as Slot;
  const value = writeCopy(body, slot, given, object);
  const code = body.codeFor(slot, value);
  if (field.notesTexts) noteText(body, slot, value);
  body.emit(storeCode(representationOf(slot.type), codeAs(object, "reference"), field, code));
}
