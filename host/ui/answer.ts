/** The answer of a route, which a component keeps up to date. */
import { useEffect, useState } from "preact/hooks";
import { messageOf } from "./action.ts";
import { every } from "./clock.ts";
import { ask } from "./store.ts";

/** Reads a route now, after each `againMs`, and whenever `reload` is called. */
export function useAnswer<T>(path: string, againMs = 10_000) {
  const [answer, setAnswer] = useState<T>();
  const [failure, setFailure] = useState("");
  const [requests] = useState({ sent: 0, taken: 0 });
  const reload = async (): Promise<void> => {
    const number = ++requests.sent;
    try {
      const read = await ask<T>(path);
      // A slow answer must not undo a newer one.
      if (number < requests.taken) return;
      requests.taken = number;
      setAnswer(read);
      setFailure("");
    } catch (error) {
      setFailure(messageOf(error));
    }
  };
  useEffect(() => {
    void reload();
    return every(againMs, () => void reload());
  }, [path]);
  return { answer, failure, reload };
}
