// @module-tag slow
/** What the build of an app in TypeScript accepts, and what it says about the rest. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { buildFirmware } from "../../../host/exports/testing.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const writeApp = appWriter();
const write = (lines: readonly string[], more = {}) => writeApp(lines, { language: "typescript", ...more });
const SLOW = { timeout: 120_000 };

async function refusal(lines: readonly string[], more = {}): Promise<string> {
  const outcome = await buildApp({ path: write(lines, more), board: "virtual", isDraft: true }).catch(
    (error) => error,
  );
  return outcome instanceof Error ? outcome.message : "built";
}

/** Each line has one problem. */
async function expectProblems(rows: readonly (readonly [string, RegExp])[]): Promise<void> {
  const message = await refusal(["export function setup() {}", ...rows.map(([code]) => code)]);
  for (const [index, [code, advice]] of rows.entries())
    expect(
      message.split("\n").find((line) => line.includes(`app.ts:${index + 2}:`)),
      code,
    ).toMatch(advice);
}

test("syntax that is not supported is refused with its line and what to write", SLOW, () =>
  expectProblems([
    ["/x/d.test('x');", /flags d and v/],
    ["(async function* () {})();", /takes a callback/],
    ["(() => { class E {} })();", /top level of a file/],
    ["await 1;", /export async function setup/],
    ["String.raw`a`;", /Call the function/],
    ["class I { then() {} }", /another name/],
  ]),
);

