/** A PL022 as SPI controller with eight-bit frames, bit by bit on the wires (RP2040 datasheet 4.4). */
import { type BusSignal, type ControllerOptions, Player, type Waveform } from "./bus-pins.ts";
import { READ_ONLY, RegisterBlock } from "./registers.ts";

const [CR0, CR1, DR, SR, CPSR] = [0x00, 0x04, 0x08, 0x0c, 0x10];
const POLARITY = 1 << 6;
const PHASE = 1 << 7;
const ENABLE = 1 << 1;
const FIFO_FRAMES = 8;

export class SpiController {
  readonly registers: RegisterBlock;
  readonly #options: ControllerOptions;
  readonly #player: Player;
  readonly #signals: Readonly<Record<"sck" | "tx" | "rx", BusSignal>>;
  #sending: number[] = [];
  #received: number[] = [];

  constructor(options: ControllerOptions) {
    const { name, pins, violations } = options;
    this.#options = options;
    this.#player = new Player(options);
    this.#signals = {
      sck: pins.signal(`${name} SCK`),
      tx: pins.signal(`${name} TX`),
      rx: pins.signal(`${name} RX`),
    };
    const registers = {
      [CR0]: { mask: 0xffff },
      [CR1]: { write: (value: number) => this.#control(value) },
      [DR]: { read: () => this.#received.shift() ?? 0, write: (value: number) => this.#queue(value) },
      [SR]: { mask: READ_ONLY, read: () => this.#status() },
      [CPSR]: { mask: 0xfe },
    };
    this.registers = new RegisterBlock(name, registers, violations);
  }

  reset(): void {
    this.#player.stop();
    this.registers.reset();
    this.#sending = [];
    this.#received = [];
  }

  #status(): number {
    const [sending, received] = [this.#sending.length, this.#received.length];
    const flags = [
      sending === 0,
      sending < FIFO_FRAMES,
      received > 0,
      received === FIFO_FRAMES,
      this.#player.isBusy,
    ];
    return flags.reduce((bits, flag, bit) => bits | (Number(flag) << bit), 0);
  }

  #control(value: number): void {
    const { registers } = this;
    registers.set(CR1, value);
    if (value === 0) return;
    if (value !== ENABLE || (registers.get(CR0) & 0x3f) !== 7 || registers.get(CPSR) === 0)
      this.#options.violations.report(
        "unmodelled",
        "SPI other than a clocked controller with 8-bit Motorola frames",
      );
    this.#signals.sck.drive(registers.get(CR0) & POLARITY ? 1 : 0);
    this.#player.play(this.#frames());
  }

  /** A full FIFO loses the frame, in both directions. */
  #queue(value: number): void {
    if (this.#sending.length < FIFO_FRAMES) this.#sending.push(value & 0xff);
    if (this.registers.get(CR1) & ENABLE) this.#player.play(this.#frames());
  }

  *#frames(): Waveform {
    const { sck, tx, rx } = this.#signals;
    const format = this.registers.get(CR0);
    const half = (this.registers.get(CPSR) * ((format >> 8) + 1)) / 2;
    const [idle, active] = format & POLARITY ? ([1, 0] as const) : ([0, 1] as const);
    const [shifting, sampling] = format & PHASE ? [active, idle] : [idle, active];
    for (let byte = this.#sending.shift(); byte !== undefined; byte = this.#sending.shift()) {
      for (let bit = 0; bit < 8; bit += 1) {
        sck.drive(shifting);
        tx.drive(byte & 0x80 ? 1 : 0);
        yield half;
        byte = (byte << 1) | rx.level;
        sck.drive(sampling);
        yield half;
      }
      sck.drive(idle);
      if (this.#received.length < FIFO_FRAMES) this.#received.push(byte & 0xff);
      // In this phase the controller pulses its own chip select between two frames.
      if (!(format & PHASE)) yield 3 * half;
    }
  }
}
