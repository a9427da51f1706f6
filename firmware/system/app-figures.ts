/**
 * Figures about the running app, for the report of resources.ts: 0 missed timer calls, 1 bytes of live data,
 * 2 the heap's size. Each is a u32 that starts at 0. firmware/typescript-runtime/usage.ts is the app's side.
 */
export const MISSED_TIMER_CALLS: u32 = 0;
export const APP_FIGURES: u32 = 3;

const figures: usize = memory.data(4 * APP_FIGURES, 4);

export function appFiguresClear(): void {
  store<u64>(figures, 0);
  store<u32>(figures, 0, 8);
}

export function appFigureAdd(which: u32, change: u32): void {
  if (which < APP_FIGURES) store<u32>(figures + 4 * which, appFigure(which) + change);
}

export function appFigure(which: u32): u32 {
  return load<u32>(figures + 4 * which);
}
