/** Says what an app that powers down would forget. firmware/sdk/retained.ts announces each piece of its memory. */
import { targetNamed } from "../../definitions/targets.ts";
import type { Problem } from "./refusals.ts";

/** As in firmware/sdk/announce.ts. */
export const RETAINED = 24;
const HAS_NO_ROOM = 0x100;
const [OWN, TOTAL, FIRST_TIMED, FIRST_FORGOTTEN] = [0, 1, 4, 7];
/** The names of the kinds of pieces, by their numbers. */
const KINDS = [
  "This memory",
  "This total",
  "This filter",
  "This policy",
  "This filter",
  "The last reading that this metric has sent",
  "This policy",
  "What this retry has learnt from its last attempts",
  "The last good result of this fallback",
  "The integral of this controller",
  "The state of this policy, unlike that of one from tardigrade/policy,",
];
const OWN_MEMORY =
  "Keep what you need in retained(), or sleep with Sleep.begin(). If it may start again at each wake-up, write // tardi-expect-refusal on its line.";
const FULL = "all that survives a power-down can have 1,280 bytes";
const SHRINK = "Make the filters' windows or the arrays of retained() smaller.";

/** A total without room still survives, in flash. All else that cannot survive is refused. */
export function retainedProblem(
  announced: number,
  board: string,
  usesDormantMode: boolean,
): Problem | undefined {
  const kind = announced & ~HAS_NO_ROOM;
  const what = KINDS[kind];
  const isFull = announced !== kind;
  if (isFull && kind === OWN) return { text: `${what} has no room, because ${FULL}. ${SHRINK}` };
  const lacksTimer = targetNamed(board)?.lacks.includes("timedPowerDown");
  // A duty cycle sleeps lightly on such a board, and so forgets nothing.
  if (lacksTimer && !usesDormantMode) return undefined;
  if (isFull && kind === TOTAL)
    return {
      text: `${what} is written to flash at each power-down, because ${FULL}. ${SHRINK}`,
      isWarning: true,
    };
  if (isFull) return { text: `${what} would be forgotten at each power-down, because ${FULL}. ${SHRINK}` };
  if (kind >= FIRST_FORGOTTEN)
    return { text: `${what} would be forgotten at each power-down. ${OWN_MEMORY}` };
  if (kind < FIRST_TIMED || !lacksTimer) return undefined;
  return {
    text: `${what} would be forgotten at each power-down, because the board ${board} cannot tell how long that has lasted. ${OWN_MEMORY}`,
  };
}
