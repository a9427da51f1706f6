/**
 * The fleet server's dashboard. At / it shows all sites. At /sites/NAME/ the server has a gateway's routes,
 * so the gateway's own components work there unchanged.
 */

import { render } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import type { Session } from "../../api/schemas.ts";
import type { FleetSite } from "../../fleet/types.ts";
import { every, monotonicMs } from "../clock.ts";
import { CrashOverview } from "../components/crashes.tsx";
import { Banner } from "../components/loading.tsx";
import { Navigation } from "../components/navigation.tsx";
import { unlessSilent } from "../freshness.ts";
import { Audit } from "../pages/audit/audit.tsx";
import { Charts } from "../pages/charts/charts.tsx";
import { Dashboards } from "../pages/dashboards/dashboards.tsx";
import { Surroundings } from "../pages/dashboards/surroundings.tsx";
import { Login, Who } from "../pages/login/login.tsx";
import { Logs } from "../pages/logs/logs.tsx";
import { Period } from "../pages/period/period.tsx";
import { Reports } from "../pages/reports/reports.tsx";
import { Access } from "../pages/setup/access.tsx";
import { Wall } from "../pages/wall/wall.tsx";
import { watchPresses } from "../presses.ts";
import { useRoute, useScrollMemory } from "../route.ts";
import { ROOT, SITE } from "../scope.ts";
import { ask, siteName, store, useStore } from "../store.ts";
import { isUnanswered } from "../triage.ts";
import { DesiredStates } from "./changes/desired.tsx";
import { Jobs } from "./changes/jobs.tsx";
import { Devices, FleetTile } from "./devices/devices.tsx";
import { SiteDevice } from "./devices/site-device.tsx";
import { KnownDevices, pathOf } from "./known-devices.ts";
import { REFRESH_MS } from "./lists.tsx";
import { AllAlerts, Overview } from "./overview/overview.tsx";

const ALERTS = { path: "/alerts", name: "Alerts", icon: "alerts", Content: AllAlerts } as const;
const CHARTS = { path: "/charts", name: "Charts", icon: "charts", Content: Charts } as const;
const REPORTS = { path: "/reports", name: "Reports", icon: "report", Content: Reports } as const;
const FLEET_VIEWS = [
  { path: "/", name: "Sites", icon: "gateway", Content: Overview },
  ALERTS,
  { path: "/devices", name: "Devices", icon: "fleet", Content: Devices },
  { path: "/dashboards", name: "Dashboards", icon: "tiles", Content: Dashboards },
  REPORTS,
  { ...CHARTS, group: "Diagnose" },
  { path: "/crashes", name: "Crashes", icon: "warned", Content: CrashesPage, group: "Diagnose" },
  { path: "/desired", name: "Desired state", icon: "setup", Content: DesiredStates, group: "Manage" },
  { path: "/jobs", name: "Jobs", icon: "download", Content: Jobs, group: "Manage" },
  { path: "/access", name: "Access", icon: "setup", Content: AccessPage, group: "Manage", isForAdmins: true },
  { path: "/audit", name: "Audit", icon: "audit", Content: Audit, group: "Manage", isForAdmins: true },
] as const;
const SITE_VIEWS = [
  { path: "/", name: "Devices", icon: "fleet", Content: Overview },
  ALERTS,
  CHARTS,
  REPORTS,
  { path: "/logs", name: "Logs", icon: "logs", Content: Logs },
] as const;
const VIEWS = SITE === undefined ? FLEET_VIEWS : SITE_VIEWS;
const devices = new KnownDevices();
const surroundings = { TileView: FleetTile, readTag: (tag: string) => devices.readTag(tag) };
let problem = "";

const read = async (path: string): Promise<void> => void Object.assign(store.model, await ask(path));

/** Only a site knows its own silences, and it may be unable to answer. */
async function readAlerts(): Promise<void> {
  await Promise.all([read("api/alerts"), read("api/silences").catch(ignoring(OUTAGES, "UNAUTHORIZED"))]);
  store.changed();
}

