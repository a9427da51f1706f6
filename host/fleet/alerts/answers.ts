/** Lists the alerts of all sites, and takes people's answers to them. Any instance can do so. */
import { TardigradeError } from "../../../protocols/error.ts";
import { hasRunOut, hasSeenAll, isNoted, stepOf } from "../../gateway/alerts/answers.ts";
import { listUndelivered, UNDELIVERED_MAX } from "../../gateway/alerts/deliveries.ts";
import { occurrences } from "../../gateway/alerts/recurring.ts";
import { checkedAcknowledgement, isMeant, Silences } from "../../gateway/alerts/silences.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock } from "../../io/seams.ts";
import { rankOf } from "../../model/alerts/match.ts";
import { type KeptAlert, type Records, TableMaps, viewOf } from "../../model/alerts/records.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import type {
  Acknowledgement,
  AlertMatch,
  Remark,
  Silence,
  SilenceRequest,
  Undelivered,
} from "../../model/service/alerts.ts";
import { IS_ALLOWED, msOf, RANK, type Sites } from "../queries/queries.ts";
import { type Query, storableJson } from "../storage/database.ts";
import { FLEET_CODES, type FleetAlert } from "../types.ts";
import { acknowledgementOf, type OwnAnswer, type SiteAlert } from "./acknowledgements.ts";
import { BOUNDED_ALERT, GROUP, isOurs, understood } from "./conditions.ts";
import { splitId } from "./notifications.ts";
import { readRecords, writeRecords } from "./records.ts";

const ALERTS_MAX = 1000;
/** So many of the ended alerts are listed for one site, and for all. */
export const ENDED_MAX = { site: 1000, fleet: 200 };

/**
 * The open ones come first, and the worst are never left out. Up to `endedMax` of the last ended ones follow.
 */
export async function listAlerts(query: Query, sites: Sites, endedMax = 0): Promise<FleetAlert[]> {
  const allowed = `select * from fleet.alerts where (site = '' or ${IS_ALLOWED})`;
  const rows = await query<{
    site: string;
    alert: SiteAlert;
    acknowledged: OwnAnswer | null;
    kept: KeptAlert | null;
  }>(
    `select site, acknowledged, kept,
       ${BOUNDED_ALERT} || jsonb_strip_nulls(jsonb_build_object('raisedMs', ${msOf("raised")}, 'clearedMs', ${msOf("cleared")})) as alert
     from ((${allowed} and cleared is null order by ${RANK} desc, raised desc limit ${ALERTS_MAX})
       union all (${allowed} and cleared is not null order by cleared desc limit $2)) a
     left join (select distinct on (1) value->>'group' as name, value as kept from fleet.records where kind = 'alerts' order by 1, key desc) k
       on name = ${GROUP}
     order by cleared desc, raised desc`,
    [sites, endedMax],
  );
  return rows.map(({ site, alert: given, acknowledged, kept }) => {
    const alert = understood(given);
    const {
      history = [],
      silence,
      state,
      acknowledgedUntilMs,
    }: Partial<FleetAlert> = kept === null ? {} : viewOf(kept);
    const isShown = acknowledged === null || isNoted(history, acknowledged.timeMs);
    const isOurs = alert.clearedMs === undefined && alert.silence === undefined;
    // A site that has gone silent never says that its acknowledgement has run out.
    const answer = acknowledgementOf(alert, acknowledged, history);
    const isAcknowledged =
      answer !== undefined && !hasRunOut(history, answer.timeMs) && hasSeenAll(answer, alert);
    const { acknowledgedUntilMs: _, siteAcknowledgement, ...others } = alert;
    return {
      ...others,
      site,
      history: isShown ? history : [...history, stepOf(acknowledged)],
      ...(isOurs && answer && { state: isAcknowledged ? "acknowledged" : "raised" }),
      ...(isOurs && isAcknowledged && isShown && acknowledgedUntilMs && { acknowledgedUntilMs }),
      ...(isOurs && silence && state && { silence, state }),
    };
  });
}

/** Lists what the fleet server's receivers have not got of the alerts of a user's sites. */
export async function readUndelivered(
  {
    query,
    clock,
    settings,
  }: { readonly query: Query; readonly clock: Clock; readonly settings: AlertSettings },
  sites: Sites,
): Promise<Undelivered[]> {
  const tables = new TableMaps();
  for (const table of ["alerts", "deliveries", "sent"] as const)
    tables.set(table, await readRecords(query, table));
  return listUndelivered({ all: (table) => tables.of(table) }, settings.receivers, clock.wallMs())
    .filter(({ alert }) => sites?.includes(splitId(alert)[0]) ?? true)
    .slice(0, UNDELIVERED_MAX);
}

/**
 * `id` is SITE/ID. A later answer adds its note, and renews one that has an end, as at a gateway. The answer
 * is then owed to the site (owed-answers.ts). Throws NOT_FOUND.
 */
