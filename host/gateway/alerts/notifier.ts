/**
 * Sends what the stored alerts say is to be sent: to each receiver one message at a time (send-order.ts), and
 * again until each of its recipients has taken it. The outcome is stored after each attempt (deliveries.ts),
 * so the next leader goes on there. A message that was taken just as its sender died comes again.
 */
import { DISK_FAILURES, ignoring, OUTAGES } from "../../../protocols/dropped-errors.ts";
import { growingDelayMs } from "../../core/policy/growing-delay.ts";
import type { Clock, Dispose, Logger, Meter } from "../../io/seams.ts";
import { isOpen, type KeptAlert, type Records } from "../../model/alerts/records.ts";
import type { Notification, Receiver } from "../../model/alerts/settings.ts";
import { codeOf } from "../../model/ports.ts";
import {
  type Outcome,
  type Pending,
  queueOf,
  type Recipient,
  recipientsOf,
  storeOutcomes,
} from "./deliveries.ts";
import { receiversOf } from "./parts.ts";
import { type ShareSources, shareOf } from "./receiver-share.ts";
import { isCritical, SendOrder } from "./send-order.ts";

const RETRY_MS = { first: 1_000, most: 60_000 };
/** A receiver that asks for a longer pause is tried again after this one. */
const RETRY_AFTER_MS_MAX = 3_600_000;
const REFRESH_MS = 60_000;
/** A notification that fails for so long no longer holds up the ones behind it. */
const GIVE_UP_MS = { unreached: 86_400_000, refused: 600_000 };
const REASON_CHARS_MAX = 300;

/** Where an alert comes from, and its id there. */
export interface Origin {
  readonly site: string;
  readonly id: string;
  readonly timeZone: string | undefined;
}

export interface NotifierParts extends ShareSources {
  readonly site: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly records: Records;
  readonly receivers: () => readonly Receiver[];
  readonly leads: () => boolean;
  readonly originOf: (alertId: string, raisedMs?: number) => Origin;
}

/** Times are monotonic. */
export interface Failure {
  /** When the recipient last took a message. The trouble began between this and `sinceMs`. */
  readonly workedMs: number;
  readonly sinceMs: number;
  readonly count: number;
  readonly reason: string;
}

/** What this node knows of one recipient. */
interface Line extends Recipient {
  readonly order: SendOrder;
  workedMs: number;
  pause?: { readonly untilMs: number; readonly stop: Dispose } | undefined;
  failure?: Failure | undefined;
  /** The recipient has refused everything since then. A change of the settings makes another receiver. */
  refusing?: { readonly sinceMs: number; readonly receiver: Receiver } | undefined;
}

/** What this node knows of one receiver. */
interface Channel {
  lines: readonly Line[];
  /** Nothing more is sent until the records have these. */
  readonly unstored: Outcome[];
  refreshedMs: number;
  running?: Promise<void> | undefined;
}

interface Turn {
  readonly line: Line;
  readonly queue: readonly Pending[];
  readonly message: readonly Pending[];
}

export class Notifier {
  readonly #parts: NotifierParts;
  readonly #channels = new Map<string, Channel>();
  #wakes = 0;
  #isClosed = false;

  constructor(parts: NotifierParts) {
    this.#parts = parts;
  }

  /** Returns the failure of the recipient that has been failing the longest. */
  failureOf(receiver: string): Failure | undefined {
    const failures = this.#channels.get(receiver)?.lines.flatMap(({ failure }) => failure ?? []);
    return failures?.sort((a, b) => a.sinceMs - b.sinceMs)[0];
  }

  /** Returns those of the alerts of which something has not reached a recipient yet. */
  waitingAmong(alerts: readonly KeptAlert[]): ReadonlySet<KeptAlert> {
    const { records, receivers } = this.#parts;
    const recipients = receivers().flatMap(recipientsOf);
    return new Set(recipients.flatMap((one) => queueOf(records, one, alerts)).map(({ alert }) => alert));
  }

