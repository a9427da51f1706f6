/**
 * Random programs for the ways in which values are represented: integers that overflow, settings, arrays with
 * their own element types, hashed keys, strings that grow in place, objects that are held in locals, counters of
 * loops, and the quick conversions of fractions. They work in loops, because the compiler treats that code
 * differently. Each is a case for compare.ts.
 */
import { CURSOR_GRAMMAR, CURSOR_PRELUDE, CURSORS, INSTANCE_CLASS, INSTANCES } from "./random-cursors.ts";
import { expander, type Grammar } from "./random-grammar.ts";

const words = (text: string): string[] => text.split(/\s+/);

const GRAMMAR: Grammar = {
  ...CURSOR_GRAMMAR,
  small: words("0 1 2 3 5 7 10 16 100 255 1000"),
  edge: words(`0 (-0) 1 (-1) (-7) 32767 32768 (-32768) 46341 65536 (-65536) 715827883 1073741824 2147483646
    2147483647 (-2147483647) (-2147483648) 2147483648 (-2147483649) 4294967295 4294967296 9007199254740991 NaN`),
  term: words(
    "a b a b kept kept held.value tiny[at] tiny[a] bytes[at] at (a|0) (b>>>0) (a&4095) «small» «edge»",
  ),
  operand: ["«term»", "«term»", "«term»", "(«whole»)"],
  whole: [
    ...words("+ - * + - * % & >>").map((operator) => `«operand» ${operator} «operand»`),
    ...words("floor round trunc ceil").map((name) => `Math.${name}(«operand» / «operand»)`),
    ...words("< <= > >= === !==").map((operator) => `+«operand» ${operator} +«operand» * 1 ? 1 : «term»`),
    ...words("< >=").map((operator) => `«operand» ${operator} «operand» ? 1 : 2`),
    "«operand» * «small»",
    "«operand» % «small»",
    "(«operand» / «operand») | 0",
    "-«operand»",
    "Math.abs(«operand»)",
    "Math.min(«operand», «operand»)",
    "Math.max(«operand», «operand»)",
    "Number(«operand») || 9",
    "tiny.at(«operand») ?? 4",
  ],

  text: words("0 -0 1 -1 3 2.5 -0.25 65535 65536 2147483647 -2147483648 4294967296 1e999 1e-320"),
  json: words('«text» «text» «text» «text» null true false "2" "x" "" [] [3] {}'),
  source: words("odd plain"),
  sign: words("+ - * % /"),
  relation: words("< <= !=="),
  rounding: words("floor ceil round trunc abs sign"),

  list: words("one one other"),
  index: words("0 1 3 turn (turn%3) «list».length («list».length-1) («list».length+1)"),
  item: words("ITEM ITEM ITEM ITEM «list»[«index»] «element»"),
  element: [
    "turn",
    "(turn - 3)",
    "(turn * 2 ** 29)",
    "(turn / 4)",
    "(-turn)",
    "(turn > 2)",
    "('t' + turn)",
    "null",
  ],
  created: [
    "[ITEM, ITEM, ITEM, ITEM]",
    "[]",
    "[1, 2, -3, 4]",
    "[ITEM, , ITEM]",
    "new Array(4)",
    "new Array(5).fill(ITEM)",
    "new Array(5).fill(ITEM, 2)",
  ],
  change: [
    "«list».push(«item»);",
    "«list».push(«item», «item»);",
    "«list».unshift(«item»);",
    "«list»[Math.max(«index», 0)] = «item»;",
    "«list»[1] = «item»;",
    "note(«list».pop());",
    "note(«list».shift());",
    "«list».length = turn;",
    "delete «list»[1];",
    "note(«list».splice(«index», 1, «item»).length);",
    "«list».fill(«item», «index»);",
    "«list».reverse();",
    "«list».sort();",
    "«list».copyWithin(1, 2);",
  ],
  derived: [
    "«created»",
    "one",
    "one.slice(1)",
    "[...one, ITEM]",
    "one.concat(«created»)",
    "one.map((value) => value)",
    "one.map((value) => (one.pop(), value))",
    "one.filter((_, at) => at !== 1)",
  ],
  reading: [
    "for (const value of «list») note(value);",
    "for (let at = 0; at < one.length; at++) { if (at === turn) { «change» } note(one[at]); }",
    "«list».forEach((value, at) => { note(value); if (at === 1) { «change» } });",
    "note(«list»[3]); note(«list»[«index»]); note(«list»[0] === «item»);",
  ],

  key: [
    "n",
    "n * 65536",
    "n / 2",
    "-n",
    "'k' + n",
    "'' + n",
    "'é€' + n",
    "objects[n % 4]",
    "n % 3 ? n : NaN",
    "n > 9",
  ],
  keyed: [
    "map.set(key(next()), turn); set.add(key(next()));",
    "note(map.delete(key(next()))); note(set.delete(key(next())));",
    "if (turn % 50 === 49) { map.clear(); set.clear(); }",
    "if (turn % 30 === 29) for (const one of set) if (next() % 3) set.delete(one); else note(one);",
    "if (turn % 40 === 39) map.forEach((value) => { note(value); map.delete(key(next())); });",
    "delete record['' + key(next())];",
  ],

  piece: [
    "'ab'",
    "''",
    "'é'",
    "'ÿ€'",
    "'😀'",
    "'\\ud83d'",
    "'\"\\n\\u0001'",
    "at",
    "at / 8",
    "text.length",
    "before",
    "[at]",
  ],
  appending: [
    "text += «piece»;",
    "text += «piece»; second += «piece»;",
    "if (at % 3 === 0) text += «piece» + ',';",
    "for (let inner = 0; inner < 2; inner++) text += «piece»;",
    "if (at === 2) kept.push(second);",
  ],
  holder: ["text", "shared", "line.text", "other.text", "record.text", "captured"],
  unit: [
    "97 + at",
    "next()",
    "«edge»",
    "«holder».length",
    "(kept.push(«holder»), 65)",
    "(line.add(66), 67)",
    "addShared()",
    "(shared = line.text, 68)",
  ],
  collecting: [
    "«holder» += String.fromCharCode(«unit»);",
    "line.add(«unit»);",
    "kept.push(«holder»);",
    "«holder» = «holder»;",
    "if («holder».length > «0¦1¦3¦4¦5¦9») «holder» = '';",
    "stir(«holder».length + addShared() + line.text.length + line.add(70));",
    "kept.push({ ...record }.text, JSON.stringify(line));",
    "«holder» += 'xy';",
    "if (at === «0¦1¦3¦4¦5¦9») Object.freeze(frozen);",
    "try { frozen.frozen += String.fromCharCode(«unit»); } catch { stir(at); }",
  ],

  member: words(
    "at at at at*1e9 at/4 -at next() 'k' 't'+at 't'+next() at>2 undefined null [at] count++ shaky(at)",
  ),
  memberKey: words("a a b c"),
  literal: [
    "{ a: «member», b: «member» }",
    "{ b: «member», c: «member», a: «member» }",
    "{ a: «member» }",
    "(at % 2 ? { a: «member» } : { c: «member», a: 1 })",
  ],
  returning: [
    "return «literal»;",
    "if (at % 3 === 0) return «literal»; return «literal»;",
    "for (const one of closing()) if (one > at) return «literal»; return «literal»;",
    "try { return «literal»; } catch { return «literal»; }",
    "try { return «literal»; } finally { note(plain(at).a); }",
    "if (at > 3) { const inner = make(at - 2); return { a: plain(at).b, b: inner.a }; } return «literal»;",
    "if (at < 99) return «literal»; return stored;",
    "switch (at & 1) { case 0: return «literal»; case 1: return «literal»; } return undefined!;",
  ],
  made: ["make(at)", "make(at)", "maker.make(at)", "plain(at)", "«literal»"],
  reads: [
    "note(one.«memberKey»);",
    "note(one?.«memberKey» ?? 'none');",
    "one.«memberKey» = «member»;",
    "for (let turn = 0; turn < 2; turn++) { note(one.a); one.a += 'x' + turn; }",
    "if (typeof one.b === 'number') note(one.b++);",
    "{ const { a, c: other } = one; one.a = 5; note(a); note(other); }",
    "note(spot(at + 1).a + '' + one.a);",
    "note(one.«memberKey» === 'k');",
    "[one.a, one.b] = [one.b, one.a];",
  ],
  escape: [
    "",
    "",
    "",
    "",
    "",
    "stored = one;",
    "note((() => one.a)());",
    "note('c' in one);",
    "delete one.a;",
  ],
  restReads: [
    "for (const one of rest) note(one);",
    "for (const one of rest) { if (one === 'k') break; note('' + one + rest.length); }",
    "for (let at = -1; at <= rest.length; at++) note(rest[at]);",
    "note(rest[first]); note(rest[1]); note(rest[first / 2]);",
    "note(rest[(first > 2 ? 'length' : 0) as number]);",
  ],
  listed: ["", "«member»", "«member», «member»", "«member», «member», «member»", "1, 2, 3, 4, 5, at"],
  using: [
    "{ const one: Bag = «made»; «reads» «reads» «escape» «reads» }",
    "{ const one: Bag = make(at), two: Bag = make(at + 1); note(two.a); «reads» }",
    "{ const { a, b = count++, c }: Bag = «made»; note(a); note(b); note(c); }",
    "note(make(at).«memberKey»);",
    "take(«made», at);",
    "maker.take(«made», «made»);",
    "{ const [x, , z = 9] = pair(at); note(x); note(z); }",
    "list(at, «listed»); list(1, «listed»);",
    "maker.list(«listed»); note(String.fromCharCode(65 + at, 66));",
    "«take(stored, at);¦stored = make(at);¦list(0, ...[at, 'u']);¦note(pair(at).length);¦list(0, 1, 2, 3, 4, 5, 6, 7);»",
  ],

  start: words("0 0 1 (-2) bound (bound-3) 65533 0.5"),
  bound: words("0 5 8 11 40 2.5 NaN (-1)"),
  counted: [
    "note(bytes[at]);",
    "note(text.charCodeAt(at));",
    "note(held.bytes[at]); bytes[at] = at * 7;",
    "note(list[at]); if (turns === 3) list.pop();",
  ],
  leaving: [
    "",
    "if (at === 2) continue;",
    "if (turns === 9) break;",
    "if (turns === 4) continue outer;",
    "if (turns === 2) at += «1¦7¦70000¦2147483647¦-5¦0.5»;",
    "if (turns === 3) bound = held.bound = «bound»;",
    "sum += at * 1e8; joined += at;",
  ],
  step: ["at++", "at++", "at += 2", "at--", "at++, sum++"],
  limit: [
    "at < bound",
    "at < held.bound",
    "at !== bound",
    "at >= 0",
    "at < bound + 65536",
    "(stir(at), at <= bound)",
  ],

  fraction: [
    "next() / «small»",
    "next() / 2 ** (next() % 30)",
    "next() * 1000 + next() / 1000",
    "(next() - 30000) / next()",
    "next() * 65536 + next() / 65536",
    "10 ** (next() % 9) - 1 / next()",
    "next() * Number('1e' + ((next() % 60) - 30))",
  ],
};

