/**
 * An app in TypeScript stops itself inside the runtime (firmware/typescript-runtime/failure.ts), so the location of its
 * trap is not the app's line. A native board sends that line and the message in the records before the trap.
 */
import type { Failure } from "../../simulators/virtual/traps.ts";

/** The words for an app that has no log, and so cannot send its message. */
const WORDS: ReadonlyMap<string, string> = new Map([
  ["APP_EXCEPTION", "an exception that nothing catches"],
  ["APP_OUT_OF_MEMORY", "out of memory"],
]);

export class ReportedFailure {
  #failure: Failure | undefined;

  /** Reads a record of the board. `name` is the code of an error, or "log". */
  note(name: string, text = ""): void {
    const words = WORDS.get(name);
    const place = words === undefined ? this.#failure?.place : /^.+?:\d+/.exec(text)?.[0];
    if (place === undefined) return;
    if (words !== undefined) this.#failure = { place, message: words };
    else if (name === "log" && text.startsWith(`${place}: `))
      this.#failure = { place, message: text.slice(`${place}: `.length) };
  }

  /** Returns what the app has reported since its last trap. */
  take(): Failure | undefined {
    const failure = this.#failure;
    this.#failure = undefined;
    return failure;
  }
}
