/**
 * What the gateway's own parts raise and report: the error monitor's conditions, plugins, stamps, receivers.
 */

import { ERRORS, type ErrorCode } from "../../../../protocols/table.ts";
import { dueWhile } from "../../../io/every.ts";
import { KINDS } from "../../../model/alerts/kinds.ts";
import type { Finding } from "../../../model/alerts/records.ts";
import type { Report } from "../../../model/ports.ts";
import type { AlertView } from "../../../model/service/alerts.ts";
import { nameOf } from "../../data/state/summary.ts";
import { MINUTE_MS, type Watch, type WatchParts } from "./watch.ts";
import { weakSignalOf } from "./weak-signal.ts";

/** After a start, for the parts to find again what was wrong before it. */
const AGAIN_MS = 30_000;
/** A board that seldom sends has been told the right time after this long. */
const TOLD_MS = 3_600_000;
/** A run of errors is over after so long without one. */
const RUN_MS = 5 * MINUTE_MS;
const PLUGIN_FAILURES = /^PLUGIN_(TRAP|TIMEOUT|MEMORY|OUTPUT|ISOLATED)$/;
/** Conditions that name a device are about its port, except for discards, Modbus and clocks. */
const OF_PORT = {
  cause: "The cable is unplugged, the board is off, or another program is using the port.",
  advice: "Check the cable; `tardi ports` lists what is plugged in.",
};
/** The devices of one bus or hub that fail together are one alert. They are polled one after another. */
const OF_LINK = /^(serial|firmata|modbus) /;
/** Every node raises these alike. They are one condition of the site, which the leader keeps. */
const OF_SITE: ReadonlySet<string> = new Set(["ROLLOUT_STOPPED"]);
const MESSAGE_CHARS_MAX = 2000;

/** Times are monotonic. */
interface Run {
  readonly count: number;
  readonly firstMs: number;
  readonly lastMs: number;
}

