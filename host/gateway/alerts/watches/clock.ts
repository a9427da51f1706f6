/** Reports that a large step of this gateway's clock has moved stored readings. */
import { ON_EVENTS } from "../../../io/every.ts";
import type { ClockMove } from "../../../model/wall-clock.ts";
import { duration } from "../../../model/wording/amounts.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";

const ID = "clock set";
/** The alert reports an event, so it stays long enough to be seen. */
const SHOWN_MS = 60 * MINUTE_MS;
/** A move that is older than this at a start has been reported before. */
const REPORTED_MS = 2 * MINUTE_MS;

export function clockWatch({ host: { clock, time }, findings }: WatchParts): Watch {
  const beforeStart = time.lastLargeMove;
  let shown: { readonly move: ClockMove; readonly untilMs: number } | undefined;
  const look = (): void => {
    const move = time.lastLargeMove;
    if (move === undefined || move === shown?.move) return;
    // After a restart, only the wall clock says how old the move is. A move in its future is no news.
    const ageMs = Math.abs(clock.wallMs() - move.wallMs);
    shown = { move, untilMs: clock.monotonicMs() + SHOWN_MS - ageMs };
    if (ageMs >= (move === beforeStart ? REPORTED_MS : SHOWN_MS)) return;
    const step = `${duration(Math.abs(move.stepMs))} ${move.stepMs > 0 ? "ahead" : "back"}`;
    const summary = `The clock was set ${step}, and the readings that it had timed were moved with it`;
    if (move !== beforeStart) findings.clear(findings.own(ID));
    findings.ofNode(ID, { code: "CLOCK_SET", summary });
  };
  return {
    dueMs: ON_EVENTS,
    applied: look,
    look: () => {
      look();
      if (clock.monotonicMs() >= (shown?.untilMs ?? 0)) findings.clear(findings.own(ID));
    },
  };
}