  /** Gives up what is waiting of an alert that is about to be removed. */
  abandon(alert: KeptAlert): void {
    for (const receiver of this.#parts.receivers()) {
      const { lines, unstored } = this.#channelOf(receiver);
      for (const line of lines) {
        const waiting = queueOf(this.#parts.records, line, [alert]);
        if (waiting.length > 0)
          unstored.push(this.#giveUp(line, waiting, "Too many notifications were waiting."));
      }
    }
  }

  wake(): void {
    if (this.#isClosed || !this.#parts.leads()) return;
    this.#wakes += 1;
    for (const receiver of this.#parts.receivers()) {
      const channel = this.#channelOf(receiver);
      if (channel.lines.every(({ pause }) => pause)) continue;
      channel.running ??= this.#run(receiver.name, channel)
        .catch((error: unknown) => {
          const nowMs = this.#parts.clock.monotonicMs();
          for (const line of channel.lines) if (!line.pause) this.#retryLater(line, error, nowMs);
        })
        .finally(() => {
          channel.running = undefined;
        });
    }
  }

  /** Resolves when what is on its way has arrived or failed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const channels = [...this.#channels.values()];
    for (const { pause } of channels.flatMap(({ lines }) => lines)) pause?.stop();
    await Promise.all(channels.map(({ running }) => running));
  }

  /** Returns the receiver's channel, with a line for each of its present recipients. */
  #channelOf(receiver: Receiver): Channel {
    const channel = this.#channels.get(receiver.name) ?? {
      lines: [],
      unstored: [],
      refreshedMs: Number.NEGATIVE_INFINITY,
    };
    this.#channels.set(receiver.name, channel);
    channel.lines = recipientsOf(receiver).map(
      (recipient) =>
        channel.lines.find(({ key }) => key === recipient.key) ?? {
          ...recipient,
          workedMs: Number.NEGATIVE_INFINITY,
          order: new SendOrder(({ id }) => this.#parts.originOf(id).site),
        },
    );
    return channel;
  }

  /** A message is on its way or has failed, or a receiver wants the open alerts repeated. */
  get isBusy(): boolean {
    const { records, receivers } = this.#parts;
    if (receivers().some(({ name, refresh }) => refresh !== undefined || this.failureOf(name))) return true;
    return this.waitingAmong([...records.all("alerts").values()]).size > 0;
  }

  async #run(name: string, { unstored }: Channel): Promise<void> {
    const { records, receivers, leads } = this.#parts;
    for (;;) {
      const receiver = receivers().find((one) => one.name === name);
      if (receiver === undefined) return;
      while (unstored.length > 0) {
        const outcomes = [...unstored];
        await storeOutcomes(records, receiver, outcomes);
        unstored.splice(0, outcomes.length);
      }
      const wakes = this.#wakes;
      const turns = this.#nextTurns(receiver);
      // A full disk is no reason to keep quiet.
      await records.flush().catch(ignoring(OUTAGES, DISK_FAILURES));
      if (this.#isClosed || !leads()) return;
      if (turns.length > 0) unstored.push(...(await this.#send(receiver, turns)));
      else await this.#refresh(receiver);
      if (turns.length === 0 && wakes === this.#wakes) return;
    }
  }

  /** Returns the recipients of the next message. Those that wait for the same message get it together. */
  #nextTurns(receiver: Receiver): readonly Turn[] {
    const nowMs = this.#parts.clock.monotonicMs();
    const turns = this.#channelOf(receiver).lines.flatMap((line) => {
      if (line.refusing?.receiver !== receiver) line.refusing = undefined;
      const queue = line.pause ? [] : queueOf(this.#parts.records, line);
      // What may be given up is tried alone. An outage costs the oldest notification, not the most urgent.
      const message =
        !line.refusing && isOverdue(line, nowMs)
          ? queue.slice(0, 1)
          : line.order.next(queue, receiver.merged !== undefined && !line.refusing, nowMs);
      return message.length > 0 ? [{ line, queue, message }] : [];
    });
    // An address that fails slowly must not take every turn.
    const rank = ({ line, message }: Turn): number =>
      (line.failure ? 0 : 2) + Number(message.some(isCritical));
    const [first] = turns.toSorted((a, b) => rank(b) - rank(a));
    const serialsOf = (turn?: Turn) => turn?.message.map(({ serial }) => serial).join();
    return turns.filter((turn) => serialsOf(turn) === serialsOf(first));
  }

  async #send(receiver: Receiver, turns: readonly Turn[]): Promise<readonly Outcome[]> {
    const { clock, meter } = this.#parts;
    const offered = (turns[0] as Turn).message.map((one) => this.#notificationOf(receiver, one));
    const count = offered.length > 1 ? (receiver.merged?.countFitting(offered) ?? 1) : 1;
    const addresses = turns.map(({ line }) => line.address);
    const only = receiver.addresses && addresses;
    let errors: ReadonlyMap<string, unknown> = new Map();
    try {
      if (count > 1) await receiver.merged?.send(offered.slice(0, count), only);
      else await receiver.send(offered[0] as Notification, only);
    } catch (error) {
      errors = Object(error).byAddress ?? new Map(addresses.map((address) => [address, error]));
    }
    const nowMs = clock.monotonicMs();
    return turns.map(({ line, queue, message }) => {
      const done = message.slice(0, count);
      if (errors.has(line.address)) return this.#fail(receiver, line, done, errors.get(line.address), nowMs);
      meter.count("tardigrade_notifications_total", { receiver: line.receiver, outcome: "sent" });
      line.refusing = undefined;
      line.failure = undefined;
      line.workedMs = nowMs;
      line.order.taken(done, queue, nowMs);
      return { key: line.key, done };
    });
  }

  #fail(receiver: Receiver, line: Line, tried: readonly Pending[], error: unknown, nowMs: number): Outcome {
    const isRefused = codeOf(error) === "REQUEST_INVALID";
    line.refusing = isRefused ? (line.refusing ?? { sinceMs: nowMs, receiver }) : undefined;
    const isOldest = () => tried[0]?.serial === queueOf(this.#parts.records, line)[0]?.serial;
    if (isOverdue(line, nowMs) && (isRefused || isOldest())) {
      // While the recipient refuses, each further notification gets one attempt, and the failure stands.
      if (!isRefused) line.failure = undefined;
      return this.#giveUp(line, tried.slice(0, 1), reasonOf(error));
    }
    this.#retryLater(line, error, nowMs);
    return { key: line.key, done: [], reason: reasonOf(error) };
  }

  #giveUp({ key, receiver }: Line, done: readonly Pending[], reason: string): Outcome {
    const { logger, meter } = this.#parts;
    for (const { alert } of done) {
      logger.error("gave up sending an alert notification", { receiver, alert: alert.id, reason });
      meter.count("tardigrade_notifications_total", { receiver, outcome: "dropped" });
    }
    return { key, done, reason };
  }

  #retryLater(line: Line, error: unknown, nowMs: number): void {
    const { clock, logger, meter } = this.#parts;
    const { receiver, workedMs } = line;
    const reason = reasonOf(error);
    const { sinceMs = nowMs, count = 0 } = line.failure ?? {};
    if (reason !== line.failure?.reason)
      logger.warn("sending an alert notification failed and will be retried", { receiver, reason });
    line.failure = { workedMs, sinceMs, count: count + 1, reason };
    meter.count("tardigrade_notifications_total", { receiver, outcome: "failed" });
    if (this.#isClosed) return;
    const askedMs = Math.min(Number(Object(error).retryAfterMs) || 0, RETRY_AFTER_MS_MAX);
    const waitMs = Math.max(askedMs, growingDelayMs(RETRY_MS, count));
    const untilMs = nowMs + waitMs;
    // Addresses that failed together are tried again together.
    const again = (): void => {
      for (const one of this.#channels.get(receiver)?.lines ?? []) {
        if (one.pause?.untilMs !== untilMs) continue;
        one.pause.stop();
        one.pause = undefined;
      }
      this.wake();
    };
    line.pause = { untilMs, stop: clock.alarm(waitMs, again, { background: true }) };
  }

  async #refresh(receiver: Receiver): Promise<void> {
    const { records, clock } = this.#parts;
    const channel = this.#channelOf(receiver);
    const idle = channel.lines.filter(({ pause }) => pause === undefined);
    if (idle.length > 0 && receiver.refresh && clock.monotonicMs() - channel.refreshedMs >= REFRESH_MS) {
      const firing = [...records.all("alerts").values()].filter(isOpen).flatMap((alert) => {
        const step = alert.history.find(({ step, to }) => step !== "resolved" && to?.includes(receiver.name));
        const isFiring = step !== undefined && receiversOf(alert.history).has(receiver.name);
        return isFiring ? [this.#notificationOf(receiver, { alert, step })] : [];
      });
      if (firing.length > 0) await receiver.refresh(firing);
      channel.refreshedMs = clock.monotonicMs();
    }
    for (const line of idle) if (line.refusing === undefined) line.failure = undefined;
  }

  #notificationOf(receiver: Receiver, { alert, step }: Pick<Pending, "alert" | "step">): Notification {
    const { serial, timeMs, replaces } = step;
    const update = step.isReminder ? "reminder" : step.update;
    const { site, id, timeZone } = this.#parts.originOf(alert.id, alert.raisedMs);
    const { alert: shown, labels } = shareOf(receiver, { alert, step }, this.#parts);
    return {
      id: `${this.#parts.site}-${timeMs}-${serial}`,
      site,
      ...(timeZone && { timeZone }),
      status: step.step === "resolved" ? "resolved" : "firing",
      ...(update && { update }),
      ...(replaces && { replaces }),
      ...(labels && { labels }),
      alert: { ...shown, id: shown.id === alert.id ? id : shown.id },
    };
  }
}

function isOverdue({ refusing, failure }: Line, nowMs: number): boolean {
  const { sinceMs = nowMs } = refusing ?? failure ?? {};
  return nowMs - sinceMs >= GIVE_UP_MS[refusing ? "refused" : "unreached"];
}

function reasonOf(error: unknown): string {
  const text = (error instanceof Error && error.message) || String(error);
  return text.slice(0, REASON_CHARS_MAX).toWellFormed();
}
