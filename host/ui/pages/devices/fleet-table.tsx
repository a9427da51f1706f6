/**
 * A row a device. Rows stand in blocks, and a block far from the screen is only as much empty room as it
 * took when it was last seen. So thousands scroll smoothly, and a row may be as high as its words need.
 */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { AlertView } from "../../../model/service/service.ts";
import { nowMs } from "../../clock.ts";
import { StateMark } from "../../components/parts.tsx";
import { ReadingAge, readingText } from "../../components/reading-age.tsx";
import type { FleetQuery, SortKey } from "../../fleet-query.ts";
import { agoText, numberText } from "../../format.ts";
import { isLostToGroup } from "../../group-members.ts";
import { setParams } from "../../route.ts";
import { store } from "../../store.ts";
import { alertsByDevice, moodOf } from "../../triage.ts";
import { mainValues, nameOfValue, stateText } from "../../values.ts";

const BLOCK_ROWS = 20;
const ROW_GUESS_PX = 52;
const NEAR = { rootMargin: "500px 0px" };
const VALUES_SHOWN = 3;
const TEXT_CHARS_MAX = 40;
const COLUMNS: readonly (readonly [key: SortKey | undefined, label: string, kind: string])[] = [
  ["state", "State", "presence"],
  ["id", "Device", "id"],
  ["place", "Place and tags", "place"],
  [undefined, "Newest values", "values"],
  ["seen", "Last seen", "number seen"],
  ["app", "Firmware", "app wide"],
  ["rate", "Rate", "number widest"],
  ["dropped", "Dropped", "number widest"],
  ["errors", "Errors", "number wide"],
];

/** By block. It outlives the view, so that Back finds the same row at the same height. */
const rowHeightsPx: number[] = [];

export function FleetTable({
  devices,
  query,
}: {
  readonly devices: readonly DeviceSummary[];
  readonly query: FleetQuery;
}) {
  const alerts = alertsByDevice(store.model.alerts);
  const { sort, descending } = query;
  const order = descending ? "descending" : "ascending";
  return (
    <table class="fleet" aria-label="Devices" aria-rowcount={devices.length + 1}>
      <thead>
        <tr aria-rowindex={1}>
          {COLUMNS.map(([key, label, kind]) => (
            <th key={label} class={kind} scope="col" aria-sort={key === sort ? order : undefined}>
              {key === undefined ? (
                label
              ) : (
                <button
                  type="button"
                  onClick={() => setParams({ sort: key, order: key === sort && !descending ? "down" : "" })}
                >
                  {label}
                  {key === sort && <span aria-hidden="true">{descending ? "↓" : "↑"}</span>}
                </button>
              )}
            </th>
          ))}
        </tr>
      </thead>
      {Array.from({ length: Math.ceil(devices.length / BLOCK_ROWS) }, (_, index) => {
        const first = index * BLOCK_ROWS;
        const rows = () =>
          devices
            .slice(first, first + BLOCK_ROWS)
            .map((device, at) => (
              <Row key={device.id} device={device} alert={alerts.get(device.id)} index={first + at + 2} />
            ));
        return (
          <Block key={first} index={index} count={Math.min(BLOCK_ROWS, devices.length - first)} rows={rows} />
        );
      })}
    </table>
  );
}

function Block({
  index,
  count,
  rows,
}: {
  readonly index: number;
  readonly count: number;
  readonly rows: () => ComponentChildren;
}) {
  const body = useRef<HTMLTableSectionElement>(null);
  const [isNear, setNear] = useState(false);
  useLayoutEffect(() => {
    const element = body.current;
    if (element === null) return;
    const near = new IntersectionObserver((seen) => setNear(seen.at(-1)?.isIntersecting === true), NEAR);
    near.observe(element);
    return () => near.disconnect();
  }, []);
  useLayoutEffect(() => {
    if (!isNear || body.current === null) return;
    const sized = new ResizeObserver(([seen]) => {
      if (seen?.contentRect.height) rowHeightsPx[index] = seen.contentRect.height / count;
    });
    sized.observe(body.current);
    return () => sized.disconnect();
  }, [isNear, index, count]);
  // The first is always there, as the keyboard's way in.
  const isShown = isNear || index === 0;
  const height = isShown ? "" : `${count * (rowHeightsPx[index] ?? ROW_GUESS_PX)}px`;
  return (
    <tbody ref={body} style={{ height }}>
      {isShown && rows()}
    </tbody>
  );
}

function Row({
  device,
  alert,
  index,
}: {
  readonly device: DeviceSummary;
  readonly alert: AlertView | undefined;
  readonly index: number;
}) {
  const { id, label, place, tags, state, app, version, board, lastSeenMs, counts } = device;
  // Its last values would show a second board on duty.
  const isLost = isLostToGroup(device);
  const values = isLost ? [] : mainValues(device, VALUES_SHOWN);
  return (
    <tr aria-rowindex={index} data-device={id}>
      <td class="presence">
        <StateMark device={device} />
      </td>
      <td class="id">
        <a href={`#/device/${id}`}>{label ?? id}</a>{" "}
        <small>
          {label !== undefined && id}{" "}
          {alert !== undefined && (
            <span class={`pill ${moodOf(alert.severity)}`}>
              {alert.code.toLowerCase().replaceAll("_", " ")}
            </span>
          )}
        </small>
      </td>
      <td class="place">
        {place} <small>{tags?.join(", ")}</small>
        {device.isOutOfService && <small> (out of service)</small>}
      </td>
      <td class={state === "offline" ? "values quiet" : "values"}>
        {isLost && <small>Its group no longer hears it.</small>}
        {values
          .filter((one) => typeof one === "string")
          .map((name) => (
            <span key={`state ${name}`}>
              {stateText(device, name, device.reported?.[name]).slice(0, TEXT_CHARS_MAX)}{" "}
              <small>{nameOfValue(device, name)}</small>
            </span>
          ))}
        {values
          .filter((one) => typeof one !== "string")
          .map(({ name, value, unit, timeMs }) => (
            <span key={name}>
              {readingText(id, { name, value, unit })} <small>{nameOfValue(device, name)}</small>{" "}
              <ReadingAge device={id} metric={{ name, timeMs }} isBrief />
            </span>
          ))}
      </td>
      <td class="number seen">{agoText(nowMs() - lastSeenMs)}</td>
      <td class="app wide">
        {app} {version} <small>{board !== app && board}</small>
      </td>
      <td class="number widest">{numberText(Math.round((store.model.rates.get(id) ?? 0) * 10) / 10)}/s</td>
      <td class={`number widest ${counts.dropped > 0 ? "warned" : "quiet"}`}>{numberText(counts.dropped)}</td>
      <td class={`number wide ${counts.errors > 0 ? "warned" : "quiet"}`}>{numberText(counts.errors)}</td>
    </tr>
  );
}