const SUBJECTS = {
  integers: `const inputs = [«edge», «edge», «edge», «edge», «edge», 2147483647, -2147483648, 0, -3, «small»];
    const tiny = [3, -5, 0, 70000], bytes = Int8Array.of(-128, 0, 9), held = { value: 1 };
    let kept = 0;
    for (const a of inputs) for (let at = 0; at <= inputs.length; at++) {
      const b = inputs[at];
      mix(«whole»); mix(«whole»); mix(«whole»); mix(«whole»); mix(«whole»);
      mix(kept = «whole»); mix(held.value = «whole»); mix(kept++); mix(--held.value);
    }`,
  settings: `const odd = JSON.parse('[«json», «json», «json», 3, 0.5]'), plain = [Number('«text»'), Number('«text»'), 2];
    const tiny = [3, -5, 0, 70000], bytes = Int8Array.of(-128, 0, 9), held = { value: 1 };
    let kept = 0;
    const shared = (a: number, b: number, at: number): number => «whole»;
    for (const a of «source» as number[]) for (let at = 0; at <= 3; at++) {
      const b: number = «source»[at], own = [String(at)];
      note(«whole»); note(«whole»); note(a «sign» b «sign» a); note(Math.«rounding»(a «sign» b));
      note(kept = +(«whole»)); note(held.value = +(«whole»));
      note(shared(a, b, at)); note(shared(at, 7, at)); note(shared(at / 4, 1, at));
      for (let turn = 0; turn «relation» a && turn < 4; turn++) { const rest = turn % b; var last = rest; note(rest); note(a * a); }
      note(last!); note(own[0]);
      if (typeof a !== "number" || a === 3) { note(new Array(a).join()); note(new Array(a).fill(at).join()); }
    }`,
  elements: `let turn = 0;
    const one: unknown[] = «created», other: unknown[] = «derived»;
    for (; turn < 6; turn++) { «change» «reading» «reading» }
    show(one.join(), other.join());`,
  keys: `const objects = [[1], [2], [3], [4]];
    const key = (given: number): unknown => { const n = given % 40; return n % 2 ? («key») : («key»); };
    const map = new Map<unknown, number>(), set = new Set<unknown>(), record: Record<string, number> = {};
    let cursor = map.values();
    for (let turn = 0; turn < 80; turn++) {
      map.set(key(next()), turn); set.add(key(next())); record['' + key(next())] = turn;
      if (turn > 20) map.delete(key(next()));
      «keyed» «keyed»
      mix(map.get(key(next())) ?? -1); mix(+set.has(key(next()))); mix(record['' + key(next())]);
      if (turn % 3 === 0) { const step = cursor.next(); mix(step.value ?? -1); if (step.done) cursor = map.values(); }
    }
    show([...map].join(' '), [...set].join(), Object.keys(record).join(), map.size, set.size);`,
  texts: `const kept: string[] = [];
    let text = '' + «edge», second = '';
    for (let turn = 0; turn < 3; turn++) {
      const before = text.slice(-3);
      kept.push(text);
      for (let at = 0; at < 5; at++) { text += «piece»; «appending» «appending» }
    }
    for (const one of [...kept, text, second]) note(one);
    const at = 1, before = 'b';
    note(text.split('' + «piece»).length); note(text.indexOf('' + «piece», «small»));
    note(JSON.stringify(kept)); show(JSON.parse(JSON.stringify(text)) === text);`,
  characters: `const kept: string[] = [], later: (() => string)[] = [];
    const line = new Line(), other = new Line(), record = { text: '' }, frozen = { frozen: '' };
    let text = '', captured = '';
    shared = '';
    for (let at = 0, own = ''; at < 14; at++) {
      «collecting» «collecting»
      for (let turn = 0; turn < «0¦1¦3¦4¦5¦9»; turn++) «holder» += String.fromCharCode(«unit»);
      «collecting»
      if (at < «0¦1¦3¦4¦5¦9») { later.push(() => own + captured); own += String.fromCharCode(48 + at); }
    }
    for (const one of [...kept, text, shared, line.text, other.text, record.text, frozen.frozen]) note(one);
    for (const read of later) note(read());`,
  objects: `let stored: Bag = { a: 0 };
    count = 0;
    const plain = (at: number): Bag => («literal»);
    const pair = (at: number): unknown[] => (at % 2 ? [«member», 2, «member»] : [«member»]);
    function make(at: number): Bag { «returning» }
    function take(one: Bag, at: number): void { «reads» «escape» «reads» }
    function list(first: number, ...rest: unknown[]): void { «restReads» «restReads» }
    const maker = new MakerSEED();
    for (let at = 0; at < 7; at++) try { «using» «using» «using» «using» } catch (error) { note(error); }
    note(stored.a); note(count);`,
  counters: `const bytes = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8), text = 'abc' + next(), list = [4, 5, 6, 7];
    const held = { bound: 1, bytes };
    let bound = 0, joined = '';
    for (let turn = 0; turn < 3; turn++) held.bound = bound = bound * 2 + 1;
    outer: for (const given of [bound, «bound», «bound»]) {
      let turns = 0;
      held.bound = bound = given;
      for (let at = «start», sum = 1; «limit»; «step») { if (++turns > 14) break; «counted» «leaving» note(sum); }
      for (let at = 0, sum = 0; «limit»; «step») { «counted» if (++turns > 28) break; «leaving» note(sum); }
    }
    note(joined);`,
  cursors: CURSORS,
  instances: INSTANCES,
  fractions: `for (let turn = 0; turn < 12; turn++) {
      const a = «fraction», b = «fraction»;
      mix(a + b); mix(a - b); mix(a * b); mix(a / b); mix(+(a < b) + 2 * +(a >= b));
      note(a); note(b.toFixed(turn)); mix(Number('' + b)); mix(parseFloat(a.toFixed(20)));
      mix(parseInt(a.toFixed(turn).replace('.', ''), turn % 2 ? 10 : 16));
    }`,
};
/** A class must be declared at the top level. */
const MAKER = `class MakerSEED {
  make(at: number): Bag { return «literal»; }
  take({ a = 3, c }: Bag, one: Bag): void { const at = 2; note(a); note(c); «reads» }
  list(...rest: unknown[]): void { const first = 1; «restReads» }
}\n`;
export type Subject = keyof typeof SUBJECTS;
const CLASSES: Partial<Record<Subject, string>> = { objects: MAKER, instances: INSTANCE_CLASS };
export const SUBJECT_NAMES = Object.keys(SUBJECTS) as readonly Subject[];

