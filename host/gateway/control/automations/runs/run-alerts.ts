/**
 * Shows the alerts in the runners' records as conditions. They are stored with their runs first, so a node
 * that dies cannot skip a step and lose the alert about it.
 */
import { isIgnored } from "../../../../model/alerts/match.ts";
import { isNotice, isOpen } from "../../../../model/alerts/records.ts";
import type { AlertParts } from "../../alert-parts.ts";
import { writerText } from "../wording.ts";
import { isWithdrawn, stepOf } from "./notices.ts";
import type { RunAlert, StateRecord } from "./records.ts";
import { PROBLEM, type Runner } from "./runner.ts";

const PREFIX = "automation ";
/** An alert stays open for `least`. A problem ends with the next good run, or after `most`. */
const OPEN_MS = { least: 300_000, most: 86_400_000 };
/** A record with more notices than this does not wait for the next look to get rid of the old ones. */
const CROWDED = 8;

interface Shown {
  readonly runner: Runner;
  readonly key: string;
  readonly alert: RunAlert;
  /** Monotonic. */
  readonly shownMs: number;
}

export class RunAlerts {
  readonly #parts: AlertParts;
  /** By the key of the condition. */
  readonly #shown = new Map<string, Shown>();
  #isReleasing = false;
  /** A notice may have been withdrawn while others were being released. */
  #isReleaseDue = false;

  constructor(parts: AlertParts) {
    this.#parts = parts;
  }

  show(runner: Runner, alerts: StateRecord["alerts"]): void {
    for (const [key, alert] of Object.entries(alerts)) {
      if (runner.record.alerts[key] === undefined) continue;
      const id = idOf(runner, key);
      const known = this.#shown.get(id);
      const shownMs =
        known?.alert.count === alert.count ? known.shownMs : this.#parts.host.clock.monotonicMs();
      const shown = { runner, key, alert, shownMs };
      this.#shown.set(id, shown);
      this.#raise(id, shown);
    }
    const all = Object.values(alerts);
    if (all.length > CROWDED || all.some(isWithdrawn)) void this.#releaseNotices();
  }

  look(): void {
    const { findings } = this.#parts;
    const { clock } = this.#parts.host;
    for (const [id, shown] of this.#shown) {
      const { runner, key, alert, shownMs } = shown;
      const ageMs = clock.monotonicMs() - shownMs;
      const isStale = !runner.automation || Math.max(ageMs, clock.wallMs() - alert.timeMs) > OPEN_MS.most;
      if (key !== PROBLEM || ageMs < OPEN_MS.least || !(alert.isOver || (isStale && !runner.record.run)))
        this.#raise(id, shown);
      else if ((runner.record.alerts[key] ?? alert) === alert) this.#remove(id, shown);
    }
    if (this.#shown.size > 0) void this.#releaseNotices();
    for (const id of findings.conditions.all().keys())
      if (id.startsWith(PREFIX) && !this.#shown.has(id)) findings.clear(id);
  }

  /** Removes the notices that are over, but only when their alerts are durable. Never rejects. */
  async #releaseNotices(): Promise<void> {
    this.#isReleaseDue = this.#isReleasing;
    if (this.#isReleasing) return;
    const { host, alerting, findings, settings } = this.#parts;
    const { records } = alerting.site;
    const stored = new Map(
      [...records.all("alerts").values()].filter(isNotice).map((one) => [one.group, one]),
    );
    const over = [...this.#shown].filter(([id, { key, alert: own, shownMs }]) => {
      const alert = stored.get(id);
      if (alert && own.notice?.key !== undefined)
        return !isOpen(alert) || own.isOver || alert.state === "acknowledged";
      if (alert) return !isOpen(alert) || host.clock.monotonicMs() - shownMs >= OPEN_MS.least;
      const condition = key !== PROBLEM && findings.conditions.get(id);
      return condition && isIgnored(settings(), condition);
    });
    if (over.length === 0) return;
    this.#isReleasing = true;
    const isDurable = await records.flush().then(
      () => true,
      () => false,
    );
    this.#isReleasing = false;
    if (isDurable) for (const [id, shown] of over) this.#remove(id, shown);
    if (isDurable && this.#isReleaseDue) await this.#releaseNotices();
  }

  #remove(id: string, { runner, key }: Shown): void {
    this.#shown.delete(id);
    this.#parts.findings.clear(id);
    delete runner.record.alerts[key];
    runner.touch();
  }

  #raise(id: string, { runner, key, alert }: Shown): void {
    const { alerting, findings } = this.#parts;
    if (!alerting.site.records.isLoaded) return;
    const { name, device } = runner;
    const { summary, cause, severity, count, timeMs, receiver, notice: details, reads } = alert;
    const common = {
      summary,
      cause: cause ?? `The automation ${name} has sent this${device && ` for ${device}`}.`,
      severity,
      reads,
      isUrgent: true,
      ...(device && { device }),
    };
    if (key === PROBLEM)
      findings.ofSite(id, {
        ...common,
        code: "AUTOMATION_FAILED",
        group: `${PREFIX}${name}`,
        ...(device && { ownSummary: `The automation ${name} of ${device} has a problem` }),
        ofMany: `have a problem in the automation ${name}`,
        occurrences: count,
        explains: [writerText(runner.automation ?? { name }, device)],
      });
    else if (!findings.has(id)) {
      const notice = {
        ...common,
        code: "AUTOMATION_NOTICE",
        group: id,
        sinceMs: timeMs,
        ...(receiver && { receiver }),
        ...(details && { notice: details }),
      } as const;
      // A notice replaces the one with the same id. Those for different receivers stand side by side.
      const keyed = details?.key && `notice ${details.key}${receiver ? ` to ${receiver}` : ""}`;
      findings.conditions.set(
        id,
        findings.conditionOf(keyed ?? idOf(runner, stepOf(key)), notice, undefined),
      );
    }
  }
}

function idOf({ name, device }: Runner, key: string): string {
  // Spaces separate the parts, and no name has an underscore.
  return `${PREFIX}${name.replaceAll(" ", "_")} ${key} ${device}`.trim();
}
