/**
 * An app that sleeps runs on a battery, which a board that stays awake empties in a day. So when the supervisor has stopped such
 * an app, the board tells its gateway, sleeps, and starts the app again. Each of those connections can bring an update.
 */
import { APP_ISOLATED } from "../../assembly/errors/codes.generated";
import { appRetry } from "./app-retry";
import { hasTimedPowerDown, power_down_for } from "./power-down";
import { sessionHelloRequested } from "./session";
import { plansSleep, sleepBegin, sleepEndsAt, sleepLasts } from "./sleep";
import { counted, IS_SLEEPER, sleepNotes } from "./sleep-notes";
import { appRelease, appStarts, appStopped } from "./supervisor";
import { NEVER } from "./timers";

/** The pause doubles with each failure in a row. */
const PAUSE_MS_MIN: u32 = 60_000;
const PAUSE_MS_MAX: u32 = 3_600_000;

/** The number of the start whose failure has begun the present sleep, plus one. */
let sleepsAfter: u32 = 0;

/** Returns when to call again. */
export function stoppedSleeperPoll(now: u64): u64 {
  const notes = sleepNotes();
  if (!plansSleep() || appStopped() != APP_ISOLATED || !notes.has(IS_SLEEPER)) return NEVER;
  if (sleepsAfter != appStarts() + 1) {
    sleepsAfter = appStarts() + 1;
    const ms = min(PAUSE_MS_MIN << min<u32>(notes.failures, 6), PAUSE_MS_MAX);
    notes.failures = counted(notes.failures);
    appRelease();
    sleepBegin(now);
    sleepLasts(ms);
    if (hasTimedPowerDown()) power_down_for(0, 0, ms);
  }
  if (now < sleepEndsAt()) return sleepEndsAt();
  appRelease();
  appRetry();
  sessionHelloRequested();
  return now;
}
