/**
 * Tells the build about declarations that never reach the system, so that it can refuse a wrong one with its
 * line (boards/toolchain/rehearsal/refusals.ts has the same numbers).
 */

export const USES_ADC_CHANNEL: u32 = 1;
export const USES_PIN: u32 = 2;
export const USES_PIN_TWICE: u32 = 3;
export const USES_I2C_HZ: u32 = 4;
export const USES_I2C_TIMEOUT_MS: u32 = 5;
export const USES_SPI_HZ: u32 = 6;
export const USES_SPI_MODE: u32 = 7;
export const USES_WRONG_ARGUMENT: u32 = 8;
export const USES_WRITES_A_DAY: u32 = 9;
export const USES_DURATION_MS: u32 = 10;
export const USES_OPTIONS: u32 = 11;
export const USES_STATE_BYTES: u32 = 12;
export const USES_WRONG_RANGE: u32 = 13;
export const USES_WRONG_CHOICES: u32 = 14;
export const USES_WAKE_PIN: u32 = 15;
export const USES_PLAIN_OUTPUT: u32 = 16;
export const USES_RETAINED: u32 = 24;
export const USES_LOAD_THAT_CANNOT_WAIT: u32 = 25;

/** Does nothing on a board, and the optimizer removes it. The build replaces it while it runs setup(). */
export function announce(_what: u32, _value: u32): void {}

/** Returns the status with which the core has checked some options. The build warns if it is an error. */
export function announced(status: i32): i32 {
  announce(USES_OPTIONS, status < 0 ? 1 : 0);
  return status;
}
