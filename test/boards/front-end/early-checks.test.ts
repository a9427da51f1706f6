// @module-tag slow
/** A build reports mistakes before its slow steps, and a test skips the optimizer where that changes nothing. */
import { expect, test } from "vitest";
import { compile } from "../../../boards/toolchain/assemblyscript/compile.ts";
import { decode, flatten } from "../../../boards/toolchain/back-end/decode.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { ANY_BOARD } from "../../../boards/toolchain/component/app-component.ts";
import { buildForTest } from "../../../boards/toolchain/test-build.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const writeApp = appWriter();
const write = (...lines: readonly string[]) => writeApp(lines, { language: "typescript" });
const SLOW = { timeout: 120_000 };

/** Compiles AssemblyScript that is on no disk. */
function compileText(text: string, options: Partial<Parameters<typeof compile>[0]>) {
  const root = process.cwd();
  const entry = `${root}/early-checks.ts`;
  return compile({ root, entry, virtual: new Map([[entry, text]]), ...options });
}

const LOADS = ["new Output(", 'new Switch("pump", '];

test.for(LOADS)(
  "a wrong pin in %s…) at the top level is reported before the translation",
  SLOW,
  async (load) => {
    const path = write(
      'import { Output, Switch } from "tardigrade/app";',
      "const PUMP = 4;",
      `const pump = ${load}PUMP, { offLevel: "low" });`,
      'new Output(5, { offLevel: "low" }); // tardi-expect-refusal',
      "export function setup() { String.raw`not supported`; }",
    );
    await expect(buildApp({ path, board: "pico" })).rejects.toMatchObject({
      code: "BUILD_DECLARATION",
      message: expect.stringMatching(/^\S*app\.ts:3: A Pico uses pin 4 itself.*\nIf the app/),
    });
  },
);

test("literal names, keys, topics and pins are checked wherever they stand", SLOW, async () => {
  const path = write(
    'import { event as tell, every, now, Output, publish, Storage } from "tardigrade/app";',
    `const flash = new Storage(), TOPIC = "${"t".repeat(129)}";`,
    "export function setup() { every(1000, () => {",
    '  tell("freezer-temperature-too-high");',
    `  flash.get("${"é".repeat(17)}");`,
    '  publish(TOPIC, "");',
    `  tell("${"e".repeat(24)}"); flash.has("${"k".repeat(32)}"); console.log("${"c".repeat(200)}"); });`,
    "  if (now() < 0) new Output(40); }",
  );
  const { warnings } = await buildApp({ path, board: "virtual", isDraft: true });
  expect(warnings.map((one) => one.replace(/.*app\.ts:/, "")).sort()).toEqual([
    expect.stringMatching(/^4: The name of an event must have 1 to 24 bytes, .* has 28\./),
    expect.stringMatching(/^5: A key of Storage must have 1 to 32 bytes, .* has 34\./),
    expect.stringMatching(/^6: A topic must have 1 to 128 bytes/),
    expect.stringMatching(/^8: .* has no pin 40/),
  ]);
});

test("an app that one board has refused before it was optimized still builds for another", SLOW, async () => {
  const path = write(
    'import { Output } from "tardigrade/app";',
    "export function setup() { new Output(4).write(true); }",
  );
  // The second refusal comes from the cache.
  for (let count = 0; count < 2; count += 1)
    await expect(buildApp({ path, board: "virtual" })).rejects.toThrow(/app\.ts:2: .* uses pin 4 itself/);
  expect((await buildApp({ path, board: "virtual", pins: ANY_BOARD })).used).toContain("pins");
});

test("a check runs before the optimizer", SLOW, async () => {
  const seen: string[] = [];
  const check = async (code: object) => {
    seen.push("wasm" in code ? "optimized" : "unoptimized");
    throw new Error("Refused.");
  };
  // Passing `keepModule` bypasses the cache.
  const compiling = compileText("export function setup(): void {}", {
    isWatched: true,
    check,
    keepModule() {},
  });
  await expect(compiling).rejects.toThrow("Refused.");
  expect(seen).toEqual(["unoptimized"]);
});

test("a test gets a draft, unless the app can call itself", SLOW, async () => {
  const isDraft = async (call: string): Promise<boolean> => {
    const path = write(
      'import { now, waitMicroseconds } from "tardigrade/app";',
      `function depth(n: number): number { return n > 0 ? 1 + ${call} : 0; }`,
      "export function setup() { waitMicroseconds(depth(now() & 3)); }",
    );
    const draft = await buildApp({ path, board: "virtual", isDraft: true });
    return Buffer.from((await buildForTest(path)).wasm).equals(draft.wasm);
  };
  expect([await isDraft("n"), await isDraft("depth(n - 1)")]).toEqual([true, false]);
});

test("the optimizer leaves a slow way behind its branch", SLOW, async () => {
  const text = "export function half(a: f64, b: f64, isExact: bool): f64 { return isExact ? a / b : a; }";
  const hasSelect = async (keepsBranches: boolean): Promise<boolean> => {
    const { functions } = decode((await compileText(text, { keepsBranches })).wasm);
    return functions.some(({ body }) => flatten(body).some(({ op }) => op === "select"));
  };
  expect([await hasSelect(false), await hasSelect(true)]).toEqual([true, false]);
});
