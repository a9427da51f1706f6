/** firmware/ports/bare/common/peripherals.h for the virtual board, on the wires of a circuit. */

import { ERRORS, LIMITS } from "../../../protocols/table.ts";
import type { FeatureName } from "../../definitions/targets.ts";
import type { Circuit } from "../../parts/circuit.ts";
import { MS, US } from "../../parts/timeline.ts";
import type { Drive, Level } from "../../parts/wire.ts";
import { AppUart } from "./app-uart.ts";
import type { VirtualPins } from "./pins.ts";
import { type BoardClock, SLEEP_MS_MAX, type WireClock } from "./wire-clock.ts";

export interface PeripheralsOptions {
  readonly circuit: Circuit;
  readonly pins: VirtualPins;
  readonly clock: WireClock;
  /** When the board booted, in the wires' time. */
  readonly bootedNs: () => number;
  /** An edge waits. */
  readonly signal: () => void;
  readonly lacks: readonly FeatureName[];
  readonly alarm: BoardClock["alarm"];
  /** A pin or the timer ends the power-down. */
  readonly wake: () => void;
  readonly systemBytes: (ptr: number, length: number) => Uint8Array;
  /** Undefined outside the app's memory. */
  readonly appBytes: (ptr: number, length: number) => Uint8Array | undefined;
}

const DRIVES: readonly Drive[] = [0, 1, undefined];
const EDGES_LOST = 1 << 7;
/** As the Pico's PIO makes them. */
const STRIP_NS = { zero: 375, one: 750, bit: 1250, latch: 360 * US } as const;

/** Thrown through the firmware when it stops all clocks. */
export class PowerDown extends Error {}
/** Nobody reads its stack, which would be taken at each power-down. */
const POWER_DOWN = new PowerDown();

export class VirtualPeripherals {
  isAsleep = false;
  readonly #options: PeripheralsOptions;
  readonly #uarts: readonly [AppUart, AppUart];
  #uart: AppUart;
  /** While the board is powered down: bit sets of the pins that wake it, by the level after their edge. */
  #wakePins: readonly [number, number] | undefined;
  readonly #watched = new Set<number>();
  #edges: bigint[] = [];
  #lost = 0;
  #cancelWake = (): void => {};
  #poweredDownMs = 0;
  /** What hal_power_ms() and then hal_waking_pins() return in this boot, and in the next. */
  #powerMs: readonly number[] = [];
  #nextPowerMs: readonly number[] = [];

