/** The filters and functions that Home Assistant adds to Jinja or changes, as far as devices use them. */

type Call = (...args: unknown[]) => unknown;

/** Splits off the arguments that were given by name. They come last, as an object. */
function withNamed(args: readonly unknown[], names: readonly string[]): unknown[] {
  const last = args.at(-1);
  const named = args.length > 1 && isRecord(last) ? last : undefined;
  const placed = named === undefined ? args : args.slice(0, -1);
  return names.map((name, at) => (at < placed.length ? placed[at] : named?.[name]));
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function numberIn(value: unknown): number | undefined {
  if (typeof value === "number" || typeof value === "boolean" || typeof value === "bigint")
    return Number(value);
  const isDecimal =
    typeof value === "string" && /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?\s*$/i.test(value);
  return isDecimal ? Number(value) : undefined;
}

/** Home Assistant fails where a value is no number and the template names no default. */
function orDefault(
  result: unknown,
  { value, usual }: { readonly value: unknown; readonly usual: unknown },
): unknown {
  if (result === undefined && usual === undefined)
    throw new Error(`"${String(value ?? "").slice(0, 40)}" is no number`);
  return result ?? usual;
}

const float: Call = (...args) => {
  const [value, usual] = withNamed(args, ["value", "default"]);
  return orDefault(numberIn(value), { value, usual });
};

const int: Call = (...args) => {
  const [value, usual, base = 10] = withNamed(args, ["value", "default", "base"]);
  const number =
    base === 10 || typeof value !== "string" ? numberIn(value) : Number.parseInt(value, Number(base));
  return orDefault(number === undefined || Number.isNaN(number) ? undefined : Math.trunc(number), {
    value,
    usual,
  });
};

const round: Call = (...args) => {
  const [value, precision = 0, method = "common", usual] = withNamed(args, [
    "value",
    "precision",
    "method",
    "default",
  ]);
  const number = numberIn(value);
  if (number === undefined) return orDefault(undefined, { value, usual });
  const factor = 10 ** Number(precision);
  if (method === "ceil" || method === "floor") return Math[method](number * factor) / factor;
  if (method === "half") return halfToEven(number * 2) / 2;
  // Python rounds the exact binary value, as toFixed() does, but takes an exact tie to the even digit.
  const isTie = Number.isInteger(number * 2 ** (Number(precision) + 1)) || Number(precision) < 0;
  return isTie ? halfToEven(number * factor) / factor : Number(number.toFixed(Number(precision)));
};

function halfToEven(number: number): number {
  return Math.abs(number % 1) === 0.5 ? 2 * Math.round(number / 2) : Math.round(number);
}

const scaled =
  (apply: (a: number, b: number) => number): Call =>
  (...args) => {
    const [value, amount, usual] = withNamed(args, ["value", "amount", "default"]);
    const number = numberIn(value);
    return orDefault(number === undefined ? undefined : apply(number, Number(amount)), { value, usual });
  };

const bool: Call = (...args) => {
  const [value, usual] = withNamed(args, ["value", "default"]);
  if (typeof value === "number") return value !== 0;
  const word = String(value).trim().toLowerCase();
  if (/^(?:1|true|yes|on|enable)$/.test(word)) return true;
  return orDefault(/^(?:0|false|no|off|disable)$/.test(word) ? false : undefined, { value, usual });
};

const iif: Call = (value, ifTrue = true, ifFalse = false) => (value ? ifTrue : ifFalse);
const isNumber: Call = (value) => Number.isFinite(numberIn(value));

export function toJson(value: unknown): string {
  return JSON.stringify(value ?? null, (_key, inner: unknown) =>
    inner instanceof Map ? Object.fromEntries(inner) : inner,
  );
}

/** Python's % formatting, which lights use for hexadecimal colors. A width has at most two digits. */
const format: Call = (text, ...values) =>
  String(text).replace(/%([-0]?)(\d{0,2})(?:\.(\d))?(.?)/g, (all, flag, width, decimals = "6", kind) => {
    if (kind === "%") return "%";
    if (!/[sdfxX]/.test(kind) || values.length === 0) throw new Error(`the format ${all} cannot be filled`);
    const value = values.shift();
    let shown = String(value);
    if (kind === "f") shown = Number(round(value, Number(decimals))).toFixed(Number(decimals));
    else if (kind !== "s") shown = Number(int(value)).toString(kind === "d" ? 10 : 16);
    if (kind === "X") shown = shown.toUpperCase();
    if (flag === "-") return shown.padEnd(Number(width));
    if (flag === "" || kind === "s") return shown.padStart(Number(width));
    return shown.padStart(Number(width), "0").replace(/^(0+)-/, "-$1");
  });

export const FUNCTIONS: Readonly<Record<string, Call>> = { float, int, bool, iif, is_number: isNumber };

export const FILTERS: Readonly<Record<string, Call>> = {
  ...FUNCTIONS,
  round,
  format,
  multiply: scaled((a, b) => a * b),
  add: scaled((a, b) => a + b),
  bitwise_and: (a, b) => Number(BigInt(Number(a)) & BigInt(Number(b))),
  bitwise_or: (a, b) => Number(BigInt(Number(a)) | BigInt(Number(b))),
  to_json: toJson,
  from_json: (text) => JSON.parse(String(text)),
  is_defined: (value) => {
    if (value === undefined) throw new Error("the payload has no such field");
    return value;
  },
  truncate: (value, length = 255) => String(value).slice(0, Number(length)),
};
