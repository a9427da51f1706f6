/** What a device should be and what it says it is, side by side; who may sets the one. */

import { useState } from "preact/hooks";
import type { Value } from "../../../protocols/messages.generated.ts";
import type { ShadowConflict, ShadowView } from "../../model/service/shadows.ts";
import { labelOfValue } from "../../model/wording/labels.ts";
import { submitTo, useAction } from "../action.ts";
import { ONCE, useLoad } from "../answer.ts";
import { TableHead } from "../components/parts.tsx";
import { useShortList } from "../components/short-list.tsx";
import { parseDesired } from "../format.ts";
import { useRefusal } from "../refusal.ts";
import { ask, store, useStore } from "../store.ts";

const POLL_MS = 3000;

/** Reads a shadow, which the event stream then keeps current. It is read again after a lost connection. */
export function useShadow(id: string): ShadowView | undefined {
  const { model, connection } = useStore();
  const read = async (): Promise<void> => {
    const before = model.shadows.get(id);
    const view = await ask<ShadowView>(`api/devices/${id}/shadow`).catch((error: unknown) => {
      if (store.fleet) model.shadows.delete(id);
      throw error;
    });
    // An event that came meanwhile is at least as new.
    if (model.shadows.get(id) === before) model.shadows.set(id, view);
    store.changed();
  };
  useLoad(id, read, { cause: connection, againMs: store.fleet ? POLL_MS : ONCE });
  return model.shadows.get(id);
}

export function Shadow({ id }: { readonly id: string }) {
  const { model } = useStore();
  const shadow = useShadow(id);
  const refusal = useRefusal();
  const [status, setStatus] = useState("");
  const { run, failure } = useAction();
  const write = (key: string, value: Value | undefined): void =>
    run(async () => {
      setStatus(`Saving ${key} …`);
      const view = await ask<ShadowView>(`api/devices/${id}/shadow`, {
        method: "PATCH",
        body: { desired: { [key]: value ?? null } },
        headers: shadow === undefined ? {} : { "if-match": `"${shadow.version}"` },
      });
      // The device may have reported the value before this answer arrived.
      if (view.version > (model.shadows.get(id)?.version ?? -1)) model.shadows.set(id, view);
      store.changed();
      setStatus(
        `The desired value of ${key} is saved as version ${view.version}; waiting for the device to report it.`,
      );
    });
  const save = (key: string, text: string): void => write(key, parseDesired(text, shadow?.reported[key]));
  const keys = [
    ...new Set([...Object.keys(shadow?.desired ?? {}), ...Object.keys(shadow?.reported ?? {})]),
  ].sort();
  const { shown, more } = useShortList(
    keys,
    "keys",
    (key) => `${key} ${labelOfValue(model.devices.get(id), key)}`,
  );
  return (
    <section class="panel" aria-labelledby="shadow">
      <h2 id="shadow">Shadow</h2>
      {refusal === undefined ? null : <p class="refusal">{refusal}</p>}
      {shadow?.conflicts?.map((conflict) => (
        <Conflict
          key={conflict.key}
          conflict={conflict}
          disabled={refusal !== undefined}
          onChoose={(value) => write(conflict.key, value)}
        />
      ))}
      {keys.length === 0 ? <p class="quiet">Nothing is desired or reported yet.</p> : null}
      {keys.length === 0 ? null : (
        <table class="plain named">
          <TableHead columns={["Key", "Desired", "Reported"]} />
          <tbody>
            {shown.map((key) => (
              <ShadowRow
                key={key}
                name={key}
                label={labelOfValue(model.devices.get(id), key)}
                isReadOnly={shadow?.readOnly?.includes(key) === true}
                isLeftBehind={shadow !== undefined && !(key in shadow.reported || key in shadow.delta)}
                desired={shadow?.desired[key]}
                reported={shadow?.reported[key]}
                disabled={refusal !== undefined}
                onSave={(text) => save(key, text)}
              />
            ))}
          </tbody>
        </table>
      )}
      {more}
      <NewKey disabled={refusal !== undefined} onSave={save} />
      <p role="status" class="status">
        {failure || status}
      </p>
    </section>
  );
}

interface ConflictProps {
  readonly conflict: ShadowConflict;
  readonly disabled: boolean;
  readonly onChoose: (value: Value | undefined) => void;
}

function Conflict({ conflict: { key, writes }, disabled, onChoose }: ConflictProps) {
  return (
    <div class="conflict" data-conflict={key}>
      <p class="warned">
        Conflict: <strong>{key}</strong> was changed on several nodes while they could not reach each other.
      </p>
      {writes.map(({ gateway, value }, index) => (
        <button key={gateway} type="button" disabled={disabled} onClick={() => onChoose(value)}>
          {index === 0 ? "Keep" : "Use"} {String(value ?? "the removal")}
          {gateway === undefined ? "" : ` from ${gateway}`}
        </button>
      ))}
    </div>
  );
}

interface ShadowRowProps {
  readonly name: string;
  readonly label: string;
  readonly isReadOnly: boolean;
  /** Only an earlier version of the app had this value. */
  readonly isLeftBehind: boolean;
  readonly desired: boolean | number | string | undefined;
  readonly reported: boolean | number | string | undefined;
  readonly disabled: boolean;
  readonly onSave: (text: string) => void;
}

function ShadowRow({
  name,
  label,
  isReadOnly,
  isLeftBehind,
  desired,
  reported,
  disabled,
  onSave,
}: ShadowRowProps) {
  const [text, setText] = useState<string | undefined>(undefined);
  const shown = text ?? (desired === undefined ? "" : String(desired));
  const differs = desired !== undefined && desired !== reported && !isLeftBehind;
  return (
    <tr data-key={name}>
      <th scope="row">
        {name} {label !== name && <small>{label}</small>}
      </th>
      <td>
        <form
          class="edit"
          onSubmit={submitTo(() => {
            onSave(shown);
            setText(undefined);
          })}
        >
          <input
            aria-label={`Desired ${name}; empty removes it`}
            value={shown}
            placeholder={isReadOnly ? "read-only" : undefined}
            disabled={disabled || (isReadOnly && desired === undefined)}
            onInput={(event) => setText(event.currentTarget.value)}
          />
          {text === undefined ? null : (
            <button type="submit" disabled={disabled}>
              Save
            </button>
          )}
        </form>
      </td>
      <td class={differs ? "warned" : ""}>
        {reported === undefined ? "–" : String(reported)}
        {differs ? <small> differs</small> : null}
        {isLeftBehind ? <small> kept for a rollback</small> : null}
      </td>
    </tr>
  );
}

function NewKey({
  disabled,
  onSave,
}: {
  readonly disabled: boolean;
  readonly onSave: (key: string, text: string) => void;
}) {
  const [text, setText] = useState("");
  const at = text.indexOf("=");
  return (
    <form
      class="edit"
      onSubmit={submitTo(() => {
        if (at < 1) return;
        onSave(text.slice(0, at).trim(), text.slice(at + 1));
        setText("");
      })}
    >
      <input
        aria-label="New desired value, as key=value"
        placeholder="key=value"
        value={text}
        disabled={disabled}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <button type="submit" disabled={disabled || at < 1}>
        Add
      </button>
    </form>
  );
}
