/**
 * PIO0 in the chip's time. rp2040js executes its instructions, but on a timer of the host and without their
 * clock dividers; here each is an event on the wires' timeline, exact however long the processor stalls.
 */
import type { RP2040 } from "rp2040js";
import type { Timeline } from "../../parts/timeline.ts";
import type { BusPeripheral } from "./bus.ts";

type Block = RP2040["pio"][number];
type StateMachine = Block["machines"][number];
type Fifo = StateMachine["txFIFO"];

const FIFO_WORDS = 4;
const JOIN_TX = 1 << 30;
const JOIN_RX = 1 << 31;

export class TimedPio implements BusPeripheral {
  readonly #chip: RP2040;
  readonly #time: Timeline;
  readonly #nanosPerCycle: () => number;
  /** What cancels the next instruction of each machine that runs. */
  readonly #running = new Map<StateMachine, () => void>();
  #block: Block;

  constructor(chip: RP2040, time: Timeline, nanosPerCycle: () => number) {
    this.#chip = chip;
    this.#time = time;
    this.#nanosPerCycle = nanosPerCycle;
    this.#block = Object.assign(chip.pio[0] as Block, { run: () => {} });
  }

  readUint32(offset: number): number {
    return this.#block.readUint32(offset);
  }

  writeUint32Atomic(offset: number, value: number, alias: number): void {
    this.#block.writeUint32Atomic(offset, value, alias);
    this.#block.checkChangedPins();
    for (const machine of this.#block.machines) {
      joinFifos(machine);
      if (machine.enabled && !this.#running.has(machine)) this.#step(machine);
    }
  }

  stop(): void {
    for (const cancel of this.#running.values()) cancel();
    this.#running.clear();
  }

  /** rp2040js has no reset for it, and does not export its class. */
  reset(): void {
    this.stop();
    const { name, firstIrq } = this.#block;
    const Made = this.#block.constructor as new (
      chip: RP2040,
      name: string,
      irq: number,
      index: number,
    ) => Block;
    this.#block = Object.assign(new Made(this.#chip, name, firstIrq, 0), { run: () => {} });
    Object.assign(this.#chip.pio, [this.#block]);
  }

  #step(machine: StateMachine): void {
    this.#running.delete(machine);
    if (!machine.enabled) return;
    const before = machine.cycles;
    machine.step();
    this.#block.checkChangedPins();
    const divider = (machine.clockDivInt || 65_536) + machine.clockDivFrac / 256;
    const nanos = Math.max(1, machine.cycles - before) * divider * this.#nanosPerCycle();
    this.#running.set(
      machine,
      this.#time.after(nanos, () => this.#step(machine)),
    );
  }
}

/** A joined FIFO is twice as deep (RP2040 datasheet 3.5.3); rp2040js ignores the bits. */
function joinFifos(machine: StateMachine): void {
  for (const [name, bit] of [
    ["txFIFO", JOIN_TX],
    ["rxFIFO", JOIN_RX],
  ] as const) {
    const size = machine.shiftCtrl & bit ? 2 * FIFO_WORDS : FIFO_WORDS;
    const Made = machine[name].constructor as new (size: number) => Fifo;
    if (machine[name].size !== size) Object.assign(machine, { [name]: new Made(size) });
  }
}
