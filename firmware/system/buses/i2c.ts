/**
 * An I2C controller (NXP UM10204) made of two lines, so that any two pins will do and every board meets a
 * fault alike. It is the only controller on its bus.
 *
 *   SDA  ‾‾\___X A6 X … X R/W X ACK X D7 X … X ACK X___/‾‾
 *   SCL  ‾‾‾‾\___/‾\__ … __/‾\___/‾\___/‾\_ … __/‾\___/‾‾‾‾
 *        START                                       STOP
 *
 * After the first fault of a transfer its remaining steps do nothing.
 */
import { BUS_STUCK, BUS_TIMEOUT, PART_MISSING, PART_REFUSED } from "../../../assembly/errors/codes.generated";
import { hal_line } from "../hal";
import { LINE_LOW, LINE_RELEASED } from "./line";

/** Longest rise of a line, and how long SDA holds after SCL fell (table 10). */
const RISE_NS: u32 = 1000;
const HOLD_NS: u32 = 300;
const STRETCH_STEP_US: i32 = 50;
/** Clocks within which a target lets go of SDA (3.1.16). */
const CLEAR_CLOCKS: i32 = 9;

let sda: u32 = 0;
let scl: u32 = 0;
let lowNs: u32 = 0;
let highNs: u32 = 0;
let stretchLeftUs: i32 = 0;
let fault: i32 = 0;

/** Chooses the bus of the next transfer. Targets may stretch its clock by `timeoutUs` in all. */
export function i2cSelect(sdaPin: u32, sclPin: u32, hz: u32, timeoutUs: u32): void {
  sda = sdaPin;
  scl = sclPin;
  // 52 % low meets the 1.3 µs of fast mode, and 48 % high the 4.7 µs before a START of standard mode.
  lowNs = 520_000_000 / hz;
  highNs = 480_000_000 / hz;
  stretchLeftUs = <i32>timeoutUs;
}

/** Writes, then reads after a repeated START into the same bytes. With neither it asks who is there. */
export function i2cTransfer(address: u32, bytes: usize, writes: u32, reads: u32): i32 {
  fault = 0;
  if (!clearBus()) return -BUS_STUCK;
  let refusal = 0;
  if (writes > 0 || reads == 0) {
    if (!call(address << 1)) refusal = -PART_MISSING;
    for (let at: u32 = 0; at < writes && refusal == 0; at += 1)
      if (!send(load<u8>(bytes + at))) refusal = -PART_REFUSED;
    if (reads > 0 && refusal == 0) clock(true);
  }
  if (reads > 0 && refusal == 0) {
    if (!call((address << 1) | 1)) refusal = -PART_MISSING;
    else for (let at: u32 = 0; at < reads; at += 1) store<u8>(bytes + at, <u8>receive(at + 1 == reads));
  }
  clock(false);
  // With SDA held low all would look acknowledged, and read as zeros.
  if (hal_line(sda, LINE_RELEASED, lowNs) == 0 && fault == 0) fault = -BUS_STUCK;
  return fault != 0 ? fault : refusal;
}

/** A target whose controller was reset in the middle of a byte still drives its bit. */
function clearBus(): bool {
  raiseClock();
  let isFree: bool = hal_line(sda, LINE_RELEASED, highNs) != 0;
  for (let clocks = 0; !isFree && clocks < CLEAR_CLOCKS; clocks += 1) isFree = clock(true);
  return isFree && fault == 0;
}

function call(addressAndDirection: u32): bool {
  if (fault == 0) hal_line(sda, LINE_LOW, highNs);
  return send(addressAndDirection);
}

/** True when it was acknowledged. */
function send(byte: u32): bool {
  for (let mask: u32 = 0x80; mask != 0; mask >>= 1) {
    const bit = (byte & mask) != 0;
    if (clock(bit) != bit && fault == 0) fault = -BUS_STUCK;
  }
  return !clock(true);
}

function receive(isLast: bool): u32 {
  let byte: u32 = 0;
  for (let bit = 0; bit < 8; bit += 1) byte = (byte << 1) | <u32>clock(true);
  clock(isLast);
  return byte;
}

/** One period, which ends with SCL high. Returns SDA as it is then. */
function clock(bit: bool): bool {
  if (fault != 0) return true;
  const drive = bit ? LINE_RELEASED : LINE_LOW;
  hal_line(scl, LINE_LOW, HOLD_NS);
  hal_line(sda, drive, lowNs - HOLD_NS);
  raiseClock();
  return hal_line(sda, drive, highNs) != 0;
}

function raiseClock(): void {
  if (hal_line(scl, LINE_RELEASED, 0) != 0 || hal_line(scl, LINE_RELEASED, RISE_NS) != 0) return;
  for (; stretchLeftUs > 0; stretchLeftUs -= STRETCH_STEP_US)
    if (hal_line(scl, LINE_RELEASED, STRETCH_STEP_US * 1000) != 0) return;
  fault = -BUS_TIMEOUT;
}