async function readSites(): Promise<void> {
  const { sites } = await ask<{ sites: FleetSite[] }>("api/fleet/sites");
  if (store.fleet) store.fleet.sites = new Map(sites.map((one) => [one.site, one]));
}

async function refresh(): Promise<void> {
  try {
    const session = await unlessSilent(ask<Session>("api/session"));
    // No view is shown before the alerts are known, because it would say that all is well.
    await unlessSilent(
      Promise.all([
        SITE === undefined ? readAlerts() : read("api/alerts"),
        readSites().then(() => devices.refresh()),
      ]),
    );
    if (store.session === undefined && SITE !== undefined)
      readAlerts().catch(ignoring(OUTAGES, "UNAUTHORIZED"));
    store.session = session;
    await unlessSilent(ask("readyz"));
    if (store.connection === "lost") store.loadAgain();
    [store.connection, problem] = ["live", ""];
    store.answeredMs = monotonicMs();
  } catch (error) {
    if (store.connection !== "login" || store.session !== undefined) store.connection = "lost";
    problem =
      Object(error).code === "FORBIDDEN"
        ? Object(error).message
        : "The fleet server, its broker or its database does not answer, so the data shown may be out of date.";
  }
  store.changed();
}

function CrashesPage() {
  return (
    <>
      <h1>Crashes</h1>
      <CrashOverview />
    </>
  );
}

function AccessPage() {
  return (
    <>
      <h1>Access</h1>
      <Access />
    </>
  );
}

function App() {
  const { connection, session, model } = useStore();
  const { path } = useRoute();
  useScrollMemory(path);
  const name = SITE && siteName(SITE);
  const waiting = session === undefined ? 0 : model.alerts.filter(isUnanswered).length;
  useLayoutEffect(() => {
    document.title = `${waiting > 0 ? `(${waiting}) ` : ""}${name ?? "All sites"} – Tardigrade`;
  }, [waiting, name]);
  useLayoutEffect(() => {
    const [, site, id] = /^\/device\/([a-z0-9-]+)\/([a-z0-9-]+)$/.exec(path) ?? [];
    if (site !== undefined) location.replace(`${ROOT}sites/${site}/#/device/${id}`);
  }, [path]);
  if (path === "/wall" && SITE === undefined) return <Wall open={refresh} />;
  const device = SITE && /^\/device\/([a-z0-9-]+)$/.exec(path)?.[1];
  const Content =
    path === "/period" ? Period : (VIEWS.find((view) => view.path === path) ?? VIEWS[0]).Content;
  return (
    <>
      <header>
        <strong class="brand">
          Tardigrade <small>{name ?? "all sites"}</small>
        </strong>
        <Navigation views={VIEWS} waiting={waiting} />
        <span class="grow" />
        {SITE !== undefined && <a href={ROOT}>All sites</a>}
        {session?.authentication && <Who name={session.name} role={session.role} />}
      </header>
      <Banner lost={problem} />
      <main id="main" tabIndex={-1} class={connection === "lost" ? "stale" : undefined}>
        {connection === "login" ? (
          <Login
            hint="Enter your name and password, or only a token. An admin creates them under Access, or with `tardi fleet user add`."
            open={refresh}
          />
        ) : (
          session && (device ? <SiteDevice key={device} id={device} /> : <Content />)
        )}
      </main>
    </>
  );
}

store.fleet = { isAllSites: SITE === undefined, pathOf, readAlerts, refresh, sites: new Map() };
Object.assign(store.model, { devices });
const root = document.getElementById("app");
if (root !== null)
  render(
    <Surroundings.Provider value={surroundings}>
      <App />
    </Surroundings.Provider>,
    root,
  );
every(REFRESH_MS, () => void (store.connection !== "login" && refresh()));
watchPresses();
void refresh();
