/**
 * Supervisor of the app when it fails: the rungs restart and isolate of the ladder
 * (assembly/errors/recovery.ts draws it).
 *
 *   running --trap in a callback--> restart, fresh memory --> running
 *      |  ^                            | TRAPS_MAX times within TRAPS_PERIOD_US, then once more
 *      |  |                            v
 *      |  '--restart-app, reset, --- isolated: its timers and commands rest, its pins are off; the link, the
 *         session and
 *      |     power cycle, update        the outbox go on, hello says why
 *      |                               ^
 *      '--trap in setup----------------+--- CRASHES_MAX boots in a row ended in a watchdog's reset or a panic
 *
 * A set-up that traps would trap again, so it is not repeated by itself. A reset gives an isolated app
 * another try, and so the loop of crashes of the whole board has an end of its own: when CRASHES_MAX of its
 * boots did not live for a minute, the app is not started. If the board crashes even then, its next boot leaves
 * the backlog alone (index.ts). An image can ask the board to return to the
 * previous image instead of leaving the app isolated (update/update.ts). An app that sleeps is tried again
 * after a sleep (stopped-sleeper.ts).
 */
import {
  APP_ISOLATED,
  APP_TRAP,
  PROGRAM_MISMATCH,
  RECOVERY_RESTART,
  SEVERITY_CRITICAL,
  UPDATE_VALUES,
} from "../../assembly/errors/codes.generated";
import { RECOVERY_BYTES, recoveryNext, recoveryReset } from "../../assembly/errors/recovery";
import { appEnter, appLeave, IN_SETUP } from "./app";
import { expandersRelease } from "./app-peripherals";
import { answersRelease, sharedCommandName } from "./commands";
import { crashesForget, crashesInARow, SYSTEM, SYSTEM_BYTES } from "./crash-log";
import { RUNS_SETUP } from "./crash-note";
import { edgesClear } from "./edges";
import { hal_app_setup, hal_app_trap, hal_now_us, hal_program_declare } from "./hal";
import { reserve } from "./memory";
import { pinsRelease } from "./pins";
import { hasApp } from "./program";
import { shadowDescriptionRoom, shadowStop, sharedStateName } from "./shadow";
import { IS_COMPONENT } from "./sizes";
import { cycleEnd, plansSleep, sleepEnd } from "./sleep";
import { IS_SLEEPER, sleepNotes } from "./sleep-notes";
import { batchClose, errorAdd, sharedMetricName } from "./telemetry";
import { timersClear } from "./timers";
import { appRefusesValues, update_hold } from "./update-wishes";

const TRAPS_MAX: u32 = 8;
const TRAPS_PERIOD_US: u64 = 60_000_000;
export const CRASHES_MAX: u32 = 5;

const ladder: usize = reserve(RECOVERY_BYTES);
let traps: u32 = 0;
let starts: u32 = 0;
let stopped: u32 = 0;

/** Traps of the app since boot. */
export function appTraps(): u32 {
  return traps;
}
/** Counts how often the app has been started since boot. */
export function appStarts(): u32 {
  return starts;
}
/** Code why the app is left stopped, 0 while it runs. */
export function appStopped(): u32 {
  return stopped;
}

/** Begins at boot: deadlines are whole periods since then, the same on every board. */
export function appBegin(): void {
  const crashes = crashesInARow();
  if (IS_COMPONENT && crashes >= CRASHES_MAX) declareProgram();
  if (crashes >= CRASHES_MAX) return isolate(<i64>crashes);
  start(0);
}

/** The command restart-app, after appRelease(): whatever was before is forgotten. */
export function appRestart(): void {
  crashesForget();
  recoveryReset(ladder);
  start(hal_now_us());
}

/** Restarts or isolates the app, after appTrapped(). */
export function appRecover(): void {
  const now = hal_now_us();
  if (recoveryNext(ladder, RECOVERY_RESTART, TRAPS_MAX, TRAPS_PERIOD_US, now) == RECOVERY_RESTART)
    return start(now);
  isolate(<i64>hal_app_trap());
}

/** For a restart of the board: its outputs are off, and what it has recorded is in the outbox. */
export function appStop(code: u32): void {
  appRelease();
  cycleEnd();
  timersClear();
  shadowStop();
  batchClose();
  stopped = code;
}

/** Takes from the app all that it has driven or held. */
export function appRelease(): void {
  if (!hasApp()) return;
  pinsRelease();
  expandersRelease();
  edgesClear();
  sleepEnd(0);
  update_hold(0);
  answersRelease();
}

function start(at: u64): void {
  stopped = 0;
  starts += 1;
  // An update may have brought an app that never sleeps.
  const wasSleeper = plansSleep() && sleepNotes().has(IS_SLEEPER);
  if (plansSleep()) sleepNotes().set(IS_SLEEPER, false);
  appEnter(at, IN_SETUP, RUNS_SETUP);
  if (hal_app_setup() < 0) {
    if (wasSleeper) sleepNotes().set(IS_SLEEPER, true);
    appTrapped();
    isolate(<i64>hal_app_trap());
  }
  appLeave();
  cycleEnd(starts);
  if (IS_COMPONENT && !declareProgram()) refuseApp(at);
  // No callback may act on a default that stands in for a saved value.
  if (appRefusesValues()) appStop(UPDATE_VALUES);
}

/** Adds the states and commands of the C program. If the app has one of its names or leaves no room, it reports that and returns false. */
function declareProgram(): bool {
  const status = hal_program_declare(shadowDescriptionRoom());
  const name = max(sharedMetricName(), max(sharedStateName(), sharedCommandName()));
  if (status == 0 && name == 0) return true;
  const source = name != 0 ? name : ((<u32>SYSTEM) << 8) | SYSTEM_BYTES;
  errorAdd(PROGRAM_MISMATCH, SEVERITY_CRITICAL, source >> 8, source & 0xff, 0, hal_now_us());
  return false;
}

/** The program comes first, so the app loses all that it has declared. */
function refuseApp(at: u64): void {
  appRelease();
  appEnter(at, IN_SETUP, RUNS_SETUP);
  appLeave();
  declareProgram();
  appStop(PROGRAM_MISMATCH);
}

/** Turns the pins off first, because what follows may take a write to flash. */
export function appTrapped(): void {
  appRelease();
  traps += 1;
  // What was recorded before comes before.
  batchClose();
  errorAdd(APP_TRAP, SEVERITY_CRITICAL, SYSTEM, SYSTEM_BYTES, <i64>hal_app_trap(), hal_now_us());
}

/** Metrics stay declared: what waits in the outbox is told by them. */
function isolate(detail: i64): void {
  stopped = APP_ISOLATED;
  cycleEnd();
  timersClear();
  shadowStop();
  errorAdd(APP_ISOLATED, SEVERITY_CRITICAL, SYSTEM, SYSTEM_BYTES, detail, hal_now_us());
}
