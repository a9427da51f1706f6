/** What a firmware test does to its board. */

import type { BoardPins } from "../../../../boards/definitions/definition.ts";
import { Button } from "../../../../boards/parts/button.ts";
import type { Circuit, Part } from "../../../../boards/parts/circuit.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { type Budget, type Cost, checkBudget } from "./cost.ts";
import type { HeapCensus } from "./heap-census.ts";
import { SETTLE_MS, type Target } from "./target.ts";
import type { Duration, TestClock } from "./test-clock.ts";
import type { TestRelease, TestUpdateOptions, TestUpdates } from "./test-updates.ts";
import type { Parts } from "./wiring.ts";
import { PIN_MAX } from "./wiring-file.ts";

/**
 * The board under test. If its link is up, a call that interrupts the link resolves when the board has
 * reconnected, and has sent what it kept in flash.
 */
export interface TestBoard<Name extends string = string> {
  /** Holds a button for `time` (default 100 ms), and then waits another 100 ms. */
  press(button: Name, time?: Duration): Promise<void>;
  /** Returns a pin's level, 0 or 1. For a PWM pin it returns the duty, from 0 to 65535. */
  pin(pin: number): number;
  /** Sets an ADC channel to a fraction of full scale, from 0 to 1. Channels start at 0. */
  setAnalog(channel: number, share: number): void;
  /** Resets the board. Messages that are waiting in RAM are kept. An ESP32 holds its pins for 200 ms. */
  reset(): Promise<void>;
  /**
   * Cuts the power of the board and its parts for `time` (default a second). Only the flash keeps its
   * contents.
   */
  powerCut(time?: Duration): Promise<void>;
  /** Disconnects the board from the gateway for `time`, or until `restoreLink()`. */
  cutLink(time?: Duration): Promise<void>;
  restoreLink(): Promise<void>;
  /**
   * Sends the board a release, and resolves when the board has confirmed it after its trial. Both the board and the
   * release must come from `buildRelease()`. If the board refuses the release or rolls back, this rejects with the
   * board's reason, such as UPDATE_VALUES or APP_TRAP, and names the value or the line.
   */
  update(release: TestRelease, options?: TestUpdateOptions): Promise<void>;
  /** Returns to the release before the last update, as an operator's revert does. */
  rollBack(options?: { readonly force?: boolean }): Promise<void>;
  /**
   * Posts an event as the C program around the app would, to a handler of `hostEvent()` or `onHostCall()`. It runs at
   * once, and its result is returned. This works on the virtual board only.
   */
  post(name: string, ...numbers: number[]): number;
  /** Disconnects a part. Returns a function that connects it again. */
  unplug(part: Name): () => void;
  /** Shorts the wire at a pin to ground. Returns a function that removes the short circuit. */
  short(pin: number): () => void;
  /**
   * Collects the app's garbage, and returns its `liveBytes` and the `lines` that allocated them. An app
   * without a heap has none. This works on the virtual board only.
   */
  heap(): HeapCensus;
  /**
   * Estimates the battery's life and the bytes a day from the time that passes in `run`. If that misses the `budget`
   * of wiring.yaml, it rejects with the table of causes. This works on the virtual board only.
   */
  measure(run: () => Promise<unknown>): Promise<Cost>;
}

const NO_UPDATES = "This board takes no updates. Start it from buildRelease() instead of buildFirmware().";
const PRESS_MS = 100;
const ADC_CHANNEL_MAX = 4;

export function testBoard(options: {
  readonly target: Target;
  readonly clock: TestClock;
  readonly circuit: Circuit;
  readonly parts: Parts;
  readonly analog: number[];
  /** The default is a Pico's. */
  readonly pins?: BoardPins | undefined;
  readonly updates?: TestUpdates | undefined;
  readonly budget?: Budget | undefined;
  /** Lets time pass until the board's next greeting. */
  readonly greeted: () => Promise<void>;
}): TestBoard {
  const { target, clock, circuit, parts, analog, greeted, updates } = options;
  const { board } = target;
  const pinMax = options.pins ? options.pins.pins - 1 : PIN_MAX;
  const channelMax = options.pins ? options.pins.adcChannels - 1 : ADC_CHANNEL_MAX;
  let isLinked = true;
  const back = () => (isLinked ? greeted() : clock.advance(SETTLE_MS));
  const named = (name: string): Part =>
    parts[name] ??
    refuse(`There is no part "${name}"; the board has ${Object.keys(parts).join(", ") || "none"}.`);
  const restoreLink = async (): Promise<void> => {
    if (isLinked) return;
    isLinked = true;
    target.setLink(true);
    await back();
  };
  return {
    press: async (name, time = PRESS_MS) => {
      const button = named(name);
      if (!(button instanceof Button))
        refuse(`"${name}" is a ${button.title}; only a button can be pressed.`);
      button.isPressed = true;
      await clock.advance(time);
      button.isPressed = false;
      await clock.advance(PRESS_MS);
    },
    pin: (pin) =>
      circuit.board.pwm(index("pin", pin, pinMax)) === undefined
        ? (circuit.wireAt(pin)?.level ?? board.pins.level(pin))
        : board.pins.level(pin),
    setAnalog: (channel, share) => {
      if (!(share >= 0 && share <= 1)) refuse(`An analog input must be 0 to 1 of full scale, not ${share}.`);
      analog[index("channel", channel, channelMax)] = share;
    },
    reset: async () => {
      board.reset();
      await back();
    },
    powerCut: async (time = "1s") => {
      board.powerCut();
      await clock.advance(time);
      board.powerOn();
      await back();
    },
    cutLink: async (time) => {
      isLinked = false;
      target.setLink(false);
      if (time === undefined) return;
      await clock.advance(time);
      await restoreLink();
    },
    restoreLink,
    update: async (release, given) => {
      const { installable } = release;
      if (installable === undefined) refuse("update() takes what buildRelease() has returned.");
      await (updates ?? refuse(NO_UPDATES)).update(installable, given);
    },
    rollBack: async (given) => (updates ?? refuse(NO_UPDATES)).rollBack(given),
    heap: () => {
      if (updates !== undefined)
        refuse("heap() needs a board from buildFirmware(), because a release has no map of its heap.");
      if (target.heap === undefined)
        refuse('heap() works on the virtual board only. Pass { board: "virtual" } to buildFirmware().');
      return target.heap() ?? { liveBytes: 0, lines: {} };
    },
    measure: async (run) => {
      if (typeof run !== "function")
        refuse('measure() takes a function, as in measure(() => clock.advance("30d")).');
      const end =
        target.measure?.() ??
        refuse('measure() works on the virtual board only. Pass { board: "virtual" } to buildFirmware().');
      let cost: Cost;
      try {
        await run();
      } finally {
        cost = end();
      }
      if (cost.days === 0)
        refuse('No time has passed in measure(). Write measure(() => clock.advance("30d")).');
      // The gateway has rested, and now catches up with its periodic work.
      await clock.advance(SETTLE_MS);
      checkBudget(cost, options.budget);
      return cost;
    },
    post: (name, ...numbers) =>
      target.post?.(name, numbers) ??
      refuse('post() works on the virtual board only. Pass { board: "virtual" } to buildFirmware().'),
    unplug: (name) => circuit.unplug(named(name)),
    short: (pin) => circuit.short(index("pin", pin, pinMax)),
  };
}

function index(what: string, value: number, max: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value;
  return refuse(`A ${what} is 0 to ${max}, not ${value}.`);
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}
