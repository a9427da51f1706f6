/**
 * What an output does when its app fails, and that it is on for no longer than it may: what somebody gets
 * hurt by otherwise.
 */
import { describe, expect, test } from "vitest";
import { ERRORS } from "../../../protocols/table.ts";
import { boardRig, type Rig } from "../../support/boards/board-rig.ts";
import { picoTarget } from "../../support/boards/pico-target.ts";
import type { TargetBoard, TargetOptions } from "../../support/boards/target.ts";
import { virtualTarget } from "../../support/boards/virtual-target.ts";
import { appWriter } from "../../support/boards/written-app.ts";

const PUMP = "test/fixtures/apps/pump/app.ts";
const CONFORM = "test/fixtures/apps/conform/app.ts";
const FULL = 65_535;
const PIN = 2;

describe("a pump whose probe breaks at 5 s", () => {
  /** Level in the middle of each second. */
  async function levels(open: (options: TargetOptions) => Promise<TargetBoard>, series: number[][]) {
    const board = await open({ app: "test/fixtures/apps/sump/app.ts", series });
    await board.powerOn();
    const seen: (number | undefined)[] = [];
    await board.run(500);
    for (let second = 0; second < 8; second += 1) {
      seen.push(board.pinLevel(PIN));
      await board.run(1000);
    }
    await board.close();
    return seen;
  }
  test.each([
    ["once: the app starts again, and has not switched it on", [[0, 0, 0, 0, FULL, 0, 0, 0, 0, 0], [0]]],
    ["for good: the app is left stopped", [[0, 0, 0, 0, 0, FULL, FULL, FULL, FULL, FULL], [FULL]]],
  ])("%s", async (_, series) => {
    const expected = [0, 0, 1, 1, 1, 0, 0, 0];
    expect(await levels(virtualTarget, series)).toEqual(expected);
    expect(await levels(picoTarget, series)).toEqual(expected);
  });
});

describe("an output that may be on for ten seconds", () => {
  const LIMIT_S = 10;
  const RUN_S = 600;
  const STEP_MS = 10;
  const WAYS = [
    "is asked to be on again and again",
    "is off for a tick before each limit",
    "is switched by a switch that bounces",
    "is on again after each trap",
    "is on again after each trap, having been off",
    "is declared again each time",
    "is on while it is low",
  ];

  async function run(way: number) {
    const rig = await boardRig(PUMP, { analog: () => way / FULL });
    rig.board.powerOn();
    rig.board.setLink(true);
    const off = way === 6 ? 1 : 0;
    let onMs = 0;
    let longestMs = 0;
    let lastMs = 0;
    for (let ms = 0; ms < RUN_S * 1000; ms += STEP_MS) {
      await rig.clock.advance(STEP_MS);
      const isOn = rig.board.pins.level(PIN) !== off;
      lastMs = isOn ? lastMs + STEP_MS : 0;
      onMs += isOn ? STEP_MS : 0;
      longestMs = Math.max(longestMs, lastMs);
    }
    const trips = rig.of("error").filter(({ code }) => code === ERRORS.OUTPUT_TRIPPED.number);
    return { rig, share: onMs / 1000 / RUN_S, longestS: longestMs / 1000, trips };
  }

  test.each(WAYS.map((name, way) => [name, way] as const))("%s", async (_, way) => {
    const { rig, share, longestS, trips } = await run(way);
    expect(rig.traps.length > 0).toBe([3, 4].includes(way));
    expect(longestS).toBeLessThanOrEqual(LIMIT_S + STEP_MS / 1000);
    // Without being asked to be off it stays so. Else it rests for nearly as long as it runs: on + 10 s = 9/8
    // off.
    const isAskedOff = [1, 2, 4].includes(way);
    const shareMax = isAskedOff ? (8 * LIMIT_S + 9 * RUN_S) / 17 / RUN_S : LIMIT_S / RUN_S;
    expect(share).toBeLessThan(shareMax + 0.005);
    expect(trips[0]).toMatchObject({ component: "system", count: 1 });
    expect(trips.map(({ detail }) => detail)).toContain(PIN);
  });

  test("never trips when it rests for as long as it runs", async () => {
    const { share, trips } = await run(7);
    expect(share).toBeCloseTo(0.5, 1);
    expect(trips).toEqual([]);
  });

  test("counts over a reset, four seconds more for an app that hung, and from 0 after a power cut", async () => {
    const { board, clock, of } = await boardRig(PUMP, { analog: () => 0 });
    board.powerOn();
    board.setLink(true);
    const levels = () => [board.pins.level(PIN), board.pins.level(8)];
    await clock.advance(3500);
    board.reset();
    await clock.advance(3500);
    board.reset("watchdog");
    expect(levels()).toEqual([0, 0]);
    for (let ms = 0; ms < 5000; ms += 500) {
      await clock.advance(500);
      expect(levels()).toEqual([0, 0]);
    }
    expect(of("error").filter(({ code }) => code === ERRORS.OUTPUT_TRIPPED.number)).toHaveLength(2);
    board.powerCut();
    board.powerOn();
    await clock.advance(9000);
    expect(levels()).toEqual([1, 1000]);
  });
});

let ids = 0;
async function command(rig: Rig, name: string, args: Record<string, number> = {}): Promise<void> {
  ids += 1;
  const list = Object.entries(args).map(([key, value]) => ({ key, value }));
  rig.send({ kind: "command", id: ids, name, args: list });
  await rig.clock.advance(500);
}

