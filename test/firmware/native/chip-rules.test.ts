// @module-tag slow
/**
 * The port held to rules of docs/internals/porting.md one at a time. The strict emulator throws at a breach;
 * test/boards/pico/strict.test.ts shows that it does.
 */
import { expect, onTestFinished, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import { CONFORM_APP } from "../../conform/board-suite.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";

/** Pins of the UARTs and of the app. */
const UART_INPUTS = [1, 5];
const BUTTON = 9;
const LAMP = 10;

async function started(words = [65_535]) {
  const board = await picoTarget({ app: CONFORM_APP, series: [[0], words] });
  onTestFinished(() => board.close());
  const rig = new StreamRig(board);
  await board.powerOn();
  await rig.open();
  return { pico: board.pico, rig };
}

test("the crystal is given 6 ms (pico-sdk, xosc.h)", async () => {
  const { pico } = await started();
  expect(pico.violations.has("clock")).toBe(false);
});

test("the ADC converts at 48 MHz (datasheet 4.9)", async () => {
  const { rig } = await started();
  expect((await rig.command("read")).result).toBe(65_535);
});

test("a conversion with the error bit is repeated, and is never a reading (pico-sdk, ADC_CS_ERR)", async () => {
  const read = async (words: number[]) => (await (await started(words)).rig.command("read")).result;
  expect(await read([Number.NaN, 65_535])).toBe(65_535);
  expect(await read([Number.NaN])).toBe(-ERRORS.PART_DATA.number);
});

test("an interrupt that ends a sleep is taken (Arm application note 321, 4.7)", async () => {
  const { pico, rig } = await started();
  await rig.run(200);
  expect(pico.violations.has("interrupt")).toBe(false);
});

test("flash is read at boot2's clock after the journal was written (pico-sdk, flash.c)", async () => {
  const { pico } = await started();
  expect(pico.flashHz).toBe(125_000_000 / 4);
});

test("of two pins 16 apart one gets the PWM channel (datasheet 4.5)", async () => {
  const { pico } = await started();
  expect([pico.pins.mode(LAMP), pico.pins.mode(LAMP + 16)]).toEqual(["pwm", "off"]);
});

test("a UART's input that nobody drives is idle (datasheet 4.2)", async () => {
  const { pico } = await started();
  expect(UART_INPUTS.map((pin) => pico.pins.level(pin))).toEqual([1, 1]);
});

test("a button to ground is high until it is pressed", async () => {
  const { pico } = await started();
  expect([pico.pins.mode(BUTTON), pico.pins.level(BUTTON)]).toEqual(["input", 1]);
});