export async function acknowledge(
  { query, settings }: { readonly query: Query; readonly settings: AlertSettings },
  sites: Sites,
  id: string,
  answer: Acknowledgement,
): Promise<FleetAlert> {
  const [site, own] = splitId(id);
  const given = checkedAcknowledgement(answer);
  const find = async (): Promise<FleetAlert> => {
    const listed =
      (sites?.includes(site) ?? true) ? await listAlerts(query, [site], given.seen ? ENDED_MAX.site : 0) : [];
    const found = listed.find((one) => one.site === site && one.id === own && isMeant(one, given));
    if (found) return found;
    throw new TardigradeError(
      "NOT_FOUND",
      `No alert "${id.slice(0, 100)}" is open at your sites; it may have ended.`,
    );
  };
  const alert = await find();
  const { raisedMs, devices = [], deviceCount = devices.length, severity, state } = alert;
  const isCritical = rankOf(severity) >= rankOf("critical");
  // A note from an outdated page must not undo the answer of somebody who has seen more.
  const seen =
    state === "acknowledged" || hasSeenAll(given, alert) ? { raisedMs, devices, deviceCount } : given.seen;
  const isNews = state === "raised" || isCritical || (given.comment ?? given.forMs) !== undefined;
  // A note does not shorten a standing acknowledgement.
  const keepsLength = state === "acknowledged" && given.comment !== undefined;
  await query(
    `update fleet.alerts set acknowledged = jsonb_strip_nulls(jsonb_build_object('timeMs', ${msOf("now()")},
         'untilMs', ${msOf("now()")} + $5::float8, 'forMs', case when $7 then acknowledged->'forMs' end)) || $4::text::jsonb
     where site = $1 and id = $2 and ${msOf("raised")} = $3 and ($6 or acknowledged is null or acknowledged ? 'forMs')`,
    [
      site,
      own,
      raisedMs,
      storableJson({ ...given, seen, ...(!isOurs(own) && { isOwed: true }) }),
      isCritical ? settings.acknowledgeMinutes * 60_000 : null,
      isNews,
      keepsLength,
    ],
  );
  return find();
}

/** The silences of the fleet server's receivers, as far as a user's sites go. */
export class FleetSilences {
  readonly #parts: { readonly query: Query; readonly clock: Clock; readonly settings: AlertSettings };
  readonly #sites: Sites;

  constructor(
    parts: { readonly query: Query; readonly clock: Clock; readonly settings: AlertSettings },
    sites: Sites,
  ) {
    this.#parts = parts;
    this.#sites = sites;
  }

  async list(): Promise<Silence[]> {
    return (await this.#open()).list().filter(({ match }) => !siteOf(match) || this.#mayChange(match));
  }

  async add(request: SilenceRequest): Promise<Silence> {
    const [site, device] = splitId(request.match.device ?? "");
    const match = { ...request.match, ...(site && { site, device }) };
    this.#mustChange(match);
    return (await this.#open(match)).add({ ...request, match });
  }

  async end(id: string, remark: Remark): Promise<void> {
    const silences = await this.#open();
    for (const one of silences.list()) if (one.id === id) this.#mustChange(one.match);
    await silences.end(id, remark);
  }

  #mayChange(match: AlertMatch): boolean {
    return this.#sites?.includes(siteOf(match)) ?? true;
  }

  #mustChange(match: AlertMatch): void {
    if (!this.#mayChange(match))
      throw new TardigradeError(
        "FORBIDDEN",
        "A silence of yours must name one of your sites, as match.site.",
      );
  }

  /** With a new silence's `match`, it also reads the names that the match may use. */
  async #open(match?: AlertMatch): Promise<Silences> {
    const { query, clock, settings } = this.#parts;
    const stored = await readRecords(query, "silences");
    const [{ devices = [], sites = [], alerts = [] } = {}] =
      match === undefined
        ? []
        : await query<{ devices?: { id: string }[]; sites?: string[]; alerts?: { id: string }[] }>(
            `select array(select distinct jsonb_strip_nulls(jsonb_build_object('id', case when device = $2 then device else '' end,
             'tags', status->'tags', 'place', status->'place')) from fleet.devices where $3 and ${IS_ALLOWED}) as devices,
           array(select site from fleet.sites where ${IS_ALLOWED}) as sites,
           array(select jsonb_build_object('id', site || '/' || id) from fleet.alerts where cleared is null and ${IS_ALLOWED}) as alerts`,
            [this.#sites, match.device ?? "", Boolean(match.device ?? match.tag ?? match.place)],
          );
    return new Silences(
      {
        all: (() => stored) as Records["all"],
        write: async (table, key, value) => void (await writeRecords(query, table, [[key, value]])),
        flush: async () => undefined,
      },
      {
        clock,
        random: systemRandom(),
        queries: { devices: () => devices, alerts: () => alerts },
        fleet: { sites, codes: FLEET_CODES },
      },
      () => occurrences(settings.maintenance, undefined, clock.wallMs()),
    );
  }
}

function siteOf({ site, alert = "" }: AlertMatch): string {
  return site ?? splitId(alert)[0];
}
