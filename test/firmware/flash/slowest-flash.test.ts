// @module-tag hunt
// @module-tag release
/** Long work on a Pico's flash, when each erase takes the data sheet's 400 ms and each page its 3 ms. */
import { expect, test } from "vitest";
import { inLayout } from "../../../boards/definitions/layouts.ts";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { Mcp23017 } from "../../../boards/parts/mcp23017.ts";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import { PICO } from "../../support/boards/pico-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const PUMP = 6;
const WATCHDOG_MS = 4000;
/** What the app does at its next tick. */
const ORDERS = ["rest", "record", "trap", "hang", "write", "send"] as const;

const path = appWriter()(
  [
    `import { Analog, every, I2c, keepOffline, LOW, metric, Output, random, Storage, Text } from "tardigrade/firmware";
    import { Mcp23017 } from "tardigrade/firmware/drivers/mcp23017";
    const dial = new Analog(0);
    const pump = new Output(${PUMP}, LOW);
    const expander = new Mcp23017(new I2c(2, 3));
    const level = metric("level", "1");
    const storage = new Storage();
    const key = new Text(8);
    const bytes = new StaticArray<u8>(512);
    let turns = 0;
    function write(keys: i32, length: i32): void {
      turns += 1;
      bytes[0] = u8(turns);
      key.clear();
      key.bytes[0] = u8(65 + (turns % keys));
      key.length = 1;
      storage.setBytes(key, bytes, length);
    }
    export function setup(): void {
      keepOffline(1000);
      expander.write(0, true);
      every(100, () => {
        pump.write(true);
        const order = i32(Math.round(dial.scaled(0, 10)));
        if (order == 1) for (let at = 0; at < 1000; at += 1) turns += i32(random() & 1);
        if (order == 2) unreachable();
        if (order == 3) while (turns >= 0) write(1, 512);
        if (order == 4) write(41, 512);
        if (order == 5) for (let at = 0; at < 20; at += 1) level.record(random() / 7.0);
      });
    }`,
  ],
  { language: "assemblyscript", layout: "large", recorder: 131_072 },
);
const definition = inLayout(PICO, "large");
const flash = flashOf(definition, await buildNative(definition, await buildApp({ path, board: "pico" })));

function startBoard() {
  const expander = new Mcp23017({ sda: 2, scl: 3 });
  const isOn = () => pico.pins.level(PUMP) === 1 || expander.outputs !== 0;
  /** Whether a load was on, for each erase. */
  const erases: boolean[] = [];
  let share = 0;
  const pico: PicoBoard = new PicoBoard({
    flash,
    harsh: true,
    circuit: new Circuit([expander]),
    analog: () => share,
    onFlashOperation: ({ kind }) => void (kind === "erase" && erases.push(isOn())),
  });
  /** Returns the milliseconds that have passed. */
  const run = (ms: number, until = () => false): number => {
    const fromUs = pico.nowUs;
    while (pico.nowUs - fromUs < ms * 1000 && !until()) pico.advance(10_000);
    return (pico.nowUs - fromUs) / 1000;
  };
  const order = (what: (typeof ORDERS)[number], ms: number): void => {
    erases.length = 0;
    share = ORDERS.indexOf(what) / 10;
    run(ms);
    share = 0;
  };
  pico.powerOn();
  run(3000, () => pico.pins.level(PUMP) === 1);
  return { pico, erases, isOn, run, order };
}

test.each([
  ["trap", 1],
  ["hang", 2],
] as const)("a large recording of a %s is saved once, with all loads off", (crash, boots) => {
  const { pico, erases, run, order } = startBoard();
  order("record", 2000);
  order(crash, 150);
  run(WATCHDOG_MS, () => pico.boots === boots);
  if (crash === "hang") erases.length = 0;
  run(1000);
  run(20_000, () => pico.pins.level(PUMP) === 1);
  expect([pico.pins.level(PUMP), pico.boots]).toEqual([1, boots]);
  // The backlog may erase a sector later, when the app runs again.
  expect(erases.slice(0, 20)).toEqual(Array(20).fill(false));
});

test("a recording whose saving has ended in a reset is not tried again", () => {
  const { pico, erases, run, order } = startBoard();
  order("record", 2000);
  order("hang", 150);
  run(WATCHDOG_MS, () => pico.boots === 2);
  erases.length = 0;
  run(2000, () => erases.length === 3);
  pico.reset("watchdog");
  run(2000);
  expect([pico.pins.level(PUMP), pico.boots]).toEqual([1, 3]);
});

test("an app that hangs while it writes to flash loses its outputs within the watchdog's time", () => {
  const { pico, erases, isOn, run, order } = startBoard();
  order("hang", 100);
  expect(run(20_000, () => !isOn())).toBeLessThanOrEqual(WATCHDOG_MS + 500);
  expect([pico.boots, erases.length > 3]).toEqual([2, true]);
});

test.each([
  ["the compaction of a full storage", "write", 30_000, 20],
  ["a backlog", "send", 15_000, 4],
] as const)("%s does not trip the watchdog", (_, work, ms, erasesMin) => {
  const { pico, erases, order } = startBoard();
  order(work, ms);
  expect([pico.boots, pico.pins.level(PUMP)]).toEqual([1, 1]);
  expect(erases.length).toBeGreaterThanOrEqual(erasesMin);
});
