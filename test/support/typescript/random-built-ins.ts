/** Random uses of regular expressions, dates, buffers, generators and objects as a whole. */
import { expander, type Grammar } from "./random-grammar.ts";

const words = (text: string): string[] => text.split(/\s+/);
const DATE_FIELDS = words("FullYear Month Date Hours Minutes Seconds Milliseconds").flatMap((name) => [
  name,
  `UTC${name}`,
]);

const GRAMMAR: Grammar = {
  small: words("0 1 2 3 4 8"),
  number: words("1 0 -0 -1 2.5 12 31 59 100 1999 -70000 123456 NaN"),
  atom: words(
    String.raw`a a b b B é 😀 . . \d \w \W \s [ab] [^a] [a-c1] («pattern») («pattern») (?:«pattern»)`,
  ),
  term: words(
    String.raw`a «atom» «atom» «atom»«*¦+¦?¦{2}¦{1,2}¦{0,}»«¦¦?» «atom»«*¦+¦?» «^¦$¦\b¦\B» (?«=¦!¦<=¦<!»«pattern»)`,
  ),
  pattern: words("«term» «term»«term» «term»«term»«term» «term»|«term»«term» «term»|"),
  regexp: words(
    String.raw`/«pattern»/«¦g»«¦i»«¦m»«¦s»«¦¦¦y» /«pattern»/«¦g» /«atom»«+¦{2}¦*?»«atom»/«¦g»«¦i»u /(?<n>«pattern»)«term»«\1¦\k<n>¦»/«¦g»`,
  ),
  letter: ["a", "a", "b", "ab", "B", "1", " ", "\\n", "É", "😀", ""],
  text: [`"${"«letter»".repeat(7)}"`],
  time: words("0 951782400000 1709251199999 -1 4102444800000 -62198755200001 8.64e15 NaN «number»*987654321"),
  byte: words(
    "65 0 0x80 0xbf 0xc3 0xa9 0xe0 0xed 0xa0 0xf0 0x9f 0xf4 0xff 0xef,0xbb,0xbf 0xf0,0x9f,0x98,0x80",
  ),
  bytes: [`Uint8Array.of(${"«byte»,".repeat(5)})`],
  typed: words("Uint8Array Int16Array Uint32Array Float32Array"),
  data: [
    "«number»",
    "«text»",
    "«null¦undefined¦true¦[]¦{}¦[1, , , 2]»",
    `"it's «¦\\"¦\\t\\x7f»"`,
    "[«data», «data»]",
    "{ a: «data», 'b-c': «data», 2: «data» }",
    "{ temperature: «data», humidity: «number» }",
    "new Map<unknown, unknown>([[«text», «data»]])",
    "new Set<unknown>([«data», 1])",
    "new Date(«time»)",
    "«bytes»",
    "new Point(«data»)",
    "/a+/g",
    "cycle()",
  ],
  step: [
    "show(yield «small»);",
    "show(yield «small»);",
    "show(yield* «inner()¦[7, 8]¦new Countdown(2)» as Loose);",
    "for (let i = 0; i < 2; i++) { «step» }",
    "try { «step» «step» } catch (error) { show(typeof error); «step» }",
    'try { «step» } finally { show("end"); «step» }',
    "if (opaque(«small») > 3) «return 5¦throw 6»;",
    "for (const x of «inner()¦new Countdown(3)») { yield x; «break;¦continue;¦» }",
  ],
  generator: ["(function* (): Generator<unknown, unknown, unknown> { «step» «step» return 9; })()"],
  resume: ["json(outcome(() => g.«next¦next¦next¦next¦return¦throw»(«small»)));"],
};