test("type errors are reported with their line and what to write", SLOW, () =>
  expectProblems([
    ["const j = new StaticArray<u8>(4);", /Use a Uint8Array/],
    ['import "node:fs";', /Node's modules|node:fs/],
    ['const k: number = "text";', /not assignable to type 'number'/],
  ]),
);

test("parts of the library that are not supported are refused with their line and what to write", SLOW, () =>
  expectProblems([
    ["new WeakRef({});", /WeakRef is not supported/],
    ["Symbol.for([1].join());", /needs a literal string/],
    ["new RegExp([1].join());", /known when the app is built/],
    ["new Date(0).toLocaleDateString();", /Use toISOString/],
    ['new String("a");', /without `new`/],
    ["new Number(1);", /without `new`/],

    ['"a".localeCompare("b");', /Compare with </],

    ['console.log("%d", 1);', /template string/],
    ["1n + 2n;", /Use numbers/],
    ["100n + [7n][0];", /Use numbers/],

    ["class Own extends Map {}", /Keep a Map in a field/],

    ['class Named extends Error { get name() { return "n"; } }', /Assign to that field/],
    ["Object.seal({});", /Object\.seal is not supported/],
    ["Object.create(Error.prototype);", /use `extends`/],
  ]),
);

test("problems of the top level and of setup() name their line", SLOW, async () => {
  const sdk = 'import { every, Output } from "tardigrade/firmware";';
  expect(await refusal(["const x = 1;"])).toMatch(/must export a function setup/);
  expect(await refusal([sdk, "export function setup() {", "  every(10, () => new Output(2));", "}"])).toMatch(
    /app\.ts:3:.* Make it once/,
  );
  expect(
    await refusal([
      sdk,
      "const pins = [2, 4];",
      "pins.map((pin) => new Output(pin));",
      "export function setup() {}",
    ]),
  ).toMatch(/app\.ts:3: .*pin 4/);
  expect(
    await refusal(["", "const frame = new Uint8Array(70_000);", "export function setup() { frame[0] = 1; }"]),
  ).toMatch(/app\.ts:2: .*needs 7\d,\d{3} bytes of memory, and may have 65,536/);
  expect(
    await refusal([sdk, "export function setup() {", "  every(10, () => every(5, () => {}));", "}"]),
  ).toMatch(/app\.ts:3:.* Make it once/);
  expect(
    await refusal(["const read = () => limit;", "read();", "const limit = 3;", "export function setup() {}"]),
  ).toMatch(/app\.ts:1: .*Cannot access 'limit' before initialization/);
  expect(
    await refusal(['const list = [1, "a"] as number[];', "export function setup() { list[1] * 2; }"]),
  ).toMatch(/app\.ts:2: .*not of its declared type/);
});

test("a refused declaration names its line when it leaves out optional arguments", SLOW, async () => {
  const message = await refusal(
    [
      'import { Pwm, Uart } from "tardigrade/firmware";',
      "export function setup() { const gps = new Uart(4, 5, 9600);",
      "const fan = new Pwm(41); }",
    ],
    { capabilities: ["pins", "uart"] },
  );
  expect(message).toMatch(/app\.ts:2: .* uses pin 4 itself.*\n.*app\.ts:3: .* has no pin 41/);
});

test("code that can only throw gets a warning with its line, and other code gets none", SLOW, async () => {
  const path = write([
    'import { every, now } from "tardigrade/firmware";',
    "const table: Map<number, number> & { label?: string } = new Map();",
    "export function setup() {",
    '  every(10, () => { table.label = "rooms"; });',
    '  every(10, () => { console.log("at " + setup); });',
    '  every(10, () => { try { throw new Error("own"); } catch (error) { (error as Error).stack = ""; } });',
    "  every(10, () => { [1, 2][now() / 3] = 0; });",
    '  every(10, () => { console.log(new Error("own").stack, { stack: 1 }.stack); });',
    "}",
  ]);
  const { warnings } = await buildApp({ path, board: "virtual", isDraft: true });
  expect(warnings.toSorted()).toEqual([
    expect.stringMatching(
      /app\.ts:4: This throws a TypeError whenever it runs: This property cannot be added/,
    ),
    expect.stringMatching(/app\.ts:5: .*A function cannot be converted to a string/),
    expect.stringMatching(/app\.ts:6: .*The stack of an error cannot be set/),
    expect.stringMatching(/app\.ts:8: A board keeps no stack in an error/),
  ]);
});

test("an app whose setup() makes more garbage than memory holds gets a heap", SLOW, async () => {
  const path = write([
    'export function setup() { let text = ""; while (text.length < 999) text = "ab" + text; }',
  ]);
  expect((await buildApp({ path, board: "virtual", isDraft: true })).heapBytes).toBe(32_768);
});

test("the manifest's keys are checked", async () => {
  expect(await refusal([], { language: "TypeScript" })).toMatch(/must be "typescript" or "assemblyscript"/);
  expect(await refusal([], { heapBytes: "8k" })).toMatch(/whole number from 256/);
  expect(await refusal([], { language: undefined, heapBytes: 8000 })).toMatch(/needs "language"/);
});

test("an app imports its own files and packages, and a changed file is compiled again", SLOW, async () => {
  const path = write([
    'import scale, * as units from "./units.js";',
    'import { crc8 } from "checksums";',
    'import { Average } from "smoothing";',
    "export function setup() {",
    "  console.log(scale, units.toKelvin(20), units.calls, crc8([0xbe, 0xef]), new Average().add(1).add(2).value);",
    "}",
  ]);
  const files = {
    "units.ts":
      "export let calls = 0; export default 1 + 1; export function toKelvin(c: number) { calls++; return c + 273.15; }",
    "node_modules/checksums/package.json":
      '{ "name": "checksums", "type": "module", "exports": "./index.ts" }',
    "node_modules/checksums/index.ts":
      "export function crc8(bytes: number[]) { let crc = 255; for (const byte of bytes) { crc ^= byte; for (let i = 0; i < 8; i++) crc = ((crc << 1) ^ (crc & 128 ? 0x31 : 0)) & 255; } return crc; }",
    "node_modules/smoothing/package.json":
      '{ "name": "smoothing", "type": "module", "main": "main.js", "types": "main.d.ts" }',
    "node_modules/smoothing/main.d.ts": "export class Average { add(n: number): this; get value(): number; }",
    "node_modules/smoothing/main.js":
      "export class Average { constructor() { this.all = []; } add(n) { this.all.push(n); return this; } get value() { return this.all.reduce((a, b) => a + b) / this.all.length; } }",
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dirname(path), name)), { recursive: true });
    writeFileSync(join(dirname(path), name), text);
  }
  const logs = async () => (await (await buildFirmware(path)).start()).gateway.logs();
  // The SHT4x data sheet gives 0x92 as the checksum of 0xbeef.
  expect(await logs()).toEqual([`2 293.15 1 ${0x92} 1.5`]);
  const units = join(dirname(path), "units.ts");
  writeFileSync(units, readFileSync(units, "utf8").replace("1 + 1", "3"));
  expect((await logs())[0]).toMatch(/^3 /);
});
