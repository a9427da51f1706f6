/**
 * An app in the field outlives many a base. This one is what the toolchain made of an app at 0.1.0, by its
 * imports: a base that drops one, or changes its type, does not link; one that moves an entry of the jump
 * table breaks every app on a chip.
 */
import { expect, test } from "vitest";
import { type BoardImage, VirtualBoard } from "../../../boards/simulators/virtual/board.ts";
import { abiEntries } from "../../../boards/toolchain/slot/module.ts";
import { SimulatedClock } from "../../../host/simulation/machine/clock.ts";
import { CAPABILITIES } from "../../../protocols/table.ts";
import { systemModule } from "../../support/boards/board-rig.ts";
import { moduleOf } from "../../support/gateway/plugins.ts";

/** In the order of abi.def at 0.1.0. */
const IMPORTS = {
  every: "(param i64) (result i32)",
  now_us: "(result i64)",
  exact_us: "(result i64)",
  random: "(result i32)",
  metric: "(param i32 i32 i32 i32) (result i32)",
  reading: "(param i32 f64) (result i32)",
  send_batch: "(result i32)",
  event: "(param i32 i32 i32 i32 f64) (result i32)",
  log: "(param i32 i32 i32) (result i32)",
  error: "(param i32 i32 i32 i32 i64) (result i32)",
  shadow_declare: "(param i32 i32 i32 f64) (result i32)",
  shadow_value: "(param i32) (result f64)",
  shadow_report: "(param i32 f64) (result i32)",
  command: "(param i32 i32 i32) (result i32)",
  command_result: "(param i32 f64)",
  pin_mode: "(param i32 i32) (result i32)",
  pin_write: "(param i32 i32) (result i32)",
  pin_read: "(param i32) (result i32)",
  adc_read: "(param i32) (result i32)",
};
const HISTOGRAM = "(param i32 i32 i32) (result i32)";

test("an app of 0.1.0 runs, and its pins are what they were", async () => {
  const imports = Object.entries({ ...IMPORTS, histogram: HISTOGRAM }).map(
    ([name, type]) => `(import "tardi" "${name}" (func $${name} ${type}))`,
  );
  const app = await moduleOf(`(module ${imports.join("\n")}
    (memory (export "memory") 1)
    (func (export "setup")
      (drop (call $pin_mode (i32.const 2) (i32.const 2)))
      (drop (call $pin_write (i32.const 2) (i32.const 1)))
      (drop (call $pin_mode (i32.const 8) (i32.const 3)))
      (drop (call $pin_write (i32.const 8) (i32.const 30000)))
      (drop (call $every (i64.const 1000000))))
    (func (export "on_timer") (param i32) unreachable)
    (func (export "on_command") (param i32 i32) (result i32) (i32.const 0))
    (func (export "on_shadow") (param i32 i32)))`);
  const clock = new SimulatedClock();
  const image: BoardImage = {
    app: await WebAssembly.compile(app as Uint8Array<ArrayBuffer>),
    name: "earlier",
    version: "0.1.0",
    capabilities: 1 << CAPABILITIES.pins,
  };
  const board = new VirtualBoard({
    id: "earlier",
    system: await systemModule(),
    image,
    clock,
    random: () => 4,
    link: { kind: "message", send: () => true },
  });
  board.powerOn();
  const pins = () => [2, 8].map((pin) => `${board.pins.mode(pin)} ${board.pins.level(pin)}`);
  expect(pins()).toEqual(["output 1", "pwm 30000"]);
  // It traps each second, until it is left stopped.
  await clock.advance(5500);
  expect(pins()).toEqual(["output 1", "pwm 30000"]);
  await clock.advance(5000);
  expect(pins()).toEqual(["off 0", "off 0"]);
});

test("the jump table only grows at its end", () => {
  const names = abiEntries().map(({ name }) => name);
  expect(names.slice(0, 23)).toEqual([
    ...Object.keys(IMPORTS).map((name) => `tardi_${name}`),
    ...["app_trap", "memcpy", "memmove", "memset"],
  ]);
  expect(names.indexOf("tardi_histogram")).toBe(71);
});
