/** Explains a flaw that a trial has shown, and finds the change of the settings that removes it. */

import type { Severity } from "../../../../protocols/table.ts";
import { placeOfSetting } from "../../../config/setting-lines.ts";
import { keyOfName } from "../../../gateway/control/expressions/translation.ts";
import { dotted, type Path } from "../../../io/yaml/path.ts";
import { generalReceivers, matches, rankOf } from "../../../model/alerts/match.ts";
import { RECURRING } from "../../../model/alerts/quiet.ts";
import type { Condition } from "../../../model/alerts/records.ts";
import type { Receiver } from "../../../model/alerts/settings.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import type { Failure } from "./failures.ts";
import { isWatchdogLocal } from "./people.ts";
import { pacesOf } from "./populate.ts";
import { partsOf, type Reader } from "./readers.ts";
import type { Fix } from "./report.ts";
import type { TrialSite } from "./trial-site.ts";

/** A suggested rule lets a metric miss two readings, and some of the third pause. */
const STALE = { pauses: 2.5, spread: 1.1, minutesMin: 5 };

export type Flaw = readonly [reason: string, fix: Fix];

/** What was seen at the end of a trial in which nobody was told. */
export interface Evidence {
  readonly failure: Failure;
  readonly blind: readonly Reader[];
  readonly deadlineMs: number;
  readonly receivers: readonly Receiver[];
  readonly isGatewayDown: boolean;
  readonly raised: readonly AlertView[];
  readonly ignored: readonly Condition[];
}

export function fixForSilence(site: TrialSite, evidence: Evidence): Flaw {
  const { failure, receivers, isGatewayDown, raised, ignored } = evidence;
  if (isGatewayDown && isWatchdogLocal(site.config))
    return [
      "The heartbeat's watchdog runs on the gateway's own machine, and dies with it.",
      change(site, "set", ["heartbeat"], { urlEnv: "HEARTBEAT_URL" }),
    ];
  if (isGatewayDown)
    return [
      "Only an outside watchdog, such as healthchecks.io or Uptime Kuma, can report a dead gateway.",
      heartbeatFix(site),
    ];
  if (receivers.length === 0) {
    const programs = generalReceivers(partsOf(site).settings()).map(({ name }) => name);
    const reason = `Only programs are told (${programs.join(", ")}). If people read one of them, give it repeatMinutes.`;
    return [programs.length === 0 ? "The site has no receiver." : reason, newReceiver(site)];
  }
  const window = (site.config.alerts.maintenance ?? []).findIndex(({ name }) =>
    raised.some(({ silence }) => silence === RECURRING + name),
  );
  if (window >= 0)
    return [
      "If it happens when the quiet hours begin, they shelve its alert. Limit them to a code or to other devices, or remove them.",
      change(site, "remove", ["alerts", "maintenance", window]),
    ];
  const working = receivers.filter(({ name }) => !site.downReceivers.has(name));
  if (working.length === 0 || failure.kind === "receiver")
    return ["No other receiver gets the alert in time.", newReceiver(site)];
  const [alert] = raised.toSorted((a, b) => rankOf(b.severity) - rankOf(a.severity));
  const entry = site.config.alerts.ignore.findIndex(
    (one) => one.unless === undefined && ignored.some((condition) => matches(one, condition)),
  );
  if (entry >= 0)
    return ["The settings ignore its alert.", change(site, "remove", ["alerts", "ignore", entry])];
  return (alert && fixForUnsent(site, working, alert)) || fixForUnnoticed(site, evidence);
}

export function fixForSeverity(site: TrialSite, receiver: Receiver, sent: Severity): Flaw {
  return [
    `The receiver ${receiver.name} would get the alert of a blind rule, but not this one, which has only the severity ${sent}.`,
    change(site, "set", [...pathOf(site, receiver), "severity"], sent),
  ];
}

export function fixForInterlock(site: TrialSite, interlock: Reader, failure: Failure): Flaw {
  const { name, path, inputs, device } = interlock;
  const entry = site.config.interlocks?.[Number(path.at(-1))];
  const reason = `The interlock ${name} is blind, and does not engage`;
  const lost = inputs.filter((input) => failure.takes(input, interlock));
  if ((entry?.ifUnknown ?? "engage") !== "engage")
    return [
      `${reason}, because it has ifUnknown: ${entry?.ifUnknown}.`,
      change(site, "set", [...path, "ifUnknown"], "engage"),
    ];
  const holds = `${reason}, because nothing shows that its sensor is lost.`;
  const signs = [...new Set(lost.map((input) => input.device))].map((id) =>
    signOfLoss(site, id, id === device),
  );
  if (signs.includes(undefined))
    return [
      holds,
      advice("Give the device a last will, or let the interlock read a metric that it reports regularly."),
    ];
  return [holds, change(site, "set", [...path, "while"], [`(${entry?.while})`, ...signs].join(" or "))];
}

/** Returns an expression that is true once a device without a last will has missed its reports. */
function signOfLoss(site: TrialSite, id: string, isOwn: boolean): string | undefined {
  const metric = pacesOf(site, id)[0]?.metric.replaceAll("-", "_");
  return metric && `not known(${isOwn ? "" : `device("${id}").`}${metric})`;
}

