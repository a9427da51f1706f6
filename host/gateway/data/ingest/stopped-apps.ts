/**
 * When an app stops, the board puts its outputs into their safe states, but goes on reporting the app's last values.
 * Firmware in the field does that, so the gateway replaces those reports before anything stores or reads them.
 * The history, the uplink and the rules then all get the same: each switch in its safe state, and no other state
 * of the app. The states of a C program around the app go on.
 */
import type { Hello, Shadow } from "../../../../protocols/messages.generated.ts";
import {
  type StateDescription,
  statesDescribedIn,
  stoppedReport,
} from "../../../../protocols/state-descriptions.ts";
import { ERRORS } from "../../../../protocols/table.ts";

/** Returns the code for which the app is left stopped, or 0. An app that is stopped for an update has no fault. */
export function stopCodeOf({ stopped = 0 }: Hello): number {
  return stopped === ERRORS.UPDATE_BUSY.number ? 0 : stopped;
}

export class StoppedApps {
  readonly #states = new Map<string, readonly StateDescription[]>();

  /**
   * Takes an accepted hello, and returns the report that follows from it. A board that has crashed too often does
   * not start its app at all, so `stored` gives the states that the app has described before.
   */
  greeted(
    device: string,
    hello: Hello,
    stored: () => readonly StateDescription[] | undefined,
  ): Shadow | undefined {
    if (stopCodeOf(hello) === 0) return void this.#states.delete(device);
    this.#states.set(device, stored() ?? []);
    return stoppedReport(this.#states.get(device));
  }

  forget(device: string): void {
    this.#states.delete(device);
  }

  /**
   * Returns what takes the place of a board's report, or undefined while its app runs. Until this process has had a
   * hello, `stored` gives the states of an app that was stopped before.
   */
  replace(device: string, report: Shadow, stored?: readonly StateDescription[]): Shadow | undefined {
    const known = this.#states.get(device) ?? stored;
    return known && stoppedReport(statesDescribedIn(report, known), report);
  }
}
