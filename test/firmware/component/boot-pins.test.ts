/** The build's warnings about wiring that would keep an ESP32 from booting. */
import { expect, test } from "vitest";
import { WIFI_BOARDS, type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { chipWarningOf } from "../../../boards/toolchain/rehearsal/chip-limits.ts";
import { CAPABILITIES } from "../../../protocols/table.ts";

const [LOW, HIGH, RELEASED] = [0, 1, 2];
const [OUTPUT, PWM, PULLED_UP] = [2, 3, 5];
const I2C = 1 << CAPABILITIES.i2c;

const warningOf = (board: string, name: string, values: readonly number[]) =>
  chipWarningOf({ name, values, status: 0, board: wifiBoard(board) as WifiBoard });

test.each([
  ["esp32-c3", "pin_output", [9, OUTPUT, LOW], /Pin 9 .* holds it low.* waits in its boot loader/],
  ["esp32-c6", "pin_output", [9, PWM, RELEASED], /boot loader/],
  ["esp32-c3", "pin_output", [8, OUTPUT, LOW], /cannot be flashed/],
  ["esp32-s3", "pin_output", [45, OUTPUT, HIGH], /1\.8 V/],
  ["esp32", "pin_claim", [12, I2C], /pull-up resistor of this bus.*1\.8 V/],
  ["esp32", "uart_open", [13, 12, 9600], /Pin 12 .*1\.8 V/],
])("the board %s warns of %s with %j", (board, name, values, text) => {
  expect(warningOf(board, name, values)).toMatch(text);
});

test.each([
  ["esp32-c3", "pin_output", [9, OUTPUT, HIGH]],
  ["esp32-c3", "pin_mode", [9, PULLED_UP]],
  ["esp32-c3", "pin_claim", [8, I2C]],
  ["esp32", "pin_output", [2, OUTPUT, RELEASED]],
  ["pico-w", "pin_output", [9, OUTPUT, LOW]],
])("the board %s boots with %s and %j", (board, name, values) => {
  expect(warningOf(board, name, values)).toBeUndefined();
});

test("the lamp of a new project is on no strapping pin", () => {
  expect(
    WIFI_BOARDS.flatMap(({ name }) => warningOf(name, "pin_output", [5, OUTPUT, RELEASED]) ?? []),
  ).toEqual([]);
});
