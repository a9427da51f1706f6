/**
 * Sends what the stored alerts say is to be sent: to each receiver in order, one at a time, again until it is
 * taken. How far each has come is stored after each, so the next leader goes on there. One that a receiver
 * took in the moment when its sender died comes again, under the same id.
 */
import { growingDelayMs } from "../../../core/policy/growing-delay.ts";
import type { Clock, Dispose, Logger, Meter } from "../../../io/seams.ts";
import { codeOf } from "../../ports.ts";
import { isOpen, type KeptAlert, type KeptStep, type Records, viewOf } from "./records.ts";
import type { Notification, Receiver } from "./settings.ts";

const RETRY_MS = { first: 1_000, most: 60_000 };
/** A receiver that asks for a longer pause is tried again after this one. */
const RETRY_AFTER_MS_MAX = 3_600_000;
const REFRESH_MS = 60_000;
/** A notification that fails for so long no longer holds up the ones behind it. */
const GIVE_UP_MS = { unreached: 86_400_000, refused: 600_000 };

export interface NotifierParts {
  readonly site: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly records: Records;
  readonly receivers: () => readonly Receiver[];
  readonly leads: () => boolean;
}

export interface Failure {
  /** Monotonic. */
  readonly sinceMs: number;
  readonly count: number;
  readonly reason: string;
}

interface Line {
  /** Ahead of the records while they cannot be written. */
  sent: number;
  refreshedMs: number;
  running?: Promise<void> | undefined;
  stopRetry?: Dispose | undefined;
  failure?: Failure | undefined;
  /** The receiver has refused everything since then. A change of the settings makes it another object. */
  refusing?: { readonly sinceMs: number; readonly receiver: Receiver } | undefined;
}

export class Notifier {
  readonly #parts: NotifierParts;
  readonly #lines = new Map<string, Line>();
  #isClosed = false;

  constructor(parts: NotifierParts) {
    this.#parts = parts;
  }

  failureOf(receiver: string): Failure | undefined {
    return this.#lines.get(receiver)?.failure;
  }

  /** Something of the alert has not reached a receiver yet. */
  isWaiting({ history }: KeptAlert): boolean {
    return this.#parts.receivers().some(({ name }) => history.some((step) => this.#isDue(step, name)));
  }

  wake(): void {
    if (this.#isClosed || !this.#parts.leads()) return;
    for (const { name } of this.#parts.receivers()) {
      const line = this.#lines.get(name) ?? { sent: 0, refreshedMs: Number.NEGATIVE_INFINITY };
      this.#lines.set(name, line);
      if (line.stopRetry !== undefined) continue;
      line.running ??= this.#run(name, line)
        .catch((error: unknown) => this.#failed(name, line, error))
        .finally(() => {
          line.running = undefined;
        });
    }
  }

  /** Resolves when what is on its way has arrived or failed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { stopRetry } of this.#lines.values()) stopRetry?.();
    await Promise.all([...this.#lines.values()].map(({ running }) => running));
  }

  async #run(name: string, line: Line): Promise<void> {
    const { records, receivers, leads, clock, logger, meter } = this.#parts;
    for (;;) {
      if (line.sent > (records.all("sent").get(name) ?? 0))
        await records.replace("sent", new Map([[name, line.sent]]));
      const next = this.#next(name);
      // A full disk is no reason to keep quiet.
      await records.flush().catch(() => undefined);
      const receiver = receivers().find((one) => one.name === name);
      if (receiver === undefined || this.#isClosed || !leads()) return;
      if (line.refusing?.receiver !== receiver) line.refusing = undefined;
      if (next === undefined) return this.#refresh(receiver, line);
      try {
        await receiver.send(this.#notificationOf(...next));
        meter.count("tardigrade_notifications_total", { receiver: name, outcome: "sent" });
        line.refusing = undefined;
      } catch (error) {
        const nowMs = clock.monotonicMs();
        const isRefused = codeOf(error) === "REQUEST_INVALID";
        line.refusing = isRefused ? (line.refusing ?? { sinceMs: nowMs, receiver }) : undefined;
        const { sinceMs = nowMs } = line.refusing ?? line.failure ?? {};
        if (nowMs - sinceMs < GIVE_UP_MS[isRefused ? "refused" : "unreached"]) throw error;
        logger.error("gave up sending an alert notification", { receiver: name, alert: next[0].id });
        meter.count("tardigrade_notifications_total", { receiver: name, outcome: "dropped" });
      }
      // While the receiver refuses, each further notification gets one attempt, and its alert stays open.
      if (line.refusing === undefined) line.failure = undefined;
      line.sent = next[1].serial ?? 0;
    }
  }

  async #refresh(receiver: Receiver, line: Line): Promise<void> {
    const { records, clock } = this.#parts;
    if (receiver.refresh !== undefined && clock.monotonicMs() - line.refreshedMs >= REFRESH_MS) {
      const firing = [...records.all("alerts").values()].filter(isOpen).flatMap((alert) => {
        const first = alert.history.find(({ to }) => to?.includes(receiver.name));
        return first === undefined ? [] : [this.#notificationOf(alert, first)];
      });
      if (firing.length > 0) await receiver.refresh(firing);
      line.refreshedMs = clock.monotonicMs();
    }
    if (line.refusing === undefined) line.failure = undefined;
  }

  #isDue({ to, serial = 0 }: KeptStep, name: string): boolean {
    return to?.includes(name) === true && serial > (this.#parts.records.all("sent").get(name) ?? 0);
  }

  #next(name: string): readonly [KeptAlert, KeptStep] | undefined {
    let next: readonly [KeptAlert, KeptStep] | undefined;
    for (const alert of this.#parts.records.all("alerts").values()) {
      // A receiver that was unreachable during a whole breach is not told that it is firing.
      const isOver = !isOpen(alert) && alert.endedMs !== undefined;
      const step = alert.history.find(
        (one) => this.#isDue(one, name) && (!isOver || one.step === "resolved"),
      );
      if (step && (step.serial ?? 0) < (next?.[1].serial ?? Number.POSITIVE_INFINITY)) next = [alert, step];
    }
    return next;
  }

  #notificationOf(alert: KeptAlert, { step, serial, timeMs, update, replaces }: KeptStep): Notification {
    const { site } = this.#parts;
    const status = step === "resolved" ? step : "firing";
    return {
      id: `${site}-${timeMs}-${serial}`,
      site,
      status,
      ...(update && { update }),
      ...(replaces && { replaces }),
      ...(alert.labels && { labels: alert.labels }),
      alert: { ...viewOf(alert), ...alert.notifiedAs },
    };
  }

  #failed(name: string, line: Line, error: unknown): void {
    const { clock, logger, meter } = this.#parts;
    const reason = (error instanceof Error ? error.message : String(error)).slice(0, 300);
    const { sinceMs = clock.monotonicMs(), count = 0 } = line.failure ?? {};
    if (reason !== line.failure?.reason)
      logger.warn("sending an alert notification failed and will be retried", { receiver: name, reason });
    line.failure = { sinceMs, count: count + 1, reason };
    meter.count("tardigrade_notifications_total", { receiver: name, outcome: "failed" });
    if (this.#isClosed) return;
    const again = (): void => {
      line.stopRetry = undefined;
      this.wake();
    };
    const askedMs = Math.min(Number(Object(error).retryAfterMs) || 0, RETRY_AFTER_MS_MAX);
    const waitMs = Math.max(askedMs, growingDelayMs(RETRY_MS, count));
    line.stopRetry = clock.alarm(waitMs, again, { background: true });
  }
}
