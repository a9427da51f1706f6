/** A view whose script is fetched when it is first shown, so that the first paint does not wait for it. */
import type { FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Failure } from "./fields.tsx";

export function lazy(load: () => Promise<FunctionComponent>): FunctionComponent {
  let View: FunctionComponent | undefined;
  return () => {
    const [state, setState] = useState<"loading" | "loaded" | "failed">("loading");
    useEffect(() => {
      load().then(
        (loaded) => {
          View = loaded;
          setState("loaded");
        },
        () => setState("failed"),
      );
    }, []);
    if (View !== undefined) return <View />;
    return state === "failed" ? (
      <Failure text="This view could not be loaded. Reload the page." />
    ) : (
      <p>Loading …</p>
    );
  };
}
