/** What the site knows of itself, a question after the other. */

import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import type { AlertView } from "../../../model/service/alerts.ts";
import {
  type Cause,
  changeText,
  type OddGroup,
  type Topology,
  type TuningView,
  tuningText,
} from "../../../model/service/insight.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { Pending } from "../../components/loading.tsx";
import { Prose } from "../../components/parts.tsx";
import { counted, timeText } from "../../format.ts";
import { Outlooks } from "../device/outlook.tsx";
import { Inspections } from "./inspection.tsx";
import { TopologyDrawing } from "./topology.tsx";

const ALERTS_SHOWN = 5;
const CHANGES_SHOWN = 8;

export function Insight() {
  const { answer: topology } = useAnswer<Topology>("api/topology", { againMs: 5000 });
  return (
    <>
      <h1>Insight</h1>
      <Question title="What caused the open alerts?">
        <Whys />
      </Question>
      <Question title="What depends on what?">
        {topology && <TopologyDrawing parts={topology.parts} />}
        <h3>What changed</h3>
        {topology?.changes.length === 0 && <p class="quiet">Nothing yet.</p>}
        <ol class="happened">
          {topology?.changes.slice(0, CHANGES_SHOWN).map((change) => (
            <li key={`${change.timeMs} ${change.what}`}>
              <time>{timeText(change.timeMs, nowMs())}</time> <span>{changeText(change)}</span>
            </li>
          ))}
        </ol>
      </Question>
      <Question title="When will a limit be reached?">
        <Outlooks />
      </Question>
      <Question title="Which devices behave unusually?">
        <Oddities />
      </Question>
      <Question title="Could a setting be better?">
        <Tunings />
      </Question>
      <Question title="What does this firmware read and control?">
        <Inspections />
      </Question>
    </>
  );
}

function Question({ title, children }: { readonly title: string; readonly children: ComponentChildren }) {
  const id = useId();
  return (
    <section class="panel insight" aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </section>
  );
}

function Whys() {
  const { answer, failure } = useAnswer<{ alerts: readonly AlertView[] }>("api/alerts", { againMs: 5000 });
  if (answer === undefined) return <Pending failure={failure} />;
  const open = answer.alerts.filter(({ clearedMs }) => clearedMs === undefined);
  if (open.length === 0) return <p class="quiet">No alert is open.</p>;
  return (
    <>
      {open.slice(0, ALERTS_SHOWN).map((alert) => (
        <Causes key={alert.id} alert={alert} />
      ))}
    </>
  );
}

function Causes({ alert }: { readonly alert: AlertView }) {
  const { answer } = useAnswer<{ causes: readonly Cause[] }>(
    `api/causes?alert=${encodeURIComponent(alert.id)}`,
  );
  return (
    <>
      <h3>{alert.summary ?? alert.message}</h3>
      <ol class="causes">
        {answer?.causes.map(({ cause, share, evidence, disproof }) => (
          <li key={cause + evidence}>
            <meter value={share} aria-label="Likelihood compared with the other causes" />
            <div>
              <strong>{cause}</strong> {evidence} <span class="quiet">How to rule it out: {disproof}</span>
            </div>
          </li>
        ))}
      </ol>
    </>
  );
}

function Oddities() {
  const { answer, failure } = useAnswer<{ groups: readonly OddGroup[] }>("api/oddities");
  if (answer === undefined) return <Pending failure={failure} text="Learning …" />;
  if (answer.groups.length === 0) return <p class="quiet">No device has readings.</p>;
  return (
    <>
      {answer.groups.map(({ group, devices, metrics, learnt, odd }) => (
        <div key={group}>
          <p>
            <strong>{group}</strong>:{" "}
            {learnt === 0
              ? "too few readings yet."
              : `${odd.length || "none"} of ${counted(devices, "device")} unusual.`}{" "}
            {learnt > 0 && (
              <span class="quiet">
                Learnt from {counted(learnt, "point")} of {metrics.join(", ")}.
              </span>
            )}
          </p>
          <ul>
            {odd.map(({ device, oddity, why }) => (
              <li key={device}>
                <DeviceLink id={device} />: {why}{" "}
                <span class="quiet">More unusual than {Math.floor(100 * oddity)} % of those points.</span>
              </li>
            ))}
          </ul>
        </div>
      ))}
    </>
  );
}

function Tunings() {
  const { answer } = useAnswer<{ tunings: readonly TuningView[] }>("api/tunings", { againMs: 5000 });
  if (answer?.tunings.length === 0)
    return (
      <p class="quiet">
        <Prose text="No setting is being tuned. To tune one, name a device's setting, its limits and a metric under `tuning` in tardigrade.yaml." />
      </p>
    );
  return (
    <>
      {answer?.tunings.map((tuning) => (
        <div key={`${tuning.device} ${tuning.setting}`}>
          <p>
            {tuning.isOfGateway ? tuning.device : <DeviceLink id={tuning.device} />}: {tuningText(tuning)}.{" "}
            <strong>{tuning.state}</strong>
          </p>
          <ol class="happened">
            {tuning.trials.map(({ timeMs, from, to, isKept, why }) => (
              <li key={timeMs}>
                <time>{timeText(timeMs, nowMs())}</time>{" "}
                <span>
                  {`${from} → ${to}`}, <strong>{isKept ? "kept" : "undone"}</strong>. {why}
                </span>
              </li>
            ))}
          </ol>
        </div>
      ))}
    </>
  );
}
