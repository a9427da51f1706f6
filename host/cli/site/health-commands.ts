/** `tardi health` and `tardi recovery`. */
import { checkDeviceId } from "../../../protocols/topic.ts";
import { systemClock } from "../../io/clock.ts";
import type { HealthChange, HealthCheck } from "../../model/service/health.ts";
import type { RecoveryChange } from "../../model/service/recovery.ts";
import { age, green, print, printJson, red, table } from "../../terminal/output.ts";
import { type SiteOptions, withBridge } from "./site-commands.ts";

/** `--json` has them all. */
const CHANGES_SHOWN = 10;

export async function healthCommand(options: SiteOptions): Promise<void> {
  const [health, history] = await withBridge(options, (bridge) =>
    Promise.all([bridge.request("health"), bridge.request("health/history")]),
  );
  if (options.json) return printJson({ ...health, history });
  printHealth(`Gateway: ${health.summary}`, health.checks, history.gateway);
  printResources(health.resources);
  if (health.cluster)
    printHealth(`\nCluster: ${health.cluster.state}`, health.cluster.checks, history.cluster);
}

export async function deviceHealthCommand(device: string, options: SiteOptions): Promise<void> {
  checkDeviceId(device);
  const [health, { resources }] = await withBridge(options, (bridge) =>
    Promise.all([bridge.request("device/health", { device }), bridge.request("device", { device })]),
  );
  if (options.json) return printJson({ ...health, resources });
  const alerts = health.openAlerts > 0 ? `; open alerts: ${health.openAlerts}` : "";
  printHealth(`${device}: ${health.state}${alerts}`, health.checks, health.history);
  printResources(resources);
}

export async function recoveryCommand(
  options: SiteOptions,
  change?: Omit<RecoveryChange, "by">,
): Promise<void> {
  // A request that names a device is answered by the node that serves it.
  const device = change?.kind === "link" || change?.kind === "app" ? change.target : undefined;
  const view = await withBridge(options, (bridge) =>
    change === undefined ? bridge.request("recovery") : bridge.request("recovery/set", { ...change, device }),
  );
  if (options.json) return printJson(view);
  const switches = view.switches.map(({ kind, target = "all", enabled }) => [
    kind,
    target,
    enabled ? green("on") : red("off"),
  ]);
  print(table(["restart", "of", "is"], switches));
  if (change !== undefined) return;
  const rows = view.actions.map(({ lastMs, kind, target, outcome, count, message, by }) => [
    ago(lastMs),
    `${kind} ${target}`,
    outcome,
    count,
    by === undefined ? message : `${message} (${by})`,
  ]);
  print(
    `\n${rows.length === 0 ? "No automatic recovery has been needed." : table(["when", "what", "outcome", "times", ""], rows)}`,
  );
}

function printHealth(head: string, checks: readonly HealthCheck[], history: readonly HealthChange[]): void {
  const rows = checks.map(({ name, ok, detail }) => [name, ok ? green("ok") : red("fails"), detail]);
  const changes = history
    .slice(0, CHANGES_SHOWN)
    .map(({ timeMs, state, reasons }) => [ago(timeMs), state, reasons.join("; ")]);
  print(`${head}\n\n${table(["check", "", ""], rows)}`);
  if (changes.length > 0) print(`\n${table(["when", "became", ""], changes)}`);
}

function printResources(resources: object = {}): void {
  const rows = Object.entries(resources).map(([name, value]: [string, number]) => {
    if (name === "timeMs") return ["told", ago(value)];
    const [, what = name, unit = ""] = /^(.*?)(Bytes|Share|Years|Ms|C|V)?$/.exec(name) ?? [];
    return [
      what.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`),
      UNITS[unit]?.(value) ?? `${value}`,
    ];
  });
  if (rows.length > 0) print(`\n${table(["resource", ""], rows)}`);
}

/** By the end of a figure's name. */
const UNITS: Readonly<Record<string, (value: number) => string>> = {
  Bytes: (value) => (value < 1e6 ? `${value} B` : `${Math.round(value / 1e6)} MB`),
  Share: (value) => `${(value * 100).toFixed(1)} %`,
  Years: (value) => `about ${value} years, at this rate of writing`,
  Ms: (value) => `${value} ms`,
  C: (value) => `${value} °C`,
  V: (value) => `${value} V`,
};

function ago(timeMs: number): string {
  return `${age(systemClock().wallMs() - timeMs)} ago`;
}
