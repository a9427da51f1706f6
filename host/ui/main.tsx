/** The page: which view the address names, around it the state of the connection and of whoever looks. */

import { render } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { isClockSimulated, nowMs } from "./clock.ts";
import { Icon } from "./components/icons.tsx";
import { lazy } from "./components/lazy.tsx";
import { Banner, Pending } from "./components/loading.tsx";
import { Navigation } from "./components/navigation.tsx";
import { dateTimeText } from "./format.ts";
import { Alerts } from "./pages/alerts/alerts.tsx";
import { DeviceList } from "./pages/devices/device-list.tsx";
import { Login, Who } from "./pages/login/login.tsx";
import { watchPresses } from "./presses.ts";
import { useRoute, useScrollMemory } from "./route.ts";
import { store, useStore } from "./store.ts";
import { isUnanswered } from "./triage.ts";

const THEME_KEY = "tardigrade-theme";

const Audit = lazy(async () => (await import("./pages/audit/audit.tsx")).Audit);
const Automations = lazy(async () => (await import("./pages/automations/automations.tsx")).Automations);
const Charts = lazy(async () => (await import("./pages/charts/charts.tsx")).Charts);
const Dashboards = lazy(async () => (await import("./pages/dashboards/dashboards.tsx")).Dashboards);
const Device = lazy(async () => (await import("./pages/device/device.tsx")).Device);
const Errors = lazy(async () => (await import("./pages/gateway/gateway.tsx")).Errors);
const Firmware = lazy(async () => (await import("./pages/firmware/firmware.tsx")).Firmware);
const Gateway = lazy(async () => (await import("./pages/gateway/gateway.tsx")).Gateway);
const Insight = lazy(async () => (await import("./pages/insight/insight.tsx")).Insight);
const Logs = lazy(async () => (await import("./pages/logs/logs.tsx")).Logs);
const Period = lazy(async () => (await import("./pages/period/period.tsx")).Period);
const Reports = lazy(async () => (await import("./pages/reports/reports.tsx")).Reports);
const Settings = lazy(async () => (await import("./pages/settings/settings.tsx")).Settings);
const Setup = lazy(async () => (await import("./pages/setup/setup.tsx")).Setup);
const Traces = lazy(async () => (await import("./pages/traces/traces.tsx")).Traces);
const Wall = lazy(async () => (await import("./pages/wall/wall.tsx")).Wall);

const VIEWS = [
  { path: "/", name: "Devices", icon: "fleet", Content: DeviceList, keepsLimit: true },
  { path: "/alerts", name: "Alerts", icon: "alerts", Content: Alerts, keepsLimit: true },
  { path: "/dashboards", name: "Dashboards", icon: "tiles", Content: Dashboards, keepsLimit: true },
  { path: "/charts", name: "Charts", icon: "charts", Content: Charts, keepsLimit: true },
  { path: "/reports", name: "Reports", icon: "report", Content: Reports, keepsLimit: true },
  { path: "/logs", name: "Logs", icon: "logs", Content: Logs, group: "Diagnose", keepsLimit: true },
  { path: "/automations", name: "Automations", icon: "bolt", Content: Automations, group: "Manage" },
  { path: "/insight", name: "Insight", icon: "insight", Content: Insight, group: "Diagnose" },
  { path: "/traces", name: "Traces", icon: "traces", Content: Traces, group: "Diagnose" },
  { path: "/firmware", name: "Firmware", icon: "download", Content: Firmware, group: "Manage" },
  { path: "/gateway", name: "Gateway", icon: "gateway", Content: Gateway, group: "Diagnose" },
  { path: "/errors", name: "Errors", icon: "warned", Content: Errors, group: "Diagnose" },
  { path: "/audit", name: "Audit", icon: "audit", Content: Audit, group: "Manage", isForAdmins: true },
  { path: "/setup", name: "Setup", icon: "setup", Content: Setup, group: "Manage", isForAdmins: true },
] as const;
const TAB_COLORS = { good: "seagreen", plain: "gray", warned: "orange", bad: "crimson" } as const;

