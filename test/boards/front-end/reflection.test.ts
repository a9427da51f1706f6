// @module-tag slow
// @module-tag checked
/** What packages do with the built-in objects gives Node's result, or throws. */
import { expect, test } from "vitest";
import { translation } from "../../support/typescript/drafts.ts";
import { packageOf } from "../../support/typescript/package-of.ts";

const SLOW = { timeout: 240_000 };

test("hidden keys, array-like objects, hoisted functions and dates are as in Node", SLOW, async () => {
  using comparison = packageOf(
    {
      hiddenKeys: `show(Object.getOwnPropertyNames(Dimmer.prototype), Object.keys(Dimmer.prototype));
        show(["on", "dim", "constructor"].map((key) => Object.hasOwn(Dimmer.prototype, key)));
        show(["on", "dim", "none"].map((key) => typeof Dimmer.prototype[key]));
        show(Object.hasOwn(Math, "sin"), Object.hasOwn(Array.prototype, "map"), Object.hasOwn(Lamp, "all"));
        show(["name", "prototype"].map((key) => [mode, () => 1].map((one) => Object.hasOwn(one, key))));`,
      arrayLikes: `var bytes = Uint8Array.of(1, 2), sparse = { length: 3, 0: "a", 2: "c" }, all = Array.prototype;
        all.forEach.call(bytes, function (byte, at, same) { same[at] = byte ^ this.mask; }, { mask: 255 });
        show(bytes, all.map.call(bytes, (byte) => byte * 2), all.filter.call("abc", (one) => one > "a"));
        show(all.every.call(sparse, (one, _, same) => one && same === sparse), all.some.call(sparse, (one) => !one));
        show(all.find.call(sparse, (one) => one), all.findLast.call(sparse, (one) => one));
        show(all.findIndex.call(sparse, (one) => !one), all.findLastIndex.call(sparse, (one) => one === 1));
        show(all.reduce.call(sparse, (a, b) => a + b), all.reduceRight.call(sparse, (a, b) => a + b, ">"));
        show(outcome(() => all.reduce.call({ length: 1 }, (a) => a)), Object.keys(all.slice.call(sparse)));`,
      hoisting: `var seen = [];
        function choose(isFast) { if (isFast) { function mode() { return "fast"; } } return mode(); }
        show(choose(true), outcome(() => choose(false)), mode());
        function step() { return 0; }
        for (let n = 1; n < 3; n++) { seen.push(step()); function step() { return n; } }
        show(seen, step());
        (function () { show(arguments.length); var arguments = "own"; show(arguments); })(1, 2);
        (function (kept) { let also = 2; { function kept() {} function also() {} } show(kept, also); })(1);
        (function () { "use strict"; { function mode() { return "inner"; } } show(mode()); })();`,
      prototypes: `const all = [Lamp.prototype, Array.prototype, Object.prototype];
        for (const one of [new Dimmer(), [], Object.prototype]) show(all.map((each) => each.isPrototypeOf(one)));`,
      declarations: `const wrapped = (function () {}), last = (0, function () {}), limit = 1;
        show(wrapped.name, last.name, outcome(() => { limit = 2; }), limit);`,
      dates: `var date = new Date(0);
        for (const unit of ["Date", "Hours"]) date["setUTC" + unit](2);
        show(date.toISOString(), ["Day", "Month"].map((unit) => date["get" + unit].call(date)));`,
    },
    `class Lamp { on() {} static all() {} }
    class Dimmer extends Lamp { dim() {} get level() { return 1; } set level(_) {} #check() {} }
    function mode() { return "plain"; }`,
  );
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});

