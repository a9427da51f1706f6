/** One tile of a saved dashboard. It says when its value is old or its device is gone. */

import type { ComponentChildren } from "preact";
import type { Tile } from "../../../model/dashboards/schemas.ts";
import { isSameMetric } from "../../../model/metric-names.ts";
import { isMeter } from "../../../model/service/consumption.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { labelOfValue } from "../../../model/wording/labels.ts";
import { StateMark } from "../../components/parts.tsx";
import { ReadingAge, readingText } from "../../components/reading-age.tsx";
import { Control } from "../../controls/control.tsx";
import { useShadow } from "../../controls/shadow.tsx";
import { SmallGraph } from "../../graph/graph.tsx";
import { withQuery } from "../../route.ts";
import { seriesKey } from "../../series.ts";
import { store, useStore } from "../../store.ts";
import { moodOf, titleOf as titleOfAlert } from "../../triage.ts";
import { alertOfValue, stateText } from "../../values.ts";
import { Periods } from "../device/consumption.tsx";
import { Timeline } from "../device/timeline.tsx";

const DAY = { from: "24h", to: "" };

export const titleOf = ({ title, device, name }: Tile): string =>
  title || labelOfValue(store.model.devices.get(device), name);

interface TileProps {
  readonly tile: Tile;
  /** A control appears as a value. */
  readonly isReadOnly?: boolean;
  readonly children?: ComponentChildren;
}

export function TileView({ tile, isReadOnly = false, children }: TileProps) {
  const device = useStore().model.devices.get(tile.device);
  const alert = device && alertOfValue(store.model.alerts, device, tile.name);
  const mood = alert && moodOf(alert.severity);
  return (
    <li
      class={`panel tile ${tile.kind === "chart" || tile.kind === "consumption" ? "double" : ""}`}
      data-alert={mood}
    >
      <h2>{titleOf(tile)}</h2>
      {device === undefined ? (
        <p class="warned">The site has no device {tile.device}.</p>
      ) : (
        <>
          <small>
            <a href={`#/device/${device.id}`}>{device.label ?? device.id}</a>{" "}
            {(device.state !== "online" || device.stopped) && <StateMark device={device} />}
          </small>
          {isReadOnly && tile.kind === "control" ? (
            <State tile={{ ...tile, kind: "value" }} device={device} />
          ) : (
            <Content tile={tile} device={device} />
          )}
          {alert && <p class={`said ${mood}`}>Alert: {titleOfAlert(alert)}</p>}
        </>
      )}
      {children}
    </li>
  );
}

interface ContentProps {
  readonly tile: Tile;
  readonly device: DeviceSummary;
}

function Content({ tile, device }: ContentProps) {
  const { kind, name } = tile;
  const metric = device.metrics.find((one) => isSameMetric(one.name, name));
  if (kind === "control" || (kind !== "consumption" && metric === undefined))
    return <State tile={tile} device={device} />;
  if (metric === undefined) return <p class="warned">The device has no metric {name}.</p>;
  if (kind === "consumption")
    return isMeter(metric) ? (
      <div class="consumption">
        <Periods path={withQuery(`api/devices/${device.id}/consumption`, { metric: name })} />
      </div>
    ) : (
      <p class="warned">{name} is not a meter.</p>
    );
  const series = { device: device.id, metric: metric.name };
  return (
    <>
      <p class="reading">
        <strong>{readingText(device.id, metric)}</strong> <ReadingAge device={device.id} metric={metric} />
      </p>
      {kind === "chart" && (
        <>
          <SmallGraph names={[series]} range={DAY} />
          <a href={withQuery("#/charts", { s: seriesKey(series), ...DAY })}>
            Open these 24 hours of {labelOfValue(device, name)}
          </a>
        </>
      )}
    </>
  );
}

function State({ tile, device }: ContentProps) {
  const shadow = useShadow(device.id);
  const { kind, name } = tile;
  const reported = shadow?.reported ?? device.reported;
  if (reported === undefined || (kind === "control" && shadow === undefined))
    return <p class="quiet">Waiting for the gateway …</p>;
  if (!Object.hasOwn(reported, name)) return <p class="warned">The device has not reported {name}.</p>;
  if (kind === "control" && shadow && !shadow.readOnly?.includes(name))
    return <Control device={device} shadow={shadow} name={name} label={titleOf(tile)} range={tile} />;
  return (
    <>
      <p class="reading">
        <strong>{stateText(device, name, reported[name])}</strong>
      </p>
      {kind === "chart" && <Timeline device={device} name={name} range={DAY} />}
    </>
  );
}
