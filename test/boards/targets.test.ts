// @module-tag slow
/** The table of targets, as the build and the virtual board apply it. */
import { expect, test } from "vitest";
import { wifiBoard } from "../../boards/definitions/targets.ts";
import { VirtualBoard } from "../../boards/simulators/virtual/board.ts";
import { buildApp, buildSystem } from "../../boards/toolchain/build.ts";
import { ANY_BOARD } from "../../boards/toolchain/component/app-component.ts";
import { firmwareFile } from "../../boards/toolchain/component/files.ts";
import { CAPABILITIES, ERRORS } from "../../protocols/table.ts";
import { appWriter } from "../support/boards/written-app.ts";
import { quickFirmware } from "../support/typescript/drafts.ts";

const FREEZER = "test/fixtures/apps/freezer/app.ts";
const write = appWriter();
const buildFor = (name: string, path: string) =>
  buildApp({ path, board: "virtual", isDraft: true, pins: wifiBoard(name) ?? { ...ANY_BOARD, name } });
const refusal = (building: Promise<unknown>) =>
  building.then(
    () => "built",
    ({ message }: Error) => message,
  );

test("the freezer builds unchanged for a Pico, a Pico W and an ESP32-C3", async () => {
  expect((await buildApp({ path: FREEZER, board: "pico", isDraft: true })).warnings).toEqual([]);
  for (const name of ["pico-w", "esp32-c3"]) expect((await buildFor(name, FREEZER)).warnings).toEqual([]);
});

