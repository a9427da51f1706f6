/** The I2C interface of a part, bit by bit (NXP UM10204, chapter 3), and what can go wrong with it. */
import { US } from "../timeline.ts";
import { Lead, type Level } from "../wire.ts";

export interface I2cPins {
  readonly sda: number;
  readonly scl: number;
}

/** The part behind the interface. `begin` and `write` say whether they acknowledge. */
export interface I2cDevice {
  begin(isRead: boolean): boolean;
  write(byte: number): boolean;
  read(): number;
}

/** Shortest low and high of SCL in fast mode (table 10); a faster clock loses the target. */
const PHASE_NS_MIN = [1300, 600] as const;
const ACK_CLOCK = 9;

export class I2cTarget {
  readonly leads: { readonly sda: Lead; readonly scl: Lead };
  /**
   * Simulates a fault: the part does not acknowledge its address, or the data bytes that are written to it.
   */
  nacks: "address" | "data" | undefined;
  /** How long the part holds the clock low after its address, in microseconds. */
  stretchUs = 0;
  readonly #address: number;
  readonly #device: I2cDevice;
  #state: "idle" | "address" | "write" | "read" = "idle";
  /** Rising edges of SCL in this byte. */
  #clocks = 0;
  #byte = 0;
  #clockNs = Number.NEGATIVE_INFINITY;

  constructor({ sda, scl }: I2cPins, address: number, device: I2cDevice) {
    this.#address = address;
    this.#device = device;
    this.leads = {
      sda: new Lead(sda, { pullUp: true, onChange: (level) => this.#data(level) }),
      scl: new Lead(scl, { pullUp: true, onChange: (level) => this.#clock(level) }),
    };
  }

  reset(): void {
    this.#state = "idle";
    this.leads.sda.drive(undefined);
    this.leads.scl.drive(undefined);
  }

  /**
   * Simulates a fault: the part holds SDA low for eight clocks, as if its controller had been reset during a
   * read.
   */
  hang(): void {
    this.leads.sda.drive(0);
    this.#state = "read";
    this.#clocks = 1;
    this.#byte = 0;
  }

  /** START and STOP. */
  #data(level: Level): void {
    if (this.leads.scl.level === 0) return;
    this.#state = level === 0 ? "address" : "idle";
    this.#clocks = 0;
  }

  #clock(level: Level): void {
    if (this.#state === "idle") return;
    const { nowNs } = this.leads.scl.time;
    const isTooFast = nowNs - this.#clockNs + 1 < PHASE_NS_MIN[level === 1 ? 0 : 1];
    this.#clockNs = nowNs;
    if (isTooFast) this.reset();
    else if (level === 1) this.#rose();
    else this.#fell();
  }

  #rose(): void {
    const bit = this.leads.sda.level;
    this.#clocks += 1;
    if (this.#state === "read") {
      if (this.#clocks === ACK_CLOCK && bit === 1) this.#state = "idle";
    } else if (this.#clocks < ACK_CLOCK) this.#byte = ((this.#byte << 1) | bit) & 0xff;
  }

  #fell(): void {
    if (this.#clocks === ACK_CLOCK) this.#nextByte();
    let isLow = false;
    if (this.#state === "read") isLow = this.#clocks < 8 && (this.#byte & (0x80 >> this.#clocks)) === 0;
    else if (this.#clocks === 8) {
      isLow = this.#acknowledges();
      if (!isLow) this.#state = "idle";
    }
    this.leads.sda.drive(isLow ? 0 : undefined);
  }

  #acknowledges(): boolean {
    if (this.#state === "write") return this.nacks !== "data" && this.#device.write(this.#byte);
    if (this.#byte >> 1 !== this.#address || this.nacks === "address") return false;
    return this.#device.begin((this.#byte & 1) === 1);
  }

  #nextByte(): void {
    const { scl } = this.leads;
    this.#clocks = 0;
    if (this.#state === "address") {
      this.#state = this.#byte & 1 ? "read" : "write";
      if (this.stretchUs > 0) {
        scl.drive(0);
        scl.time.after(this.stretchUs * US, () => scl.drive(undefined));
      }
    }
    if (this.#state === "read") this.#byte = this.#device.read();
  }
}
