/** One answer for all who ask at about the same time, where finding it costs others something. */
import type { Clock } from "../io/seams.ts";

/** Begins one asking at a time, and none sooner than `everyMs` after the one before began. */
export function seldom<T>(
  ask: () => Promise<T>,
  { clock, everyMs }: { readonly clock: Pick<Clock, "monotonicMs">; readonly everyMs: number },
): () => Promise<T> {
  let last: { readonly answer: Promise<T>; readonly beganMs: number } | undefined;
  let isUnderWay = false;
  return () => {
    const nowMs = clock.monotonicMs();
    if (last !== undefined && (isUnderWay || nowMs - last.beganMs < everyMs)) return last.answer;
    isUnderWay = true;
    const answer = ask().finally(() => {
      isUnderWay = false;
    });
    last = { answer, beganMs: nowMs };
    return answer;
  };
}
