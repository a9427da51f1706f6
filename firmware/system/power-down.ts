/** The deepest sleep: when the link rests, the board stops, and a pin or a timer restarts it. */
import { CAPABILITY_SLEEP } from "../../assembly/codec/schema.generated";
import { ARGUMENT, CAPABILITY_DENIED, NOT_SUPPORTED } from "../../assembly/errors/codes.generated";
import { allowed } from "./app";
import { edgeTime } from "./edges";
import { backlogSave } from "./flash/backlog";
import { hasBacklog } from "./flash-area";
import { hal_now_us, hal_power_down, hal_wake_sources } from "./hal";
import { pinsSwitchOff } from "./pins";
import { saveForPowerDown } from "./planned-stop";
import { shadowDeadline } from "./shadow";
import { IS_COMPACT } from "./sizes";
import { sleepDeepen, sleepEndsAt, sleepIsDeep, sleepLasts } from "./sleep";
import { stateChangesPowerDown } from "./state-changes";
import { NEVER } from "./timers";

const PINS_AND_TIMER: u32 = 2;

let risingPins: u32 = 0;
let fallingPins: u32 = 0;

/** This is a constant in a base that cannot, whose compiler then drops this file. */
export function canPowerDown(): bool {
  return !IS_COMPACT && hal_wake_sources() != 0;
}

/** The app's import. It turns the sleep that the app has begun into this one. Pins are bit sets. */
export function power_down(rising: u32, falling: u32): i32 {
  return power_down_for(rising, falling, 0);
}

export function power_down_for(rising: u32, falling: u32, ms: u32): i32 {
  if (!canPowerDown() || (ms != 0 && !hasTimedPowerDown())) return -NOT_SUPPORTED;
  if (!allowed(CAPABILITY_SLEEP)) return -CAPABILITY_DENIED;
  if ((rising | falling | ms) == 0) return -ARGUMENT;
  risingPins = rising;
  fallingPins = falling;
  if (ms != 0) sleepLasts(ms);
  sleepDeepen();
  return 0;
}

/** Powers the board down if it is time for that. */
export function powerDownPoll(isAppSound: bool): void {
  if (!sleepIsDeep() || edgeTime() != NEVER) return;
  // Without a clock, nothing could end an output's time on.
  pinsSwitchOff();
  saveForPowerDown(isAppSound);
  if (hasBacklog()) backlogSave();
  if (hasBacklog() && hasTimedPowerDown()) stateChangesPowerDown();
  hal_power_down(risingPins, fallingPins, hasTimedPowerDown() ? remainingMs() : 0);
}

export function hasTimedPowerDown(): bool {
  return !IS_COMPACT && hal_wake_sources() == PINS_AND_TIMER;
}

/**
 * Returns the time until the restart, or 0 for none. A timer of the shadow does not survive, but the board
 * restarts when it would have ended, so that the app can close a latching valve.
 */
function remainingMs(): u32 {
  const atUs = min(sleepEndsAt(), shadowDeadline());
  if (atUs == NEVER) return 0;
  const now = hal_now_us();
  return <u32>min<u64>((max(atUs, now + 1000) - now) / 1000, u32.MAX_VALUE);
}
