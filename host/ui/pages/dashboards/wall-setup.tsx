/** Creates the link that keeps a wall screen logged in. */
import { useState } from "preact/hooks";
import type { Changed } from "../../../api/admin/schemas.ts";
import { FIRST_DASHBOARD } from "../../../model/dashboards/layout.ts";
import { Form } from "../../forms/form.tsx";
import { Secret } from "../../forms/parts.tsx";
import type { Schema, Values } from "../../forms/values.ts";
import { withQuery } from "../../route.ts";
import { SITE } from "../../scope.ts";
import { ask, store } from "../../store.ts";

const NAMED: Schema = {
  properties: {
    name: { type: "string", description: "The name of the screen's token, such as cellar-wall" },
  },
  required: ["name"],
};

/** A fleet server can limit a token only to sites. */
function limitFor(id: string): { readonly fields: object; readonly text: string } {
  if (!store.fleet)
    return {
      fields: { dashboard: id || FIRST_DASHBOARD },
      text: "only the devices that its dashboard shows",
    };
  return SITE === undefined
    ? { fields: {}, text: "all sites" }
    : { fields: { sites: [SITE] }, text: "only this site" };
}

export function WallSetup({ id, close }: { readonly id: string; readonly close: () => void }) {
  const [token, setToken] = useState<string>();
  const limit = limitFor(id);
  const create = async ({ name }: Values): Promise<void> => {
    const body = { name, role: "viewer", ...limit.fields };
    setToken((await ask<Changed>("api/tokens", { method: "POST", body })).secret);
  };
  return (
    <section class="panel" aria-labelledby="wall-setup">
      <h2 id="wall-setup">Wall screen</h2>
      <p>
        A screen with a link of its own stays logged in. It can read {limit.text}, and changes nothing. To log
        it out, revoke its token under Access. You can also{" "}
        <a href={withQuery("#/wall", { id })}>look at the wall screen here</a>.
      </p>
      {token === undefined ? (
        <Form label="screen" schema={NAMED} actions={{ "Create a link": create }} onCancel={close} />
      ) : (
        <>
          <Secret
            label="Open this link on the screen. It is not shown again."
            text={new URL(withQuery("#/wall", { id, token }), location.href).href}
          />
          <button type="button" onClick={close}>
            Close
          </button>
        </>
      )}
    </section>
  );
}
