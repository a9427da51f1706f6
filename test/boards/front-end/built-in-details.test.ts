// @module-tag slow
// @module-tag checked
/** The keys, the order of work and the messages of built-ins are those of Node, or the board throws. */
import { expect, test } from "vitest";
import { packageOf } from "../../support/typescript/package-of.ts";

const SLOW = { timeout: 240_000 };

test("errors, matches, aliases and `arguments` look as in Node", SLOW, async () => {
  using comparison = packageOf(
    {
      errors: `const late = new Error(), given = new Error("", { cause: 1 }), named = new Error("a");
        show(Object.hasOwn(late, "message"), Object.hasOwn(given, "message"), Object.hasOwn(new AggregateError([]), "errors"));
        late.code = 1; late.message = "m"; late.cause = undefined; late.name = "Error";
        given.message = "m"; given.cause = 2;
        Object.assign(named, { code: 1, name: "Named" });
        for (const one of [late, given, named, new Dry(), new Wet()]) show(Object.entries(one).join(";"), "cause" in one);`,
      printed: String.raw`if (typeof process !== "undefined") Error.stackTraceLimit = 0;
        const coded = Object.assign(new RangeError("too\nhot", { cause: new Error("why") }), { code: "HOT" });
        console.log(coded, [new AggregateError([new TypeError("a")], "all")], { dry: new Dry() }, [new Wet(), coded]);
        for (let length = 44; length < 50; length++) console.log(Object.assign(new Error("e"), { code: "x".repeat(length) }));
        const map = new Map([["a", 1], ["b", 2]]), rest = map.values(), set = new Set([1]);
        rest.next();
        console.log(rest, map.keys(), map.entries(), set.values(), set.entries(), new Set().keys());
        console.log(rest.next());
        console.log([].keys(), ""[Symbol.iterator](), "a".matchAll(/a/g), { a: 1, [Symbol.for("b")]: 2 });`,
      described: `const target = {}, key = Symbol.for("c");
        show(outcome(() => Object.defineProperties(target, { a: { value: 1 }, b: { get: 1 } })), "a" in target);
        show(Object.defineProperties(target, { [key]: { value: 3 } })[key]);
        function named() {}
        named.toJSON = () => "a function";
        show(JSON.stringify([named, () => 1]));`,
      matches: `const match = /(?<unit>b)/.exec("ab");
        show(Object.keys(match), Object.getOwnPropertyNames(match), Object.values(match).slice(0, 4), Object.getOwnPropertyNames(/a/));
        show("index" in match, "index" in [], Object.hasOwn(match, "groups"), match[pick("input")]);
        show(Object.getPrototypeOf(match.groups), pick("toString") in match.groups, "ab".replace(/(?<x>b)/, "$<x>$<y>!"));`,
      aliases: `const { iterator } = { iterator: [][Symbol.iterator] };
        show(Set.prototype.keys === Set.prototype.values, iterator === [].values, iterator === ""[Symbol.iterator]);
        show(new Map()[Symbol.iterator] === Map.prototype.entries, Number.parseInt === parseInt, Uint8Array.of === Int8Array.of);
        show(Uint8Array.prototype.at === Int8Array.prototype.at, Uint8Array.prototype.toString === [].toString);`,
      statics: `const { resolve } = Promise, { of } = Uint8Array, kept = Promise;
        show(outcome(() => typeof resolve(1)), outcome(() => of(1)), of.call(Int8Array, 255), typeof kept.resolve(1), (0, Array.of)(1, 2));`,
      imitations: `const tag = (one) => Object.prototype.toString.call(one), list = all(1, 2);
        show(Array.isArray(list), list instanceof Array, tag(list), String(list), tag([]), [list, []].map(Array.isArray));
        list[1] = 3;
        show([...list], [].slice.call(list), list.length, tag(Number.prototype), Array.isArray(Array.prototype));`,
      inherited: `for (const key of ["constructor", "__proto__", "valueOf", "a", "value", ""])
          show(key in JSON.parse('{"a":1}'), key in { a: 1 }, key in Object.create(null));`,
      order: `const loud = (name, value) => ({ valueOf() { show(name); return value; }, toString() { show(name); return name; } });
        show(loud("a", 1) > loud("b", 2), loud("c", 1) >= loud("d", 2), Math.hypot(...[loud("e", 3), loud("f", 4)]));
        const table = {}, note = (name) => (show(name), name);
        table[loud("g")] = 1;
        show(table[loud("h")], loud("i") in table, new Uint8Array(2).fill(loud("j", 1)));
        [table[note("k")] = note("l")] = [];
        ({ none: table[note("m")] = note("n") } = {});`,
    },
    `function pick(name) { return [name, "other"][Date.now() < 0 ? 1 : 0]; }
    function all() { return arguments; }
    class Dry extends Error { constructor() { super(); this.message = "dry"; this.name = "Dry"; this.level = 1; } }
    class Wet extends Error { constructor() { super("wet"); this.name = "Wet"; this.message = "very"; this.cause = 1; } }`,
  );
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});

