/** The first view: what is wrong, then the fleet. */
import type { DeviceSummary } from "../../../model/service/devices.ts";
import { AlertCard } from "../../components/alert-card.tsx";
import { Choice, CsvButton, SearchField } from "../../components/fields.tsx";
import { Icon } from "../../components/icons.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Empty } from "../../components/parts.tsx";
import { SiteLine } from "../../components/site.tsx";
import {
  FACET_NAMES,
  FACETS,
  type Facet,
  type FleetQuery,
  fleetQueryOf,
  NO_FILTER,
  select,
  type Tally,
  talliesOf,
} from "../../fleet-query.ts";
import { counted, countText, numberText } from "../../format.ts";
import { RATE_MS } from "../../model.ts";
import { setParams, useRoute, withQuery } from "../../route.ts";
import { seriesKeysOf } from "../../series.ts";
import { store, useStore } from "../../store.ts";
import { isUnreported, keyOf, mostUrgent, openAlerts } from "../../triage.ts";
import { UnmatchedTopics } from "../device/raw-messages.tsx";
import { FleetTable } from "./fleet-table.tsx";
import { Group } from "./group.tsx";

const Connect = lazy(async () => (await import("../setup/connect.tsx")).Connect);

const ALERTS_SHOWN = 3;
const TILES_MAX = 12;
const STATES = [
  ["", "all"],
  ["alert", "with an alert"],
  ["offline", "not online"],
  ["online", "online"],
] as const;

type Facets = readonly { readonly facet: Facet; readonly tallies: readonly Tally[] }[];

export function DeviceList() {
  const { model, session } = useStore();
  return (
    <>
      <Trouble />
      {model.devices.size > 0 ? (
        <Devices />
      ) : session?.role === "admin" ? (
        <Connect />
      ) : (
        <Empty title="No device yet">
          {session?.tags
            ? `You see the devices with the tag ${session.tags.join(" or ")}. An operator of the site can tag yours.`
            : "An admin can connect devices under Setup."}
        </Empty>
      )}
      {model.devices.size === 0 && !store.isLimited && <UnmatchedTopics />}
    </>
  );
}

function Devices() {
  const { model } = useStore();
  const query = fleetQueryOf(useRoute().params);
  const devices = select(model, query);
  const facets = FACET_NAMES.map((facet) => ({ facet, tallies: talliesOf(model, facet) })).filter(
    ({ facet, tallies }) => tallies.length > 0 || query[facet] !== "",
  );
  return (
    <>
      <Tiles facets={facets} query={query} />
      <search class="filters">
        <SearchField
          value={query.search}
          hint="id, name, place, tag, firmware"
          onChange={(search) => setParams({ search })}
        />
        <Choice
          label="State"
          value={query.state}
          options={STATES}
          onChange={(state) => setParams({ state })}
        />
        {facets.map(({ facet, tallies }) => (
          <Choice
            key={facet}
            label={FACETS[facet].label}
            value={query[facet]}
            options={[["", "all"], ...tallies.map(({ name }) => name)]}
            onChange={(name) => setParams({ [facet]: name })}
          />
        ))}
        <output class="count">
          {devices.length} of {model.devices.size}
        </output>
        <a class="button" href={withQuery("#/charts", { s: seriesKeysOf(devices) })}>
          <Icon name="charts" /> Compare
        </a>
        <CsvButton name="devices" rows={() => csvOf(devices)} />
      </search>
      {query.tag === "" ? null : (
        <Group
          key={query.tag}
          tag={query.tag}
          devices={[...model.devices.values()].filter(({ tags }) => tags?.includes(query.tag))}
        />
      )}
      {devices.length === 0 ? (
        <Empty title="Nothing matches">
          No device matches all of these filters.{" "}
          <button type="button" onClick={() => setParams(NO_FILTER)}>
            Show all
          </button>
        </Empty>
      ) : (
        <FleetTable devices={devices} query={query} />
      )}
    </>
  );
}

