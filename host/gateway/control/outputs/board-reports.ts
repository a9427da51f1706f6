/** Works out what a board's report means for each of its outputs. */
import { factsIn } from "../../../../protocols/app-data.ts";
import type { Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { changesIn } from "../../../../protocols/shadow-times.ts";
import { isHeld, isRunning, winnerOf, withSeen } from "../../../model/arbiter/arbiter.ts";
import type { Output } from "../../../model/arbiter/decisions.ts";
import { isAnswered, type Moment } from "./reports.ts";

/** Stands for the boot of an answer whose app has stopped since. No board has this number. */
const ENDED_RUN = -1;

export interface BoardValue {
  readonly value: Value | undefined;
  /** The app has taken another value, and will have it soon. */
  readonly isWaiting: boolean;
  /** The app has started again since the output was last seen. */
  readonly hasRestarted: boolean;
  /** When the app itself changed the value. It is 0 for a change from before the restart. */
  readonly uptimeMs: number | undefined;
}

export function boardValueOf(
  shadow: Shadow,
  state: string,
  output: Output,
  { boot, isAnswer }: { readonly boot: number | undefined; readonly isAnswer: boolean },
): BoardValue {
  const facts = factsIn(shadow);
  const value = shadow.entries.find(({ key }) => key === state)?.value;
  const isWaiting = facts?.waiting.has(state) === true;
  const uptimeMs = changesIn(shadow)?.get(state);
  const hasRestarted =
    (output.seen?.boot !== boot && !isAnswer) || (shadow.version === 0 && uptimeMs === undefined);
  const wanted = isWaiting && typeof value === "boolean" ? !value : value;
  if (!hasRestarted || uptimeMs !== undefined || !facts?.kept.has(state) || !wasChangedUnseen(output, wanted))
    return { value, isWaiting, hasRestarted, uptimeMs };
  return { value: wanted, isWaiting, hasRestarted, uptimeMs: 0 };
}

/**
 * A board stops its app before an update or a rollback, and reports that like a restart, with the values that it had.
 * The winner is then due again. But the next app may have dropped, migrated or taken over the value, which shows only
 * against the last answer. So that answer is put back, as one of an earlier boot.
 */
export function withLastAnswer(
  output: Output,
  before: Output,
  value: Value | undefined,
  now: Moment,
): Output {
  const { seen } = before;
  if (seen === undefined || seen.isDifferent || seen.value !== value || !isAnswered(before, now.boot))
    return output;
  return withSeen(output, { value, answers: seen.answers, boot: ENDED_RUN }, now.wallMs);
}

/**
 * A board that keeps a value had confirmed the winner, and starts with another value. Somebody must have changed it
 * there since. A decision that it had not confirmed may be the later of the two, so that one stands.
 */
function wasChangedUnseen(output: Output, value: Value | undefined): boolean {
  const { seen, decisions } = output;
  const winner = winnerOf(output);
  if (winner === undefined || seen?.value === undefined || seen.value === value) return false;
  return isAnswered(output, seen.boot) && !isHeld(winner) && !decisions.some(isRunning);
}
