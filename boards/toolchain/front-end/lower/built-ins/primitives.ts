/**
 * The functions that firmware/typescript/library/primitives.d.ts declares. Some are compiled in place. The
 * others are functions of the runtime with the same name.
 */

import ts from "typescript";
import { nameOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { LENGTH_MAX, ofRange, ofShapes, representationOf, UNDEFINED } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import type { Slot } from "../../infer/slot.ts";
import type { Unit } from "../../infer/unit.ts";
import {
  booleanValue,
  codeAs,
  low32Of,
  MACHINE_TYPES,
  NO_VALUE,
  numberValue,
  stringValue,
  typedValue,
  UNDEFINED_VALUE,
  type Value,
} from "../../infer/values.ts";
import { callValue, emitCall, parameterSlots } from "../calls/calls.ts";
import { bindCallback } from "../calls/sdk-callbacks.ts";
import { fromSdk, sdkTypeName, toSdk } from "../calls/sdk-values.ts";
import { requireSetup } from "../calls/setup-calls.ts";
import { classShape, errorKeysOf, libraryClass } from "../objects/classes.ts";
import { ERROR_KEYS, isEarlyKey, showLateKeys } from "../objects/construction.ts";
import { isError } from "../objects/extensions.ts";
import { readIndexed } from "../objects/indexing.ts";
import { hasFixedKeys, ownKeysOf } from "../objects/literals.ts";
import { SYMBOL_PRIMITIVES } from "../objects/symbols.ts";
import { builtInOf } from "../operations/built-ins.ts";
import { conditionValue } from "../operations/comparisons.ts";
import { ANY_STRING, saturated, toNumber, toText } from "../operations/conversions.ts";
import { dispatch, isOf } from "../operations/dispatch.ts";
import { arrayOf, hasElement, newArray, newTypedArray } from "../operations/elements.ts";
import {
  propagate,
  throwError,
  throwForKind,
  thrownValue,
  throwUnsupported,
} from "../operations/exceptions.ts";
import { ARRAY_PRIMITIVES } from "./array-primitives.ts";
import { forEachField, mapFields } from "./declared-fields.ts";
import { OBJECT_PRIMITIVES } from "./object-primitives.ts";
import { retainObject } from "./retained.ts";

/** firmware/typescript-runtime/numbers.ts has the same limit. */
const WHOLE_MAX = 0x100_0000;

type Primitive = (body: Body, one: Value, other: Value, third: Value, fourth: Value) => Value;

const IN_PLACE: Readonly<Record<string, Primitive>> = {
  whole: (body, value) => saturated(body, value, [-WHOLE_MAX, WHOLE_MAX]),
  isArray: (body, value) => conditionValue(body, isOf(body, value, 0, body.world.shapes.array.bit)),
  isTypedArray: (body, value) => conditionValue(body, isOf(body, value, 0, body.world.shapes.typedBits)),
  mayReturnPromise: (body, callback) => {
    const { world } = body;
    const promise = classShape(world, libraryClass(world, "Promise")).bit;
    const shapes = world.shapes.where(callback.type.shapes, (shape) => {
      const unit = world.functionOf.get(shape);
      return unit === undefined || (body.read(unit.result).shapes & promise) !== 0n;
    });
    return conditionValue(body, isOf(body, callback, 0, shapes));
  },
  hasStorage: (body) => booleanValue(body.world.program.hasStorage),
  canSleep: (body) => booleanValue(body.world.program.canSleep),
  hasElement,
  createLike: (body, model, length) =>
    byShape(body, model, (shape) =>
      shape.element
        ? newTypedArray(body, shape.viewOf ?? shape, toNumber(body, length))
        : newArray(body, low32Of(length)),
    ),
  createView: (body, array, from, count) =>
    byShape(body, array, (shape, one) => {
      const view = shape.viewOf ? shape : (body.world.shapes.views.get(shape) as Shape);
      const offset = `${byteOffsetOf(shape, one).code} + (${low32Of(from)} << ${shape.element?.shift})`;
      return body.allocate(
        ofShapes(view.bit),
        `$.newView(${codeAs(bufferOf(shape, one), "reference")}, ${offset}, ${low32Of(count)}, ${view.id})`,
      );
    }),
  bufferOf: (body, array) =>
    byShape(body, array, (shape, one) =>
      typedValue(
        ofShapes((body.world.shapes.typedArrays.get("Uint8Array") as Shape).bit),
        codeAs(bufferOf(shape, one), "reference"),
      ),
    ),
  byteOffsetOf: (body, array) => byShape(body, array, byteOffsetOf),
  bytesPerElement: (body, array) =>
    byShape(body, array, ({ element }) => numberValue(2 ** (element?.shift ?? 3))),
  fixedKeys: (body, object) =>
    dispatch(body, object, (variant) => {
      // Late fields are listed with the added properties.
      const late = showLateKeys(body, variant);
      const keys =
        typeof variant === "number" ? [] : fixedKeysOf(body, variant)?.filter((key) => !late.has(key));
      const refuse = (one: Value): Value =>
        throwForKind(body, "The properties of an object of the SDK cannot be listed", one);
      return { key: JSON.stringify(keys), run: keys ? () => arrayOf(body, keys.map(stringValue)) : refuse };
    }),
  hasErrorFields: (body, error) =>
    dispatch(body, error, (variant) => {
      const has = fixedKeysOf(body, variant as Shape)?.some((key) => key !== "name") ?? false;
      return { key: has, run: () => booleanValue(has) };
    }),
  listedValue: (body, object, key) =>
    readIndexed(body, object, key, (shape) => [
      ...new Set([...(fixedKeysOf(body, shape) ?? []), ...(isError(body.world, shape) ? ERROR_KEYS : [])]),
    ]),
  ...OBJECT_PRIMITIVES,
  createViewOfBytes: (body, model, bytes, offset, count) =>
    byShape(body, model, (shape) => {
      const view = shape.viewOf ? shape : (body.world.shapes.views.get(shape) as Shape);
      return body.allocate(
        ofShapes(view.bit),
        `$.newView(${codeAs(bytes, "reference")}, ${low32Of(offset)}, ${low32Of(count)}, ${view.id})`,
      );
    }),
  callOn: (body, callee, receiver, key, value) => callValue(body, callee, { receiver, given: [key, value] }),
  weakEntryOf: (body, owner, key) => {
    const { world } = body;
    world.declarations.set("HAS_WEAK_ENTRIES", "@global @lazy @inline const HAS_WEAK_ENTRIES: bool = true;");
    const entry = classShape(world, world.program.libraryExport("WeakEntry") as ts.ClassDeclaration);
    const found = `$.findWeakEntry(${codeAs(owner, "reference")}, ${codeAs(key, "reference")})`;
    return body.compute({ ...ofShapes(entry.bit), kinds: UNDEFINED }, found);
  },
  forEachField,
  mapFields,
  thrownValue,
  rethrow: (body) => {
    body.emit("$.isThrown = true;");
    propagate(body);
    return NO_VALUE;
  },
  unsupported: (body, message) => throwUnsupported(body, message.text as string),
  unsupportedKind: (body, value, message) => throwForKind(body, message.text as string, value),
  resume: (body, frame) =>
    byShape(body, frame, (shape, one) => resume(body, body.world.functionOf.get(shape) as Unit, one)),
  stop: (body, message) => {
    body.emit(`$.fail(${codeAs(toText(body, message), "reference")});`);
    return body.end("unreachable();");
  },
  useJobs: (body) => flag(body, body.world.hasJobs),
  useContexts: (body) => flag(body, body.world.hasContexts),
  hasContexts: (body) => booleanValue(body.isSet(body.world.hasContexts)),
  useSettings: (body) => flag(body, body.world.hasSettings),
  hasSettings: (body) => booleanValue(body.isSet(body.world.hasSettings)),
  usePowerDown: (body) => flag(body, body.world.powersDown),
  powersDown: (body) => booleanValue(body.isSet(body.world.powersDown)),
  useDutyCycle: (body) => flag(body, body.world.hasDutyCycle),
  hasDutyCycle: (body) => booleanValue(body.isSet(body.world.hasDutyCycle)),
  retainObject,
  useJson: (body) => flag(body, body.world.parsesJson),
};

export function callPrimitive(
  body: Body,
  declaration: ts.FunctionDeclaration,
  values: readonly Value[],
): Value {
  const name = nameOf(declaration) as string;
  const [one = UNDEFINED_VALUE, other = UNDEFINED_VALUE, third = UNDEFINED_VALUE] = values;
  const ofArrays = ARRAY_PRIMITIVES[name];
  if (ofArrays !== undefined) return ofArrays(body, ...values);
  const inPlace = IN_PLACE[name] ?? SYMBOL_PRIMITIVES[name];
  if (inPlace !== undefined) return inPlace(body, one, other, third, values[3] ?? UNDEFINED_VALUE);
  if (declaration.getFullText().includes("@setup")) requireSetup(body);
  const codes = declaration.parameters.map(({ type }, index) => {
    const value = values[index] as Value;
    if (type && ts.isFunctionTypeNode(type)) return bindCallback(body, value, type, "0").code;
    const typeName = sdkTypeName(type);
    // The library passes only numbers that fit, so they need no check.
    if (typeName === "i32" || typeName === "u32")
      return `${typeName}(i32(${low32Of(toNumber(body, value))}))`;
    return typeName === "f64" || typeName === "boolean"
      ? toSdk(body, value, type as ts.TypeNode)
      : codeAs(value, "reference");
  });
  if (name === "restoreSite") body.forgetSite();
  if (declaration.getFullText().includes("@allocates")) body.noteAllocation();
  if (declaration.getFullText().includes("@collects")) body.noteCall("allocator");
  const call = `${runtimeName(body, declaration)}(${codes.join(", ")})`;
  const result = sdkTypeName(declaration.type);
  if (result === "Natural") return body.compute(ofRange(0, Infinity), call);
  if (result === "Position") return body.compute(ofRange(-1, LENGTH_MAX), call);
  if (result === "string") return body.compute(ANY_STRING, call);
  if (result === "bigint") return body.compute(ofShapes(body.world.shapes.bigint.bit), call);
  return fromSdk(body, call, declaration.type);
}

function runtimeName({ world }: Body, declaration: ts.FunctionDeclaration): string {
  const name = nameOf(declaration);
  const file = /@sdk (\S+)/.exec(declaration.getFullText())?.[1];
  if (file === undefined) return `$.${name}`;
  const alias = `${name}$sdk`;
  world.declarations.set(alias, `import { ${name} as ${alias} } from "tardigrade/firmware/sdk/${file}";`);
  return alias;
}

/** The library's objects other than errors have no enumerable properties. */
function fixedKeysOf(body: Body, shape: Shape): readonly string[] | undefined {
  if (hasFixedKeys(body, shape) || builtInOf(shape))
    return builtInOf(shape)?.listed ?? (shape.kind === "closure" ? [] : ownKeysOf(shape));
  if (isError(body.world, shape))
    return errorKeysOf(body.world, shape).filter(
      (key) => !ERROR_KEYS.includes(key) || isEarlyKey(body.world, shape, key),
    );
  return shape.kind === "sdk" ? undefined : [];
}

function bufferOf({ viewOf }: Shape, array: Value): Value {
  return viewOf ? typedValue(ofShapes(viewOf.bit), `$.viewBuffer(${codeAs(array, "reference")})`) : array;
}

function byteOffsetOf({ viewOf }: Shape, array: Value): Value {
  return viewOf
    ? typedValue(ofRange(0, LENGTH_MAX), `i32($.viewOffset(${codeAs(array, "reference")}))`)
    : numberValue(0);
}

function byShape(body: Body, object: Value, run: (shape: Shape, value: Value) => Value): Value {
  return dispatch(body, object, (variant) =>
    typeof variant === "number"
      ? { key: "primitive", run: () => throwError(body, "TypeError", "an object is needed here") }
      : { key: variant, run: (value) => run(variant, value) },
  );
}

/** Continues an async function. It takes its parameters from its frame, and ignores those that are passed. */
function resume(body: Body, unit: Unit, frame: Value): Value {
  const unused = parameterSlots(body.world, unit).map(
    (slot) => `${MACHINE_TYPES[representationOf(body.read(slot))]}(0)`,
  );
  emitCall(body, unit, [
    ...(unit.captured.size > 0 ? ["u32(0)"] : []),
    ...unused,
    codeAs(frame, "reference"),
  ]);
  return UNDEFINED_VALUE;
}

function flag(body: Body, slot: Slot): Value {
  body.set(slot);
  return UNDEFINED_VALUE;
}
