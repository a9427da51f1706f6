/** One command for all devices of a tag: how many have answered, and which failed and why. */

import { useState } from "preact/hooks";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { GroupOutcome, GroupReport } from "../../../model/service/groups.ts";
import { submitTo, useAction } from "../../action.ts";
import { DeviceLink } from "../../components/device-link.tsx";
import { parseArguments } from "../../format.ts";
import { useRefusal } from "../../refusal.ts";
import { ask } from "../../store.ts";

export function Group({
  tag,
  devices,
}: {
  readonly tag: string;
  /** All that have it. */
  readonly devices: readonly DeviceSummary[];
}) {
  const refusal = useRefusal();
  const names = [...new Set(devices.flatMap(({ commands }) => commands))].sort();
  const [chosen, setChosen] = useState("");
  const [text, setText] = useState("");
  const [status, setStatus] = useState("");
  const [failed, setFailed] = useState<readonly GroupOutcome[]>([]);
  const name = names.includes(chosen) ? chosen : (names[0] ?? "");
  const { run, isBusy, failure } = useAction();
  const send = async (): Promise<void> => {
    const parsed = parseArguments(text);
    if ("wrong" in parsed) return setStatus(`"${parsed.wrong}" is not name=value, for example seconds=5.`);
    setFailed([]);
    setStatus(`${name}: waiting for ${devices.length} devices …`);
    let done = 0;
    const report = await ask<GroupReport>(`api/tags/${tag}/commands`, {
      method: "POST",
      body: { name, args: parsed.args },
      onLine: (line) => {
        if (!line.startsWith('{"device"')) return;
        done += 1;
        setStatus(`${name}: ${done} of ${devices.length} have answered …`);
      },
    });
    const others = report.outcomes.filter(({ outcome }) => outcome !== "ok");
    setFailed(others);
    setStatus(`${report.devices - others.length} of ${report.devices} devices answered ${name}.`);
  };
  if (names.length === 0) return null;
  return (
    <section aria-label={`Command all of ${tag}`}>
      <form class="edit" onSubmit={submitTo(() => run(send))}>
        <select
          aria-label={`Command for all of ${tag}`}
          value={name}
          onChange={(event) => setChosen(event.currentTarget.value)}
          disabled={refusal !== undefined}
        >
          {names.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
        <input
          aria-label="Arguments for all, as name=value"
          placeholder="seconds=5"
          value={text}
          disabled={refusal !== undefined}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <button type="submit" disabled={refusal !== undefined} aria-busy={isBusy}>
          Run on all {devices.length}
        </button>
      </form>
      {refusal === undefined ? null : <p class="refusal">{refusal}</p>}
      <p role="status" class="status">
        {failure || status}
      </p>
      {failed.length === 0 ? null : (
        <ul class="past failed" aria-label="Those that failed">
          {failed.map(({ device, outcome, message }) => (
            <li key={device}>
              <DeviceLink id={device} /> <span class="outcome failed">{outcome}</span> {message}
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