test("the build names each line that can get a value which it does not support", SLOW, () => {
  using comparison = packageOf({
    read: "for (const one of [{ size: 1 }, new Map()]) show(one[outcome(() => 'size')]);",
    write: "for (const one of [{}, []]) one.label = 1;",
    symbol: "for (const key of ['size', Symbol()]) show({ size: 1 }[key]);",
    supported: "for (const one of [{ size: 1 }, new Map()]) show(one.size);",
    bigint: "for (const one of [1, BigInt(2)]) show(one - 1);",
    sharesItsConversion: "for (const one of [1, '2']) show(one - 1);",
    text: "for (const one of [{}, show]) show(String(one));",
    parsed: "JSON.parse(outcome(() => '{}')).label = 1;",
    element: "show(Math.max(...[1, BigInt(2)]));",
    sharesItsLoop: "show(Math.max(...[1, '2']), [1, [2]].join(), String({ show }));",
    nested: "show([1, [2, show]].join());",
    result: "show([1, 2].sort((a, b) => (a < b ? -1 : BigInt(1))));",
    field: "for (const one of [{ valueOf: () => BigInt(1) }]) show(one - 1);",
    index: "for (const one of [Uint8Array.of(1), new Map()]) show(one[0]);",
  });
  const { diagnostics, warnings } = translation(comparison.folder);
  expect(diagnostics).toEqual([]);
  expect(warnings.toSorted(new Intl.Collator("en", { numeric: true }).compare)).toEqual([
    expect.stringMatching(/parts\/index\.js:2: .*may get a value .*: A computed key is not supported/),
    expect.stringMatching(/parts\/index\.js:3: .*may get a value .*: This property cannot be added/),
    expect.stringMatching(/parts\/index\.js:4: .*may get a value .*: A symbol can be a key only/),
    expect.stringMatching(/parts\/index\.js:6: .*may get a value .*: Arithmetic on a bigint/),
    expect.stringMatching(/parts\/index\.js:8: .*may get a value .*: A function cannot be converted/),
    expect.stringMatching(/parts\/index\.js:9: .*cannot be added.*Array\.isArray/),
    expect.stringMatching(/parts\/index\.js:10: .*may get a value .*: Arithmetic on a bigint/),
    expect.stringMatching(/parts\/index\.js:12: .*may get a value .*: A function cannot be converted/),
    expect.stringMatching(/parts\/index\.js:13: .*may get a value .*: Arithmetic on a bigint/),
    expect.stringMatching(/parts\/index\.js:14: .*may get a value .*: .* a bigint/),
  ]);
});

test("conversions, descriptors and iterators follow Node's rules", SLOW, async () => {
  using comparison = packageOf({
    conversions: `const seven = { toString() { return 7; } }, eight = { toString: null, valueOf() { return 8; } };
        const never = { toString() { return {}; } };
        show(seven * 2, seven + 1, String(seven), String(eight), +{ valueOf: 1, toString: () => null });
        show(outcome(() => +never), outcome(() => String(never)), new Date(seven).getTime());
        show(Date.parse("-000000-01-01T00:00Z"), outcome(() => Number.prototype.valueOf.call(seven)));`,
    descriptors: `const lamp = {}, get = () => 1;
        for (const one of [{ get, value: 1 }, { get, writable: false }, { set: null }, 5, Symbol()])
          show(outcome(() => Object.defineProperty({}, "level", one).level));
        Object.defineProperty(lamp, "level", { get, enumerable: true, configurable: true });
        show(Object.defineProperty(lamp, "level", { enumerable: undefined }).level, Object.keys(lamp));
        show(Object.defineProperty(lamp, "level", { get: undefined }).level);
        Object.defineProperty(lamp, "level", { writable: true, configurable: false }).level = 3;
        show(delete lamp.level, delete lamp.other, delete [].length, lamp.level);`,
    iterators: `const over = (iterator) => ({ [Symbol.iterator]: () => iterator });
        for (const end of [null, () => ({}), () => 1])
          show(outcome(() => { for (const one of over({ next: () => ({ value: 4 }), return: end })) return one; }));
        show([...over({ next: () => ({ done: true, get value() { show("read"); } }) })]);
        show(outcome(() => { const [] = over(null); }));`,
  });
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});

