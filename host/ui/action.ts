/** Something that a click begins: one at a time, and with words for its failure. */
import { useState } from "preact/hooks";

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

export function useAction(): {
  readonly isBusy: boolean;
  readonly failure: string;
  run(work: () => Promise<unknown>): void;
} {
  const [{ isBusy, failure }, set] = useState({ isBusy: false, failure: "" });
  return {
    isBusy,
    failure,
    run: (work) => {
      if (isBusy) return;
      set({ isBusy: true, failure: "" });
      work().then(
        () => set({ isBusy: false, failure: "" }),
        (error: unknown) => set({ isBusy: false, failure: messageOf(error) }),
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
