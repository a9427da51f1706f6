/** What a page shows in place of data that it does not have, and above data that may be out of date. */
import type { ComponentChildren } from "preact";
import { monotonicMs, nowMs } from "../clock.ts";
import { timeText } from "../format.ts";
import { useStore } from "../store.ts";
import { Failure } from "./fields.tsx";

/** Stands for an answer that has not come. The banner has the button that tries again. */
export function Pending({
  failure = "",
  text = "Loading …",
}: {
  readonly failure?: string;
  readonly text?: string;
}) {
  return failure === "" ? <p class="quiet">{text}</p> : <Failure text={failure} />;
}

/** `lost` says which server does not answer. Screen readers hear the children while all is in order. */
export function Banner({ lost, children }: { readonly lost: string; readonly children?: ComponentChildren }) {
  const store = useStore();
  const { connection, answeredMs } = store;
  const [failure] = connection === "login" ? [] : store.failedLoads.values();
  const heardMs = answeredMs === undefined ? undefined : nowMs() - (monotonicMs() - answeredMs);
  return (
    <p role="status" class={connection === "lost" || failure ? "banner" : "hidden"}>
      {connection === "lost" ? (
        `${lost}${heardMs === undefined ? "" : ` The page shows what was so at ${timeText(heardMs, nowMs())}.`}`
      ) : failure ? (
        <>
          A part of this page could not be loaded, so it may be missing or out of date. {failure}{" "}
          <button type="button" onClick={() => store.loadAgain()}>
            Try again
          </button>
        </>
      ) : (
        children
      )}
    </p>
  );
}
