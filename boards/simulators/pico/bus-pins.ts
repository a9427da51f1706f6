/** Leads the signals of the I2C and SPI controllers to the pins with their function (datasheet 2.19.2). */
import type { RP2040 } from "rp2040js";
import type { Timeline } from "../../parts/timeline.ts";
import type { Drive, Level } from "../../parts/wire.ts";
import type { Violations } from "./violation.ts";

const FUNCTION_SPI = 1;
const FUNCTION_I2C = 3;

export class BusSignal {
  readonly pins = new Set<number>();
  readonly #owner: BusPins;
  driven: Drive;

  constructor(owner: BusPins) {
    this.#owner = owner;
  }

  /** An input without a pin reads 0. */
  get level(): Level {
    for (const pin of this.pins) if (this.#owner.chip.gpio[pin]?.inputValue) return 1;
    return 0;
  }

  drive(drive: Drive): void {
    if (drive === this.driven) return;
    this.driven = drive;
    for (const pin of this.pins) this.#owner.onChange(pin);
  }
}

export class BusPins {
  readonly chip: RP2040;
  onChange: (pin: number) => void = () => {};
  readonly #signals = new Map<string, BusSignal>();
  readonly #byPin: (BusSignal | undefined)[] = [];

  constructor(chip: RP2040) {
    this.chip = chip;
  }

  /** `name` is like "I2C0 SDA". */
  signal(name: string): BusSignal {
    const signal = this.#signals.get(name) ?? new BusSignal(this);
    this.#signals.set(name, signal);
    return signal;
  }

  driven(pin: number): Drive {
    return this.#byPin[pin]?.driven;
  }

  /**
   * Must be called before the pin's function changes, so that a pin that keeps its level has no glitch.
   * Returns whether the pin has joined or left a bus.
   */
  connect(pin: number, selected: number): boolean {
    const spi = `SPI${(pin >> 3) & 1} ${["RX", "CS", "SCK", "TX"][pin & 3]}`;
    const i2c = `I2C${(pin >> 1) & 1} ${pin & 1 ? "SCL" : "SDA"}`;
    const name = selected === FUNCTION_SPI ? spi : selected === FUNCTION_I2C ? i2c : undefined;
    const before = this.#byPin[pin];
    before?.pins.delete(pin);
    this.#byPin[pin] = name === undefined ? undefined : this.signal(name);
    this.#byPin[pin]?.pins.add(pin);
    return this.#byPin[pin] !== before;
  }
}

export interface ControllerOptions {
  readonly name: string;
  readonly pins: BusPins;
  readonly time: Timeline;
  readonly violations: Violations;
  readonly nanosPerCycle: () => number;
}

/** A controller's work on the wires. It yields how many cycles to wait. */
export type Waveform<Result = void> = Generator<number, Result, undefined>;

/** Plays one waveform at a time. */
export class Player {
  readonly #options: ControllerOptions;
  #cancel: (() => void) | undefined;

  constructor(options: ControllerOptions) {
    this.#options = options;
  }

  get isBusy(): boolean {
    return this.#cancel !== undefined;
  }

  /** Does nothing while another waveform plays. */
  play(waveform: Waveform): void {
    const { time, nanosPerCycle } = this.#options;
    const step = (): void => {
      const next = waveform.next();
      this.#cancel = next.done ? undefined : time.after(next.value * nanosPerCycle(), step);
    };
    if (!this.isBusy) step();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
