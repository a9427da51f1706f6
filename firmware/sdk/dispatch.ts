/** Callbacks of an app that the system calls; the toolchain exports these beside the app's `setup`. */
import { callAppData } from "./app-data";
import { callCommand } from "./command";
import { callShadow } from "./shadow";
import { callTimer } from "./timer";

/** Only an app with a group has a guard. The optimizer removes its calls from other apps. */
let guard: (() => void) | null = null;

/** Sets a function that runs before every callback. */
export function setGuard(callback: () => void): void {
  guard = callback;
}

export function on_timer(id: u32): void {
  callGuard();
  callTimer(id);
}
/** Runs the command that the system has put into the app's inbox, and returns its status. */
export function on_command(_ptr: usize, _length: i32): i32 {
  callGuard();
  return callCommand();
}
/** Notifies the app that desired values have changed. It reads them through `shadow_value`. Any other number than 0 says that the message `appData` has come instead, and since protocol 1.20 is its length. */
export function on_shadow(_ptr: usize, isAppData: i32): void {
  callGuard();
  if (!callAppData(isAppData)) callShadow();
}

function callGuard(): void {
  const callback = guard;
  if (callback !== null) callback();
}