function Trouble() {
  const { model, verdict } = useStore();
  const open = openAlerts(model.alerts);
  return (
    <>
      <div class={`verdict ${verdict.mood}`}>
        <Icon name={verdict.mood} />
        <div>
          <h1>{verdict.text}</h1>
          <p class="quiet">{totalsText()}</p>
          <SiteLine />
        </div>
      </div>
      {mostUrgent(open, ALERTS_SHOWN).map((alert) => (
        <AlertCard key={keyOf(alert)} alert={alert} />
      ))}
      {open.length > ALERTS_SHOWN && <a href="#/alerts">See all {open.length} open alerts</a>}
    </>
  );
}

function totalsText(): string {
  const { devices, rates, averagedMs, info, silences } = store.model;
  const known = [...devices.values()].filter((device) => !isUnreported(device));
  if (store.connection === "lost") return `The state of ${counted(devices.size, "device")} is unknown.`;
  const rate = [...rates.values()].reduce((sum, one) => sum + one, 0);
  const { dropped = 0, refused = 0 } = info?.totals ?? {};
  return [
    `${countText(known.filter(({ state }) => state === "online").length)} of ${countText(known.length)} online`,
    devices.size > known.length && `${countText(devices.size - known.length)} not reported by their nodes`,
    // A page that has just opened does not know the rate of devices that send seldom.
    (rate > 0 || averagedMs >= RATE_MS) && `${numberText(Number(rate.toPrecision(2)))} readings/s`,
    dropped > 0 && `${countText(dropped)} dropped by devices`,
    refused > 0 && `${countText(refused)} refused`,
    silences.length > 0 && `${counted(silences.length, "silence")} set`,
  ]
    .filter(Boolean)
    .join(" · ");
}

/** A tile for each place, tag or group, those in trouble first; a click filters by it. */
function Tiles({ facets, query }: { readonly facets: Facets; readonly query: FleetQuery }) {
  const by = useRoute().params.get("by");
  const { facet = "group", tallies = [] } = facets.find((one) => one.facet === by) ?? facets[0] ?? {};
  const shown = tallies.toSorted((a, b) => b.troubled - a.troubled).slice(0, TILES_MAX);
  return (
    <>
      <div class="heading">
        <h2>Devices</h2>
        {tallies.length > TILES_MAX && <small>{tallies.length - TILES_MAX} more in the filter below</small>}
        {facets.length > 1 && (
          <div class="segments">
            {facets.map((one) => (
              <button
                key={one.facet}
                type="button"
                aria-pressed={one.facet === facet}
                onClick={() => setParams({ by: one.facet })}
              >
                by {one.facet}
              </button>
            ))}
          </div>
        )}
      </div>
      <div class="tiles">
        {shown.map(({ name, count, troubled }) => (
          <button
            key={name}
            type="button"
            aria-pressed={query[facet] === name}
            onClick={() => setParams({ [facet]: query[facet] === name ? "" : name })}
          >
            <strong>{name}</strong>
            <small class={troubled > 0 ? "said bad" : ""}>
              {troubled > 0
                ? `${countText(troubled)} of ${countText(count)} with problems`
                : counted(count, "device")}
            </small>
            <span class="bar">
              {troubled > 0 && <span style={{ width: `${(100 * troubled) / count}%` }} />}
            </span>
          </button>
        ))}
      </div>
    </>
  );
}

function csvOf(devices: readonly DeviceSummary[]): unknown[][] {
  return [
    "device,name,state,place,tags,app,version,board,last seen,readings,dropped,errors".split(","),
    ...devices.map(({ id, label, state, place, tags, app, version, board, lastSeenMs, counts }) => [
      ...[id, label, state, place, tags?.join(" "), app, version, board, new Date(lastSeenMs)],
      ...[counts.readings, counts.dropped, counts.errors],
    ]),
  ];
}
