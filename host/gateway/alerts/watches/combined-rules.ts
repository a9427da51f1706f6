/** Runs the rule engine on the rules with `when` or `unless`, for the devices that this node serves. */
import { dueWhile } from "../../../io/every.ts";
import type { Dispose } from "../../../io/seams.ts";
import type { Rule } from "../../../model/alerts/settings.ts";
import { reportError } from "../../../model/ports.ts";
import { BlindSpots, COORDINATOR, missingValueOf } from "../../control/automations/blind-spots.ts";
import { CATCH_UP_MS } from "../../control/expressions/report-lag.ts";
import type { SeriesName } from "../../control/expressions/series-name.ts";
import { isOld } from "../../data/old-values.ts";
import { LATE_PERIOD_MS } from "../../data/state/late-data.ts";
import type { TakeStep } from "../../data/time/gateway-time.ts";
import { isCombined } from "../rules/checks.ts";
import { COMBINED_GROUP, CombinedSeries, expressionsOf, seriesOfRule } from "../rules/combined-series.ts";
import { conditionIdOf, Verdicts } from "../rules/verdicts.ts";
import { WatchedSeries } from "../rules/watched-series.ts";
import { ARRIVAL_MS, SLICE } from "./rules.ts";
import { type Scope, scopeOfSite, type Watch, type WatchParts } from "./watch.ts";

interface Followed {
  readonly rule: Rule;
  readonly combined: CombinedSeries;
  readonly series: WatchedSeries;
  /** Its verdict waits until this monotonic time for late samples, which began to arrive at `lateSinceMs`. */
  waitUntilMs: number;
  lateSinceMs: number | undefined;
}

export function combinedRulesWatch(parts: WatchParts): Watch {
  return new CombinedRulesWatch(parts, scopeOfSite(parts));
}

export class CombinedRulesWatch implements Watch {
  readonly #parts: WatchParts;
  readonly #scope: Scope;
  readonly #verdicts: Verdicts;
  readonly #blindSpots: BlindSpots;
  readonly #due = new Set<Followed>();
  readonly #urgent = new Set<Followed>();
  /** By the rule's JSON, and then by device. */
  #followed = new Map<string, Map<string, Followed>>();
  readonly #takeStep: TakeStep;
  #stopSlice: Dispose | undefined;

  constructor(parts: WatchParts, scope: Scope) {
    this.#parts = parts;
    this.#scope = scope;
    this.#verdicts = new Verdicts(scope.findings, scope.manager, parts.host, scope.mayRaise);
    this.#blindSpots = new BlindSpots(parts, "alert rule");
    this.#takeStep = parts.host.time.follow();
  }

