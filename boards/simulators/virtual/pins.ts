/** Pins and ADC of a virtual board: what the app drives can be read, what it reads can be driven. */
import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import { PICO_ADC } from "../../definitions/board-pins.ts";
import type { BoardPins } from "../../definitions/definition.ts";
import { Circuit } from "../../parts/circuit.ts";
import type { Level } from "../../parts/wire.ts";

const MODES = ["off", "input", "output", "pwm"] as const;
/** Pins this far apart share a PWM channel, as on a Pico, so that an app fails here too. */
const PWM_TWIN = 16;
/** Added to the mode of an output that begins high, and of an input that is pulled up. */
const BEGINS_HIGH = 4;
/** A Pico's, too. */
const PWM_HZ = 125_000_000 / 65_535;
const sliceOf = (pin: number): number => (pin >> 1) & 7;
export type PinMode = (typeof MODES)[number];

/**
 * Returns the value of an ADC channel at a given time, as a fraction of full scale. NaN simulates a read
 * error.
 */
export type AnalogSource = (channel: number, uptimeUs: number) => number;

export class VirtualPins {
  /** An input has another level. */
  onEdge: (pin: number, level: Level) => void = () => {};
  /** Says whether onEdge() does anything for a pin. Call reveal() before that becomes true. */
  wantsEdges: (pin: number) => boolean = () => true;
  readonly #circuit: Circuit;
  /** The frequencies that the app has set, by #counterOf(). */
  #frequencies: number[] = [];
  readonly #count: number;
  #target: BoardPins | undefined;
  readonly #modes: PinMode[];
  readonly #isPulledUp: boolean[] = [];
  readonly #levels: Uint16Array;
  #analog: AnalogSource;

