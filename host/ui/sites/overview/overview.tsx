/** The first view: what is wrong, and then the sites, or the devices of one site. */

import type { FleetSite } from "../../../fleet/types.ts";
import { nowMs } from "../../clock.ts";
import { AlertCard } from "../../components/alert-card.tsx";
import { Icon } from "../../components/icons.tsx";
import { Empty, Prose } from "../../components/parts.tsx";
import { agoText, bytesText, counted, countText } from "../../format.ts";
import { Alerts } from "../../pages/alerts/alerts.tsx";
import { SITE } from "../../scope.ts";
import type { Words } from "../../site-words.ts";
import { store, useStore } from "../../store.ts";
import { isUnanswered, keyOf, moodOf, mostUrgent, openAlerts } from "../../triage.ts";
import { DeviceList } from "../devices/devices.tsx";
import { Pill, SiteLink, Table } from "../lists.tsx";
import { Rename } from "./rename.tsx";

const ALERTS_SHOWN = 3;

const useSites = () => [...(useStore().fleet?.sites.values() ?? [])];

export function AllAlerts() {
  const sites = useSites();
  return <Alerts sites={SITE ? [] : sites.map(({ site }) => site).sort()} />;
}

export function Overview() {
  const [sites, open] = [useSites(), openAlerts(useStore().model.alerts)];
  const { mood, text } = verdictOf(sites);
  const sum = (of: readonly FleetSite[], key: "devices" | "online"): string =>
    countText(of.reduce((all, one) => all + one[key], 0));
  return (
    <>
      <div class={`verdict ${mood}`}>
        <Icon name={mood} />
        <div>
          <h1>{text}</h1>
          <p class="quiet">
            {store.connection === "lost" && "Last known: "}
            {!SITE &&
              `${sites.filter((one) => conditionOf(one) === "ok").length} of ${counted(sites.length, "site")} without a problem · `}
            {sum(
              sites.filter(({ state }) => state !== "silent"),
              "online",
            )}{" "}
            of {sum(sites, "devices")} devices online
          </p>
        </div>
      </div>
      {mostUrgent(open, ALERTS_SHOWN).map((alert) => (
        <AlertCard key={keyOf(alert)} alert={alert} />
      ))}
      {open.length > ALERTS_SHOWN && (
        <p>
          <a href="#/alerts">See all {open.length} open alerts</a>
        </p>
      )}
      {SITE ? <DeviceList /> : <Sites sites={sites} />}
      {SITE && sites[0] && store.session?.role === "admin" && <Rename of={sites[0]} />}
    </>
  );
}

/** A site's word and colour follow its worst alert, unless its gateway is in a worse state. */
function conditionOf({ state, severity }: FleetSite): string {
  return severity === null || state === "silent" || state === "failed" ? state : severity;
}

function verdictOf(sites: readonly FleetSite[]): Words {
  const open = openAlerts(store.model.alerts);
  const waiting = open.filter(isUnanswered).length;
  const inState = (state: string): number => sites.filter((one) => one.state === state).length;
  const away = sites.reduce((sum, { devices, online }) => sum + devices - online, 0);
  const parts = [
    store.connection === "lost" && "The fleet server is not ready",
    waiting > 0 && `${counted(waiting, "alert needs", "alerts need")} attention`,
    waiting === 0 && open.length > 0 && `${counted(open.length, "alert is", "alerts are")} being handled`,
    ...["silent", "failed", "degraded"].map(
      (state) => inState(state) > 0 && `${counted(inState(state), "site is", "sites are")} ${state}`,
    ),
    away > 0 && `${counted(away, "device is", "devices are")} not online`,
  ].filter(Boolean);
  if (parts.length === 0)
    return inState("ok") === 0
      ? { mood: "plain", text: "Waiting for a site to report" }
      : { mood: "good", text: "All is well" };
  const isBad =
    inState("silent") + inState("failed") > 0 || open.some(({ severity }) => moodOf(severity) === "bad");
  return { mood: isBad ? "bad" : "warned", text: parts.join(" · ") };
}

function Sites({ sites }: { readonly sites: readonly FleetSite[] }) {
  if (sites.length === 0)
    return (
      <Empty title="No site yet">
        <Prose text="Run `tardi fleet add NAME`, and give the site the settings that it prints." />
      </Empty>
    );
  return (
    <div class="panel">
      <Table heads={["Site", "State", "Worst alert", "Devices online", "Backlog", "Last heard"]}>
        {sites.map((one) => (
          <tr key={one.site}>
            <th scope="row">
              <SiteLink site={one.site} /> {one.name !== one.site && <small>id {one.site}</small>}
            </th>
            <td>
              <Pill state={conditionOf(one)} />
            </td>
            <td class="whole">
              {one.worstAlert} {one.openAlerts > 1 && <small>and {one.openAlerts - 1} more</small>}{" "}
              {one.rejected > 0 && <small>{counted(one.rejected, "message")} set aside</small>}
            </td>
            <td data-label="Online">
              {one.state === "silent" ? "?" : countText(one.online)} of {countText(one.devices)}
            </td>
            <td data-label="Backlog">{bytesText(one.backlogBytes)}</td>
            <td data-label="Heard">
              {one.state === "expected" ? "not yet" : agoText(nowMs() - one.lastSeenMs)}
            </td>
          </tr>
        ))}
      </Table>
    </div>
  );
}
