/**
 * Runs the gateway's alert manager over the alerts of all sites. One instance at a time does so, and another
 * continues from its records. That instance also sends the heartbeat, which proves that alerts can get out.
 */

import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { isTimeZone } from "../../core/time-zone.ts";
import { AlertManager } from "../../gateway/alerts/alert-manager.ts";
import { hasSeenAll } from "../../gateway/alerts/answers.ts";
import { Heartbeat } from "../../gateway/alerts/heartbeat.ts";
import type { Origin } from "../../gateway/alerts/notifier.ts";
import { occurrences } from "../../gateway/alerts/recurring.ts";
import { postWebhook } from "../../io/http/webhook.ts";
import { sendMail } from "../../io/mail.ts";
import type { Clock, Logger, Meter, Templates } from "../../io/seams.ts";
import { isOpen, keyOf, type Tables } from "../../model/alerts/records.ts";
import { type AlertSettings, DEFAULT_SETTINGS, type Receiver } from "../../model/alerts/settings.ts";
import { LISTED_DEVICES_MAX } from "../../model/service/alerts.ts";
import { receiverOf, type Ways } from "../../observe/receivers.ts";
import { readNames, SiteNames } from "../identity/names.ts";
import type { FleetConfig } from "../settings/config.ts";
import type { Query } from "../storage/database.ts";
import { acknowledgementOf } from "./acknowledgements.ts";
import { conditionsOf, type OpenAlert, readOpenAlerts, silenceOf } from "./conditions.ts";
import { takePastAlerts } from "./past-alerts.ts";
import { LeasedRecords, readRecords } from "./records.ts";

/** It stands for the site in a notification about all sites. */
export const FLEET = "fleet";
const CLOSE_MS = 2000;

export interface NotificationParts extends Pick<Ways, "publish"> {
  readonly query: Query;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Meter;
}

export class Notifications {
  readonly settings: AlertSettings;
  readonly #parts: NotificationParts;
  readonly #heartbeat: Heartbeat;
  readonly #records: LeasedRecords;
  readonly #manager: AlertManager;
  /** The time zones that the sites have reported, as far as this server knows the zones. */
  #zones: ReadonlyMap<string, string> | undefined;
  #names = new SiteNames();
  readonly #configured: AlertSettings;
  #isClosed = false;

