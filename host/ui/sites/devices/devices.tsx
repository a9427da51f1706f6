/** Devices with their values, which can be sorted by one: as a list, and as a tile of a dashboard. */

import { type Loaded, useAnswer } from "../../answer.ts";
import { Choice, SearchField } from "../../components/fields.tsx";
import { Severity, StateMark } from "../../components/parts.tsx";
import { ReadingAge, readingText } from "../../components/reading-age.tsx";
import { TileView, titleOf } from "../../pages/dashboards/tile.tsx";
import { type Params, setParams, useRoute, withQuery } from "../../route.ts";
import { ROOT } from "../../scope.ts";
import { SERIES_MAX, seriesKey } from "../../series.ts";
import { siteName, store } from "../../store.ts";
import { alertsByDevice } from "../../triage.ts";
import { mainValues, nameOfValue, stateText } from "../../values.ts";
import { idOf, type ShownDevice } from "../known-devices.ts";
import { REFRESH_MS, SiteLink, Table } from "../lists.tsx";

const LIMITS = { first: 50, most: 1000, ranked: 10 };
const ORDERS = [
  ["highest", "highest first"],
  ["lowest", "lowest first"],
] as const;

export function useDevices(search: Params): Loaded<{ devices: ShownDevice[] }> {
  return useAnswer<{ devices: ShownDevice[] }>(withQuery("api/fleet/devices", search), {
    againMs: REFRESH_MS,
  });
}

export function Devices() {
  return (
    <>
      <h1>Devices</h1>
      <DeviceList />
    </>
  );
}

export function DeviceList() {
  const {
    place = "",
    search: text = place,
    tag = "",
    sort = "",
    order = "highest",
    limit = LIMITS.first,
  } = Object.fromEntries(useRoute().params);
  const devices = useDevices({ text, tag, sort, order, limit }).answer?.devices;
  const known = [...(devices ?? []), ...store.model.devices.values()];
  const tags = known.flatMap((one) => one.tags ?? []).sort();
  const metrics = known.flatMap((one) => one.metrics.map(({ name }) => name)).sort();
  const lines =
    devices?.slice(0, SERIES_MAX).map((one) => seriesKey({ device: idOf(one), metric: sort })) ?? [];
  const alerts = alertsByDevice(store.model.alerts);
  return (
    <>
      <search class="filters">
        <SearchField
          value={text}
          hint="id, name, place, tag, app, site"
          onChange={(search) => setParams({ search, place: "" })}
        />
        <Choice
          label="Tag"
          value={tag}
          options={[["", "all"], ...tags]}
          onChange={(one) => setParams({ tag: one })}
        />
        <Choice
          label="Sort by"
          value={sort}
          options={[["", "site and id"], ...metrics]}
          onChange={(one) => setParams({ sort: one })}
        />
        {sort && (
          <Choice
            label="Order"
            value={order}
            options={ORDERS}
            onChange={(one) => setParams({ order: one })}
          />
        )}
        {sort && (
          <a class="button" href={withQuery("#/charts", { s: lines })}>
            Compare
          </a>
        )}
      </search>
      <div class="panel">
        <Table heads={["Device", "Site", "State", "Values", "Firmware"]}>
          {devices?.map((device) => (
            <tr key={idOf(device)}>
              <th scope="row">
                <Name device={device} severity={alerts.get(idOf(device))?.severity} />
              </th>
              <td>
                <SiteLink site={device.site} /> <small>{device.place}</small>
              </td>
              <td>
                <StateMark device={device} />
              </td>
              <td class={`whole values ${device.state === "online" ? "" : "quiet"}`}>
                <Values device={device} first={sort} />
              </td>
              <td class="quiet">
                {device.app} {device.version}
              </td>
            </tr>
          ))}
        </Table>
        {devices?.length === 0 && (
          <p class="quiet">No device matches. The search matches the beginnings of words.</p>
        )}
        {devices !== undefined && devices.length >= Number(limit) / 2 && (
          <p class="quiet">
            The list has at most {limit} devices.{" "}
            {Number(limit) < LIMITS.most && (
              <button type="button" onClick={() => setParams({ limit: LIMITS.most })}>
                Show more
              </button>
            )}
          </p>
        )}
      </div>
    </>
  );
}

function Name({
  device: { site, id, label },
  severity,
}: {
  readonly device: ShownDevice;
  readonly severity: string | undefined;
}) {
  return (
    <span>
      <a href={`${ROOT}sites/${site}/#/device/${id}`}>{label || id}</a>{" "}
      {severity && <Severity of={severity} />}
    </span>
  );
}

function Values({ device, first }: { readonly device: ShownDevice; readonly first: string }) {
  const values = new Set([...device.metrics.filter(({ name }) => name === first), ...mainValues(device, 3)]);
  return [...values].map((one) =>
    typeof one === "string" ? (
      <span key={`state ${one}`}>
        {stateText(device, one, device.reported?.[one]).slice(0, 40)}{" "}
        <small>{nameOfValue(device, one)}</small>
      </span>
    ) : (
      <span key={one.name}>
        {one.name === first ? (
          <strong>{readingText(idOf(device), one)}</strong>
        ) : (
          readingText(idOf(device), one)
        )}{" "}
        <small>{nameOfValue(device, one.name)}</small>{" "}
        <ReadingAge device={idOf(device)} metric={one} isBrief />
      </span>
    ),
  );
}

export const FleetTile: typeof TileView = (props) =>
  props.tile.device.startsWith("tag:") ? <Ranking {...props} /> : <TileView {...props} />;

const Ranking: typeof TileView = ({ tile, children }) => {
  const search = { tag: tile.device.slice("tag:".length), sort: tile.name };
  const [devices, alerts] = [
    useDevices({ ...search, limit: LIMITS.ranked }).answer?.devices,
    alertsByDevice(store.model.alerts),
  ];
  return (
    <li class="panel tile double">
      <h2>{titleOf(tile)}</h2>
      <small>
        <a href={withQuery("#/devices", search)}>{tile.device}, highest first</a>
      </small>
      {devices?.length === 0 && <p class="warned">No device with this tag has the metric {tile.name}.</p>}
      <ol class="ranking">
        {devices?.map((device) =>
          device.metrics
            .filter(({ name }) => name === tile.name)
            .map((metric) => (
              <li key={idOf(device)}>
                <Name device={device} severity={alerts.get(idOf(device))?.severity} />{" "}
                <small>{siteName(device.site)}</small>
                {(device.state !== "online" || device.stopped) && <StateMark device={device} />}
                <ReadingAge device={idOf(device)} metric={metric} isBrief />{" "}
                <strong>{readingText(idOf(device), metric)}</strong>
              </li>
            )),
        )}
      </ol>
      {children}
    </li>
  );
};
