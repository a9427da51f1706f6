/** The patterns that use JavaScript's library. random-patterns.ts explains how a pattern is written. */
import { type Patterns, TYPED_ARRAYS } from "./random-patterns.ts";

const KIND = `<${TYPED_ARRAYS.join("|")}>`;
const VIEWED = "<Int16|Uint16|Int32|Uint32|Float32|Float64>";
const APPROXIMATED =
  "<sin|cos|tan|asin|acos|atan|sinh|cosh|tanh|asinh|acosh|atanh|exp|expm1|log|log1p|log2|log10|cbrt>";

/** The last bits of the approximated functions can differ from Node's, so `Math.fround` drops them. */
const NUMBERS: Patterns = {
  number: [
    `Math.fround(Math.${APPROXIMATED}(<number>))`,
    "Math.fround(Math.<atan2|pow>(<number>, <number>))",
    "Math.hypot(<number>, <number>)",
    "Math.floor(Math.random())",
    "Math.<min|max>(...<list>)",
    "Math.<E|LN2|LN10|LOG2E|LOG10E|PI|SQRT1_2|SQRT2>",
    "Number.<EPSILON|MAX_SAFE_INTEGER|MIN_SAFE_INTEGER|MAX_VALUE|MIN_VALUE|NaN|POSITIVE_INFINITY|NEGATIVE_INFINITY>",
    "Number(<mixed>)",
    "Number(BigInt(<number> >>> 0))",
    "<parseFloat|parseInt|Number.parseFloat|Number.parseInt>(<string>)",
    "parseInt(<string>, <0|2|8|10|16|37>)",
  ],
  string: [
    "(<number>).<toFixed|toExponential>(<number> & 3)",
    "(<number>).toPrecision(<1|4|17>)",
    "(<number> | 0).toString(<2|16|36>)",
    "BigInt(<number> >>> 0).toString(<10|16>)",
    "`${pick<bigint>(<boolean>, 0n, 0xffff_ffff_ffff_ffffn)}`",
    "BigUint64Array.of(0x2800_0000_0000_0001n, BigInt(<number> >>> 0), 2n).<toReversed|toSorted|subarray>().join()",
    "(<boolean>).toString()",
  ],
  boolean: [
    "Number.<isInteger|isSafeInteger|isFinite|isNaN>(<number>)",
    "<isNaN|isFinite>(<number>)",
    "Boolean(<mixed>)",
  ],
};

const STRINGS: Patterns = {
  number: [
    "<string>.length",
    "<string>.<indexOf|lastIndexOf>(<string>)",
    "<string>.<indexOf|lastIndexOf>(<string>, <number>)",
    "<string>.charCodeAt(<number>)",
  ],
  string: [
    "String(<maybe>)",
    "String.<fromCharCode|fromCodePoint>(<number> & 127, 0xe9)",
    "<string>.<slice|substring|substr>(<number>, <number>)",
    "<string>.<slice|substring|substr|charAt>(<number>)",
    "(<string>.at(<number>) ?? <string>[<number> & 1])",
    "<string>.<trim|trimStart|trimEnd|toUpperCase|toLowerCase|toString>()",
    "<string>.<padStart|padEnd>(<number> & 7, <string>)",
    "<string>.<replace|replaceAll|concat>(<string>, <string>).slice(0, 24)",
    "<string>.replace(<string>, (match, at) => match + at)",
    "<string>.repeat(<number> % 3)",
  ],
  boolean: [
    "<string>.<startsWith|endsWith|includes>(<string>)",
    "<string>.<startsWith|endsWith|includes>(<string>, <number>)",
  ],
  maybe: ["<string>.codePointAt(<number>)"],
  words: ["<string>.split(<string>).slice(0, 4)", "<string>.split(<string>, <number> & 3)"],
};

/** Arrays and typed arrays have these in common. */
function sequencePatterns(type: "list" | "bytes"): Patterns {
  const self = `<${type}>`;
  // TypeScript cannot call an overloaded method of a union, so those are called on one kind of typed array.
  const single = type === "list" ? self : `${KIND}.from(${self})`;
  return {
    number: [
      `${self}.<indexOf|lastIndexOf>(<number>)`,
      `${self}.<indexOf|lastIndexOf>(<number>, <number>)`,
      `${self}.<findIndex|findLastIndex>((n) => n > <number>)`,
      `${single}.<reduce|reduceRight>((sum, n) => sum + n * <number>, 0)`,
      `${single}.<reduce|reduceRight>((a, b) => a - b)`,
    ],
    string: [`${self}.join(<string>)`, `${self}.toString()`, `[...${self}.<keys|values|entries>()].join()`],
    boolean: [`${self}.includes(<number>)`, `${self}.<some|every>((n) => n > <number>)`],
    maybe: [
      `${self}.at(<number>)`,
      `${single}.<find|findLast>((n) => n < <number>)`,
      `${self}.values().next().value`,
    ],
    [type]: [
      `${self}.map(<closure>)`,
      `${self}.filter((n, i) => n + i > <number>)`,
      `${self}.slice(<number>)`,
      `${self}.<slice|fill|copyWithin>(<number>, <number>)`,
      `${self}.with(<number> % 3, <number>)`,
      `${self}.<sort|toSorted>((a, b) => (a & 7) - (b & 7))`,
      `${self}.<sort|toSorted|reverse|toReversed>()`,
    ],
    effect: [`${self}.forEach((n, i) => show(n, i + <number>));`],
  };
}

