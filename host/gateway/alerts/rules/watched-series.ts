/**
 * The tracks of one series. They are only a cache of what the stored samples say: whenever that is in doubt,
 * they are replayed.
 */

import type { Steps } from "../../../core/steps.ts";
import type { Breach } from "../../../model/alerts/breach.ts";
import type { Condition } from "../../../model/alerts/records.ts";
import type { Sample, Subject } from "../../../model/sample.ts";
import type { DoubtReason } from "../../../model/value-doubts.ts";
import type { Span } from "../../../store/history/streams.ts";
import type { Doubts } from "../../control/expressions/doubts.ts";
import type { ReportLag } from "../../control/expressions/report-lag.ts";
import type { SeriesName } from "../../control/expressions/series-name.ts";
import type { Source } from "../../control/expressions/source.ts";
import { readStoredSamples, type Stored } from "../../control/expressions/stored-samples.ts";
import { AHEAD_MS_MAX, type DeviceRow } from "../../data/state/device-row.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { REPORTED_MS } from "../closed-breaches.ts";
import type { Check } from "./checks.ts";
import { isImported } from "./imported.ts";
import type { Plan } from "./plans.ts";
import { Replay, type Replayed } from "./replay.ts";
import type { Verdicts } from "./verdicts.ts";

/** The samples since `fromMs` may not have been judged. They count for rules that existed at `storedMs`. */
export interface Unjudged {
  readonly fromMs: number;
  /** It is absent if each sample was stored at its own time. */
  readonly storedMs?: number;
}

export interface SeriesParts {
  readonly host: GatewayHost;
  readonly doubts: Pick<Doubts, "of">;
  readonly verdicts: Verdicts;
  /** Returns since when the site has had a check. */
  readonly inForceMs: (check: Check) => number;
  /** Reads the samples of a series that is not stored itself. */
  readonly read?: (fromMs: number) => Steps<Stored>;
}

interface Followed extends Replayed {
  newsFromMs: number;
  /** Whether the last verdict may have left a condition. */
  isStanding: boolean;
  /** Its breach has closed, so only another sample can change its verdict. */
  isDone: boolean;
}

/** A sample has arrived and is stored within this time. */
const SAME_MS = 100;
const NEVER = Number.POSITIVE_INFINITY;

export class WatchedSeries implements SeriesName {
  readonly row: DeviceRow;
  readonly subject: Subject;
  readonly name: string;
  /** How late the last change of a state has arrived. */
  lag: ReportLag | undefined;
  readonly #parts: SeriesParts;
  plan: Plan;
  last: Sample | undefined;
  /** A series within its safe range has no tracks. */
  #tracks: Map<Check, Followed> | undefined;
  needsReplay = true;
  /** It is kept until the next complete verdict. */
  #unjudged: readonly Unjudged[] | undefined;
  /** The time of the oldest sample that has arrived since the last complete verdict. */
  #arrivedFromMs = NEVER;
  /** The last replay has read the log's records up to this offset. */
  #offset = -1;
  /** The last replay has taken everything before this time as complete, so an older sample needs another. */
  #givenUntilMs = 0;
  #isMoved = false;
  /** The clock is behind the stored data, so only what has arrived since this time is the present. */
  #behindSinceMs: number | undefined;

  constructor({ row, subject, name }: SeriesName, plan: Plan, parts: SeriesParts) {
    this.row = row;
    this.subject = subject;
    this.name = name;
    this.plan = plan;
    this.#parts = parts;
    const nowMs = parts.host.clock.wallMs();
    if (row.lastSeenMs > nowMs + AHEAD_MS_MAX) this.#behindSinceMs = nowMs;
  }

  /** Only another sample can give it a breach. */
  get isCalm(): boolean {
    return this.#tracks === undefined && this.#unjudged === undefined && !this.needsReplay;
  }

  invalidate(unjudged: readonly Unjudged[], isMoved = false): void {
    this.#unjudged = [...(this.#unjudged ?? []), ...unjudged];
    this.needsReplay = true;
    this.#isMoved ||= isMoved;
    if (isMoved) this.#behindSinceMs = undefined;
  }

