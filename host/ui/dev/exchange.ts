/** The requests of the page of `tardi dev --web`. */
import { handledElsewhere } from "../../../protocols/dropped-errors.ts";
import type { Action, DevState } from "../../develop/web/types.ts";
import { readsSignal } from "../freshness.ts";

/** Rejects with a sentence for the user if the action is refused. */
export type Act = (action: Action) => Promise<DevState>;

let turn: Promise<unknown> = Promise.resolve();

/** Requests take turns, so that actions keep their order and no answer undoes a newer one. */
export function exchange(action?: Action): Promise<DevState> {
  // When the server is given up, an action that still waits for its turn is never sent.
  const signal = readsSignal();
  const post = action && {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(action),
  };
  const answer = turn.then(async () => {
    const response = await fetch("state", { ...post, signal }).catch((cause: unknown) => {
      throw new Error("tardi dev does not answer.", { cause });
    });
    const json = await response.json();
    if (json.path === undefined) throw new Error(json.error.message);
    return json;
  });
  // A command can take ten seconds, and the page must follow the board meanwhile.
  if (action?.kind !== "command") turn = answer.catch(handledElsewhere);
  return answer;
}
