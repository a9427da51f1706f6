/** Shows how far a site's rename has come, and lets an admin begin one. */
import { useState } from "preact/hooks";
import type { FleetSite } from "../../../fleet/types.ts";
import { Prose } from "../../components/parts.tsx";
import { Form } from "../../forms/form.tsx";
import { useBodySchema } from "../../forms/parts.tsx";
import type { Values } from "../../forms/values.ts";
import { ask, store } from "../../store.ts";

export function Rename({ of: { site, name, sendsAs } }: { readonly of: FleetSite }) {
  const schema = useBodySchema("patch", "api/fleet/sites/{id}");
  const [isOpen, setOpen] = useState(false);
  const save = async (body: Values): Promise<void> => {
    await ask(`api/fleet/sites/${site}`, { method: "PATCH", body });
    setOpen(false);
    await store.fleet?.refresh();
  };
  const { merge, ...properties } = schema?.properties ?? {};
  return (
    <section class="panel" aria-label="Name of the site">
      <div class="heading">
        <h2>
          {name} {name !== site && <small>id {site}</small>}
        </h2>
        <button type="button" onClick={() => setOpen(true)}>
          Rename
        </button>
      </div>
      {sendsAs !== name && (
        <p role="status">
          <Prose
            text={`The site still sends as ${sendsAs}. Give it the log-in ${name} at the broker, and then change \`site\` and \`forward.username\` in its tardigrade.yaml.`}
          />
        </p>
      )}
      {isOpen && schema && (
        <Form
          label="site"
          schema={{ ...schema, properties }}
          actions={{ Save: save }}
          onCancel={() => setOpen(false)}
        />
      )}
    </section>
  );
}
