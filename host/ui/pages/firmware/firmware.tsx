/** Rollouts wave by wave, the releases that the site keeps, and the form that starts one. */

import { useEffect, useRef, useState } from "preact/hooks";
import {
  comparisonTitle,
  DEVICE_PHASES,
  type FirmwareView,
  isOpen,
  type RolloutAction,
  type RolloutView,
  remarksOf,
  type SteerOptions,
  waveName,
} from "../../../model/service/rollouts.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { CrashOverview, RolloutCrash } from "../../components/crashes.tsx";
import { DeviceLink } from "../../components/device-link.tsx";
import { Failure } from "../../components/fields.tsx";
import { Pending } from "../../components/loading.tsx";
import { Empty, Prose } from "../../components/parts.tsx";
import { counted, timeText } from "../../format.ts";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";
import { NewRollout } from "./new-rollout.tsx";
import { Findings } from "./plan.tsx";
import { WaitingBoards } from "./waiting-boards.tsx";

const ASK_AGAIN_MS = 2000;
const CRASHES_SHOWN = 3;
const STATES = {
  updating: { mood: "plain", actions: ["pause", "revert"] },
  watching: { mood: "plain", actions: ["pause", "revert"] },
  paused: { mood: "warned", actions: ["resume", "revert"] },
  reverting: { mood: "bad", actions: [] },
  reverted: { mood: "bad", actions: [] },
  done: { mood: "good", actions: ["revert"] },
} as const;

interface Changing {
  readonly onChange: () => void;
}

/** A button of a rollout. */
interface Steering {
  readonly label: string;
  readonly body: SteerOptions & { readonly action: RolloutAction };
  readonly question?: string;
}

export function Firmware() {
  const [cause, setCause] = useState({});
  const [started, setStarted] = useState<number>();
  const { answer: view, failure } = useAnswer<FirmwareView>("api/firmware", { cause, againMs: ASK_AGAIN_MS });
  const onChange = (): void => setCause({});
  if (view === undefined) return <Pending failure={failure} />;
  const card = (rollout: RolloutView) => (
    <Rollout
      key={rollout.id}
      rollout={rollout}
      isNew={rollout.id === started && isOpen(rollout)}
      onChange={onChange}
    />
  );
  return (
    <>
      <h1>Firmware</h1>
      <WaitingBoards />
      {view.rollouts.filter(isOpen).map(card)}
      <CrashOverview />
      <Releases {...view} onChange={onChange} onStart={setStarted} />
      {view.rollouts.filter((rollout) => !isOpen(rollout)).map(card)}
    </>
  );
}

interface RolloutProps extends Changing {
  readonly rollout: RolloutView;
  /** The form, which is further down the page, has just started it. */
  readonly isNew: boolean;
}

function Rollout({ rollout, isNew, onChange }: RolloutProps) {
  const { id, firmware, target, by, startedMs, state, sinceMs, watchMs, reason, waves, problems } = rollout;
  const mood = state === "done" && problems.length > 0 ? "warned" : STATES[state].mood;
  const refusal = useRefusal();
  const { run, failure } = useAction();
  const card = useRef<HTMLElement>(null);
  useEffect(() => {
    if (isNew) card.current?.scrollIntoView();
  }, [isNew]);
  const steer = ({ body, question }: Steering): void => {
    if (question !== undefined && !confirm(question)) return;
    run(() => ask(`api/rollouts/${id}`, { method: "PATCH", body }).then(onChange));
  };
  return (
    <section ref={card} class="panel rollout" aria-label={`Rollout ${id}`}>
      <h2>
        {firmware} to {target} <span class={`pill ${mood}`}>{state}</span>
      </h2>
      <p class="quiet">
        Rollout {id}, started {timeText(startedMs, nowMs())} by {by}
        {state === "watching" && `; this wave is evaluated at ${timeText(sinceMs + watchMs, nowMs())}`}
      </p>
      {reason !== undefined && (
        <p>
          <Prose text={reason} />
        </p>
      )}
      {remarksOf(rollout).map((remark) => (
        <p key={remark}>{remark}</p>
      ))}
      {rollout.comparison !== undefined && <p>{comparisonTitle(rollout)}</p>}
      {Boolean(rollout.comparison?.changes.length) && (
        <ul>
          {rollout.comparison?.changes.map((change) => (
            <li key={change}>
              <Prose text={change} />
            </li>
          ))}
        </ul>
      )}
      <ol class="waves">
        {waves.map((counts, wave) => {
          const phases = DEVICE_PHASES.filter((phase) => counts[phase]).reverse();
          return (
            <li
              key={waveName(wave, rollout)}
              aria-current={isOpen(rollout) && wave === rollout.wave ? "step" : undefined}
            >
              <strong>{waveName(wave, rollout)}</strong>
              <div aria-hidden="true">
                {phases.map((phase) => (
                  <i key={phase} data-phase={phase} style={{ flexGrow: counts[phase] }} />
                ))}
              </div>
              <small>{phases.map((phase) => `${counts[phase]} ${phase}`).join(", ")}</small>
              <WaveDevices
                named={rollout.waveDevices?.[wave] ?? []}
                count={Object.values(counts).reduce((sum, one) => sum + one, 0)}
              />
            </li>
          );
        })}
      </ol>
      {problems
        .filter(({ isLeftOut }) => !isLeftOut)
        .map(({ device, problem }) => (
          <p key={device}>
            <DeviceLink id={device} /> <Prose text={problem} />
          </p>
        ))}
      {failedOf(rollout).map((device) => (
        <RolloutCrash key={device} device={device} rollout={rollout} />
      ))}
      <Findings findings={rollout.leftOut ?? []} />
      {steeringsOf(rollout).map((steering) => (
        <button
          key={steering.label}
          type="button"
          disabled={refusal !== undefined}
          title={refusal}
          onClick={() => steer(steering)}
        >
          {steering.label}
        </button>
      ))}
      <Failure text={failure} />
    </section>
  );
}

