/** A Pico on a serial line of a simulated site: its flash image runs instruction by instruction. */
import { PicoBoard } from "../../../../boards/simulators/pico/board.ts";
import { ERRORS } from "../../../../protocols/table.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { SimulatedClock } from "../../machine/clock.ts";
import type { SimulatedLine } from "../../machine/serial.ts";
import type { BoardLedger } from "./board-ledger.ts";
import type { SiteBoard, SiteBoardOptions } from "./site-board.ts";

/** What it sends reaches the line up to so much later, as through a USB adapter. */
const STEP_MS = 4;

export class EmulatedPico implements SiteBoard {
  readonly id: string;
  readonly ledger: BoardLedger;
  readonly line: SimulatedLine;
  readonly #clock: SimulatedClock;
  readonly #board: PicoBoard;
  #ranUntilMs = 0;
  #cancel: Dispose | undefined;
  #isStopped = false;
  #failure: string | undefined;

  constructor(options: SiteBoardOptions & { readonly flash: Uint8Array; readonly line: SimulatedLine }) {
    const { id, clock, random, ledger, line, flash } = options;
    this.id = id;
    this.ledger = ledger;
    this.line = line;
    this.#clock = clock;
    this.#board = new PicoBoard({
      flash,
      seed: random.u32(),
      // Channels 3 and 4 are its supply and its temperature.
      analog: (channel) => (channel < 3 ? random.unit() : Number.NaN),
      ...(options.circuit && { circuit: options.circuit() }),
      onUart: (uart, bytes) => {
        if (uart !== 0) return;
        ledger.stream("sent", bytes);
        line.send(bytes);
      },
    });
    line.onData((bytes) =>
      this.#run(() => {
        ledger.stream("received", bytes);
        this.#board.receiveUart(0, bytes);
      }),
    );
  }

  get isDrained(): boolean {
    return this.#isStopped;
  }
  get failure(): string | undefined {
    return this.ledger.errors.includes(ERRORS.APP_TRAP.number) ? "its app trapped" : this.#failure;
  }

  start(): void {
    this.#run(() => this.#board.powerOn());
  }

  cutOff(isCutOff: boolean): void {
    if (isCutOff) this.line.unplug();
    else this.line.plug();
  }

  reset(): void {
    this.#run(() => this.#board.reset("forced"));
    this.ledger.restarted();
  }

  powerCut(offMs: number): void {
    this.#run(() => this.#board.powerCut());
    this.ledger.restarted();
    this.#clock.alarm(offMs, () => this.start());
  }

  /** Native code cannot be asked to pause, so the chip's time stops at a moment when nothing is open. */
  stopApp(): void {
    this.#isStopped ||= this.ledger.isAcknowledged;
  }

  /** Brings the chip to the world's time, does something to it, and sleeps for as long as it does. */
  #run(action?: () => void): void {
    this.#cancel?.();
    if (this.#isStopped) return;
    const nowMs = this.#clock.monotonicMs();
    try {
      this.#board.advance((nowMs - this.#ranUntilMs) * 1000);
    } catch (error) {
      this.#failure = (error as Error).message;
      this.#isStopped = true;
      return;
    }
    this.#ranUntilMs = nowMs;
    action?.();
    const sleepMs = (this.#board.nextEventUs() - this.#board.nowUs) / 1000;
    if (Number.isFinite(sleepMs)) this.#cancel = this.#clock.alarm(sleepMs + STEP_MS, () => this.#run());
  }
}
