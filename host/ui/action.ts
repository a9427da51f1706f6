/** The one way in which a view changes something: one action at a time, with its progress and with words for its failure. */
import { useRef, useState } from "preact/hooks";
import { showProgress } from "./presses.ts";

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function useAction(): {
  readonly isBusy: boolean;
  readonly failure: string;
  run(work: () => Promise<unknown>): void;
} {
  const [{ isBusy, failure }, set] = useState({ isBusy: false, failure: "" });
  // The state changes only with the next paint.
  const isRunning = useRef(false);
  const end = (text: string): void => {
    isRunning.current = false;
    set({ isBusy: false, failure: text });
  };
  return {
    isBusy,
    failure,
    run: (work) => {
      if (isRunning.current) return;
      isRunning.current = true;
      set({ isBusy: true, failure: "" });
      const working = (async () => work())();
      showProgress(working);
      working.then(
        () => end(""),
        (error: unknown) => end(messageOf(error)),
      );
    },
  };
}

/** Returns an `onSubmit` that passes the form to `handle`, and keeps the browser from loading another page. */
export function submitTo(handle: (form: HTMLFormElement) => void): (event: SubmitEvent) => void {
  return (event) => {
    event.preventDefault();
    handle(event.currentTarget as HTMLFormElement);
  };
}
