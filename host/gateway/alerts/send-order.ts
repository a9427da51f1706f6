/**
 * Chooses a recipient's next message. Critical alerts go first. For people, a backlog becomes one message,
 * and a cause that spreads over sites is gathered, like a group in Alertmanager with its `group_interval`.
 */

import { rankOf } from "../../model/alerts/match.ts";
import { isNotice } from "../../model/alerts/records.ts";
import type { AlertView } from "../../model/service/alerts.ts";
import type { Pending } from "./deliveries.ts";

/** Fewer waiting notifications than `least` go one by one, with all details. Beyond `most` they wait. */
const MERGED = { least: 5, most: 200 };
/** After a message about a cause, the same cause at other sites is gathered for this long. */
const GATHER_MS = 60_000;

interface Gathering {
  readonly untilMs: number;
  /** The sites that the last message was about. */
  readonly sites: ReadonlySet<string>;
  /** Notifications up to this serial were waiting already, and only did not fit. */
  readonly serial: number;
}

export function causeOf({ rule, code }: AlertView): string {
  return rule ?? code;
}

export function isCritical({ alert, step }: Pending): boolean {
  return step.step !== "resolved" && rankOf((alert.notifiedAs ?? alert).severity) >= rankOf("critical");
}

/** All times are monotonic. */
export class SendOrder {
  readonly #siteOf: (alert: AlertView) => string;
  readonly #gathering = new Map<string, Gathering>();

  constructor(siteOf: (alert: AlertView) => string) {
    this.#siteOf = siteOf;
  }

  /** Returns the notifications of the next message, or none if nothing is due. */
  next(queue: readonly Pending[], mayMerge: boolean, nowMs: number): readonly Pending[] {
    // Receivers know an alert by its id, so an earlier end must not arrive after a new beginning.
    const lastCritical = new Map(queue.filter(isCritical).map(({ alert, serial }) => [alert.id, serial]));
    const urgent = queue.filter(({ alert, serial }) => serial <= (lastCritical.get(alert.id) ?? 0));
    const due = urgent.length > 0 ? urgent : mayMerge ? this.#withoutGathered(queue, nowMs) : queue;
    const first = due[0]?.alert;
    if (first === undefined || !mayMerge || isNotice(first)) return due.slice(0, 1);
    const alerts = due.filter(({ alert }) => !isNotice(alert));
    const isSpreading =
      urgent.length === 0 &&
      alerts.some(
        ({ alert }) => causeOf(alert) === causeOf(first) && this.#siteOf(alert) !== this.#siteOf(first),
      );
    return alerts.slice(0, isSpreading || alerts.length >= MERGED.least ? MERGED.most : 1);
  }

  /** Notes that the recipient has taken a message that was chosen from this queue. */
  taken(message: readonly Pending[], queue: readonly Pending[], nowMs: number): void {
    for (const [cause, { untilMs }] of this.#gathering) if (nowMs >= untilMs) this.#gathering.delete(cause);
    for (const [cause, alike] of Map.groupBy(message, ({ alert }) => causeOf(alert)))
      if (!this.#gathering.has(cause))
        this.#gathering.set(cause, {
          untilMs: nowMs + GATHER_MS,
          sites: new Set(alike.map(({ alert }) => this.#siteOf(alert))),
          serial: queue.at(-1)?.serial ?? 0,
        });
  }

  #withoutGathered(queue: readonly Pending[], nowMs: number): readonly Pending[] {
    const held = new Set<string>();
    return queue.filter(({ alert, serial }) => {
      const last = isNotice(alert) ? undefined : this.#gathering.get(causeOf(alert));
      const isOneSite = last?.sites.size === 1 && last.sites.has(this.#siteOf(alert));
      if (last && !isOneSite && nowMs < last.untilMs && serial > last.serial) held.add(alert.id);
      return !held.has(alert.id);
    });
  }
}