const ARRAYS: Patterns = {
  boolean: ["Array.isArray(pick<unknown>(<boolean>, <list>, <number>))"],
  maybe: ["<list>.<pop|shift>()"],
  list: [
    "Array.of<number>(<number>, <number>)",
    "Array.from(<bytes>)",
    "Array.from({ length: <number> & 3 }, (_, i) => i * <number>)",
    "new Array<number>(<number> & 3).fill(<number>)",
    "<list>.concat(<number>, <list>).slice(-4)",
    "<list>.<splice|toSpliced>(<number>, <number>, <number>)",
    "[<list>, <list>].flat().slice(-4)",
    "<list>.flatMap((n) => [n, <number>]).slice(-4)",
    "<words>.map((word) => Number(word))",
  ],
  effect: [
    "<list>.<push|unshift>(<number>);",
    "<list>.splice(<number>, 1);",
    "<list>.length = <number> & 3;",
  ],
};

const BYTES: Patterns = {
  number: [
    "<bytes>.<length|byteLength|byteOffset|BYTES_PER_ELEMENT>",
    "<view>.<getInt8|getUint8>(<number> % 17)",
    `<view>.${VIEWED.replaceAll(/\w+/g, "get$&")}(<number> & 7, <boolean>)`,
    "<view>.<byteLength|byteOffset>",
  ],
  string: ["<view>.toString()"],
  bytes: [
    "<bytes>.subarray(<number> & 1)",
    "<bytes>.subarray(<number>, <number>)",
    `new ${KIND}(3)`,
    `new ${KIND}(<list>)`,
    `${KIND}.from(<bytes>)`,
    `${KIND}.of(<number>, <number>, <number>)`,
  ],
  view: [
    "new DataView(new ArrayBuffer(16))",
    "new DataView(<bytes>.buffer)",
    "new DataView(<view>.buffer, <number> & 3, 12)",
  ],
  effect: [
    "<bytes>.set([<number>], <number> & 1);",
    "<view>.<setInt8|setUint8>(<number> & 15, <number>);",
    `<view>.${VIEWED.replaceAll(/\w+/g, "set$&")}(<number> & 7, <number>, <boolean>);`,
  ],
};

const COLLECTIONS: Patterns = {
  number: ["<table>.size", "<set>.size"],
  string: ["<table>.toString()", "<set>.toString()", "[...<set>.<keys|values|entries>()].join()"],
  boolean: ["<table>.<has|delete>(<string>)", "<set>.<has|delete>(<number>)"],
  maybe: ["<table>.get(<string>)"],
  list: ["[...<table>.values()]"],
  words: ["[...<table>.keys()]"],
  table: [
    "new Map<string, number>().set(<string>, <number>)",
    "new Map<string, number>(<table>.entries())",
    "<table>.set(<string>, <number>)",
  ],
  set: ["new Set<number>(<list>)", "<set>.add(<number>)"],
  effect: [
    "<table>.clear();",
    "<set>.clear();",
    "<table>.forEach((n, key) => show(key, n));",
    "<set>.forEach((n) => show(n));",
  ],
};

const OBJECTS: Patterns = {
  string: [
    "JSON.stringify(<point>)",
    "JSON.stringify([<mixed>, <list>, <message>])",
    "<point>.toString()",
    "`${<error>.<name|message|cause>}`",
    "<error>.toString()",
    "(typeof <error>.stack as string)",
  ],
  boolean: [
    "Object.is(<number>, <number>)",
    "Object.hasOwn(<record>, <string>)",
    '<point>.hasOwnProperty("z")',
  ],
  list: ["Object.values(<record>)"],
  words: ["Object.keys(<point>)", "Object.keys(<record>)"],
  point: ["JSON.parse(JSON.stringify(<point>))"],
  error: [
    "new <Error|TypeError|RangeError|SyntaxError|ReferenceError>(<string>)",
    "new Error(<string>, { cause: <number> })",
    "new AggregateError([<number>], <string>)",
  ],
  record: [
    "Object.fromEntries(Object.entries(<record>).slice(1))",
    "Object.assign(<record>, { c: <number> })",
  ],
};

const PROMISES: Patterns = {
  string: ["<promise>.toString()"],
  promise: [
    "Promise.resolve<number>(<number>)",
    "handled(Promise.reject<number>(<error>))",
    "handled(new Promise<number>((resolve, reject) => (<boolean> ? resolve(<number>) : reject(<error>))))",
    "handled(<promise>.then(<closure>))",
    "handled(<promise>.then(() => <promise>, () => <number>))",
    "handled(<promise>.catch(() => <number>))",
    "handled(<promise>.finally(() => show(<number>)))",
    "handled(Promise.<race|any>([<promise>, <promise>]))",
    "handled(Promise.any([<promise>]).catch((error: AggregateError) => error.errors.length))",
    "handled(Promise.all([<promise>, <number>, <promise>]).then(([a, b, c]) => a - b * c))",
    'Promise.allSettled([<promise>, <promise>]).then(([a, b]) => (a.status === "fulfilled" ? a.value : b.status.length))',
  ],
  effect: [
    "<promise>.then(show, (error) => show(error.name));",
    "<promise>.then(show, (error) => show(error.name));",
  ],
};

export const LIBRARY: readonly Patterns[] = [
  NUMBERS,
  STRINGS,
  sequencePatterns("list"),
  sequencePatterns("bytes"),
  ARRAYS,
  BYTES,
  COLLECTIONS,
  OBJECTS,
  PROMISES,
];
