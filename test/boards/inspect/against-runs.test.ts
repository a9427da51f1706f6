// @module-tag slow
/**
 * Apps run on the emulated Pico, watched at every instruction, and stay within what `inspect` says of them.
 */

import { globSync } from "node:fs";
import { dirname } from "node:path";
import type { RP2040 } from "rp2040js";
import { beforeAll, expect, test } from "vitest";
import { picoIn } from "../../../boards/definitions/layouts.ts";
import { Machine } from "../../../boards/simulators/pico/machine.ts";
import { XipCache } from "../../../boards/simulators/pico/xip-cache.ts";
import { compileThumb } from "../../../boards/toolchain/back-end/thumb/compile.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { compilerOptions } from "../../../boards/toolchain/image/image.ts";
import { type Entry, inspect } from "../../../boards/toolchain/inspect/inspect.ts";
import { abiEntries, baseKindOf } from "../../../boards/toolchain/slot/module.ts";
import { baseAddresses, placeOf } from "../../../boards/toolchain/slot/slot.ts";
import { buildFirmware } from "../../../host/simulation/tools/firmware/firmware.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { byTier, drawVariants, IS_HUNT } from "../../support/tier.ts";

const watch = { step: (_chip: RP2040): void => {} };
// A board asks whether it sleeps before it runs, and its fast path before each instruction. This one only
// looks.
const sleeps = Object.getOwnPropertyDescriptor(Machine.prototype, "sleeps")?.get as () => boolean;
const { touch } = XipCache.prototype;
beforeAll(() => {
  Object.defineProperty(Machine.prototype, "sleeps", {
    get(this: Machine) {
      this.thumb = () => {
        watch.step(this.chip);
        return 0;
      };
      return sleeps.call(this);
    },
  });
  // Waits for flash are no part of the bound.
  XipCache.prototype.touch = () => 0;
  // Later test files run in this process too.
  return () => {
    Object.defineProperty(Machine.prototype, "sleeps", { get: sleeps });
    XipCache.prototype.touch = touch;
  };
});

/** A Pico without Wi-Fi cannot run check-wifi. */
const SHIPPED = globSync("firmware/apps/*/app.ts", {
  exclude: ["firmware/apps/check-wifi/**"],
});
const APPS = [
  "test/fixtures/apps/inspected",
  "test/fixtures/apps/inspected-heap",
  ...drawVariants(SHIPPED.sort().map(dirname), 4),
];
/** Commands that end the board, or take long. */
const SPARED = /command (fail|memory|flash|burst)/;

/** A call of the system, from its registers, in the words of an inspection. */
const TOUCHES: Readonly<Record<string, (r: Uint32Array) => string>> = {
  pin_output: ([pin]) => `drives pin ${pin}`,
  pin_write: ([pin]) => `drives pin ${pin}`,
  pin_mode: ([pin, mode = 0]) => `${[2, 3, 6].includes(mode) ? "drives" : "reads"} pin ${pin}`,
  pin_read: ([pin]) => `reads pin ${pin}`,
  pin_claim: ([pin]) => `claims pin ${pin}`,
  edge_watch: ([pin]) => `watches pin ${pin}`,
  adc_read: ([channel]) => `reads ADC ${channel}`,
  i2c_transfer: ([pins = 0, , , at = 0]) =>
    `uses I2C 0x${at.toString(16)} on pins ${pins & 255}, ${pins >> 8}`,
  onewire_bits: ([pin]) => `uses 1-Wire on pin ${pin}`,
  uart_open: ([tx, rx]) => `uses UART on pins ${tx}, ${rx}`,
  strip_write: ([pin]) => `drives LED strip on pin ${pin}`,
  log: () => "sends log lines",
  event: () => "sends events",
};

interface Run {
  /** Among the entries of the app's header. */
  readonly way: number;
  readonly id: number;
  readonly top: number;
  readonly returnAddress: number;
  readonly touches: Set<string>;
  readonly memoryBefore: Uint8Array;
  readonly changed: number[];
  stackBytes: number;
  cycles: number;
}

