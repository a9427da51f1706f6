/** The page of `tardi dev --web`: a simulated board's parts, pins, settings, commands and log. */

import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { BoardView, DevState } from "../../develop/web/types.ts";
import { after, nowMs } from "../clock.ts";
import { timeText } from "../format.ts";
import { unlessSilent } from "../freshness.ts";
import { watchPresses } from "../presses.ts";
import { AppPanels } from "./app-panels.tsx";
import { Switch } from "./controls.tsx";
import { type Act, exchange } from "./exchange.ts";
import { GroupBoards } from "./group-boards.tsx";
import { PartCards } from "./part-card.tsx";
import { Pins } from "./pins.tsx";
import { Problems } from "./problems.tsx";

const POLL_MS = 150;

function App() {
  const [heard, setHeard] = useState<{ readonly state: DevState; readonly atMs: number }>();
  const [isLost, setLost] = useState(false);
  const take = (state: DevState): void => {
    setHeard({ state, atMs: nowMs() });
    setLost(false);
  };
  useEffect(() => {
    const poll = async (): Promise<void> => {
      await unlessSilent(exchange()).then(take, () => setLost(true));
      after(POLL_MS, poll);
    };
    void poll();
  }, []);
  const act: Act = async (action) => {
    const answer = await unlessSilent(exchange(action));
    // The answer to a command can be older than the last poll.
    if (action.kind !== "command") take(answer);
    return answer;
  };
  const state = heard?.state;
  return (
    <>
      <div class="problems" role="alert">
        {isLost ? (
          <p class="banner">
            tardi dev does not answer, so the state of the board is unknown.
            {heard && ` It last answered at ${timeText(heard.atMs, nowMs())}.`} The page reconnects
            automatically.
          </p>
        ) : (
          state && <Problems state={state} act={act} />
        )}
      </div>
      <main class="dev">
        <h1>
          {state?.path ?? "tardi dev"} {state && !isLost && <span class="quiet">{placeOf(state)}</span>}
        </h1>
        {/* The panels stay in the page, so that they keep what was typed. */}
        <div hidden={isLost}>
          {state?.group && <GroupBoards {...state.group} act={act} />}
          {state?.board && <Board board={state.board} act={act} />}
          {state?.board && state.app && <AppPanels app={state.app} board={state.board} act={act} />}
        </div>
        <section class="panel" aria-labelledby="log">
          <h2 id="log">Log, newest first</h2>
          <pre>{state?.log.toReversed().join("\n")}</pre>
        </section>
      </main>
    </>
  );
}

function Board({ board, act }: { readonly board: BoardView; readonly act: Act }) {
  return (
    <>
      <div class="panel actions">
        <Switch label="Power" isOn={board.isPowered} set={(isOn) => act({ kind: "power", isOn })} />
        <Switch label="Link" isOn={board.isLinked} set={(isOn) => act({ kind: "link", isOn })} />
      </div>
      {board.parts.length === 0 && <p>To see parts here, list them in a wiring.yaml beside the app.</p>}
      <div class="columns">
        <PartCards board={board} act={act} />
      </div>
      <Pins board={board} file="pins.vcd" />
    </>
  );
}

function placeOf({ board, group }: DevState): string {
  if (group) return `on the ${group.members.length} boards of the group "${group.name}"`;
  return board ? `on ${board.title}` : "is not running yet";
}

watchPresses();
render(<App />, document.getElementById("app") as HTMLElement);
