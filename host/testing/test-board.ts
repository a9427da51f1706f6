/** What a firmware test does to its board. */
import { Button } from "../../boards/parts/button.ts";
import type { Circuit, Part } from "../../boards/parts/circuit.ts";
import { TardigradeError } from "../../protocols/error.ts";
import type { Target } from "./target.ts";
import type { Duration, TestClock } from "./test-clock.ts";
import type { Parts } from "./wiring.ts";
import { PIN_MAX } from "./wiring-file.ts";

/** Where the link is up, a call that interrupts it resolves when the board has greeted the gateway again. */
export interface TestBoard<Name extends string = string> {
  /** Holds a button for `time`, or 100 ms, and waits 100 ms more. */
  press(button: Name, time?: Duration): Promise<void>;
  /** 0 or 1; of a PWM pin its duty, 0 to 65535. */
  pin(pin: number): number;
  /** An ADC channel's share of full scale, 0 to 1; 0 at first. */
  setAnalog(channel: number, share: number): void;
  /** Messages that wait in RAM outlive it. */
  reset(): Promise<void>;
  /** Board and parts are off for `time`, or a second. Only flash outlives it. */
  powerCut(time?: Duration): Promise<void>;
  /** For `time`, or until `restoreLink()`. */
  cutLink(time?: Duration): Promise<void>;
  restoreLink(): Promise<void>;
  /** Takes a part off. Returns what puts it back. */
  unplug(part: Name): () => void;
  /** Shorts a part's wire to ground. Returns what mends it. */
  short(pin: number): () => void;
}

const PRESS_MS = 100;
const ADC_CHANNEL_MAX = 4;
/** For a boot, and for what the board says right after its greeting. */
export const SETTLE_MS = 250;

export function testBoard(options: {
  readonly target: Target;
  readonly clock: TestClock;
  readonly circuit: Circuit;
  readonly parts: Parts;
  readonly analog: number[];
  /** Lets time pass until the board's next greeting. */
  readonly greeted: () => Promise<void>;
}): TestBoard {
  const { target, clock, circuit, parts, analog, greeted } = options;
  const { board } = target;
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
      circuit.board.pwm(index("pin", pin, PIN_MAX)) === undefined
        ? (circuit.wireAt(pin)?.level ?? board.pins.level(pin))
        : board.pins.level(pin),
    setAnalog: (channel, share) => {
      if (!(share >= 0 && share <= 1)) refuse(`An analog input must be 0 to 1 of full scale, not ${share}.`);
      analog[index("channel", channel, ADC_CHANNEL_MAX)] = share;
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
    unplug: (name) => circuit.unplug(named(name)),
    short: (pin) => circuit.short(index("pin", pin, PIN_MAX)),
  };
}

function index(what: string, value: number, max: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value;
  return refuse(`A ${what} is 0 to ${max}, not ${value}.`);
}

function refuse(message: string): never {
  throw new TardigradeError("ARGUMENT", message);
}
