/**
 * The site's automations, each with a switch that pauses it, and its runs with the values that caused them.
 */
import type { AutomationView, RunView } from "../../../model/service/automations.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { Failure } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { dateTimeText, numberText } from "../../format.ts";
import { setParams, useRoute } from "../../route.ts";
import { ask, useStore } from "../../store.ts";

const AGAIN_MS = 2000;
const MOODS = { running: "plain", done: "good", cancelled: "warned", skipped: "bad", failed: "bad" } as const;

export function Automations() {
  const { session } = useStore();
  const { answer, failure, reload } = useAnswer<{ automations: AutomationView[] }>("api/automations", {
    againMs: AGAIN_MS,
  });
  return (
    <>
      <div class="heading">
        <h1>Automations</h1>
        {session?.role === "admin" && (
          <a class="button" href="#/setup?part=automations">
            Add or edit
          </a>
        )}
      </div>
      <Failure text={failure} />
      {answer?.automations.length === 0 && (
        <Empty title="There are no automations">
          An automation switches devices when a condition, an event or a schedule starts it.
        </Empty>
      )}
      {answer?.automations.map((one) => (
        <Card key={one.name} {...one} mayPause={session?.role !== "viewer"} reload={reload} />
      ))}
    </>
  );
}

function Card(props: AutomationView & { readonly mayPause: boolean; readonly reload: () => Promise<void> }) {
  const { name, trigger, steps, isPaused, isArmed, running, problem } = props;
  const { run, failure, isBusy } = useAction();
  const isOpen = useRoute().params.get("runs") === name;
  const toggle = () =>
    ask(`api/automations/${name}`, { method: "PATCH", body: { isPaused: !isPaused } }).then(props.reload);
  return (
    <section class="panel" aria-label={name}>
      <div class="heading">
        <h2>{name}</h2>
        <button
          type="button"
          role="switch"
          aria-label={`${name} is active`}
          aria-checked={!isPaused}
          aria-busy={isBusy}
          disabled={!props.mayPause}
          onClick={() => run(toggle)}
        >
          {isPaused ? "paused" : isArmed ? "active" : "starting"}
        </button>
      </div>
      <Failure text={failure} />
      <p>
        It starts {trigger}. Its steps are: {steps.join("; ")}.
      </p>
      {problem && <p class="warned">{problem}</p>}
      <button type="button" aria-expanded={isOpen} onClick={() => setParams({ runs: isOpen ? "" : name })}>
        Runs{running > 0 && ` (${running} running)`}
      </button>
      {isOpen && <Runs name={name} />}
    </section>
  );
}

function Runs({ name }: { readonly name: string }) {
  const { answer, failure } = useAnswer<{ runs: RunView[] }>(`api/automations/${name}/runs`, {
    againMs: AGAIN_MS,
  });
  if (answer === undefined) return <Failure text={failure} />;
  if (answer.runs.length === 0) return <p class="quiet">It has not run yet.</p>;
  return (
    <ul class="rows">
      {answer.runs.map(({ device, number, startedMs, outcome, reason, values, steps }) => (
        <li key={`${device} ${number} ${startedMs}`}>
          <div class="grow">
            <span class={`pill ${MOODS[outcome]}`}>{outcome}</span> <time>{dateTimeText(startedMs)}</time>{" "}
            {device && <DeviceLink id={device} />} {reason}
            <small>
              {Object.entries(values)
                .map(
                  ([input, value]) =>
                    `${input} was ${typeof value === "number" ? numberText(value) : (value ?? "unknown")}`,
                )
                .join(" · ")}
            </small>
            <ol>
              {steps.map(({ summary, state, endedMs, note }, at) => (
                <li key={at}>
                  {summary}: <strong>{state}</strong>{" "}
                  {endedMs !== undefined && <time class="quiet">{dateTimeText(endedMs)}</time>} {note}
                </li>
              ))}
            </ol>
          </div>
        </li>
      ))}
    </ul>
  );
}
