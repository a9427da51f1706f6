/** Puts one instance of the fleet server together. All of its state is in the database. */

import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { isLoopback } from "../api/access.ts";
import { listenError } from "../api/server.ts";
import { openPlainBroker } from "../demo/plain-broker.ts";
import { every } from "../gateway/every.ts";
import type { Clock, Dispose, Logger } from "../io/seams.ts";
import { FleetAccess } from "./access.ts";
import { fleetApi } from "./api.ts";
import { applyCorrections } from "./clocks.ts";
import type { FleetConfig } from "./config.ts";
import { type Database, openEmbedded, openPostgres } from "./database.ts";
import { Ingest } from "./ingest.ts";
import { JobRunner, type JobRunnerParts } from "./job-runner.ts";
import { LineStore } from "./line-protocol.ts";
import { migrate } from "./migrations.ts";
import { deleteExpired, keepPartitions, keptSinceMs, type Retention } from "./retention.ts";
import { SiteLink } from "./site-link.ts";
import { judgeSites, probeSites, SILENT_MS } from "./site-watch.ts";

const DEFAULTS = {
  data: "fleet-data",
  mqttPort: 1884,
  httpPort: 8090,
  retention: { rawDays: 30, hourDays: 1825 },
};
const REPEATED_LOG_MS = 10_000;

export interface FleetServer {
  readonly httpUrl: string;
  readonly brokerUrl: string;
  readonly database: Database;
  close(): Promise<void>;
}

export async function openFleetServer(
  config: FleetConfig,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Promise<FleetServer> {
  const { mqtt = {}, users = [], http: { host = "127.0.0.1", port = DEFAULTS.httpPort } = {} } = config;
  if (!isLoopback(host) && users.length === 0)
    throw new TardigradeError(
      "AUTH_REQUIRED",
      `http.host ${host} is reachable from other machines, so the configuration needs users.`,
    );
  const retention = { ...DEFAULTS.retention, ...config.retention };
  const closers: (() => unknown)[] = [];
  let [failedMs, loggedMs] = [clock.monotonicMs(), Number.NEGATIVE_INFINITY];
  const onError = (error: unknown): void => {
    if (clock.monotonicMs() - loggedMs < REPEATED_LOG_MS || closers.length === 0) return;
    loggedMs = clock.monotonicMs();
    logger.error("the fleet server will try again, and the sites keep what it has not confirmed", {
      problem: String(error),
    });
  };
  // While this instance cannot hear the sites, their silence is not their fault.
  const onDeaf = (error: unknown): void => {
    failedMs = clock.monotonicMs();
    onError(error);
  };
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    const database = await (config.database === undefined
      ? openEmbedded(config.data ?? DEFAULTS.data)
      : openPostgres(config.database));
    closers.push(() => database.close());
    await migrate(database).catch((cause: NodeJS.ErrnoException) => {
      if (isTardigradeError(cause)) throw cause;
      throw new TardigradeError(
        "LINK_DOWN",
        `The database cannot be used: ${cause.message || cause.code}. Check the key database.`,
        { cause },
      );
    });
    if (config.database !== undefined && (await database.query("show fsync"))[0]?.fsync === "off")
      logger.warn("PostgreSQL runs with fsync off, so a power cut can destroy the database; turn it on");
    await keepPartitions(database, retention, clock.wallMs()).catch(onError);
    const broker = mqtt.url === undefined ? await openPlainBroker(mqtt.port ?? DEFAULTS.mqttPort) : undefined;
    closers.push(() => broker?.close());
    const url = mqtt.url ?? `mqtt://127.0.0.1:${broker?.port}`;
    const store = config.readings && new LineStore(config.readings, () => clock.wallMs());
    const link: SiteLink = new SiteLink(
      { ...mqtt, url },
      { onError: onDeaf, onBatch: (site, payload) => ingest.receive(site, payload) },
    );
    const ingest = new Ingest({
      database,
      sink: store?.sink,
      keptMs: () => keptSinceMs(retention, clock.wallMs()),
      onError: onDeaf,
      confirm: (site, what) => link.confirm(site, what),
    });
    const app = fleetApi({
      database,
      link,
      store,
      retention,
      clock,
      logger,
      access: new FleetAccess(users, clock),
    });
    const hasListened = (): boolean => clock.monotonicMs() - failedMs > SILENT_MS;
    closers.push(
      () => ingest.close(),
      () => link.close(),
      () => app.close(),
      ...startChores({ database, link, store, ingest, onError }, { clock, retention, hasListened }),
    );
    const httpUrl = await app.listen({ host, port }).catch((error: unknown) => {
      throw listenError(error, { host, port });
    });
    return { httpUrl, brokerUrl: url, database, close };
  } catch (error) {
    await close();
    throw error;
  }
}

function startChores(
  parts: JobRunnerParts & { readonly link: SiteLink; readonly store: LineStore | undefined },
  {
    clock,
    retention,
    hasListened,
  }: { readonly clock: Clock; readonly retention: Retention; readonly hasListened: () => boolean },
): readonly Dispose[] {
  const { database, link, onError } = parts;
  const jobs = new JobRunner(parts);
  const repeat = (everyMs: number, chore: () => Promise<unknown>): Dispose => {
    let isBusy = false;
    return every(everyMs, clock, () => {
      if (isBusy || !link.isUp) return;
      isBusy = true;
      chore()
        .catch(onError)
        .finally(() => {
          isBusy = false;
        });
    });
  };
  const tidy = async (): Promise<void> => {
    const turn = await database.query(`insert into fleet.chores as c values ('retention', now())
      on conflict (name) do update set done = now() where c.done < now() - interval '6 hours' returning name`);
    if (turn.length === 0) return;
    await keepPartitions(database, retention, clock.wallMs()).catch(onError);
    await deleteExpired(database, retention, clock.wallMs());
  };
  return [
    repeat(1000, () => jobs.look()),
    repeat(2000, () => applyCorrections(database)),
    repeat(5000, async () => parts.store?.settle(database)),
    repeat(5000, () => probeSites(database, link)),
    repeat(10_000, () => judgeSites(database, hasListened())),
    repeat(600_000, tidy),
  ];
}
