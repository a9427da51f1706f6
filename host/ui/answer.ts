/** The one way in which a view loads something, and keeps it up to date. components/loading.tsx shows a load that has failed. */
import { useEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "./action.ts";
import { every } from "./clock.ts";
import { ask, store } from "./store.ts";

const AGAIN_MS = 10_000;
/** With this as `againMs`, only a change or a failure leads to another load. */
export const ONCE = Number.POSITIVE_INFINITY;

export interface LoadOptions {
  /** A change of this loads again at once. */
  readonly cause?: unknown;
  /** The time between two loads. */
  readonly againMs?: number;
}

export interface Loaded<T> {
  /** The last answer stays until the next one has come. */
  readonly answer: T | undefined;
  readonly failure: string;
  /** False while `answer` is that of an earlier key. */
  readonly isCurrent: boolean;
  reload(): Promise<void>;
}

export function useAnswer<T>(path: string, options?: LoadOptions): Loaded<T> {
  return useLoad(path, (signal) => ask<T>(path, { signal }), options);
}

/** Calls `read` now, and whenever `key` changes. The key names what is read. */
export function useLoad<T>(
  key: string,
  read: (signal: AbortSignal) => Promise<T>,
  { cause, againMs = AGAIN_MS }: LoadOptions = {},
): Loaded<T> {
  const [state, setState] = useState<{ key?: string; answer?: T | undefined; failure: string }>({
    failure: "",
  });
  const latest = useRef(async (): Promise<void> => undefined);
  useEffect(() => {
    const asking = new AbortController();
    const requests = { sent: 0, taken: 0 };
    const load = async (): Promise<void> => {
      const number = ++requests.sent;
      const { error, ...ended } = await read(asking.signal).then(
        (answer) => ({ answer, failure: "", error: undefined }),
        (thrown: unknown) => ({ failure: messageOf(thrown), error: thrown }),
      );
      // A slow answer must not undo a newer one.
      if (asking.signal.aborted || number < requests.taken) return;
      requests.taken = number;
      setState((before) => ({ answer: before.key === key ? before.answer : undefined, key, ...ended }));
      store.noteLoad(load, error);
    };
    latest.current = load;
    void load();
    const stop = againMs === ONCE ? undefined : every(againMs, () => void load());
    return () => {
      asking.abort();
      stop?.();
      store.noteLoad(load);
    };
  }, [key, cause, againMs]);
  const isCurrent = state.key === key;
  return {
    answer: state.answer,
    failure: isCurrent ? state.failure : "",
    isCurrent,
    reload: () => latest.current(),
  };
}
