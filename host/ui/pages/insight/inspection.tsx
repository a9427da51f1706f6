/** What a release may touch: the picture, the ways from sensors to actuators, and each callback in words. */
import { useEffect, useState } from "preact/hooks";
import type { FirmwareView, ReleaseInspection } from "../../../model/service/rollouts.ts";
import { useAction } from "../../action.ts";
import { Choice, Failure } from "../../components/fields.tsx";
import { Prose } from "../../components/parts.tsx";
import { usePolled } from "../../polled.ts";
import { ask } from "../../store.ts";

export function Inspections() {
  const [view] = usePolled<FirmwareView>("api/firmware");
  const [chosen, setChosen] = useState("");
  if (view === undefined) return null;
  const { releases } = view;
  const [usual] = releases.toSorted((a, b) => b.devices - a.devices);
  if (usual === undefined)
    return (
      <p class="quiet">
        <Prose text="The site has no firmware release to inspect. Add one under Firmware, or run `tardi inspect app.ts`." />
      </p>
    );
  const { id } = releases.find((release) => release.id === chosen) ?? usual;
  const options = releases.map((one) => [one.id, `${one.name} ${one.version}`] as const);
  return (
    <>
      {releases.length > 1 && <Choice label="Release" value={id} options={options} onChange={setChosen} />}
      <Inspection key={id} release={id} />
    </>
  );
}

function Inspection({ release }: { readonly release: string }) {
  const [inspection, setInspection] = useState<ReleaseInspection>();
  const { run, failure } = useAction();
  useEffect(
    () => run(() => ask<ReleaseInspection>(`api/releases/${release}/inspection`).then(setInspection)),
    [release],
  );
  if (failure !== "") return <Failure text={failure} />;
  if (inspection === undefined) return <p class="quiet">Analysing the release …</p>;
  const { picture, flows, callbacks, doubts } = inspection;
  return (
    <div class="inspection">
      <img
        src={`data:image/svg+xml,${encodeURIComponent(picture)}`}
        alt="Diagram of what each callback reads and controls. The list below has the same information."
      />
      <p class="quiet">
        This shows everything that the app can do. A given run may do less. {doubts.join(" ")}
      </p>
      <details>
        <summary>Each callback, with its stack and cycles on a Pico</summary>
        <ul>
          {callbacks.map(({ name, touches, stackBytes, cycles }) => (
            <li key={name}>
              <strong>{name}</strong>: {touches.join("; ") || "reads and controls nothing"}.{" "}
              <span class="quiet">
                Stack: {boundText(stackBytes, " bytes")}. Cycles: {boundText(cycles, "")}.
              </span>
            </li>
          ))}
        </ul>
      </details>
      <details>
        <summary>Which inputs can affect which outputs</summary>
        <ul>
          {flows.map(({ from, to }) => (
            <li key={to}>
              <strong>{to}</strong> ← {from.join("; ")}
            </li>
          ))}
        </ul>
      </details>
    </div>
  );
}

function boundText(most: number | undefined, unit: string): string {
  return most === undefined ? "no upper limit found" : `at most ${most.toLocaleString("en")}${unit}`;
}