  applied(): void {
    if (this.#urgent.size > 0) this.#judgeDue();
  }

  copied(): void {
    this.applied();
  }

  unstored(device: string): void {
    if (!this.#parts.sources.devices.has(device)) return;
    for (const one of this.#all())
      if (
        one.rule.forSeconds === 0 &&
        one.combined.formula.sources.some((source) => source.device === device)
      )
        this.#urgent.add(one);
    // The other values of the same message follow at once.
    if (this.#urgent.size > 0) queueMicrotask(() => this.applied());
  }

  look(): void {
    const { alerting, settings, sources } = this.#parts;
    const { findings, manager, judges } = this.#scope;
    if (!manager.records.isLoaded) return;
    const rules = settings().rules.filter(isCombined);
    this.#plan(rules);
    const all = this.#all();
    for (const one of all) this.#due.add(one);
    if (all.length > 0) this.#judgeDue();
    let ids: ReadonlySet<string> | undefined;
    for (const [id, { group, device }] of findings.conditions.all()) {
      if (!group.startsWith(COMBINED_GROUP) || !judges(device ?? COORDINATOR)) continue;
      ids ??= new Set(
        all.flatMap(({ combined }) => combined.checks.map((check) => conditionIdOf(combined, check))),
      );
      if (!ids.has(id)) findings.clear(id);
    }
    if (manager !== alerting.site) return;
    this.#blindSpots.look(
      rules,
      (rule) => missingValueOf(sources, rule, expressionsOf(rule)),
      () =>
        all.map(({ rule, combined: { row, formula } }) => ({
          name: rule.name,
          owner: row.id || COORDINATOR,
          device: row.id,
          formula,
        })),
    );
  }

  dueMs(): number {
    return dueWhile(this.#followed.size > 0);
  }

  close(): void {
    this.#stopSlice?.();
    this.#plan([]);
  }

  #all(): readonly Followed[] {
    return [...this.#followed.values()].flatMap((byDevice) => [...byDevice.values()]);
  }

  #plan(rules: readonly Rule[]): void {
    const { sources } = this.#parts;
    const planned = rules.map((rule) => {
      const [json, byDevice] = [JSON.stringify(rule), new Map<string, Followed>()];
      const before = this.#followed.get(json);
      for (const name of seriesOfRule(rule, sources)) {
        const { id } = name.row;
        if (!this.#scope.judges(id || COORDINATOR)) continue;
        byDevice.set(id, before?.get(id) ?? this.#follow(rule, name));
        before?.delete(id);
      }
      return [json, byDevice] as const;
    });
    for (const gone of this.#all()) {
      gone.combined.close();
      this.#due.delete(gone);
      this.#urgent.delete(gone);
    }
    this.#followed = new Map(planned);
  }

  #follow(rule: Rule, name: SeriesName): Followed {
    const { host, sources, alerting } = this.#parts;
    const combined = new CombinedSeries(rule, name, sources, () => {
      if (rule.forSeconds === 0) this.#urgent.add(followed);
    });
    const [{ checks }, nowMs] = [combined, host.clock.wallMs()];
    const series = new WatchedSeries(
      name,
      { key: "", checks, eager: checks, low: 0, high: 0 },
      {
        host,
        doubts: sources.present.doubts,
        verdicts: this.#verdicts,
        inForceMs: ({ version }) => alerting.site.records.all("rules").get(version) ?? nowMs,
        read: (fromMs) => combined.read(fromMs),
      },
    );
    // Whoever judged the rule before may have died just after its last data was stored.
    const rows = combined.formula.sources.flatMap((source) => source.series?.row ?? []);
    const fromMs = (rows.reduce((most, row) => Math.max(most, row.lastSeenMs), 0) || nowMs) - LATE_PERIOD_MS;
    series.invalidate([
      { fromMs },
      ...rows.flatMap(({ late = [] }) => late).filter(({ storedMs }) => storedMs >= fromMs),
    ]);
    const followed = {
      rule,
      combined,
      series,
      waitUntilMs: host.clock.monotonicMs() + ARRIVAL_MS,
      lateSinceMs: undefined,
    };
    if (rule.forSeconds === 0) this.#urgent.add(followed);
    return followed;
  }

  #judgeDue(): void {
    const { clock, time, monitor } = this.#parts.host;
    if (this.#stopSlice !== undefined || !time.isSettled()) return;
    if (this.#takeStep().hasMoved) {
      this.#parts.sources.followClock();
      for (const { series } of this.#all())
        series.invalidate([{ fromMs: clock.wallMs() - LATE_PERIOD_MS }], true);
    }
    let budget = SLICE.samples;
    for (const queue of [this.#urgent, this.#due])
      for (const one of queue) {
        if (budget <= 0) {
          this.#stopSlice = clock.alarm(0, () => this.#nextSlice(), { background: true });
          return;
        }
        queue.delete(one);
        try {
          if (this.#scope.judges(one.series.row.id || COORDINATOR))
            budget -= this.#judge(one, queue === this.#urgent);
        } catch (error) {
          reportError(monitor, "alerts", error);
        }
      }
  }

  #nextSlice(): void {
    this.#stopSlice = undefined;
    this.#judgeDue();
  }

  /** Returns how many samples it has replayed. */
  #judge(one: Followed, isUrgent: boolean): number {
    const [{ combined, series }, { clock, monitor }] = [one, this.#parts.host];
    const [fromMs, wallMs, nowMs] = [combined.takeChanged(), clock.wallMs(), clock.monotonicMs()];
    const [lastMs, isLate] = [series.last?.timeMs ?? wallMs, isOld(wallMs - fromMs)];
    if (fromMs <= lastMs) series.invalidate([{ fromMs, storedMs: wallMs }]);
    if (Number.isFinite(combined.formula.take("edited"))) series.invalidate([]);
    if (isLate) {
      one.lateSinceMs ??= nowMs;
      one.waitUntilMs = Math.min(nowMs + CATCH_UP_MS.quiet, one.lateSinceMs + CATCH_UP_MS.most);
    }
    if (isUrgent ? isLate : nowMs < one.waitUntilMs) return 0;
    one.lateSinceMs = undefined;
    const isFull = monitor.isRaised("disk-full");
    if (!series.needsReplay && !isFull)
      for (const sample of combined.after(lastMs)) series.add(sample, Number.POSITIVE_INFINITY);
    const replayed = series.needsReplay ? SLICE.perSeries + series.replay(true) : 0;
    if (isFull) series.addUnstored(combined.presentSample());
    series.judge(wallMs, isUrgent ? "new" : "all", combined.formula.sources);
    return replayed;
  }
}
