/** Shows what a desired state or a job will change, before it begins. */
import { useEffect, useRef, useState } from "preact/hooks";
import type { Preview, SiteDifferences } from "../../../fleet/types.ts";
import { useAction } from "../../action.ts";
import { nowMs } from "../../clock.ts";
import { Failure } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { counted, timeText } from "../../format.ts";
import { ask } from "../../store.ts";
import { SiteLink, Table } from "../lists.tsx";

/** `propose` shows the preview of a request to `path`, which is posted when the person agrees. */
export function usePreview(path: string, onStarted: () => void) {
  const [proposed, setProposed] = useState<{ readonly body: object; readonly of: Preview }>();
  const close = (): void => setProposed(undefined);
  return {
    propose: async (body: object): Promise<void> => {
      close();
      setProposed({ body, of: await ask<Preview>(`${path}/preview`, { method: "POST", body }) });
    },
    preview: proposed && (
      <PreviewPanel
        of={proposed.of}
        close={close}
        start={() => ask(path, { method: "POST", body: proposed.body }).then(close).then(onStarted)}
      />
    ),
  };
}

export function watchText(untilMs: number): string {
  return `The site is watched until ${timeText(untilMs, nowMs())}, and the next wave waits for that.`;
}

export function DifferenceTable({
  sites,
}: {
  readonly sites: readonly (SiteDifferences & { readonly note?: string })[];
}) {
  if (sites.length === 0) return <p>No site differs at present.</p>;
  return (
    <Table heads={["Site", "What differs"]}>
      {sites.map(({ site, note, total, differences }) => (
        <tr key={site}>
          <th scope="row">
            <SiteLink site={site} />
          </th>
          <td class="whole">
            <ul>
              {note && <li>{note}</li>}
              {differences.map(({ device, what, why = "" }) => (
                <li key={`${device} ${what}`}>
                  {device && <strong>{device}: </strong>}
                  {what}.{" "}
                  <span class="quiet">
                    <Prose text={why} />
                  </span>
                </li>
              ))}
              {total > differences.length && <li>The site has {counted(total, "difference")} in all.</li>}
            </ul>
          </td>
        </tr>
      ))}
    </Table>
  );
}

function PreviewPanel({
  of,
  start,
  close,
}: {
  readonly of: Preview;
  readonly start: () => Promise<void>;
  readonly close: () => void;
}) {
  const { devices, conforming, waves, watchMs, rules, sites } = of;
  const { run, failure, isBusy } = useAction();
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), [of]);
  return (
    <section class="panel" aria-label="Preview">
      <h2 ref={heading} tabIndex={-1}>
        What will change
      </h2>
      <p>
        Nothing is saved yet. The change concerns {devices - conforming} of {counted(devices, "device")}.{" "}
        {waves.length > 1 && `It reaches ${waves.join(", then ")} sites. `}
        {waves.length > 1 &&
          watchMs > 0 &&
          `Settings are watched for ${counted(Math.ceil(watchMs / 60_000), "minute")} in each wave.`}
      </p>
      {rules.map(({ name, change }) => (
        <p key={name}>
          The rule <strong>{name}</strong> is {change}.
        </p>
      ))}
      <DifferenceTable sites={sites} />
      <div class="actions">
        <button type="button" class="primary" aria-busy={isBusy} onClick={() => run(start)}>
          Start the change
        </button>
        <button type="button" onClick={close}>
          Discard
        </button>
        <Failure text={failure} />
      </div>
    </section>
  );
}
