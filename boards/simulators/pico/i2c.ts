/** A DW_apb_i2c as controller in fast mode, bit by bit on the wires (RP2040 datasheet 4.3). */
import type { Level } from "../../parts/wire.ts";
import { type BusSignal, type ControllerOptions, Player, type Waveform } from "./bus-pins.ts";
import { READ_ONLY, type Register, RegisterBlock } from "./registers.ts";

const [TAR, DATA_CMD, HCNT, LCNT, RAW_INTR_STAT] = [0x04, 0x10, 0x1c, 0x20, 0x34];
const [ENABLE, TXFLR, RXFLR, SDA_HOLD, TX_ABRT_SOURCE] = [0x6c, 0x74, 0x78, 0x7c, 0x80];
const [READ, STOP, RESTART] = [1 << 8, 1 << 9, 1 << 10];
const [TX_ABRT, STOP_DET] = [1 << 6, 1 << 9];
const [ADDRESS_NOACK, DATA_NOACK, ARBITRATION_LOST] = [1 << 0, 1 << 3, 1 << 12];
const FIFO_ENTRIES = 16;
/** The spike filter's reset value, and the controller's own delay. */
const HIGH_ADDED_CYCLES = 7 + 7;
/** How often a stretched clock or an empty FIFO is looked at. */
const LOOK_CYCLES = 250;

export class I2cController {
  readonly registers: RegisterBlock;
  readonly #player: Player;
  readonly #sda: BusSignal;
  readonly #scl: BusSignal;
  #commands: number[] = [];
  #received: number[] = [];
  #abort = 0;
  #hasStopped = false;

  constructor(options: ControllerOptions) {
    const { name, pins, violations } = options;
    this.#player = new Player(options);
    this.#sda = pins.signal(`${name} SDA`);
    this.#scl = pins.signal(`${name} SCL`);
    const setting = (offset: number, reset: number): Register => ({
      reset,
      write: (value) => {
        // The chip ignores these while it is enabled.
        if (this.registers.get(ENABLE) === 0) this.registers.set(offset, value & 0xffff);
      },
    });
    const shown = (read: () => number): Register => ({ mask: READ_ONLY, read });
    const registers = {
      [TAR]: setting(TAR, 0x55),
      [HCNT]: setting(HCNT, 6),
      [LCNT]: setting(LCNT, 13),
      [SDA_HOLD]: setting(SDA_HOLD, 1),
      [ENABLE]: { mask: 1 },
      [DATA_CMD]: { read: () => this.#received.shift() ?? 0, write: (value: number) => this.#queue(value) },
      [RAW_INTR_STAT]: shown(() => (this.#abort ? TX_ABRT : 0) | (this.#hasStopped ? STOP_DET : 0)),
      [TXFLR]: shown(() => this.#commands.length),
      [RXFLR]: shown(() => this.#received.length),
      [TX_ABRT_SOURCE]: shown(() => this.#abort),
    };
    this.registers = new RegisterBlock(name, registers, violations);
  }

  reset(): void {
    this.#player.stop();
    this.registers.reset();
    this.#fail(0);
    this.#hasStopped = false;
    this.#scl.drive(undefined);
    this.#sda.drive(undefined);
  }

  #queue(command: number): void {
    if (this.registers.get(ENABLE) === 0 || this.#abort !== 0 || this.#commands.length === FIFO_ENTRIES)
      return;
    this.#commands.push(command);
    this.#player.play(this.#transfer());
  }

  /** An abort empties both FIFOs. */
  #fail(source: number): void {
    this.#abort = source;
    this.#commands = [];
    this.#received = [];
  }

  *#transfer(): Waveform {
    let previous: number | undefined;
    while (this.#abort === 0 && !((previous ?? 0) & STOP)) {
      const command = yield* this.#nextCommand();
      if (previous === undefined || command & RESTART || (command ^ previous) & READ) {
        if (previous !== undefined) yield* this.#clock(1);
        this.#sda.drive(0);
        yield this.registers.get(HCNT);
        yield* this.#send((this.registers.get(TAR) << 1) | (command & READ ? 1 : 0), ADDRESS_NOACK);
      }
      if (this.#abort === 0) yield* command & READ ? this.#receive(command) : this.#send(command, DATA_NOACK);
      previous = command;
    }
    if (this.#abort === ARBITRATION_LOST) return;
    yield* this.#clock(0);
    this.#sda.drive(undefined);
    this.#hasStopped = this.#sda.level === 1;
  }

  /** The controller holds the clock low until it has a command. Without its pins, it stops being played. */
  *#nextCommand(): Waveform<number> {
    while (this.#commands.length === 0 && this.#scl.pins.size > 0) {
      this.#scl.drive(0);
      yield LOOK_CYCLES;
    }
    return this.#commands.shift() ?? STOP;
  }

  *#send(byte: number, noAcknowledge: number): Waveform {
    for (let mask = 0x80; mask > 0; mask >>= 1) {
      const bit = byte & mask ? 1 : 0;
      if ((yield* this.#clock(bit)) !== bit) return this.#fail(ARBITRATION_LOST);
    }
    if ((yield* this.#clock(1)) === 1) this.#fail(noAcknowledge);
  }

  *#receive(command: number): Waveform {
    let byte = 0;
    for (let bit = 0; bit < 8; bit += 1) byte = (byte << 1) | (yield* this.#clock(1));
    if (this.#received.length < FIFO_ENTRIES) this.#received.push(byte);
    yield* this.#clock(command & STOP ? 1 : 0);
  }

  /** One period, which ends with the clock high. Returns the level of SDA. */
  *#clock(bit: Level): Waveform<Level> {
    const { registers } = this;
    this.#scl.drive(0);
    yield registers.get(SDA_HOLD);
    this.#sda.drive(bit === 0 ? 0 : undefined);
    yield registers.get(LCNT) + 1 - registers.get(SDA_HOLD);
    this.#scl.drive(undefined);
    while (this.#scl.level === 0 && this.#scl.pins.size > 0) yield LOOK_CYCLES;
    yield registers.get(HCNT) + HIGH_ADDED_CYCLES;
    return this.#sda.level;
  }
}
