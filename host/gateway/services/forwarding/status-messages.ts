/** The messages that describe the present: a device's status, an alert, and the site's health. */

import type { Generation } from "../../../../protocols/uplink.ts";
import { limitsOf } from "../../../model/alerts/limits.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import type { DeviceSummary } from "../../../model/service/devices.ts";
import type { GatewayInfo } from "../../../model/service/service.ts";
import { shownDesired } from "../../data/state/shown-desired.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { type UplinkMessage, uplinkMessage } from "./forwarder-message.ts";

export function deviceStatus(host: GatewayHost, device: string, isForFleet: boolean): UplinkMessage {
  const head = { type: "status", device, timeMs: Math.round(host.clock.wallMs()) };
  const [summary, row] = [host.queries.device(device), host.row(device)];
  if (summary === undefined || row === undefined) return uplinkMessage({ ...head, presence: "removed" });
  const { state, lastSeenMs, board, app, version, label, place, tags, commands } = summary;
  return uplinkMessage({
    ...head,
    presence: state,
    stopped: summary.stopped,
    lastSeenMs: Math.round(lastSeenMs),
    board,
    app,
    version,
    label,
    place,
    tags,
    commands,
    values: row.values,
    reported: row.reported.entries,
    ...shownDesired(row),
    ...(isForFleet && detailsForFleet(host, summary)),
  });
}

/** What a fleet server needs for its pages, its reports and its desired states. */
function detailsForFleet({ queries }: GatewayHost, device: DeviceSummary): object {
  const { rules } = queries.rules();
  const meanings = device.metrics.map(({ unit, value, timeMs, ...meaning }) => ({
    ...meaning,
    ...limitsOf(rules, device, meaning.name),
  }));
  const corrections = queries.corrections(device.id).filter(({ undone }) => !undone);
  return {
    meanings: meanings.filter((one) => Object.keys(one).length > 1),
    boot: device.boot,
    states: device.states,
    arguments: device.arguments,
    firmware: device.firmware ?? null,
    ...(device.firmware && {
      checksSavedValues: device.checksSavedValues,
      programCalls: device.programCalls,
      pins: device.pins.map(({ pin, mode }) => ({ pin, mode })),
    }),
    commandLabels: device.commandLabels,
    takesLargeTables: device.takesLargeTables,
    revision: device.revision,
    ...(corrections.length > 0 && {
      corrections: corrections.map(({ id, by, madeMs, comment, ...facts }) => facts),
    }),
  };
}

/** An alert that fires this long after its silence has ended is worth a notification. */
const OUTLASTS_MS = 30_000;

export function alertMessage(
  { clock }: GatewayHost,
  { history = [], ...view }: AlertView,
  isForFleet: boolean,
): UplinkMessage {
  // A fleet server may learn of an alert only after its end. It has seen the uplink's own outage for itself.
  const last = history.findLast(({ step }) => /raised|silenced|maintenance/.test(step));
  const outlastsSilence =
    last?.step === "unsilenced" && (view.endedMs ?? view.clearedMs ?? 0) > last.timeMs + OUTLASTS_MS;
  const isHeard = last?.step === "raised" || outlastsSilence || history.some(({ to }) => to);
  const isNews = isForFleet && view.clearedMs !== undefined && view.code !== "FORWARD_BLOCKED" && isHeard;
  const timeMs = Math.round(clock.wallMs());
  return uplinkMessage({ type: "alert", timeMs, alert: { ...view, ...(isNews && { isNews }) } });
}

export interface UplinkState extends Pick<NonNullable<GatewayInfo["forwarder"]>, "backlogBytes"> {
  /** Set if the site compares its data with the fleet server's by itself. */
  readonly compares?: true;
  /** The id of the log, by which a fleet server notices that a site's name was edited. */
  readonly log?: string;
  /** Where the site must begin again if the server's database loses what came after this message. */
  readonly position?: string | undefined;
  /** Only a fleet server gets the time zone, and the digests of the rules that the site has from it. */
  readonly timeZone?: string;
  readonly rules?: Readonly<Record<string, number>> | undefined;
  /** The site's silence is as severe as this, which is the highest severity of its rules. */
  readonly watchedSeverity?: string;
  readonly generation?: Generation | null;
  readonly delivery: string | undefined;
  /** "failed" means that requests are turned on, but that the broker does not let them through. */
  readonly requests: "off" | "viewer" | "operator" | "failed";
}

export function siteHealth({ site, clock, queries }: GatewayHost, uplink: UplinkState): UplinkMessage {
  const { version, totals, shared } = queries.info();
  const { state, checks, cluster, openAlerts = 0 } = queries.health();
  const problems = [...checks, ...(cluster?.checks ?? [])].filter(({ ok }) => !ok);
  return uplinkMessage({
    type: "site",
    site,
    timeMs: Math.round(clock.wallMs()),
    state: state === "ok" && problems.length > 0 ? "degraded" : state,
    problems: problems.map(({ name, detail }) => `${name}: ${detail}`),
    version,
    node: shared?.gateway,
    nodes: shared?.gateways,
    devices: totals.devices,
    online: totals.online,
    openAlerts,
    ...uplink,
  });
}
