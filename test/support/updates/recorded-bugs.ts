/** How to set off each bug of test/fixtures/apps/recorded, and what its replay must tell. */
import { DEVICE } from "../gateway/serial-world.ts";
import { placeOf, type RecorderWorld } from "./recorder-world.ts";

export interface Bug {
  readonly name: string;
  /** A leak ends at whichever line needs memory last. */
  readonly place?: string;
  readonly reason: string;
  /** These are in the story. */
  readonly told: readonly (string | RegExp)[];
  /** Whether the settings, commands, pins and analog inputs alone cause it again. */
  readonly isReproduced: boolean;
  cause(world: RecorderWorld): Promise<unknown>;
}

export const BUGS: readonly Bug[] = [
  {
    name: "a garbled Modbus answer",
    place: placeOf("trusts"),
    reason: "exception",
    told: ["sent 01 04 00 00 00 02 71 cb on the UART", /the UART gave 01/],
    isReproduced: false,
    cause: async (world) => {
      world.flowMeter.isNoisy = true;
      await world.clock.advance(6000);
      world.flowMeter.isNoisy = false;
    },
  },
  {
    name: "a race of two async functions",
    place: placeOf("races"),
    reason: "exception",
    told: ["switched pin 6 to 1", "pin 14 read 0", "job = undefined", /dosedMl = [1-9]/],
    isReproduced: true,
    cause: async (world) => {
      await world.plan(30, 2);
      const isPumping = (): boolean => (world.pico ?? world.board).pins.level(6) === 1;
      for (const wanted of [true, false, true]) await world.until(() => isPumping() === wanted);
      world.stop.isPressed = true;
      await world.clock.advance(300);
      world.stop.isPressed = false;
    },
  },
  {
    name: "a command",
    place: placeOf("throws"),
    reason: "exception",
    told: ["got the command plan ml=40 portions=0", "40 ml do not go into 0 portions", "in plan() at"],
    isReproduced: true,
    cause: (world) => world.plan(40, 0),
  },
  {
    name: "a leak",
    reason: "out-of-memory",
    told: ["out of memory", /history = \[ \[ \d+, 40, 0, 0 \].* more items \]/, /ticks = \d\d/],
    isReproduced: true,
    cause: async (world) => {
      const { gateway } = world;
      const crashes = () => gateway.restarts({ device: DEVICE }).length;
      const before = crashes();
      await world.settle(gateway.setDesired(DEVICE, { keepsHistory: true }));
      await world.until(() => crashes() > before);
      await world.settle(gateway.setDesired(DEVICE, { keepsHistory: false }));
    },
  },
  {
    name: "a hang",
    place: placeOf("loops"),
    reason: "hang",
    told: ["analog input 0 read 95.0 %", "recorded level = 95", "in settle() at"],
    isReproduced: true,
    cause: async (world) => {
      world.level = 0.95;
      await world.clock.advance(5000);
    },
  },
];
