/** Jobs site by site, and the forms that start a rollout or change settings. */
import { useState } from "preact/hooks";
import type { FleetJob } from "../../../fleet/types.ts";
import { useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { Choice, Failure, Input } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { parseArguments, timeText } from "../../format.ts";
import { WATCHES } from "../../pages/firmware/new-rollout.tsx";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";
import { Pill, REFRESH_MS, SiteLink, Table } from "../lists.tsx";
import { Behind } from "./behind.tsx";
import { usePreview, watchText } from "./preview.tsx";

const JOBS = "api/fleet/jobs";

export function Jobs() {
  const refusal = useRefusal();
  const { run, failure, isBusy } = useAction();
  const [watch, setWatch] = useState<string>(WATCHES[1][0]);
  const [started, setStarted] = useState(0);
  const { propose, preview } = usePreview(JOBS, () => setStarted(started + 1));
  const jobs = useAnswer<{ jobs: FleetJob[] }>(JOBS, { cause: `${isBusy} ${started}`, againMs: REFRESH_MS })
    .answer?.jobs;
  const guard = { disabled: refusal !== undefined || isBusy, title: refusal };
  const submit = (jobOf: (fields: FormData, tag: string) => Promise<object>) => (event: Event) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const tag = String(fields.get("tag")).trim().replace(/^tag:/, "");
    run(async () => propose(await jobOf(fields, tag)));
  };
  const rollOut = submit(async (fields, tag) => {
    const id = await uploadRelease(fields);
    return { rollout: { release: id, target: `tag:${tag}`, watchMs: Number(watch) } };
  });
  const apply = submit(async (fields, tag) => {
    return { settings: { tag, desired: settingsIn(fields) }, watchMs: Number(watch) };
  });
  const tagField = <Input label="Devices with the tag" name="tag" required />;
  return (
    <>
      <h1>Jobs</h1>
      <Behind />
      <div class="panel">
        <p class="quiet">
          A job goes to one site first, then to 10 %, 50 % and all of them. A failure stops the rest. A job
          runs once; to cover later devices too, use a <a href="#/desired">desired state</a>.
        </p>
        <form class="filters" aria-label="Rollout" onSubmit={rollOut}>
          <Input class="grow" label="Release" type="file" name="file" accept=".wasm" required />
          {tagField}
          <Choice label="Watch each wave" value={watch} options={WATCHES} onChange={setWatch} />
          <button type="submit" class="primary" {...guard}>
            Roll out
          </button>
        </form>
        <form class="filters" aria-label="Settings" onSubmit={apply}>
          <Input class="grow" label="Settings" name="settings" placeholder="fanOnC=27" required />
          {tagField}
          <Choice label="Watch each wave" value={watch} options={WATCHES} onChange={setWatch} />
          <button type="submit" {...guard}>
            Apply
          </button>
        </form>
        <Failure text={failure} />
      </div>
      {preview}
      {jobs?.map(({ id, title, state, by, createdMs, sites }) => (
        <section key={id} class="panel" aria-label={`Job ${id}`}>
          <h2>
            {title} <Pill state={state} />
          </h2>
          <p class="quiet">
            Job {id}, started {timeText(createdMs, nowMs())} by {by}
          </p>
          <Table heads={["Site", "State", "Details"]}>
            {sites.map((step) => (
              <tr key={step.site}>
                <th scope="row">
                  <SiteLink site={step.site} />
                </th>
                <td>
                  <Pill
                    state={step.state === "waiting" && state !== "running" ? "not started" : step.state}
                  />
                </td>
                <td class="whole">
                  <Prose text={step.detail} /> {step.watchedUntilMs && watchText(step.watchedUntilMs)}
                </td>
              </tr>
            ))}
          </Table>
          {state === "running" && (
            <button
              type="button"
              {...guard}
              onClick={() => run(() => ask(`${JOBS}/${id}`, { method: "DELETE" }))}
            >
              Start no more sites
            </button>
          )}
        </section>
      ))}
    </>
  );
}

export async function uploadRelease(fields: FormData): Promise<string> {
  const { id } = await ask<{ id: string }>("api/fleet/releases", {
    method: "POST",
    body: fields.get("file"),
    headers: { "content-type": "application/wasm" },
  });
  return id;
}

export function settingsIn(fields: FormData): Record<string, boolean | number | string> {
  const parsed = parseArguments(String(fields.get("settings")));
  if ("wrong" in parsed) throw new Error(`"${parsed.wrong}" is not name=value, for example fanOnC=27.`);
  return parsed.args;
}