  /** Takes a sample that the log's record at `offset` has stored. */
  add(sample: Sample, offset: number): void {
    const [{ timeMs, value }, { checks, eager, low, high }] = [sample, this.plan];
    if (offset <= this.#offset || timeMs < Math.max(this.last?.timeMs ?? 0, this.#givenUntilMs))
      this.needsReplay = true;
    if (!this.needsReplay) {
      this.last = sample;
      for (const check of typeof value === "number" && value >= low && value <= high ? eager : checks) {
        const isSafe = check.safe && Number(value) >= check.safe[0] && Number(value) <= check.safe[1];
        if (!isSafe && !this.#tracks?.has(check))
          this.#follow(check, { track: check.begin(timeMs), closed: [] }, timeMs);
      }
      if (this.#tracks === undefined) return;
      for (const followed of this.#tracks.values()) {
        const closed = followed.track.add(sample);
        if (closed !== undefined) followed.closed.push(closed);
        followed.isDone = false;
      }
    }
    this.#arrivedFromMs = Math.min(this.#arrivedFromMs, timeMs);
  }

  /** Takes a sample that the full disk has refused. */
  addUnstored(sample: Sample): void {
    this.add({ ...sample, isUnstored: true }, NEVER);
  }

  /** Rebuilds the tracks, and returns how many samples that took. `isTroubled`: the device has conditions. */
  replay(isTroubled: boolean): number {
    const [{ host, verdicts, inForceMs }, unjudged = []] = [this.#parts, this.#unjudged];
    const nowMs = host.clock.wallMs();
    const open = new Map<Check, Breach | undefined>();
    for (const check of isTroubled ? this.plan.checks : []) {
      const standing = verdicts.standing(this, check);
      if (standing) open.set(check, this.#recordedBreach(standing, check));
    }
    const earliest = (timesMs: readonly number[]): number =>
      Math.max(Math.min(nowMs, this.#arrivedFromMs, ...timesMs), nowMs - REPORTED_MS);
    const endsMs = Array.from(open.values(), (breach) => breach?.endedMs ?? NEVER);
    const startMs = earliest([...unjudged.map(({ fromMs }) => fromMs), ...endsMs]);
    const isStoredMetric = this.subject === "metric" && this.#parts.read === undefined;
    const unstored = [...open.values()].flatMap(unstoredOf);
    const replay = new Replay(
      (fromMs) => withUnstored(this.#read(fromMs, nowMs), unstored),
      startMs,
      (span) => isStoredMetric && unstored.length === 0 && !hasReadings(host, this, span),
    );
    this.#givenUntilMs = startMs;
    this.#tracks = undefined;
    for (const check of this.plan.checks) {
      if (!open.has(check) && replay.isSafeFor(check)) continue;
      const sinceMs = this.#isMoved ? nowMs : inForceMs(check);
      const startsMs = unjudged.map(({ fromMs, storedMs = 0 }) =>
        storedMs >= sinceMs ? fromMs : Math.max(fromMs, sinceMs),
      );
      const breach = open.get(check);
      const replayed = replay.run(check, breach);
      // A rule's expression may be planned only after its device was heard by a clock that is behind.
      const isBehind = this.#behindSinceMs !== undefined || (breach?.firedMs ?? 0) > nowMs + AHEAD_MS_MAX;
      if (breach !== undefined && isBehind) replayed.track.resume(breach);
      this.#follow(check, replayed, earliest(startsMs)).isStanding = open.has(check);
    }
    this.last = replay.samples.at(-1);
    this.#offset = host.projection.applied;
    this.needsReplay = false;
    return replay.samples.length;
  }

  /**
   * Records the verdicts. With "new", it only raises the alerts that one sample can raise. With "open", it
   * holds back the breaches that have closed, because more of their samples are on the way.
   */
  judge(nowMs: number, scope: "all" | "open" | "new", sources?: readonly Source[]): void {
    for (const [check, followed] of this.#tracks ?? []) {
      const { track, closed, newsFromMs, isStanding, isDone } = followed;
      // A storm of events is written to the records once in each look, and not once for each event.
      if (isDone || (scope === "new" && (!check.isImmediate || (isStanding && closed.length === 0))))
        continue;
      let present = track.at(nowMs);
      if (present && !isStanding && present.endedMs === undefined) {
        const lagMs = extraMs(sources ?? [this], present.sinceMs);
        if (lagMs > 0 && nowMs < present.firedMs + lagMs) present = undefined;
      }
      if (present && check.isAboutAge && this.#parts.verdicts.isDueToAbsence(present)) present = undefined;
      const isImport = (breach: Breach): boolean =>
        !isStanding && breach.sinceMs < this.#arrivedFromMs && isImported(breach, nowMs, this, sources);
      if (present && isImport(present)) present = undefined;
      const doubt =
        isStanding && (!present || present.endedMs !== undefined) && this.#doubtOf(check, sources);
      if (doubt && this.#parts.verdicts.keepInDoubt(this, check, doubt)) continue;
      const isOpen = present !== undefined && !present.isClosed;
      if (scope !== "all" && !isOpen && !isStanding) continue;
      if (present !== undefined || closed.length > 0 || isStanding)
        this.#parts.verdicts.record(this, check, {
          breaches: closed.filter((one) => !isImport(one)).concat(present ?? []),
          newsFromMs: scope === "open" ? NEVER : Math.min(newsFromMs, this.#arrivedFromMs),
          isMoved: this.#isMoved,
        });
      followed.isStanding = isOpen;
      if (scope === "open") continue;
      closed.length = 0;
      followed.isDone = present?.isClosed === true;
      if (track.isBlank) this.#tracks?.delete(check);
    }
    if (this.#tracks?.size === 0) this.#tracks = undefined;
    if (scope !== "all") return;
    this.#arrivedFromMs = NEVER;
    this.#unjudged = undefined;
    this.#isMoved = false;
  }

  /** A rule judges late data by its time, so only a hazard or a critical rule stays raised for that. */
  #doubtOf({ rule, isOnlyPresent }: Check, sources?: readonly Source[]): DoubtReason | undefined {
    const all: readonly SeriesName[] = sources?.flatMap(({ series }) => series ?? []) ?? [this];
    const reasons = all.flatMap(({ row, name }) => this.#parts.doubts.of(row, name)?.reason ?? []);
    const isHazard = rule === undefined || rule.severity === "critical";
    return isOnlyPresent ? undefined : reasons.find((reason) => isHazard || reason !== "late");
  }

  /** Returns the breach of a standing condition, if a replay may continue it. */
  #recordedBreach({ version, breach, sinceMs }: Condition, check: Check): Breach | undefined {
    // Version 0.3.0 has recorded no breaches, and no history of states from which to find them.
    if (version === undefined && this.subject === "state")
      return {
        sinceMs,
        firedMs: sinceMs,
        last: { timeMs: sinceMs, value: this.row.reported.entries[this.name] },
      };
    return version === check.version && !this.#isMoved ? breach : undefined;
  }

  #follow(check: Check, { track, closed }: Replayed, newsFromMs: number): Followed {
    const followed = { track, closed, newsFromMs, isStanding: false, isDone: false };
    this.#tracks ??= new Map();
    this.#tracks.set(check, followed);
    return followed;
  }

  *#read(fromMs: number, nowMs: number): Steps<Stored> {
    if (this.#parts.read !== undefined) return yield* this.#parts.read(fromMs);
    const timeMs = this.#behindSinceMs;
    if (timeMs === undefined)
      return yield* readStoredSamples(this.#parts.host, this, { fromMs, toMs: nowMs + AHEAD_MS_MAX });
    if (this.subject === "state")
      return { samples: [{ timeMs, value: this.row.reported.entries[this.name] }], isCut: true };
    return yield* readStoredSamples(this.#parts.host, this, {
      fromMs: Math.max(fromMs, timeMs),
      toMs: nowMs + 1,
    });
  }
}

/** A standing breach is the only record of the samples that a full disk has refused. It has their first and last. */
function unstoredOf(breach: Breach | undefined): readonly Sample[] {
  if (!breach?.last.isUnstored) return [];
  const { sinceMs, worst, last } = breach;
  return [{ timeMs: sinceMs, value: (worst ?? last).value, isUnstored: true }, last];
}

/** Adds the samples unless the log has taken them after all, or has had their start already. */
function* withUnstored(reading: Steps<Stored>, unstored: readonly Sample[]): Steps<Stored> {
  const stored = yield* reading;
  const lacking = unstored.filter(
    ({ timeMs, value }) => stored.samples.findLast((one) => one.timeMs <= timeMs + SAME_MS)?.value !== value,
  );
  if (lacking.length === 0) return stored;
  return { ...stored, samples: [...stored.samples, ...lacking].sort((a, b) => a.timeMs - b.timeMs) };
}

function hasReadings({ history, state }: GatewayHost, { row, name }: SeriesName, span: Span): boolean {
  const query = { device: row.id, metric: name, ...span, fromMs: Math.max(span.fromMs, 0), limit: 1 };
  // A search for the oldest point ends with the first block, while one for the newest reads a whole day.
  return (["raw", "minute"] as const).some((resolution) => {
    const { points, nextMs } = history.query(state, { ...query, resolution });
    return points.length > 0 || nextMs !== undefined;
  });
}

/** Returns how much longer a condition must hold that began at `sinceMs`. */
function extraMs(series: readonly { readonly lag: ReportLag | undefined }[], sinceMs: number): number {
  return series.find(({ lag }) => lag?.timeMs === sinceMs)?.lag?.lagMs ?? 0;
}
