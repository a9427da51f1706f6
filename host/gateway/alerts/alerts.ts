/**
 * Errors and alerts of the gateway, its devices and its site.
 *
 *   watches/ ──► conditions ──► grouping ──► lifecycle ──► notifier ──► receivers
 *   each node     one a device   one alert    who answered,   the leader alone
 *                or node         a cause      who is called
 */

import { dueWhile } from "../../io/every.ts";
import { listQuiet } from "../../model/alerts/quiet.ts";
import { isOpen, keyOf } from "../../model/alerts/records.ts";
import { type AlertSettings, type AlertsOptions, DEFAULT_SETTINGS } from "../../model/alerts/settings.ts";
import { codeOf, reportError } from "../../model/ports.ts";
import type { AlertService, Silence } from "../../model/service/alerts.ts";
import type { MachineResources } from "../../model/service/machine.ts";
import { Sources } from "../control/expressions/sources.ts";
import type { Feature } from "../feature-api/feature.ts";
import { limitedAlert } from "./alert-filter.ts";
import { AlertLog } from "./alert-log.ts";
import { alertTopic } from "./alert-topic.ts";
import { Alerting } from "./alerting.ts";
import { Blindness } from "./blindness.ts";
import { DeviceErrors } from "./device-errors.ts";
import { DeviceExpressions } from "./device-expressions.ts";
import { FileRecords } from "./file-records.ts";
import { Findings } from "./findings.ts";
import { Heartbeat } from "./heartbeat.ts";
import { occurrences } from "./recurring.ts";
import { previewRule } from "./rules/preview.ts";
import { Silences } from "./silences.ts";
import { tagTopics } from "./tag-topics.ts";
import { testReceivers } from "./test-receiver.ts";
import { absenceWatch, readLastAlive } from "./watches/absence.ts";
import { appValuesWatch } from "./watches/app-values.ts";
import { batteryForecastWatch } from "./watches/battery-forecast.ts";
import { boardClocksWatch } from "./watches/board-clocks.ts";
import { boardGroupsWatch } from "./watches/board-groups.ts";
import { clockWatch } from "./watches/clock.ts";
import { combinedRulesWatch } from "./watches/combined-rules.ts";
import { crashesWatch } from "./watches/crashes.ts";
import { diskForecastWatch } from "./watches/disk-forecast.ts";
import { idleRulesWatch } from "./watches/idle-rules.ts";
import { machineWatch } from "./watches/machine.ts";
import { nodesWatch } from "./watches/nodes.ts";
import { ownRulesWatch } from "./watches/own-rules.ts";
import { possibleHazardsWatch } from "./watches/possible-hazards.ts";
import { proxyWatch } from "./watches/proxy.ts";
import { reportsWatch } from "./watches/reports.ts";
import { resourcesWatch } from "./watches/resources.ts";
import { Rounds } from "./watches/rounds.ts";
import { rulesWatch } from "./watches/rules.ts";
import { sensorsWatch } from "./watches/sensors.ts";
import { severeEventsWatch } from "./watches/severe-events.ts";
import { silenceWatch } from "./watches/silence.ts";

const WATCHES = [
  reportsWatch,
  nodesWatch,
  machineWatch,
  clockWatch,
  boardClocksWatch,
  boardGroupsWatch,
  appValuesWatch,
  absenceWatch,
  crashesWatch,
  silenceWatch,
  sensorsWatch,
  possibleHazardsWatch,
  severeEventsWatch,
  rulesWatch,
  ownRulesWatch,
  combinedRulesWatch,
  idleRulesWatch,
  resourcesWatch,
  diskForecastWatch,
  batteryForecastWatch,
  proxyWatch,
];

/** While the monitor has one of these conditions, no new readings reach the rules. */
const STOPS_JUDGING = ["broker", "disk-full", "failed"];

export const alerts: Feature<
  keyof AlertService | "errors",
  { readonly alerts?: AlertsOptions; readonly machine?: () => MachineResources }
