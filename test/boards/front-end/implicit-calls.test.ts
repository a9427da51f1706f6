// @module-tag slow
// @module-tag checked
/** A built-in runs the app's getters, conversions and callbacks as Node does, or it throws before it runs them. */
import { expect, test } from "vitest";
import { packageOf } from "../../support/typescript/package-of.ts";

const SLOW = { timeout: 240_000 };
const PRELUDE = `"use strict";
  var trace = "";
  function note(name, value) { trace += name; return value; }
  function loud(name, value) { return { valueOf() { return note(name, value); }, toString() { return note(name + "'", "" + value); } }; }
  function iterable(iterator) { return { [Symbol.iterator]() { return iterator; } }; }
  function changing() {
    const object = { get a() { delete object.b; Object.defineProperty(object, "c", { enumerable: true }); object.e = 5; return 1; } };
    object.b = 2;
    Object.defineProperty(object, "c", { value: 3, configurable: true });
    object.d = 4;
    return object;
  }
  class Sized { get length() { return note("length", 1); } }
  function attempt(show, run) {
    trace = "";
    try { show(JSON.stringify(run()), trace); } catch (error) { show(error.message, trace); }
  }`;

const EXACT = [
  "Object.values(changing())",
  "Object.entries(changing())",
  "Object.assign({}, changing())",
  "changing()",
  "{ const from = {}; from.a = from.b = 1; return Object.assign({ set a(_) { delete from.a; delete from.b; }, set b(_) { delete from.a; } }, from); }",
  "{ const list = [{ toJSON: () => list.push(0) }]; return list; }",
  "{ const list = [{ toString: () => list.push(0) }]; return [list].join(); }",
  "{ let n = 0; const it = { next: () => ((it.next = () => ({ done: true })), { done: ++n > 2, value: n }) }; return [...iterable(it)]; }",
  "{ for (const _ of iterable({ next: () => ({}), get return() { return note('a', undefined); } })) throw new Error('b'); }",
  "Promise.resolve(Object.defineProperty({}, 'then', { get: () => note('a', 1) }))",
  "{ const like = { length: 2, 0: 1, 1: 2 }; return Array.from(like, (value) => ((like[1] = 7), value)); }",
  "{ const like = { length: 2, 0: 1, 1: 2 }; return [...Uint8Array.from(like, (value) => ((like[1] = 7), value))]; }",
  "{ const list = [1, 2]; return [...Uint8Array.from(list, (value) => ((list[1] = 7), value))]; }",
  "{ const like = { length: 2, 0: 1, 1: 2 }, it = [].entries.call(like); like.length = 1; like[0] = 7; return [...it]; }",
  "{ const like = { length: 2, 0: 1, 1: 2 }; return [].flatMap.call(like, (value, _, all) => ((like[1] = 7), [value, all === like])); }",
  "{ const shared = []; return [1, 2].flatMap((value) => (shared.push(value), shared)); }",
  "[String(loud('a', 1)), Number(loud('b', 2)), parseInt(loud('c', 3)), isNaN(loud('d', 4)), Math.max(...[loud('e', 5), loud('f', 6)])]",
  "['a'.concat(loud('a', 1), loud('b', 2)), '1'.includes(loud('c', 1)), /1/.test(loud('d', 1)), '1'.replace(/1/, () => loud('e', 2))]",
  "[loud('a', 2), loud('b', 1), loud('c', 3)].sort().join()",
  "String(new Error(loud('a', 1), { get cause() { return note('b', 2); } }))",
  "String({ get [Symbol.toStringTag]() { return note('a', 'Tag'); } })",
];
const GETTERS = [
  "[...iterable({ get next() { return note('a', () => ({ done: true })); } })]",
  "[...iterable({ next: () => ({ get done() { return note('a', true); } }) })]",
  "[...{ get [Symbol.iterator]() { return note('a', () => [].values()); } }]",
  "Array.from(new Sized())",
  "Array.from(Object.create({ get length() { return note('a', 0); } }))",
  "[].slice.call({ length: 1, get 0() { return note('a', 1); } })",
  "new Map([{ get 0() { return note('a', 1); } }])",
  "structuredClone({ get a() { return note('a', 1); } })",
  "Object.defineProperties({}, { get a() { return note('a', {}); } })",
];
const CONVERSIONS = [
  "Array.from({ length: loud('a', 1) })",
  "Uint8Array.of(loud('a', 1))",
  "[].join.call({ length: 1, 0: loud('a', 1) })",
  "new Date(0).setHours(loud('a', 1))",
  "new DataView(new ArrayBuffer(1), loud('a', 0))",
  "{ const pattern = /a/; pattern.lastIndex = loud('a', 1); return pattern.test(''); }",
  "{ [].length = loud('a', 1); }",
];

test("an implicit call is made as in Node, or not at all", SLOW, async () => {
  const linesOf = (codes: readonly string[]): string =>
    codes.map((code) => `attempt(show, () => ${code});`).join("\n");
  using comparison = packageOf(
    {
      exact: linesOf(EXACT),
      getters: linesOf(GETTERS),
      conversions: linesOf(CONVERSIONS),
      uncovered: linesOf(["({ __proto__: { b: 1 }, get a() { return delete this.b; }, b: 2 })"]),
    },
    PRELUDE,
  );
  expect(await comparison.onBoard("virtual")).toEqual({
    exact: (await comparison.inNode()).exact,
    getters: GETTERS.map(() => "This built-in cannot call a getter | "),
    conversions: CONVERSIONS.map(() => "Convert this value before you pass it | "),
    uncovered: ["A getter has deleted a property that hid an inherited one | "],
  });
});
