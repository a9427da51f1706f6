/** Puts one instance of the fleet server together. All of its state is in the database. */

import { openPlainBroker } from "../broker/plain-broker.ts";
import { systemProbe } from "../io/machine/process-probe.ts";
import type { Metrics } from "../observe/metrics.ts";
import { Notifications } from "./alerts/notifications.ts";
import { type ChoreParts, startChores } from "./background/chores.ts";
import { Expiry } from "./background/expiry.ts";
import { LineStore } from "./background/line-protocol.ts";
import { addApi } from "./http/api.ts";
import { type HttpParts, startHttpServer } from "./http/http-server.ts";
import { fleetMetrics } from "./http/metrics.ts";
import { readTopic } from "./identity/names.ts";
import { SiteLink } from "./identity/site-link.ts";
import { Ingest } from "./ingest/ingest.ts";
import { addSiteRoutes } from "./renaming/routes.ts";
import { DEFAULTS, type FleetConfig } from "./settings/config.ts";
import { openDatabase } from "./settings/open-database.ts";
import { type Database, forRequests } from "./storage/database.ts";

const REPEATED_LOG_MS = 10_000;

export interface FleetServer {
  readonly httpUrl: string;
  readonly brokerUrl: string;
  readonly database: Database;
  close(): Promise<void>;
}

export async function openFleetServer(
  config: FleetConfig,
  {
    clock,
    logger,
    users = () => config.users,
    version = "",
  }: Pick<HttpParts, "clock" | "logger"> & Partial<Pick<HttpParts, "users" | "version">>,
): Promise<FleetServer> {
  const { http = {} } = config;
  const closers: (() => unknown)[] = [];
  const close = async (): Promise<void> => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    const defer: HttpParts["defer"] = (closer) => closers.push(closer);
    const { metrics, brokerUrl, ...parts } = await openParts(config, {
      clock,
      logger,
      defer,
      isClosing: () => closers.length === 0,
    });
    defer(await startChores(parts));
    const httpUrl = await startHttpServer(http, {
      database: parts.database,
      clock,
      logger,
      users,
      version,
      defer,
      meter: metrics.meter,
      metrics: metrics.metricsText,
      addRoutes: (app, callers) => {
        addApi(app, { ...parts, settings: parts.notifications.settings, callers });
        addSiteRoutes(app, parts.database, config);
      },
    });
    return { httpUrl, brokerUrl, database: parts.database, close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function openParts(
  config: FleetConfig,
  {
    clock,
    logger,
    defer,
    isClosing,
  }: Pick<HttpParts, "clock" | "logger" | "defer"> & { readonly isClosing: () => boolean },
): Promise<ChoreParts & { readonly metrics: Metrics; readonly brokerUrl: string }> {
  const [{ mqtt = {} }, retention] = [config, { ...DEFAULTS.retention, ...config.retention }];
  const database = await openDatabase(config, logger);
  const probe = systemProbe();
  defer(() => database.close());
  defer(() => probe.close());
  const metrics = fleetMetrics(database.pool("pages").query, probe);
  const { meter } = metrics;
  let loggedMs = Number.NEGATIVE_INFINITY;
  const onError = (error: unknown): void => {
    meter.count("fleet_failures");
    if (clock.monotonicMs() - loggedMs < REPEATED_LOG_MS || isClosing()) return;
    loggedMs = clock.monotonicMs();
    logger.error("the fleet server will try again, and the sites keep what it has not confirmed", {
      problem: String(error),
    });
  };
  const expiry = new Expiry({ database, retention, clock, logger });
  await expiry.keepPartitions().catch(onError);
  const broker = mqtt.url === undefined ? await openPlainBroker(mqtt.port ?? DEFAULTS.mqtt.port) : undefined;
  defer(() => broker?.close());
  const brokerUrl = mqtt.url ?? `mqtt://127.0.0.1:${broker?.port}`;
  const store = config.readings && new LineStore(config.readings, () => clock.wallMs());
  const link: SiteLink = new SiteLink(
    { ...mqtt, url: brokerUrl },
    {
      topicOf: (id) => readTopic(forRequests(database.pool("control")).query, id),
      onError,
      onBatch: (site, payload) => ingest.receive(site, payload),
    },
  );
  const ingest = new Ingest({
    database: database.pool("ingest"),
    sink: store?.sink,
    keptMs: () => expiry.keptMs(),
    confirm: (site, what) => link.confirm(site, what),
    onError,
    meter,
  });
  defer(() => ingest.close());
  defer(() => link.close());
  const notifications = new Notifications(config, {
    query: database.pool("control").query,
    publish: link.publish,
    clock,
    logger,
    meter,
  });
  defer(() => notifications.close());
  metrics.onScrape(() => {
    meter.gauge("fleet_queued_bytes", ingest.queuedBytes);
    meter.gauge("fleet_broker_up", Number(link.isUp));
    meter.gauge("fleet_notifying", Number(notifications.leads));
  });
  return {
    database,
    link,
    store,
    ingest,
    notifications,
    retention,
    expiry,
    clock,
    onError,
    metrics,
    brokerUrl,
  };
}
