/**
 * The part of module `tardi` that reaches buses and timed pins. A bus claims its pins first, which takes its
 * capability; each call is then held against the claim, so that no bus drives the pin of a pump.
 */
import {
  CAPABILITY_I2C,
  CAPABILITY_ONEWIRE,
  CAPABILITY_PINS,
  CAPABILITY_PULSES,
  CAPABILITY_SPI,
  CAPABILITY_UART,
  STRIP_PIXELS_MAX,
  TRANSFER_BYTES_MAX,
} from "../../assembly/codec/schema.generated";
import {
  ARGUMENT,
  CAPABILITY_DENIED,
  NOT_SUPPORTED,
  PIN_INVALID,
} from "../../assembly/errors/codes.generated";
import { allowed, setupStatus } from "./app";
import { buildSpare } from "./build";
import { i2cSelect, i2cTransfer } from "./buses/i2c";
import { oneWireBits, oneWireReset } from "./buses/one-wire";
import { spiTransfer } from "./buses/spi";
import { edgeCurrent } from "./edges";
import { expanderAddress, expanderFacts, failSafeDeclareExpander, failSafeNextExpander } from "./fail-safe";
import {
  hal_app_read,
  hal_app_write,
  hal_edge_watch,
  hal_has_app_data,
  hal_i2c_driver,
  hal_pulses_read,
  hal_pwm_frequency,
  hal_spi_driver,
  hal_strip_write,
  hal_uart_discard,
  hal_uart_flush,
  hal_uart_open,
  hal_uart_read,
  hal_uart_select,
  hal_uart_write,
} from "./hal";
import { pinClaim, pinIsClaimed, pinIsInput, pinsRelease } from "./pins";
import { IS_COMPACT } from "./sizes";

const BUSES: u32 = CAPABILITY_I2C | CAPABILITY_SPI | CAPABILITY_UART | CAPABILITY_ONEWIRE | CAPABILITY_PULSES;
/** The longest transfer at the slowest clock ends within half a second. */
const BUS_HZ_MIN: u32 = 10_000;
const I2C_HZ_MAX: u32 = 400_000;
const I2C_TIMEOUT_US_MAX: u32 = 500_000;
/**
 * In place of a timeout, this asks to repeat the message whenever the app stops. The message is a register and a byte,
 * which an expander gets for each of its two ports. A base of 0.7.0 answers -ARGUMENT.
 */
const WHEN_STOPPED: u32 = u32.MAX_VALUE;
const EXPANDER_BYTES: u32 = 3;
const EXPANDER_TIMEOUT_US: u32 = 25_000;
const PULSE_LOW_US_MAX: u32 = 25_000;
const PWM_HZ_MIN: u32 = 10;
const PWM_HZ_MAX: u32 = 1_000_000;
const BAUD_MIN: u32 = 1200;
const BAUD_MAX: u32 = 460_800;
const UART_FORMAT_MAX: u32 = 3;
/** An app discards bytes by reading them to this address. */
const NOWHERE: usize = 0xffff_ffff;

export function pin_claim(pin: u32, capability: u32): i32 {
  if ((capability & BUSES) == 0 || (capability & (capability - 1)) != 0) return -ARGUMENT;
  const status = setupStatus(capability);
  return status < 0 ? status : pinClaim(pin, capability);
}

/** `pins` has one in each of its lowest `count` bytes. */
function areClaimed(pins: u32, count: u32, capability: u32): bool {
  for (let at: u32 = 0; at < count; at += 1)
    if (!pinIsClaimed((pins >> (8 * at)) & 0xff, capability)) return false;
  return true;
}

/** Copies the app's bytes to buildSpare(). */
function fetch(ptr: usize, length: u32): i32 {
  return length > <u32>TRANSFER_BYTES_MAX ? -ARGUMENT : hal_app_read(ptr, buildSpare(), length);
}

export function i2c_transfer(
  pins: u32,
  hz: u32,
  timeoutUs: u32,
  address: u32,
  ptr: usize,
  writes: u32,
  reads: u32,
): i32 {
  if (!areClaimed(pins, 2, CAPABILITY_I2C)) return -PIN_INVALID;
  if (hz < BUS_HZ_MIN || hz > I2C_HZ_MAX || address > 0x7f) return -ARGUMENT;
  let status = fetch(ptr, max(writes, reads));
  if (status < 0) return status;
  if (timeoutUs == WHEN_STOPPED)
    return failSafeDeclareExpander(address, (pins & 0xffff) | (u32(load<u16>(buildSpare())) << 16));
  if (timeoutUs > I2C_TIMEOUT_US_MAX) return -ARGUMENT;
  status = exchange(pins, hz, timeoutUs, address, writes, reads);
  return status < 0 ? status : hal_app_write(ptr, buildSpare(), reads);
}

