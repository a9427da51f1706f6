/** The saved reports of a site: those in its settings, and those that operators have saved in one shared record. */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { jsonWithin, type Store } from "../../../cluster/records/store.ts";
import type { Receiver } from "../../../model/alerts/settings.ts";
import {
  type ReportEdit,
  type ReportPlan,
  SAVED_REPORTS_MAX,
  type SavedReport,
  type SavedReportService,
  type SavedReports,
} from "../../../model/schemas/saved-reports.ts";
import type { ReportLog } from "../../../model/service/report-log.ts";
import { type ReportQuery, wholeReport } from "../../../model/service/reports.ts";
import type { Visible } from "../../../model/visible.ts";
import type { WatchParts } from "../../alerts/watches/watch.ts";
import type { Serving } from "../../feature-api/declaration.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { newId } from "../../feature-api/neighbours.ts";
import { SmallRecords } from "../../feature-api/small-records.ts";
import { eachPeriod, periodNamed } from "../consumption/periods.ts";
import { AlertArchive } from "./alert-archive.ts";
import { MailSchedule } from "./mail-schedule.ts";
import { reportLog } from "./report-log.ts";

const LOOK_MS = 60_000;
/** A mail that is under way when the gateway stops gets this long to be recorded. */
const CLOSE_MS = 5000;
const ALERT_ID = "report ";

export function openSavedReports(
  declared: () => readonly ReportPlan[],
  shared: Store | undefined,
): Serving<SavedReportService> {
  return (host) => {
    const service = new Reports(host, declared, shared);
    return {
      name: "saved reports",
      service,
      dueMs: () => service.dueMs,
      tick: () => service.tick(),
      close: () => service.close(),
    };
  };
}

class Reports implements SavedReportService {
  readonly #host: GatewayHost;
  readonly #declared: () => readonly ReportPlan[];
  readonly #saved: SmallRecords;
  readonly #mailed: SmallRecords;
  readonly #archive: AlertArchive;
  readonly #schedule: MailSchedule;
  #looking: Promise<void> | undefined;
  /** The last look has found no report. */
  #hasNone = false;
  #dueMs = 0;
  #isClosed = false;

