/**
 * How far this node has come with sending one output's winner. Another winner, and the device's confirmation, both
 * begin again at `unsent`. Whether the device has confirmed is in the output itself, because all nodes must know it.
 *
 *   unsent         No write has left. One is due at once, unless the device has confirmed the winner.
 *   restarted      The device may have kept a level through its restart, so its next report comes first.
 *   sent           The write waits for its answer, and is repeated after a pause.
 *   contradicted   The device has answered the write with another value.
 *   lost           The device has probably missed the write, so it is repeated at once.
 *   moving         A number approaches the winner, as the position of a blind does. Nothing is repeated.
 */
export type Phase = "unsent" | "restarted" | "sent" | "contradicted" | "lost" | "moving";
export type PhaseEvent = "write" | "restart" | "report" | "otherValue" | "reconnect" | "progress";

/** An event that a phase does not list leaves it as it is. */
export const NEXT_PHASE: Readonly<Record<Phase, Partial<Record<PhaseEvent, Phase>>>> = {
  unsent: { write: "sent", restart: "restarted" },
  restarted: { write: "sent", report: "unsent" },
  sent: { write: "sent", otherValue: "contradicted", reconnect: "lost", progress: "moving" },
  contradicted: { write: "sent", reconnect: "lost", progress: "moving" },
  lost: { write: "sent", progress: "moving" },
  moving: { write: "sent", progress: "moving" },
};

/** Throws unless a phase fits the number of writes. */
export function assertPhase(phase: Phase, sends: number): void {
  if ((phase === "unsent" || phase === "restarted") !== (sends === 0))
    throw new Error(`A delivery cannot be ${phase} after ${sends} writes.`);
}
