/**
 * The layers of a gateway, tied together: links bring messages, ingest judges and appends them, the log keeps
 * them, the projection makes state of them, and the features hear what was applied. Only send() goes the
 * other way.
 */

import { encodeMessage } from "../../../protocols/message.ts";
import type { Message } from "../../../protocols/messages.generated.ts";
import { deviceTopic } from "../../../protocols/topic.ts";
import { guarded } from "../../io/boundary.ts";
import { codeOf, reportError } from "../../model/ports.ts";
import { History } from "../../store/history/history.ts";
import { RecentReadings } from "../../store/history/recent.ts";
import { Copies } from "../data/copies/copies.ts";
import {
  COMPACT_RECORDS_VERSION,
  DIGESTS_VERSION,
  FIRST_VERSION,
  HISTORY_FILES_VERSION,
  STATES_AT_ENTRY_VERSION,
} from "../data/copies/versions.ts";
import { DEFAULT_THRESHOLDS, ErrorMonitor } from "../data/errors/error-monitor.ts";
import { RecoveryLog } from "../data/errors/recovery-log.ts";
import { StorageAlerts } from "../data/errors/storage-alerts.ts";
import { Ingest } from "../data/ingest/ingest.ts";
import type { CopiedDevice } from "../data/ingest/ingest-options.ts";
import { LogAppender } from "../data/ingest/log-appender.ts";
import { LogFormat } from "../data/ingest/log-format.ts";
import type { Session } from "../data/ingest/session.ts";
import { PresenceBoard } from "../data/presence/presence.ts";
import type { Applied } from "../data/state/apply-message.ts";
import { isFirmwareNews } from "../data/state/device-firmware.ts";
import { type DeviceRow, sessionOf, stampedMs, storedDevice } from "../data/state/device-row.ts";
import { EventHub } from "../data/state/events.ts";
import { Introductions } from "../data/state/introductions.ts";
import { Meanings } from "../data/state/meanings.ts";
import { Projection } from "../data/state/projection.ts";
import { StampFloors } from "../data/state/stamp-floors.ts";
import { accountedThrough } from "../data/state/stated-losses.ts";
import { storedThrough } from "../data/state/stored-numbers.ts";
import { Discards } from "../data/storing/discards.ts";
import { OwnershipGate } from "../data/storing/ownership-gate.ts";
import { Storing } from "../data/storing/storing.ts";
import { GatewayTime } from "../data/time/gateway-time.ts";
import type { SiteClock } from "../data/time/site-clock.ts";
import { Tracer } from "../data/tracing/tracer.ts";
import { SealedLinks } from "../devices/enrolment/sealed-links.ts";
import type { DeviceLinks } from "../devices/links/device-links.ts";
import { Proxies } from "../devices/links/proxies.ts";
import { serialLinks } from "../devices/links/serial-links.ts";
import { OpenFeatures } from "./open-features.ts";
import type { Storage } from "./open-storage.ts";
import { DEFAULT_LIMITS, type GatewayLimits, type GatewayOptions } from "./options.ts";

/** Older readings that arrive from another node are history, which alert rules must not take for news. */
const CURRENT_MS = 60_000;

export type Layers = ReturnType<typeof layersOf>;

