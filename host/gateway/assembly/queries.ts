/**
 * The questions that HTTP, the bridge topics and the terminal ask: of devices and their history here, all
 * others answered by features.
 */

import { requestError, TardigradeError } from "../../../protocols/error.ts";
import { LIMITS } from "../../../protocols/table.ts";
import { finish, mapInSteps, STEP_ITEMS, type Steps } from "../../core/steps.ts";
import type { Clock } from "../../io/seams.ts";
import { openToAfter } from "../../model/customers.ts";
import { knownDevice } from "../../model/known-device.ts";
import { type HistoryCheck, LongReads } from "../../model/long-reads.ts";
import { storedNameOf } from "../../model/metric-names.ts";
import type {
  DeviceChoice,
  DeviceNotes,
  DeviceService,
  DeviceSummary,
  HistoryPage,
  HistoryPoint,
  StateQuery,
  StateTimeline,
  Waiting,
} from "../../model/service/devices.ts";
import type { Health } from "../../model/service/health.ts";
import type { MachineResources } from "../../model/service/machine.ts";
import type { GatewayInfo, GatewayService, HealthView } from "../../model/service/service.ts";
import { changedTags, tagOf } from "../../model/tags.ts";
import { changedLabels } from "../../model/value-labels.ts";
import { EVERYTHING, type Visible, visibleIds } from "../../model/visible.ts";
import { circularMean } from "../../store/history/angles.ts";
import { TIME_MS_MAX } from "../../store/history/history.ts";
import { STREAM_OF } from "../../store/history/streams.ts";
import { SummaryReader } from "../../store/history/summaries.ts";
import type { StateStore } from "../../store/state-store.ts";
import type { DeviceEdit } from "../data/ingest/record.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import { isTimeEstimated } from "../data/state/estimated-times.ts";
import { searchLogs } from "../data/state/log-index.ts";
import { wordsOf } from "../data/state/state-codes.ts";
import { timelineWithGaps } from "../data/state/state-gaps.ts";
import { summaryOf } from "../data/state/summary.ts";
import type { SitePresence } from "../devices/site-presence.ts";
import { clusterHealthOf, healthSummary, stateOf } from "../services/health/checks.ts";
import type { Parts } from "./device-parts.ts";

export const HISTORY_POINTS_MAX = 10_000;

export interface QueriesParts extends Parts {
  readonly site: string;
  readonly version: string | undefined;
  readonly clock: Clock;
  readonly state: StateStore;
  readonly sitePresence: SitePresence;
  readonly machine: (() => MachineResources) | undefined;
  readonly historyCheck: HistoryCheck | undefined;
  readonly customerTags: (() => readonly string[]) | undefined;
}

type OwnMethod = keyof DeviceService | "info" | "health" | "events";

export class Queries {
  readonly #parts: QueriesParts;
  readonly #startedMs: number;
  /** Edits that are not in the state yet. A further change builds on them. */
  readonly #pendingEdits = new Map<string, DeviceEdit>();
  /** The part of the service that no feature implements. */
  readonly own: Pick<GatewayService, OwnMethod>;
  /** The whole service. Features add their answers when they open, and gateway.ts checks that none lacks. */
  readonly answers: GatewayService;
  readonly longReads: LongReads;