/** A program sees too many values to show them all, so it shows a digest of their bits and texts. */
const PRELUDE = `import { show } from "./show.ts";
let digest = 0, state = 1;
const view = new DataView(new Uint8Array(8).buffer);
function next(): number { return state = (state * 75 + 74) % 65537; }
function stir(word: number): void { digest = Math.imul(digest ^ word, 16777619) + (digest >>> 13) + 1 | 0; }
function mix(value: number): void {
  view.setFloat64(0, Number.isNaN(+value) ? 0.125 : value);
  stir(view.getInt32(0)); stir(view.getInt32(4));
}
let shared = '';
function addShared(): number { shared += String.fromCharCode(69); return shared.length; }
class Line { text = ''; add(unit: number): number { this.text += String.fromCharCode(unit); return 1; } }
${CURSOR_PRELUDE}
interface Bag { a?: any; b?: any; c?: any }
let count = 0;
function spot(at: number): Bag { return { a: at, b: "spot" + at }; }
function shaky(at: number): number { if (at === 5) throw 'shaken'; return at; }
function* closing(): Generator<number> { try { yield 2; yield 4; } finally { note(spot(1).b); } }
function note(value: unknown): void {
  const text = Object.is(value, -0) ? "-0" : typeof value + value;
  for (let at = 0; at < text.length; at++) stir(text.charCodeAt(at));
}`;

/** Returns a module with this many programs, whose seeds follow each other. */
export function representationModule(subject: Subject, firstSeed: number, count: number): string {
  const programs = Array.from({ length: count }, (_, index) => {
    const seed = firstSeed + index;
    const filled = expander(GRAMMAR, seed);
    let cursor: string | undefined;
    // Most elements of one program are of one kind, so that its arrays get a narrow type.
    const body = filled(SUBJECTS[subject])
      .replaceAll("ITEM", filled("«element»"))
      .replaceAll("CURSOR", () => (cursor ??= filled("«cursor»")));
    const program = `export function seed${seed}() {\n  digest = 0; state = ${seed};\n  ${body}\n  show(digest);\n}`;
    return (filled(CLASSES[subject] ?? "") + program).replaceAll("SEED", `${seed}`);
  });
  return `${PRELUDE}\n${programs.join("\n")}\n`;
}
