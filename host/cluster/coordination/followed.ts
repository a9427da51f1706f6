/** What stands below a prefix, read anew whenever something of it changes. */
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { Clock, Dispose } from "../../io/seams.ts";
import type { Coordination, Entry } from "./coordination.ts";

/** The store is asked again after so long where it did not answer. */
const AGAIN_MS = 1_000;

/** `onEntries` is first called when the store has answered. */
export function follow(
  { coordination, clock }: { readonly coordination: Coordination; readonly clock: Clock },
  prefix: string,
  onEntries: (entries: readonly Entry[]) => void,
): Dispose {
  let [isClosed, isReading, isStale] = [false, false, false];
  let stopAgain: Dispose = () => undefined;
  const read = async (): Promise<void> => {
    isStale = true;
    if (isReading) return;
    isReading = true;
    while (isStale && !isClosed) {
      isStale = false;
      const entries = await coordination.list(prefix).catch(ignoring(OUTAGES));
      if (isClosed) return;
      if (entries !== undefined) onEntries(entries);
      else {
        isStale = true;
        await new Promise<void>((resolve) => {
          stopAgain = clock.alarm(AGAIN_MS, resolve, { background: true });
        });
      }
    }
    isReading = false;
  };
  const stopWatch = coordination.watch(prefix, () => void read());
  return () => {
    isClosed = true;
    stopWatch();
    stopAgain();
  };
}

/** Until the store has answered. */
export function untilDone(clock: Clock, ask: () => Promise<unknown>): Dispose {
  let stop: Dispose = () => undefined;
  let isClosed = false;
  const attempt = (): void => {
    ask().catch(() => {
      if (!isClosed) stop = clock.alarm(AGAIN_MS, attempt, { background: true });
    });
  };
  attempt();
  return () => {
    isClosed = true;
    stop();
  };
}
