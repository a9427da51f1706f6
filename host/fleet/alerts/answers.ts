/** Lists the alerts of all sites, and takes people's answers to them. Any instance can do so. */
import { TardigradeError } from "../../../protocols/error.ts";
import { hasRunOut } from "../../gateway/alerts/answers.ts";
import { listUndelivered, UNDELIVERED_MAX } from "../../gateway/alerts/deliveries.ts";
import { occurrences } from "../../gateway/alerts/recurring.ts";
import { checkedAcknowledgement, Silences } from "../../gateway/alerts/silences.ts";
import { systemRandom } from "../../io/random.ts";
import type { Clock } from "../../io/seams.ts";
import { type KeptAlert, type Records, TableMaps, type Tables, viewOf } from "../../model/alerts/records.ts";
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
import { acknowledgementOf, type SiteAlert } from "./acknowledgements.ts";
import { BOUNDED_ALERT, GROUP, understood } from "./conditions.ts";
import { splitId } from "./notifications.ts";
import { readRecords, writeRecords } from "./records.ts";

const ALERTS_MAX = 1000;

/**
 * The open ones come first, and the worst are never left out. Up to `endedMax` of the last ended ones follow.
 */
export async function listAlerts(query: Query, sites: Sites, endedMax = 0): Promise<FleetAlert[]> {
  const allowed = `select * from fleet.alerts where (site = '' or ${IS_ALLOWED})`;
  const rows = await query<{
    site: string;
    alert: SiteAlert;
    acknowledged: Tables["acknowledgements"] | null;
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
    const isNoted =
      acknowledged === null ||
      history.some(({ step, timeMs }) => step === "acknowledged" && timeMs === acknowledged.timeMs);
    const isOurs = alert.clearedMs === undefined && alert.silence === undefined;
    // A site that has gone silent never says that its acknowledgement has run out.
    const answer = acknowledgementOf(alert, acknowledged, history);
    const isAcknowledged = answer !== undefined && !hasRunOut(history, answer.timeMs);
    const { acknowledgedUntilMs: _, siteAcknowledgement, ...others } = alert;
    return {
      ...others,
      site,
      history: isNoted ? history : [...history, { step: "acknowledged", ...acknowledged }],
      ...(isOurs && answer && { state: isAcknowledged ? "acknowledged" : "raised" }),
      ...(isOurs && isAcknowledged && isNoted && acknowledgedUntilMs && { acknowledgedUntilMs }),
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

/** `id` is SITE/ID. A later answer renews one that has an end, as at a gateway. Throws NOT_FOUND. */
export async function acknowledge(
  query: Query,
  sites: Sites,
  id: string,
  given: Acknowledgement,
): Promise<FleetAlert> {
  const [site, own] = splitId(id);
  const rows = await query(
    `update fleet.alerts set acknowledged = case
       when acknowledged is null or alert->>'severity' in ('critical', 'fatal') or (acknowledged || $4::text::jsonb) ? 'forMs'
       then $4::text::jsonb || jsonb_build_object('timeMs', ${msOf("now()")}) else acknowledged end
     where ${IS_ALLOWED} and site = $2 and id = $3 and cleared is null returning id`,
    [sites, site, own, storableJson(checkedAcknowledgement(given))],
  );
  const alert = rows.length > 0 && (await listAlerts(query, [site])).find((one) => one.id === own);
  if (alert) return alert;
  throw new TardigradeError(
    "NOT_FOUND",
    `No alert "${id.slice(0, 100)}" is open at your sites; it may have ended.`,
  );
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
