/** Drives the wires of a simulated part without a board, so that other people's drivers can talk to it. */
import { Circuit, type Part } from "../../../boards/parts/circuit.ts";
import type { Drive } from "../../../boards/parts/wire.ts";

export const I2C = { sda: 0, scl: 1 } as const;
const HALF_BIT_US = 5;
const STRETCH_US_MAX = 20_000;

export class PartBench {
  readonly circuit: Circuit;
  nowUs = 0;

  /** The parts have had power for three seconds when this returns. */
  constructor(...parts: readonly Part[]) {
    this.circuit = new Circuit(parts);
    this.circuit.time.source = { nowNs: () => this.nowUs * 1000, rescheduled: () => {} };
    this.circuit.supplyChanged();
    this.wait(3_000_000);
  }

  wait(us: number): void {
    this.nowUs += Math.max(0, us);
    this.circuit.time.run(this.nowUs * 1000);
  }
  /** Drives or releases a pin, waits, and returns its level. */
  set(pin: number, drive: Drive, us = HALF_BIT_US): number {
    this.circuit.wire(pin).setBoard(drive, 1);
    this.wait(us);
    return this.circuit.wire(pin).level;
  }
  /** Writes over I2C, and returns whether every byte was acknowledged. */
  write(address: number, bytes: readonly number[]): boolean {
    return this.#transfer(() => [address << 1, ...bytes].every((byte) => this.#send(byte)));
  }
  /** Reads over I2C, or returns undefined if the address was not acknowledged. */
  read(address: number, length: number): number[] | undefined {
    const receive = (_: unknown, at: number) => this.#shift(0x1fe | Number(at === length - 1)) >> 1;
    return this.#transfer(() =>
      this.#send((address << 1) | 1) ? Array.from({ length }, receive) : undefined,
    );
  }

  #transfer<Result>(body: () => Result): Result {
    this.set(I2C.sda, 0);
    const result = body();
    this.#clock(0);
    this.set(I2C.sda, undefined);
    return result;
  }
  #send(byte: number): boolean {
    return (this.#shift((byte << 1) | 1) & 1) === 0;
  }
  #shift(nineBits: number): number {
    let heard = 0;
    for (let bit = 8; bit >= 0; bit -= 1) heard = (heard << 1) | this.#clock((nineBits >> bit) & 1);
    return heard;
  }
  #clock(bit: number): number {
    this.set(I2C.scl, 0, 0);
    this.set(I2C.sda, bit ? undefined : 0);
    for (let us = 0; us < STRETCH_US_MAX && this.set(I2C.scl, undefined, 0) === 0; us += 1) this.wait(1);
    this.wait(HALF_BIT_US);
    return this.circuit.wire(I2C.sda).level;
  }
}
