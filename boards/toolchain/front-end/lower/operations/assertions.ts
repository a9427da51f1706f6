/**
 * The checking build. It asserts at run time what inference has concluded: the kind, the range and the shape
 * of each expression's value, and that an index without a bounds check lies inside its array. A wrong
 * conclusion then stops the app at its line, even where it would not have changed a result.
 */
import type { Body } from "../../infer/body.ts";
import { I32_MAX, I32_MIN, ofRange, type Representation, WHOLE } from "../../infer/inferred.ts";
import type { Shape } from "../../infer/shapes.ts";
import { floatLiteral, simplified, type Value } from "../../infer/values.ts";

/** Unlike `codeAs`, these conversions do not rely on the type that is being checked. */
const BOXED: Readonly<Record<Representation, (code: string) => string>> = {
  i32: (code) => `$.boxInteger(${code})`,
  u32: (code) => `$.boxUnsigned(${code})`,
  i64: (code) => `$.boxNumber(f64(i64(${code})))`,
  f64: (code) => `$.boxNumber(${code})`,
  bool: (code) => `u64(${code} ? 32 : 24)`,
  reference: (code) => `u64(u32(${code}))`,
  tagged: (code) => code,
  box: (code) => code,
};

export function assertType(body: Body, value: Value): void {
  const { world } = body;
  if (!world.checksInference || !body.isReachable) return;
  const { type, representation, code } = value;
  if (value.text !== undefined || value.members || simplified({ ...value, code: "" }).code === code) return;
  // `bufferOf` in the library calls any typed array a Uint8Array.
  const bytes = (world.shapes.typedArrays.get("Uint8Array") as Shape).bit;
  const mayBeBuffer = world.program.originOf(body.node) !== "app" && type.shapes & bytes;
  const ids = world.shapes.in(type.shapes | (mayBeBuffer ? world.shapes.typedBits : 0n)).map(({ id }) => id);
  const kind = `$.assertKind(box, site, ${type.kinds}, ${floatLiteral(type.low)}, ${floatLiteral(type.high)})`;
  const tests = [0, ...ids].map((id) => `id == ${id}`).join(" || ");
  // A Pico compares doubles slowly, and the virtual board has its watchdog too.
  const { kinds, low, high } = ofRange(
    Math.max(type.low, I32_MIN),
    Math.min(type.high, I32_MAX),
    type.kinds & WHOLE,
  );
  const quick =
    kinds === 0 ? "" : `if ($.isInteger(box) && i32(box) >= ${low} && i32(box) <= ${high}) return; `;
  const text = `(box: u64, site: u32): void { ${quick}const id = ${kind}; $.assertShape(${tests}, site); }`;
  const name = world.memo("assertion", text, () => world.uniqueName("assert"));
  world.declarations.set(name, `function ${name}${text}`);
  body.emit(`${name}(${BOXED[representation](code)}, ${body.site});`);
}

/** `at` and `length` are the code of integers. */
export function assertInside(body: Body, at: string, length: string): void {
  if (body.world.checksInference) body.emit(`$.assertInside(u32(${at}), u32(${length}), ${body.site});`);
}

/** `test` is the code of a test that inference has found to be false. */
export function assertFalse(body: Body, test: string): void {
  body.emit(`$.assertFalse(${test}, ${body.site});`);
}
