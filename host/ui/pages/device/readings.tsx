/** What a device measures: a card a metric, and the chosen ones over time. */

import type { DeviceSummary } from "../../../model/service/devices.ts";
import { Empty } from "../../components/parts.tsx";
import { hasStopped, ReadingAge, readingText } from "../../components/reading-age.tsx";
import { useShortList } from "../../components/short-list.tsx";
import { Graph } from "../../graph/graph.tsx";
import { setParams, useRoute, withQuery } from "../../route.ts";
import { SERIES_MAX, seriesKey } from "../../series.ts";
import { titleOfValue } from "../../values.ts";

export function Readings({ device }: { readonly device: DeviceSummary }) {
  const { id, metrics } = device;
  const { params } = useRoute();
  const [first] = metrics;
  if (first === undefined && device.reported !== undefined) return null;
  if (first === undefined)
    return <Empty title="No readings">This device's firmware declares no metric.</Empty>;
  const names = chosenOf(device, params).map((metric) => ({ device: id, metric }));
  return (
    <section aria-labelledby="readings">
      <div class="heading">
        <h2 id="readings">Readings</h2>
        <a href={withQuery("#/charts", { s: names.map(seriesKey), metric: "" }, params)}>
          Compare with other devices
        </a>
      </div>
      <Graph names={names} />
    </section>
  );
}

export function ReadingCards({ device }: { readonly device: DeviceSummary }) {
  const { id, metrics } = device;
  const chosen = chosenOf(device, useRoute().params);
  const { shown, more } = useShortList(
    metrics,
    "readings",
    ({ name }) => `${name} ${titleOfValue(device, name)}`,
  );
  if (metrics.length === 0) return null;
  const toggle = (name: string): void =>
    setParams({ metric: chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name] });
  return (
    <fieldset class="tiles" aria-label="Metrics to draw">
      {shown.map(({ name, unit, value, timeMs }) => (
        <button
          key={name}
          type="button"
          data-metric={name}
          aria-pressed={chosen.includes(name)}
          onClick={() => toggle(name)}
        >
          <small>{titleOfValue(device, name)}</small>
          <span class={`value ${device.stopped ? "quiet" : ""} ${hasStopped(id, name) ? "word" : ""}`}>
            {readingText(id, { name, value, unit })}
          </span>
          {device.stopped && value !== undefined ? (
            <small>before the app stopped</small>
          ) : (
            <ReadingAge device={id} metric={{ name, timeMs }} />
          )}
        </button>
      ))}
      {more}
    </fieldset>
  );
}

function chosenOf({ metrics }: DeviceSummary, params: URLSearchParams): readonly string[] {
  return params.has("metric")
    ? params.getAll("metric").slice(-SERIES_MAX)
    : metrics.slice(0, 1).map(({ name }) => name);
}
