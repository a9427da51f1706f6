// @module-tag slow
/** What the build finds by running setup(): refused declarations, too much memory, and memory that varies. */
import { describe, expect, test } from "vitest";
import { buildApp } from "../../boards/toolchain/build.ts";
import { fitBoards } from "../../boards/toolchain/release/fit-boards.ts";
import { buildFirmware } from "../../host/simulation/tools/firmware/firmware.ts";
import type { TardigradeError } from "../../protocols/error.ts";
import { appWriter } from "../support/boards/written-app.ts";

const write = appWriter();
const IMPORTS = [
  "import { after, Analog, Args, commandArgument, commandText, Edges, every, HIGH, I2c, Input, line, metric,",
  "onCommand, Output, Pin, Pwm, shadowNumber, shadowText, Spi, stored, Uart, wallMs } from 'tardigrade/firmware';",
  "import { Dht22 } from 'tardigrade/firmware/drivers/dht22';",
  "import { HcSr04 } from 'tardigrade/firmware/drivers/hc-sr04';",
  "function nothing(): void {} function done(_args: Args): i32 { return 0; }",
].join(" ");
/** The first statement is on line 3. */
const inSetup = (statements: readonly string[]) => [
  IMPORTS,
  "export function setup(): void {",
  ...statements,
  "}",
];
const build = (lines: readonly string[], board = "virtual") =>
  buildApp({ path: write(lines), board, isDraft: true });
const failure = (building: Promise<unknown>) =>
  building.then(
    () => expect.unreachable("it builds"),
    (error: TardigradeError) => error,
  );
const times = (count: number, statement: string) => `for (let i = 0; i < ${count}; i += 1) ${statement}`;

describe("a declaration that the board refuses", () => {
  /** A row without words is accepted, which shows where the limit lies. */
  const ROWS: readonly (readonly [statement: string, words?: RegExp])[] = [
    ["every(0, nothing);", /1 ms to 7 days, not 0 ms/],
    [times(16, "every(1000, nothing);")],
    ["every(500, nothing);", /at most 16 timers/],
    ['metric("living_room_temperature_c", "Cel");', /1 to 24 bytes, but "living_room_temperature_c" has 25/],
    ['metric("speed", "furlongs/h");', /"furlongs\/h" is longer than 8 bytes/],
    [times(16, 'metric("m" + i.toString(), "1");')],
    ['metric("more", "1");', /at most 16 metrics/],
    ['shadowNumber("", 1);', /name of a setting/],
    [times(4, 'shadowText("t" + i.toString(), "");')],
    ['shadowText("more", "");', /of which 4 can be strings/],
    ['commandArgument("early", 0, 1);', /must follow an onCommand\(\)/],
    [times(8, '{ onCommand("c" + i.toString(), done); commandArgument("a", 0, 1); }')],
    ['commandText("more");', /at most 8 declared arguments/],
    ['onCommand("more", done);', /at most 8 commands/],
    ['stored("litres", 0);'],
    ['stored("litres", 0);', /"litres" is declared twice/],
    ['stored("never", 0, 0);', /at least 1/],
    [times(15, 'stored("s" + i.toString(), 0);')],
    ['stored("more", 0);', /at most 16 stored numbers/],
    ["new Output(40);", /has no pin 40\. An app can use pins 2, 3, 6 to 22, 25 to 29\./],
    ["new Output(4);", /uses pin 4 itself/],
    ["new Input(0);", /uses pin 0 itself/],
    ["new Pin(24);", /uses pin 24 itself/],
    ["new Dht22(23);", /uses pin 23 itself/],
    ["new Output(2, HIGH, 90_000_000);", /up to a day/],
    ["new Analog(3);"],
    ["new Analog(26);", /channels 0 to 3, not 26\. For pin 26, write new Analog\(0\)/],
    ["new I2c(4, 5);", /uses pin 4 itself/],
    ["new I2c(16, 16);", /Pin 16 is given twice/],
    ["new I2c(16, 17, 1_000_000);", /10,000 to 400,000 Hz/],
    ["new Edges(16);", /Pin 16 is already used/],
    ["new Spi(10, 11, 12, 13, 4);", /mode of an Spi/],
    ["new Uart(6, 7, 9600);", /tx on pin 8 or 20/],
    ["new Uart(8, 9, 300);", /1,200 to 460,800 baud/],
    ["new Pwm(3).setFrequency(5);", /10 to 1,000,000 Hz/],
    ["new Pwm(19);", /pin 3 is a Pwm too/],
    ["new Output(41); // tardi-expect-refusal"],
  ];

  test("fails the optimized build with its line, each of them", async () => {
    const path = write(inSetup(ROWS.map(([statement]) => statement)));
    const { code, message } = await failure(buildApp({ path, board: "pico" }));
    const told = [...message.matchAll(/app\.ts:(\d+): (.*)/g)].map(([, line, text]) => [Number(line), text]);
    expect(code).toBe("BUILD_DECLARATION");
    expect(told).toEqual(
      ROWS.flatMap(([, words], at) => (words ? [[at + 3, expect.stringMatching(words)]] : [])),
    );
  });

  test("depends on the board", async () => {
    const lines = [
      IMPORTS,
      "const relay = new Output(4);",
      "const bus = new I2c(16, 17);",
      "export function setup(): void {}",
    ];
    expect((await failure(build(lines))).message).toMatch(
      /app\.ts:2: The virtual board, like a Pico, uses pin 4 .* set "board" in app\.json/,
    );
    expect((await build(lines, "posix")).warnings).toEqual([
      expect.stringMatching(/app\.ts:3: The board posix has no buses/),
    ]);
  });

  test("is none if other inputs make it right", async () => {
    expect((await build(inSetup(["every(new Analog(0).read(), nothing);"]))).warnings).toEqual([]);
  });
});