/** A module runs each of its topic's statements, with other random parts for each seed. */
const TOPICS = {
  "regular expressions": [
    ...Array.from({ length: 24 }, () => "match(«regexp», «text»);"),
    'json(«text».replace(«regexp», "[$1$2$&$$$<n>$0$01$`$]"), «text».replaceAll(/«pattern»/g, (...all) => all.join()));',
    "json([...«text».matchAll(/«pattern»/g)].map((one) => [one, one.index]));",
    "const r = new RegExp(«regexp»); show(r.toString(), r.source, r.flags, r.global, r.ignoreCase, r.multiline, r.dotAll, r.unicode, r.sticky);",
    'const part = "«a¦b»+"; show(new RegExp(`^${part}|` + part, "i").test(«text»));',
  ],
  dates: [
    ...DATE_FIELDS.map(
      (field) => `const d = new Date(«time»); show(d.get${field}(), d.set${field}(«number»), d.toJSON());`,
    ),
    "const d = new Date(«time»); show(d.getDay(), d.getUTCDay(), d.getTimezoneOffset(), d.toString(), d.toUTCString(), d.toDateString(), d.toTimeString(), Date.parse(d.toISOString()));",
    "const d: Loose = new Date(«time»); show(d - 1, d + 1, d < new Date(«time»), d == `${d}`, new Date(d).valueOf(), d.setHours(«number», «number»));",
    "show(Date.UTC(«number», «number», «number»), new Date(«number», «number», 1, «number»).getTime(), new Date(0).setTime(«time»));",
    'show(Date.parse("«2024¦1969¦+012345»-«02¦12»-«01¦29¦31»T«00¦13¦24¦25»:«00¦59»«¦:07¦:07.5¦:07.12345»«¦Z¦+05:30¦-0100»"), Date.parse("«2030¦2030-05¦soon¦»"));',
    "show(Date.now() <= new Date().getTime(), performance.now() <= performance.now());",
  ],
  buffers: [
    "const b = new ArrayBuffer(16), v = new «typed»(b, «small», «small»); v.fill(«small»); show(new Uint8Array(b), v.buffer === b, v.byteOffset);",
    "const v = «typed».of(1, 2, 300, 4), w = new Uint8Array(v.buffer); w.set(v.subarray(1), 1); show(v, w.buffer === v.buffer, new DataView(v.buffer).buffer !== v.buffer);",
    "const b = «bytes».buffer.slice(«small», «number»); show(b.byteLength, b.toString(), ArrayBuffer.isView(b), b instanceof ArrayBuffer, new «typed»(b));",
    'const e = new TextEncoder(), to = new Uint8Array(«small»); json(e.encoding, [...e.encode(«text» + "€\\ud800")], e.encodeInto(«text», to), to.join());',
    ...Array.from(
      { length: 6 },
      () =>
        'const d = new TextDecoder("utf-8", { fatal: «false¦false¦true», ignoreBOM: «false¦true» }); json(d.encoding, d.fatal, d.ignoreBOM, d.decode(«bytes», { stream: «false¦true» }) + d.decode(«bytes»«¦.buffer»));',
    ),
    "json(new TextDecoder().decode(new TextEncoder().encode(«text».repeat(12))));",
  ],
  generators: [
    ...Array.from({ length: 4 }, () => `const g = «generator»; g.next(); ${"«resume»".repeat(4)}`),
    "show([...«generator»], Array.from(new Countdown(«small»)), new Set(inner()).size);",
    "const [a, b] = «generator»; show(a, b);",
    "outer: for (const x of «generator») for (const y of new Countdown(2)) { show(x, y); «break¦continue outer¦break outer¦return¦throw 1»; }",
    "for (const x of inner()) { show(x); break; }",
    "json(«text»[Symbol.iterator]().next(), [...{ *[Symbol.iterator]() { yield «number»; } }]);",
  ],
  console: [
    ...Array.from({ length: 8 }, () => "console.log([«data»], «data»);"),
    'console.log({ list: Array.from({ length: «7¦17¦30¦101» }, (_, i) => «i¦i ** 3¦i / 4¦"x".repeat(i % 9)») });',
    'console.log({ a: "x".repeat(«60¦61¦62¦63¦64¦65»), b: 1 }, ["a line of text\\n".repeat(«2¦6»)]);',
    'console.log(Point, inner, [() => 1], { get a() { return 1; } }, Object.create(null), Promise.resolve(«number»), «bytes».buffer, /b/.exec("ab"));',
  ],
  "copies and frozen objects": [
    ...Array.from(
      { length: 3 },
      () =>
        "const a = [«data», «data»], b = structuredClone({ a, again: a }); show(b.a === a, b.a === b.again); console.log(b.a);",
    ),
    'show(structuredClone(new «Error¦RangeError»("e")), outcome(() => structuredClone([inner])));',
    ...["{ a: 1 }", "[3, 1]", "new Point(1)", "JSON.parse('{\"a\":1}')"].map(
      (value) =>
        `for (const is of [true, false]) { const o: Loose = ${value}; if (is) Object.freeze(o); json(Object.isFrozen(o), outcome(() => ${value.startsWith("[") ? "«o.push(1)¦o.sort()¦o[0]++¦o.length = 0¦o.pop()¦o.toSorted()»" : "«o.a = 2¦o.b = 2¦delete o.b¦Object.assign(o, { a: 3 })»"}), o); }`,
    ),
  ],
  "built-ins as values": [
    "const { «floor¦abs¦sign»: f, max, PI } = Math; show([«number», 2.5].map(f), max.apply(null, [«number», PI]), [«text», 1].map(«Number¦String¦Boolean»));",
    "const Kind: Loose = opaque(«small») > 2 ? «typed» : Array; show(new Kind(2), Kind.name, Kind.from([1.5]) instanceof Kind, typeof Kind, Math[opaque(«small») ? 'min' : 'max'](1, 2));",
    "function f(this: Loose, ...all: number[]) { return [this.a, all]; } show(f.bind({ a: 1 }, «number»).bind(null, 2)(3), f.call(new Point(4), 5), f.bind({}).name, [1].map(function (this: Loose) { return this.a; }, { a: «number» }));",
    "Units.count += «small»; json(Units.Inner.twice(«number»), Units.count, Object.keys(Units), Object.entries(Mode), Point.of(1).constructor === Point);",
    "const base = { a: 1 }, o = Object.defineProperties(Object.create(base), { b: { value: 2, enumerable: «true¦false» } }); json(o.a, o, Object.getOwnPropertyNames(o), Object.getOwnPropertySymbols(o), Object.getPrototypeOf(o) === base.valueOf(), base.isPrototypeOf(o), base.propertyIsEnumerable('a'));",
    "const o: Loose = { valueOf: () => «number» }; show(o + 1, o + '', o * 2, `${o}`, Object.prototype.toString.call(«data»), Array.prototype.slice.call(«bytes», «small»));",
    "const one = Symbol(«text»); show(one.description, one.toString());",
    "const keys = [{}, [«small»]], map = new WeakMap<object, number>(); map.set(keys[«0¦1»], «number»); show(map.get(keys[0]), map.has(keys[1]), map.delete(keys[«0¦1»]), map.has(keys[0]), map.toString());",
    "const keys = [{}, [«small»]], set = new WeakSet<object>(); set.add(keys[«0¦1»]); show(set.has(keys[1]), set.delete(keys[«0¦1»]), set.has(keys[0]), set.toString());",
    "Error.captureStackTrace({}); for (var i = 0, all = []; i < «small»; i++) all.push(() => i); show(all.map((f) => f()));",
  ],
} as const;

