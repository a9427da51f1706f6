/**
 * The way from the log onwards. The appender writes records, the projection makes state of them, the other nodes
 * copy them, and the features hear what was applied.
 */
import type { Clock } from "../../io/seams.ts";
import { History, RAW_READINGS_PER_MINUTE_MAX } from "../../store/history/history.ts";
import { BLOCK_BYTES_MAX, RecentReadings } from "../../store/history/recent.ts";
import type { OnRawFull } from "../../store/history/write.ts";
import { Copies } from "../data/copies/copies.ts";
import type { Ingest } from "../data/ingest/ingest.ts";
import { LogAppender } from "../data/ingest/log-appender.ts";
import type { PresenceBoard } from "../data/presence/presence.ts";
import type { Applied } from "../data/state/apply-message.ts";
import { discardOfDamage, discardOfSkipped } from "../data/state/board-drops.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import { EventHub } from "../data/state/events.ts";
import { Introductions } from "../data/state/introductions.ts";
import { Meanings } from "../data/state/meanings.ts";
import { Projection } from "../data/state/projection.ts";
import { StampFloors } from "../data/state/stamp-floors.ts";
import type { Discards } from "../data/storing/discards.ts";
import { MissedTime } from "../data/storing/missed-time.ts";
import { GatewayTime } from "../data/time/gateway-time.ts";
import type { SiteClock } from "../data/time/site-clock.ts";
import { Tracer } from "../data/tracing/tracer.ts";
import type { CommonParts } from "./common-parts.ts";
import type { Storage } from "./open-storage.ts";
import type { GatewayOptions } from "./options.ts";

/** Older readings that arrive from another node are history, which alert rules must not take for news. */
const CURRENT_MS = 60_000;

/** What these parts ask of those in device-parts.ts, which are made after them. */
type Devices = () => {
  readonly ingest: Pick<Ingest, "duplicatesOf" | "clockSet">;
  readonly presence: Pick<PresenceBoard, "leave">;
  readonly discards: Pick<Discards, "add">;
  isProxied(device: string): boolean;
};

export type DataParts = ReturnType<typeof dataParts>;

/** `siteClock` is `options.clock` as well, where the nodes of a site copy their logs. */
export function dataParts(
  options: GatewayOptions,
  parts: CommonParts & Storage,
  siteClock: SiteClock | undefined,
  devices: Devices,
) {
  const { site, clock, meter, logger, random } = options;
  const { log, stamps, limits, monitor, storageAlerts, failed, ended } = parts;
  const onRawFull: OnRawFull = (device, metric, count) =>
    devices().discards.add({
      sender: { device },
      count,
      unit: "reading",
      reason:
        `${JSON.stringify(metric)} has more than ${RAW_READINGS_PER_MINUTE_MAX} readings in a minute. The further ones ` +
        "count in the summaries, but are not kept as single readings. Send fewer, or use a histogram.",
    });
  const history = new History({ retentionMs: { ...options.retentionMs }, onRawFull });
  const { retentionMs } = history;
  const row = (device: string): DeviceRow | undefined => projection.rows.get(device);
  const dispatch = dispatcherOf(clock, parts, devices);
  const projection: Projection = new Projection({
    log,
    history,
    clock,
    meter,
    logger,
    store: options.state,
    recent: new RecentReadings(BLOCK_BYTES_MAX, onRawFull),
    checkpointMs: limits.checkpointMs,
    onFull: (full) => storageAlerts.full("state", full),
    onApplied: (applied: readonly Applied[]) => {
      for (const one of applied)
        if (one.type === "edited" && one.row.isRemoved) devices().presence.leave(one.row.id);
        else if (one.type === "drop" && one.discard) devices().discards.add(one.discard);
        else if (one.type === "error" && one.name === "BACKLOG_DAMAGED")
          devices().discards.add(discardOfDamage(one.row.id, one.timeMs));
        else if (one.type === "lateState") {
          const discard = discardOfSkipped({ history, state: projection.state }, one.row.id, one);
          if (discard) devices().discards.add(discard);
        }
      dispatch(applied, true);
    },
    onCopied: (applied) => {
      missed?.copied(applied);
      dispatch(applied, false);
    },
    onBehind: (behind) => {
      appender.hold = behind;
    },
    onFailed: ended,
    duplicatesOf: (device) => devices().ingest.duplicatesOf(device),
  });
  const time: GatewayTime = new GatewayTime(clock, {
    moves: projection.interpreter.moves,
    isSettled: () => appender.clockIsKnown(projection.applied),
  });
  const appender: LogAppender = new LogAppender({
    log,
    stamps,
    clock,
    time,
    introductions: new Introductions({
      row,
      wallMs: () => clock.wallMs(),
      introduced: options.copies === undefined ? projection.introduced : undefined,
    }),
    syncDelayMs: limits.syncDelayMs,
    floors: new StampFloors(row, random),
    onStep: (stepMs) => {
      logger.warn(
        "the system clock was changed; unless drift explains that, the readings that it has timed are adjusted to match",
        { stepMs },
      );
      devices().ingest.clockSet(stepMs);
    },
  });
  const tracer =
    options.tracing &&
    new Tracer(options.tracing, {
      site,
      clock,
      meter,
      logger,
      node: options.copies?.gateway,
      originMs: (device, boot) => row(device)?.boots.find((one) => one.boot === boot)?.originMs,
    });
  const { state } = projection;
  const missed: MissedTime | undefined = options.copies && new MissedTime(state);
  if (tracer !== undefined) {
    appender.onDurable((entries) => tracer.synced(entries));
    if (options.copies !== undefined) appender.onSafe((entries) => tracer.covered(entries));
  }
  appender.onDurable((entries) => projection.push(entries));
  const meanings = new Meanings(options.meanings);
  const copies =
    options.copies === undefined || siteClock === undefined
      ? undefined
      : new Copies(options.copies, {
          clock: siteClock,
          history,
          logger,
          meter,
          random,
          log,
          state,
          appender,
          runs: projection.runs,
          monitor,
          projection,
          meanings,
          retentionMs,
          onError: (error) => failed("copies", error),
        });
  const events = new EventHub({
    log,
    row,
    runs: projection.runs,
    interpreter: projection.interpreter,
    onError: (error) => failed("events", error),
  });
  return {
    history,
    retentionMs,
    row,
    projection,
    state,
    time,
    appender,
    tracer,
    copies,
    missed,
    events,
    meanings,
  };
}

/** Tells the features of applied records. A third-party device's owner acts on its readings, whoever stored them. */
function dispatcherOf(
  clock: Clock,
  { features, ownership }: CommonParts,
  devices: Devices,
): (all: readonly Applied[], isOwn: boolean) => void {
  return (all, isOwn) => {
    features.tell("stored", all, isOwn);
    if (!ownership.isShared) return isOwn ? features.tell("applied", all) : features.tell("copied", all);
    const oldestMs = clock.wallMs() - CURRENT_MS;
    const isActedOn = (one: Applied): boolean =>
      one.type === "readings" && devices().isProxied(one.row.id)
        ? ownership.serves(one.row.id) && (isOwn || (one.readings.at(-1)?.timeMs ?? 0) > oldestMs)
        : isOwn;
    const [acted, watched] = [all.filter(isActedOn), all.filter((one) => !isActedOn(one))];
    if (isOwn || acted.length > 0) features.tell("applied", acted);
    if (watched.length > 0) features.tell("copied", watched);
  };
}
