// @module-tag slow
// @module-tag checked
/** Packages in the forms in which they are published: how the build finds, checks, runs and refuses them. */

import { join } from "node:path";
import { expect, test } from "vitest";
import { Comparison } from "../../support/typescript/compare.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const SLOW = { timeout: 120_000 };

function app(imports: string, calls: string, packages: Record<string, string>): Comparison {
  const files = Object.fromEntries(
    Object.entries(packages).map(([name, text]) => [`node_modules/${name}`, text]),
  );
  const source = `${imports}\nimport { outcome, show } from "./show.ts";\nexport function run() { ${calls} }`;
  return new Comparison(source, { files, isDraft: true, collectsAlways: true });
}

const BOX = {
  "box/package.json": '{ "type": "module", "exports": { "types": "./box.d.ts", "import": "./box.js" } }',
  "box/box.js": "export class Box { constructor(value) { this.value = value; } }",
  "box/box.d.ts": "export declare class Box<T> { constructor(value: T); readonly value: T; }",
};

test("CommonJS, UMD and compiled classes give what they give in Node", SLOW, async () => {
  using comparison = app(
    `import { Box } from "box"; import Counter from "umd"; import cycle from "cycle"; import { Fast, Limit } from "classes";
class Steps extends Counter { twice() { return super.add(2) + super.add.call(this, 0); } }`,
    `const steps = new Steps(); show(new Box<number>(3).value, steps.twice(), steps instanceof Counter, Counter.made);
show(cycle.seen, cycle.version, cycle.late(), cycle.late(), cycle.order, outcome(() => cycle.frozen()));
show(new Fast().limit(), Fast.max, new Fast() instanceof Limit, Limit.name, outcome(() => Limit()));`,
    {
      ...BOX,
      "umd/index.js": `(function (root, make) {
  if (typeof define === "function" && define.amd) define(make);
  else if (typeof module === "object" && module.exports) module.exports = make(); else root.Counter = make();
})(this, function () {
  function Counter() { this.count = 0; Counter.made++; }
  Counter.made = 0; Counter.prototype.add = function (n) { return this.count += n; }; return Counter;
});`,
      "cycle/package.json": '{ "version": "1.2.3", "exports": { "default": "./a.js" } }',
      "cycle/a.js": `exports.order = ["a"]; exports.seen = require("./b"); exports.version = require("./package.json").version;
exports.late = function () { return require("./c").next(); };
exports.frozen = function () { var o = Object.freeze({ a: 1 }); o.a = 2; return o.a; };`,
      "cycle/b.js": 'var a = require("./a"); a.order.push("b"); module.exports = Object.keys(a);',
      "cycle/c.js":
        'require("./a").order.push("c"); total = 0; exports.next = function () { return ++total; };',
      "classes/limit.js":
        "module.exports = class Limit { limit() { return Limit.max; } }; module.exports.max = 7;",
      "classes/index.js": `const Limit = require("./limit"); exports.Limit = Limit;
exports.Fast = class extends Limit { limit() { return 2 * super.limit(); } };`,
    },
  );
  const expected = await comparison.inNode();
  expect(expected.run).toHaveLength(3);
  expect(await comparison.onBoard("virtual")).toEqual(expected);
});

test("the field `module` is preferred, and code that cannot be reached is not judged", SLOW, async () => {
  using comparison = app('import { half } from "both";', "show(half(5));", {
    "both/package.json": '{ "main": "main.js", "module": "module.js" }',
    "both/main.js": 'exports.half = eval("(n) => n / 2");',
    "both/module.js": `const cache = new WeakMap(), tag = Symbol("tag");
export class Table extends Map { [tag]() {} }
export async function* all() { yield cache.get(new Proxy({}, {})); }
export function half(n, isSlow) { return isSlow ? eval("n / 2") : n / 2; }`,
  });
  expect(await comparison.onBoard("virtual")).toEqual({ run: ["2.5"] });
});

test("an app is checked against a package's declarations", SLOW, async () => {
  using comparison = app('import { Box } from "box";', 'new Box<number>("3");', BOX);
  await expect(comparison.built()).rejects.toThrow(/cases\.ts:3:.*'string' is not assignable to .*'number'/);
});

test.each([
  ["return new Proxy({}, {});", "Proxy is not supported"],
  ['return require("fs");', 'The module "fs" is not installed'],
  ["var list = []; list.label = 1;", "This throws a TypeError whenever it runs"],
  ["n = 2; return arguments[0];", "Outside strict mode, `arguments` changes"],
])("a refusal names the package and the reason: %s", SLOW, async (code, reason) => {
  using comparison = app('import call from "@scope/odd";', "call(1);", {
    "@scope/odd/index.js": `module.exports = function (n) { ${code} };`,
  });
  await expect(comparison.built()).rejects.toThrow(`In the package "@scope/odd": ${reason}`);
});

test.each([
  ["var all = []; for (;;) all.push(new Uint8Array(9000));", "runs out of memory"],
  ["(function () { this.Odd = 1; })();", "stops"],
])("a package whose top level fails is named: %s", SLOW, async (code, reason) => {
  using comparison = app('import "odd";', "", { "odd/index.js": `if (Date.now() >= 0) { ${code} }` });
  await expect(comparison.built()).rejects.toThrow(`odd/index.js:1: top level or setup() ${reason}`);
});

test("an alias from `paths` in tsconfig.json leads to its file, but not in a package", SLOW, async () => {
  using comparison = new Comparison(
    `import { twice } from "@/lib"; import { half } from "maths"; import { show } from "./show.ts";
export function run() { show(twice(4), half(4)); }`,
    {
      files: {
        "tsconfig.json": '{ "extends": "./config/base.json" }',
        "config/base.json":
          '{ "compilerOptions": { "paths": { "@/*": ["../src/*"], "two": ["../src/two.ts"], } } }',
        "src/lib.ts": 'import { two } from "two"; export const twice = (n: number) => two * n;',
        "src/two.ts": "export const two = 2;",
        "node_modules/maths/index.js": 'var two = require("two"); exports.half = (n) => n * two.inverse;',
        "node_modules/two/index.js": "exports.inverse = 0.5;",
      },
      isDraft: true,
    },
  );
  const { gateway, clock } = await (await quickFirmware(join(comparison.folder, "app.ts"))).start();
  await gateway.command("run", { index: 0 });
  await gateway.command("read");
  await clock.advance(200);
  expect(gateway.logs()).toEqual(["8 | 2¶"]);
});