export type Topic = keyof typeof TOPICS;
export const BUILT_IN_TOPICS = Object.keys(TOPICS) as readonly Topic[];

const PRELUDE = `import { opaque, outcome, show } from "./show.ts";
type Loose = ReturnType<typeof JSON.parse>;
const json = (...values: unknown[]) => show(JSON.stringify(values));
enum Mode { Off, On = 4 }
namespace Units { export let count = 1; export namespace Inner { export function twice(n: number) { return 2 * n * count++; } } }
class Point { constructor(public a: unknown) {} static of(a: number) { return new this(a); } }
class Countdown {
  constructor(private left: number) {}
  [Symbol.iterator]() { return this; }
  next() { return { value: this.left, done: this.left-- <= 0 }; }
  return() { show("closed"); return { value: -1, done: true }; }
}
function* inner() { try { yield 1; yield 2; return 3; } finally { show("inner"); } }
function cycle() { const list: unknown[] = []; list.push({ list }); return list; }
function match(r: RegExp, text: string) {
  const found = r.exec(text);
  json(\`\${r}\`, text, found, found?.index, found?.input, found?.groups, r.lastIndex, r.test(text), r.lastIndex);
  json(text.match(r), text.search(r), text.split(r), text.replace(r, "<$1>"));
}`;

export function builtInsModule(topic: Topic, seed: number): string {
  const expand = expander(GRAMMAR, seed);
  const cases = TOPICS[topic].map(
    (text, at) => `export function case${at}() { show(outcome(() => { ${expand(text)} })); }`,
  );
  return `${PRELUDE}\n${cases.join("\n")}\n`;
}
