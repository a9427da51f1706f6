/**
 * Flash that is written once. It is programmed in units of 4 to 32 bytes, each only once between two erases, as flash
 * with ECC requires. The formats of this folder then give a unit of its own to each mark that is set later.
 *
 * A unit that a power cut has torn holds anything but all ones. The board reads it as zeros if its ECC fails. In a base
 * for NOR flash, hal_data_unit() is a constant 0, and the compiler drops all that depends on it.
 */
import { flashMemory, WORDS } from "../flash-area";
import { hal_data_program, hal_data_read, hal_data_unit } from "../hal";

export function isWrittenOnce(): bool {
  return hal_data_unit() != 0;
}

/** Returns the distance between two words that are programmed one after the other. */
export function stepBytes(): u32 {
  return max<u32>(hal_data_unit(), 4);
}

export function inWholeUnits(bytes: u32): u32 {
  return (bytes + hal_data_unit() - 1) & ~(hal_data_unit() - 1);
}

export function isUnitBlank(area: u32, at: u32): bool {
  const unit = flashMemory(WORDS);
  hal_data_read(area, at, unit, hal_data_unit());
  for (let byte: u32 = 0; byte < hal_data_unit(); byte += 1) if (load<u8>(unit + byte) != 0xff) return false;
  return true;
}

/**
 * Programs the first bytes of the number `head`, a payload, and zeros up to the end of a unit. It takes one unit at a
 * time, so that a power cut leaves all units behind the torn one blank.
 */
export function programUnits(area: u32, at: u32, head: u64, headBytes: u32, from: usize, length: u32): void {
  const unit = flashMemory(WORDS);
  for (let done: u32 = 0; done < headBytes + length; done += hal_data_unit()) {
    for (let byte: u32 = 0; byte < hal_data_unit(); byte += 1) {
      const index = done + byte;
      if (index < headBytes) store<u8>(unit + byte, <u8>(head >> (8 * index)));
      else store<u8>(unit + byte, index - headBytes < length ? load<u8>(from + index - headBytes) : 0);
    }
    hal_data_program(area, at + done, unit, hal_data_unit());
  }
}
