/** The page of `tardi dev --web`: a simulated board's parts, pins, settings, commands and log. */

import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import { handledElsewhere, ignoring } from "../../../protocols/dropped-errors.ts";
import type { Action, BoardView, DevState } from "../../develop/web/types.ts";
import { after } from "../clock.ts";
import { AppPanels } from "./app-panels.tsx";
import { GroupBoards } from "./group-boards.tsx";
import { PartCard, Switch } from "./part-card.tsx";
import { Pins } from "./pins.tsx";

const POLL_MS = 150;
let turn: Promise<unknown> = Promise.resolve();

/** Requests take turns, so that actions keep their order and no answer undoes a newer one. */
function exchange(action?: Action): Promise<DevState> {
  const post = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(action),
  };
  const answer = turn.then(async () => {
    const json = await (await fetch("state", action && post)).json();
    if (json.path === undefined) throw new Error(json.error.message);
    return json;
  });
  turn = answer.catch(handledElsewhere);
  return answer;
}

function App() {
  const [state, setState] = useState<DevState>();
  const [isLost, setLost] = useState(false);
  const [failure, setFailure] = useState("");
  useEffect(() => {
    const poll = async (): Promise<void> => {
      const read = await exchange().catch(ignoring("TypeError"));
      setLost(read === undefined);
      if (read !== undefined) setState(read);
      after(POLL_MS, poll);
    };
    void poll();
  }, []);
  const act = (action: Action): Promise<void> => {
    setFailure("");
    return exchange(action).then(setState, (error: Error) => setFailure(error.message));
  };
  const problem = isLost
    ? "tardi dev does not answer. The page shows its last state."
    : state?.error || failure;
  return (
    <main class="dev">
      <h1>
        {state?.path ?? "tardi dev"} <span class="quiet">{placeOf(state)}</span>
      </h1>
      {problem && (
        <pre role="alert" class="failure">
          {problem}
        </pre>
      )}
      {state?.group && <GroupBoards {...state.group} act={act} />}
      {state?.board && <Board {...state.board} act={act} />}
      {state?.app && <AppPanels {...state.app} act={act} />}
      <section class="panel" aria-labelledby="log">
        <h2 id="log">Log, newest first</h2>
        <pre>{state?.log.toReversed().join("\n")}</pre>
      </section>
    </main>
  );
}

function Board({
  isPowered,
  isLinked,
  parts,
  pins,
  act,
}: BoardView & { readonly act: (action: Action) => Promise<void> }) {
  return (
    <>
      <div class="panel actions">
        <Switch label="Power" isOn={isPowered} set={(isOn) => act({ kind: "power", isOn })} />
        <Switch label="Link" isOn={isLinked} set={(isOn) => act({ kind: "link", isOn })} />
      </div>
      {parts.length === 0 && <p>To see parts here, list them in a wiring.yaml beside the app.</p>}
      <div class="columns">
        {parts.map((part) => (
          <PartCard key={part.name} part={part} act={act} />
        ))}
      </div>
      <Pins pins={pins} file="pins.vcd" />
    </>
  );
}

function placeOf({ board, group }: Partial<DevState> = {}): string {
  if (group) return `on the ${group.members.length} boards of the group "${group.name}"`;
  return board ? `on ${board.title}` : "is not running yet";
}

render(<App />, document.getElementById("app") as HTMLElement);
