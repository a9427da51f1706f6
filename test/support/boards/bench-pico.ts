/**
 * An emulated Pico on a bench: wires between its pins, a serial line to `tardi boards check`, and what can be
 * wrong with all of it. In virtual time, which passes while the checks wait.
 */
import type { GPIOPin } from "rp2040js";
import { PicoBoard } from "../../../boards/simulators/pico/board.ts";
import { flashOf } from "../../../boards/toolchain/image/uf2.ts";
import type { ByteStream, Clock, Dispose } from "../../../host/io/seams.ts";
import { nativeBuild, PICO } from "./pico-target.ts";

export const CHECK_APP = "firmware/apps/check/app.ts";
const ANALOG_PIN = 27;
const ANALOG_CHANNEL = 1;
const STEP_US = 1000;
/** Period of the PWM that the port sets up. */
const PWM_PERIOD_US = 65_535 / 125;

export interface BenchOptions {
  readonly app?: string;
  /** Pairs of pins by GP number; as the check wants them by default. */
  readonly wires?: readonly (readonly [number, number])[];
  /** The wire at this pin is held at a level. */
  readonly stuck?: { readonly pin: number; readonly level: 0 | 1 };
  /** A wire at this pin keeps its level when nothing drives it. */
  readonly noPullDown?: number;
  /** How much faster than this machine's the board's clock runs. */
  readonly clockRate?: number;
  /** Changes bytes on their way; none comes through a cut wire. */
  readonly up?: (bytes: Uint8Array) => Uint8Array;
  readonly down?: (bytes: Uint8Array) => Uint8Array;
  /** Called each millisecond of the board. */
  readonly onStep?: (bench: BenchPico) => void;
}

export const WIRES = [
  [14, 17],
  [15, 16],
  [6, 27],
] as const;

export class BenchPico {
  readonly board: PicoBoard;
  /** The board stands still while time goes on, and no watchdog helps. */
  isHung = false;
  readonly #options: BenchOptions;
  readonly #listeners = new Set<(bytes: Uint8Array) => void>();
  readonly #alarms = new Set<{ readonly atMs: number; readonly call: () => void }>();
  readonly #kept = new Map<number, 0 | 1>();
  #hungUs = 0;

  static async open(options: BenchOptions = {}): Promise<BenchPico> {
    return new BenchPico(flashOf(PICO, await nativeBuild(options.app ?? CHECK_APP)), options);
  }

  constructor(flash: Uint8Array, options: BenchOptions) {
    this.#options = options;
    this.board = new PicoBoard({
      flash,
      analog: (channel, uptimeUs) => (channel === ANALOG_CHANNEL ? this.#analog(uptimeUs) : 0.5),
      onUart: (uart, bytes) => {
        if (uart !== 0) return;
        const arrived = options.up?.(bytes) ?? bytes;
        if (arrived.length > 0) for (const listener of this.#listeners) listener(arrived);
      },
    });
    const { pins } = this.board;
    const attach = pins.attach.bind(pins);
    pins.attach = (machine) => {
      attach(machine);
      for (const gpio of machine?.chip.gpio ?? [])
        gpio.addListener(() => this.#settle(machine?.chip.gpio ?? []));
    };
    this.board.powerOn();
  }

  get #wires(): readonly (readonly [number, number])[] {
    return this.#options.wires ?? WIRES;
  }

  /** What each wire's ends see: who drives it, else the pull-downs. */
  #settle(gpio: readonly GPIOPin[]): void {
    const { stuck, noPullDown } = this.#options;
    for (const wire of this.#wires) {
      const ends = wire.map((pin) => gpio[pin] as GPIOPin);
      const driver = ends.find((end) => end.outputEnable && !end.outputDisable);
      let level: 0 | 1 = driver?.outputValue ? 1 : 0;
      if (driver === undefined && noPullDown !== undefined && wire.includes(noPullDown))
        level = this.#kept.get(wire[0]) ?? 0;
      if (stuck !== undefined && wire.includes(stuck.pin)) level = stuck.level;
      this.#kept.set(wire[0], level);
      for (const end of ends) if (((end.status >>> 17) & 1) !== level) end.setInputValue(level === 1);
    }
  }

  #analog(uptimeUs: number): number {
    const wire = this.#wires.find((ends) => ends.includes(ANALOG_PIN));
    // What floats picks up the mains.
    if (wire === undefined) return 0.4 + 0.3 * Math.sin(uptimeUs / 3183);
    const source = wire[0] === ANALOG_PIN ? wire[1] : wire[0];
    const { pins } = this.board;
    if (pins.mode(source) !== "pwm") return this.#kept.get(wire[0]) ?? 0;
    return (uptimeUs % PWM_PERIOD_US) / PWM_PERIOD_US < pins.level(source) / 65_535 ? 1 : 0;
  }

  get clock(): Clock {
    const nowMs = () => (this.board.nowUs + this.#hungUs) / 1000 / (this.#options.clockRate ?? 1);
    return {
      monotonicMs: nowMs,
      wallMs: nowMs,
      alarm: (delayMs, call): Dispose => {
        const alarm = { atMs: nowMs() + delayMs, call };
        this.#alarms.add(alarm);
        return () => this.#alarms.delete(alarm);
      },
    };
  }

  get stream(): ByteStream {
    return {
      write: (bytes) => {
        this.board.receiveUart(0, this.#options.down?.(bytes) ?? bytes);
        return true;
      },
      onData: (listener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      onDrain: () => () => undefined,
      onClose: () => () => undefined,
      close: () => this.#listeners.clear(),
    };
  }

  /**
   * At the pace of this machine, for a program of its own at the other end of `port`. Time that the emulator
   * cannot keep up with is made up, so that in the long run the board's clock is right.
   */
  attach(port: ByteStream): Dispose {
    const beganMs = performance.now() - this.board.nowUs / 1000;
    const catchUp = () => {
      const behindUs = (performance.now() - beganMs) * 1000 - this.board.nowUs;
      if (behindUs > 0) this.board.advance(behindUs);
    };
    const disposers = [
      this.stream.onData((bytes) => port.write(bytes)),
      port.onData((bytes) => {
        catchUp();
        this.stream.write(bytes);
      }),
    ];
    const timer = setInterval(catchUp, 1);
    return () => {
      clearInterval(timer);
      for (const dispose of disposers) dispose();
    };
  }

  /** Lets time pass until the work is done. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const end = () => {
      isDone = true;
    };
    work.then(end, end);
    while (!isDone) {
      if (this.isHung) this.#hungUs += STEP_US;
      else this.board.advance(STEP_US);
      this.#options.onStep?.(this);
      const nowMs = this.clock.monotonicMs();
      for (const alarm of this.#alarms)
        if (alarm.atMs <= nowMs) {
          this.#alarms.delete(alarm);
          alarm.call();
        }
      await new Promise((resolve) => setImmediate(resolve));
    }
    return work;
  }
}