/** Each call of the app, with what its own instructions took. */
async function record(app: BuiltApp): Promise<Run[]> {
  const pico = picoIn(app.manifest.layout ?? "classic");
  const kind = baseKindOf(app.wasm);
  const { entries, bytes, arena } = compileThumb(await compilerOptions(pico, app, kind));
  const addresses = baseAddresses(pico, kind);
  const calls = new Map(
    abiEntries(kind).map(({ name }) => [addresses.get(name), name.replace(/^.*tardi_/, "")]),
  );
  const { SLOT_ADDRESS } = placeOf(pico).symbols;
  const from = arena.address - pico.ram.address;
  const runs: Run[] = [];
  let run: Run | undefined;
  let sinceCycles: number | undefined;
  watch.step = ({ core, sram }) => {
    const { PC, SP, registers } = core;
    const isInApp = PC >= SLOT_ADDRESS && PC < SLOT_ADDRESS + 256 + bytes.length;
    if (run === undefined) {
      const way = isInApp ? entries.indexOf(PC + 1) : -1;
      if (way < 1) return;
      run = {
        ...{ way, id: registers[0] as number, top: SP, returnAddress: core.LR & ~1, touches: new Set() },
        ...{ memoryBefore: sram.slice(from, from + arena.bytes), changed: [], stackBytes: 0, cycles: 0 },
      };
    }
    // An interrupt's way in is not the app's.
    if (sinceCycles !== undefined && core.IPSR === 0) run.cycles += core.cycles - sinceCycles;
    sinceCycles = isInApp ? core.cycles : undefined;
    if (isInApp) run.stackBytes = Math.max(run.stackBytes, run.top - SP);
    const touch = TOUCHES[calls.get(PC) ?? ""]?.(registers);
    if (touch !== undefined) run.touches.add(touch);
    if (PC !== run.returnAddress || SP !== run.top) return;
    for (const [at, byte] of run.memoryBefore.entries()) if (sram[from + at] !== byte) run.changed.push(at);
    runs.push(run);
    run = undefined;
  };
  return runs;
}

function entryOf(entries: readonly Entry[], { way, id }: Run, command: string): Entry | undefined {
  const timers = entries.filter(({ name }) => /^(every|timer) /.test(name));
  const timer = { 8: "after() and drivers", 9: "edges" }[id];
  if (way === 3 && timer === undefined) return timers[id];
  return entries.find(({ name }) => name === ["", "setup", "setup", timer, command, "shadow changed"][way]);
}

test.each(byTier({ short: APPS.slice(0, 1), hunt: APPS }))("%s", { timeout: 300_000 }, async (folder) => {
  const app = await builtApp(`${folder}/app.ts`);
  const { entries } = await inspect(app);
  if (app.manifest.language === "typescript")
    expect(entries.flatMap(({ touches }) => touches.filter(({ isExact }) => !isExact))).toEqual([]);
  const runs = await record(app);
  const firmware = await buildFirmware(`${folder}/app.ts`, { board: "pico" });
  const { board, clock, gateway, parts } = await firmware.start();
  const seen = new Set<Entry>();
  let touched = 0;
  const check = (command = "") => {
    for (const run of runs.splice(0)) {
      const entry = entryOf(entries, run, command) as Entry;
      const said = entry.touches.map(({ verb, what }) => `${verb} ${what}`);
      const isSaid = (touch: string) => {
        const onAnyPin = touch.replace(/(pins?) [\d, ]+$/, "some $1");
        return [touch, onAnyPin, onAnyPin.replace(/I2C 0x\w+/, "some I2C address")].some((one) =>
          said.includes(one),
        );
      };
      const isWritten = (at: number) => entry.memory.written.some(([from, to]) => at >= from && at < to);
      expect(
        [...run.touches].filter((touch) => !isSaid(touch)),
        entry.name,
      ).toEqual([]);
      expect(
        run.changed.filter((at) => !isWritten(at)),
        entry.name,
      ).toEqual([]);
      expect(run.stackBytes, entry.name).toBeLessThanOrEqual(
        entry.stackBytes.most ?? Number.POSITIVE_INFINITY,
      );
      expect(run.cycles, entry.name).toBeLessThanOrEqual(entry.cycles.most ?? Number.POSITIVE_INFINITY);
      expect(Math.min(run.stackBytes, run.cycles)).toBeGreaterThan(0);
      seen.add(entry);
      touched += run.touches.size;
    }
  };
  for (const share of [0, 0.9]) {
    for (const channel of [0, 1]) board.setAnalog(channel, share);
    await clock.advance(IS_HUNT ? "16s" : "6s");
  }
  for (const [name, part] of Object.entries(parts)) if ("press" in part) await board.press(name);
  const numbers = Object.entries(gateway.shadow().reported).filter(([, value]) => typeof value === "number");
  await gateway.setDesired(Object.fromEntries(numbers.map(([key, value]) => [key, Number(value) + 0.05])));
  check();
  for (const { name } of entries.filter(({ name }) => name.startsWith("command") && !SPARED.test(name))) {
    // A refusal is a run too.
    await gateway.command(name.slice("command ".length)).catch(() => undefined);
    await clock.advance(100);
    check(name);
  }
  expect(seen.size).toBeGreaterThanOrEqual(Math.ceil(entries.length / 2));
  expect(touched).toBeGreaterThan(0);
});
