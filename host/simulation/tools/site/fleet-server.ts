/**
 * The fleet server's ingest, alerts, retention and reports on a real PostgreSQL, whose now() gives the
 * simulated time. To save time, plain readings are written in large groups, and the alerts are judged only
 * while something changes.
 */

import { setImmediate } from "node:timers/promises";
import { TardigradeError } from "../../../../protocols/error.ts";
import { ANY_ENVIRONMENT } from "../../../config/load.ts";
import { Notifications } from "../../../fleet/alerts/notifications.ts";
import {
  deleteExpired,
  keepPartitions,
  keptSinceMs,
  type Retention,
} from "../../../fleet/background/retention.ts";
import { judgeSites, noteListening } from "../../../fleet/background/site-watch.ts";
import { Ingest } from "../../../fleet/ingest/ingest.ts";
import { SILENT_MS } from "../../../fleet/queries/queries.ts";
import { fleetReport } from "../../../fleet/queries/reports.ts";
import { type FleetConfig, loadFleetConfig } from "../../../fleet/settings/config.ts";
import { applyCorrections } from "../../../fleet/storage/clocks.ts";
import { type Database, openPostgres, type Query } from "../../../fleet/storage/database.ts";
import { sortMessages } from "../../../fleet/storage/messages.ts";
import { migrate } from "../../../fleet/storage/migrations.ts";
import { payloadDigest } from "../../../io/mqtt/payload-digest.ts";
import { LongReads } from "../../../model/long-reads.ts";
import type { ReportPage, ReportQuery } from "../../../model/service/reports.ts";
import type { Surroundings } from "./surroundings.ts";
import type { FleetServer } from "./types.ts";
import type { World } from "./world.ts";

const STEP_MS = 35_000;
const DAY_MS = 86_400_000;
const nothing = (): void => undefined;

export async function openFleetServer(
  world: World,
  sites: readonly Surroundings[],
  options: { readonly database: string; readonly text: string; readonly source: string },
): Promise<FleetServer> {
  const config = loadFleetConfig(options.text, options.source, ANY_ENVIRONMENT);
  const url = URL.parse(options.database);
  if (url === null)
    throw new TardigradeError("ARGUMENT", "database must be a URL such as postgres://localhost/trial.");
  // The functions in `public` must hide those of PostgreSQL.
  url.searchParams.set("options", "-csearch_path=public,pg_catalog");
  const database = await openPostgres(url.href);
  world.closers.push(() => database.close());
  if ((await database.query("select from pg_stat_user_tables limit 1")).length > 0)
    throw new TardigradeError("ARGUMENT", "The database has tables. A simulation needs an empty one.");
  await database.query(`create sequence simulated_ms; select setval('simulated_ms', ${world.nowMs});
    create function public.now() returns timestamptz stable language plpgsql
      as 'begin return to_timestamp(pg_sequence_last_value(''simulated_ms'') / 1000.0); end';
    create function public.clock_timestamp() returns timestamptz language sql as 'select now()'`);
  await migrate(database);
  // Otherwise the server would seem to have only just started when the first site goes silent.
  await noteListening(database.query, true);
  return new SimulatedFleetServer(world, sites, database, config);
}

class SimulatedFleetServer implements FleetServer {
  onNotification: FleetServer["onNotification"] = nothing;
  readonly #world: World;
  readonly #database: Database;
  readonly #config: FleetConfig;
  readonly #retention: Retention;
  readonly #ingest: Ingest;
  readonly #unwritten = new Map<string, { readonly messages: unknown[]; lastMs: number }>();
  readonly #queries = new Set<Promise<unknown>>();
  /** The critical alerts that have been sent and have not ended. Their reminders need no news from a site. */
  readonly #critical = new Set<string>();
  #notifications: Notifications;
  #epoch: string | undefined;
  #watchesUntilMs = 0;
  #databaseMs = 0;