test("what would differ in its order or its kind throws", SLOW, async () => {
  const lines = [
    "'a'.padStart(1, loud)",
    "'aa'.replace(/a/g, loud)",
    "[].indexOf(1, loud)",
    "'a'.repeat([loud])",
    "Object.defineProperty({}, 'a', { get value() { return 1; } })",
    "Array.of.call(function () {}, 1)",
    "JSON.stringify(Number.prototype)",
    "JSON.stringify(all(1))",
    "[].concat(all(1))",
    "all(1).slice",
    "all(1).length = 0",
    "all(1)[1] = 0",
  ];
  using comparison = packageOf(
    { run: lines.map((code) => `show(outcome(() => { ${code}; }));`).join("\n") },
    "var loud = { toString() { return '1'; } }; function all() { return arguments; }",
  );
  expect(await comparison.onBoard("virtual")).toEqual({ run: lines.map(() => "TypeError") });
});

test("sort compares the same pairs as in Node, and JSON's errors have Node's messages", SLOW, async () => {
  using comparison = packageOf({
    sort: `let seed = 1;
      const random = (count) => (seed = (seed * 75) % 65537) % count;
      const comparers = [(a, b) => a - b, (a, b) => (a > b ? 1 : 0), (a, b) => (random(9) ? a - b : b - a)];
      for (const length of [0, 1, 5, 7, 8, 20, 63, 64, 150, 333])
        for (const [kind, compare] of comparers.entries()) {
          const list = Array.from({ length }, (_, at) => (kind === 1 || length === 150 ? random(99) : (at * 3) % 200));
          for (const one of [Uint8Array.from(list), list]) {
            let hash = 0;
            const add = (value) => (hash = (hash * 31 + value) % 1000003);
            one.sort((a, b) => (add(a), add(b), compare(a, b))).forEach(add);
            show(length, hash);
          }
        }`,
    plainSort: `const list = Array.from({ length: 70 }, (_, at) => ((at * 37) % 23) - 11);
      show([...list].sort((a, b) => a - b), [...list].sort((a, b) => b - a), [...list, "b", null, undefined, true, "a"].sort());
      show([0, -0, 1, 0, -0, -1].sort((a, b) => a - b).map((one) => 1 / one));`,
    json: String.raw`const texts = ["", " ", "undefined", "[object Object]", "{", "{a", '{"a"', '{"a":1,"b"2', '{"a":1,}', '{"a":1 2', "[1,]", "[1 2",
        "[1", "1 2", "01", "[-01]", "-", "1.", "1e", "[1e-x]", "+1", "tru", "tr1", 'nul"', "x", '"a', '"\n"', '"\\x"', '"\\', '"\\u12"', '"\\€"',
        '[\r\n1,\n\r 2 x', "<html><body>Not found</body></html>", '[1, 2, 3, 4, 5, oops, 6, 7, 8, 9]', '[1, 2, 3, 4, 5, 6, 7, oops]'];
      for (const text of texts) try { JSON.parse(text); } catch (error) { show(error.message); }`,
  });
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});
