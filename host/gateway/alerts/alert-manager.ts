/** Runs the life of alerts (lifecycle.ts) on one set of records, and has the notifier send what is stored. */

import {
  isNotice,
  isOpen,
  type KeptAlert,
  keyOf,
  type Records,
  type Table,
  viewOf,
} from "../../model/alerts/records.ts";
import type { AlertSettings } from "../../model/alerts/settings.ts";
import type { Acknowledgement, AlertView, Undelivered } from "../../model/service/alerts.ts";
import type { Background } from "./alert-filter.ts";
import { hasRunOut, hasSeenAll } from "./answers.ts";
import { isReported, REPORTED_MS, withReported } from "./closed-breaches.ts";
import { hasTaken, highestSerial, listUndelivered } from "./deliveries.ts";
import type { Facts } from "./facts.ts";
import { type Changes, changedAlerts, withNewNotes } from "./lifecycle.ts";
import { Notifier, type NotifierParts } from "./notifier.ts";
import { WriteBehind } from "./write-behind.ts";

/** Resolved alerts that are kept; five times as many while a receiver has not got them. */
export const RESOLVED_MAX = 200;
const UNSHOWN_TABLES: ReadonlySet<Table> = new Set([
  "patience",
  "waited",
  "clocks",
  "gaps",
  "sent",
  "deliveries",
  "reported",
  "rules",
  "rulebooks",
  "lent",
]);
const LEADER_MS = 3_000;
const SAME_TIME_MS = 1000;

export interface ManagerParts extends Omit<NotifierParts, "receivers" | "conditionsOf"> {
  readonly settings: () => AlertSettings;
  readonly silencesAt: Facts["silencesAt"];
  /** step() is due. */
  readonly onChange: () => void;
  /** A write failed, and may have been done: the records are to be read again before the next. */
  readonly onDoubt: () => void;
}

/** Returns the resolved alerts beyond the newest `count`. Notices count apart, so they push out no alert. */
export function resolvedBeyond<T extends AlertView>(alerts: readonly T[], count: number): T[] {
  const resolved = alerts
    .filter((alert) => !isOpen(alert))
    .sort((a, b) => (b.clearedMs ?? 0) - (a.clearedMs ?? 0));
  return [...Map.groupBy(resolved, isNotice).values()].flatMap((alike) => alike.slice(count));
}

export class AlertManager {
  readonly records: Records;
  readonly conditions: WriteBehind<"conditions">;
  readonly closed: WriteBehind<"closed">;
  readonly notifier: Notifier;
  readonly #parts: ManagerParts;
  readonly #views = new WeakMap<KeptAlert, AlertView>();
  readonly #kept = new WeakMap<AlertView, KeptAlert>();
  /** What each open alert stood for in the last step. */
  #standing: Changes["conditions"] = new Map();
  readonly #startedMs: number;
  /** The monotonic times of the steps whose age was asked for last. */
  #stepsMs = new Map<string, number>();
  #isStoring = false;

  constructor(parts: ManagerParts) {
    this.#parts = parts;
    this.#startedMs = parts.clock.monotonicMs();
    this.records = parts.records;
    this.conditions = new WriteBehind(parts.records, "conditions", parts.onChange);
    this.closed = new WriteBehind(parts.records, "closed", parts.onChange);
    this.notifier = new Notifier({
      ...parts,
      receivers: () => parts.settings().receivers,
      conditionsOf: (alert) => this.#conditionsOf(alert),
    });
    parts.records.onChange = (table) => {
      if (!UNSHOWN_TABLES.has(table)) parts.onChange();
    };
  }

  /** No condition stands, no breach waits for its alert, and no alert is open. */
  get isCalm(): boolean {
    if (this.conditions.all().size + this.closed.all().size > 0) return false;
    return !this.records.all("alerts").values().some(isOpen);
  }

  /** The alerts as they are now, stored or not yet. An unchanged one is the same object as before. */
  step(): readonly AlertView[] {
    const { records, clock, settings, silencesAt, leads } = this.#parts;
    const kept = [...records.all("alerts").values()];
    // Nearly all steps find nothing wrong, and must not pay for the hundreds of alerts that have ended.
    const acknowledgements = records.all("acknowledgements");
    if (this.isCalm && withNewNotes({ alerts: records.all("alerts"), acknowledgements }).length === 0) {
      this.notifier.wake();
      return this.#viewsOf(kept);
    }
    const stores = leads() && !this.#isStoring;
    const alerts = new Map(records.all("alerts"));
    const { changed, settled, conditions } = changedAlerts({
      alerts,
      serial: highestSerial(records),
      conditions: this.conditions.all(),
      closed: this.closed.all(),
      silences: silencesAt(clock.wallMs()),
      silencesAt,
      hasTaken: (name, serial) =>
        settings().receivers.every((one) => one.name !== name || hasTaken(records, one, serial)),
      nowMs: clock.wallMs(),
      uptimeMs: clock.monotonicMs() - this.#startedMs,
      ageOf: this.#ages(),
      acknowledgements,
      settings: stores ? settings() : { ...settings(), receivers: [] },
    });
    this.#standing = conditions;
    if (stores && changed.size + settled.size > 0) void this.#store({ changed, settled });
    else this.notifier.wake();
    // What is one alert, and when it ended, is for the leader to say; unless it says nothing.
    for (const [key, alert] of changed) {
      const isSettled = alerts.has(key) || Math.abs(clock.wallMs() - alert.raisedMs) >= LEADER_MS;
      if ((isOpen(alert) && isSettled) || records.isLocal) alerts.set(key, alert);
    }
    return this.#viewsOf([...alerts.values()]);
  }