> = async (host) => {
  const { alerts: options = {}, machine = () => ({}) } = host;
  // The rules in force are the site's own and those of its fleet server.
  const settings = (): AlertSettings => ({
    ...DEFAULT_SETTINGS,
    ...options.settings?.(),
    rules: host.queries.rules().rules,
  });
  const { monitor, appender, events, projection, logger } = host;
  const { site, proxyProblems, limitedTags = () => [] } = options;
  const file = new FileRecords(host.disk);
  const damage = await file.load().catch((error: Error) => {
    if (codeOf(error) !== "STATE_CORRUPT") throw error;
    reportError(monitor, "alerts", error);
    return error.message;
  });
  if (file.damagedPatienceLines > 0)
    logger.warn(
      "patience.log has damaged lines, so the gateway learns again how long some devices are usually silent",
      { lines: file.damagedPatienceLines },
    );
  const lastAliveMs = await readLastAlive(host.disk);
  monitor.restore(projection.alerts);
  if (damage) monitor.raise("alerts-damaged", { code: "STATE_CORRUPT", message: damage });
  const logged = new Set(projection.alerts.map(keyOf));
  const alertLog = new AlertLog(appender, monitor);
  // The first step publishes alerts before `host.queries` has these answers.
  const listed: Pick<AlertService, "alerts" | "alertFor"> = {
    alerts: () => alerting.alerts(),
    alertFor: (alert, visible) => limitedAlert(alert, visible, alerting.backgroundOf(alert)),
  };
  const topic = alertTopic(host, listed.alerts);
  const customers = tagTopics(host, listed, limitedTags);
  const recurring = (timeMs = host.clock.wallMs()): readonly Silence[] =>
    occurrences(settings().maintenance, host.timeZone, timeMs);
  const alerting: Alerting = new Alerting(host, {
    ...{ file, site, settings, recurring },
    onAlert: (alert, isTurn) => {
      events.emit({ type: "alert", offset: -1, alert });
      topic.changed();
      customers.changed();
      host.meter.gauge("tardigrade_alerts_active", alerting.alerts().filter(isOpen).length);
      if (!isTurn || (isOpen(alert) && logged.has(keyOf(alert)))) return;
      alertLog.add(alert);
      const fields = { code: alert.code, alert: alert.id };
      if (alert.clearedMs === undefined) logger.warn(`alert raised: ${alert.message}`, fields);
      else logger.info(`alert cleared: ${alert.message}`, fields);
    },
  });
  const sources = new Sources(host);
  const blindness = new Blindness(sources, settings);
  const expressions = new DeviceExpressions(sources, settings);
  const findings = new Findings(host, alerting.site.conditions, site?.gateway, { expressions, blindness });
  const parts = { host, findings, alerting, sources, settings, site, machine, proxyProblems, lastAliveMs };
  const watches = WATCHES.map((open) => open(parts));
  const rounds = new Rounds(host);
  const deviceErrors = new DeviceErrors(monitor);
  const silences = new Silences(alerting.site.records, host, recurring);
  const heartbeat = new Heartbeat(host, alerting.site.notifier);
  alerting.step();
  return {
    name: "alerts",
    service: parts,
    stored: (applied, isOwn) => {
      rounds.applied(applied);
      sources.applied(applied, isOwn);
      // A device that has lost a tag must leave that customer's retained list at once.
      if (applied.some(({ type }) => type === "edited")) customers.changed();
    },
    observed: (device) => rounds.visit(device),
    applied: (applied) => {
      for (const watch of watches) watch.applied?.(applied);
      deviceErrors.applied(applied);
    },
    copied: (applied) => {
      for (const watch of watches) watch.copied?.(applied);
    },
    presence: (device, state) => {
      rounds.visit(device);
      for (const watch of watches) watch.presence?.(device, state);
    },
    cutOff: (device, unansweredMs) => {
      for (const watch of watches) watch.cutOff?.(device, unansweredMs);
    },
    unstored: (device) => {
      for (const watch of watches) watch.unstored?.(device);
    },
    brokerUp: () => {
      topic.publish();
      customers.publish();
    },
    ownershipGained: () => {
      topic.publish();
      customers.publish();
      for (const watch of watches) watch.ownershipGained?.();
    },
    dueMs: () => {
      const { isCalm, notifier } = alerting.site;
      if (!isCalm || rounds.takesTurns || notifier.isBusy) return dueWhile(true);
      return Math.min(sources.dueMs, heartbeat.dueMs(settings()), ...watches.map((watch) => watch.dueMs()));
    },
    tick: () => {
      sources.tick();
      const { served, due } = rounds.next(findings.devices());
      for (const watch of watches) watch.look(served, due);
      findings.followDevices();
      findings.followSuspects();
      findings.followRules();
      alerting.step();
      if (alerting.leads && !STOPS_JUDGING.some((id) => monitor.isRaised(id))) heartbeat.beat(settings());
      topic.tick();
      customers.tick();
      alertLog.flush();
      if (served.length > 0) file.prepare();
      void alerting.save();
    },
    answers: {
      errors: () => monitor.errors(),
      ...listed,
      acknowledge: (id, remark) => alerting.acknowledge(id, remark),
      quiet: () =>
        listQuiet({
          alerts: alerting.alerts(),
          silences: silences.list(),
          devices: host.queries.devices({ withoutMetrics: true }),
          settings: settings(),
        }),
      silences: () => silences.list(),
      silence: (request) => silences.add(request),
      unsilence: (id, remark) => silences.end(id, remark),
      previewRule: (rule, options) => host.longReads.run(previewRule(rule, sources.forPreview()), options),
      undelivered: () => alerting.undelivered(),
      watchedSeverity: () => blindness.severityOfSite(),
      testReceivers: () => testReceivers(settings(), host),
    },
    close: async () => {
      customers.close();
      await Promise.all([...watches.map((watch) => watch.close?.()), alerting.close()]);
      await file.close();
    },
  };
};
