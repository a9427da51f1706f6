/** The forms for users, API tokens and device passwords. */

import { useState } from "preact/hooks";
import type { Access as AccessList, Changed } from "../../../api/admin/schemas.ts";
import { useAnswer } from "../../answer.ts";
import { nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { counted, dateTimeText } from "../../format.ts";
import { Edit } from "../../forms/edit.ts";
import { Form } from "../../forms/form.tsx";
import { Remove, Secret, savedText, useBodySchema } from "../../forms/parts.tsx";
import type { Values } from "../../forms/values.ts";
import { mayDiscard } from "../../presses.ts";
import { ask, siteName, store, useStore } from "../../store.ts";

export function Access() {
  return useStore().session?.authentication ? <Lists /> : <FirstAdmin />;
}

function FirstAdmin() {
  const schema = useBodySchema("post", "api/users");
  const { role, sites, tags, ...properties } = schema?.properties ?? {};
  const create = async ({ name, password }: Values): Promise<void> => {
    await ask("api/users", { method: "POST", body: { name, password, role: "admin" } });
    await ask("api/session", { method: "POST", body: { user: name, password } });
    await (store.fleet?.refresh() ?? store.open());
  };
  return (
    <section class="panel" aria-labelledby="first-admin">
      <h2 id="first-admin">Create the first admin</h2>
      <p>
        {store.fleet
          ? "This turns authentication on for the dashboard and the API."
          : "This turns authentication on for the dashboard, the API and the built-in MQTT broker. Devices that connect without a password are refused from then on, so create their passwords next."}
      </p>
      {schema && (
        <Form
          label="first admin"
          schema={{ ...schema, properties }}
          actions={{ "Create and log in": create }}
        />
      )}
    </section>
  );
}

function Lists() {
  const { answer, failure, reload } = useAnswer<AccessList>("api/access");
  if (answer === undefined) return <Failure text={failure} />;
  const tokens = answer.tokens.map(({ id, name, role, sites, tags, dashboard, expiresMs, shownTo }) => ({
    shownTo,
    id,
    name,
    about: `${dashboard ? `${role} of the dashboard ${dashboard}` : rightsText(role, sites, tags)} · ${id} · ${expiryText(expiresMs)}`,
  }));
  const devices = answer.devices.map(({ id, topics, shownTo }) => ({
    shownTo,
    id,
    name: id,
    about: topics.join(", "),
  }));
  return (
    <>
      {answer.suspended && (
        <p role="alert" class="banner">
          <Prose text={answer.suspended} />
        </p>
      )}
      <Credentials one="user" path="api/users" rows={usersOf(answer)} reload={reload} />
      <Credentials one="token" path="api/tokens" rows={tokens} reload={reload} />
      {store.fleet ? (
        <FileUsers users={answer.configured ?? []} />
      ) : (
        <Credentials one="device password" path="api/device-passwords" rows={devices} reload={reload} />
      )}
    </>
  );
}

function usersOf({ users }: AccessList): readonly Row[] {
  return users.map(({ name, role, sites, tags, shownTo }) => ({
    shownTo,
    id: name,
    name,
    about: rightsText(role, sites, tags),
    editable: { role, ...noLimit(), ...(sites && { sites: sites.map(siteName) }), ...(tags && { tags }) },
  }));
}

async function readUser(id: string): Promise<Values | undefined> {
  return usersOf(await ask("api/access")).find((one) => one.id === id)?.editable;
}

function FileUsers({ users }: { readonly users: NonNullable<AccessList["configured"]> }) {
  if (users.length === 0) return null;
  return (
    <section class="panel" aria-label="fleet.yaml">
      <h2>{counted(users.length, "user")} in fleet.yaml</h2>
      <p>To change or remove them, edit that file at every instance.</p>
      <ul class="rows">
        {users.map(({ name, role, sites }) => (
          <li key={name}>
            <span class="grow">
              <strong>{name}</strong>
              <small>{rightsText(role, sites)}</small>
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}

/** A form leaves out an empty field, and the server would then keep the limit that the user has. */
function noLimit(): Values {
  return { [store.fleet ? "sites" : "tags"]: ["*"] };
}

function rightsText(role: string, sites: readonly string[] | undefined, tags?: readonly string[]): string {
  if (tags !== undefined) return `${role} of the devices with the tag ${tags.join(" or ")}`;
  return sites === undefined ? role : `${role} of ${sites.map(siteName).join(", ")}`;
}

function expiryText(expiresMs: number | undefined): string {
  if (expiresMs === undefined) return "never expires";
  return `${expiresMs > nowMs() ? "expires" : "expired"} ${dateTimeText(expiresMs)}`;
}

interface Row {
  readonly id: string;
  readonly name: string;
  readonly about: string;
  readonly shownTo: string | undefined;
  readonly editable?: Values;
}

interface CredentialsProps {
  readonly one: string;
  readonly path: string;
  readonly rows: readonly Row[];
  readonly reload: () => Promise<void>;
}

function Credentials({ one, path, rows, reload }: CredentialsProps) {
  const [forNew, forChange] = [useBodySchema("post", path), useBodySchema("patch", `${path}/{id}`)];
  /** The empty id stands for a new one. */
  const [openId, setOpenId] = useState<string>();
  const [changed, setChanged] = useState<Changed>();
  const [edit, setEdit] = useState(new Edit({}));
  const open = (id: string, values: Values): void => {
    if (!mayDiscard()) return;
    setOpenId(id);
    setEdit(new Edit(values));
  };
  const close = (): void => setOpenId(undefined);
  const send = async (method: string, id: string, body?: Values): Promise<void> => {
    setChanged(undefined);
    setChanged(await ask<Changed>(id === "" ? path : `${path}/${encodeURIComponent(id)}`, { method, body }));
    close();
    await reload();
  };
  return (
    <section class="panel" aria-label={`${one}s`}>
      <div class="heading">
        <h2>{counted(rows.length, one)}</h2>
        <button type="button" onClick={() => open("", {})}>
          Add a {one}
        </button>
      </div>
      {openId === "" && forNew && (
        <Form
          label={one}
          schema={forNew}
          actions={{ Save: (body) => send("POST", "", body) }}
          onCancel={close}
        />
      )}
      <div role="status">
        {changed && <p class="status">{savedText(changed)}</p>}
        {changed?.secret && (
          <Secret label={`Copy the ${one} now. It is not shown again.`} text={changed.secret} />
        )}
      </div>
      <ul class="rows">
        {rows.map(({ id, name, about, shownTo, editable }) => (
          <li key={id}>
            <span class="grow">
              <strong>{name}</strong>
              <small>
                {[about, shownTo && shownTo !== "anonymous" && `set by ${shownTo}`]
                  .filter(Boolean)
                  .join(" · ")}
              </small>
            </span>
            {editable && (
              <button type="button" aria-label={`Edit ${name}`} onClick={() => open(id, editable)}>
                Edit
              </button>
            )}
            <Remove verb="Revoke" what={`the ${one} ${name}`} remove={() => send("DELETE", id)} />
            {openId === id && forChange && (
              <Form
                label={name}
                schema={forChange}
                initial={edit.opened}
                actions={{
                  Save: async (body) =>
                    send("PATCH", id, { ...noLimit(), ...edit.merge(body, await readUser(id)) }),
                }}
                onCancel={close}
              />
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}