  constructor(host: GatewayHost, declared: () => readonly ReportPlan[], shared: Store | undefined) {
    const { ownership, time, clock } = host;
    this.#host = host;
    this.#declared = declared;
    this.#saved = new SmallRecords("reports", host, shared);
    this.#mailed = new SmallRecords("report-mails", host, shared, (text) => JSON.parse(text).version);
    this.#archive = new AlertArchive(host);
    this.#schedule = new MailSchedule({
      record: this.#mailed,
      clock,
      timeZone: () => host.timeZone,
      isInCharge: () => !this.#isClosed && ownership.isSpokesman && ownership.isCaughtUp && time.isSet,
      addressesOf: (plan) => this.#receiverOf(plan)?.addresses,
      prepare: (plan, { name }) => this.#prepare(plan, name, name),
      onOutcome: ({ id, title }, cause) => {
        const summary = `The report "${title}" cannot be mailed`;
        if (cause === undefined) this.#alerts.findings.clear(ALERT_ID + id);
        else this.#alerts.findings.ofSite(ALERT_ID + id, { code: "REPORT_NOT_SENT", summary, cause });
      },
    });
  }

  async list(): Promise<SavedReports> {
    const all = this.#withDeclared(await this.#saved.read());
    const times = await this.#schedule.nextTimes(all.filter(isMoving));
    return {
      reports: all.map((one) => ({ ...one, ...(one.mail && { nextMailMs: times.get(one.id) ?? 0 }) })),
      receivers: this.#receivers.map(({ name }) => name),
    };
  }

  async save({ version = 0, ...plan }: ReportEdit): Promise<SavedReport> {
    const { id, mail, above, below } = plan;
    this.#checkTime(plan);
    if (mail !== undefined) this.#mustHaveReceiver(plan);
    if (above !== undefined && below !== undefined && above < below)
      throw requestError(`Every value is above ${above} or below ${below}; swap the two limits.`);
    const saved = { ...plan, version: version + 1 };
    await this.#change(id, (before, count) => {
      if ((before?.version ?? 0) !== version)
        throw requestError(
          "Somebody else has changed or removed this report. Look at it again, and repeat your change.",
        );
      if (before === undefined && count >= SAVED_REPORTS_MAX)
        throw requestError(`There are ${SAVED_REPORTS_MAX} saved reports already. Remove one first.`);
      return saved;
    });
    if (mail === undefined) await this.#schedule.forget(id);
    this.#dueMs = 0;
    return saved;
  }

  async remove(id: string): Promise<void> {
    await this.#change(id, (before) => {
      if (before === undefined) throw missing(id);
      return undefined;
    });
    await this.#schedule.forget(id);
  }

  async send({ id, on }: { readonly id: string; readonly on?: string }): Promise<void> {
    const { timeZone, clock, random } = this.#host;
    const plan = this.#withDeclared(await this.#saved.read()).find((one) => one.id === id);
    if (plan === undefined) throw missing(id);
    const { addresses = [] } = this.#mustHaveReceiver(plan);
    const period = periodNamed(timeZone, on ?? plan.on ?? "", clock.wallMs());
    const send = await this.#prepare(plan, period.name, newId(random));
    await send(addresses).catch((cause: Error) => {
      throw new TardigradeError("LINK_DOWN", `The report was not mailed: ${cause.message}`, { cause });
    });
  }

  log(query: ReportQuery, visible?: Visible): Promise<ReportLog> {
    return reportLog(this.#host, this.#archive, query, visible);
  }

  get dueMs(): number {
    return this.#hasNone && this.#declared().length === 0 ? Number.POSITIVE_INFINITY : this.#dueMs;
  }

  tick(): void {
    this.#schedule.followCharge();
    if (this.#looking !== undefined || this.#host.clock.monotonicMs() < this.#dueMs) return;
    this.#dueMs = this.#host.clock.monotonicMs() + LOOK_MS;
    // A failing disk or store has an alert of its own.
    this.#looking = this.#look()
      .catch(ignoring(OUTAGES, DISK_FAILURES))
      .then(() => {
        this.#looking = undefined;
      });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#looking !== undefined) {
      const late = Promise.withResolvers<void>();
      const stop = this.#host.clock.alarm(CLOSE_MS, late.resolve);
      await Promise.race([this.#looking, late.promise]);
      stop();
    }
    await Promise.all([this.#saved.close(), this.#mailed.close(), this.#archive.close()]);
  }

  async #look(): Promise<void> {
    const { findings, alerting } = this.#alerts;
    const all = this.#withDeclared(await this.#saved.read());
    this.#hasNone = all.length === 0;
    if (all.length > 0) await this.#archive.keep().catch(ignoring(OUTAGES, DISK_FAILURES));
    if (all.some(({ mail }) => mail)) await this.#mailed.read();
    if (!this.#host.ownership.isSpokesman || !alerting.site.records.isLoaded) return;
    await this.#schedule.look(all.filter(isMoving));
    for (const key of findings.conditions.all().keys())
      if (key.startsWith(ALERT_ID) && !all.some(({ id, mail }) => mail && key === ALERT_ID + id))
        findings.clear(key);
  }

  /** `mark` makes the mail's id unique among those of the report. */
  async #prepare(
    plan: ReportEdit,
    period: string,
    mark: string,
  ): Promise<(to: readonly string[]) => Promise<void>> {
    const { site, queries } = this.#host;
    const { id, title, on: _on, mail: _mail, ...choices } = plan;
    const query = { ...choices, from: period, to: period };
    const series = await wholeReport((after) => queries.report({ ...query, after }));
    const report = { id: `${site}.${id}.${mark}`, name: id, site, title, period, by: plan.by, series };
    const mail = { ...report, log: await this.log(query) };
    return async (addresses) => this.#mustHaveReceiver(plan).sendReport?.(mail, addresses);
  }

  #checkTime({ on, from, to, by, mail }: ReportEdit): void {
    if ((on === undefined) === ((from ?? to) === undefined))
      throw requestError("Give a report either `on`, such as last-week, or its days as `from` and `to`.");
    if (on !== undefined) return;
    if (mail !== undefined)
      throw requestError(
        "A report of fixed days would be the same in each mail. Give it `on`, such as last-week.",
      );
    // This throws if the report could not be opened.
    Array.from(eachPeriod(this.#host.timeZone, { from, to, by }, this.#host.clock.wallMs()));
  }

  #change(
    id: string,
    edit: (before: SavedReport | undefined, count: number) => SavedReport | undefined,
  ): Promise<void> {
    if (this.#declared().some((one) => one.id === id))
      throw requestError(`The report ${id} is in the section reports of the settings, so change it there.`);
    return this.#saved.change((text = "[]") => {
      const all: SavedReport[] = JSON.parse(text);
      const before = all.find((one) => one.id === id);
      const after = edit(before, all.length);
      const changed = before ? all.map((one) => (one === before ? after : one)) : [...all, after];
      return jsonWithin("All saved reports together", changed.filter(Boolean));
    });
  }

  #withDeclared(text = "[]"): SavedReport[] {
    const declared = this.#declared().map((plan) => ({ ...plan, version: 0, isDeclared: true }));
    const saved: SavedReport[] = JSON.parse(text);
    return [...declared, ...saved.filter(({ id }) => !declared.some((one) => one.id === id))];
  }

  get #alerts(): WatchParts {
    return this.#host.serviceOf("alerts") as WatchParts;
  }

  get #receivers(): Receiver[] {
    return this.#alerts.settings().receivers.filter(({ sendReport }) => sendReport !== undefined);
  }

  #receiverOf({ mail }: ReportEdit): Receiver | undefined {
    return this.#receivers.find(({ name }) => name === mail?.receiver);
  }

  #mustHaveReceiver(plan: ReportEdit): Receiver {
    const receiver = this.#receiverOf(plan);
    if (receiver !== undefined) return receiver;
    throw requestError(
      plan.mail === undefined
        ? `The report ${plan.id} has no receiver. Choose one under mail first.`
        : `There is no receiver "${plan.mail.receiver}" of the type email. An admin can add one to alerts.receivers.`,
    );
  }
}

function isMoving(report: SavedReport): report is SavedReport & ReportPlan {
  return report.on !== undefined;
}

function missing(id: string): TardigradeError {
  return new TardigradeError("NOT_FOUND", `There is no saved report ${id}.`);
}
