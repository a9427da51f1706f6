/** The alerts as this gateway shows them, and what is news in them. */

import { isNotice, isOpen, keyOf } from "../../model/alerts/records.ts";
import type { AlertView } from "../../model/service/alerts.ts";
import { RESOLVED_MAX, resolvedBeyond } from "./alert-manager.ts";

export class AlertList {
  #byKey: ReadonlyMap<string, AlertView>;
  /** Ended, and in no records: from the log of an earlier version, or over before a leader stored them. */
  #unrecorded: readonly AlertView[];
  readonly #startedMs: number;
  shown: readonly AlertView[] = [];

  constructor(logged: readonly AlertView[], nowMs: number) {
    this.#byKey = new Map();
    this.#startedMs = nowMs;
    this.#unrecorded = logged.map((alert) => ended(alert, nowMs));
  }

  /** Gives each alert that changed, and whether it began or ended with that. */
  update(alerts: readonly AlertView[], nowMs: number): readonly (readonly [AlertView, boolean])[] {
    const before = this.#byKey;
    if (this.shown.length > 0 && isSame(alerts, [...before.values()])) return [];
    const now = new Map(alerts.map((alert) => [keyOf(alert), alert]));
    this.#byKey = now;
    const ids = new Set(alerts.filter(isOpen).map(({ id }) => id));
    const vanished = [...before]
      .filter(([key, alert]) => isOpen(alert) && !now.has(key))
      .map(([, alert]) => ended(alert, nowMs));
    // Where two nodes found the same, the leader's raisedMs counts: ours was no alert of its own.
    this.#unrecorded = [...vanished.filter(({ id }) => !ids.has(id)), ...this.#unrecorded]
      .filter((alert) => !now.has(keyOf(alert)))
      .slice(0, RESOLVED_MAX);
    const past = [...alerts.filter((alert) => !isOpen(alert)), ...this.#unrecorded];
    const hidden = new Set(resolvedBeyond(past, RESOLVED_MAX));
    this.shown = [
      ...alerts.filter(isOpen).sort((a, b) => b.raisedMs - a.raisedMs),
      ...past.filter((alert) => !hidden.has(alert)).sort((a, b) => (b.clearedMs ?? 0) - (a.clearedMs ?? 0)),
    ];
    return [...vanished, ...alerts].flatMap((alert) => {
      const was = before.get(keyOf(alert));
      const isNews =
        was === undefined
          ? isOpen(alert) || ((alert.isPast || isNotice(alert)) && (alert.clearedMs ?? 0) > this.#startedMs)
          : was !== alert && JSON.stringify(was) !== JSON.stringify(alert);
      return isNews ? [[alert, was === undefined || isOpen(was) !== isOpen(alert)] as const] : [];
    });
  }
}

function ended(alert: AlertView, nowMs: number): AlertView {
  return { clearedMs: nowMs, ...alert, state: "resolved" };
}

function isSame(some: readonly AlertView[], others: readonly AlertView[]): boolean {
  return some.length === others.length && some.every((alert, index) => alert === others[index]);
}