test("classes, scopes and wrong calls of built-ins give Node's results and errors", SLOW, async () => {
  using comparison = packageOf(
    {
      classes: `show(Valve.prototype.kind, (Valve.prototype.kind = "ball"), Valve.last, new Valve().open());
        show(outcome(() => Valve.flowOf({})), outcome(() => Gate.count()), Valve.Meter.read(new Valve()));
        show(Object.getPrototypeOf(Gate) === Valve, Object.getPrototypeOf(RangeError) === Error);
        show((new Valve().size = 2), outcome(() => new Valve().peek()));`,
      scopes: `show(outcome(() => ((low = high, high) => low)()), ((low, high = low) => high)(2));
        show(outcome(() => { for (const one of [one]); }), (function own() { own = 1; return typeof own; })());
        show(outcome(function own() { "other"; "use strict"; own = 1; }));`,
      builtIns: `show(TypeError.prototype.name, Array.prototype.length, Function.prototype());
        show(new Map()[Symbol.toStringTag], Object.prototype.toString.call(Math));
        for (const one of [[].keys(), "a"[Symbol.iterator](), new Map().keys(), new Set().keys(), "a".matchAll(/a/g), (function* () {})()])
          show(Object.prototype.toString.call(one), one[Symbol.toStringTag]);
        show(Array.prototype.concat.call({ length: 3 }, [1]));
        function named() {}
        named.name = "other";
        named.prototype = 1;
        show(named.name, outcome(() => ({}) instanceof named));`,
      wrongCalls: `for (const call of [
          () => Set(), () => Uint8Array(2), () => new Math(), () => new parseInt("1"), () => "a".includes(/a/),
          () => Object.setPrototypeOf(null, {}), () => Object.defineProperties(1, {}), () => (() => 1).apply(null, 1),
          () => Function.prototype.bind.call({}), () => Object.prototype.isPrototypeOf.call(null, {}),
        ]) show(outcome(() => typeof call()));`,
    },
    `class Valve {
      #flow = 3; static #count = 1; static last;
      static Meter = class { static read(valve) { return valve.#flow; } };
      static flowOf(one) { return one.#flow; } static count() { return this.#count; }
      get kind() { return "gate"; } set kind(name) { Valve.last = name; } get size() { return 1; }
      set #code(_) {} peek() { return this.#code; } open() { return 1; } open() { return 2; }
    }
    class Gate extends Valve {}`,
  );
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});

test(
  "what a board cannot do as Node does throws, and the build names the line where it knows",
  SLOW,
  async () => {
    const named = {
      "cannot be deleted": "delete JSON.parse;",
      "no common base class": "Object.getPrototypeOf(Uint8Array);",
      "has no prototype": "(function* () {}).prototype;",
      "no classes of their own": "[].keys().constructor;",
      "does not know its length": "String.fromCharCode.length;",
      "name from such a key": "({ ['on']() {} }).on.name;",
      "has no size": "Map.prototype.size;",
      "has no toLocaleString": "var kept = Number.prototype.toLocaleString; kept.call(1);",
      "`caller`": "(() => 1).caller = 1;",
      "is no constructor": "new (function () {}.bind(null))();",
    };
    const lines = [
      ...Object.values(named),
      "new Pump().start();",
      "delete Pump.prototype[pick('start')];",
      "'a'[pick('charAt')];",
      "(1)[pick('toFixed')];",
      "[1][pick('map')];",
      "Uint8Array.of(1)[pick('byteLength')];",
      "pick[pick('call')];",
      "JSON.parse('{}')[pick('constructor')];",
      "new Pump()[pick('toString')];",
      "var { [pick('valueOf')]: found } = {};",
      "pick('push') in [];",
      "({})[pick('__proto__')] = {};",
      "new Stolen();",
      "Object.defineProperty(new Pump(), pick('start'), { value: 1 });",
      "pick[pick('prototype')];",
      `Object.assign({}, JSON.parse('{"__proto__":{}}'));`,
      "'a'[[pick('charAt')]];",
      "Object.freeze(Array.prototype);",
      "(function () { return typeof this; }).call(1);",
    ];
    using comparison = packageOf(
      Object.fromEntries(lines.map((code, at) => [`case${at}`, `show(outcome(() => { ${code} }));`])),
      `function pick(name) { return [name, "other"][Date.now() < 0 ? 1 : 0]; }
    class Pump { start() { super.isOn = true; } }
    function Other() { return {}; } class Stolen extends Other {}`,
    );
    const shown = Object.values(await comparison.onBoard("virtual"));
    expect(lines.filter((_, at) => shown[at]?.join() !== "TypeError")).toEqual([]);
    const { warnings } = translation(comparison.folder);
    for (const [at, cause] of Object.keys(named).entries())
      expect(warnings).toContainEqual(expect.stringMatching(`index.js:${at + 4}: .*TypeError: .*${cause}`));
  },
);

