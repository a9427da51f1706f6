// @module-tag slow
/** What the toolchain says to people who know TypeScript: each mistake with what to write instead. */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { buildApp } from "../../boards/toolchain/build.ts";
import { parseManifest } from "../../boards/toolchain/manifest.ts";
import { allocationPath } from "../../boards/toolchain/wasm/call-graph.ts";
import { CAPABILITIES } from "../../protocols/table.ts";
import { createAppFolder } from "../support/boards/app-folder.ts";
import { byTier } from "../support/tier.ts";

const ROOT = join(import.meta.dirname, "../..");
const EVERYTHING = Object.keys(CAPABILITIES);
let folder = "";
let count = 0;

beforeAll(() => {
  folder = createAppFolder("toolchain");
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Writes an app of these lines beside a manifest that allows everything. */
function app(
  source: string,
  manifest: unknown = {
    name: "trial",
    version: "1.0.0",
    language: "assemblyscript",
    capabilities: EVERYTHING,
  },
): string {
  count += 1;
  const home = join(folder, `app-${count}`);
  mkdirSync(home);
  if (manifest !== null) writeFileSync(join(home, "app.json"), JSON.stringify(manifest));
  writeFileSync(join(home, "app.ts"), source);
  return join(home, "app.ts");
}
const build = (source: string) => buildApp({ path: app(source), board: "virtual", isDraft: true });
const refused = (code: string, words: RegExp) =>
  expect.objectContaining({ code, message: expect.stringMatching(words) });

describe("says what to write instead of", () => {
  test.each([
    [
      "a closure",
      `import { every } from "tardigrade/firmware";\nexport function setup(): void { let count = 0; every(1000, () => { count += 1; }); }`,
      "BUILD_CLOSURE",
      /top-level `let`/,
    ],
    ["console", `export function setup(): void { console.log("x"); }`, "BUILD_IMPORT", /line\("text "\)/],
    [
      "setInterval",
      `export function setup(): void { setInterval(setup, 1000); }`,
      "BUILD_TYPE",
      /every\(periodMs, callback\)/,
    ],
    [
      "a Node module",
      `import { readFileSync } from "node:fs";\nexport function setup(): void { readFileSync("x"); }`,
      "BUILD_IMPORT",
      /no Node modules/,
    ],
    [
      "a file that is not there",
      `import { help } from "./helper";\nexport function setup(): void { help(); }`,
      "BUILD_IMPORT",
      /beside it/,
    ],
    [
      "an export that is not there",
      `import { reboot } from "tardigrade/firmware";\nexport function setup(): void { reboot(); }`,
      "BUILD_IMPORT",
      /docs\/reference\/firmware.md/,
    ],
    [
      "a driver that is not there",
      `import { Bmp280 } from "tardigrade/firmware/drivers/bmp280";`,
      "BUILD_IMPORT",
      /bme280, button, dht22, ds18b20, ds3231, gps/,
    ],
    [
      "a callback that uses the variable in whose declaration it is passed",
      `import { after, cancel } from "tardigrade/firmware";\nconst id = after(9, tick);\nfunction tick(): void { cancel(id); }\nexport function setup(): void {}`,
      "BUILD_FAILED",
      /pass it in setup/,
    ],
    ["any", `let x: any = 1;\nexport function setup(): void { x = 2; }`, "BUILD_TYPE", /f64 or i32/],
    [
      "unknown",
      `let x: unknown = 1;\nexport function setup(): void { x = 2; }`,
      "BUILD_TYPE",
      /Name the type/,
    ],
    [
      "a Promise",
      `export function setup(): Promise<void> { return Promise.resolve(); }`,
      "BUILD_TYPE",
      /every\(\)|timer/,
    ],
    [
      "async",
      `export async function setup(): Promise<void> { await setup(); }`,
      "BUILD_TYPE",
      /Nothing waits/,
    ],
    [
      "an object literal",
      `export function setup(): void { const o = { a: 1 }; if (o.a > 0) setup(); }`,
      "BUILD_TYPE",
      /Declare a class/,
    ],
    ["a union", `let x: i32 | f64 = 1;\nexport function setup(): void { x = 2; }`, "BUILD_TYPE", /one type/],
    ["Date", `export function setup(): void { if (Date.now() > 0) setup(); }`, "BUILD_IMPORT", /now\(\)/],
    [
      "Math.random",
      `let x: f64 = 0;\nexport function setup(): void { x = Math.random(); }`,
      "BUILD_IMPORT",
      /random\(\) from/,
    ],
    ["try", `export function setup(): void { try { setup(); } catch (e) { } }`, "BUILD_TYPE", /status/],
  ])("%s", async (_name, source, code, words) => {
    await expect(build(source).then(() => "built")).rejects.toEqual(refused(code, words));
  });

  // The parser stops there, so each is a build of milliseconds.
  test.each([
    ["const x = p?.x;", /no `\?\.`.*!= null/],
    ["const x = p ?? 2;", /no `\?\?`.*isNaN/],
    ["const { x } = point;", /const x = point\.x;/],
    ["const [x, y] = list;", /const x = list\[0\]/],
    ["for (const x in [1]) {}", /let i = 0/],
    ["const n = 10n;", /i64/],
  ])("%s, with the place", async (line, words) => {
    const error = await build(`export function setup(): void {\n  ${line}\n}`).catch(
      (reason: Error) => reason,
    );
    expect((error as Error).message).toMatch(words);
    expect((error as Error).message).toMatch(/app\.ts:2:\d+ {2}/);
    expect((error as Error).message).toContain(line);
  });
  test.each([
    ["function f({ x }: P): void {}", /a name and a type/],
    ["type P = { x: number };", /class Point/],
    ["function noResult() {}", /void if it returns nothing/],
    ["class Pid {\n  private sum = 0;\n}", /app\.ts:2:11 .*write `sum: f64 = 0`.*private sum = 0;/s],
    ["class A { #n: i32 = 0; }", /`private n`/],
    ['import type { Args } from "tardigrade/firmware";', /Remove the word `type`/],
  ])("%s, at top level", async (line, words) => {
    await expect(build(`${line}\nexport function setup(): void {}`)).rejects.toEqual(
      refused("BUILD_TYPE", words),
    );
  });
  test("mistakes of types, each in its line", async () => {
    const mistakes: readonly (readonly [line: string, words: RegExp])[] = [
      ["for (const x of list) n += x;", /let i = 0/],
      ["untyped(1);", /level: f64/],
      ["const p: P = { x: 1 };", /class Point/],
      ["f.toFixed(1);", /number\(value, 1\)/],
      ["JSON.stringify(1);", /record\(value\)/],
      ["const longer = [...list, 2];", /in a loop/],
      ["Math.max(...list);", /in a loop/],
      ["every(9, a.tick);", /top-level function that calls it/],
      ['a["x"] = 1;', /point\.x/],
      ["every(setup, 9);", /every\(1000, tick\)/],
      ["onShadow(setup);", /import \{ onShadow \}/],
      ["digitalWrite(1, 1);", /new Output/],
      ["setTimeout(setup, 9);", /after\(ms, callback\)/],
      ["delay(9);", /after\(ms, callback\)/],
      ["new DHT22(2);", /\{ Dht22 \} from "tardigrade\/firmware\/drivers\/dht22"/],
    ];
    const head = [
      'import { every } from "tardigrade/firmware";',
      "class A { x: i32 = 0; tick(): void {} }",
      "interface P { x: number }",
      "function untyped(level): void {}",
      "const a = new A(); const list = [1]; let n = 0; let f: f64 = 1;",
      "export function setup(): void {",
    ];
    const source = [...head, ...mistakes.map(([line]) => line), "}"].join("\n");
    const error = (await build(source).catch((reason: Error) => reason)) as Error;
    const told = error.message.split(/\n(?=\S)/);
    const own: Readonly<Record<string, number>> = { "untyped(1);": 4 };
    for (const [index, [line, words]] of mistakes.entries()) {
      const place = `app.ts:${own[line] ?? head.length + 1 + index}:`;
      expect(told.find((text) => text.includes(place)) ?? `nothing of ${line}`).toMatch(words);
    }
  });

  test.each(
    [
      [
        "a long wait",
        'import { exactNow } from "tardigrade/firmware";\nexport function setup(): void { while (exactNow() < 5_000_000) {} }',
      ],
      [
        "a wait for now()",
        'import { now } from "tardigrade/firmware";\nexport function setup(): void { while (now() < 100) {} }',
      ],
    ].slice(0, byTier({ short: 1, hunt: 2 })),
  )("%s in setup()", async (_name, source) => {
    await expect(build(source)).rejects.toEqual(
      refused("BUILD_FAILED", /app\.ts:2: .*does not end within.*every\(/s),
    );
  });
  test("a short wait in setup() is one", async () => {
    const wait =
      'import { exactNow } from "tardigrade/firmware";\nexport function setup(): void { while (exactNow() < 50_000) {} }';
    expect((await build(wait)).warnings).toEqual([]);
  });
  test("a timer that is set by a callback, and loop()", async () => {
    const source = `import { every } from "tardigrade/firmware";\nfunction late(): void {}\nfunction tick(): void { every(9, late); }\nexport function setup(): void { every(9, tick); }\nexport function loop(): void {}`;
    expect((await build(source)).warnings).toEqual([
      expect.stringMatching(/tick calls every\(\) after setup\(\)/),
      expect.stringMatching(/nothing calls loop\(\).*every\(100, loop\)/),
    ]);
  });

  test("a string built in a callback", async () => {
    const source = `import { every, event } from "tardigrade/firmware";\nlet n = 0;\nfunction tick(): void { n += 1; event("n" + n.toString()); }\nexport function setup(): void { every(1000, tick); }`;
    await expect(build(source)).rejects.toEqual(
      refused("BUILD_ALLOCATION", /app\.ts:3: .*tick allocates.*fixed buffer/s),
    );
  });
  test("an object made in a callback", async () => {
    const source = `import { every } from "tardigrade/firmware";\nclass Point { constructor(public x: f64) {} }\nlet last = new Point(0);\nfunction tick(): void { last = new Point(1); }\nexport function setup(): void { every(1000, tick); }`;
    await expect(build(source)).rejects.toEqual(
      refused("BUILD_ALLOCATION", /create it at top level or in setup/),
    );
  });
  test("an array grown in a command", async () => {
    const source = `import { onCommand, Args } from "tardigrade/firmware";\nlet seen = new Array<i32>();\nfunction add(args: Args): i32 { seen.push(1); return 0; }\nexport function setup(): void { onCommand("add", add); }`;
    await expect(build(source)).rejects.toEqual(refused("BUILD_ALLOCATION", /StaticArray/));
  });
  test("no setup", async () => {
    await expect(build("export function begin(): void {}")).rejects.toEqual(
      refused("BUILD_FAILED", /must export a function setup/),
    );
  });
  test("a message that is not in the table passes on with its place", async () => {
    await expect(build("export function setup(): void { let x: i32 = ; }")).rejects.toEqual(
      refused("BUILD_FAILED", /app\.ts:1:\d+ {2}Expression expected/),
    );
  });
});

describe("builds", () => {
  test("every example, with what it declares and uses", async () => {
    const blink = await buildApp({
      path: join(ROOT, "test/fixtures/apps/sdk-examples/blink/app.ts"),
      board: "virtual",
    });
    expect(blink.used).toEqual(["log", "pins"]);
    expect(blink.warnings).toEqual([]);
    expect(blink.wasm.length).toBeLessThan(2_000);
    const greenhouse = await buildApp({
      path: join(ROOT, "test/fixtures/apps/sdk-examples/greenhouse/app.ts"),
      board: "virtual",
    });
    expect(greenhouse.used).toEqual([...greenhouse.manifest.capabilities].sort());
    expect(greenhouse.wasm.length).toBeLessThan(6_000);
  });
  test("the same bytes from the same source", async () => {
    const path = join(ROOT, "firmware/apps/blink/app.ts");
    const [one, two] = [
      await buildApp({ path, board: "virtual" }),
      await buildApp({ path, board: "virtual" }),
    ];
    expect(Buffer.from(one.wasm).equals(Buffer.from(two.wasm))).toBe(true);
  });
  test.each([
    ["assemblyscript", false],
    ["typescript", true],
  ])("refuses an app in %s that uses a capability which it does not declare", async (language, isDraft) => {
    const path = app(
      `import { event } from "tardigrade/firmware";\nexport function setup(): void { event("x"); }`,
      { name: "quiet", version: "1.0.0", language, capabilities: [] },
    );
    await expect(buildApp({ path, board: "virtual", isDraft })).rejects.toEqual(
      refused("BUILD_MANIFEST", /app\.json: the app needs "events"\. Add/),
    );
  });
  test("refuses an app that does not name its language", async () => {
    const path = app("export function setup(): void {}", { name: "a", version: "1.0.0", capabilities: [] });
    await expect(buildApp({ path, board: "virtual" })).rejects.toEqual(
      refused("BUILD_MANIFEST", /"language" is missing.*"typescript".*"assemblyscript"/),
    );
  });
  test("refuses an unknown board and an absent file", async () => {
    await expect(buildApp({ path: "x.ts", board: "toaster" })).rejects.toEqual(
      refused("BUILD_BOARD", /toaster.*virtual/),
    );
    await expect(buildApp({ path: "x.ts", board: "virtual" })).rejects.toEqual(
      refused("FILE_UNREADABLE", /no file x\.ts/),
    );
  });
});

describe("manifest", () => {
  const good = { name: "a", version: "1.0.0", capabilities: ["log"] };
  test.each([
    [[], /an object/],
    [{ ...good, extra: 1 }, /"extra" is not a manifest key.*name, version, capabilities/],
    [{ ...good, name: "A b" }, /"name" must be/],
    [{ ...good, version: "one" }, /like 1\.0\.0/],
    [{ ...good, capabilities: "log" }, /must be a list/],
    [{ ...good, capabilities: ["fly"] }, /"fly" is not a capability; the capabilities are telemetry/],
  ])("%j is refused", (value, words) => {
    expect(() => parseManifest(value, "app.json")).toThrow(refused("BUILD_MANIFEST", words));
  });
  test("absent, or no JSON", async () => {
    const path = app("export function setup(): void {}", null);
    await expect(buildApp({ path, board: "virtual" })).rejects.toEqual(
      refused("BUILD_MANIFEST", /missing\. Write it/),
    );
    writeFileSync(join(path, "../app.json"), "{");
    await expect(buildApp({ path, board: "virtual" })).rejects.toEqual(
      refused("BUILD_MANIFEST", /not valid JSON/),
    );
  });
});

test("a call graph without the allocator has no path to it", () => {
  const text =
    ' (func $a (param $0 i32)\n  (call $b)\n )\n (func $b\n )\n (func $~lib/rt/stub/__new\n )\n (export "on_timer" (func $a))';
  expect(allocationPath(text)).toBeUndefined();
  expect(allocationPath(text.replace("(func $b\n", "(func $b\n  (call $~lib/rt/stub/__new)\n"))).toEqual([
    "$a",
    "$b",
    "$~lib/rt/stub/__new",
  ]);
});
