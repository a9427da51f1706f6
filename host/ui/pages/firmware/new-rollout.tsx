/** The form that adds a release, shows the plan of its rollout, and starts that. */

import { useState } from "preact/hooks";
import type { RolloutPlan } from "../../../model/service/rollout-plan.ts";
import type { KeptRelease, RolloutRequest, RolloutView } from "../../../model/service/rollouts.ts";
import { useAction } from "../../action.ts";
import { useLoad } from "../../answer.ts";
import { Choice, Failure, Input } from "../../components/fields.tsx";
import { Pending } from "../../components/loading.tsx";
import { Prose } from "../../components/parts.tsx";
import { useRefusal } from "../../refusal.ts";
import { ask, useStore } from "../../store.ts";
import { Plan } from "./plan.tsx";

const PLAN_AGAIN_MS = 10_000;
export const WATCHES = [
  ["60000", "1 min"],
  ["600000", "10 min"],
  ["3600000", "1 h"],
  ["86400000", "1 day"],
] as const;
/** The plan's remedies name the options of `tardi update`, so the labels do too. */
const OPTIONS = [
  ["keep", "Keep it for the tag, so that new and returning devices get it too (`--keep`)"],
  ["skipUnfit", "Leave out devices with another key, board or app (`--skip-unfit`)"],
  [
    "force",
    "Allow another app, a lower version, more capabilities, other pins, or giving up a saved value (`--force`)",
  ],
  ["ignoreHolds", "Restart boards even if their apps postpone it (`--ignore-holds`)"],
] as const;

interface Props {
  readonly releases: readonly KeptRelease[];
  readonly rollouts: readonly RolloutView[];
  readonly onChange: () => void;
  /** Gets the number of the rollout that the form has started. */
  readonly onStart: (id: number) => void;
}

export function NewRollout({ releases, rollouts, onChange, onStart }: Props) {
  const updatable = [...useStore().model.devices.values()].filter(({ firmware }) => firmware !== undefined);
  const tags = new Set(updatable.flatMap((device) => device.tags ?? []));
  const targets = [
    ...Array.from(tags, (tag) => `tag:${tag}`).sort(),
    ...updatable.map(({ id }) => id).sort(),
  ];
  const refusal = useRefusal();
  const { run, failure, isBusy } = useAction();
  const [chosen, setRelease] = useState<string>();
  const [used, setUsed] = useState<string>();
  const [target, setTarget] = useState("");
  const [watch, setWatch] = useState<string>(WATCHES[1][0]);
  const [revision, setRevision] = useState("");
  const [ticked, setTicked] = useState<readonly string[]>([]);
  const release = chosen ?? suggestionOf(releases.find(({ id }) => id === used) ?? releases[0], rollouts);
  const revisions =
    releases.find(({ id }) => id === release)?.needs?.flatMap((build) => build.revision ?? []) ?? [];
  const offered = OPTIONS.filter(
    ([name]) => target.startsWith("tag:") || (name !== "keep" && name !== "skipUnfit"),
  );
  const request: RolloutRequest = {
    release,
    target,
    watchMs: Number(watch),
    ...(revisions.includes(revision) && { revision }),
    ...Object.fromEntries(offered.filter(([name]) => ticked.includes(name)).map(([name]) => [name, true])),
  };
  const isChosen = target !== "" && release !== "";
  const answer = usePlan(isChosen ? `${new URLSearchParams(Object.entries(request))}` : undefined);
  const isOff = refusal !== undefined || isBusy;
  const upload = async (body: File): Promise<void> => {
    const headers = { "content-type": "application/wasm" };
    setRelease((await ask<KeptRelease>("api/releases", { method: "POST", body, headers })).id);
    onChange();
  };
  const start = async (): Promise<void> => {
    onStart((await ask<RolloutView>("api/rollouts", { method: "POST", body: request })).id);
    setUsed(release);
    setRelease(undefined);
    setTarget("");
    setTicked([]);
    onChange();
  };
  const toggle = (name: string): void =>
    setTicked(ticked.includes(name) ? ticked.filter((one) => one !== name) : [...ticked, name]);
  return (
    <>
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
          options={[
            ...(release === "" && releases.length > 0 ? [["", "choose"] as const] : []),
            ...releases.map((one) => [one.id, titleOf(one, releases)] as const),
          ]}
          onChange={setRelease}
        />
        <Choice label="To" value={target} options={[["", "choose"], ...targets]} onChange={setTarget} />
        <Choice label="Watch each wave" value={watch} options={WATCHES} onChange={setWatch} />
        {revisions.length > 0 && (
          <Choice
            label="Devices without a revision"
            value={request.revision ?? ""}
            options={[
              ["", "go by their pins"],
              ...revisions.map((one) => [one, `are revision ${one}`] as const),
            ]}
            onChange={setRevision}
          />
        )}
      </div>
      {isChosen && (
        <div class="rollout-options">
          {offered.map(([name, text]) => (
            <label key={name}>
              <input type="checkbox" checked={ticked.includes(name)} onChange={() => toggle(name)} />
              <span>
                <Prose text={text} />
              </span>
            </label>
          ))}
        </div>
      )}
      {isChosen && answer === undefined && <Pending text="Checking the devices …" />}
      {answer?.plan !== undefined && <Plan plan={answer.plan} />}
      {answer?.problem !== undefined && (
        <p class="refusal">
          <Prose text={answer.problem} />
        </p>
      )}
      <button
        type="button"
        class="primary"
        disabled={isOff || answer?.plan === undefined || answer.plan.refusal !== undefined}
        onClick={() => run(start)}
      >
        Roll out
      </button>
      {refusal !== undefined && <p class="refusal">{refusal}</p>}
      <Failure text={failure} />
    </>
  );
}

/** Two signings of one version get their ids, as in the list of releases. */
function titleOf({ id, name, version }: KeptRelease, all: readonly KeptRelease[]): string {
  const hasTwin = all.some((one) => one.id !== id && one.name === name && one.version === version);
  return `${name} ${version}${hasTwin ? ` (${id})` : ""}`;
}

/** Returns the id of the release, unless its last rollout has gone back. */
function suggestionOf(release: KeptRelease | undefined, rollouts: readonly RolloutView[]): string {
  const last = rollouts.find(({ firmware }) => firmware === `${release?.name} ${release?.version}`);
  return last?.state === "reverting" || last?.state === "reverted" ? "" : (release?.id ?? "");
}

interface Answer {
  readonly plan?: RolloutPlan;
  readonly problem?: string | undefined;
}

/** Returns undefined until the answer to this very request has come. */
function usePlan(query: string | undefined): Answer | undefined {
  const read = async (signal: AbortSignal) =>
    query && ask<RolloutPlan>(`api/rollout-plan?${query}`, { signal });
  const { answer: plan, failure, isCurrent } = useLoad(query ?? "", read, { againMs: PLAN_AGAIN_MS });
  if (failure !== "") return { problem: `There is no plan. ${failure}` };
  return isCurrent && plan ? { plan, problem: plan.refusal } : undefined;
}