  constructor(parts: QueriesParts) {
    this.#parts = parts;
    this.#startedMs = parts.clock.wallMs();
    this.longReads = new LongReads(parts.clock, parts.historyCheck);
    this.own = {
      info: () => this.#info(),
      health: () => this.#health(),
      devices: (choice = {}, visible = EVERYTHING) => this.#devices(choice, visible),
      device: (id) => this.#device(id),
      history: (query) => this.own.historyPage(query).points,
      historyPage: (query) => this.#ifChecked(() => finish(this.#historyPage(query))),
      readHistory: (query, options) => this.longReads.run(this.#historyPage(query), options),
      stateHistory: (query) => this.#ifChecked(() => this.#stateHistory(query)),
      readStateHistory: (query, options) =>
        this.longReads.untilChecked(options).then(() => this.#stateHistory(query)),
      deviceHistograms: (id) => parts.projection.histograms.ofDevice(id),
      histograms: () => parts.projection.histograms.ofFirmwares(parts.clock.wallMs()),
      logs: (query, visible) => searchLogs(parts.state, query, parts.tracer, visible),
      note: (id, notes) => this.#note(id, notes),
      rawMessages: (id) => parts.proxies.inspect(id),
      unmatchedTopics: () => parts.proxies.unmatched(),
      rename: (id, label) => this.#note(id, { label }),
      remove: (id) => this.#edit(id, { isRemoved: true }),
      events: (listener, options = {}) => parts.events.listen(listener, options.from),
    };
    // Alerts and rollouts must not wait for the check of the history, so features read it at once.
    const history: GatewayService["history"] = (query) => finish(this.#historyPage(query)).points;
    this.answers = { ...this.own, history } as GatewayService;
  }

  #ifChecked<Result>(read: () => Result): Result {
    this.longReads.mustBeChecked();
    return read();
  }

  #info(): GatewayInfo {
    const { site, version = "0.0.0", log, projection, ingest, presence, ownership, features } = this.#parts;
    const { copies } = this.#parts;
    const share = ownership.state();
    const totals = { messages: 0, readings: 0, duplicates: 0, dropped: 0 };
    for (const row of projection.rows.values()) {
      totals.messages += row.counts.messages;
      totals.readings += row.counts.readings;
      totals.dropped += row.counts.dropped;
      totals.duplicates += projection.duplicates(row);
    }
    const here = [...projection.rows.values()].filter(({ isRemoved }) => !isRemoved);
    const serves = share && here.filter(({ id }) => ownership.serves(id)).length;
    const added = features.all.map((feature) => feature.info?.() ?? {});
    return Object.assign(
      {
        site,
        version,
        startedMs: this.#startedMs,
        log: {
          startOffset: log.start,
          syncedOffset: log.syncedEnd,
          segments: log.openReport.segments,
          tornBytes: log.openReport.tornBytes,
        },
        ...(share === undefined
          ? {}
          : {
              shared: {
                ...share,
                serves,
                ...(copies && { copies: copies.peers, isInSync: copies.isInSync }),
              },
            }),
      },
      ...added,
      {
        totals: Object.assign(
          {
            devices: here.length,
            online: presence.onlineCount,
            ...totals,
            refused: ingest.totals.refused,
          },
          ...added.map((one) => one.totals),
        ),
      },
    ) as GatewayInfo;
  }

  #health(): HealthView {
    const { ownership, copies, life, machine } = this.#parts;
    const own = { started: life.isStarted, ...this.#ownHealth() };
    const share = ownership.state();
    const cluster = share && clusterHealthOf({ ...share, copies: copies?.peers ?? [] }, life.isStarted);
    // A feature may ask before that of the alerts is open.
    const openAlerts = this.answers.alerts?.().filter(({ clearedMs }) => clearedMs === undefined).length ?? 0;
    return {
      ...own,
      summary: healthSummary(own, cluster, openAlerts),
      openAlerts,
      ...(machine === undefined ? {} : { resources: machine() }),
      ...(cluster === undefined ? {} : { cluster }),
    };
  }

  #ownHealth(): Health {
    const { log, projection, monitor, links, ownership, features } = this.#parts;
    const full = log.state === "full";
    const checks: HealthView["checks"][number][] = [
      { name: "log", ok: !full, detail: full ? "the disk is full" : `synced up to ${log.syncedEnd}` },
      {
        name: "state",
        ok: !projection.failed,
        detail: projection.failed
          ? "writing to disk failed; restart the gateway"
          : `${projection.backlogCount} records behind`,
      },
      {
        name: "broker",
        ok: !monitor.isRaised("broker"),
        detail: monitor.isRaised("broker") ? "unreachable" : "connected",
      },
    ];
    for (const { health } of features.all) if (health !== undefined) checks.push(health());
    const sharing = ownership.state();
    if (sharing !== undefined) {
      const { gateways, gateway, isSettled } = sharing;
      const isMember = gateways.includes(gateway);
      const detail = !isMember
        ? "this node has no lease: it stores the readings that reach it, but cannot command devices"
        : `${gateways.length} gateways share the devices${isSettled ? "" : "; a handover is under way"}`;
      checks.push({ name: "cluster", ok: isMember, detail });
    }
    if (links.count > 0) {
      const { count, upCount } = links;
      checks.push({
        name: "serial",
        ok: upCount === count,
        detail: `${upCount} of ${count} devices responding`,
      });
    }
    const failed = projection.failed || monitor.isRaised("failed");
    const state = stateOf(!failed, checks);
    return { live: !failed, ready: !failed && !full, state, checks };
  }

