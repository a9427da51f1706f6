/** The lists of sites, devices and alerts. */
import type { ComponentChildren } from "preact";
import type { FleetAlert, FleetDevice, FleetSite } from "../../fleet/types.ts";
import { nowMs } from "../clock.ts";
import { SearchField } from "../fields.tsx";
import { agoText, bytesText, countText } from "../format.ts";
import { Empty, Figure, Prose, Severity, StateMark } from "../parts.tsx";
import { usePolled } from "../polled.ts";
import { setParams, useRoute, withQuery } from "../route.ts";
import { useStore } from "../store.ts";
import { keyOf, openAlerts, titleOf } from "../triage.ts";

export const SITE = /\/sites\/([a-z0-9-]+)\/$/.exec(location.pathname)?.[1];
export const ROOT = SITE === undefined ? "./" : "../../";
export const REFRESH_MS = 3000;
const MOODS: Readonly<Record<string, string>> = {
  ok: "good",
  done: "good",
  degraded: "warned",
  stopped: "warned",
  silent: "bad",
  failed: "bad",
};

export function Pill({ state }: { readonly state: string }) {
  return <span class={`pill ${MOODS[state] ?? "plain"}`}>{state}</span>;
}

export function SiteLink({ site, view = "" }: { readonly site: string; readonly view?: string }) {
  return <a href={`${ROOT}sites/${site}/#/${view}`}>{site}</a>;
}

export function Table({
  heads,
  children,
}: {
  readonly heads: readonly string[];
  readonly children: ComponentChildren;
}) {
  return (
    <table class="plain dense">
      <thead>
        <tr>
          {heads.map((head) => (
            <th key={head} scope="col">
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}

export function Sites() {
  const sites = usePolled<{ sites: FleetSite[] }>("api/fleet/sites", undefined, REFRESH_MS)[0]?.sites;
  if (sites === undefined) return <p>Loading …</p>;
  const sum = (key: "devices" | "openAlerts"): string =>
    countText(sites.reduce((all, one) => all + one[key], 0));
  return (
    <>
      <h1>Sites</h1>
      <dl class="summary">
        <Figure
          label="Healthy sites"
          value={`${sites.filter(({ state }) => state === "ok").length} of ${sites.length}`}
        />
        <Figure label="Devices" value={sum("devices")} />
        <Figure label="Open alerts" value={sum("openAlerts")} />
      </dl>
      <div class="panel">
        <Table heads={["Site", "Health", "Devices online", "Alerts", "Backlog", "Last heard"]}>
          {sites.map((one) => (
            <tr key={one.site}>
              <th scope="row">
                <SiteLink site={one.site} />
              </th>
              <td>
                <Pill state={one.state} />{" "}
                {one.rejected > 0 && <small>{countText(one.rejected)} messages set aside</small>}
              </td>
              <td>
                {one.state === "silent" ? "?" : countText(one.online)} of {countText(one.devices)}
              </td>
              <td>{one.openAlerts}</td>
              <td>{bytesText(one.backlogBytes)}</td>
              <td>{agoText(nowMs() - one.lastSeenMs)}</td>
            </tr>
          ))}
        </Table>
        {sites.length === 0 && (
          <Empty title="No site has reported yet">
            <Prose text="Give a site `forward.preset: fleet`, and this server's broker as `forward.url`." />
          </Empty>
        )}
      </div>
    </>
  );
}

export function Devices() {
  const { params } = useRoute();
  const text = params.get("search") ?? params.get("place") ?? "";
  const devices = usePolled<{ devices: FleetDevice[] }>(
    withQuery("api/fleet/devices", { text }),
    undefined,
    REFRESH_MS,
  )[0]?.devices;
  return (
    <>
      <h1>Devices</h1>
      <search class="filters">
        <SearchField
          value={text}
          hint="id, name, place, tag, app, site"
          onChange={(search) => setParams({ search, place: "" })}
        />
      </search>
      <div class="panel">
        <Table heads={["Device", "Site", "State", "Firmware", "Place"]}>
          {devices?.map(({ id, site, label, state, app, version, place }) => (
            <tr key={`${site} ${id}`}>
              <th scope="row">
                <a href={`${ROOT}sites/${site}/#/device/${id}`}>{label || id}</a> <small>{label && id}</small>
              </th>
              <td>
                <SiteLink site={site} />
              </td>
              <td>
                <StateMark state={state} />
              </td>
              <td>
                {app} {version}
              </td>
              <td>{place}</td>
            </tr>
          ))}
        </Table>
        <p class="quiet">
          {devices?.length === 0 ? "No device matches. " : ""}The search matches the beginnings of words, and
          shows at most 50 devices.
        </p>
      </div>
    </>
  );
}

export function AllAlerts() {
  const alerts = openAlerts(useStore().model.alerts) as FleetAlert[];
  return (
    <>
      <h1>Alerts</h1>
      <div class="panel">
        <Table heads={["Site", "Severity", "Alert", "Raised"]}>
          {alerts.map((alert) => (
            <tr key={`${alert.site} ${keyOf(alert)}`}>
              <th scope="row">
                <SiteLink site={alert.site} view="alerts" />
              </th>
              <td>
                <Severity of={alert.severity} />
              </td>
              <td>{titleOf(alert)}</td>
              <td>{agoText(nowMs() - alert.raisedMs)}</td>
            </tr>
          ))}
        </Table>
        {alerts.length === 0 && <p class="quiet">No alert is open at any site.</p>}
      </div>
    </>
  );
}
