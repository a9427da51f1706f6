/** The deepest sleep: when the link rests, all clocks stop, and an edge at a pin restarts the board. */
import { CAPABILITY_SLEEP } from "../../assembly/codec/schema.generated";
import { ARGUMENT, CAPABILITY_DENIED, NOT_SUPPORTED } from "../../assembly/errors/codes.generated";
import { allowed } from "./app";
import { edgeTime } from "./edges";
import { hasDataFlash } from "./flash/area";
import { backlogSave } from "./flash/backlog";
import { hal_power_down } from "./hal";
import { pinsSwitchOff } from "./pins";
import { sleepDeepen, sleepIsDeep } from "./sleep";
import { NEVER } from "./timers";

let risingPins: u32 = 0;
let fallingPins: u32 = 0;

/** The app's import. It turns the sleep that the app has begun into this one. Pins are bit sets. */
export function power_down(rising: u32, falling: u32): i32 {
  // The boards that have one of the extended base's features have all of them.
  if (!hasDataFlash()) return -NOT_SUPPORTED;
  if (!allowed(CAPABILITY_SLEEP)) return -CAPABILITY_DENIED;
  if ((rising | falling) == 0) return -ARGUMENT;
  risingPins = rising;
  fallingPins = falling;
  sleepDeepen();
  return 0;
}

/** Does not return if it is time to power down. */
export function powerDownPoll(): void {
  if (!sleepIsDeep() || edgeTime() != NEVER) return;
  // Without a clock, nothing could end an output's time on.
  pinsSwitchOff();
  backlogSave();
  hal_power_down(risingPins, fallingPins);
}
