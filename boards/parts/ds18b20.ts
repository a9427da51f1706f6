/** Maxim DS18B20 with a supply of its own (data sheet 19-7487). Not modelled: the alarm search. */
import { checkOptions } from "../../protocols/options.ts";
import { OneWireDevice, oneWireCrc, receiveByte, type Slots, sendBytes } from "./buses/one-wire-device.ts";
import type { Part } from "./circuit.ts";
import { counts } from "./counts.ts";
import { MS } from "./timeline.ts";
import type { Lead } from "./wire.ts";

const CONVERT_T = 0x44;
const WRITE_SCRATCHPAD = 0x4e;
const READ_SCRATCHPAD = 0xbe;
const COPY_SCRATCHPAD = 0x48;
const RECALL = 0xb8;
const POWER_ON_VALUE = 0x0550;
const FAILED_CONVERSION = 0x07ff;

/** TH, TL and the configuration. */
type Settings = readonly [number, number, number];

export class Ds18b20 implements Part {
  readonly title = "DS18B20";
  readonly leads: { readonly dq: Lead };
  celsius = 20;
  /** Simulates a fault: one bit of the scratchpad is flipped in transit. */
  isNoisy = false;
  /**
   * Makes it a clone. Family D starts at 25 °C, and an NS18B20 starts with a scratchpad that looks like a
   * measured 85 °C (Chris Petrich, counterfeit_DS18B20).
   */
  clone: "family-d" | "ns18b20" | undefined;
  /** Simulates a fault: the supply dips in each conversion, which resets the sensor. */
  hasWeakSupply = false;
  /** Simulates a fault: each conversion fails, and gives 127.94 °C. */
  failsToConvert = false;
  /** Makes it a clone that ignores what is written to its scratchpad. */
  ignoresWrites = false;
  readonly #device: OneWireDevice;
  #eeprom: Settings;
  #settings: Settings;
  /** Undefined until the first conversion has ended. */
  #raw: number | undefined;
  #conversion: { readonly endNs: number; readonly raw: number } | undefined;

  /**
   * `serial` is the 48-bit serial number (default 1). `bits` is the resolution that is stored in the EEPROM.
   */
  constructor(options: { readonly pin: number; readonly serial?: number; readonly bits?: 9 | 10 | 11 | 12 }) {
    checkOptions("parts", options, { pin: "number", serial: "number", bits: "number" });
    const { pin, serial = 1, bits = 12 } = options;
    this.#device = new OneWireDevice({ pin, family: 0x28, serial, selected: () => this.#command() });
    this.leads = { dq: this.#device.lead };
    this.#eeprom = [75, 70, ((bits - 9) << 5) | 0x1f];
    this.#settings = this.#eeprom;
  }

  /** The sensor's address as an app writes it, with the family code in the lowest byte. */
  get address(): bigint {
    return this.#device.rom.reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  }

  reset(): void {
    this.#device.reset();
    this.#forget();
  }

  #forget(): void {
    this.#settings = this.#eeprom;
    this.#raw = undefined;
    this.#conversion = undefined;
  }

  *#command(): Slots {
    const command = yield* receiveByte();
    if (this.#hasConverted()) this.#raw = this.#conversion?.raw;
    if (command === CONVERT_T) yield* this.#convert();
    else if (command === READ_SCRATCHPAD) yield* sendBytes(this.#scratchpad());
    else if (command === WRITE_SCRATCHPAD && !this.ignoresWrites)
      this.#settings = [yield* receiveByte(), yield* receiveByte(), ((yield* receiveByte()) & 0x60) | 0x1f];
    else if (command === COPY_SCRATCHPAD) this.#eeprom = this.#settings;
    else if (command === RECALL) this.#settings = this.#eeprom;
  }

  *#convert(): Slots {
    if (this.hasWeakSupply) return this.#forget();
    const undefinedBits = 3 - (this.#settings[2] >> 5);
    const raw = this.failsToConvert
      ? FAILED_CONVERSION
      : counts(this.celsius * 16, [-0x800, 0x7f0]) | (2 ** undefinedBits - 1);
    this.#conversion = { raw, endNs: this.leads.dq.time.nowNs + (750 * MS) / 2 ** undefinedBits };
    while (!this.#hasConverted()) yield 0;
  }

  #hasConverted(): boolean {
    return this.#conversion !== undefined && this.leads.dq.time.nowNs >= this.#conversion.endNs;
  }

  /** The sheet calls byte 6 reserved; Maxim's parts have the DS18S20's COUNT REMAIN there. */
  #scratchpad(): readonly number[] {
    const raw = this.#raw ?? (this.clone === "family-d" ? 25 * 16 : POWER_ON_VALUE);
    const remain = this.#raw === undefined && this.clone !== "ns18b20" ? 0x0c : 0x10 - (raw & 15);
    const reserved = this.clone === "family-d" ? [0x7e, 0x81, 0x66] : [0xff, remain, 0x10];
    const rest = [(raw >> 8) & 0xff, ...this.#settings, ...reserved];
    return [(raw & 0xff) ^ Number(this.isNoisy), ...rest, oneWireCrc([raw & 0xff, ...rest])];
  }
}
