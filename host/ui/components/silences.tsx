/** Silences and maintenance windows: those that hold or are planned, and a form for another. */
import { useState } from "preact/hooks";
import type { AlertMatch, Silence } from "../../model/service/alerts.ts";
import { submitTo, useAction } from "../action.ts";
import { nowMs } from "../clock.ts";
import { talliesOf } from "../fleet-query.ts";
import { timeText } from "../format.ts";
import { useRefusal } from "../refusal.ts";
import { boxesOf } from "../site-words.ts";
import { store, useStore } from "../store.ts";
import { durationMsOf, durationText } from "../time-range.ts";
import { titleOf } from "../triage.ts";
import { Choice, DeviceField, Failure, Input } from "./fields.tsx";

export const DURATIONS = ["15m", "1h", "2h", "4h", "8h", "24h", "3d", "7d"].map(
  (one) => [one, durationText(one)] as const,
);

export function endSilence({ id }: Silence): Promise<void> {
  return store.changeAlerts(`api/silences/${encodeURIComponent(id)}`, { method: "DELETE" });
}

/** With `device`, only that device's. */
export function Silences({
  device,
  sites = [],
}: {
  readonly device?: string;
  readonly sites?: readonly string[];
}) {
  const { model } = useStore();
  const refusal = useRefusal();
  const { run, failure } = useAction();
  const silences = model.silences.filter(({ match }) => device === undefined || match.device === device);
  return (
    <section class="panel" aria-labelledby="silences">
      <h2 id="silences">Silences and maintenance</h2>
      <p class="quiet">During a silence or maintenance, alerts still appear here, but nobody is notified.</p>
      <ul class="silences">
        {silences.map((one) => (
          <li key={one.id}>
            <span class="pill plain">{one.fromMs > nowMs() ? `planned ${one.kind}` : one.kind}</span>
            <span class="grow">
              <strong>{matchText(one.match)}</strong> {one.comment}{" "}
              <small>
                {timeText(one.fromMs, nowMs())} to {timeText(one.untilMs, nowMs())}, by {one.by}
              </small>
            </span>
            <button
              type="button"
              aria-label={`End ${one.kind} of ${matchText(one.match)}`}
              disabled={refusal !== undefined}
              onClick={() => run(() => endSilence(one))}
            >
              End
            </button>
          </li>
        ))}
      </ul>
      <Failure text={failure} />
      <Plan sites={sites} device={device} />
    </section>
  );
}

const everything = (): string => (store.fleet?.isAllSites ? "all sites" : "the whole site");

function matchText({ alert, ...others }: AlertMatch): string {
  const known = store.model.alerts.find(({ id }) => id === alert);
  const parts = [
    known === undefined ? alert : titleOf(known),
    ...Object.entries(others).map((one) => one.join(" ")),
  ];
  return parts.filter(Boolean).join(", ") || everything();
}

function scopesOf(site: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const { model } = store;
  const all = {
    site,
    place: talliesOf(model, "place").map(({ name }) => name),
    tag: talliesOf(model, "tag").map(({ name }) => name),
    gateway: boxesOf(model)?.boxes.map(({ gateway }) => gateway) ?? [],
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
      throw new Error(`No device has the id "${name}": choose one of the suggestions.`);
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
          label="Work on"
          value={scope}
          options={["device", ...scopes.keys(), ["", everything()]]}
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
        {start === "" ? "Start" : "Plan"} maintenance
      </button>
      {refusal !== undefined && <p class="refusal">{refusal}</p>}
      <Failure text={failure} />
    </form>
  );
}
