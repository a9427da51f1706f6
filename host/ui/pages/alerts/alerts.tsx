/** All alerts of the site, open or resolved, and what keeps them quiet. */
import type { AlertView } from "../../../model/service/alerts.ts";
import { AlertCard } from "../../components/alert-card.tsx";
import { Choice, CsvButton, SearchField } from "../../components/fields.tsx";
import { Empty } from "../../components/parts.tsx";
import { QuietList } from "../../components/quiet.tsx";
import { setParams, useRoute } from "../../route.ts";
import { store, useStore } from "../../store.ts";
import { isUnanswered, keyOf, openAlerts, stateOf, titleOf } from "../../triage.ts";
import { UndeliveredList } from "./undelivered.tsx";

const CARDS_MAX = 200;

/** A fleet server's page gives the names of its sites. */
export function Alerts({ sites = [] }: { readonly sites?: readonly string[] }) {
  const { model } = useStore();
  const { params } = useRoute();
  const [search, state] = [params.get("search") ?? "", params.get("state") ?? "open"];
  const open = openAlerts(model.alerts);
  const resolved = model.alerts.filter((alert) => stateOf(alert) === "resolved");
  const lists = new Map(
    Object.entries({ open, unanswered: open.filter(isUnanswered), resolved, all: [...open, ...resolved] }),
  );
  const words = search.toLowerCase().split(/\s+/);
  const found = (lists.get(state) ?? []).filter(
    ({ id, code, severity, message, place = "", devices = [] }) => {
      const text =
        `${store.fleet ? id : ""} ${code} ${severity} ${message} ${place} ${devices.join(" ")}`.toLowerCase();
      return words.every((word) => text.includes(word));
    },
  );
  return (
    <>
      <h1>Alerts</h1>
      <search class="filters">
        <SearchField
          value={search}
          hint="device, place, cause, code"
          onChange={(text) => setParams({ search: text })}
        />
        <Choice
          label="State"
          value={state}
          options={[...lists].map(([name, { length }]) => [name, `${name} (${length})`])}
          onChange={(name) => setParams({ state: name })}
        />
        <CsvButton name="alerts" rows={() => csvOf(found)} />
      </search>
      {found.length === 0 && (
        <Empty title={search === "" && state === "open" ? "No open alert" : "Nothing matches"}>
          <a href="#/alerts?state=all">See all alerts, resolved ones too</a>
        </Empty>
      )}
      {found.slice(0, CARDS_MAX).map((alert) => (
        <AlertCard key={keyOf(alert)} alert={alert} />
      ))}
      {found.length > CARDS_MAX && (
        <p>{found.length - CARDS_MAX} more. Narrow the search, or download the CSV.</p>
      )}
      {/* A fleet server would have to ask the site, which may be silent. */}
      {(store.fleet?.isAllSites ?? true) && !store.isLimited && <UndeliveredList />}
      <QuietList sites={sites} />
    </>
  );
}

function csvOf(alerts: readonly AlertView[]): unknown[][] {
  return [
    "raised,resolved,state,severity,code,summary,cause,next step,place,devices,acknowledged by,notes"
      .split(",")
      .concat(store.fleet ? "site" : []),
    ...alerts.map((alert) => [
      ...[new Date(alert.raisedMs), alert.clearedMs && new Date(alert.clearedMs), stateOf(alert)],
      ...[alert.severity, alert.code, titleOf(alert), alert.cause, alert.advice],
      ...[alert.place, alert.devices?.join(" ")],
      alert.history?.findLast(({ step }) => step === "acknowledged")?.by,
      alert.history
        ?.flatMap(({ by, comment }) => (comment ? `${by ? `${by}: ` : ""}${comment}` : []))
        .join("; "),
      ...("site" in alert ? [alert.site] : []),
    ]),
  ];
}
