/** Registers of sixteen bits behind a pointer, high byte first, as Texas Instruments' parts have them. */
import type { I2cDevice } from "./i2c-target.ts";

export interface WordRegisters {
  read(register: number): number;
  write(register: number, word: number): void;
}

/** Makes the device of an I2cTarget from registers of sixteen bits, whose high byte comes first. */
export function wordRegisters(registers: WordRegisters): I2cDevice {
  let pointer = 0;
  let bytes: number[] = [];
  return {
    begin: (isRead) => {
      const word = isRead ? registers.read(pointer) : 0;
      bytes = isRead ? [(word >> 8) & 0xff, word & 0xff] : [];
      return true;
    },
    write: (byte) => {
      const count = bytes.push(byte);
      if (count === 1) pointer = byte;
      if (count === 3) registers.write(pointer, ((bytes[1] as number) << 8) | byte);
      return true;
    },
    read: () => bytes.shift() ?? 0xff,
  };
}
