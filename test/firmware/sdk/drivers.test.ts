// @module-tag slow
// @module-tag checked
/** Drivers against their simulated parts, called from TypeScript on both boards. */
import { describe, expect, test } from "vitest";
import { nmeaSentence } from "../../../boards/parts/gps.ts";
import { withCrcA } from "../../../boards/parts/rc522.ts";
import * as kit from "../../../host/exports/testing.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { ERRORS } from "../../../protocols/table.ts";
import { BOARDS_BY_TIER } from "../../support/boards/tier-boards.ts";
import { seedOr } from "../../support/tier.ts";
import { quickFirmware } from "../../support/typescript/drafts.ts";

const I2C = { sda: 2, scl: 3 };
const ARGUMENT = -ERRORS.ARGUMENT.number;
const MISSING = -ERRORS.PART_MISSING.number;
const DATA = -ERRORS.PART_DATA.number;
const RANGE = -ERRORS.SENSOR_RANGE.number;
/** From the tests of the NMEA parser minmea, with a date after 2020. */
const MELBOURNE = nmeaSentence("GPRMC,081836,A,3751.65,S,14507.36,E,000.0,360.0,130926,011.3,E");
const AT_MELBOURNE = `-37.86083 145.12267 ${Date.UTC(2026, 8, 13, 8, 18, 36)}`;

test("the simulated card's CRC is that of the command HLTA in ISO 14443-3", () => {
  expect(withCrcA([0x50, 0x00])).toEqual([0x50, 0x00, 0x57, 0xcd]);
});

