/**
 * The part of random-representations.ts that is about cursors: counters that outlive their loops, and instances of small
 * classes. Most of them can be held in locals. The others are changed behind the loop's back, or escape in some way.
 */
import type { Grammar } from "./random-grammar.ts";

export const CURSOR_GRAMMAR: Grammar = {
  cursor: ["at", "captured", "count", "held.at", "held.at", "plain.at", "own.at"],
  cursorUse: [
    "stir(bytes[CURSOR++]);",
    "joined += bytes[CURSOR]; CURSOR += 2;",
    "joined += text.charCodeAt(CURSOR++);",
    "joined += bytes[++CURSOR];",
    "joined += bytes[CURSOR--];",
    "bytes[other++] = bytes[CURSOR++] + 1;",
    "joined += list[CURSOR + 1]; CURSOR++;",
    "held.bytes[CURSOR++] = turns; joined += bytes[CURSOR];",
  ],
  // A literal fraction would turn the field into a double for all programs, so they parse theirs.
  cursorChange: [
    "",
    "",
    "if (turns === 2) continue;",
    "if (turns === 5) break;",
    "if (turns === 4) continue outer;",
    "if (turns === 3) throw CURSOR;",
    "if (turns === 2) CURSOR += «1¦7¦70000¦2147483647¦-5¦Number('0.5')»;",
    "if (turns === 3) [CURSOR, other] = [other, CURSOR];",
    "if (turns === 3) alias.at = «0¦1¦5¦-1¦Number('2.5')»;",
    "if (turns === 1) { alias.at += 2; joined += sly.moved; }",
    "if (turns === 1) alias.at = 4;",
    "if (turns === 2) alias['at'] = 1;",
    "if (turns % 3 === 0) joined += sly.moved;",
    "if (turns === 2) joined += +sly;",
    "if (turns === 4) move();",
    "if (turns === 2) own.skip(2);",
    "try { if (turns === 2) { CURSOR++; throw 1; } } catch { CURSOR--; } finally { joined += CURSOR; }",
  ],
  cursorTest: ["CURSOR < bound", "CURSOR !== bound", "bytes[CURSOR] !== 6", "CURSOR >= 0"],
  cursorTurn: ["if (++turns > 12) break; «cursorChange» «cursorUse» «cursorChange» joined += CURSOR;"],
  cursorLoop: [
    "while («cursorTest») { «cursorTurn» }",
    "do { «cursorTurn» } while («cursorTest»);",
    "for (const one of «bytes¦list¦moving()») { joined += one; «cursorTurn» }",
    "for (let step = 0, pair = { a: 1 }; step < bound; step++) { joined += list[step] + pair.a++; «cursorTurn» }",
  ],

  field: ["a", "a", "b", "c", "#d"],
  fieldValue: [
    "at",
    "at * 1e9",
    "at / 4",
    "'t' + at",
    "[at]",
    "undefined",
    "count++",
    "shaky(at)",
    "this.«field»",
  ],
  firstValue: ["1", "'k' + next()", "[next()]", "0.5", "null", "count++"],
  fieldWork: [
    "this.«field» = «fieldValue»;",
    "this.«field» = «fieldValue»;",
    "if (at % 2) this.«field» = «fieldValue»;",
    "this.«field» += «fieldValue»;",
    "this.«field» ??= «fieldValue»;",
    "note(this.«field»);",
    "{ const { a, b } = this; this.a = b; note(a); }",
    "[this.a, this.b] = [this.b, this.a];",
    "if (at === 3) return this.«field»;",
    "try { this.a = shaky(at); return this.b; } finally { this.b = 'f' + at; }",
    "for (let turn = 0; turn < 2; turn++) this.c += 'x' + turn;",
    "note(this.both);",
  ],
  methodWork: [
    "«fieldWork»",
    "«fieldWork»",
    "note(this.inner(at + 1));",
    "this.a += this.inner(this.inner(at) ? 1 : 2);",
    "«fieldWork»",
    "note(this.pair(at).a);",
    "«seldomLeak»",
  ],
  seldomLeak: ["«fieldWork»", "«leak»"],
  leak: [
    "try { this.fail(at); } catch { note(this.a); }",
    "note((() => this.a)());",
    "note(JSON.stringify(this));",
    "if (at > 0 && at < 4) this.outer(at - 1);",
    "this.c += String.fromCharCode(65 + at);",
  ],
  construction: [
    "",
    "this.b = at;",
    "this.b = 'b' + at; this.#d = this.a;",
    "if (at % 2) this.b = shaky(at);",
    "this.inner(at); this.b = 2;",
    "if (at > 2) return; this.b = [at];",
  ],
  instanceUse: [
    "note(one.outer(at));",
    "note(one.outer(one.inner(at) ? 1 : at));",
    "note(one.inner(two.outer(at) ? 2 : 0));",
    "note(one.both); note(two.a);",
    "one.«a¦b¦c» = «member»;",
    "one.a += one.inner(at);",
    "for (let turn = 0; turn < 3; turn++) note(one.inner(turn));",
    "{ const { a, b } = one.pair(at); note(a); note(b); }",
    "one.take({ a: «member» }, «listed»);",
    "{ const { b, c } = one; note(b); note(c); }",
  ],
  instanceEscape: [
    "",
    "",
    "",
    "",
    "",
    "try { one.fail(at); } catch { note(one.a); }",
    "one.fail(at);",
    "note(one instanceof Object);",
    "note((() => two.outer(1))());",
  ],
};

