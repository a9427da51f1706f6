/**
 * A PIO block in the chip's time. rp2040js executes its instructions, but on a host timer and without their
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

  constructor(chip: RP2040, index: 0 | 1, time: Timeline, nanosPerCycle: () => number) {
    this.#chip = chip;
    this.#time = time;
    this.#nanosPerCycle = nanosPerCycle;
    this.#block = this.#adopt(chip.pio[index] as Block);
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
    const { name, firstIrq, index } = this.#block;
    const Made = this.#block.constructor as new (
      chip: RP2040,
      name: string,
      irq: number,
      index: number,
    ) => Block;
    this.#block = this.#adopt(new Made(this.#chip, name, firstIrq, index));
    this.#chip.pio[index] = this.#block;
    this.#block.checkInterrupts();
  }

  /** A machine that waits has no events, so an idle UART costs nothing. The end of its wait restarts it. */
  #adopt(block: Block): Block {
    for (const machine of block.machines) {
      const checkWait = machine.checkWait.bind(machine);
      machine.checkWait = () => {
        const { waiting } = machine;
        checkWait();
        if (waiting && !machine.waiting) this.#schedule(machine, 1 + machine.waitDelay);
      };
    }
    return Object.assign(block, { run: () => {} });
  }

  #step(machine: StateMachine): void {
    this.#running.delete(machine);
    if (!machine.enabled) return;
    const before = machine.cycles;
    machine.step();
    this.#block.checkChangedPins();
    if (!machine.waiting) this.#schedule(machine, machine.cycles - before);
  }

  #schedule(machine: StateMachine, cycles: number): void {
    this.#running.get(machine)?.();
    const divider = (machine.clockDivInt || 65_536) + machine.clockDivFrac / 256;
    const nanos = Math.max(1, cycles) * divider * this.#nanosPerCycle();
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
