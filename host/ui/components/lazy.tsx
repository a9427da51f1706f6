/** A view whose script is fetched when it is first shown, so that the first paint does not wait for it. */
import type { FunctionComponent } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Failure } from "./fields.tsx";
import { Pending } from "./loading.tsx";

export function lazy<Props extends object>(
  load: () => Promise<FunctionComponent<Props>>,
): FunctionComponent<Props> {
  let View: FunctionComponent<Props> | undefined;
  return (props) => {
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
    if (View !== undefined) return <View {...props} />;
    return state === "failed" ? (
      <Failure text="This view could not be loaded. Reload the page." />
    ) : (
      <Pending />
    );
  };
}