test("a promise that gets an object with a `then` is rejected", SLOW, async () => {
  using comparison = packageOf({
    run: `var later = {}, note = (error) => show(error.name);
      later.then = (resolve) => resolve(1);
      Promise.resolve(later).catch(note);
      (async () => later)().catch(note);
      Promise.resolve(JSON.parse('{"then":2}')).then((value) => show(value.then));`,
  });
  expect(await comparison.onBoard("virtual")).toEqual({ run: ["TypeError", "TypeError", "2"] });
});

test(
  "super(), inherited attributes, patterns and `this` outside strict mode are as in Node",
  SLOW,
  async () => {
    using comparison = packageOf(
      {
        superCalls: `for (const count of [0, 1, 2]) show(outcome(() => new Uneven(count).size));
        show(outcome(() => new Early().size), order, new Assigning().level, Object.keys(new Assigning()));`,
        attributes: `"use strict"; var child = Object.create(Object.freeze({ a: 1 }));
        show(outcome(() => (child.a = 2)), outcome(() => (child.b = 2)), Object.keys(child));
        var source = { [Symbol.toStringTag]: "Tag", *[Symbol.iterator]() { yield 1; } };
        show([...{ ...source }], String(Object.assign({}, source)));`,
        keys: `var record = JSON.parse('{"__proto__":1}'), bare = Object.create(null);
        show(record.__proto__, Object.getPrototypeOf(record) === Object.prototype, Object.hasOwn(/a/, "lastIndex"));
        for (const key of ["toString", "__proto__"]) show(bare[key], key in bare, (bare[key] = 1), bare[key]);
        for (const key of ["map", "none", "0"]) show("a"[key], ({})[key], (1)[key]);
        show((async () => {}).constructor.name, (function* () {}).constructor === Function);`,
        patterns: `function* steps() { try { show("one"); yield; show("two"); yield [2]; yield 3; } finally { show("closed"); } }
        var [a = show("default"), [b]] = steps();
        var [c = show("default"), ...rest] = steps();
        show(a, b, c, rest, outcome(() => { var [[d]] = steps(); }));`,
        classes: `"use strict"; Object.freeze(Fixed); Object.freeze(Fixed.prototype);
        show(outcome(() => Fixed.count++), outcome(() => (new Fixed().run = 1)), new Reading().seen);
        var result = { value: 1, done: false }, source = { [Symbol.iterator]: () => ({ next: () => result }) };
        show((function* () { yield* source; })().next() === result);`,
        declarations: `show(beforeClass, new Later().size, Later.make() instanceof Later);
        show(typeof loose, outcome(() => loose), (loose = undefined), loose, (loose = 1), typeof loose);`,
        plainCalls: `function own() { return this; }
        show(own() === globalThis, own.call(null) === globalThis, own.call(own) === own);
        show((function () { "use strict"; return this; })());`,
      },
      `var order = [], beforeClass = [() => new Later(), () => Later.make(), () => 1 instanceof Later, () => Later].map((use) => {
      try { return typeof use(); } catch (error) { return error.name; }
    });
    class Later { size = 3; static make() { return new Later(); } }
    class Base { size = 1; }
    class Uneven extends Base { constructor(count) { for (let n = 0; n < count; n++) super(); } }
    class Early extends Base { constructor() { this.size = 2; super(); } }
    class Unused extends (order.push("base"), Base) { [order.push("name")]() {} }
    function Old() {} Object.defineProperty(Old.prototype, "level", { get: () => 9, set() {} });
    class Reading extends Old { seen = this.level; level = 2; }
    class Fixed { static count = 0; run() {} }
    class Assigning extends Old { constructor() { super(); this.level = 1; } }`,
    );
    expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
  },
);

test("a package finds the global object, and its WeakMap keeps nothing alive", SLOW, async () => {
  using comparison = packageOf({
    root: `var root = (typeof global == "object" && global.Object === Object && global) || Function("return this")();
      show(root === globalThis, root.Math.max(1, 2), typeof root.document);`,
    // Together the values are larger than the heap, and each refers to its own key.
    cache: `var cache = new WeakMap(), kept = {};
      cache.set(kept, "kept");
      for (var turn = 0; turn < 30; turn++) {
        var key = {};
        cache.set(key, [key, new Uint8Array(4000)]);
        new WeakMap().set(kept, new Uint8Array(4000));
      }
      show(cache.get(kept), cache.get(key)[0] === key);`,
  });
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});
