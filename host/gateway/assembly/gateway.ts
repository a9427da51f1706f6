/**
 * A gateway, composed from its seams. It starts in an order that no device can overtake: the log is
 * recovered, the state restored, the log after the checkpoint applied, the sessions' watermarks set from it;
 * only then is the broker subscribed to and are devices asked for their hellos.
 */

import { DISK_FAILURES, ignoring } from "../../../protocols/dropped-errors.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { isSite } from "../../../protocols/topic.ts";
import { isTimeZone } from "../../core/time-zone.ts";
import { guardedBroker } from "../../io/boundary.ts";
import { every } from "../../io/every.ts";
import type { Dispose } from "../../io/seams.ts";
import { reportError } from "../../model/ports.ts";
import type { GatewayService } from "../../model/service/service.ts";
import { STEP_MS_MIN } from "../../model/wall-clock.ts";
import { ignoreFullDisk } from "../../store/disk-space.ts";
import { carryJournal } from "../data/ingest/carried-journal.ts";
import { appliedEnd } from "../data/state/checkpoint.ts";
import { sessionOf } from "../data/state/device-row.ts";
import { SiteClock } from "../data/time/site-clock.ts";
import { checkBindings } from "../devices/links/device-links.ts";
import { SitePresence } from "../devices/site-presence.ts";
import { Dispatcher } from "../feature-api/dispatcher.ts";
import type { Feature } from "../feature-api/feature.ts";
import { Neighbours } from "../feature-api/neighbours.ts";
import { commonParts } from "./common-parts.ts";
import { dataParts } from "./data-parts.ts";
import { deviceParts, type Parts } from "./device-parts.ts";
import { featureHost } from "./feature-host.ts";
import { type BuiltIn, loadBuiltIns } from "./feature-list.ts";
import { openStorage } from "./open-storage.ts";
import type { Gateway, GatewayOptions } from "./options.ts";
import { Queries } from "./queries.ts";
import { subscribe } from "./subscribe.ts";

export type { Gateway, GatewayLimits, GatewayOptions } from "./options.ts";

const TICK_MS = 10_000;
/** A node that retires gives up when no other node has copied any more of its log for this long. */
const RETIRE_MS = 20_000;
const RETIRE_LOOK_MS = 50;
/** Third-party devices wait this long at most for a node that starts and does not hear the others. */
const SOURCES_MS = 6_000;

/**
 * Opens a gateway. Rejects with LOG_CORRUPT, LOG_LOCKED, FORMAT_VERSION, STATE_CORRUPT, CONFIG_INVALID or a
 * disk error.
 */
export function openGateway(options: GatewayOptions): Promise<Gateway> {
  return openGatewayWith(options, []);
}

/** With further features: simulated worlds look inside through them. */
export async function openGatewayWith(given: GatewayOptions, more: readonly Feature[]): Promise<Gateway> {
  await loadBuiltIns();
  const siteClock = given.copies === undefined ? undefined : new SiteClock(given.clock);
  let parts: Parts | undefined;
  const broker = guardedBroker(given.broker, {
    report: (code, report) => parts?.monitor.report(code, report),
  });
  const options = { ...given, broker, clock: siteClock ?? given.clock };
  const { site } = options;
  if (!isSite(site)) {
    const message = `"${site.slice(0, 40)}" is not a valid site name: use 1 to 31 characters of a-z, 0-9 and -, and do not begin with -.`;
    throw new TardigradeError("CONFIG_INVALID", message);
  }
  if (options.timeZone !== undefined && !isTimeZone(options.timeZone)) {
    const message = `"${options.timeZone.slice(0, 40)}" is not a time zone: use an IANA name such as Europe/Berlin.`;
    throw new TardigradeError("CONFIG_INVALID", message);
  }
  checkBindings(options.serial?.links ?? []);
  // The stamps follow the machine's clock, as the core's hybrid clock does.
  const storage = await openStorage(given, () => parts?.appender);
  const common = { ...storage, ...commonParts(options) };
  const data = dataParts(options, common, siteClock, (): Parts => all);
  const all = { ...common, ...data, ...deviceParts(options, { ...common, ...data }) };
  parts = all;
  const disposers: Dispose[] = [];
  try {
    const { service, operations } = await start(options, parts, disposers, more);
    const { monitor, projection } = parts;
    return {
      ...service,
      operations,
      errorMonitor: monitor,
      settled: () => projection.idle(),
      isShedding: () => all.storing.isShedding,
      retire: () => retire(options, all),
      close: () => close(all, disposers),
    };
  } catch (error) {
    await abandon(parts, disposers);
    throw error;
  }
}

