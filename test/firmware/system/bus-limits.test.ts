/** The system checks the pins and the limits of each call to a bus, before anything reaches a wire. */
import { expect, test } from "vitest";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { CAPABILITIES, ERRORS } from "../../../protocols/table.ts";
import { type Call, scriptedBoard } from "../../support/boards/flash-world.ts";

const CLAIMS = { i2c: [2, 3], spi: [18, 19, 16, 17], uart: [8, 9], onewire: [10], pulses: [11] };
const packed = (pins: readonly number[]) => Buffer.from(pins).readUIntLE(0, pins.length);
const [I2C, SPI] = [packed(CLAIMS.i2c), packed(CLAIMS.spi)];

test.each<[keyof typeof ERRORS | "success", string, number[]]>([
  ["ARGUMENT", "pin_claim", [12, 1 << CAPABILITIES.log]],
  ["ARGUMENT", "pin_claim", [12, (1 << CAPABILITIES.i2c) | (1 << CAPABILITIES.spi)]],
  ["PART_MISSING", "i2c_transfer", [I2C, 400_000, 500_000, 0x7f, 0, 256, 256]],
  ["PIN_INVALID", "i2c_transfer", [packed([2, 19]), 100_000, 1000, 0x20, 0, 1, 1]],
  ["ARGUMENT", "i2c_transfer", [I2C, 9999, 1000, 0x20, 0, 1, 1]],
  ["ARGUMENT", "i2c_transfer", [I2C, 400_001, 1000, 0x20, 0, 1, 1]],
  ["ARGUMENT", "i2c_transfer", [I2C, 100_000, 500_001, 0x20, 0, 1, 1]],
  ["ARGUMENT", "i2c_transfer", [I2C, 100_000, 1000, 0x80, 0, 1, 1]],
  ["ARGUMENT", "i2c_transfer", [I2C, 100_000, 1000, 0x20, 0, 1, 257]],
  ["success", "spi_transfer", [SPI, 10_000, 3, 0, 256]],
  ["PIN_INVALID", "spi_transfer", [packed([18, 19, 16, 12]), 10_000, 0, 0, 1]],
  ["ARGUMENT", "spi_transfer", [SPI, 10_000, 4, 0, 1]],
  ["ARGUMENT", "spi_transfer", [SPI, 10_000, 0, 0, 257]],
  ["success", "onewire_bits", [10, 0, 16]],
  ["ARGUMENT", "onewire_bits", [10, 0, 17]],
  ["PIN_INVALID", "onewire_reset", [11]],
  ["success", "uart_open", [8, 9, 460_800, 3]],
  ["PIN_INVALID", "uart_open", [8, 10, 9600, 0]],
  ["ARGUMENT", "uart_open", [8, 9, 1199, 0]],
  ["ARGUMENT", "uart_open", [8, 9, 460_801, 0]],
  ["ARGUMENT", "uart_open", [8, 9, 9600, 4]],
  ["PIN_INVALID", "pulses_read", [10, 1000, 0, 8]],
  ["ARGUMENT", "pulses_read", [11, 25_001, 0, 8]],
  ["success", "strip_write", [11, 0, 1024]],
  ["ARGUMENT", "strip_write", [11, 0, 1025]],
  ["PIN_INVALID", "strip_write", [10, 0, 1]],
])("%s is the result of %s with %j", (expected, name, values) => {
  let status: number | undefined;
  const setup = (call: Call): void => {
    for (const [bus, pins] of Object.entries(CLAIMS))
      for (const pin of pins) call("pin_claim", pin, 1 << CAPABILITIES[bus as keyof typeof CLAIMS]);
    status = call(name, ...values);
  };
  const link = { kind: "message", send: () => true } as const;
  scriptedBoard({ setup }, { clock: new SimulatedClock(), random: () => 1, link }).powerOn();
  expect(status).toBe(expected === "success" ? 0 : -ERRORS[expected].number);
});
