/**
 * A gateway's operations at the fleet server. Below /sites/NAME, they go down that site's uplink unless the
 * database has the answer. Without a site, some work across all sites, and call alerts and devices SITE/ID.
 */

import type { FastifyInstance, FastifyRequest } from "fastify";
import { type TObject, Type } from "typebox";
import { ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { addOperationRoutes } from "../../api/operation-routes.ts";
import { addReportRoute } from "../../api/report-route.ts";
import { testReceiver } from "../../gateway/alerts/test-receiver.ts";
import { type InputOf, OPERATIONS, type Verb } from "../../gateway/assembly/operation-table.ts";
import { Dashboards } from "../../gateway/services/dashboards/dashboards.ts";
import type { Clock } from "../../io/seams.ts";
import { listQuiet } from "../../model/alerts/quiet.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import type { DashboardEdit } from "../../model/dashboards/schemas.ts";
import { LongReads } from "../../model/long-reads.ts";
import type { ListedOperation } from "../../model/operations/operation.ts";
import { fields } from "../../model/operations/schema-parts.ts";
import { Id, NewSilence, SilenceMatch } from "../../model/schemas/alerts.ts";
import type { SilenceRequest } from "../../model/service/alerts.ts";
import type { ReportPage, ReportQuery } from "../../model/service/reports.ts";
import { acknowledge, ENDED_MAX, FleetSilences, listAlerts, readUndelivered } from "../alerts/answers.ts";
import { isOurs } from "../alerts/conditions.ts";
import { FLEET, splitId } from "../alerts/notifications.ts";
import { passOnAnswers } from "../alerts/owed-answers.ts";
import type { SiteLink } from "../identity/site-link.ts";
import { fleetCrashes } from "../queries/crashes.ts";
import { IS_SILENT, readHistory, type Sites } from "../queries/queries.ts";
import { fleetReport } from "../queries/reports.ts";
import { type Connections, type Database, forRequests, type Query } from "../storage/database.ts";
import type { FleetAlert } from "../types.ts";
import { FleetDashboardEdit, hasSiteInEveryId, limitToSites } from "./dashboards.ts";
import { type Callers, requireAllSites } from "./http-server.ts";

const ANSWER_MS = { viewer: 8000, operator: 20_000, admin: 20_000 };
const WIDER_INPUTS: Readonly<Record<string, TObject>> = {
  "silence/add": fields({
    ...NewSilence.properties,
    match: fields({ ...SilenceMatch.properties, site: Type.Optional(Id) }),
  }),
  "dashboard/save": FleetDashboardEdit,
};

export interface OperationParts {
  readonly database: Database;
  readonly link: SiteLink;
  readonly callers: Callers;
  readonly settings: AlertSettings;
  readonly clock: Clock;
}

interface Call extends OperationParts {
  readonly query: Query;
  readonly history: Query;
  readonly longReads: LongReads;
  readonly signal: AbortSignal | undefined;
  readonly site: string;
  readonly sites: Sites;
  readonly by: string;
  readonly silences: FleetSilences;
  readonly dashboards: Dashboards;
  /** Passes the operation on to a site. */
  passOn(site: string, input: object): Promise<unknown>;
}
type Handlers = { readonly [V in Verb]?: (input: InputOf<V>, call: Call) => Promise<unknown> };

function report(
  input: ReportQuery,
  {
    history,
    sites,
    clock,
    longReads,
    signal,
  }: Pick<Call, "history" | "sites" | "clock" | "longReads" | "signal">,
): Promise<ReportPage> {
  return longReads.run(fleetReport(history, sites, input, clock), { signal });
}

/** The site gets it as soon as it can be asked, which also ends its own escalation. */
async function acknowledgeHere(
  id: string,
  { comment = "", forMs, seen }: Omit<InputOf<"alert/acknowledge">, "id">,
  call: Call,
): Promise<FleetAlert> {
  const alert = await acknowledge(call, call.sites, id, { by: call.by, comment, forMs, seen });
  if (call.link.isUp) passOnAnswers(call).catch(ignoring(OUTAGES));
  return alert;
}

const ACROSS_SITES: Handlers = {
  report,
  crashes: (_input, { query, sites }) => fleetCrashes(query, sites),
  alerts: async (_input, { query, sites }) => (await listAlerts(query, sites, ENDED_MAX.fleet)).map(withSite),
  "alert/acknowledge": async ({ id, seen, ...remark }, call) => {
    const devices = seen?.devices?.map((device) => splitId(device)[1]) ?? [];
    return withSite(await acknowledgeHere(id, { ...remark, seen: seen && { ...seen, devices } }, call));
  },
  "alerts/quiet": async (_input, { query, sites, silences, settings }) =>
    listQuiet({
      alerts: (await listAlerts(query, sites)).map(withSite),
      silences: await silences.list(),
      settings: {
        rules: [],
        ignore: settings.ignore.filter(({ site }) => !site || (sites?.includes(site) ?? true)),
      },
      everything: "all sites",
    }),
  silences: (_input, { silences }) => silences.list(),
  "silence/add": (input, { silences, by }) =>
    silences.add({ kind: "silence", ...input, by } as SilenceRequest),
  "silence/end": ({ id }, { silences, by }) => silences.end(id, { by }).then(() => ({})),
  "receivers/undelivered": (_input, call) => readUndelivered(call, call.sites),
  "receivers/test": (_input, { settings, sites, clock }) => {
    requireAllSites(sites);
    return Promise.all(settings.receivers.map((one) => testReceiver(one, { site: FLEET, clock })));
  },
  dashboards: async (_input, { dashboards, sites }) => ({
    dashboards: limitToSites(await dashboards.list(), sites),
  }),
  "dashboard/save": (input, { dashboards, sites }) => {
    requireAllSites(sites);
    const edit = input as DashboardEdit;
    if (hasSiteInEveryId(edit)) return dashboards.save(edit);
    throw requestError("Write each device as SITE/DEVICE. A tile of the kind value can also have tag:NAME.");
  },
  "dashboard/remove": ({ id }, { dashboards, sites }) => {
    requireAllSites(sites);
    return dashboards.remove(id).then(() => ({}));
  },
};

/** A site does not know the alerts that the server has raised about it, nor their silences. */
const AT_SITE: Handlers = {
  report,
  history: (input, { history, site }) => readHistory(history, site, input),
  alerts: async (_input, { query, sites }) =>
    (await listAlerts(query, sites, ENDED_MAX.site)).filter(({ site }) => site !== ""),
  "alert/acknowledge": ({ id, ...answer }, call) => acknowledgeHere(`${call.site}/${id}`, answer, call),
  "silence/add": (input, { silences, site, by, passOn }) =>
    isOurs(input.match.alert)
      ? silences.add({
          kind: "silence",
          ...input,
          by,
          match: { alert: `${site}/${input.match.alert}` },
        } as SilenceRequest)
      : passOn(site, input),
};

export function addOperations(app: FastifyInstance, parts: OperationParts): void {
  const { database, callers, clock } = parts;
  const [pages, { query: history }] = [
    forRequests(database.pool("pages")),
    forRequests(database.pool("history")),
  ];
  const shared = {
    ...parts,
    query: pages.query,
    history,
    longReads: new LongReads(clock),
    dashboards: dashboardsIn(pages),
  };
  const run = (
    request: FastifyRequest,
    operation: ListedOperation,
    given: object,
    signal: AbortSignal | undefined,
  ): Promise<unknown> => {
    const [site = "", sites, by] = [
      callers.siteOf(request),
      callers.sitesOf(request),
      callers.nameOf(request),
    ];
    // A route may have fields of its own, such as those for paging.
    const input = Object.fromEntries(
      Object.entries(given).filter(([name]) => name in operation.input.properties),
    );
    const passOn: Call["passOn"] = (to, what) => askSite({ ...shared, site: to, by }, operation, what);
    const handle = (site === "" ? ACROSS_SITES : AT_SITE)[operation.mqtt.verb as Verb];
    if (handle !== undefined)
      return handle(input as never, {
        ...shared,
        site,
        sites,
        by,
        passOn,
        signal,
        silences: new FleetSilences(shared, sites),
      });
    if (site !== "") return passOn(site, input);
    throw new TardigradeError("NOT_FOUND", "This route belongs to a site; put /sites/NAME before it.");
  };
  addOperationRoutes(
    app,
    {
      clock,
      identity: { nameOf: (request) => callers.nameOf(request), tagsOf: () => undefined },
      operationsFor: (request) => ({
        run: (operation, input, { signal }) => run(request, operation, input, signal),
      }),
    },
    // A group's response is a stream. For many devices there are jobs. An uplink refuses an admin's requests.
    OPERATIONS.filter(({ isForGroup, role }) => !isForGroup && role !== "admin").map((one) => ({
      ...one,
      input: WIDER_INPUTS[one.mqtt.verb] ?? one.input,
    })),
  );
  addReportRoute(app, (input, { request, signal }) =>
    report(input, { ...shared, sites: callers.sitesOf(request), signal }),
  );
}

async function askSite(
  { query, link, site, by }: Pick<Call, "query" | "link" | "site" | "by">,
  { mqtt, role }: ListedOperation,
  input: object,
): Promise<unknown> {
  const [row] = await query(
    `select ${IS_SILENT} or is_expected as silent, health->>'requests' as requests from fleet.sites where site = $1 and retired is null`,
    [site],
  );
  if (row === undefined) throw new TardigradeError("NOT_FOUND", `There is no site "${site}".`);
  if (row.silent)
    throw new TardigradeError(
      "LINK_DOWN",
      `The site ${site} is silent, so only its stored data is available.`,
    );
  if (row.requests === "off")
    throw new TardigradeError(
      "FORBIDDEN",
      `The site ${site} takes no requests. Its admin can set forward.requests.`,
    );
  const timeoutMs = ANSWER_MS[role] + Number(Object(input).timeoutMs ?? 0);
  return link.ask(site, by, (client) =>
    client.request(mqtt.verb as Verb, input as InputOf<Verb>, { timeoutMs }),
  );
}

function withSite(alert: FleetAlert): FleetAlert {
  const { site, id, devices = [], values = [] } = alert;
  const named = (own: string): string => `${site}/${own}`;
  return {
    ...alert,
    id: named(id),
    devices: devices.map(named),
    values: values.map((one) => ({ ...one, device: named(one.device) })),
  };
}

function dashboardsIn({ query, transaction }: Connections): Dashboards {
  type Row = { readonly value: string };
  return new Dashboards({
    read: async () =>
      (await query<Row>("select value::text from fleet.records where kind = 'dashboards'"))[0]?.value,
    change: (edit) =>
      transaction(async (inside) => {
        const [locked] = await inside<Row>(
          "insert into fleet.records values ('dashboards', '', '[]') on conflict (kind, key) do update set key = '' returning value::text",
        );
        await inside("update fleet.records set value = $1::text::json where kind = 'dashboards'", [
          edit(locked?.value),
        ]);
      }),
  });
}
