/** Reads the reason and the facts of a crash from what a board has sent. */
import type { CrashNote } from "../../../../protocols/crash-note.ts";
import { ERRORS, RESET_REASONS, TRAP_KINDS } from "../../../../protocols/table.ts";
import { TRAP_WORDS } from "../../../../protocols/trap-detail.ts";
import type { CrashReason, RestartReason } from "../../../model/service/crashes.ts";
import type { RawCrash } from "./board-past.ts";

const ANNOUNCED: ReadonlyMap<number, CrashReason> = new Map([
  [ERRORS.APP_EXCEPTION.number, "exception"],
  [ERRORS.APP_OUT_OF_MEMORY.number, "out-of-memory"],
  [ERRORS.APP_OUT_OF_TIME.number, "trap"],
]);
const OF_RESETS = {
  "power-on": "power",
  software: "software",
  watchdog: "hang",
  trap: "panic",
  program: "program",
  "callback-fault": "callback-fault",
} as const;
/** The small base, and boards that still have firmware of 0.6.0, name only these. */
const OPERATIONS: Readonly<Record<string, string>> = {
  setup: "setup()",
  timer: "a timer",
  command: "a command",
  shadow: "a change of a setting",
  topic: "a message on a topic",
};

export function announcedReason(code: number): CrashReason | undefined {
  return ANNOUNCED.get(code);
}

export function reasonOfReset(index: number): RestartReason {
  const reason = RESET_REASONS[index];
  return reason === undefined ? "unknown" : OF_RESETS[reason];
}

/** Returns the reason and the message of a trap that the app has not announced. */
export function trapOf(detail: number): { readonly reason: CrashReason; readonly message?: string } {
  const kind = TRAP_KINDS[Math.floor(detail / 2 ** 32)] ?? "none";
  return kind === "stack" ? { reason: "stack-overflow" } : { reason: "trap", message: TRAP_WORDS[kind] };
}

/** Splits "app.ts:31: the message". */
export function failureIn(text: string): Pick<RawCrash, "place" | "message"> {
  const [, place, message] = /^(.+?:\d+)(?:: (.*))?$/s.exec(text) ?? [];
  // The reason says these words already.
  return { place, message: message?.replace(/^out of memory: /, "it ") };
}

/** `commands` are those of the app that has crashed, if they are known. */
export function callbackOf(
  note: CrashNote | undefined,
  operation: string | undefined,
  commands: readonly string[],
): string | undefined {
  const { kind, argument = 0 } = note?.callback ?? {};
  switch (kind) {
    case "timer":
      return `the timer of every ${argument % 1000 === 0 ? `${argument / 1000} s` : `${argument} ms`}`;
    case "command":
      return commands[argument] === undefined ? "a command" : `the command ${commands[argument]}`;
    case "alarm":
      return "after() or an async function";
    case "edge":
      return "a change of an input";
    case "settings":
      return OPERATIONS.shadow;
    case "topic":
      return argument === 0 ? OPERATIONS.topic : "a call from the C program";
    default:
      return OPERATIONS[kind ?? operation ?? ""];
  }
}
