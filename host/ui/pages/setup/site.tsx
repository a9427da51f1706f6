/** The download of a backup, and the invitation of another node. */
import { useState } from "preact/hooks";
import { useAction } from "../../action.ts";
import { nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { saveFile } from "../../csv.ts";
import { bytesText, dateTimeText } from "../../format.ts";
import { Form } from "../../forms/form.tsx";
import { Secret, useBodySchema } from "../../forms/parts.tsx";
import type { Values } from "../../forms/values.ts";
import { ask, store, useStore } from "../../store.ts";

export function SiteSetup() {
  const { model } = useStore();
  return (
    <>
      <Backup />
      <section class="panel" aria-labelledby="nodes">
        <h2 id="nodes">More nodes</h2>
        {model.info?.shared === undefined ? <FirstNode /> : <Invite />}
      </section>
    </>
  );
}

function Backup() {
  const { run, failure, isBusy } = useAction();
  const [status, setStatus] = useState("");
  const download = async (): Promise<void> => {
    setStatus("");
    const file = await ask<Blob>("api/backups", { method: "POST", body: {}, isFile: true });
    const name = `${store.model.info?.site}-${dateTimeText(nowMs()).replace(/[ :]/g, "-")}.tar.gz`;
    saveFile(name, file);
    setStatus(`${name} has ${bytesText(file.size)}.`);
  };
  return (
    <section class="panel" aria-labelledby="backup">
      <h2 id="backup">Backup</h2>
      <p>
        A backup has this node's readings, dashboards, log-ins and configuration, including secrets and
        private keys. It has no environment variables, and no key files that only a changed setting names. To
        restore it, run <code>tardi restore FILE</code>.
      </p>
      <button type="button" aria-busy={isBusy} onClick={() => run(download)}>
        Download a backup
      </button>
      <p role="status" class="status">
        {isBusy ? "The backup is being prepared. Keep this page open." : status}
      </p>
      <Failure text={failure} />
    </section>
  );
}

function FirstNode() {
  const schema = useBodySchema("post", "api/site");
  const [isRestarting, setRestarting] = useState(false);
  const create = (body: Values) => ask("api/site", { method: "POST", body }).then(() => setRestarting(true));
  return (
    <>
      <p>
        This gateway runs alone. With three nodes, a site keeps working when one fails. The gateway restarts
        to become the first node, and you can then invite others here.
      </p>
      {schema && <Form label="first node" schema={schema} actions={{ "Make this the first node": create }} />}
      <p role="status" class="status">
        {isRestarting && "Waiting for the gateway to restart …"}
      </p>
    </>
  );
}

function Invite() {
  const { run, failure, isBusy } = useAction();
  const [invitation, setInvitation] = useState<{ readonly command: string }>();
  const invite = async (): Promise<void> =>
    setInvitation(await ask<typeof invitation>("api/site/invitations", { method: "POST", body: {} }));
  return (
    <>
      <button type="button" aria-busy={isBusy} onClick={() => run(invite)}>
        Invite a node
      </button>
      <div role="status">
        {invitation && <Secret label="Run this on the new node within a day." text={invitation.command} />}
      </div>
      <Failure text={failure} />
    </>
  );
}