export const CURSOR_PRELUDE = `class Cursor { at = 0; skip(count: number): void { this.at += count; } }`;

export const CURSORS = `const bytes = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8), text = 'abc' + next(), list = [4, 5, 6, 7];
    const held = { at: 0, bytes }, spare = { at: 0, bytes }, plain = { at: 0 }, own = new Cursor();
    const alias = next() % 5 ? held : spare;
    let at = 0, captured = 0, other = 0, joined = '';
    const move = (): number => { captured = 1; count = 2; held.at = 3; return 4; };
    const sly = { get moved() { return move(); }, valueOf: move };
    function* moving(): Generator<number> { yield 1; yield move(); yield 3; }
    outer: for (const bound of [7, «bound», «bound»]) {
      let turns = 0;
      CURSOR = bound === 7 ? 0 : «0¦1¦-2¦6¦65533¦Number('0.5')»;
      try { «cursorLoop» note(CURSOR); turns = 0; «cursorLoop» } catch (error) { note(error); }
      note(CURSOR); note(other); other &= 3;
    }
    note(joined); note(CURSOR); note(held.at);`;

/** A class must be declared at the top level. */
export const INSTANCE_CLASS = `class ThingSEED {
  a: any = «firstValue»; b: any; #d: any«¦ = 4»;
  constructor(at: number, public c: any = «firstValue») { «construction» }
  get both(): string { return '' + this.«field» + this.«field»; }
  inner(at: number): any { «fieldWork» «fieldWork» return this.«field»; }
  outer(at: number): any { «methodWork» «methodWork» «methodWork» }
  pair(at: number): Bag { this.b = «fieldValue»; return { a: this.«field», b: 'p' + at }; }
  fail(at: number): void { this.a = 'f' + at; shaky(at); }
  take(bag: Bag, ...rest: unknown[]): void { for (const one of rest) this.b = one; this.c = bag.a; }
}
class PlainSEED { a: any = «firstValue»; b: any; outer(at: number): any { this.b = this.a; return this.a = 'o' + at; } }\n`;

export const INSTANCES = `count = 0;
    for (let at = 0; at < 7; at++) try {
      const one = new ThingSEED(at«¦, 'c' + at»), two = new «ThingSEED(at + 1)¦PlainSEED()»;
      «instanceUse» «instanceUse» «instanceEscape» «instanceUse»
      note(one.a); note(one.b); note(one.c); note(two.b);
    } catch (error) { note(error); }
    note(count);`;
