/** Everything that keeps alerts from being sent, and a form that shelves more. */
import { useState } from "preact/hooks";
import { listQuiet, termsOf } from "../../model/alerts/quiet.ts";
import type { Quiet } from "../../model/service/alerts.ts";
import { submitTo, useAction } from "../action.ts";
import { useAnswer } from "../answer.ts";
import { nowMs } from "../clock.ts";
import { talliesOf } from "../fleet-query.ts";
import { timeText } from "../format.ts";
import { useRefusal } from "../refusal.ts";
import { nodesOf } from "../site-words.ts";
import { store, useStore } from "../store.ts";
import { durationMsOf, durationText } from "../time-range.ts";
import { Choice, DeviceField, Failure, Input } from "./fields.tsx";

export const DURATIONS = ["15m", "1h", "2h", "4h", "8h", "24h", "3d", "7d"].map(
  (one) => [one, durationText(one)] as const,
);

export function unshelve(id: string): Promise<void> {
  return store.changeAlerts(`api/silences/${encodeURIComponent(id)}`, { method: "DELETE" });
}

/** With `device`, it lists only what names that device. */
export function QuietList({
  device,
  sites = [],
}: {
  readonly device?: string;
  readonly sites?: readonly string[];
}) {
  const { model } = useStore();
  const { alerts, silences, devices } = model;
  const quiet = listQuiet({ alerts, silences, devices: [...devices.values()], everything: everything() });
  return (
    <section class="panel" aria-labelledby="quiet">
      <h2 id="quiet">What is quiet</h2>
      <p class="quiet">
        These alerts are not sent. A device that is out of service still reports leaks, smoke, gas and its
        outputs.
      </p>
      <ul class="silences">
        {quiet
          .filter(({ match }) => device === undefined || match.device === device)
          .map((one) => (
            <Entry key={one.silence ?? `${one.way} ${one.what} ${one.comment}`} quiet={one} />
          ))}
        {/* A fleet server would have to ask the site, which may be silent. */}
        {device === undefined && (store.fleet?.isAllSites ?? true) && <SettingEntries />}
      </ul>
      <Plan sites={sites} device={device} />
    </section>
  );
}

/** Only the server knows the entries of the settings that have no times. */
function SettingEntries() {
  const { answer } = useAnswer<{ quiet: readonly Quiet[] }>("api/alerts/quiet");
  const entries = answer?.quiet.filter(
    ({ setting, untilMs }) => setting !== undefined && untilMs === undefined,
  );
  return (
    <>
      {entries?.map((one) => (
        <Entry key={`${one.what} ${one.until}`} quiet={one} />
      ))}
    </>
  );
}

function Entry({ quiet }: { readonly quiet: Quiet }) {
  const refusal = useRefusal();
  const { run, failure } = useAction();
  const { way, what, comment, fromMs = 0, silence } = quiet;
  return (
    <li>
      <span class="pill plain">{fromMs > nowMs() ? "planned" : way}</span>
      <span class="grow">
        <strong>{what}</strong> {comment}{" "}
        <small>{termsOf(quiet, nowMs(), (timeMs) => timeText(timeMs, nowMs()))}</small>
      </span>
      {silence !== undefined && (
        <button
          type="button"
          aria-label={`Unshelve ${what}`}
          disabled={refusal !== undefined}
          onClick={() => run(() => unshelve(silence))}
        >
          Unshelve
        </button>
      )}
      <Failure text={failure} />
    </li>
  );
}

const everything = (): string => (store.fleet?.isAllSites ? "all sites" : "the whole site");

function scopesOf(site: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const { model } = store;
  const tags = talliesOf(model, "tag").map(({ name }) => name);
  const all = store.isLimited
    ? { tag: tags.filter((tag) => store.session?.tags?.includes(tag)) }
    : {
        site,
        place: talliesOf(model, "place").map(({ name }) => name),
        tag: tags,
        gateway: nodesOf(model)?.boxes.map(({ gateway }) => gateway) ?? [],
      };
  return new Map(Object.entries(all).filter(([, names]) => names.length > 0));
}

function Plan({ device, sites }: { readonly device: string | undefined; readonly sites: readonly string[] }) {
  const refusal = useRefusal();
  const { run, failure } = useAction();
  const blank = { scope: "device", name: device ?? "", start: "", duration: "1h", comment: "" };
  const [form, setForm] = useState(blank);
  const { scope, name, start, duration, comment } = form;
  const set = (change: Partial<typeof blank>): void => setForm({ ...form, ...change });
  const scopes = device === undefined ? scopesOf(sites) : undefined;
  const names = scopes?.get(scope);
  const plan = async (): Promise<void> => {
    if (scope === "device" && !store.model.devices.has(name))
      throw new Error(`No device has the id or name "${name}": choose one of the suggestions.`);
    const body = {
      ...{ kind: "maintenance", match: scope === "" ? {} : { [scope]: name }, forMs: durationMsOf(duration) },
      ...(start === "" ? {} : { fromMs: new Date(start).getTime() }),
      ...(comment === "" ? {} : { comment }),
    };
    await store.changeAlerts("api/silences", { method: "POST", body });
    setForm(blank);
  };
  return (
    <form class="filters" onSubmit={submitTo(() => run(plan))}>
      {scopes !== undefined && (
        <Choice
          label="Alerts of"
          value={scope}
          options={["device", ...scopes.keys(), ...(store.isLimited ? [] : [["", everything()] as const])]}
          onChange={(one) => set({ scope: one, name: scopes.get(one)?.[0] ?? "" })}
        />
      )}
      {scopes !== undefined && scope === "device" && (
        <DeviceField value={name} onChange={(id) => set({ name: id })} />
      )}
      {names !== undefined && (
        <Choice label="Which" value={name} options={names} onChange={(one) => set({ name: one })} />
      )}
      <Input
        class="date"
        label="Start (empty: now)"
        type="datetime-local"
        value={start}
        onInput={(event) => set({ start: event.currentTarget.value })}
      />
      <Choice
        label="Duration"
        value={duration}
        options={DURATIONS}
        onChange={(one) => set({ duration: one })}
      />
      <Input
        class="grow"
        label="Reason"
        value={comment}
        onInput={(event) => set({ comment: event.currentTarget.value })}
      />
      <button type="submit" disabled={refusal !== undefined}>
        Shelve {start === "" ? "now" : "then"}
      </button>
      {refusal !== undefined && <p class="refusal">{refusal}</p>}
      <Failure text={failure} />
    </form>
  );
}
