/** An output that leaves its pin alone until the first write. Only `tardigrade/app` calls these functions, as primitives. */
import { announce, USES_PLAIN_OUTPUT } from "./announce";
import * as tardi from "./tardi";

/** As in pins.ts. */
const MODE_OUTPUT: u32 = 2;
const MODE_OUTPUT_HIGH: u32 = 6;

/** The system learns of such an output only at its first write. */
export let hasPlainOutput: bool = false;

export function announceOutput(pin: u32): void {
  hasPlainOutput = true;
  announce(USES_PLAIN_OUTPUT, pin);
}

/** The pin has its level from the first moment. */
export function drivePin(pin: u32, isHigh: bool, isFirst: bool): i32 {
  if (isFirst) return tardi.pin_mode(pin, isHigh ? MODE_OUTPUT_HIGH : MODE_OUTPUT);
  return tardi.pin_write(pin, u32(isHigh));
}
