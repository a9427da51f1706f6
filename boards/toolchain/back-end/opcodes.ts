/** Names of WebAssembly's numeric and memory instructions (core specification, section 5.4). */

const INTEGER_TESTS = "eqz eq ne lt_s lt_u gt_s gt_u le_s le_u ge_s ge_u";
const FLOAT_TESTS = "eq ne lt gt le ge";
const INTEGER = "clz ctz popcnt add sub mul div_s div_u rem_s rem_u and or xor shl shr_s shr_u rotl rotr";
const FLOAT = "abs neg ceil floor trunc nearest sqrt add sub mul div min max copysign";
const TRUNCATIONS = "trunc_f32_s trunc_f32_u trunc_f64_s trunc_f64_u";
const CONVERSIONS = "convert_i32_s convert_i32_u convert_i64_s convert_i64_u";
const UNARY = /^(eqz|clz|ctz|popcnt|abs|neg|ceil|floor|trunc|nearest|sqrt|extend)|_[if]\d\d/;

export type ValueType = "i32" | "i64" | "f32" | "f64";
export interface Numeric {
  readonly type: ValueType;
  readonly name: string;
  readonly operands: number;
}
export interface Access {
  readonly type: ValueType;
  readonly bytes: number;
  readonly isSigned: boolean;
}

export const wordsOf = (type: ValueType): number => (type.endsWith("64") ? 2 : 1);

const numeric = (type: ValueType, names: string): Numeric[] =>
  names.split(" ").map((name) => ({ type, name, operands: UNARY.test(name) ? 1 : 2 }));

export const FIRST_NUMERIC = 0x45;
export const NUMERIC: readonly Numeric[] = [
  numeric("i32", INTEGER_TESTS),
  numeric("i64", INTEGER_TESTS),
  numeric("f32", FLOAT_TESTS),
  numeric("f64", FLOAT_TESTS),
  numeric("i32", INTEGER),
  numeric("i64", INTEGER),
  numeric("f32", FLOAT),
  numeric("f64", FLOAT),
  numeric("i32", `wrap_i64 ${TRUNCATIONS}`),
  numeric("i64", `extend_i32_s extend_i32_u ${TRUNCATIONS}`),
  numeric("f32", `${CONVERSIONS} demote_f64`),
  numeric("f64", `${CONVERSIONS} promote_f32`),
  numeric("i32", "reinterpret_f32"),
  numeric("i64", "reinterpret_f64"),
  numeric("f32", "reinterpret_i32"),
  numeric("f64", "reinterpret_i64"),
  numeric("i32", "extend8_s extend16_s"),
  numeric("i64", "extend8_s extend16_s extend32_s"),
].flat();

const access = (type: ValueType, bytes: number): Access => ({ type, bytes, isSigned: false });
const WHOLE = [access("i32", 4), access("i64", 8), access("f32", 4), access("f64", 8)];
const NARROW = [access("i32", 1), access("i32", 2), access("i64", 1), access("i64", 2), access("i64", 4)];

export const FIRST_LOAD = 0x28;
export const LOADS = [...WHOLE, ...NARROW.flatMap((one) => [{ ...one, isSigned: true }, one])];
export const FIRST_STORE = 0x36;
export const STORES = [...WHOLE, ...NARROW];
