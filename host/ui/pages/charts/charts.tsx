/** Metrics of several devices in one chart. Its address is all there is to save or share. */

import { useState } from "preact/hooks";
import { labelOfValue } from "../../../model/wording/labels.ts";
import { submitTo } from "../../action.ts";
import { Choice, DeviceField } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { Graph } from "../../graph/graph.tsx";
import { useNotes } from "../../notes/note-data.ts";
import { setParams, useRoute, withQuery } from "../../route.ts";
import { SERIES_MAX, seriesKey, seriesKeysOf, seriesNamesOf } from "../../series.ts";
import { useStore } from "../../store.ts";

export function Charts() {
  const { model } = useStore();
  const names = seriesNamesOf(useRoute().params.getAll("s"));
  const keys = names.map(seriesKey);
  const [device, setDevice] = useState("");
  const [wanted, setWanted] = useState(names[0]?.metric ?? "");
  const measured = model.devices.get(device)?.metrics.map(({ name }) => name);
  const byHand = useNotes(measured ? [device] : [])?.flatMap((note) => note.metric ?? []);
  const metrics = [...new Set([...(measured ?? []), ...(byHand ?? [])])].filter(
    (name) => !keys.includes(seriesKey({ device, metric: name })),
  );
  const metric = metrics.includes(wanted) ? wanted : (metrics[0] ?? "");
  const isFull = names.length === SERIES_MAX;
  return (
    <>
      <h1>Charts</h1>
      <form
        class="filters"
        onSubmit={submitTo(() => setParams({ s: [...keys, seriesKey({ device, metric })] }))}
      >
        <DeviceField value={device} onChange={setDevice} />
        <Choice
          label="Metric"
          value={metric}
          options={metrics.map((name) => [name, labelOfValue(model.devices.get(device), name)] as const)}
          onChange={setWanted}
        />
        <button type="submit" class="primary" disabled={metric === "" || isFull}>
          Add line
        </button>
        {isFull && <span class="count">A chart can show at most {SERIES_MAX} lines.</span>}
      </form>
      {names.length === 0 ? (
        <Empty title="The chart is empty">
          Choose a device and a metric, or{" "}
          <a href={withQuery("#/charts", { s: seriesKeysOf([...model.devices.values()]) })}>
            compare the first devices
          </a>
          . Bookmark a chart to keep it.
        </Empty>
      ) : (
        <Graph
          names={names}
          onRemove={(name) => setParams({ s: keys.filter((key) => key !== seriesKey(name)) })}
        />
      )}
    </>
  );
}
