/** Turns the states in a sensor's stored samples into the changes that its history lacks. */
import type { Value } from "../../../../protocols/messages.generated.ts";

export interface Change {
  readonly value: Value;
  readonly timeMs: number;
}

/**
 * `samples` has the oldest first. `known` is the state's last report. The history has only changes, so it needs that
 * report again if it follows the samples. Otherwise the last sample's value would hold until today.
 */
export function changesAmong(samples: readonly Change[], known: Change | undefined): readonly Change[] {
  const isFollowed = known !== undefined && known.timeMs > (samples.at(-1)?.timeMs ?? known.timeMs);
  const all = isFollowed ? [...samples, known] : samples;
  return all.filter(({ value }, at) => value !== all[at - 1]?.value);
}
