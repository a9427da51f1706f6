/** An answer of the API that no event tells of, asked for again while its view is open. */

import { useEffect, useState } from "preact/hooks";
import { ignoring, OUTAGES } from "../../protocols/dropped-errors.ts";
import { every } from "./clock.ts";
import { ask } from "./store.ts";

const ASK_AGAIN_MS = 10_000;

/** The last answer stays while none comes. A change of `cause` asks at once. */
export function usePolled<T>(
  path: string,
  cause?: unknown,
  againMs = ASK_AGAIN_MS,
): readonly [T | undefined, (answer: T) => void] {
  const [answer, setAnswer] = useState<T>();
  useEffect(() => {
    const asking = new AbortController();
    const load = (): void =>
      void ask<T>(path, { signal: asking.signal }).then(
        setAnswer,
        ignoring(OUTAGES, "UNAUTHORIZED", "AbortError"),
      );
    load();
    const stop = every(againMs, load);
    return () => {
      asking.abort();
      stop();
    };
  }, [path, cause, againMs]);
  return [answer, setAnswer];
}
