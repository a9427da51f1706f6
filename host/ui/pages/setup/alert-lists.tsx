/** The forms for alert rules and for receivers. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { AlertEdit, AlertLists, Changed } from "../../../api/admin/schemas.ts";
import type { ReceiverTest } from "../../../model/service/alerts.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { messageOf, useAction } from "../../action.ts";
import { useAnswer } from "../../answer.ts";
import { Failure } from "../../components/fields.tsx";
import { counted } from "../../format.ts";
import { changeSettings } from "../../forms/change-settings.ts";
import { Edit } from "../../forms/edit.ts";
import { Form, type FormProps } from "../../forms/form.tsx";
import { Remove, savedText } from "../../forms/parts.tsx";
import { labelOf, textOf, type Values } from "../../forms/values.ts";
import { mayDiscard } from "../../presses.ts";
import { ask, store } from "../../store.ts";
import { inPageWords } from "./paths.ts";
import { RuleForm } from "./rules/rule-forms.tsx";
import { nameFor, ruleSentence } from "./rules/sentences.ts";

const PATH = "api/config/alerts";
const SUGGESTIONS: Readonly<Record<string, (device: DeviceSummary) => readonly string[]>> = {
  device: ({ id }) => [id],
  tag: ({ tags = [] }) => tags,
  place: ({ place }) => (place === undefined ? [] : [place]),
  metric: ({ metrics }) => metrics.map(({ name }) => name),
  state: ({ states = [] }) => states.map(({ name }) => name),
  event: ({ events = [] }) => events.map(({ name }) => name),
};
const RECEIVER_FIELDS: Readonly<Record<string, readonly string[]>> = {
  email: ["url", "from", "to", "username", "password"],
  telegram: ["token", "chat"],
  mqtt: ["topic"],
};

export function suggest(name: string): readonly string[] {
  const namesOf = SUGGESTIONS[name];
  return namesOf === undefined ? [] : [...new Set([...store.model.devices.values()].flatMap(namesOf))];
}

export function Rules() {
  return (
    <List list="rules" one="rule" Editor={RuleForm} describe={ruleSentence}>
      <p class="quiet">
        Silent devices, crashes and low batteries raise alerts without any rule. To pause notifications, plan
        maintenance under <a href="#/alerts">Alerts</a>.
      </p>
    </List>
  );
}

export function Receivers() {
  const { run, failure, isBusy } = useAction();
  const [results, setResults] = useState<readonly ReceiverTest[]>();
  const test = async (): Promise<void> => {
    setResults(undefined);
    setResults(
      (await ask<{ receivers: ReceiverTest[] }>("api/receivers/test", { method: "POST", body: {} }))
        .receivers,
    );
  };
  return (
    <List list="receivers" one="receiver" Editor={ReceiverForm}>
      <button type="button" aria-busy={isBusy} onClick={() => run(test)}>
        Send a test to all receivers
      </button>
      <div role="status">
        {results?.length === 0 && <p>Add a receiver first.</p>}
        {results?.map(({ receiver, ok, reason }) => (
          <p key={receiver} class={ok ? "said good" : "said bad"}>
            {receiver} {ok ? "accepted the test." : `did not get the test: ${reason}`}
          </p>
        ))}
      </div>
      <Failure text={failure} />
    </List>
  );
}

function ReceiverForm(props: FormProps) {
  return (
    <Form
      {...props}
      main={({ type }) => ["name", "type", ...(RECEIVER_FIELDS[String(type)] ?? ["url"]), "severity"]}
    />
  );
}

export function Maintenance() {
  return (
    <List list="maintenance" one="window" Editor={Form}>
      <p class="quiet">
        Nobody is notified during these windows, which recur each week. Plan a single one under{" "}
        <a href="#/alerts">Alerts</a>.
      </p>
    </List>
  );
}

interface ListProps {
  readonly list: AlertEdit["list"];
  readonly one: string;
  readonly Editor: typeof Form;
  /** Says what an entry does. The default lists its keys. */
  readonly describe?: (entry: Values) => string;
  readonly children: ComponentChildren;
}

export function List({ list, one, Editor, describe = keysText, children }: ListProps) {
  const { answer, failure, reload } = useAnswer<AlertLists>(PATH);
  const [edit, setEdit] = useState<Edit>();
  const [status, setStatus] = useState("");
  if (answer === undefined) return <Failure text={failure} />;
  const { schema, entries } = answer[list];
  const open = (entry: Values): void => void (mayDiscard() && setEdit(new Edit(entry)));
  const change = async (before: Values | undefined, entry?: Values): Promise<void> => {
    setStatus("");
    const body = { list, replaces: before?.name, before, entry };
    const changed = await changeSettings<Changed>(PATH, "PATCH", body).catch((error: unknown) => {
      const at = before ? entries.findIndex(({ name }) => name === before.name) : entries.length;
      throw new Error(inPageWords(messageOf(error), answer, entry && `${list}[${at}]`), { cause: error });
    });
    if (changed === undefined) return;
    await reload();
    setStatus(savedText(changed));
    if (entry !== undefined || before?.name === edit?.opened.name) setEdit(undefined);
  };
  const save = async (of: Edit, entry: Values): Promise<void> => {
    const { name } = of.opened;
    const names = entries.map((one) => one.name);
    if (name === undefined) return change(undefined, { name: nameFor(entry, names), ...entry });
    const latest = (await ask<AlertLists>(PATH))[list].entries.find((one) => one.name === name);
    return change(latest, of.merge({ name, ...entry }, latest));
  };
  return (
    <section class="panel" aria-labelledby={list}>
      <div class="heading">
        <h2 id={list}>{counted(entries.length, one)}</h2>
        <button type="button" onClick={() => open({})}>
          Add {/^[aeiou]/.test(one) ? "an" : "a"} {one}
        </button>
      </div>
      {edit && (
        <Editor
          key={String(edit.opened.name)}
          label={one}
          schema={schema}
          initial={edit.opened}
          suggest={suggest}
          actions={{ Save: (entry) => save(edit, entry) }}
          onCancel={() => setEdit(undefined)}
        />
      )}
      <ul class="rows">
        {entries.map(({ name, ...rest }) => (
          <li key={String(name)}>
            <span class="grow">
              <strong>{String(name)}</strong>
              <small>{describe(rest)}</small>
            </span>
            <button type="button" aria-label={`Edit ${name}`} onClick={() => open({ name, ...rest })}>
              Edit
            </button>
            <Remove what={`the ${one} ${name}`} remove={() => change({ name, ...rest })} />
          </li>
        ))}
      </ul>
      <p role="status" class="status">
        {status}
      </p>
      {children}
    </section>
  );
}

function keysText(entry: Values): string {
  return Object.entries(entry)
    .map(([key, value]) => `${labelOf(key, {})}: ${textOf(value)}`)
    .join(" · ");
}