async function start(
  options: GatewayOptions,
  parts: Parts,
  disposers: Dispose[],
  more: readonly Feature[],
): Promise<{ readonly service: GatewayService; readonly operations: Dispatcher }> {
  const { site, clock, logger, share } = options;
  const { log, monitor, appender, ingest, projection, presence, storageAlerts } = parts;
  const { ownership, storing, links, proxies, features, copies } = parts;
  const savedEnd = appliedEnd(options.state);
  await projection.restore();
  // That may have taken a while, in which a machine without a battery has learnt the time.
  const beforeMs = clock.wallMs();
  await parts.stamps.renew().catch(ignoreFullDisk);
  // Or it learnt it just now, and the new bound is passed already.
  if (clock.wallMs() - beforeMs > STEP_MS_MIN) await parts.stamps.renew().catch(ignoreFullDisk);
  // Copies will bring newer records, so this is the last moment at which the log shows when the node stopped.
  const stoppedMs = projection.runs.newestMs;
  const ranUntilMs = appender.highestStampMs;
  copies?.begin(projection.applied);
  const { ownName } = projection.runs;
  // A log that was restored from a site must not continue its last run: other nodes have more of that run.
  if (copies === undefined && ownName !== undefined) {
    const run = options.random.u32() * 2 ** 16 + (options.random.u32() & 0xffff);
    appender.beginWith({ type: "run", run, gateway: ownName });
  }
  appender.beginWith({ type: "clock" });
  /** As the state knows the devices that are not served here. */
  const takeSessions = (): void => {
    for (const row of projection.rows.values())
      if (ingest.sessions.get(row.id)?.open !== true) ingest.sessions.set(row.id, sessionOf(row));
  };
  takeSessions();
  /** What the site's other gateways know is known here, too. */
  const level = async (): Promise<void> => {
    await copies?.level();
    await projection.idle();
    takeSessions();
  };
  const { version, machine, historyCheck, customerTags } = options;
  const sitePresence = new SitePresence(clock, (device) => features.tell("presenceElsewhere", device));
  const queries = new Queries({
    ...parts,
    site,
    clock,
    version,
    machine,
    historyCheck,
    sitePresence,
    customerTags,
  });
  const neighbours = new Neighbours(options);
  disposers.push(() => neighbours.close());
  const operations = new Dispatcher({
    service: queries.answers,
    clock,
    serviceOf: (name) => features.all.find(({ declaredAs }) => declaredAs === name)?.service,
    devices: projection.rows,
    site: { ownership, neighbours, random: options.random },
  });
  for (const { device } of options.serial?.links ?? []) ownership.keepLocal(device);
  ownership.open(share, {
    ...{ clock, ingest, presence, proxies },
    wasServed: (device) =>
      ingest.sessions.get(device)?.open === true &&
      (links.isProxied(device) ? proxies.isOwned(device) : !storing.standsInFor(device)),
    onGained: () => {
      storing.tick();
      proxies.gained();
      features.tell("ownershipGained");
    },
    ...(copies === undefined ? {} : { level: () => level() }),
    onHandedOver: (device, error) => features.tell("handedOver", device, error),
  });
  const host = { ...featureHost(options, parts, queries, operations), ranUntilMs };
  const builtIns = await loadBuiltIns();
  const opening = (isLast: boolean): BuiltIn[] =>
    builtIns.flatMap(({ open, opensLast }) => (opensLast === isLast ? open : []));
  const all = [...opening(false), ...(options.features ?? []), ...opening(true)];
  // This assignment fails to compile if a method of the service has no implementation. Only the features get the
  // history() that ignores the check after a crash.
  const service: GatewayService = {
    ...queries.own,
    ...(await features.open(all, host)),
    history: queries.own.history,
  };
  await features.open(share === undefined ? more : [sitePresence.feature, ...more], host);
  // A shared store can change without an event here, so the features that read it never rest.
  const isAlone = share === undefined && host.transactions === undefined;
  const dueMs = isAlone ? () => features.dueMs() : undefined;
  disposers.push(
    log.onState((state) => storageAlerts.full("log", state === "full")),
    log.onFatal(parts.ended),
    () => queries.longReads.close(),
    every(TICK_MS, clock, () => features.tell("tick"), dueMs),
  );
  storageAlerts.full("log", log.state === "full");
  await storageAlerts.damage(log, savedEnd);
  disposers.push(storageAlerts.checkRest(log, savedEnd, clock));
  if (options.broker.journal !== undefined)
    disposers.push(carryJournal(options.broker.journal, appender, clock));
  await subscribe(options, parts, { queries, disposers });
  disposers.push(...(await storing.open(stoppedMs)));
  await proxies.listen(options.sources ?? []);
  const openSources = once(async () => (parts.life.isOver ? undefined : proxies.open()));
  const openLinks = async (): Promise<void> => {
    if (parts.life.isOver) return;
    links.open();
    await openSources();
    parts.life.isStarted = true;
  };
  if (copies === undefined) await openLinks();
  else {
    const failed = (error: unknown): void => reportError(monitor, "links", error);
    // Local links open only after catching up with the other nodes, so that boards resume at the right
    // sequence number even on a new disk. Third-party devices need the others only for their names.
    copies.joined.then(level).then(openLinks).catch(failed);
    disposers.push(clock.alarm(SOURCES_MS, () => openSources().catch(failed), { background: true }));
  }
  logger.info("gateway is up", { site, devices: projection.rows.size, logEnd: log.end });
  return { service, operations };
}

