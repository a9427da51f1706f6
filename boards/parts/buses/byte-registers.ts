/** Registers of eight bits on I2C, behind a pointer that the first written byte sets. */
import type { I2cDevice } from "./i2c-target.ts";

export interface ByteRegisters {
  read(register: number): number;
  write(register: number, byte: number): void;
  /** Returns where the pointer goes. It is called after each `read()` and `write()`. The default is the next register. */
  next?(register: number): number;
  /** Called at the start of each transfer, where parts take a snapshot of their values. */
  begin?(): void;
}

/** Makes the device of an I2cTarget from registers of eight bits. */
export function byteRegisters(registers: ByteRegisters): I2cDevice {
  let pointer = 0;
  let hasPointer = false;
  const advance = (): void => {
    pointer = registers.next?.(pointer) ?? (pointer + 1) & 0xff;
  };
  return {
    begin: () => {
      hasPointer = false;
      registers.begin?.();
      return true;
    },
    write: (byte) => {
      if (hasPointer) {
        registers.write(pointer, byte);
        advance();
      } else pointer = byte;
      hasPointer = true;
      return true;
    },
    read: () => {
      const byte = registers.read(pointer);
      advance();
      return byte;
    },
  };
}