/** `siteClock` is `options.clock` as well, where the nodes of a site copy their logs. */
export function layersOf(
  options: GatewayOptions,
  { log, stamps }: Storage,
  siteClock: SiteClock | undefined,
) {
  const { site, clock, meter, logger, broker, thresholds = DEFAULT_THRESHOLDS } = options;
  const limits: GatewayLimits = { ...DEFAULT_LIMITS, ...options.limits };
  const history = new History({ retentionMs: { ...options.retentionMs } });
  const { retentionMs } = history;
  const monitor = new ErrorMonitor({ clock, meter, logger, thresholds });
  const storageAlerts = new StorageAlerts(monitor);
  const ownership = new OwnershipGate();
  /** What fails at the gateway's end is no news. */
  const life = { isOver: false, isStarted: false };
  const failed = (component: string, error: unknown): void => {
    if (!life.isOver) reportError(monitor, component, error);
  };
  const supervisor = new RecoveryLog(options);
  const features = new OpenFeatures(failed);
  const row = (device: string): DeviceRow | undefined => projection.rows.get(device);
  const session = (device: string): Session | undefined => {
    const known = ingest.sessions.get(device);
    return known?.open === true && ownership.serves(device) ? known : undefined;
  };
  const isProxied = (device: string): boolean => links.isProxied(device);
  const meanings = new Meanings(options.meanings);
  const readOnly = (device: string): readonly string[] => [
    ...new Set([...links.readOnly(device), ...meanings.readOnlyOf(row(device))]),
  ];
  const transmit = (device: string, message: Message): void => {
    if (!links.send(device, message))
      broker.publish(deviceTopic(site, device, "down"), encodeMessage(message));
  };
  const deliver = (device: string, payload: Uint8Array): void => ingest.receive(device, payload);
  const sealedLinks =
    options.enrolment &&
    new SealedLinks(options.enrolment, {
      clock,
      monitor,
      deliver,
      transmit,
      isProxied,
      onCut: (device) => {
        ingest.release(device);
        presence.hint(device, "offline");
      },
      onError: (error) => failed("enrolment", error),
    });
  // A device can state numbers, such as its uptime, from which no valid message to it follows.
  const send: typeof transmit = guarded(sealedLinks?.send.bind(sealedLinks) ?? transmit, {
    reports: monitor,
    component: "links",
    senderOf: (device) => `the gateway to ${device}`,
  });
  const receive: typeof deliver = sealedLinks?.receive.bind(sealedLinks) ?? deliver;

  /** The log or the state cannot go on: a restart finds what is on the disk. */
  const ended = (error: unknown): void => {
    if (life.isOver) return;
    const message = error instanceof Error ? error.message : String(error);
    monitor.report(codeOf(error), { component: "store", message });
    // Later errors are effects of the first one.
    if (!monitor.isRaised("failed"))
      monitor.raise("failed", { code: codeOf(error), message: `The store failed: ${message}` });
    options.onFatal?.(error instanceof Error ? error : new Error(message));
  };

  const discards = new Discards(clock, monitor);
  const storing: Storing = new Storing({
    site,
    broker,
    clock,
    logger,
    ownership,
    isFull: () => monitor.isRaised("disk-full"),
    boardOf: (device) => projection.rows.get(device)?.board,
    minorOf: (device) => ingest.sessions.get(device)?.minor ?? 0,
    hearsAllNodes: () => copies?.hearsAll ?? true,
    hasCopies: options.copies !== undefined,
    mayHaveOlderNodes: () => (copies?.siteVersion ?? FIRST_VERSION) < DIGESTS_VERSION,
    canStoreStatesAtEntry: () => (copies?.siteVersion ?? FIRST_VERSION) >= STATES_AT_ENTRY_VERSION,
    onStandInEnded: (device) => {
      // A device that has left a stand-in may have gone to another node, which this one could not hear.
      if (!ownership.serves(device) || presence.isGone(device)) presence.leave(device);
      // A board greets again, and its owner answers.
      if (!isProxied(device)) ingest.release(device);
    },
    onShedding: () => proxies.shed(),
  });
  /** The owner of a third-party device acts on its readings, whichever node has stored them. */
  const dispatch = (all: readonly Applied[], isOwn: boolean): void => {
    features.stored(all);
    if (!ownership.isShared) return isOwn ? features.applied(all) : features.copied(all);
    const oldestMs = clock.wallMs() - CURRENT_MS;
    const isActedOn = (one: Applied): boolean =>
      one.type === "readings" && isProxied(one.row.id)
        ? ownership.serves(one.row.id) && (isOwn || (one.readings.at(-1)?.timeMs ?? 0) > oldestMs)
        : isOwn;
    const [acted, watched] = [all.filter(isActedOn), all.filter((one) => !isActedOn(one))];
    if (isOwn || acted.length > 0) features.applied(acted);
    if (watched.length > 0) features.copied(watched);
  };

  const projection: Projection = new Projection({
    log,
    history,
    clock,
    meter,
    logger,
    store: options.state,
    recent: new RecentReadings(),
    checkpointMs: limits.checkpointMs,
    onFull: (full) => storageAlerts.full("state", full),
    onApplied: (applied: readonly Applied[]) => {
      for (const { type, row } of applied) if (type === "edited" && row.isRemoved) presence.leave(row.id);
      dispatch(applied, true);
    },
    onCopied: (applied) => dispatch(applied, false),
    onBehind: (behind) => {
      appender.hold = behind;
    },
    onFailed: ended,
    duplicatesOf: (device) => ingest.duplicatesOf(device),
  });
  const time: GatewayTime = new GatewayTime(clock, {
    moves: projection.interpreter.moves,
    isSettled: () => appender.clockIsKnown(projection.applied),
  });
  const appender: LogAppender = new LogAppender({
    ...{ log, stamps, clock },
    time,
    introductions: new Introductions({ row, wallMs: () => clock.wallMs() }),
    format: new LogFormat(
      stamps,
      (format) =>
        copies === undefined ||
        copies.siteVersion >= (format === "compact" ? COMPACT_RECORDS_VERSION : HISTORY_FILES_VERSION),
    ),
    syncDelayMs: limits.syncDelayMs,
    floors: new StampFloors(row, options.random),
    onStep: (stepMs) => {
      logger.warn(
        "the system clock was changed; unless drift explains that, the readings that it has timed are adjusted to match",
        { stepMs },
      );
      ingest.clockSet(stepMs);
    },
  });
  const copiedDevice = (device: string): CopiedDevice | undefined => {
    const known = copies === undefined ? undefined : row(device);
    if (known === undefined) return undefined;
    return {
      session: sessionOf(known),
      storedThrough: (before) => storedThrough(known.numbers, before),
      accounted: accountedThrough(known),
      silentMs: clock.monotonicMs() - projection.touchedMs(known),
      origins: known.boots.map(({ boot, originMs }) => ({ boot, originMs })),
    };
  };
  const tracer =
    options.tracing &&
    new Tracer(options.tracing, {
      ...{ site, clock, meter, logger, box: options.copies?.gateway },
      originMs: (device, boot) => row(device)?.boots.find((one) => one.boot === boot)?.originMs,
    });
  const ingest: Ingest = new Ingest({
    ...{ appender, clock, monitor, meter, send, isProxied },
    devicesMax: limits.devicesMax,
    isShared: () => ownership.isShared,
    serves: (device) => ownership.serves(device),
    heard: (device, isFromApp) => presence.heard(device, isFromApp),
    alive: (device) => presence.alive(device),
    sampling: (device) => tracer?.sampling(device),
    opened: (device) => {
      if (ownership.serves(device)) features.greeted(device);
    },
    unwelcomed: (device, hello) => features.unwelcomed(device, hello),
    notify: (device, message) => features.message(device, message),
    isFirmwareNews: (device, status) => isFirmwareNews(row(device), status),
    reported: (device) => (row(device)?.isReportStale ? undefined : row(device)?.reported),
    copied: copiedDevice,
    lastSeenMs: (device) => row(device)?.lastSeenMs ?? 0,
    lastStepMs: () => time.lastLargeMove?.stepMs ?? 0,
    stored: (device, life) => storedDevice(row(device), life),
    whenMirrored: (call) => (copies === undefined ? call(false) : copies.whenMirrored(() => call(true))),
  });
  const { state } = projection;
  if (tracer !== undefined) {
    appender.onDurable((entries) => tracer.synced(entries));
    if (options.copies !== undefined) appender.onSafe((entries) => tracer.covered(entries));
  }
  appender.onDurable((entries) => projection.push(entries));
  const copies =
    options.copies === undefined || siteClock === undefined
      ? undefined
      : new Copies(options.copies, {
          clock: siteClock,
          history,
          logger,
          meter,
          ...{ random: options.random, log, state, appender, runs: projection.runs, monitor },
          ...{ projection, retentionMs, onError: (error) => failed("copies", error) },
        });
  const presence: PresenceBoard = new PresenceBoard({
    clock,
    silenceMs: limits.silenceMs,
    onOverdue: (device) => ingest.askForSignOfLife(device),
    onChange: (device, deviceState) => {
      meter.gauge("tardigrade_devices_online", presence.onlineCount);
      features.presence(device, deviceState);
    },
  });
  const events = new EventHub({
    log,
    row,
    runs: projection.runs,
    interpreter: projection.interpreter,
    onError: (error) => failed("events", error),
  });
  const links: DeviceLinks = serialLinks(options.serial, {
    ...{ clock, meter, state, monitor, ingest, receive, presence, supervisor },
    accepts: () => appender.accepts,
    onError: (error) => failed("serial", error),
  });
  const proxies: Proxies = new Proxies({
    ...options,
    ...{ monitor, links, ingest, supervisor, presence, ownership, row },
    storing,
    discards,
    appender,
    rows: projection.rows,
    time,
    history: (query) => history.raw(state, query).points,
    slot: () => options.copies?.slot?.() ?? 0,
    devicesMax: () => limits.devicesMax * (1 + (copies?.peers.length ?? 0)),
    reportedMs: (device) => stampedMs(row(device), "reported"),
    onObserved: (device, observation) => features.observed(device, observation),
    onError: (error) => failed("proxies", error),
  });
  return {
    ...{ log, stamps, limits, retentionMs, history, monitor, storageAlerts, ownership, life, features },
    failureOf: (device: string, commandId: number) => links.failureOf(device, commandId),
    ...{ row, session, isProxied, readOnly, send, receive, sealedLinks, ended, supervisor },
    ...{ appender, ingest, projection, copies, presence, events, links, proxies, tracer },
    storing,
    discards,
    state,
    meanings,
    time,
  };
}