test("a feature that a target lacks or may lack is named with its line", async () => {
  expect((await buildFor("cmake", FREEZER)).warnings).toEqual([
    expect.stringMatching(/app.ts:32: The app uses keepOffline\(\), which needs the port's `data_flash`/),
    expect.stringMatching(
      /app.ts:31: The app uses flash for settings .* needs a journal of at least four sectors/,
    ),
    expect.stringMatching(/app.ts:17: The app uses 1-Wire, which needs the port's `timed_pins`/),
  ]);
  const sleeper = buildApp({ path: "test/fixtures/apps/sleeper/app.ts", board: "pico", isDraft: true });
  expect(await refusal(sleeper)).toMatch(
    /app.ts:29: The app uses powerDownFor\(\), which the board pico does not/,
  );
});

test("each chip refuses the pins that it lacks, with their lines", async () => {
  const path = write([
    'import { Analog, Edges, every, I2c, Output, Sleep, Spi } from "tardigrade/firmware";',
    "const sleep = new Sleep(); export function setup(): void {",
    "new Output(18);",
    "new Output(25);",
    "new Output(34);",
    "new Analog(3);",
    "sleep.wakeBy(new Edges(10), true); every(9, () => { sleep.powerDown(); });",
    "new I2c(1, 0);",
    "new I2c(8, 9); new Spi(2, 3, 4, 5);",
    "new Spi(6, 7, 12, 13); }",
  ]);
  const lines = async (name: string) =>
    (await refusal(buildFor(name, path))).match(/(?<=app.ts:)\d+: [^.]*/g);
  expect(await lines("esp32-c3")).toEqual([
    "3: The board esp32-c3 uses pin 18 itself",
    "4: The board esp32-c3 has no pin 25",
    "5: The board esp32-c3 has no pin 34",
    "7: Pin 10 cannot wake the board esp32-c3 when it is powered down",
    "10: The board esp32-c3 uses pin 13 itself",
  ]);
  expect(await lines("pico-w")).toEqual([
    "4: The board pico-w uses pin 25 itself",
    "5: The board pico-w has no pin 34",
    "6: The board pico-w has ADC channels 0 to 2, not 3",
    "8: The board pico-w has no I2C controller with SDA on pin 1 and SCL on pin 0",
    "10: The board pico-w has no SPI controller with SCK, MOSI and MISO on pins 6, 7, 12",
  ]);
  expect(await lines("esp32")).toContain("5: Pin 34 of the board esp32 is only an input");
  expect(await lines("esp-idf")).toBeNull();
});

test("the build warns of a pull, an output and RAM that an ESP32 lacks", async () => {
  const path = write([
    'import { Input, PULL_UP, Spi, Uart } from "tardigrade/firmware";',
    "const samples = new StaticArray<u8>(58_000); export function setup(): void { samples[0] = 1;",
    "new Input(34, PULL_UP);",
    "new Uart(35, 16, 9600);",
    "new Spi(18, 23, 36, 5);",
    "new Spi(14, 39, 12, 15); }",
  ]);
  expect((await buildFor("esp32", path)).warnings).toEqual([
    expect.stringContaining("app.ts:3: Pin 34 of the board esp32 has no pull-up"),
    expect.stringContaining("app.ts:4: Pin 35 of the board esp32 is only an input"),
    expect.stringContaining("app.ts:6: Pin 39 of the board esp32 is only an input"),
    expect.stringContaining("has only about 56 KB"),
  ]);
});

test("an ESP32-C3 has six PWM outputs at four frequencies, in the build and on the virtual board", async () => {
  const source = [
    'import { metric, Pwm, sendBatch } from "tardigrade/firmware";',
    'const status = metric("status", "1"); export function setup(): void {',
    "for (let pin = 0; pin < 5; pin += 1) new Pwm(pin).setFrequency(pin < 3 ? 100 + pin : 2000);",
    "status.record(new Pwm(5).setFrequency(50));",
    "const seventh = new Pwm(6);",
    "seventh.setFrequency(100); status.record(seventh.status); sendBatch(); }",
  ];
  const path = write(source, { board: "esp32-c3" });
  expect((await buildFor("esp32-c3", path)).warnings).toEqual([
    expect.stringContaining("app.ts:3: Pin 2 of the board esp32-c3 is a strapping pin"),
    ...[4, 5].map((line) => expect.stringContaining(`app.ts:${line}: The board esp32-c3 has 6 PWM outputs`)),
  ]);
  const { gateway } = await (await quickFirmware(path)).start();
  expect(gateway.values("status")).toEqual([-ERRORS.POOL_FULL.number, -ERRORS.POOL_FULL.number]);
});

test("the virtual board has the pins, the features and the deep sleep of the board in app.json", async () => {
  const source = [
    'import { every, metric, Output, Sleep, secondUart, sendBatch, wallMs } from "tardigrade/firmware";',
    'const time = metric("time", "ms"), uart = metric("uart", "1"), sleep = new Sleep();',
    "export function setup(): void {",
    "uart.record(secondUart(1, 2, 9600).status); // tardi-expect-refusal",
    "new Output(48).write(true); time.record(wallMs()); sendBatch();",
    "every(5000, () => { sleep.powerDownFor(55_000); }); }",
  ];
  const { board, clock, gateway } = await (await quickFirmware(write(source, { board: "esp32-s3" }))).start();
  expect([board.pin(48), gateway.latest("uart")]).toEqual([1, -ERRORS.NOT_SUPPORTED.number]);
  await clock.advance("190s");
  const seconds = gateway.values("time").map((ms) => ms && Math.round((ms - Date.UTC(2026, 0)) / 1000));
  // Each boot takes 200 ms.
  expect([seconds, board.pin(48)]).toEqual([[0, 60, 120, 181], 0]);
});

test("the partition table gives an ESP32 the flash for data that its virtual board has", () => {
  const size = /^tardi_data,.* (\w+)$/m.exec(firmwareFile("ports/vendor/esp-idf-partitions-4mb.csv"))?.[1];
  expect(Number(size)).toBe(wifiBoard("esp32-c3")?.dataBytes);
});

test.each([
  ["esp32-c3", [1, 30_000]],
  ["pico-w", [0, 0]],
])("between a reset and its boot, a virtual %s has the levels %j", async (name, levels) => {
  const source = [
    'import { after, Output, Pwm } from "tardigrade/firmware";',
    "const heater = new Output(4), fan = new Pwm(5);",
    "export function setup(): void { after(5000, () => { heater.write(true); fan.write(30_000); }); }",
  ];
  const { board, clock } = await (await quickFirmware(write(source, { board: name }))).start();
  const pins = () => [board.pin(4), board.pin(5)];
  for (const isLinked of [true, false]) {
    if (!isLinked) await board.cutLink();
    await clock.advance("6s");
    const resetting = board.reset();
    expect(pins()).toEqual(levels);
    await resetting;
    expect(pins()).toEqual([0, 0]);
  }
});

test("a virtual ESP32 that loses power before its boot releases its pins, and stays off", async () => {
  const source = [
    'import { Output } from "tardigrade/firmware";',
    "export function setup(): void { new Output(4).write(true); }",
  ];
  const { watched } = await buildFor("esp32-c3", write(source, { board: "esp32-c3" }));
  const alarms = new Set<() => void>();
  const board = new VirtualBoard({
    id: "heater",
    system: new WebAssembly.Module((await buildSystem()).wasm),
    image: {
      app: new WebAssembly.Module(watched),
      name: "heater",
      version: "1.0.0",
      capabilities: 1 << CAPABILITIES.pins,
    },
    clock: {
      monotonicMs: () => 0,
      alarm: (_ms, call) => {
        alarms.add(call);
        return () => alarms.delete(call);
      },
    },
    random: () => 0,
    link: { kind: "message", send: () => true },
  });
  board.powerOn();
  board.reset("watchdog");
  expect([board.isPowered, board.pins.level(4)]).toEqual([true, 1]);
  board.powerCut();
  expect([board.isPowered, board.pins.level(4), alarms.size]).toEqual([false, 0, 0]);
});
