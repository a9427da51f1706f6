/** Maxim DS3231 on I2C, with its battery. Of its alarms, only the first one's match of a date is modelled. */
import { checkOptions } from "../../protocols/options.ts";
import { byteRegisters } from "./buses/byte-registers.ts";
import { type I2cPins, I2cTarget } from "./buses/i2c-target.ts";
import type { Part } from "./circuit.ts";
import { MS, START_MS } from "./timeline.ts";
import { Lead } from "./wire.ts";

const [YEAR, ALARM_1, CONTROL, STATUS, REGISTERS] = [0x06, 0x07, 0x0e, 0x0f, 0x13];
const [ALARM_1_FLAG, INTERRUPT_ON_ALARM_1, OSCILLATOR_STOPPED] = [0x01, 0x05, 0x80];
const TEMPERATURE = 0x11;
const CONTROL_AT_POWER_ON = 0x1c;
const EN32KHZ = 0x08;

const toBcd = (value: number): number => Number.parseInt(`${value}`, 16);
const fromBcd = (byte: number): number => Number(byte.toString(16));

export class Ds3231 implements Part {
  readonly title = "DS3231";
  readonly i2c: I2cTarget;
  readonly leads: I2cTarget["leads"] & { readonly sqw?: Lead };
  celsius = 20;
  /** Without its battery, the clock forgets the time in a power cut. */
  hasBattery = true;
  /** Whether it shows the hours from 1 to 12, as another program may have left it. */
  hasTwelveHours = false;
  readonly #registers = new Uint8Array(REGISTERS);
  #originMs = START_MS;
  #cancelAlarm = (): void => {};

  constructor(options: I2cPins & { readonly sqw?: number }) {
    checkOptions("parts", options, { sda: "number", scl: "number", sqw: "number" });
    this.#registers.set([CONTROL_AT_POWER_ON, EN32KHZ], CONTROL);
    const device = byteRegisters({
      begin: () => this.#latch(),
      read: (register) => this.#get(register),
      write: (register, byte) => this.#write(register, byte),
      next: (register) => (register + 1) % REGISTERS,
    });
    this.i2c = new I2cTarget(options, 0x68, device);
    const { sqw } = options;
    this.leads = { ...this.i2c.leads, ...(sqw !== undefined && { sqw: new Lead(sqw, { pullUp: true }) }) };
  }

  /** Its time in milliseconds since 1970. It starts at the default time of a test, 2026-01-01T00:00Z. */
  get timeMs(): number {
    return this.#originMs + this.leads.sda.time.nowNs / MS;
  }
  set timeMs(ms: number) {
    this.#originMs += ms - this.timeMs;
  }

  reset(): void {
    this.i2c.reset();
    if (this.hasBattery) return;
    this.timeMs = Date.UTC(2000, 0);
    this.#registers.fill(0)[STATUS] = OSCILLATOR_STOPPED | EN32KHZ;
    this.#write(CONTROL, CONTROL_AT_POWER_ON);
  }

  #get(register: number): number {
    return this.#registers[register] ?? 0;
  }

  #latch(): void {
    const now = new Date(this.timeMs);
    const hours = now.getUTCHours();
    const date = [now.getUTCDay() || 7, now.getUTCDate(), now.getUTCMonth() + 1, now.getUTCFullYear() % 100];
    this.#registers.set([now.getUTCSeconds(), now.getUTCMinutes(), hours, ...date].map(toBcd));
    const quarters = Math.round(this.celsius * 4);
    this.#registers.set([quarters >> 2, quarters << 6], TEMPERATURE);
    if (this.hasTwelveHours) this.#registers[2] = (hours < 12 ? 0x40 : 0x60) | toBcd(hours % 12 || 12);
  }

  #write(register: number, byte: number): void {
    // Flags can only be cleared.
    this.#registers[register] = register === STATUS ? (this.#get(STATUS) | EN32KHZ) & byte : byte;
    if (register === YEAR) {
      const [second, minute, hour, , day, month = 1, year = 0] = Array.from(this.#registers, fromBcd);
      this.timeMs = Date.UTC(2000 + year, month - 1, day, hour, minute, second);
      this.hasTwelveHours = false;
    }
    this.#showAlarm();
    this.#cancelAlarm();
    const [second, minute, hour, day] = Array.from(this.#registers.subarray(ALARM_1), fromBcd);
    const now = new Date(this.timeMs);
    const dueMs = [0, 1]
      .map((months) => Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + months, day, hour, minute, second))
      .find((ms) => ms > this.timeMs);
    if (dueMs === undefined || day === 0 || this.hasTwelveHours) return;
    this.#cancelAlarm = this.leads.sda.time.after((dueMs - this.timeMs) * MS, () => {
      this.#registers[STATUS] = this.#get(STATUS) | ALARM_1_FLAG;
      this.#showAlarm();
    });
  }

  #showAlarm(): void {
    const isEnabled = (this.#get(CONTROL) & INTERRUPT_ON_ALARM_1) === INTERRUPT_ON_ALARM_1;
    this.leads.sqw?.drive(isEnabled && this.#get(STATUS) & ALARM_1_FLAG ? 0 : undefined);
  }
}