  constructor(config: FleetConfig, parts: NotificationParts) {
    const records = new LeasedRecords(parts.query, parts.clock);
    const heartbeat = config.heartbeat && {
      ...config.heartbeat,
      send: () => postWebhook(new URL(config.heartbeat?.url ?? ""), { status: "ok" }, {}),
    };
    this.settings = {
      ...DEFAULT_SETTINGS,
      ...config.alerts,
      receivers: receiversOf(config, parts),
      heartbeat,
    };
    this.#configured = { ...this.settings };
    this.#parts = parts;
    this.#records = records;
    this.#manager = new AlertManager({
      ...parts,
      site: FLEET,
      records,
      leads: () => records.leads,
      originOf: (id, raisedMs) => this.#originOf(id, raisedMs),
      settings: () => this.settings,
      silencesAt: (timeMs) =>
        new Map([
          ...records.all("silences"),
          ...occurrences(this.settings.maintenance, undefined, timeMs).map((one) => [one.id, one] as const),
        ]),
      onChange: () => undefined,
      onDoubt: () => {
        records.isLoaded = false;
      },
    });
    this.#heartbeat = new Heartbeat(parts, this.#manager.notifier);
  }

  get leads(): boolean {
    return this.#records.leads;
  }

  async step(): Promise<void> {
    const [{ query }, records] = [this.#parts, this.#records];
    if (this.#isClosed) return;
    await this.#readNames();
    if (this.#isClosed) return;
    await records.renew();
    if (this.#isClosed || !records.leads) return;
    const notices = await takePastAlerts(query, records, this.settings);
    const open = [...notices, ...(await readOpenAlerts(query))];
    if (open.length + records.all("closed").size > 0 || this.#zones === undefined) await this.#readZones();
    const stored = await readRecords(query, "silences");
    const silences = [...stored.values(), ...open.flatMap(silenceOf)];
    const routedTags = this.settings.receivers.flatMap(({ tag }) => tag ?? []);
    records.show(
      "conditions",
      open.flatMap((one) => conditionsOf(one, routedTags)),
    );
    records.show(
      "silences",
      silences.map((one) => [one.id, one]),
    );
    records.show("acknowledgements", this.#acknowledgements(open));
    this.#manager.step();
    if (open.every(({ site, alert }) => site !== "" || alert.code === "LOGINS_SUSPENDED"))
      this.#heartbeat.beat(this.settings);
  }

  /** The lease is handed over at once, unless a notification is still on its way. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const late = Promise.withResolvers<void>();
    const stop = this.#parts.clock.alarm(CLOSE_MS, late.resolve);
    const released = this.#manager.notifier.close().then(() => this.#records.release());
    await Promise.race([late.promise, released.catch(ignoring(OUTAGES))]);
    stop();
  }

  /** Alerts have the ids of their sites, and fleet.yaml may use any of a site's names. */
  async #readNames(): Promise<void> {
    const names = await readNames(this.#parts.query);
    const { idOf } = names;
    const { receivers, ignore, maintenance = [] } = this.#configured;
    const withIds = (one: object): object => {
      const { site, sites }: { site?: string; sites?: string[] } = one;
      return { ...one, ...(site && { site: idOf(site) }), ...(sites && { sites: sites.map(idOf) }) };
    };
    // The notifier takes a new object for a changed receiver.
    if (!names.hasSameIds(this.#names))
      Object.assign(this.settings, {
        receivers: receivers.map(withIds),
        ignore: ignore.map(withIds),
        maintenance: maintenance.map(withIds),
      });
    this.#names = names;
  }

  async #readZones(): Promise<void> {
    const rows = await this.#parts.query<{ zone: string; sites: string[] }>(
      "select health->>'timeZone' as zone, json_agg(site) as sites from fleet.sites where health ? 'timeZone' group by 1",
    );
    const known = new Set(this.#zones?.values());
    const valid = rows.filter(({ zone }) => known.has(zone) || isTimeZone(zone));
    this.#zones = new Map(valid.flatMap(({ zone, sites }) => sites.map((site) => [site, zone] as const)));
  }

  /**
   * Makes a notification look as if its site had sent it. An alert keeps the name under which it was raised,
   * because a receiver such as Alertmanager would otherwise take it for another alert.
   */
  #originOf(alertId: string, raisedMs?: number): Origin {
    const [site, id] = splitId(alertId);
    return { site: this.#names.nameOf(site, raisedMs) || FLEET, id, timeZone: this.#zones?.get(site) };
  }

  #acknowledgements(open: readonly OpenAlert[]): [string, Tables["acknowledgements"]][] {
    const kept = new Map(
      [...this.#records.all("alerts").values()].filter(isOpen).map((one) => [one.group, one]),
    );
    return open.flatMap(({ site, group, alert, foundMs, acknowledged }) => {
      const known = kept.get(group);
      const given = acknowledgementOf(alert, acknowledged, known?.history ?? []);
      // The manager has only the listed devices, and cannot see that a further one has joined.
      const isOutgrown = given && (alert.deviceCount ?? 0) > LISTED_DEVICES_MAX && !hasSeenAll(given, alert);
      return given && !isOutgrown
        ? [[keyOf(known ?? { id: `${site}/${alert.id}`, raisedMs: foundMs }), given]]
        : [];
    });
  }
}

function receiversOf({ alerts, http }: FleetConfig, { clock, publish }: NotificationParts): Receiver[] {
  let engine: Templates | undefined;
  const templates = async (): Promise<Templates> => {
    engine ??= (await import("../../io/templates.ts")).openTemplates();
    return engine;
  };
  const ways = { clock, publish, templates, post: postWebhook, mail: sendMail, pageUrl: http?.publicUrl };
  return (alerts?.receivers ?? []).map((config) => receiverOf(config, ways));
}

/** Across sites, alerts and devices are called SITE/ID. */
export function splitId(id: string): [site: string, id: string] {
  const slash = id.indexOf("/");
  return [id.slice(0, Math.max(slash, 0)), id.slice(slash + 1)];
}
