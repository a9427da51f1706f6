/** What a device reports about an output, and whether that has answered the winning decision. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { deliveryName, presentValue, winnerOf } from "../../../model/arbiter/arbiter.ts";
import { type Decision, type Output, SLOTS } from "../../../model/arbiter/decisions.ts";
import type { Accepted } from "../../../model/device-model.ts";
import { RANKS } from "../../../model/service/outputs.ts";

export const BY_DEVICE = { id: SLOTS.device, by: "the device", source: "device", rank: "ordinary" } as const;

export interface Moment {
  readonly wallMs: number;
  readonly monotonicMs: number;
  /** The present boot of a board. It is undefined for other devices. */
  readonly boot: number | undefined;
}

/** When a board's app last changed a value. */
export interface Change {
  readonly uptimeMs: number;
  readonly atMs: number;
  /** The first decision that this node has seen made since then. */
  readonly later: Decision | undefined;
}

export interface Report {
  /** It is undefined if a board has no such state. */
  readonly value: Value | undefined;
  /** It is newer than the last write. */
  readonly isAnswer: boolean;
  /** A board has taken the write, and will follow it soon, as when its switch must still rest. */
  readonly isWaiting?: boolean;
  /** The board waits for its group, perhaps with an earlier write that may still take effect. */
  readonly isShared?: boolean;
  readonly accepts?: Accepted | undefined;
  readonly change?: Change | undefined;
  /** The app may report a measurement in place of the setting, so another value means nothing. */
  readonly mayBeMeasured?: boolean;
  /** A change counts from the report before, so that it loses to a decision between the two. */
  readonly isPolled?: boolean;
  /** It is the first report since the gateway has lost its own power. */
  readonly followsPowerLoss?: boolean;
}

/** An answer from before an interlock or an override does not count, as the device may have obeyed it. */
export function isAnswered(output: Output, boot: number | undefined): boolean {
  const { seen, decisions } = output;
  const winner = winnerOf(output);
  if (winner === undefined || seen?.answers !== deliveryName(winner) || seen.boot !== boot) return false;
  return !decisions.some(
    ({ rank, revision, value }) =>
      revision > seen.revision &&
      RANKS.indexOf(rank) < RANKS.indexOf(winner.rank) &&
      value !== presentValue(winner),
  );
}