/** Returns the first devices that may have crashed. One that has been rolled back since is no problem any more. */
function failedOf({ failedDevice, waves, problems }: RolloutView): readonly string[] {
  const others = waves.some(({ failed }) => failed) ? problems.filter(({ isLeftOut }) => !isLeftOut) : [];
  return [...new Set([failedDevice ?? [], others.map(({ device }) => device)].flat())].slice(
    0,
    CRASHES_SHOWN,
  );
}

function steeringsOf({
  state,
  firmware,
  waves,
  problems,
  isKept,
  ignoresHolds,
}: RolloutView): readonly Steering[] {
  const question = `Roll back the devices that received ${firmware} to their previous firmware?`;
  const steerings: Steering[] = STATES[state].actions.map((action) => ({
    label: action,
    body: { action },
    ...(action === "revert" && { question }),
  }));
  const isBack = state === "reverting" || state === "reverted";
  const mayBeHeld = isBack
    ? state === "reverting" || (problems.length > 0 && waves.some(({ updated }) => updated))
    : state !== "done" && waves.some(({ held }) => held);
  // The board that was away, or that has postponed the rollback, may take it now.
  if (mayBeHeld && state === "reverted")
    steerings.push({ label: "revert again", body: { action: "revert" }, question });
  if (mayBeHeld && !ignoresHolds)
    steerings.push({
      label: "ignore holds",
      body: { action: isBack ? "revert" : "resume", ignoreHolds: true },
      question:
        "Restart the boards even if their apps postpone it? What they control stops during the restart.",
    });
  if (isKept) steerings.push({ label: "stop keeping", body: { action: "unkeep" } });
  return steerings;
}

function WaveDevices({ named, count }: { readonly named: readonly string[]; readonly count: number }) {
  return (
    <p class="named">
      {named.map((id) => (
        <DeviceLink key={id} id={id} />
      ))}
      {named.length > 0 && count > named.length && `and ${count - named.length} more`}
    </p>
  );
}

function Releases({
  releases,
  rollouts,
  flashed = [],
  onChange,
  onStart,
}: Changing & FirmwareView & { readonly onStart: (id: number) => void }) {
  return (
    <section class="panel" aria-labelledby="releases">
      <h2 id="releases">Releases</h2>
      {releases.length === 0 && (
        <Empty title="No release yet">
          <Prose text="Create a signing key with `tardi key new`, install it on a board with `tardi flash --trust`, and sign an app with `tardi release`." />
        </Empty>
      )}
      {releases.map(({ id, name, version, devices, boards }) => (
        <p key={id}>
          <strong>
            {name} {version}
          </strong>{" "}
          runs on {counted(devices, "device")}{" "}
          <small>
            {id}, for {boards.join(", ")}
          </small>
        </p>
      ))}
      {flashed.map(({ firmware, devices }) => (
        <p key={firmware}>
          <strong>{firmware}</strong> runs on {counted(devices, "device")} <small>flashed by cable</small>
        </p>
      ))}
      <NewRollout releases={releases} rollouts={rollouts} onChange={onChange} onStart={onStart} />
    </section>
  );
}