  #viewsOf(alerts: readonly KeptAlert[]): readonly AlertView[] {
    return alerts.map((alert) => {
      const known = this.#views.get(alert);
      const view = known ?? viewOf(alert);
      if (known === undefined) {
        this.#views.set(alert, view);
        this.#kept.set(view, alert);
      }
      return view;
    });
  }

  /** Returns what is known about an alert that step() has returned, or undefined for any other. */
  backgroundOf(view: AlertView): Background | undefined {
    const kept = this.#kept.get(view);
    return kept && { kept, conditions: this.#conditionsOf(kept) };
  }

  #conditionsOf(alert: KeptAlert): Background["conditions"] {
    const conditions = isOpen(alert) ? this.#standing.get(keyOf(alert)) : undefined;
    // Until the leader has stored its end, an alert stays as it was.
    return conditions?.members.length ? conditions : undefined;
  }

  undelivered(): readonly Undelivered[] {
    const { records, settings, clock } = this.#parts;
    return listUndelivered(records, settings().receivers, clock.wallMs());
  }

  /**
   * A later answer adds its note, and renews one that has an end. Otherwise the first to answer stays on
   * record.
   */
  async acknowledge(alert: AlertView, given: Acknowledgement): Promise<void> {
    const { records, clock } = this.#parts;
    const before = alert.state === "raised" ? undefined : records.all("acknowledgements").get(keyOf(alert));
    const { raisedMs, devices = [], deviceCount = devices.length } = alert;
    const present = { raisedMs, devices, deviceCount };
    // A note from an outdated page must not undo the answer of somebody who has seen more.
    const seen = (hasSeenAll(given, alert) ? present : (before?.seen ?? given.seen)) ?? present;
    const forMs = given.forMs ?? (given.comment === undefined ? undefined : before?.forMs);
    const nowMs = clock.wallMs();
    // Answers are told apart by their times.
    const timeMs =
      before && Math.abs(before.timeMs - nowMs) < SAME_TIME_MS ? Math.max(nowMs, before.timeMs + 1) : nowMs;
    if (before === undefined || (given.comment ?? given.forMs ?? alert.acknowledgedUntilMs) !== undefined)
      await records.write("acknowledgements", keyOf(alert), {
        ...given,
        ...(forMs !== undefined && { forMs }),
        seen,
        timeMs,
      });
    await records.flush();
  }

  /** The wall clock is believed once, when a step is first seen: a jump must not call the next person. */
  #ages(): Facts["ageOf"] {
    const { clock } = this.#parts;
    const [known, nowMs] = [this.#stepsMs, clock.monotonicMs()];
    // A step during a write has no receivers, so it does not ask for the ages of their messages.
    if (!this.#isStoring) this.#stepsMs = new Map();
    return (id, timeMs) => {
      const key = `${timeMs} ${id}`;
      const atMs = known.get(key) ?? nowMs - Math.max(clock.wallMs() - timeMs, 0);
      this.#stepsMs.set(key, atMs);
      return Math.round(nowMs - atMs);
    };
  }

  async #store({ changed, settled }: Omit<Changes, "conditions">): Promise<void> {
    const { records, onChange, onDoubt } = this.#parts;
    this.#isStoring = true;
    try {
      await records.replace("alerts", changed);
      this.notifier.wake();
      for (const [key, { history }] of changed) {
        const given = records.all("acknowledgements").get(key);
        if (given && hasRunOut(history, given.timeMs))
          await records.write("acknowledgements", key, undefined);
      }
      if (settled.size > 0) await this.#settle(settled);
      await this.#prune();
    } catch {
      onDoubt();
    }
    this.#isStoring = false;
    onChange();
  }

  /** A breach is removed only after its alert and its span are stored, so that a crash cannot lose it. */
  async #settle(settled: Changes["settled"]): Promise<void> {
    const { records, clock } = this.#parts;
    const reported = new WriteBehind(records, "reported");
    for (const [id, spans] of records.all("reported"))
      if (spans.every(([, endedMs]) => endedMs < clock.wallMs() - REPORTED_MS)) reported.set(id, undefined);
    for (const { id, breach, outcome } of settled.values())
      if (outcome !== "withdraw") reported.set(id, withReported(reported.get(id) ?? [], breach));
    await reported.write();
    for (const [key, { id, breach, outcome }] of settled)
      if (outcome === "withdraw" || isReported(records, id, breach)) this.closed.set(key, undefined);
  }

  async #prune(): Promise<void> {
    const { records } = this;
    const alerts = [...records.all("alerts").values()];
    const old = resolvedBeyond(alerts, RESOLVED_MAX);
    if (old.length === 0) return;
    const tooOld = new Set(resolvedBeyond(alerts, 5 * RESOLVED_MAX));
    const waiting = this.notifier.waitingAmong(old);
    // A notice whose condition still stands would be raised again.
    const standing = new Set([...this.conditions.all().values()].filter(isNotice).map(({ group }) => group));
    for (const alert of old) {
      if (standing.has(alert.group) || (waiting.has(alert) && !tooOld.has(alert))) continue;
      if (waiting.has(alert)) this.notifier.abandon(alert);
      const key = keyOf(alert);
      if (records.all("acknowledgements").has(key)) await records.write("acknowledgements", key, undefined);
      await records.write("alerts", key, undefined);
    }
  }
}
