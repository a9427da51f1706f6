/** What each tag should have, and what differs at each site and why. */

import { useState } from "preact/hooks";
import type { DesiredView } from "../../../fleet/types.ts";
import { submitTo, useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { Choice, Failure, Input } from "../../components/fields.tsx";
import { Empty, Figure, Prose } from "../../components/parts.tsx";
import { counted, timeText } from "../../format.ts";
import { Edit } from "../../forms/edit.ts";
import { Remove, useBodySchema } from "../../forms/parts.tsx";
import { WATCHES } from "../../pages/firmware/new-rollout.tsx";
import { TagRuleForm } from "../../pages/setup/rules/rule-forms.tsx";
import { nameFor, ruleSentence } from "../../pages/setup/rules/sentences.ts";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";
import { Pill, REFRESH_MS, SiteLink, Table } from "../lists.tsx";
import { Behind } from "./behind.tsx";
import { settingsIn, uploadRelease } from "./jobs.tsx";
import { usePreview, watchText } from "./preview.tsx";

const PATH = "api/fleet/desired";

type Save = (body: object) => Promise<unknown>;
type Site = DesiredView["sites"][number];

export function DesiredStates() {
  const { answer, failure, reload } = useAnswer<{ desired: DesiredView[] }>(PATH, { againMs: REFRESH_MS });
  const [isAdding, setAdding] = useState(false);
  // The forms close after a change of this user, and stay open through that of another.
  const [starts, setStarts] = useState(0);
  const { propose: save, preview } = usePreview(PATH, () => {
    setAdding(false);
    setStarts((count) => count + 1);
    void reload();
  });
  return (
    <>
      <h1>Desired state</h1>
      <Behind />
      <p class="quiet">
        Every device with the tag gets this state, also one that was offline or is added later. A change goes
        to one site first, then to 10 %, 50 % and all of them. Each wave is watched, and a failure or an alert
        stops the rest.
      </p>
      {useRefusal() === undefined && (
        <p>
          <button type="button" onClick={() => setAdding(!isAdding)} aria-expanded={isAdding}>
            Add a tag
          </button>
        </p>
      )}
      {isAdding && <Editor save={(body) => save({ ...body, rules: [], replaces: 0 })} />}
      {preview}
      <Failure text={failure} />
      {answer?.desired.length === 0 && (
        <Empty title="No desired state yet">
          An operator can give a tag a release, settings and alert rules.
        </Empty>
      )}
      {answer?.desired.map((one) => (
        <Desired
          key={`${one.tag} ${starts}`}
          desired={one}
          save={(body) => save({ ...body, tag: one.tag, replaces: one.job })}
        />
      ))}
    </>
  );
}

function Desired({ desired, save }: { readonly desired: DesiredView; readonly save: Save }) {
  const { tag, job, by, createdMs, isStopped, firmware, wanted, sites } = desired;
  const { rules = [] } = wanted;
  const [open, setForm] = useState<"state" | "rule">();
  const [edit, setEdit] = useState(new Edit({}));
  const setOpen = (form: typeof open): void => {
    setForm(form);
    setEdit(new Edit({ ...wanted }));
  };
  const { run, failure } = useAction();
  const mayEdit = useRefusal() === undefined;
  const schema = useBodySchema("post", PATH)?.properties?.rules?.items;
  const change: Save = (changes) => save({ ...wanted, ...changes });
  const differing = sites.filter(
    ({ state, differences, watchedUntilMs }) => watchedUntilMs || state !== "done" || differences.length > 0,
  );
  const sum = (key: "devices" | "conforming"): number => sites.reduce((all, one) => all + one[key], 0);
  const overall = differing.length > 0 ? "differs" : sites.length > 0 ? "reached" : "no device yet";
  return (
    <section class="panel" aria-label={`Tag ${tag}`}>
      <h2>
        tag:{tag} <Pill state={isStopped ? "stopped" : overall} />
      </h2>
      <dl class="summary">
        <Figure label="Release" value={firmware ?? "any"} />
        <Figure label="Settings" value={settingsText(wanted) || "any"} />
        <Figure
          label="Devices as wanted"
          value={`${sum("conforming")} of ${sum("devices")}`}
          note={`at ${counted(sites.length, "site")}`}
        />
        <Figure label="Changed" value={timeText(createdMs, nowMs())} note={`by ${by}`} />
      </dl>
      <ul class="rows">
        {rules.map(({ name, ...rule }, at) => (
          <li key={name}>
            <span class="grow">
              Rule <strong>{name}</strong> <small>{ruleSentence(rule)}</small>
            </span>
            {mayEdit && (
              <Remove what={`the rule ${name}`} remove={() => change({ rules: rules.toSpliced(at, 1) })} />
            )}
          </li>
        ))}
      </ul>
      {differing.length > 0 && (
        <Table heads={["Site", "State", "What differs, and why"]}>
          {differing.map((one) => (
            <Differences key={one.site} of={one} isStopped={isStopped} />
          ))}
        </Table>
      )}
      {mayEdit && (
        <div class="actions">
          <button
            type="button"
            aria-expanded={open === "state"}
            onClick={() => setOpen(open === "state" ? undefined : "state")}
          >
            Change
          </button>
          <button type="button" onClick={() => setOpen("rule")}>
            Add a rule
          </button>
          <button
            type="button"
            onClick={() =>
              run(() => (isStopped ? change({}) : ask(`api/fleet/jobs/${job}`, { method: "DELETE" })))
            }
          >
            {isStopped ? "Try again" : "Stop"}
          </button>
          <Remove what={`the desired state of ${tag}`} remove={() => save({})} />
          <Failure text={failure} />
        </div>
      )}
      {open === "state" && (
        <Editor
          wanted={edit.opened as typeof wanted}
          save={(mine) => save(edit.merge({ ...edit.opened, ...mine }, wanted))}
        />
      )}
      {open === "rule" && schema && (
        <TagRuleForm
          tag={tag}
          label="rule"
          schema={schema}
          onCancel={() => setOpen(undefined)}
          actions={{
            Save: (rule) =>
              change({
                rules: [
                  ...rules.filter(({ name }) => name !== rule.name),
                  {
                    name: nameFor(
                      rule,
                      rules.map(({ name }) => name),
                    ),
                    ...rule,
                  },
                ],
              }),
          }}
        />
      )}
    </section>
  );
}

function Differences({
  of: { site, state, detail, differences, devices, conforming, watchedUntilMs },
  isStopped,
}: {
  readonly of: Site;
  readonly isStopped: boolean;
}) {
  const usual = isStopped
    ? "The change is stopped."
    : state === "running"
      ? "It is being changed."
      : "It waits for its turn.";
  const more = devices - conforming - new Set(differences.flatMap(({ device }) => device ?? [])).size;
  return (
    <tr>
      <th scope="row">
        <SiteLink site={site} />
      </th>
      <td>
        <Pill state={watchedUntilMs ? "watched" : state === "done" ? "differs" : state} />
      </td>
      <td class="whole">
        <ul>
          {watchedUntilMs && <li>{watchText(watchedUntilMs)}</li>}
          {detail && (
            <li>
              <Prose text={detail} />
            </li>
          )}
          {differences.map(({ device, what, why = usual }) => (
            <li key={`${device} ${what}`}>
              {device && <strong>{device}: </strong>}
              {what}.{" "}
              <span class="quiet">
                <Prose text={why} />
              </span>
            </li>
          ))}
          {more > 0 && differences.at(-1)?.device && (
            <li>{counted(more, "more device differs", "more devices differ")}.</li>
          )}
        </ul>
      </td>
    </tr>
  );
}

function Editor({ wanted, save }: { readonly wanted?: DesiredView["wanted"]; readonly save: Save }) {
  const { run, failure, isBusy } = useAction();
  const [watch, setWatch] = useState(String(wanted?.watchMs ?? wanted?.rollout?.watchMs ?? WATCHES[1][0]));
  const submit = async (fields: FormData): Promise<void> => {
    const settings = settingsIn(fields);
    const kept = fields.has("any") ? undefined : wanted?.rollout?.release;
    const release = (fields.get("file") as File).size > 0 ? await uploadRelease(fields) : kept;
    await save({
      tag: fields.get("tag"),
      settings,
      watchMs: Object.keys(settings).length > 0 ? Number(watch) : undefined,
      rollout: release && { ...wanted?.rollout, release, watchMs: Number(watch) },
    });
  };
  return (
    <form
      class="filters"
      aria-label="Desired state"
      onSubmit={submitTo((form) => {
        const fields = new FormData(form);
        run(() => submit(fields));
      })}
    >
      {wanted === undefined && <Input label="Tag" name="tag" required autocapitalize="none" />}
      <Input
        class="grow"
        label="Settings"
        name="settings"
        placeholder="fanOnC=27"
        defaultValue={settingsText(wanted)}
      />
      <Input class="grow" label="New release (optional)" type="file" name="file" accept=".wasm" />
      {wanted?.rollout && (
        <label class="tick">
          <input type="checkbox" name="any" /> allow any release
        </label>
      )}
      <Choice label="Watch each wave" value={watch} options={WATCHES} onChange={setWatch} />
      <button type="submit" class="primary" aria-busy={isBusy}>
        Save
      </button>
      <Failure text={failure} />
    </form>
  );
}

function settingsText({ settings = {} }: DesiredView["wanted"] = {}): string {
  return Object.entries(settings)
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join(" ");
}
