/** What a release may touch: the picture, the ways from sensors to actuators, and each callback in words. */

import { useState } from "preact/hooks";
import type { FirmwareView, ReleaseInspection } from "../../../model/service/rollouts.ts";
import { ONCE, useAnswer } from "../../answer.ts";
import { Choice } from "../../components/fields.tsx";
import { Pending } from "../../components/loading.tsx";
import { Prose } from "../../components/parts.tsx";

export function Inspections() {
  const { answer: view } = useAnswer<FirmwareView>("api/firmware");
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
  const {
    answer: inspection,
    failure,
    isCurrent,
  } = useAnswer<ReleaseInspection>(`api/releases/${release}/inspection`, { againMs: ONCE });
  if (inspection === undefined || !isCurrent)
    return <Pending failure={failure} text="Analysing the release …" />;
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