test("a pin that the app no longer declares is released when it starts again", async () => {
  let hasLamp = 1;
  const rig = await boardRig(PUMP, { analog: (channel) => (channel === 1 ? hasLamp : 0) });
  rig.board.powerOn();
  rig.board.setLink(true);
  await rig.clock.advance(500);
  expect([rig.board.pins.mode(15), rig.board.pins.level(15)]).toEqual(["output", 1]);
  hasLamp = 0;
  await command(rig, "restart-app");
  expect([rig.board.pins.mode(15), rig.board.pins.level(15)]).toEqual(["off", 0]);
});

describe("pins of buses", () => {
  const app = appWriter()([
    `import { Analog, I2c, OneWire, Output, Pulses, Spi, Uart } from "tardigrade/firmware";
    export function setup(): void {
      const choice = new Analog(0).scaled(0, 2);
      if (choice > 1.5) new Output(8);
      else new Uart(8, 9, 19_200);
      new I2c(2, 3);
      new Spi(6, 7, 10, 11);
      new OneWire(15);
      new Pulses(16);
      if (choice > 0.5) unreachable();
    }`,
  ]);
  const started = async () => {
    const dial = { share: 0 };
    const rig = await boardRig(app, { analog: () => dial.share });
    rig.board.powerOn();
    rig.board.setLink(true);
    await rig.clock.advance(500);
    return { rig, dial };
  };
  /** TX, SDA, SCL, chip select, 1-Wire, and a strip of pixels, which is idle when it is low. */
  const levels = ({ board: { pins } }: Rig) => [8, 2, 3, 11, 15, 16].map((pin) => pins.level(pin)).join("");

  test("stay idle after the trap that leaves the app stopped", async () => {
    const { rig, dial } = await started();
    dial.share = 0.5;
    await command(rig, "restart-app");
    expect([rig.board.figures().appStopped, levels(rig)]).toEqual([ERRORS.APP_ISOLATED.number, "111110"]);
    dial.share = 1;
    await command(rig, "restart-app");
    expect(levels(rig), "a pin that has become a load's is not pulled up").toBe("011110");
  });

  test("stay idle when hangs leave the app stopped, unless the RAM was damaged", async () => {
    const { rig } = await started();
    for (let crash = 0; crash < 5; crash += 1) rig.board.reset("watchdog");
    expect([rig.board.figures().appStopped, levels(rig)]).toEqual([ERRORS.APP_ISOLATED.number, "111110"]);
    // The last byte of the empty slot, as firmware/system/fail-safe.ts draws it.
    rig.board.reset("watchdog", (retained) => retained.set([1], 2795));
    expect(levels(rig)).toBe("000000");
  });
});

describe("levels of outputs", () => {
  const on = async () => {
    const rig = await boardRig(CONFORM);
    rig.board.powerOn();
    rig.board.setLink(true);
    await rig.clock.advance(500);
    await command(rig, "pin", { level: 1, relay: 1, duty: 30_000 });
    return rig;
  };
  const state = ({ board: { pins } }: Rig) =>
    [2, 3, 7, 8].map((pin) => `${pins.mode(pin)} ${pins.level(pin)}`).join(", ");
  const ON = "output 1, output 0, output 0, pwm 30000";
  /** Pin 3 is off when it is high, pin 7 when it is low; the others float. */
  const WITHOUT_APP = "off 0, output 1, output 0, off 0";

  test("hold from the trap on that leaves the app stopped", async () => {
    const rig = await on();
    for (let traps = 0; rig.board.figures().appStopped === 0 && traps < 20; traps += 1)
      await command(rig, "trap", { kind: 1, zero: 0 });
    expect(rig.board.figures().appStopped).toBe(ERRORS.APP_ISOLATED.number);
    expect(state(rig)).toBe(WITHOUT_APP);
  });

  test("hold while the app is left stopped, from the start of each boot on", async () => {
    const rig = await on();
    expect(state(rig)).toBe(ON);
    for (let crash = 0; crash < 5; crash += 1) rig.board.reset("watchdog");
    expect(rig.board.figures().appStopped).toBe(ERRORS.APP_ISOLATED.number);
    expect(state(rig)).toBe(WITHOUT_APP);
    await rig.clock.advance(3000);
    expect(state(rig)).toBe(WITHOUT_APP);
    expect(rig.of("pinStatus").at(-1)?.pins).toEqual([
      { pin: 3, mode: 2, value: 1 },
      { pin: 7, mode: 2, value: 0 },
    ]);
    rig.board.powerCut();
    expect(state(rig)).toBe("off 0, off 0, off 0, off 0");
  });

  test("are gone when another app was flashed", async () => {
    const rig = await on();
    for (let crash = 0; crash < 4; crash += 1) rig.board.reset("watchdog");
    rig.image.version = "1.2.4";
    rig.board.reset("watchdog");
    expect(rig.board.figures().appStopped).toBe(ERRORS.APP_ISOLATED.number);
    expect(state(rig)).toBe("off 0, off 0, off 0, off 0");
  });

  test("are none for another pin when the RAM was damaged", async () => {
    const rig = await on();
    for (let crash = 0; crash < 4; crash += 1) rig.board.reset("watchdog");
    rig.board.reset("watchdog", (retained) => {
      // The pin of the first slot, as firmware/system/fail-safe.ts draws it: 3 becomes 11.
      retained[2594] = (retained[2594] as number) ^ 8;
    });
    expect([rig.board.pins.mode(3), rig.board.pins.mode(11)]).toEqual(["off", "off"]);
  });

  test("no gateway for hours changes none", { tags: "slow" }, async () => {
    const rig = await on();
    rig.board.setLink(false);
    for (let hour = 0; hour < 3; hour += 1) {
      await rig.clock.advance(3_600_000);
      expect(state(rig)).toBe(ON);
    }
  });
});