  constructor(options: PeripheralsOptions) {
    this.#options = options;
    const uart = (): AppUart => new AppUart(options.circuit, (pin) => this.#putEdge(pin, 1));
    this.#uarts = [uart(), uart()];
    this.#uart = this.#uarts[0];
    options.pins.wantsEdges = (pin) => this.isPoweredDown || this.#watched.has(pin);
    options.pins.onEdge = (pin, level) => {
      if (pin < 32 && ((this.#wakePins?.[level] ?? 0) >> pin) & 1) this.#wakeIn(0, 1 << pin);
      else if (this.#watched.has(pin)) this.#putEdge(pin, level);
    };
  }

  get isPoweredDown(): boolean {
    return this.#wakePins !== undefined;
  }

  /** An ESP32 cannot sleep lightly while this is true (esp-idf-drivers.c). */
  get needsClocks(): boolean {
    return this.#uarts.some(({ busyNs }) => busyNs !== undefined) || this.#options.pins.hasPwm;
  }

  boot(): void {
    this.isAsleep = false;
    this.#powerMs = this.#nextPowerMs;
    this.#nextPowerMs = [];
  }

  reset(): void {
    for (const uart of this.#uarts) uart.close();
    this.#uart = this.#uarts[0];
    this.#wakePins = undefined;
    this.#cancelWake();
    this.#watched.clear();
    this.#options.pins.resetFrequencies();
    this.#edges = [];
    this.#lost = 0;
  }

  hal(): Record<string, (...values: never[]) => unknown> {
    const { pins, clock, systemBytes, appBytes, lacks } = this.#options;
    return {
      hal_pin_mode: (pin: number, mode: number) => pins.setMode(pin, mode),
      hal_pin_write: (pin: number, value: number) => pins.write(pin, value),
      hal_pin_read: (pin: number) => pins.read(pin),
      hal_adc_read: (channel: number) => pins.readAnalog(channel, this.#uptimeUs),
      hal_adc_microvolts: (channel: number) => pins.readMicrovolts(channel, this.#uptimeUs),
      hal_peripherals_reset: () => this.reset(),
      hal_line: (pin: number, drive: number, holdNs: number) => this.#line(pin, DRIVES[drive], holdNs),
      hal_line_pulse: (pin: number, lowUs: number, sampleUs: number) => {
        this.#line(pin, 0, lowUs * US);
        return this.#line(pin, undefined, sampleUs * US);
      },
      hal_pulses_read: (pin: number, lowUs: number, ptr: number, capacity: number) => {
        this.#line(pin, 0, lowUs * US);
        return this.#readPulses(pin, systemBytes(ptr, capacity));
      },
      hal_strip_write: (pin: number, ptr: number, pixels: number) =>
        this.#writeStrip(pin, appBytes(ptr, 3 * pixels)),
      hal_i2c_driver: () => 0,
      hal_spi_driver: () => 0,
      hal_pwm_frequency: (pin: number, hz: number) => pins.setFrequency(pin, hz),
      hal_edge_watch: (pin: number) => {
        pins.reveal(pin);
        this.#watched.add(pin);
        return 0;
      },
      hal_edge_take: () => this.#edges.shift() ?? 0n,
      hal_uart_open: (tx: number, rx: number, baud: number, format: number) =>
        pins.canDrive(tx)
          ? this.#uart.open(
              { tx, rx, baud, format },
              pins.hasPicoPinout && this.#uart === this.#uarts[0],
              pins.uartBufferBytes,
            )
          : -ERRORS.PIN_INVALID.number,
      hal_uart_write: (ptr: number, length: number) => this.#uart.write(systemBytes(ptr, length)),
      hal_uart_read: (ptr: number, capacity: number) => this.#uart.read(systemBytes(ptr, capacity)),
      hal_uart_discard: () => {
        this.#uart.discard();
        return 1;
      },
      hal_uart_flush: () => {
        if (this.#uart.busyNs === undefined) return -ERRORS.PIN_INVALID.number;
        clock.spend(this.#uart.busyNs);
        return 0;
      },
      hal_uart_select: (isSecond: number) => {
        if (lacks.includes("secondUart")) return 0;
        this.#uart = this.#uarts[isSecond === 0 ? 0 : 1];
        return 1;
      },
      hal_wake_sources: () => (lacks.includes("timedPowerDown") ? 1 : 2),
      hal_power_down: (rising: number, falling: number, ms: number = 0) => {
        if (ms !== 0) this.#wakeIn(ms >>> 0);
        for (let pin = 0; pin < 32; pin += 1) pins.reveal(pin);
        this.#wakePins = [falling, rising];
        this.#poweredDownMs = this.#uptimeUs / 1000;
        throw POWER_DOWN;
      },
      hal_holds_restart: () => 0,
      hal_power_ms: (which: number) => Math.min(this.#powerMs[which] ?? 0, 2 ** 32 - 1),
      hal_waking_pins: () => this.#powerMs[2] ?? 0,
      hal_may_sleep: () => 1,
      hal_sleep: (isAsleep: number) => {
        this.isAsleep = isAsleep !== 0;
      },
    };
  }

  get #uptimeUs(): number {
    return Math.round((this.#options.clock.now() - this.#options.bootedNs()) / US);
  }

  #wakeIn(ms: number, pins = 0): void {
    const { alarm, lacks } = this.#options;
    const wake = (): void => {
      const uptimeMs = this.#uptimeUs / 1000;
      // A board without a timer for its power-down cannot tell how long that has lasted.
      if (this.isPoweredDown && !lacks.includes("timedPowerDown"))
        this.#nextPowerMs = [(this.#powerMs[0] ?? 0) + uptimeMs, uptimeMs - this.#poweredDownMs, pins];
      this.#options.wake();
    };
    this.#cancelWake();
    this.#cancelWake =
      ms > SLEEP_MS_MAX ? alarm(SLEEP_MS_MAX, () => this.#wakeIn(ms - SLEEP_MS_MAX)) : alarm(ms, wake);
  }

  #line(pin: number, drive: Drive, holdNs: number): Level {
    const wire = this.#options.circuit.wire(pin);
    wire.setBoard(drive, 1);
    this.#options.clock.spend(holdNs);
    return wire.level;
  }

  #readPulses(pin: number, widths: Uint8Array): number {
    let count = 0;
    let highUs = 0;
    for (let silentNs = 0; count < widths.length && silentNs < MS; silentNs += US) {
      if (this.#line(pin, undefined, US) === 1) highUs += 1;
      else if (highUs > 0) {
        widths[count++] = Math.min(highUs, 255);
        highUs = 0;
        silentNs = 0;
      }
    }
    this.#line(pin, undefined, 0);
    return count;
  }

  #writeStrip(pin: number, bytes: Uint8Array | undefined): number {
    if (bytes === undefined) return -ERRORS.ARENA_RANGE.number;
    this.#line(pin, 0, US);
    for (const byte of bytes) {
      for (let mask = 0x80; mask > 0; mask >>= 1) {
        const highNs = byte & mask ? STRIP_NS.one : STRIP_NS.zero;
        this.#line(pin, 1, highNs);
        this.#line(pin, 0, STRIP_NS.bit - highNs);
      }
    }
    this.#options.clock.spend(STRIP_NS.latch);
    return 0;
  }

  /** firmware/system/edges.ts draws it. */
  #putEdge(pin: number, level: Level): void {
    const { circuit, bootedNs, signal } = this.#options;
    const us = Math.max(1, Math.round((circuit.time.nowNs - bootedNs()) / US));
    if (this.#edges.length === LIMITS.EDGES_MAX) {
      this.#lost = EDGES_LOST;
      return;
    }
    this.#edges.push((BigInt(us) << 8n) | BigInt(this.#lost | (pin << 1) | level));
    this.#lost = 0;
    if (this.#edges.length === 1) signal();
  }
}
