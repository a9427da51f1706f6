/** Rollouts wave by wave, the releases that the site keeps, and the form that starts one. */

import { useState } from "preact/hooks";
import {
  comparisonTitle,
  DEVICE_PHASES,
  type FirmwareView,
  isOpen,
  type KeptRelease,
  type RolloutAction,
  type RolloutView,
  waveName,
} from "../../../model/service/rollouts.ts";
import { useAction } from "../../action.ts";
import { nowMs } from "../../clock.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { Choice, Failure, Input } from "../../components/fields.tsx";
import { Empty, Prose } from "../../components/parts.tsx";
import { counted, timeText } from "../../format.ts";
import { usePolled } from "../../polled.ts";
import { useRefusal } from "../../refusal.ts";
import { ask, useStore } from "../../store.ts";
import { WaitingBoards } from "./waiting-boards.tsx";

const ASK_AGAIN_MS = 2000;
const STATES = {
  updating: { mood: "plain", actions: ["pause", "revert"] },
  watching: { mood: "plain", actions: ["pause", "revert"] },
  paused: { mood: "warned", actions: ["resume", "revert"] },
  reverting: { mood: "bad", actions: [] },
  reverted: { mood: "bad", actions: [] },
  done: { mood: "good", actions: ["revert"] },
} as const;
export const WATCHES = [
  ["60000", "1 min"],
  ["600000", "10 min"],
  ["3600000", "1 h"],
  ["86400000", "1 day"],
] as const;

interface Changing {
  readonly onChange: () => void;
}

export function Firmware() {
  const [cause, setCause] = useState({});
  const [view] = usePolled<FirmwareView>("api/firmware", cause, ASK_AGAIN_MS);
  const onChange = (): void => setCause({});
  if (view === undefined) return <p>Loading …</p>;
  const card = (rollout: RolloutView) => <Rollout key={rollout.id} rollout={rollout} onChange={onChange} />;
  return (
    <>
      <h1>Firmware</h1>
      <WaitingBoards />
      {view.rollouts.filter(isOpen).map(card)}
      <Releases releases={view.releases} onChange={onChange} />
      {view.rollouts.filter((rollout) => !isOpen(rollout)).map(card)}
    </>
  );
}

function Rollout({ rollout, onChange }: Changing & { readonly rollout: RolloutView }) {
  const { id, firmware, target, by, startedMs, state, sinceMs, watchMs, reason, waves, problems } = rollout;
  const refusal = useRefusal();
  const { run, failure } = useAction();
  const steer = (action: RolloutAction): void => {
    if (
      action === "revert" &&
      !confirm(`Roll back the devices that received ${firmware} to their previous firmware?`)
    )
      return;
    run(() => ask(`api/rollouts/${id}`, { method: "PATCH", body: { action } }).then(onChange));
  };
  return (
    <section class="panel rollout" aria-label={`Rollout ${id}`}>
      <h2>
        {firmware} to {target} <span class={`pill ${STATES[state].mood}`}>{state}</span>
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
              key={waveName(wave)}
              aria-current={isOpen(rollout) && wave === rollout.wave ? "step" : undefined}
            >
              <strong>{waveName(wave)}</strong>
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
      {problems.map(({ device, problem }) => (
        <p key={device}>
          <DeviceLink id={device} /> <Prose text={problem} />
        </p>
      ))}
      {STATES[state].actions.map((action) => (
        <button
          key={action}
          type="button"
          disabled={refusal !== undefined}
          title={refusal}
          onClick={() => steer(action)}
        >
          {action}
        </button>
      ))}
      <Failure text={failure} />
    </section>
  );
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

function Releases({ releases, onChange }: Changing & Pick<FirmwareView, "releases">) {
  const updatable = [...useStore().model.devices.values()].filter(({ firmware }) => firmware !== undefined);
  const tags = new Set(updatable.flatMap((device) => device.tags ?? []));
  const targets = [
    ...Array.from(tags, (tag) => `tag:${tag}`).sort(),
    ...updatable.map(({ id }) => id).sort(),
  ];
  const refusal = useRefusal();
  const { run, failure, isBusy } = useAction();
  const [chosen, setRelease] = useState<string>();
  const [target, setTarget] = useState("");
  const [watch, setWatch] = useState<string>(WATCHES[1][0]);
  const release = chosen ?? releases[0]?.id ?? "";
  const isOff = refusal !== undefined || isBusy;
  const upload = async (body: File): Promise<void> => {
    setRelease(
      (
        await ask<KeptRelease>("api/releases", {
          method: "POST",
          body,
          headers: { "content-type": "application/wasm" },
        })
      ).id,
    );
    onChange();
  };
  const start = () =>
    ask("api/rollouts", { method: "POST", body: { release, target, watchMs: Number(watch) } }).then(onChange);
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
      <div class="filters">
        <Input
          class="grow"
          label="Add a release"
          type="file"
          accept=".wasm"
          disabled={isOff}
          onChange={({ currentTarget: { files } }) => files?.[0] && run(() => upload(files[0] as File))}
        />
        <Choice
          label="Release"
          value={release}
          options={releases.map(({ id, name, version }) => [id, `${name} ${version}`] as const)}
          onChange={setRelease}
        />
        <Choice label="To" value={target} options={[["", "choose"], ...targets]} onChange={setTarget} />
        <Choice label="Watch each wave" value={watch} options={WATCHES} onChange={setWatch} />
        <button
          type="button"
          class="primary"
          disabled={isOff || target === "" || release === ""}
          onClick={() => run(start)}
        >
          Roll out
        </button>
      </div>
      {refusal !== undefined && <p class="refusal">{refusal}</p>}
      <Failure text={failure} />
    </section>
  );
}
