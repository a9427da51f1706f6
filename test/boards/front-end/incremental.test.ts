// @module-tag slow
// @module-tag checked
/**
 * A build that goes on from the last one has the outcome of a whole build, which `EditedApp` checks at each
 * save. Each save costs two builds, so only the hunt edits the language suites.
 */

import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { LastBuild } from "../../../boards/toolchain/front-end/incremental/last-build.ts";
import { byTier, drawVariants, IS_HUNT, seedsByTier } from "../../support/tier.ts";
import { Comparison, FIXTURES } from "../../support/typescript/compare.ts";
import { EditedApp, type Kept } from "../../support/typescript/edited-app.ts";
import { editedVersions } from "../../support/typescript/random-edits.ts";

const SLOW = { timeout: 300_000 };
const SEEDS = seedsByTier({ short: [1], hunt: 2 });
const EDITS = byTier({ short: 3, hunt: 25 });

/** The app logs what `part` returns. */
async function appWith(source: string): Promise<EditedApp> {
  const app = new EditedApp();
  await app.save({
    "part.ts": source,
    "app.ts": `import { every } from "tardigrade/firmware";
import { part } from "./part.ts";
export function setup() {
  every(5000, () => console.log("is " + part().toString()));
}`,
  });
  return app;
}

test.runIf(IS_HUNT).each(SEEDS)(
  "random edits give what a whole build gives, with seed %i",
  SLOW,
  async (seed) => {
    using app = new EditedApp();
    const kept: Kept[] = [];
    for (const files of editedVersions(seed, EDITS)) {
      kept.push(await app.save(files));
      const hasMistake = /note\(;|missing|count = '/.test(Object.values(files).join());
      expect(app.outcome).toMatch(hasMistake ? /\.ts:\d+:\d+ / : /tank\.ts:\d+.*burst/);
    }
    expect(kept.filter((one) => one === "code").length).toBeGreaterThan(EDITS / 4);
  },
);

test.runIf(IS_HUNT).each(
  drawVariants(
    readdirSync(FIXTURES).filter((name) => name !== "show.ts"),
    2,
  ),
)("%s shows what Node shows after an edit has switched on half of its cases", SLOW, async (name) => {
  using lastBuild = new LastBuild();
  const source = readFileSync(join(FIXTURES, name), "utf8");
  const options = { isDraft: true, collectsAlways: true, lastBuild };
  using comparison = new Comparison(source, { ...options, manifest: { layout: "large" } });
  let count = 0;
  const half = source.replace(/^export function \w+\(\).*\{$/gm, (head) =>
    count++ % 2 ? head : `${head}\nif (1 > 0) return undefined as never;`,
  );
  writeFileSync(join(comparison.folder, "cases.ts"), half);
  await buildApp({ ...options, path: join(comparison.folder, "app.ts"), board: "virtual" });
  writeFileSync(join(comparison.folder, "cases.ts"), source);
  expect(await comparison.onBoard("virtual")).toEqual(await comparison.inNode());
});

test("an app whose build finds that it needs a heap keeps its code too", SLOW, async () => {
  using app = new EditedApp();
  await app.save({
    "app.ts": `export function setup() {
  for (let turn = 0; turn < 30; turn++) new Uint8Array(20_000);
  console.log("one");
}`,
  });
  expect(await app.replace("app.ts", "one", "two")).toBe("code");
});

test("an app with a package keeps its code, until the package changes", SLOW, async () => {
  using app = new EditedApp();
  await app.save({
    "node_modules/counter/package.json": '{ "name": "counter" }',
    "node_modules/counter/index.js": "total = 10; exports.add = function (n) { return total += n; };",
    "app.ts": 'import { add } from "counter";\nexport function setup() { console.log(add(1)); }',
  });
  expect(await app.replace("app.ts", "add(1)", "add(add(1))")).toBe("code");
  await app.replace("node_modules/counter/index.js", "10", "20");
  expect(app.outcome).toContain("42");
});

test("a hang names its line after the function has moved, and after it has changed", SLOW, async () => {
  using app = await appWith("let n = 0;\nexport function part() {\n  while (n < 9) n ^= 1;\n  return n;\n}");
  expect(await app.replace("part.ts", "let n = 0;", "let n = 0;\nlet m = 1;\nm += n;")).toBe("code");
  expect(app.outcome).toContain("part.ts:5");
  expect(await app.replace("part.ts", "  while", "  m = 3;\n  while")).toBe("code");
  expect(app.outcome).toContain("part.ts:6");
});

test("an error names its line after a file has grown by many lines", SLOW, async () => {
  using app = await appWith("export const part = () => 1;");
  await app.replace("app.ts", "console.log(", `${"\n".repeat(100)}console.log([[]][1].length, `);
  expect(app.outcome).toContain("app.ts:104");
});

test("an edit in a function shows the type error that it causes in another file", SLOW, async () => {
  using app = await appWith("export function part() { return 1; }");
  await app.replace("part.ts", "return 1", "return null");
  expect(app.outcome).toMatch(/app\.ts:4:\d+ .*possibly 'null'/);
  await app.replace("part.ts", "return null", "return (");
  expect(await app.replace("part.ts", "return (", "return 2")).toBe("code");
  expect(app.outcome).toContain("is 2");
});

test("a closure can use other variables, and can begin to change one", SLOW, async () => {
  using app = await appWith(`export function part() {
  let one = [1], other = [2, 3];
  const read = () => { return one.length; };
  return read() + 10 * one.length;
}`);
  expect(await app.replace("part.ts", "return one", "return other")).toBe("code");
  expect(app.outcome).toContain("is 12");
  await app.replace("part.ts", "return other", "one = []; return other");
  expect(app.outcome).toContain("is 2");
});

test("a field can become wider, and a class can move or get another field", SLOW, async () => {
  using app = await appWith(`class Tank {
  level = 1;
  #rows = [7, 8];
  count() { return this.#rows.length; }
}
export function part() { const tank = new Tank(); tank.level = 2; return tank.level + tank.count(); }`);
  expect(await app.replace("part.ts", "level = 2", "level = 2.5")).toBe("code");
  expect(await app.replace("part.ts", "class", "const unused = 1;\nclass")).toBe("code");
  await app.replace("part.ts", "level = 1;", "spare = 5; level = 1;");
  expect(app.outcome).toContain("is 4.5");
});

test("a name can come to mean another function, and a table can change", SLOW, async () => {
  using app = await appWith(`const table = new Uint8Array([4, 5]);
function first() { return 1; }
export function part() { return first() + table[1]; }`);
  expect(await app.replace("part.ts", "{ return first", "{ const first = () => 2; return first")).toBe(
    "code",
  );
  await app.replace("part.ts", "[4, 5]", "[4, 5 + 1]");
  expect(app.outcome).toContain("is 8");
});

test("a warning that a whole build has given does not make the next save a whole build", SLOW, async () => {
  const part = `export function part() { const book = JSON.parse("{}"); book.grams = 1; return 7; }`;
  using app = await appWith(part);
  expect(await app.save({ "part.ts": `\n${part.replace("7", "8")}` })).toBe("code");
  expect(app.outcome).toMatch(/part\.ts:2: This may get a value.*is 8/s);
});

test("a missing capability is refused until its cause goes", SLOW, async () => {
  using app = await appWith(`import { event } from "tardigrade/firmware";
const IS_LOUD: boolean = true;
export function part() { if (IS_LOUD) event("loud"); return 1; }`);
  expect(app.outcome).toContain('the app needs "events"');
  await app.replace("part.ts", "true", "false");
  expect(app.outcome).not.toContain('the app needs "events"');
});

test("a kind of value that an edit removes no longer decides how a cast is checked", SLOW, async () => {
  using app = await appWith(`const state: { value: unknown } = { value: 1 };
export function part() { state.value = "text"; const level = state.value as number; return level; }`);
  expect(app.outcome).toContain("declared type");
  await app.replace("part.ts", "value: 1", 'value: ""');
  expect(app.outcome).toContain("is text");
});

test("an edit can make a narrowing in another file stale", SLOW, async () => {
  using app = await appWith("export const part = () => 1;");
  await app.save({
    "state.ts": `export const state: { value: number | string } = { value: 6 };
state.value = "text";
export function change(): void {}`,
    "part.ts": `import { change, state } from "./state.ts";
export function part() {
  if (typeof state.value !== "string") return "";
  change();
  const value = state.value;
  return value;
}`,
  });
  await app.replace("state.ts", "void {}", "void { state.value = 6; }");
  expect(app.outcome).toContain("is 6");
});
