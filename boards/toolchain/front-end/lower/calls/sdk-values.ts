/**
 * Converts values between the app and the SDK, by the types in the SDK's declarations (sdk.generated.d.ts).
 */
import ts from "typescript";
import { nameOf } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { asUnknown } from "../../infer/economy.ts";
import {
  BOOLEAN,
  FRACTION,
  NULLISH,
  ofKinds,
  ofRange,
  ofShapes,
  STRING,
  WHOLE,
} from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import {
  codeAs,
  floatOf,
  low32Of,
  numberValue,
  typedValue,
  UNDEFINED_VALUE,
  type Value,
} from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import { conditionValue, relation } from "../operations/comparisons.ts";
import {
  ANY_NUMBER,
  ANY_STRING,
  INTEGER_RANGES,
  saturated,
  toNumber,
  toText,
  truthOf,
} from "../operations/conversions.ts";
import { split } from "../operations/dispatch.ts";
import { longCode } from "../operations/elements.ts";
import { propagateIfThrown, throwError } from "../operations/exceptions.ts";

/** The longest string that can be passed where the SDK takes a Text. The runtime's bridge.ts names it too. */
const SCRATCH_TEXT_BYTES = 256;
/** The doubles from these classes and functions are often whole, unlike those from a sensor. */
const SETTINGS = new Set(["Args", "ShadowNumber", "StateNumber", "Stored", "onHostCall", "readDecimal"]);

/** The system refuses a `maxOnMs` that is too long, as it does the period of `every()`. `tookUs` is a measurement. */
const UNCHECKED_DURATIONS = new Set(["maxOnMs", "tookUs"]);

/** Imports a declaration of the SDK into the generated code, and returns its name there. */
export function sdkName(world: World, declaration: ts.Node): string {
  const name = ts.getNameOfDeclaration(declaration as ts.Declaration)?.getText();
  const module = ts.findAncestor(declaration, ts.isModuleDeclaration)?.name.getText();
  world.declarations.set(`${name}$sdk`, `import { ${name} as ${name}$sdk } from ${module};`);
  return `${name}$sdk`;
}

export function sdkShape(world: World, declaration: ts.ClassLikeDeclaration): Shape {
  return world.memo(declaration, "shape", () => {
    const id = `idof<${sdkName(world, declaration)}>()`;
    return world.shapes.add({ name: declaration.name?.text ?? "", kind: "sdk", id, declaration });
  });
}

/** Returns the name of a type without what only widens it for the app: `| bigint`, `| string`, `| null`. */
export function sdkTypeName(type: ts.TypeNode | undefined): string {
  if (type === undefined) return "void";
  return ts.isUnionTypeNode(type) ? sdkTypeName(type.types[0]) : type.getText();
}

/** Returns the type as AssemblyScript writes it. It must be a number or a boolean, or void. */
export function machineTypeOf(type: ts.TypeNode | undefined): string {
  const name = sdkTypeName(type);
  return name === "boolean" ? "bool" : name === "bigint" ? "u64" : name;
}

/** Returns the AssemblyScript expression for an argument. */
export function toSdk(body: Body, value: Value, type: ts.TypeNode): string {
  const name = sdkTypeName(type);
  const range = INTEGER_RANGES[name];
  if (range !== undefined) {
    const number = isDuration(type) ? checkedDuration(body, value, range[1]) : value;
    return `${name}(i32(${low32Of(saturated(body, number, range))}))`;
  }
  if (name === "u64" || name === "i64" || name === "bigint")
    return `${machineTypeOf(type)}(${longCode(body, value)})`;
  if (name === "f32" || name === "f64") return `${name}(f64(${floatOf(toNumber(body, value))}))`;
  if (name === "boolean") return codeAs(conditionValue(body, truthOf(body, value)), "bool");
  if (name === "string") return `changetype<string>(${codeAs(toText(body, value), "reference")})`;
  const { world } = body;
  const typed = world.shapes.typedArrays.get(name);
  const declaration = typed === undefined ? classOfType(world, type) : undefined;
  const shape = typed ?? sdkShape(world, declaration as ts.ClassLikeDeclaration);
  const machineType = declaration ? sdkName(world, declaration) : `StaticArray<${typed?.element?.name}>`;
  const accepts = (member: string): boolean => type.getText().endsWith(`| ${member}`);
  const raw = (code: string): Value => body.compute(ofShapes(shape.bit), code);
  const wrong = (): Value => throwError(body, "TypeError", `the SDK needs a ${name} here`);
  const other = (given: Value): Value => {
    if (accepts("null")) return split(body, given, { kinds: NULLISH }, () => raw("u32(0)"), wrong);
    return accepts("string")
      ? split(body, given, { kinds: STRING }, (text) => raw(textCode(body, type, text, machineType)), wrong)
      : wrong();
  };
  const object = split(body, value, { kinds: 0, shapes: shape.bit }, (given) => given, other);
  return `changetype<${machineType}>(${codeAs(object, "reference")})`;
}