function once(call: () => Promise<void>): () => Promise<void> {
  let called: Promise<void> | undefined;
  return () => {
    called ??= call();
    return called;
  };
}

async function retire(
  { clock }: GatewayOptions,
  { storing, proxies, links, copies, log }: Parts,
): ReturnType<Gateway["retire"]> {
  await storing.retire();
  await proxies.close();
  links.close();
  let [leastBytes, progressMs] = [Number.POSITIVE_INFINITY, clock.monotonicMs()];
  for (;;) {
    // What was acknowledged was on two disks, and should stay so.
    const [uncopiedBytes = log.syncedEnd - log.start, secondBytes = uncopiedBytes] =
      copies?.uncopiedBytes ?? [0];
    const lackedBytes = uncopiedBytes + secondBytes;
    if (lackedBytes < leastBytes) [leastBytes, progressMs] = [lackedBytes, clock.monotonicMs()];
    if (lackedBytes === 0 || clock.monotonicMs() - progressMs > RETIRE_MS)
      return { uncopiedBytes, isRedundant: lackedBytes === 0 };
    await new Promise<void>((resolve) => clock.alarm(RETIRE_LOOK_MS, resolve));
  }
}

async function close(parts: Parts, disposers: readonly Dispose[]): Promise<void> {
  const { log, stamps, monitor, appender, ingest, projection, presence, links, proxies, ownership } = parts;
  if (parts.life.isOver) return;
  // While the log takes what it has: others wait for that.
  await ownership.close();
  for (const dispose of disposers) dispose();
  await proxies.close();
  // Its devices are offline with it, and that is to be published.
  links.close();
  presence.close();
  parts.departures.close();
  ingest.close();
  await parts.features.close();
  parts.copies?.close();
  await log.close();
  await stamps.close();
  await projection.close();
  parts.features.tell("closed");
  parts.life.isOver = true;
  parts.discards.close();
  monitor.close();
  appender.close();
  // The next start reads from the log what a full disk has not taken.
  await parts.state.flush().catch(ignoreFullDisk);
}

/** The start failed half-way. */
async function abandon(parts: Parts, disposers: readonly Dispose[]): Promise<void> {
  parts.life.isOver = true;
  for (const dispose of disposers) dispose();
  await parts.ownership.close();
  await parts.proxies.close();
  parts.links.close();
  parts.presence.close();
  parts.departures.close();
  parts.monitor.close();
  await parts.features.close();
  parts.copies?.close();
  await parts.stamps.close().catch(ignoring(DISK_FAILURES));
  await parts.log.close().catch(ignoring(DISK_FAILURES));
  parts.appender.close();
}
