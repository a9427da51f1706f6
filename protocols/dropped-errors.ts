/**
 * The two ways to drop a promise's error. An error that nobody expects is a fault, so it is never dropped in silence.
 *
 *     await store.revokeLease(id).catch(ignoring(OUTAGES)); // The lease ends by itself.
 *     queue = done.catch(handledElsewhere); // The caller gets `done`.
 */
import type { ErrorCode } from "./table.ts";

/** A node, a store, a database or a broker does not answer now, or this process is closing its link to it. */
export const OUTAGES: readonly ErrorCode[] = [
  "BROKER_UNREACHABLE",
  "DEVICE_ELSEWHERE",
  "GATEWAY_UNREACHABLE",
  "KV_SESSION_EXPIRED",
  "LINK_DOWN",
  "QUEUE_FULL",
  "RAFT_LOG_FULL",
  "RAFT_NO_LEADER",
  "RAFT_NOT_LEADER",
  "RAFT_NOT_READY",
  "RAFT_OUTCOME_UNKNOWN",
  "RAFT_STOPPED",
  "RAFT_TRANSFERRING",
  "TIMED_OUT",
];

/** A gateway has an alert of its own for each of these. */
export const DISK_FAILURES: readonly ErrorCode[] = ["DISK_FULL", "DISK_IO", "DISK_SYNC"];

/** A socket cannot reach its peer, or has lost it. */
export const NETWORK_FAILURES: readonly string[] = [
  "CONNECTION_FAILED",
  "ECONNREFUSED",
  "ECONNRESET",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "ENOTFOUND",
  "EPIPE",
  "ETIMEDOUT",
];

/** Work that fails at each tick is reported once. After so many different reports, they may repeat. */
const REPORTS_MAX = 100;
const reported = new Set<string>();
const warn = (text: string): void => console.warn(`tardigrade: ${text}`);
let report = warn;

/**
 * Returns a handler that drops the errors with these codes, and reports all others. An error without a code, such as
 * that of a failed `fetch`, goes by its name.
 */
export function ignoring(
  ...expected: readonly (string | readonly string[])[]
): (error: unknown) => undefined {
  return (error) => {
    const { name, code: given, message = error, stack = "" } = Object(error);
    const code = typeof given === "string" ? given : name;
    // A process that a simulation has killed says nothing more, like a real one.
    if (code === "SimulatedCrash" || expected.flat().includes(code)) return;
    const text = `work in the background has failed with ${code}: ${message}`;
    if (reported.has(text)) return;
    if (reported.size >= REPORTS_MAX) reported.clear();
    reported.add(text);
    const place =
      String(stack)
        .split("\n")
        .find((line) => line.trimStart().startsWith("at ")) ?? "";
    report(`${text} ${place.trim()}`.trim());
  };
}

/** Marks a rejection as handled, where the same promise is also returned or awaited by code that gets its error. */
export function handledElsewhere(): undefined {}

/** Sends this process's reports to a server's log instead of the console. Returns the function that ends this. */
export function reportUnexpectedTo(listener: (text: string) => void): () => void {
  report = listener;
  return () => {
    if (report === listener) report = warn;
  };
}