/** A log-in that is limited to tags gets only the views that say `keepsLimit`. */
function allowedViews(): readonly (typeof VIEWS)[number][] {
  return VIEWS.filter((view) => !store.isLimited || "keepsLimit" in view);
}

function View({ path }: { readonly path: string }) {
  const device = /^\/device\/([a-z0-9-]+)$/.exec(path)?.[1];
  if (device !== undefined) return <Device key={device} id={device} />;
  if (path === "/period") return <Period />;
  if (path === "/settings" && !store.isLimited) return <Settings />;
  const { Content } = allowedViews().find((view) => view.path === path) ?? VIEWS[0];
  return <Content />;
}

/** The tab's title and icon tell of trouble while another tab is in front. */
function useTab(title: string, color: string): void {
  useLayoutEffect(() => {
    document.title = title;
    const dot = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="-8 -8 16 16"><circle r="7" fill="${color}"/></svg>`;
    document
      .querySelector('link[rel="icon"]')
      ?.setAttribute("href", `data:image/svg+xml,${encodeURIComponent(dot)}`);
  }, [title, color]);
}

function App() {
  const { connection, session, model, verdict, isLoaded } = useStore();
  const { path } = useRoute();
  const waiting = connection === "login" ? 0 : model.alerts.filter(isUnanswered).length;
  const name = VIEWS.find((view) => view.path === path)?.name ?? path.split("/").at(-1);
  useTab(
    `${waiting > 0 ? `(${waiting}) ` : ""}${name} – ${model.info?.site ?? "Tardigrade"}`,
    TAB_COLORS[verdict.mood],
  );
  useScrollMemory(path);
  if (path === "/wall") return <Wall open={() => store.open()} />;
  return (
    <>
      <header>
        <button type="button" class="skip" onClick={skip}>
          Skip to content
        </button>
        <strong class="brand">
          Tardigrade <small>{session?.tags?.join(", ") ?? model.info?.site}</small>
        </strong>
        <Navigation views={allowedViews()} waiting={waiting} />
        <span class={`connection ${connection}`}>
          {connection === "live" && isClockSimulated()
            ? `simulated, ${dateTimeText(nowMs())}`
            : CONNECTIONS[connection]}
        </span>
        {session?.authentication ? <Who name={session.name} role={session.role} /> : null}
        <button type="button" class="theme" onClick={toggleTheme} aria-label="Light or dark">
          <Icon name="theme" />
        </button>
      </header>
      <Banner lost="The gateway does not answer, so the data shown may be out of date. The dashboard reconnects automatically.">
        {waiting > 0 && `Unacknowledged alerts: ${waiting}`}
      </Banner>
      <main id="main" tabIndex={-1} class={connection === "lost" ? "stale" : undefined}>
        {connection === "login" ? (
          <Login />
        ) : isLoaded ? (
          <View path={path} />
        ) : (
          connection !== "lost" && <Pending />
        )}
      </main>
    </>
  );
}

const CONNECTIONS = {
  connecting: "connecting …",
  live: "live",
  lost: "not connected",
  login: "not logged in",
} as const;

function skip(): void {
  document.querySelector<HTMLElement>("main")?.focus();
}

function toggleTheme(): void {
  const root = document.documentElement;
  const dark =
    root.dataset.theme === undefined
      ? matchMedia("(prefers-color-scheme: dark)").matches
      : root.dataset.theme === "dark";
  root.dataset.theme = dark ? "light" : "dark";
  localStorage.setItem(THEME_KEY, root.dataset.theme);
  store.changed();
}

const theme = localStorage.getItem(THEME_KEY);
if (theme === "light" || theme === "dark") document.documentElement.dataset.theme = theme;
const root = document.getElementById("app");
if (root !== null) render(<App />, root);
watchPresses();
store.start();