/** Evaluates an AssemblyScript expression of this type. */
export function fromSdk(body: Body, code: string, type: ts.TypeNode | undefined): Value {
  const name = sdkTypeName(type);
  const { world } = body;
  const range = INTEGER_RANGES[name];
  if (range !== undefined) return body.compute(ofRange(...range), `i32(${code})`);
  switch (name) {
    case "void":
      body.emit(`${code};`);
      return UNDEFINED_VALUE;
    case "boolean":
      return body.compute(ofKinds(BOOLEAN), code);
    case "f32":
    case "f64":
      return body.compute(
        isSetting(type) ? asUnknown(body, ANY_NUMBER) : ANY_NUMBER,
        `$.withPlainNaN(${code})`,
        "f64",
      );
    case "u64":
      // Most of these are times, which outgrow 32 bits. As possible fractions, they are kept as doubles.
      return body.compute(ofRange(0, Infinity, WHOLE | FRACTION), `$.fromUnsignedLong(${code})`);
    case "i64":
      return body.compute(ofRange(-(2 ** 63), 2 ** 63, WHOLE | FRACTION), `f64(${code})`);
    case "bigint":
      return body.allocate(ofShapes(world.shapes.bigint.bit), `$.newBigint(${body.temporary("i64", code)})`);
    case "string":
      return body.compute(ANY_STRING, `changetype<u32>(${code})`);
  }
  const typed = world.shapes.typedArrays.get(name);
  if (typed !== undefined)
    return body.compute(ofShapes(typed.bit), `$.adoptArray(changetype<u32>(${code}), ${typed.id})`);
  const shape = sdkShape(world, classOfType(world, type as ts.TypeNode));
  return typedValue(ofShapes(shape.bit), body.temporary("reference", `changetype<u32>(${code})`));
}

function isDuration({ parent }: ts.TypeNode): boolean {
  if (!ts.isParameter(parent) || nameOf(parent.parent) === "every") return false;
  const name = parent.name.getText();
  return /^(ms|us|seconds)$|(Ms|Us)$/.test(name) && !UNCHECKED_DURATIONS.has(name);
}

/** A duration that was limited to its parameter's range would end early. */
function checkedDuration(body: Body, given: Value, max: number): Value {
  const value = body.hold(toNumber(body, given));
  body.branch(relation(body, ">", value, numberValue(max)), () =>
    throwError(body, "RangeError", "The duration is too long"),
  );
  return value;
}

function isSetting(type: ts.Node | undefined): boolean {
  const owner = ts.findAncestor(
    type,
    (above) => ts.isClassDeclaration(above) || ts.isFunctionDeclaration(above),
  );
  return owner !== undefined && SETTINGS.has(nameOf(owner) ?? "");
}

/** Each string argument of one call needs a buffer of its own. */
function textCode(body: Body, type: ts.TypeNode, text: Value, textClass: string): string {
  const parameters = ts.isParameter(type.parent) ? [...type.parent.parent.parameters] : [];
  const earlier = parameters.filter((one) => one.end <= type.pos && one.type?.getText() === type.getText());
  const scratch = `$text${earlier.length || ""}`;
  body.world.declarations.set(scratch, `const ${scratch} = new ${textClass}(${SCRATCH_TEXT_BYTES});`);
  body.markSite();
  body.emit(`$.textOfString(${scratch}, ${codeAs(text, "reference")});`);
  propagateIfThrown(body);
  return `changetype<u32>(${scratch})`;
}

function classOfType(world: World, type: ts.TypeNode): ts.ClassLikeDeclaration {
  if (ts.isUnionTypeNode(type)) return classOfType(world, type.types[0] as ts.TypeNode);
  return world.program.declarationOf((type as ts.TypeReferenceNode).typeName) as ts.ClassLikeDeclaration;
}