/** The app is gone, and has lost its pins. Its expanders release their outputs too. */
export function expandersRelease(): void {
  // The small and the compact base have no buses.
  if (IS_COMPACT || hal_has_app_data() == 0) return;
  for (let slot = failSafeNextExpander(0); slot != 0; slot = failSafeNextExpander(slot)) {
    const facts = expanderFacts(slot);
    pinClaim(facts & 0xff, CAPABILITY_I2C);
    pinClaim((facts >> 8) & 0xff, CAPABILITY_I2C);
    store<u32>(buildSpare(), (facts >> 16) | ((facts >> 24) << 16));
    exchange(facts & 0xffff, BUS_HZ_MIN, EXPANDER_TIMEOUT_US, expanderAddress(slot), EXPANDER_BYTES, 0);
    pinsRelease();
  }
}

/** Transfers the bytes at buildSpare(). */
function exchange(pins: u32, hz: u32, timeoutUs: u32, address: u32, writes: u32, reads: u32): i32 {
  const status = hal_i2c_driver(pins, hz, timeoutUs, address, buildSpare(), writes, reads);
  if (status != 0) return status;
  i2cSelect(pins & 0xff, (pins >> 8) & 0xff, hz, timeoutUs);
  return i2cTransfer(address, buildSpare(), writes, reads);
}

export function spi_transfer(pins: u32, hz: u32, mode: u32, ptr: usize, length: u32): i32 {
  if (!areClaimed(pins, 4, CAPABILITY_SPI)) return -PIN_INVALID;
  let status = hz < BUS_HZ_MIN || mode > 3 ? -ARGUMENT : fetch(ptr, length);
  if (status < 0) return status;
  status = hal_spi_driver(pins, hz, mode, buildSpare(), length);
  if (status < 0) return status;
  if (status == 0) spiTransfer(pins, hz, mode, buildSpare(), length);
  return hal_app_write(ptr, buildSpare(), length);
}

export function onewire_reset(pin: u32): i32 {
  return pinIsClaimed(pin, CAPABILITY_ONEWIRE) ? oneWireReset(pin) : -PIN_INVALID;
}
export function onewire_bits(pin: u32, bits: u32, count: u32): i32 {
  if (count > 16) return -ARGUMENT;
  return pinIsClaimed(pin, CAPABILITY_ONEWIRE) ? oneWireBits(pin, bits, count) : -PIN_INVALID;
}

export function uart_open(tx: u32, rx: u32, baud: u32, format: u32): i32 {
  if (!pinIsClaimed(tx, CAPABILITY_UART) || !pinIsClaimed(rx, CAPABILITY_UART)) return -PIN_INVALID;
  if (baud < BAUD_MIN || baud > BAUD_MAX || format > UART_FORMAT_MAX) return -ARGUMENT;
  return hal_uart_open(tx, rx, baud, format);
}
export function uart_select(isSecond: u32): i32 {
  return hal_uart_select(isSecond) == 0 && isSecond != 0 ? -NOT_SUPPORTED : 0;
}
export function uart_write(ptr: usize, length: u32): i32 {
  const status = fetch(ptr, length);
  return status < 0 ? status : hal_uart_write(buildSpare(), length);
}
export function uart_read(ptr: usize, capacity: u32): i32 {
  if (ptr == NOWHERE && hal_uart_discard() != 0) return 0;
  const length = hal_uart_read(buildSpare(), min(capacity, <u32>TRANSFER_BYTES_MAX));
  const status = length > 0 ? hal_app_write(ptr, buildSpare(), length) : 0;
  return status < 0 ? status : length;
}
export function uart_flush(): i32 {
  return hal_uart_flush();
}

export function pulses_read(pin: u32, lowUs: u32, ptr: usize, capacity: u32): i32 {
  if (!pinIsClaimed(pin, CAPABILITY_PULSES)) return -PIN_INVALID;
  const status = lowUs > PULSE_LOW_US_MAX ? -ARGUMENT : fetch(ptr, capacity);
  const count = status < 0 ? status : hal_pulses_read(pin, lowUs, buildSpare(), capacity);
  if (count > 0) hal_app_write(ptr, buildSpare(), count);
  return count;
}
export function strip_write(pin: u32, ptr: usize, pixels: u32): i32 {
  if (!pinIsClaimed(pin, CAPABILITY_PULSES)) return -PIN_INVALID;
  return pixels > <u32>STRIP_PIXELS_MAX ? -ARGUMENT : hal_strip_write(pin, ptr, pixels);
}

export function pwm_frequency(pin: u32, hz: u32): i32 {
  if (!allowed(CAPABILITY_PINS)) return -CAPABILITY_DENIED;
  return hz < PWM_HZ_MIN || hz > PWM_HZ_MAX ? -ARGUMENT : hal_pwm_frequency(pin, hz);
}

export function edge_watch(pin: u32): i32 {
  return pinIsInput(pin) ? hal_edge_watch(pin) : -PIN_INVALID;
}
export function edge(): u64 {
  return edgeCurrent();
}