  constructor(world: World, sites: readonly Surroundings[], database: Database, config: FleetConfig) {
    this.#world = world;
    this.#database = database;
    this.#config = config;
    this.#retention = { rawDays: 30, hourDays: 1825, ...this.#config.retention };
    this.#notifications = this.#openNotifications();
    this.#ingest = new Ingest({
      database,
      sink: undefined,
      keptMs: () => keptSinceMs(this.#retention, world.nowMs),
      onError: (error) => world.clock.fail(`The fleet server failed: ${error}`),
      confirm: (name, confirmation) => {
        this.#epoch = confirmation.epoch ?? this.#epoch;
        sites.find((one) => one.name === name)?.uplink.confirm(confirmation);
      },
    });
    for (const site of sites) this.#listenTo(site);
    this.#tidy();
    world.every("1d", () => this.#tidy());
    world.every("2m", () => this.#critical.size > 0 && this.#watch());
  }

  /** Another instance continues from the database. */
  restart(): Promise<void> {
    return this.#world.clock.outside(async () => {
      await this.#notifications.close();
      this.#notifications = this.#openNotifications();
    });
  }

  report(site: string, query: ReportQuery): Promise<ReportPage> {
    return this.#work(async () => {
      while (await applyCorrections(this.#database));
      const clock = { wallMs: () => this.#world.nowMs, monotonicMs: () => 0 };
      return new LongReads(this.#world.clock).run(
        fleetReport(this.#database.query, [site], { ...query, target: `${site}/${query.target}` }, clock),
      );
    });
  }

  query(sql: string): Promise<readonly Record<string, unknown>[]> {
    return this.#work(() => this.#database.query(sql));
  }

  #listenTo({ name, uplink }: Surroundings): void {
    const world = this.#world;
    let heardMs = world.nowMs;
    let isSilent = false;
    uplink.fleetServer = (bytes) => {
      const payload = Buffer.from(bytes);
      const { messages } = JSON.parse(payload.toString()) as { messages: { type: string }[] };
      const has = (type: string): boolean => messages.some((one) => one.type === type);
      if (has("alert") || isSilent) this.#watch();
      heardMs = world.nowMs;
      isSilent = false;
      if (this.#epoch === undefined || has("compare") || has("alert"))
        return this.#begin(async () => {
          this.#ingest.receive(name, payload);
          await this.#ingest.idle();
          if (payload.includes('"step":"totals"')) while (await applyCorrections(this.#database));
        }, name);
      const waiting = this.#unwritten.get(name) ?? { messages: [], lastMs: 0 };
      waiting.messages.push(...messages);
      waiting.lastMs = world.nowMs;
      this.#unwritten.set(name, waiting);
      uplink.confirm({ digests: [payloadDigest(payload)], epoch: this.#epoch });
    };
    world.every("1m", () => {
      if (isSilent || world.nowMs - heardMs < SILENT_MS) return;
      isSilent = true;
      this.#watch();
    });
  }

  #watch(): void {
    const world = this.#world;
    const step = async (): Promise<void> => {
      await this.#work(() => this.#judge());
      if (world.nowMs < this.#watchesUntilMs) world.after(STEP_MS, step);
      else this.#watchesUntilMs = 0;
    };
    if (this.#watchesUntilMs === 0) world.after(2000, step);
    this.#watchesUntilMs = world.nowMs + STEP_MS + 2000;
  }

  async #judge(): Promise<void> {
    const { query } = this.#database;
    // A real server would have noted every five seconds that it listens.
    await query("update fleet.chores set done = now() where name = 'storing'");
    await noteListening(query, true);
    await judgeSites(this.#database);
    await this.#notifications.step();
    do await Promise.allSettled(this.#queries).then(() => setImmediate());
    while (this.#queries.size > 0);
  }

  #begin(work: () => Promise<void>, only?: string): void {
    this.#work(work, only).catch((error: unknown) => this.#world.clock.fail(error));
  }

  #tidy(): void {
    this.#begin(async () => {
      await keepPartitions(this.#database, this.#retention, this.#world.nowMs);
      await deleteExpired(this.#database, this.#retention, this.#world.nowMs);
      if (Math.floor(this.#world.nowMs / DAY_MS) % 20 === 0) await this.#database.query("vacuum analyze");
    });
  }

  /** First writes what one site has sent, or all. */
  #work<T>(work: () => Promise<T>, only?: string): Promise<T> {
    return this.#world.clock.outside(async () => {
      for (const [site, { messages, lastMs }] of this.#unwritten) {
        if (site !== (only ?? site)) continue;
        this.#unwritten.delete(site);
        await this.#setTime(lastMs);
        await this.#ingest.write([sortMessages(site, messages)]);
      }
      await this.#setTime(this.#world.nowMs);
      return work();
    });
  }

  async #setTime(timeMs: number): Promise<void> {
    if (timeMs !== this.#databaseMs) await this.#database.query(`select setval('simulated_ms', ${timeMs})`);
    this.#databaseMs = timeMs;
  }

  #openNotifications(): Notifications {
    const { clock } = this.#world;
    const query: Query = <Row>(...statement: Parameters<Query>) => {
      const rows: Promise<Row[]> = this.#database
        .query<Row>(...statement)
        .finally(() => this.#queries.delete(rows));
      this.#queries.add(rows);
      return rows;
    };
    // A receiver of the type mqtt gets a webhook's JSON without a socket.
    const receivers = (this.#config.alerts?.receivers ?? []).map((one) => ({
      ...one,
      type: "mqtt" as const,
    }));
    return new Notifications(
      { ...this.#config, alerts: { ...this.#config.alerts, receivers } },
      {
        query,
        clock,
        logger: { debug: nothing, info: nothing, warn: nothing, error: nothing },
        meter: { count: nothing, gauge: nothing, duration: nothing },
        publish: (_topic, payload) => {
          const notification = JSON.parse(payload);
          const { site, status, alert } = notification;
          const key = `${site} ${alert.id}`;
          if (status === "firing" && alert.severity === "critical") this.#critical.add(key);
          else this.#critical.delete(key);
          this.#world.note(`The fleet server tells of ${site}: ${status} ${alert.code}: ${alert.summary}`);
          this.#world.after(0, () => this.onNotification(notification));
        },
      },
    );
  }
}
