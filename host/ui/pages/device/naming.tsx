/** What people say of a device: what they call it and its values, where it is, and its tags. */

import { useState } from "preact/hooks";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { labelOfValue } from "../../../model/wording/labels.ts";
import { submitTo, useAction } from "../../action.ts";
import { Choice, Failure, Input } from "../../components/fields.tsx";
import { changeSettings } from "../../forms/change-settings.ts";
import { Edit } from "../../forms/edit.ts";
import { useRefusal } from "../../refusal.ts";
import { ask, store } from "../../store.ts";

type Texts = { readonly [K in "label" | "place" | "tags"]?: string };

const FIELDS = [
  { key: "label", title: "Name", hint: "North house" },
  { key: "place", title: "Place", hint: "behind the barn" },
  { key: "tags", title: "Tags", hint: "greenhouse-2, valves" },
] as const;

export function Naming({ device }: { readonly device: DeviceSummary }) {
  const refusal = useRefusal();
  const { id, label = "", place = "", tags = [] } = device;
  const known: Required<Texts> = { label, place, tags: tags.join(", ") };
  /** Those that were typed in. */
  const [typed, setTyped] = useState<Texts>({});
  const [status, setStatus] = useState("");
  const [edit, setEdit] = useState<Edit>();
  const { run, isBusy, failure } = useAction();
  const save = async (): Promise<void> => {
    setStatus("");
    edit?.merge({ ...edit.opened, ...typed }, known);
    const { tags: typedTags, ...texts } = typed;
    const words = typedTags?.split(/[,;]/).filter((word) => word.trim() !== "");
    const body = words === undefined ? texts : { ...texts, tags: words };
    const saved = await changeSettings<DeviceSummary>(`api/devices/${id}`, "PATCH", body);
    if (saved === undefined) return;
    store.model.devices.set(id, saved);
    store.changed();
    setTyped({});
    setEdit(undefined);
    setStatus("Saved.");
  };
  return (
    <section class="panel" aria-labelledby="notes">
      <h2 id="notes">{store.isLimited ? "Labels and service" : "Name and tags"}</h2>
      {!store.isLimited && (
        <form class="filters" data-unsaved={edit && true} onSubmit={submitTo(() => run(save))}>
          {FIELDS.map(({ key, title, hint }) => (
            <Input
              key={key}
              label={title}
              value={typed[key] ?? known[key]}
              placeholder={hint}
              disabled={refusal !== undefined}
              onInput={(event) => {
                setEdit(edit ?? new Edit(known));
                setTyped({ ...typed, [key]: event.currentTarget.value });
              }}
            />
          ))}
          <button type="submit" disabled={refusal !== undefined || Object.keys(typed).length === 0}>
            Save
          </button>
        </form>
      )}
      {!store.isLimited && device.closedTags && (
        <p class="quiet">
          This device has been another customer's, so log-ins that are limited to{" "}
          {device.closedTags.join(" or ")} do not see it. To show them its whole history, run{" "}
          <code>tardi device tag TAG {id} --yes</code>.
        </p>
      )}
      <ValueLabel device={device} isDisabled={refusal !== undefined} />
      <Service device={device} isDisabled={refusal !== undefined} />
      <p role="status" class="status">
        {isBusy ? "Saving …" : failure || status}
      </p>
    </section>
  );
}

interface PartProps {
  readonly device: DeviceSummary;
  readonly isDisabled: boolean;
}

function Service({ device: { id, isOutOfService }, isDisabled }: PartProps) {
  const { run, failure } = useAction();
  const toggle = async (): Promise<void> => {
    const body = { isOutOfService: !isOutOfService };
    store.model.devices.set(id, await ask<DeviceSummary>(`api/devices/${id}`, { method: "PATCH", body }));
    store.changed();
  };
  return (
    <div class="filters">
      <button type="button" disabled={isDisabled} onClick={() => run(toggle)}>
        {isOutOfService ? "Put into service" : "Take out of service"}
      </button>
      <small>
        Out of service, a device starts no automations, and raises alerts only for hazards and outputs.
      </small>
      <Failure text={failure} />
    </div>
  );
}

function ValueLabel({ device, isDisabled }: PartProps) {
  const { id, metrics, events = [], reported = {} } = device;
  const names = [...[...metrics, ...events].map((one) => one.name), ...Object.keys(reported)];
  const [name = names[0], setName] = useState<string>();
  const [label, setLabel] = useState("");
  const { run, failure } = useAction();
  if (name === undefined) return null;
  const save = async (): Promise<void> => {
    const body = { valueLabels: { [name]: label } };
    store.model.devices.set(id, await ask<DeviceSummary>(`api/devices/${id}`, { method: "PATCH", body }));
    store.changed();
    setLabel("");
  };
  return (
    <form class="filters" onSubmit={submitTo(() => run(save))}>
      <Choice
        label="Value"
        value={name}
        options={names.map((one) => [one, labelOfValue(device, one)] as const)}
        onChange={setName}
      />
      <Input
        label="Its label"
        value={label}
        placeholder="empty: its own"
        disabled={isDisabled}
        onInput={(event) => setLabel(event.currentTarget.value)}
      />
      <button type="submit" disabled={isDisabled}>
        Relabel
      </button>
      <Failure text={failure} />
    </form>
  );
}
