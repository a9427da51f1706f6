/** Reset and time slots of 1-Wire at standard speed (Maxim application note 126), in microseconds. */
import { BUS_STUCK, PART_MISSING } from "../../../assembly/errors/codes.generated";
import { hal_line, hal_line_pulse } from "../hal";
import { LINE_RELEASED } from "./line";

const RESET_LOW: u32 = 490;
const PRESENCE_AFTER: u32 = 67;
const RESET_HIGH: u32 = 490;
const ONE_LOW: u32 = 4;
/** A device's answer is valid for 15 µs from the slot's beginning. */
const SAMPLE_AFTER: u32 = 9;
const ZERO_LOW: u32 = 62;
const SLOT: u32 = 72;

/** 0 when some device is there. */
export function oneWireReset(pin: u32): i32 {
  const level = hal_line_pulse(pin, RESET_LOW, PRESENCE_AFTER);
  if (level < 0) return level;
  if (rest(pin, RESET_HIGH - PRESENCE_AFTER) == 0) return -BUS_STUCK;
  return level == 0 ? 0 : -PART_MISSING;
}

/** Writes `count` bits, lowest first, and returns what the line said. To read is to write ones. */
export function oneWireBits(pin: u32, bits: u32, count: u32): i32 {
  let read = 0;
  for (let bit: u32 = 0; bit < count; bit += 1) {
    const isOne = ((bits >> bit) & 1) != 0;
    const low = isOne ? ONE_LOW : ZERO_LOW;
    if (hal_line_pulse(pin, low, SAMPLE_AFTER) > 0 && isOne) read |= 1 << bit;
    // A short circuit reads as zeros, whose CRC is right.
    if (rest(pin, SLOT - SAMPLE_AFTER - low) == 0) return -BUS_STUCK;
  }
  return read;
}

function rest(pin: u32, us: u32): i32 {
  return hal_line(pin, LINE_RELEASED, us * 1000);
}