/** Returns whether a receiver's device, tag and place let an alert about one of these devices through. */
export function takesDevices(site: TrialSite, receiver: Receiver, devices: readonly string[]): boolean {
  const host = site.nodes.find(({ isRunning }) => isRunning)?.host;
  return (devices.length > 0 ? devices : [""]).some((device) => {
    const { tags = [], place = "" } = host?.row(device) ?? {};
    return matches(receiver, { device, tags, place });
  });
}

/** Returns undefined if a receiver takes the alert, which has then only come too late. */
function fixForUnsent(site: TrialSite, receivers: readonly Receiver[], alert: AlertView): Flaw | undefined {
  const { code, severity, devices = [] } = alert;
  const raised = `The gateway raises ${code} with the severity ${severity}`;
  if (severity === "info") return undefined;
  const [receiver] = receivers
    .filter((one) => takesDevices(site, one, devices))
    .toSorted((a, b) => (a.afterMinutes ?? 0) - (b.afterMinutes ?? 0) || leastRankOf(a) - leastRankOf(b));
  if (receiver === undefined)
    return [`${raised}, but every receiver is limited to other devices.`, newReceiver(site)];
  if (leastRankOf(receiver) > rankOf(severity))
    return [
      `${raised}, but the receiver ${receiver.name} takes only ${receiver.severity} alerts.`,
      change(site, "set", [...pathOf(site, receiver), "severity"], severity),
    ];
  if (!receiver.afterMinutes) return undefined;
  return [
    `${raised}, but the receiver ${receiver.name} waits for ${receiver.afterMinutes} minutes.`,
    change(site, "remove", [...pathOf(site, receiver), "afterMinutes"]),
  ];
}

function fixForUnnoticed(site: TrialSite, { failure, blind, deadlineMs }: Evidence): Flaw {
  const reason = "The gateway does not notice it in time.";
  const { silentSeconds, waitSeconds } = site.config.alerts;
  if (1000 * waitSeconds >= deadlineMs / 2)
    return [reason, change(site, "remove", ["alerts", "waitSeconds"])];
  if (failure.kind !== "sensor" && 1000 * silentSeconds >= deadlineMs / 2)
    return [reason, change(site, "remove", ["alerts", "silentSeconds"])];
  const isLost = (device: string, metric: string): boolean =>
    failure.takes({ device, key: keyOfName(metric), isMetric: true }, { kind: "rule" });
  const [stopped] = failure.devices.flatMap((device) =>
    pacesOf(site, device).flatMap((pace) => (isLost(device, pace.metric) ? { device, ...pace } : [])),
  );
  if (stopped === undefined)
    return [
      reason,
      advice(
        failure.kind === "sensor"
          ? "No reading stops. Let the app leave out impossible values, or add a rule for the value that it then sends."
          : "The device sends no regular reading. Give it a last will, or let it report its battery or its uptime.",
      ),
    ];
  const { device, metric, pauseMs } = stopped;
  const minutes = Math.max(Math.ceil((STALE.pauses * pauseMs) / 60_000), STALE.minutesMin);
  if (60_000 * minutes >= deadlineMs)
    return [reason, advice(`Let ${device} report more often, or allow more time with --within.`)];
  const isCritical = blind.some(({ severity }) => severity === "critical");
  // One rule also covers the alike devices, if they share a tag with nothing slower.
  const isCovered = ({ id }: { readonly id: string }): boolean =>
    pacesOf(site, id).some((pace) => pace.metric === metric && pace.pauseMs <= STALE.spread * pauseMs);
  const tag = site.gateway
    .device(device)
    ?.tags?.find((one) => partsOf(site).sources.rowsOf({ tag: one }).every(isCovered));
  const rule = {
    name: `no ${metric} from ${tag ?? device}`,
    ...(tag === undefined ? { device } : { tag }),
    metric,
    staleSeconds: `${minutes}m`,
    ...(isCritical && { severity: "critical" }),
  };
  return [reason, change(site, "add", ["alerts", "rules"], rule)];
}

function heartbeatFix(site: TrialSite): Fix {
  return site.config.heartbeat === undefined
    ? change(site, "set", ["heartbeat"], { urlEnv: "HEARTBEAT_URL" })
    : change(site, "remove", ["heartbeat", "everySeconds"]);
}

function newReceiver(site: TrialSite): Fix {
  const taken = site.config.alerts.receivers.map(({ name }) => name);
  const name = ["phone", "deputy"].find((one) => !taken.includes(one)) ?? `phone-${taken.length + 1}`;
  const urlEnv = `${name.toUpperCase().replace("-", "_")}_NTFY`;
  return change(site, "add", ["alerts", "receivers"], { name, type: "ntfy", urlEnv });
}

function leastRankOf({ severity = "warning" }: Receiver): number {
  return rankOf(severity);
}

function pathOf(site: TrialSite, { name }: Receiver): Path {
  return ["alerts", "receivers", site.config.alerts.receivers.findIndex((one) => one.name === name)];
}

function advice(text: string): Fix {
  return { action: "advice", text };
}

function change(site: TrialSite, action: "add" | "set" | "remove", path: Path, value?: unknown): Fix {
  const key = dotted(path);
  const place = placeOfSetting(site.config, path).slice(0, -key.length).replace(/: $/, "");
  return { action, key, ...(value !== undefined && { value }), ...(place && { place }) };
}
