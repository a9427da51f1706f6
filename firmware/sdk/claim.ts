/** Reserves the pins of a bus. */
import { PIN_INVALID } from "../../assembly/errors/codes.generated";
import { announce, USES_PIN_TWICE } from "./announce";
import * as tardi from "./tardi";

export function claimTwo(one: u32, other: u32, capability: u32): i32 {
  if (one == other) announce(USES_PIN_TWICE, one);
  const status = one == other ? -PIN_INVALID : tardi.pin_claim(one, capability);
  return status < 0 ? status : tardi.pin_claim(other, capability);
}
