/** Random programs that look into objects: during construction, through computed keys, and with attributes. */
import { expander, type Grammar } from "./random-grammar.ts";

const words = (text: string): string[] => text.split(/\s+/);

const GRAMMAR: Grammar = {
  key: words("a b c d e 1"),
  look: [
    'show("«key»" in this, Object.hasOwn(this, pick("«key»")), pick("«key»") in this);',
    "show(Object.«keys¦entries¦getOwnPropertyNames»(this));",
    "json(«this¦{ ...this }»);",
    "for (const key in this) show(key);",
  ],
  change: [
    "(this as Loose).«a¦b¦c¦d¦e» = «1¦2»;",
    '(this as Loose)[pick("«key»")] = 3;',
    "Object.assign(this, { «key»: 4 });",
  ],
  maybeChange: ["", "«change»"],
  step: ["", "«look»", "«change»", "if (opaque(«0¦1»)) «change»", "this.visit();"],
  value: ["", " = 5", " = 6", " = this.visit()", " = (() => { «step» return 7; })()"],
  receiver: [
    '"ab"',
    "[1, 2]",
    "Uint8Array.of(1)",
    "(1)",
    "true",
    "{ a: 1 }",
    `JSON.parse('{"a":1}')`,
    "pick",
    "new Plain()",
  ],
  name: words("a none 0 length charAt map toFixed constructor toString valueOf call name byteLength visit"),
  descriptor: ["{ «part» «flags» }"],
  part: [
    "",
    "value: «1¦2¦NaN¦0¦-0»,",
    "value: 1, writable: «true¦false»,",
    "writable: «true¦false»,",
    "get: «one¦two¦undefined»,",
    "get: one, set: «one¦two»,",
  ],
  flags: ["", "", "configurable: «true¦false»", "enumerable: «true¦false»"],
};

const PRELUDE = `import { opaque, outcome, show } from "./show.ts";
type Loose = ReturnType<typeof JSON.parse>;
const json = (value: unknown) => show(JSON.stringify(value));
const pick = (name: string) => [name, "other"][opaque(Date.now()) < 0 ? 1 : 0];
const one = () => 1, two = () => 2;
class Plain { a = 1; visit() {} }`;

/** In each text, # stands for the number of its case. */
const CONSTRUCTION = `class Base# { a: unknown«value»; constructor() { «step» «step» } visit(): number { «look» «maybeChange» return 8; } }
class Middle# extends Base# { b: unknown«value»; c: unknown = 9; constructor(«public ¦»d: number) { super(); «step» } }
class Last# extends Middle# { e: unknown«value»; }
export function case#() { const made = new «Middle¦Last»#(0); json(made); made.visit(); }`;
const ATTRIBUTES = `export function case#() {
  const object: Loose = {};
  ${'show(outcome(() => Object.defineProperty(object, "a", «descriptor»).a), Object.keys(object));'.repeat(4)}
  show(outcome(() => (object.a = 3)), object.a, outcome(() => delete object.a));
}`;
const COMPUTED_KEYS = `export function case#() {
  const value: Loose = «receiver», name = pick("«name»");
  show(outcome(() => typeof value[name]));
  show(outcome(() => name in value));
}`;

/** A board may throw a TypeError where a computed key names a built-in member. The other kinds must be exact. */
export const REFLECTION_KINDS = {
  construction: CONSTRUCTION,
  attributes: ATTRIBUTES,
  "computed keys": COMPUTED_KEYS,
};

export function reflectionModule(kind: keyof typeof REFLECTION_KINDS, seed: number, count: number): string {
  const expand = expander(GRAMMAR, seed);
  const cases = Array.from({ length: count }, (_, at) =>
    expand(REFLECTION_KINDS[kind]).replaceAll("#", `${at}`),
  );
  return `${PRELUDE}\n${cases.join("\n")}\n`;
}
