/**
 * Pins of the emulated board as the outside sees them, in the terms of ../virtual/pins.ts. rp2040js does not
 * lead a driven pin back to its input; here an input reads the pad: what the pin itself drives, else what
 * drives it from outside, else its pull. Where parts are wired to it, the wire decides.
 */
import type { GPIOPin, RP2040 } from "rp2040js";
import type { Circuit } from "../../parts/circuit.ts";
import type { PinMode } from "../virtual/pins.ts";
import type { BusPins } from "./bus-pins.ts";

export const PIN_COUNT = 30;
const FUNCTION_PWM = 4;
const FUNCTION_SIO = 5;
const FUNCTION_PIO0 = 6;
const FUNCTION_PIO1 = 7;
/** Input on, pull-down, Schmitt trigger, 4 mA (PADS_BANK0 reset value); rp2040js starts with another. */
const PAD_RESET = 0x56;
/** An RP2350's pad starts with its input off, and isolated from the chip's outputs. */
const RP2350_PAD_RESET = 0x116;
export const isIsolated = ({ padValue }: GPIOPin): boolean => (padValue & 0x100) !== 0;
const LEVEL_LOW = 1;
/** The status register's bit INFROMPAD is the level that rp2040js holds now. */
const readsHigh = ({ status }: GPIOPin): boolean => ((status >>> 17) & 1) === 1;

/** What the machine of one boot offers the pins. */
export interface PinMachine {
  readonly chip: RP2040;
  readonly isRp2350: boolean;
  /** The chip has erratum RP2350-E9: a pad that was high stays high against its pull-down while its input is on. */
  readonly padsLeak: boolean;
  readonly busPins: BusPins;
  duty(pin: number): number;
  pwmHz(pin: number): number;
}

export class PicoPins {
  readonly #driven: (0 | 1 | undefined)[] = new Array(PIN_COUNT).fill(undefined);
  readonly #circuit: Circuit;
  #machine: PinMachine | undefined;

  constructor(circuit: Circuit) {
    this.#circuit = circuit;
    circuit.board.changed = (pin) => this.#refresh(pin);
    circuit.board.pwm = (pin) =>
      this.#machine !== undefined && this.mode(pin) === "pwm"
        ? { hz: this.#machine.pwmHz(pin), duty: this.#machine.duty(pin) / 65_535 }
        : undefined;
  }

  /** Off, input, output or pwm, as firmware set the pin up. */
  mode(pin: number): PinMode {
    const gpio = this.#gpio(pin);
    if (gpio === undefined || isIsolated(gpio)) return "off";
    if (gpio.functionSelect === FUNCTION_PWM) return "pwm";
    const known = [FUNCTION_SIO, FUNCTION_PIO0, FUNCTION_PIO1].includes(gpio.functionSelect);
    if (known && gpio.outputEnable) return "output";
    // On an RP2350, an input with a pull-down is on only during a read.
    const isResting = this.#machine?.isRp2350 && gpio.pulldownEnabled;
    return known && (gpio.inputEnable || isResting) ? "input" : "off";
  }

  /** The pad's level, 0 or 1; of a PWM pin its duty, 0 to 65535. */
  level(pin: number): number {
    const gpio = this.#gpio(pin);
    if (gpio === undefined) return this.#driven[pin] ?? 0;
    if (gpio.functionSelect === FUNCTION_PWM) return this.#machine?.duty(pin) ?? 0;
    return this.#pad(gpio);
  }

  /**
   * Drives a pin from outside, over resets and power cuts, until `release`. What the pin itself drives wins.
   */
  drive(pin: number, level: 0 | 1): void {
    this.#driven[pin] = level;
    this.#refresh(pin);
  }
  release(pin: number): void {
    this.#driven[pin] = undefined;
    this.#refresh(pin);
  }

  /** Called by the board with the chip of a new boot, or with none. */
  attach(machine: PinMachine | undefined): void {
    this.#machine = machine;
    if (machine !== undefined) machine.busPins.onChange = (pin) => this.#refresh(pin);
    if (machine === undefined)
      for (let pin = 0; pin < PIN_COUNT; pin += 1) this.#circuit.wireAt(pin)?.setBoard(undefined, 0);
    for (const gpio of machine?.chip.gpio ?? []) {
      gpio.padValue = machine?.isRp2350 ? RP2350_PAD_RESET : PAD_RESET;
      gpio.setInputValue(this.#pad(gpio) === 1);
      // Levels at power-on are no edges.
      gpio.irqStatus = this.#pad(gpio) === 1 ? LEVEL_LOW << 1 : LEVEL_LOW;
      gpio.addListener(() => this.#refresh(gpio.index));
    }
  }

  #gpio(pin: number): GPIOPin | undefined {
    return this.#machine?.chip.gpio[pin];
  }
  #pad(gpio: GPIOPin): 0 | 1 {
    const own = gpio.outputValue ? 1 : 0;
    const inner = gpio.outputEnable && !gpio.outputDisable ? own : this.#machine?.busPins.driven(gpio.index);
    const drive = (isIsolated(gpio) ? undefined : inner) ?? this.#driven[gpio.index];
    const isHeldHigh = this.#machine?.padsLeak && gpio.inputEnable && readsHigh(gpio);
    const pull = gpio.pullupEnabled || isHeldHigh ? 1 : 0;
    const wire = this.#circuit.wireAt(gpio.index);
    wire?.setBoard(drive, pull);
    return wire?.level ?? drive ?? pull;
  }
  #refresh(pin: number): void {
    const gpio = this.#gpio(pin);
    if (gpio === undefined) return;
    const high = this.#pad(gpio) === 1;
    // Setting the same level again would make an edge of nothing.
    if (readsHigh(gpio) !== high) gpio.setInputValue(high);
  }
}