test("a duration of over 71 minutes and a bucket without a burst are refused with their lines", async () => {
  const policies = [
    "new Retry(1000, 4_294_967, 3);",
    "new FixedWindow(10, 86_400_000);",
    "new TokenBucket(1, 1, 1);",
    "new TokenBucket(1, 1, 0);",
    "new Detector(0.1, 3, 0, 10);",
    "new Detector(10, 3, 0, 10);",
    "new FixedWindow(0, 1000);",
  ];
  const { message } = await failure(
    build([
      ...inSetup(policies),
      "import { Detector, FixedWindow, Retry, TokenBucket } from 'tardigrade/firmware';",
    ]),
  );
  expect(message.split("\n").slice(0, -1)).toEqual([
    expect.stringMatching(/app\.ts:4: .*71 minutes.*not 86400000 ms/),
    ...[6, 8, 9].map((line) => expect.stringContaining(`app.ts:${line}: An option is out of range`)),
  ]);
});

test("all 16 timers run beside after()", async () => {
  const timers = Array.from({ length: 16 }, (_, id) => `every(1000, () => { line("${id}").info(); });`);
  const app = await buildFirmware(
    write(inSetup([...timers, 'after(1100, () => { line("after").info(); });'])),
  );
  const { clock, gateway } = await app.start();
  await clock.advance(1500);
  expect(gateway.logs()).toEqual([...timers.keys(), "after"].map(String));
});

describe("memory", () => {
  test("beyond the limit names the line, the size and the limit", async () => {
    const lines = (bytes: number) => [
      "",
      "",
      `const frame = new StaticArray<u8>(${bytes});`,
      "export function setup(): void {}",
    ];
    const { code, message } = await failure(build(lines(70_000)));
    expect([code, message]).toEqual([
      "BUILD_SIZE",
      expect.stringMatching(/app\.ts:3: .* needs 70,\d{3} bytes of memory, and may have 65,536/),
    ]);
    expect((await build(lines(60_000))).arenaBytes).toBeGreaterThan(60_000);
  });

  test("that depends on a stored number gets a warning, and room for the start after a power cut", async () => {
    const path = write([
      IMPORTS,
      'const litres = stored("litres", 0);',
      "export function setup(): void {",
      // biome-ignore lint/suspicious/noTemplateCurlyInString: this is the app's source
      "line(`resuming at ${litres.value} l`).info();",
      "after(1000, () => { litres.set(litres.value + 100.0 / 3.0); }); }",
    ]);
    expect((await buildApp({ path, board: "virtual" })).warnings).toEqual([
      expect.stringMatching(/app\.ts:4: the memory that setup\(\) allocates here depends on what it reads/),
    ]);
    const { board, clock, gateway } = await (await buildFirmware(path)).start();
    await clock.advance("2s");
    await board.powerCut();
    expect(gateway.logs()).toEqual(["resuming at 0.0 l", expect.stringMatching(/^resuming at 33\.3{12}/)]);
  });

  test.each([
    "if (new Input(2).read()) new Output(3);",
    "new StaticArray<u8>(new Analog(0).read() & 255);",
    "if (wallMs() > 0) new StaticArray<u8>(8);",
    "const got = new StaticArray<u8>(1); new Spi(18, 19, 16, 17).transfer(got, 1); new StaticArray<u8>(got[0]);",
    "if (new I2c(16, 17).readRegister(0x76, 0) >= 0) new StaticArray<u8>(8);",
  ])("depends on input in %s", async (statement) => {
    expect((await build(inSetup(["new Output(6);", statement]))).warnings).toEqual([
      expect.stringMatching(/app\.ts:4: the memory/),
    ]);
  });

  test("that an array's method allocates at top level is allowed, and in a callback it is not", async () => {
    const lines = (inCallback: string) => [
      IMPORTS,
      "const coils = [2, 3].map<Output>((pin) => new Output(pin));",
      "const more: Output[] = []; [6, 7].forEach((pin) => { more.push(new Output(pin)); });",
      "export function setup(): void { every(1000, () => {",
      `coils.forEach((coil) => { ${inCallback} });`,
      "}); }",
    ];
    expect((await build(lines("coil.toggle();"))).warnings).toEqual([]);
    const { code, message } = await failure(build(lines("more.push(coil);")));
    expect([code, message]).toEqual(["BUILD_ALLOCATION", expect.stringMatching(/app\.ts:5: .*allocates/)]);
  });
});

test("a trap in setup() names its line and its index", async () => {
  const { message } = await failure(build(inSetup(["const four = new StaticArray<u8>(4);", "four[5] = 1;"])));
  expect(message).toMatch(/app\.ts:4: top level or setup\(\) traps.*index 5 of an array of length 4/s);
});

test("edges that rely on a Pico 2's pull-down are refused there", async () => {
  const lines = inSetup([
    "new Edges(6);",
    "new Edges(7, 1); new Input(9);",
    "new Edges(8); // tardi-expect-refusal",
    "new HcSr04(10, 11);",
  ]);
  const path = write(lines);
  const { message } = await failure(buildApp({ path, board: "pico2", isDraft: true }));
  expect(message.split("\n").slice(0, -1)).toEqual([expect.stringMatching(/app\.ts:3.*pin 6 .*RP2350-E9/)]);
  const apps = [await buildApp({ path, board: "virtual", isDraft: true })];
  expect([apps[0]?.warnings, fitBoards(apps, ["pico"])]).toEqual([[], { warnings: [] }]);
  expect(() => fitBoards(apps, ["pico2"])).toThrow("RP2350-E9");
  expect(fitBoards(apps, undefined).boards?.filter((name) => name.startsWith("pico"))).toEqual(["pico"]);
});