  constructor(options: {
    readonly pinCount: number;
    readonly analog: AnalogSource;
    readonly circuit?: Circuit;
  }) {
    this.#circuit = options.circuit ?? new Circuit();
    this.#circuit.board.changed = (pin, level) => this.drive(pin, level);
    this.#circuit.board.ignores = (pin) => !this.wantsEdges(pin);
    this.#circuit.board.pwm = (pin) =>
      this.mode(pin) === "pwm" ? { hz: this.#frequencyOf(pin), duty: this.level(pin) / 65_535 } : undefined;
    this.#count = options.pinCount;
    this.#modes = new Array<PinMode>(options.pinCount).fill("off");
    this.#levels = new Uint16Array(options.pinCount);
    this.#analog = options.analog;
  }

  /** Applies the rules of a board. Without one, no pin is reserved and every ADC channel exists. */
  setTarget(target: BoardPins): void {
    this.#target = target;
  }

  get hasPicoPinout(): boolean {
    return this.#target?.hasUnknownPinout !== true;
  }

  get uartBufferBytes(): number {
    return this.#target?.uartBufferBytes ?? LIMITS.TRANSFER_BYTES_MAX;
  }

  get hasPwm(): boolean {
    return this.#modes.includes("pwm");
  }

  canDrive(pin: number): boolean {
    return this.#target?.inputOnlyPins?.includes(pin) !== true;
  }

  /** Turns every pin off, as the reset of a Pico or the boot of an ESP32 does. */
  reset(): void {
    this.#modes.fill("off");
    this.#levels.fill(0);
    for (let pin = 0; pin < this.#count; pin += 1) this.#leadOut(pin, 0);
  }
  resetFrequencies(): void {
    this.#frequencies = [];
  }

  mode(pin: number): PinMode {
    return this.#modes[pin] ?? "off";
  }
  /** Level or duty that the app drives, or that was driven into an input. */
  level(pin: number): number {
    this.reveal(pin);
    return this.#levels[pin] ?? 0;
  }
  /** Makes the pin follow its wire again, if a sender has been leaving out its edges. */
  reveal(pin: number): void {
    this.#circuit.wireAt(pin)?.reveal();
  }
  /** Drives an input from outside. */
  drive(pin: number, level: 0 | 1): void {
    if (this.#modes[pin] !== "input" || this.#levels[pin] === level) return;
    this.#levels[pin] = level;
    this.onEdge(pin, level);
  }
  setAnalog(source: AnalogSource): void {
    this.#analog = source;
  }

  /** An input keeps what drives it from outside, until its pull changes. */
  setMode(pin: number, mode: number): number {
    const name = MODES[mode & ~BEGINS_HIGH];
    const isMissing = pin >= this.#count || this.#target?.reservedPins.includes(pin);
    const isChannelTaken = name === "pwm" && this.hasPicoPinout && this.mode(pin ^ PWM_TWIN) === "pwm";
    const cannotDrive = (name === "output" || name === "pwm") && !this.canDrive(pin);
    if (isMissing || cannotDrive || name === undefined || isChannelTaken) return -ERRORS.PIN_INVALID.number;
    if (name === "pwm" && !this.#hasRoomForPwm(pin, this.#frequencyOf(pin))) return -ERRORS.POOL_FULL.number;
    this.reveal(pin);
    const isHigh = (mode & BEGINS_HIGH) !== 0;
    if (name !== "input" || this.mode(pin) !== "input" || isHigh !== this.#isPulledUp[pin])
      this.#levels[pin] = isHigh ? (name === "pwm" ? 65535 : 1) : 0;
    this.#isPulledUp[pin] = isHigh;
    this.#modes[pin] = name;
    this.#leadOut(pin, isHigh ? 1 : 0);
    return 0;
  }
  setFrequency(pin: number, hz: number): number {
    const isShared = this.mode(pin ^ 1) === "pwm" || this.mode(pin ^ 1 ^ PWM_TWIN) === "pwm";
    if (
      this.mode(pin) !== "pwm" ||
      (isShared && this.hasPicoPinout && this.#frequencies[sliceOf(pin)] !== hz)
    )
      return -ERRORS.PIN_INVALID.number;
    if (!this.#hasRoomForPwm(pin, hz)) return -ERRORS.POOL_FULL.number;
    this.#frequencies[this.#counterOf(pin)] = hz;
    return 0;
  }
  write(pin: number, value: number): number {
    const mode = this.mode(pin);
    if (mode !== "output" && mode !== "pwm") return -ERRORS.PIN_INVALID.number;
    this.#levels[pin] = mode === "output" ? Math.min(value, 1) : value;
    this.#leadOut(pin, 0);
    return 0;
  }
  read(pin: number): number {
    return pin < this.#count && this.mode(pin) !== "off" ? this.level(pin) : -ERRORS.PIN_INVALID.number;
  }
  readAnalog(channel: number, uptimeUs: number): number {
    const { adcChannels = Number.POSITIVE_INFINITY, firstAdcPin, adcRange } = this.#target ?? {};
    // A pin that drives something cannot be measured.
    const mode = firstAdcPin === undefined ? "off" : this.mode(firstAdcPin + channel);
    if (channel >= adcChannels || mode === "output" || mode === "pwm") return -ERRORS.PIN_INVALID.number;
    const share =
      this.#circuit.analogAt(channel, adcRange?.fullScaleVolts) ?? this.#analog(channel, uptimeUs);
    if (Number.isNaN(share)) return -ERRORS.PIN_INVALID.number;
    return Math.round(Math.min(1, Math.max(0, share)) * 65535);
  }
  readMicrovolts(channel: number, uptimeUs: number): number {
    const { lowVolts, highVolts, fullScaleVolts } = this.#target?.adcRange ?? PICO_ADC;
    const reading = this.readAnalog(channel, uptimeUs);
    if (reading < 0) return reading;
    const volts = (reading / 65535) * fullScaleVolts;
    return volts < lowVolts || volts >= highVolts ? -ERRORS.SENSOR_RANGE.number : Math.round(volts * 1e6);
  }

  #counterOf(pin: number): number {
    return this.hasPicoPinout ? sliceOf(pin) : pin;
  }
  #frequencyOf(pin: number): number {
    return this.#frequencies[this.#counterOf(pin)] ?? this.#target?.pwm?.firstHz ?? PWM_HZ;
  }
  #hasRoomForPwm(pin: number, hz: number): boolean {
    const limits = this.#target?.pwm;
    if (limits === undefined) return true;
    const others = this.#modes.flatMap((mode, other) =>
      mode === "pwm" && other !== pin ? this.#frequencyOf(other) : [],
    );
    return others.length < limits.channels && new Set([...others, hz]).size <= limits.timers;
  }

  /** Tells the pin's wire what the pin does; an input then has the wire's level. */
  #leadOut(pin: number, pull: Level): void {
    const wire = this.#circuit.wireAt(pin);
    if (wire === undefined) return;
    const mode = this.mode(pin);
    const level = this.level(pin) > 0 ? 1 : 0;
    wire.setBoard(mode === "output" || mode === "pwm" ? level : undefined, pull);
    this.drive(pin, wire.level);
  }
}
