/** A device's states: a card for each, and a timeline for the chosen ones. */

import type { DeviceSummary } from "../../../model/service/devices.ts";
import { RangePicker } from "../../components/range-picker.tsx";
import { useShortList } from "../../components/short-list.tsx";
import { setParams, useRoute } from "../../route.ts";
import { SERIES_MAX } from "../../series.ts";
import { rangeOf } from "../../time-range.ts";
import { isAway } from "../../triage.ts";
import { rankedStates, stateText, titleOfValue } from "../../values.ts";
import { Timeline } from "./timeline.tsx";

export function States({ device }: { readonly device: DeviceSummary }) {
  const { params } = useRoute();
  const names = rankedStates(device);
  if (names.length === 0) return null;
  const chosen = chosenOf(names, params);
  const range = rangeOf(params, "24h");
  return (
    <section aria-labelledby="states">
      <div class="heading">
        <h2 id="states">States</h2>
      </div>
      <div class="panel">
        {device.metrics.length === 0 && <RangePicker range={range}>{null}</RangePicker>}
        {chosen.map((name) => (
          <div key={`${name} ${range.from} ${range.to}`}>
            <h3>{titleOfValue(device, name)}</h3>
            <Timeline device={device} name={name} range={range} />
          </div>
        ))}
      </div>
    </section>
  );
}

export function StateCards({ device }: { readonly device: DeviceSummary }) {
  const names = rankedStates(device);
  const chosen = chosenOf(names, useRoute().params);
  const { shown, more } = useShortList(names, "states", (name) => `${name} ${titleOfValue(device, name)}`);
  if (names.length === 0) return null;
  const toggle = (name: string): void =>
    setParams({ state: chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name] });
  return (
    <fieldset class="tiles states" aria-label="States to draw">
      {shown.map((name) => (
        <button
          key={name}
          type="button"
          data-state={name}
          aria-pressed={chosen.includes(name)}
          onClick={() => toggle(name)}
        >
          <small>{titleOfValue(device, name)}</small>
          <span
            class={
              device.state === "offline" || device.reported?.[name] === undefined ? "value quiet" : "value"
            }
          >
            {stateText(device, name, device.reported?.[name])}
          </span>
          {device.state === "offline" && isAway(device) && <small>before it went offline</small>}
        </button>
      ))}
      {more}
    </fieldset>
  );
}

function chosenOf(names: readonly string[], params: URLSearchParams): readonly string[] {
  const wanted = params.getAll("state").filter((name) => names.includes(name));
  return wanted.length > 0 ? wanted.slice(-SERIES_MAX) : names.slice(0, 1);
}
