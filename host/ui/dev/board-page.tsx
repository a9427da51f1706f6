/** The page of `tardi dev --web`: a simulated board's parts, pins, settings, commands and log. */

import { render } from "preact";
import { useEffect, useState } from "preact/hooks";
import {
  type Action,
  type BoardView,
  type DevState,
  type PinView,
  TRACE_SECONDS,
} from "../../develop/web/types.ts";
import { after } from "../clock.ts";
import { AppPanels } from "./app-panels.tsx";
import { PartCard, Switch } from "./part-card.tsx";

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
  turn = answer.catch(() => undefined);
  return answer;
}

function App() {
  const [state, setState] = useState<DevState>();
  const [isLost, setLost] = useState(false);
  const [failure, setFailure] = useState("");
  useEffect(() => {
    const poll = async (): Promise<void> => {
      const read = await exchange().catch(() => undefined);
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
        {state?.path ?? "tardi dev"}{" "}
        <span class="quiet">{state?.board ? `on ${state.board.title}` : "is not running yet"}</span>
      </h1>
      {problem && (
        <pre role="alert" class="failure">
          {problem}
        </pre>
      )}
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
      <section class="panel" aria-labelledby="pins">
        <div class="heading">
          <h2 id="pins">Pins in the last {TRACE_SECONDS} seconds</h2>
          <a class="button" href="pins.vcd" download="pins.vcd">
            Export as VCD
          </a>
        </div>
        <ul class="rows">
          {pins.map((one) => (
            <Pin key={one.pin} {...one} />
          ))}
        </ul>
      </section>
    </>
  );
}

function Pin({ pin, state, trace }: PinView) {
  const steps = [...trace.matchAll(/0+|1+|x/g)].map(({ 0: run, index }, at) => {
    const y = run[0] === "1" ? 1 : 9;
    return `${at === 0 ? "M" : "L"}${index} ${y}${run === "x" ? "V1h.5V9" : ""}H${index + run.length}`;
  });
  return (
    <li>
      <span class="light" style={{ background: state === "low" ? "black" : "limegreen" }} />
      <span class="pin">
        <strong>GP{pin}</strong> {state}
      </span>
      <svg class="wave" viewBox={`0 0 ${trace.length} 10`} preserveAspectRatio="none" aria-hidden="true">
        <path d={steps.join("")} />
      </svg>
    </li>
  );
}

render(<App />, document.getElementById("app") as HTMLElement);
