/**
 * The alerts of a gateway. Alone it keeps them in its file. In a site they are in the replicated store, and
 * the file has the one alert that the store cannot carry: that it is out of reach.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Dispose } from "../../io/seams.ts";
import { isOpen, keyOf } from "../../model/alerts/records.ts";
import type { AlertSettings, SiteAlerts } from "../../model/alerts/settings.ts";
import { reportError } from "../../model/ports.ts";
import type { Acknowledgement, AlertView, Silence, Undelivered } from "../../model/service/alerts.ts";
import type { GatewayHost } from "../feature-api/feature.ts";
import type { Background } from "./alert-filter.ts";
import { AlertList } from "./alert-list.ts";
import { AlertManager } from "./alert-manager.ts";
import { UNDELIVERED_MAX } from "./deliveries.ts";
import type { Facts } from "./facts.ts";
import type { FileRecords } from "./file-records.ts";
import { Leadership } from "./leadership.ts";
import { checkedAcknowledgement, isMeant } from "./silences.ts";
import { SiteRecords } from "./site-records.ts";

/** Changes are gathered for so long: a fleet that dies is judged once, not once a device. */
const GATHER_MS = 100;
const CLOSE_MS = 2_000;

export interface AlertingOptions {
  readonly file: FileRecords;
  readonly site: SiteAlerts | undefined;
  readonly settings: () => AlertSettings;
  readonly recurring: (timeMs: number) => readonly Silence[];
  /** `isTurn`: it began or ended. */
  readonly onAlert: (alert: AlertView, isTurn: boolean) => void;
}

export class Alerting {
  readonly own: AlertManager;
  /** The same as `own` for a gateway that is alone. */
  readonly site: AlertManager;
  readonly silencesAt: Facts["silencesAt"];
  readonly #host: GatewayHost;
  readonly #onAlert: AlertingOptions["onAlert"];
  readonly #list: AlertList;
  readonly #records: SiteRecords | undefined;
  readonly #leadership: Leadership | undefined;
  #stopDue: Dispose | undefined;
  #isStepping = false;
  #isClosed = false;

  constructor(host: GatewayHost, { file, site, settings, recurring, onAlert }: AlertingOptions) {
    const { clock, projection } = host;
    this.#host = host;
    this.#onAlert = onAlert;
    this.#list = new AlertList(projection.alerts, clock.wallMs());
    const onChange = (): void => {
      if (!this.#isClosed) this.#stopDue ??= clock.alarm(GATHER_MS, () => this.step(), { background: true });
    };
    this.silencesAt = (timeMs) =>
      new Map([
        ...this.site.records.all("silences"),
        ...recurring(timeMs).map((one) => [one.id, one] as const),
      ]);
    const parts = {
      ...{ ...host, settings, onChange },
      silencesAt: this.silencesAt,
      originOf: (id: string) => ({ id, site: host.site, timeZone: host.timeZone }),
      notesOf: (device: string) => host.row(device),
      onDoubt: () => this.#leadership?.reload(),
    };
    this.own = new AlertManager({ ...parts, records: file, leads: () => true });
    this.site = this.own;
    if (site === undefined) return;
    const records = new SiteRecords(site.store, clock);
    this.#records = records;
    this.site = new AlertManager({ ...parts, records, leads: () => this.leads });
    this.#leadership = new Leadership({
      clock,
      elect: site.elect,
      load: () => records.load(),
      onLeading: onChange,
    });
  }

  get leads(): boolean {
    return this.#leadership?.leads ?? true;
  }

  alerts(): readonly AlertView[] {
    if (this.#stopDue !== undefined) this.step();
    return this.#list.shown;
  }

  backgroundOf(alert: AlertView): Background {
    return this.own.backgroundOf(alert) ?? this.site.backgroundOf(alert) ?? {};
  }

  undelivered(): readonly Undelivered[] {
    return this.#managers.flatMap((manager) => manager.undelivered()).slice(0, UNDELIVERED_MAX);
  }

  step(): void {
    if (this.#isStepping || this.#isClosed) return;
    const { clock, monitor } = this.#host;
    this.#isStepping = true;
    this.#stopDue?.();
    this.#stopDue = undefined;
    try {
      const alerts = this.#managers.flatMap((manager) => manager.step());
      const news = this.#list.update(alerts, clock.wallMs());
      for (const one of news) this.#onAlert(...one);
      // Subscribers have heard of the start or the end, so a crash before the next tick must not repeat it.
      if (news.some(([, isTurn]) => isTurn)) void this.save();
    } catch (error) {
      reportError(monitor, "alerts", error);
    } finally {
      this.#isStepping = false;
    }
  }

  /** Tries again what could not be stored; a disk or a store that fails has its own alert. */
  async save(): Promise<void> {
    void this.site.conditions.write();
    void this.site.closed.write();
    await this.own.closed.write();
    await this.own.conditions.write();
    await this.own.records.flush().catch(ignoring(OUTAGES, DISK_FAILURES));
  }

  async acknowledge(id: string, given: Acknowledgement): Promise<AlertView> {
    const open = this.alerts().filter(isOpen);
    // A node without a majority and the site can each have an alert about the same leak.
    const named = this.alerts().filter((one) => one.id === id && isMeant(one, given));
    const alert = named.find(({ state }) => state === "raised") ?? named[0];
    if (alert === undefined) {
      // An alert of several devices goes by the name of its first.
      const meant = open.find(({ devices }) => id.split(" ").some((word) => devices?.includes(word)));
      const hint = meant ? `that device is part of the alert "${meant.id}"` : "it may have ended";
      throw new TardigradeError("NOT_FOUND", `No alert "${id.slice(0, 100)}" is open; ${hint}.`);
    }
    const manager = this.own.records.all("alerts").has(keyOf(alert)) ? this.own : this.site;
    if (!isOpen(alert) && manager.backgroundOf(alert) === undefined)
      throw new TardigradeError("NOT_FOUND", `The alert "${id.slice(0, 100)}" is too old to take a note.`);
    await manager.acknowledge(alert, checkedAcknowledgement(given));
    return this.alerts().find((one) => keyOf(one) === keyOf(alert)) ?? alert;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#stopDue?.();
    const late = Promise.withResolvers<void>();
    const stop = this.#host.clock.alarm(CLOSE_MS, late.resolve);
    await Promise.race([late.promise, Promise.all(this.#managers.map(({ notifier }) => notifier.close()))]);
    await Promise.race([late.promise, Promise.all([this.#leadership?.close(), this.save()])]);
    stop();
    this.#records?.close();
  }

  get #managers(): readonly AlertManager[] {
    return this.own === this.site ? [this.own] : [this.own, this.site];
  }
}