export function reportsWatch({ host, findings, alerting, settings, site }: WatchParts): Watch {
  const { monitor, clock, ownership } = host;
  const startedMs = clock.monotonicMs();
  const runs = new Map<string, Run>();

  const take = ({
    id,
    code,
    severity,
    message: whole,
    advice: given,
    raisedMs,
    clearedMs,
    devices: [device] = [],
    reads,
  }: AlertView): void => {
    const isOfSite = OF_SITE.has(code);
    if (isOfSite && !alerting.leads) return;
    if (clearedMs !== undefined) return findings.clear(isOfSite ? id : findings.own(id));
    // What the store has of it from before the start is not known yet, and would be overwritten.
    if (!alerting.site.records.isLoaded && clock.monotonicMs() - startedMs < AGAIN_MS) return;
    // A sleeper's line is silent most of the time; it is missed by its rhythm.
    if (code === "SERIAL_SILENT" && alerting.site.records.all("patience").get(device ?? "")?.goneMs)
      return findings.clear(findings.own(id));
    const row = device === undefined ? undefined : host.row(device);
    // A board's port may vanish while it sleeps. If the board does not return, DEVICE_SILENT says so.
    if (row?.sleep !== undefined && id === `serial ${device}`) return findings.clear(findings.own(id));
    const message = whole.slice(0, MESSAGE_CHARS_MAX);
    const [first = ""] = message.split(/\.(?: |$)/);
    const more = message.slice(first.length + 1).trim();
    const detail = first.replace(`${device}: `, "");
    const summary = row && first.startsWith(`${device}: `) ? `${nameOf(row)}: ${detail}` : first;
    const advice = given ?? (more || (code in KINDS ? "" : ERRORS[code as ErrorCode].help));
    const causedBy = monitor.causeOf(id);
    // A unit that has never answered is set up wrongly, and needs an alert that says which unit it is.
    const isMisaddressed = code === "MODBUS_SILENT" && !row?.counts.readings;
    const link = device && !isMisaddressed && OF_LINK.exec(id)?.[1];
    const finding: Finding = {
      ...{ code: code as ErrorCode, severity, message, summary, sinceMs: raisedMs, foundMs: raisedMs },
      ...(advice && { advice }),
      ...(reads && { reads }),
      ...(given && more && { cause: more }),
      ...(device && { device, ...(!/^(READINGS_DISCARDED|MODBUS_|CLOCK_)/.test(code) && OF_PORT) }),
      // A board on Wi-Fi has a serial link too, whose port is its connection.
      ...(row && /^SERIAL_(SILENT|LOST)$/.test(code) && weakSignalOf(row)),
      ...(link && { group: `link ${link}`, ofMany: "cannot be reached", slackMs: MINUTE_MS }),
      // The advice of a Modbus error is for whoever sets the device up, and this one has worked before.
      ...(link === "modbus" &&
        row?.counts.readings && {
          summary: `${nameOf(row)} cannot be reached`,
          cause: `${detail}.`,
          advice: "Check its power supply and its cable.",
        }),
      // The report of a node that was cut off reaches the leader only when the partition is over.
      ...(code === "ONE_COPY" && site && { follows: [`box ${site.gateway}`] }),
      ...(causedBy !== undefined && { follows: [findings.own(causedBy)] }),
      ...(id.startsWith("rate ") ? { follows: [`rate ${code}`] } : { explains: [`rate ${code}`, id] }),
    };
    if (isOfSite) findings.ofSite(id, finding);
    else findings.ofNode(id, finding);
  };

  const counted = (key: string): Run => {
    const lastMs = clock.monotonicMs();
    const { count = 0, firstMs = lastMs } = runs.get(key) ?? {};
    const run = { count: count + 1, firstMs, lastMs };
    runs.set(key, run);
    return run;
  };

  /** Boards take their time from the gateway, so they are ahead after its own clock was set back. */
  const wasSetBack = (): boolean => {
    const { stepMs = 0, wallMs = 0 } = host.time.lastLargeMove ?? {};
    const leadMs = host.appender.highestStampMs - clock.wallMs();
    return leadMs > RUN_MS || (stepMs < 0 && clock.wallMs() < wallMs - stepMs + TOLD_MS);
  };
  const reported = (code: ErrorCode, { component, device = "" }: Report): void => {
    const row =
      code === "CLOCK_DRIFT" && !wasSetBack() && !findings.has(`clock ${site?.gateway}`)
        ? host.row(device)
        : undefined;
    // Not before a node's own wrong clock would have been found.
    if (row !== undefined && clock.monotonicMs() - counted(`drift ${device}`).firstMs >= RUN_MS)
      findings.ofDevice(`drift ${device}`, row, {
        ...{
          code,
          group: "drift",
          summary: `The clock of ${nameOf(row)} is ahead`,
          ofMany: "have clocks that are ahead",
        },
        ...{ follows: ["clock"], explains: [`rate ${code}`] },
      });
    if (!component.startsWith("plugin ") || !PLUGIN_FAILURES.test(code)) return;
    const key = findings.own(component);
    if (counted(key).count < 5 && code !== "PLUGIN_ISOLATED") return;
    const known = findings.conditions.get(key);
    if (known !== undefined && code !== "PLUGIN_ISOLATED") return;
    findings.ofNode(component, {
      ...{ code, summary: `The ${component} keeps failing, so its messages are skipped` },
      cause: known?.cause ?? (code === "PLUGIN_TIMEOUT" ? KINDS[code].cause : ERRORS[code].help),
      advice: KINDS.PLUGIN_TIMEOUT.advice,
      explains: [`rate ${code}`, "rate BREAKER_OPEN"],
    });
  };

  const lookAtReceivers = (nowMs: number): void => {
    const failures = settings().receivers.flatMap(({ name }) => {
      const failure = alerting.site.notifier.failureOf(name);
      return failure === undefined ? [] : { name, ...failure };
    });
    const lasting = failures.filter(({ sinceMs }) => nowMs - sinceMs >= RUN_MS);
    for (const { name, workedMs, sinceMs, reason } of lasting) {
      // A failure shows only with the next message. So two receivers may have one cause, such as a lost uplink,
      // unless one has worked while the other was failing. They share one alert.
      const together = lasting.filter((one) => one.workedMs <= sinceMs && workedMs <= one.sinceMs);
      const [first] = together.flatMap((one) => findings.conditions.get(`receiver ${one.name}`) ?? []);
      findings.ofSite(`receiver ${name}`, {
        code: "RECEIVER_FAILING",
        group: "receivers",
        ...(first && { sinceMs: first.sinceMs }),
        summary: `Alerts cannot be delivered to ${together.map((one) => one.name).join(" and ")}`,
        cause: reason,
      });
    }
    for (const [key, { code }] of findings.conditions.all())
      if (code === "RECEIVER_FAILING" && !failures.some(({ name }) => key === `receiver ${name}`))
        findings.clear(key);
  };

  for (const alert of monitor.raised()) take(alert);
  // Judged at once: a store that failed ends the process.
  const stops = [monitor.onAlert(take), monitor.onAlert(() => alerting.step()), monitor.onReport(reported)];
  return {
    dueMs: () => dueWhile(runs.size > 0 || monitor.raised().length > 0),
    look: () => {
      const nowMs = clock.monotonicMs();
      for (const alert of monitor.raised()) take(alert);
      for (const [key, { lastMs }] of runs) if (nowMs - lastMs >= RUN_MS) runs.delete(key);
      if (nowMs - startedMs < AGAIN_MS) return;
      for (const [key, { id, code, group, device = "", message }] of findings.conditions.all()) {
        const isOwn = key === findings.own(id) || (OF_SITE.has(code) && alerting.leads);
        const isRun = (isOwn && id.startsWith("plugin ")) || (group === "drift" && ownership.serves(device));
        if (
          isRun
            ? !runs.has(key) && nowMs - startedMs >= RUN_MS
            : isOwn && message !== undefined && !monitor.isRaised(id)
        )
          findings.clear(key);
      }
      if (alerting.leads) lookAtReceivers(nowMs);
    },
    close: () => {
      for (const stop of stops) stop();
    },
  };
}