describe.each(BOARDS_BY_TIER)("%s", async (kind) => {
  const app = await quickFirmware("test/fixtures/apps/drivers/app.ts", kind);

  async function wired<Part extends kit.Part>(part: Part) {
    const started = await app.start({ parts: { part } });
    const { gateway, clock } = started;
    const nextLine = async (count = gateway.logs().length) => {
      await clock.until(() => gateway.logs().length > count, "5s");
      return gateway.logs()[count];
    };
    const ask = async (command: string, args: Record<string, number> = {}) => {
      const count = gateway.logs().length;
      await gateway.command(command, args);
      return nextLine(count);
    };
    return { ...started, part, ask, nextLine };
  }

  test("a bouncing rotary encoder counts each click once", async () => {
    const { part, clock, gateway } = await wired(new kit.RotaryEncoder({ a: 25, b: 29 }));
    for (part.position of [2, -1]) await clock.advance(300);
    expect(gateway.logs()).toEqual(["1 1", "1 2", "-1 1", "-1 0", "-1 -1"]);
  });

  test("a stepper reaches its target at its speed, and knows where it stopped", async () => {
    const { part, ask, gateway, clock } = await wired(new kit.Stepper({ step: 14, dir: 15 }));
    expect([await ask("move", { to: 500 }), part.position]).toEqual(["500", 500]);
    expect(part.topSpeed).toBeGreaterThan(1900);
    expect(part.topSpeed).toBeLessThan(2900);
    await gateway.command("move", { to: -100_000 });
    await clock.advance(400);
    expect(await ask("move", { stop: 1 })).toBe(`${part.position}`);
    expect(part.position).toBeLessThan(0);
  });

  test("a motor behind a ULN2003 turns both ways, and rests without current", async () => {
    const { part, ask, board } = await wired(new kit.Uln2003({ in1: 10, in2: 11, in3: 12, in4: 13 }));
    for (const geared of [7, -6])
      expect([await ask("move", { geared }), part.position]).toEqual([`${geared}`, geared]);
    expect([10, 11, 12, 13].map(board.pin)).toEqual([0, 0, 0, 0]);
  });

  test("an MPU-6050 gives its axes, and is set up again after it lost its supply", async () => {
    const { part, ask, nextLine } = await wired(new kit.Mpu6050({ ...I2C, address: 0x69 }));
    Object.assign(part, { x: -0.25, gyroY: 120 });
    expect(await ask("measure", { motion: 100 })).toBe("0 -0.25 1 120");
    part.reset();
    expect([await nextLine(), await nextLine()]).toEqual([`${DATA} NaN NaN NaN`, "0 -0.25 1 120"]);
  });

  test("an RC522 reads identifiers of all three lengths, and none from a garbled answer", async () => {
    const { part, ask, board } = await wired(new kit.Rc522({ sck: 18, mosi: 19, miso: 16, cs: 17 }));
    for (part.uid of ["", "0badcafe", "04a1b2c3d4e580", "0102030405060708090a"])
      expect(await ask("measure", { card: 1 })).toBe(`0 ${part.uid}`);
    part.isNoisy = true;
    expect(await ask("measure", { card: 1 })).toBe("0 ");
    board.unplug("part");
    expect(await ask("measure", { card: 1 })).toBe(`${MISSING} `);
  });

  test("a GPS receiver gives its position, and none without a fix", async () => {
    const { part, ask, nextLine, clock } = await wired(new kit.Gps({ rx: 7, baud: 57_600 }));
    part.speed = 12.5;
    expect(await nextLine()).toMatch(/^51.47790 -0.00150 17672256/);
    expect(await ask("measure", { sky: 1 })).toBe("true 8 46 12.5");
    part.satellites = 2;
    await clock.advance("2s");
    expect(await ask("measure", { sky: 1 })).toBe("false 2 NaN NaN");
  });

  test("no damaged NMEA sentence gives a wrong position, a trap, or the loss of the next one", async () => {
    const { part, clock, gateway } = await wired(new kit.SerialDevice({ tx: 6, rx: 7, baud: 57_600 }));
    const random = seededRandom(seedOr(1));
    const damaged = (text: string, by: string) => {
      const at = random.u32() % text.length;
      return text.slice(0, at) + by + text.slice(at + 1);
    };
    const linesAfter = async (text: string) => {
      const before = gateway.logs().length;
      part.send(text + MELBOURNE);
      await clock.advance(500);
      return gateway.logs().slice(before);
    };
    const invalid = nmeaSentence("GPRMC,081836,A,0000.00,N,00000.00,E,,,130926,,,N");
    expect(await linesAfter(invalid)).toEqual([AT_MELBOURNE]);
    for (let round = 0; round < (kind === "pico" ? 3 : 60); round += 1) {
      const noise = String.fromCharCode(random.u32() % 128);
      expect(new Set(await linesAfter(damaged(MELBOURNE, noise)))).toEqual(new Set([AT_MELBOURNE]));
      const nonsense = "9,.-*".charAt(random.u32() % 5).repeat(random.u32() % 80);
      expect((await linesAfter(nmeaSentence(damaged(MELBOURNE.slice(1, -5), nonsense)))).at(-1)).toBe(
        AT_MELBOURNE,
      );
    }
  });

  test("an HX711 gives signed counts, and reports an overload and its absence", async () => {
    const { part, ask, board } = await wired(new kit.Hx711({ dout: 20, sck: 21 }));
    for (part.counts of [0x12_3456, -1, -8_000_001])
      expect(await ask("measure", { weight: 1 })).toBe(`0 ${part.counts}`);
    part.counts = 1e8;
    expect(await ask("measure", { weight: 1 })).toBe(`${RANGE} NaN`);
    board.unplug("part");
    expect(await ask("measure", { weight: 1 })).toBe(`${MISSING} NaN`);
  });

  test("a DS3231 keeps dates, wakes the board in the next month, and admits that it has stopped", async () => {
    const { part, ask, board, clock, gateway } = await wired(new kit.Ds3231({ ...I2C, sqw: 22 }));
    for (const set of [Date.UTC(2000, 0), Date.UTC(2099, 11, 31, 12), Date.UTC(2028, 1, 29, 23, 59, 30)]) {
      expect(await ask("clock", { set })).toBe(`${set}`);
      expect(Math.floor((part.timeMs - set) / 1000)).toBe(0);
    }
    part.hasTwelveHours = true;
    await ask("clock", { sleep: 60 });
    await clock.until(() => gateway.device().boot === 2, "2m");
    expect(new Date(part.timeMs).toISOString()).toMatch("2028-03-01T00:00:3");
    part.hasBattery = false;
    await board.powerCut();
    expect(await ask("clock")).toBe("NaN");
  });

  test("an MCP23017 has inputs and outputs on both ports, also after it lost its supply", async () => {
    const { part, ask } = await wired(new kit.Mcp23017(I2C));
    part.grounded = 0x4002;
    await ask("pins", { pin: 9, high: 1 });
    expect([await ask("pins", { pin: 0 }), part.outputs]).toEqual([`${0xbffc}`, 0x0200]);
    part.reset();
    expect([await ask("pins"), part.outputs]).toEqual([`${0xbffc}`, 0x0200]);
  });

  test("an output of an MCP23017 becomes an input again, and a missing part gives no level", async () => {
    const { part, ask, board } = await wired(new kit.Mcp23017(I2C));
    await ask("pins", { pin: 15, high: 1 });
    expect([await ask("input", { pin: 15, open: 1 }), part.outputs]).toEqual(["0 0", 0]);
    expect(await ask("input", { pin: 15 })).toBe("0 1");
    expect(await ask("input", { pin: 16 })).toBe(`${ARGUMENT} ${ARGUMENT}`);
    board.unplug("part");
    expect(await ask("input", { pin: 15 })).toBe(`${MISSING} ${MISSING}`);
  });

  test("an HC-SR04 measures to the centimetre, and tells no echo from no sensor", async () => {
    const { part, ask, board } = await wired(new kit.HcSr04({ trig: 26, echo: 27 }));
    const lines = [];
    for (part.centimeters of [3, 123, 399, 900]) lines.push(await ask("measure", { distance: 1 }));
    board.unplug("part");
    lines.push(await ask("measure", { distance: 1 }));
    expect(lines).toEqual(["0 0.03", "0 1.23", "0 3.99", `${RANGE} NaN`, `${MISSING} NaN`]);
  });

  test.each([
    ["ssd1306", 0x3c],
    ["sh1106", 0x3d],
  ] as const)("an %s shows shapes and text", async (controller, address) => {
    const { part, ask } = await wired(new kit.Ssd1306({ ...I2C, controller, address }));
    expect(await ask("draw", { [controller]: 1 })).toBe("0");
    const row = (y: number) => Array.from({ length: 24 }, (_, x) => (part.pixel(x, y) ? "#" : " ")).join("");
    expect([...Array(9).keys()].map(row)).toEqual([
      "########################",
      "#                      #",
      "#   ###      #         #",
      "#  #   #    #     #    #",
      "#  #   #   #     ###   #",
      "#  #   #  #     #####  #",
      "#   ###  #             #",
      "#                      #",
      "########################",
    ]);
    expect([part.pixel(125, 63), part.pixel(127, 63), kit.displayText(part)[2]]).toEqual([
      false,
      true,
      "21 °C",
    ]);
  });

  test("Modbus writes several registers, knows both word orders, and skips noise around an answer", async () => {
    const { part, ask } = await wired(new kit.ModbusDevice({ tx: 8, rx: 9, baud: 9600 }));
    for (const address of [0, 1, 2]) part.holdings.set(address, 0);
    expect(await ask("modbus", { words: 1 })).toBe(`${-ERRORS.PART_REFUSED.number}`);
    expect([await ask("modbus", { words: 0 }), ...part.holdings.values()]).toEqual([
      "0",
      0x102,
      0x304,
      0x506,
    ]);
    await ask("modbus", { float: -2, swapped: 1 });
    expect([...part.holdings.values()]).toEqual([0, 0xc000, 0x506]);
    expect(await ask("modbus", { swapped: 1 })).toBe(`0 ${-0x4000_0000} ${0xc000_0000}`);
    for (part.isUnbiased of [false, true])
      for (part.strayBytes of [[], [0], [0xff, 1, 3]]) expect(await ask("modbus")).toBe("0 49152 49152");
  });

  test.each([
    ["family-d", 25],
    ["ns18b20", 85],
  ] as const)("a DS18B20 clone (%s) gives %i °C only if it measured that", async (clone, celsius) => {
    const { part, ask } = await wired(Object.assign(new kit.Ds18b20({ pin: 28 }), { clone, celsius }));
    expect(await ask("measure", { celsius: 1 })).toBe(`0 ${celsius}`);
    Object.assign(part, { celsius: 4, hasWeakSupply: true });
    expect(await ask("measure", { celsius: 1 })).toBe(`${DATA} NaN`);
  });
});
