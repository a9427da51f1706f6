/**
 * Lets the app control firmware updates. On a board that does not support updates, these calls do nothing.
 */
import * as tardi from "./tardi";

/** Allows updates at any time. */
export const HOLD_NONE: u32 = 0;
/** Allows an update to download, but delays the restart. Use it while a pump runs, for example. */
export const HOLD_RESTART: u32 = 1;
/** Delays both the download and the restart. Use it when the battery is low, for example. */
export const HOLD_ALL: u32 = 2;

let ownLevel: u32 = HOLD_NONE;
let runs: i32 = 0;
let isAppHealthy: bool = true;
let awaitsGroup: bool = false;

/**
 * Sets how far updates are held back, until the next call or until the app traps. An operator can still force
 * an update.
 */
export function holdUpdates(level: u32): void {
  ownLevel = level;
  tardi.update_hold(runs > 0 ? max(level, HOLD_RESTART) : level);
}

/** Counts the timed runs and groups of `tardigrade/app` for whose sake no update may restart the board. */
export function countRun(change: i32): void {
  runs += change;
  holdUpdates(ownLevel);
}

/**
 * Reports whether the app is healthy. A new version is rolled back unless it stays healthy for its release's
 * whole settling time. An app is healthy by default, so report false in setup(), and true once its sensors
 * respond.
 */
export function reportHealth(isHealthy: bool): void {
  isAppHealthy = isHealthy;
  tardi.update_health(isHealthy && !awaitsGroup ? 1 : 0);
}

/** Keeps a new version from passing its trial while the board has not rejoined its group. */
export function awaitGroup(isAwaited: bool): void {
  if (isAwaited == awaitsGroup) return;
  awaitsGroup = isAwaited;
  reportHealth(isAppHealthy);
}