  #devices(choice: DeviceChoice, visible: Visible): readonly DeviceSummary[] {
    const { tag, after = "", limit = Number.POSITIVE_INFINITY, withoutMetrics } = choice;
    const devices: DeviceSummary[] = [];
    for (const id of visibleIds(this.#parts.projection.rows, visible, tag === undefined ? tag : tagOf(tag))) {
      if (devices.length >= limit) break;
      const device = id > after ? this.#device(id, withoutMetrics) : undefined;
      if (device !== undefined) devices.push(device);
    }
    return devices;
  }

  #device(id: string, withoutMetrics = false): DeviceSummary | undefined {
    const { projection, presence } = this.#parts;
    const row = projection.rows.get(id);
    if (row === undefined || row.isRemoved) return undefined;
    const { ownership, sitePresence } = this.#parts;
    const [servedBy, hangsAt] = [ownership.servedBy(id), ownership.hangsAt(id)];
    const state =
      (servedBy === undefined ? undefined : sitePresence.state(id, servedBy)) ?? presence.state(id);
    const waiting = this.#waitingFor(row);
    return {
      ...summaryOf(
        this.#parts.features.having("presentRow")[0]?.presentRow?.(row) ?? row,
        { state, duplicates: projection.duplicates(row), withoutMetrics },
        this.#parts.meanings,
      ),
      ...(waiting && { waiting }),
      ...(servedBy === undefined ? {} : { servedBy }),
      ...(hangsAt === undefined ? {} : { hangsAt }),
    };
  }

  #waitingFor(row: DeviceRow): Waiting | undefined {
    if (row.sleep === undefined) return undefined;
    const all = this.#parts.features.having("waitingFor").flatMap((one) => one.waitingFor?.(row) ?? []);
    return all.length === 0 ? undefined : Object.assign({}, ...all);
  }

  /** Checks a query of the history, and returns its device's row. */
  #rowFor(query: Omit<StateQuery, "state">): DeviceRow {
    const row = this.#parts.projection.rows.get(query.device);
    if (row === undefined) {
      throw new TardigradeError("DEVICE_UNKNOWN", `There is no device "${query.device.slice(0, 40)}".`);
    }
    const { fromMs, toMs, limit } = query;
    if (!(fromMs >= 0) || !(toMs >= fromMs) || !(limit >= 1)) {
      throw requestError("History needs 0 <= fromMs <= toMs and a limit of at least 1.");
    }
    return row;
  }

  #stateHistory(query: StateQuery): StateTimeline {
    const row = this.#rowFor(query);
    const known = [
      ...Object.keys(row.reported.entries),
      ...(row.model?.states ?? []).map(({ name }) => name),
    ];
    if (!known.includes(query.state) && wordsOf(row.stateWords, query.state) === undefined)
      throw requestError(
        `${row.id} has no state "${query.state.slice(0, 40)}". Its states are: ${[...new Set(known)].slice(0, 20).join(", ") || "none"}.`,
      );
    const toMs = Math.min(query.toMs, TIME_MS_MAX);
    return timelineWithGaps(this.#parts, row, {
      ...query,
      toMs,
      limit: Math.min(query.limit, HISTORY_POINTS_MAX),
    });
  }

  *#historyPage(asked: Parameters<GatewayService["history"]>[0]): Steps<HistoryPage> {
    const { history, state, retentionMs, clock, meanings } = this.#parts;
    const row = this.#rowFor(asked);
    const query = { ...asked, metric: storedNameOf(asked.metric, Object.keys(row.values)) };
    const { fromMs, toMs, limit } = query;
    const { points, olderMs } = history.newest(state, {
      ...query,
      fromMs: Math.max(fromMs, clock.wallMs() - retentionMs[query.resolution]),
      toMs,
      limit: Math.min(Math.floor(limit), HISTORY_POINTS_MAX),
    });
    const { resolution, metric } = query;
    const { kind } = meanings.ofMetric(row, metric);
    const reader = new SummaryReader(history, state, { ...query, nowMs: clock.wallMs() });
    const show = (point: (typeof points)[number]): HistoryPoint => {
      const { timeMs, count, min, max, sum, last } = point;
      if (resolution === "raw")
        return isTimeEstimated(row.estimated, timeMs)
          ? { timeMs, value: sum, isTimeEstimated: true }
          : { timeMs, value: sum };
      if (kind !== "angle")
        return { timeMs, value: sum / count, ...(kind === "measurement" ? {} : { last }), count, min, max };
      const angles = { ...point, resolution, fromMs: timeMs, toMs: timeMs + STREAM_OF[resolution].unitMs };
      return { timeMs, ...circularMean(reader, angles), count, min, max };
    };
    // The mean of angles may read finer history for each point.
    const shown = yield* mapInSteps(points, show, kind === "angle" ? 1 : STEP_ITEMS);
    return { points: shown, ...(olderMs === undefined ? {} : { olderMs }) };
  }

  async #note(id: string, notes: DeviceNotes): Promise<DeviceSummary> {
    const { label, place, isOutOfService, isConfirmed } = notes;
    const device = knownDevice(this.answers, id);
    const before = { ...this.#parts.projection.rows.get(id), ...this.#pendingEdits.get(id) };
    const tags = changedTags(before.tags, notes);
    const valueLabels = notes.valueLabels && changedLabels(before.valueLabels, notes.valueLabels, device);
    const added = notes.addTags?.map(tagOf) ?? [];
    const openTo =
      tags &&
      openToAfter(before, { device: id, tags, added, isConfirmed }, this.#parts.customerTags?.() ?? []);
    const lists = { ...(tags && { tags }), ...(openTo && { openTo }), ...(valueLabels && { valueLabels }) };
    const pending = { ...this.#pendingEdits.get(id), ...lists };
    this.#pendingEdits.set(id, pending);
    try {
      await this.#edit(id, {
        ...(label === undefined ? {} : { label: shortText("label", label) }),
        ...lists,
        ...(place === undefined ? {} : { place: shortText("place", place) }),
        ...(isOutOfService !== undefined && { isOutOfService }),
      });
    } finally {
      if (this.#pendingEdits.get(id) === pending) this.#pendingEdits.delete(id);
    }
    return this.#device(id) as DeviceSummary;
  }

  async #edit(id: string, edit: DeviceEdit): Promise<void> {
    if (this.#device(id) === undefined)
      throw new TardigradeError("DEVICE_UNKNOWN", `There is no device "${id.slice(0, 40)}".`);
    const { appender, projection } = this.#parts;
    await appender.durable(appender.append({ type: "edit", edit }, { device: id }));
    await projection.idle();
  }
}

/** Throws REQUEST_INVALID. */
function shortText(what: string, text: string): string {
  const bytes = new TextEncoder().encode(text).length;
  if (text.isWellFormed() && bytes <= LIMITS.LABEL_BYTES_MAX) return text.trim();
  const message = `A ${what} can have at most ${LIMITS.LABEL_BYTES_MAX} bytes of UTF-8, but this one has ${bytes}.`;
  throw requestError(message);
}
