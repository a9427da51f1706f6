/**
 * Which notifications each recipient still lacks. The table `sent` has the serial up to which all recipients
 * of a receiver are done. The table `deliveries` adds how one recipient differs from that, because a message
 * overtook others or because only some addresses took it.
 */
import {
  type Delivery,
  isOpen,
  type KeptAlert,
  type KeptStep,
  type Records,
} from "../../model/alerts/records.ts";
import type { Receiver } from "../../model/alerts/settings.ts";
import type { Undelivered } from "../../model/service/alerts.ts";

/** Of the notifications that were given up, each recipient's record has the last few. */
const DROPPED_MAX = 10;
const DROPPED_SHOWN_MS = 7 * 86_400_000;
const SUMMARY_CHARS_MAX = 200;
/** A list of what is undelivered ends here. */
export const UNDELIVERED_MAX = 500;

type Stored = Pick<Records, "all">;

export interface Recipient {
  readonly key: string;
  readonly receiver: string;
  /** It is empty for a receiver without addresses. */
  readonly address: string;
}

export interface Pending {
  readonly alert: KeptAlert;
  readonly step: KeptStep;
  readonly serial: number;
  /** A message shows its alert as it is now, so it also delivers the alert's updates up to this serial. */
  lastSerial: number;
}

/** The result of one attempt for one recipient. */
export interface Outcome {
  readonly key: string;
  /** These are not sent again. With a `reason`, they were given up. */
  readonly done: readonly Pending[];
  readonly reason?: string;
}

export function recipientsOf({ name, addresses = [""] }: Receiver): Recipient[] {
  return addresses.map((address) => ({
    key: address ? `${name} ${address}` : name,
    receiver: name,
    address,
  }));
}

/** Returns what a recipient is still to get, the oldest first. */
export function queueOf(
  records: Stored,
  recipient: Recipient,
  alerts: Iterable<KeptAlert> = records.all("alerts").values(),
): Pending[] {
  const { upTo, except } = deliveryOf(records, recipient);
  const overtaken = new Set(except);
  const queue: Pending[] = [];
  for (const alert of alerts) {
    // A receiver that was unreachable during a whole breach is not told that it is firing.
    const isOver = !isOpen(alert) && alert.endedMs !== undefined;
    for (const step of alert.history) {
      const { serial = 0, to } = step;
      const isDue = (serial > upTo || overtaken.has(serial)) && to?.includes(recipient.receiver);
      if (!isDue || (isOver && step.step !== "resolved")) continue;
      const before = queue.at(-1);
      if (before?.alert === alert && step.update && step.update !== "worsened") before.lastSerial = serial;
      else queue.push({ alert, step, serial, lastSerial: serial });
    }
  }
  return queue.sort((a, b) => a.serial - b.serial);
}

/** Returns whether at least one recipient of a receiver is done with a notification. */
export function hasTaken(records: Stored, receiver: Receiver, serial: number): boolean {
  return recipientsOf(receiver).some((recipient) => {
    const { upTo, except } = deliveryOf(records, recipient);
    return serial <= upTo && !except.includes(serial);
  });
}

/** Returns the highest serial that was given, even if its alert is no longer kept. */
export function highestSerial(records: Stored): number {
  let serial = Math.max(0, ...records.all("sent").values());
  for (const { upTo } of records.all("deliveries").values()) serial = Math.max(serial, upTo);
  for (const { history } of records.all("alerts").values())
    for (const step of history) serial = Math.max(serial, step.serial ?? 0);
  return serial;
}

/** Stores the outcomes, which usually takes one write. It can be repeated after a failure. */
export async function storeOutcomes(
  records: Records,
  receiver: Receiver,
  outcomes: readonly Outcome[],
): Promise<void> {
  const wanted = recipientsOf(receiver).map((recipient) => {
    const own = outcomes.filter(({ key }) => key === recipient.key);
    return { recipient, delivery: deliveryAfter(records, recipient, own) };
  });
  const sent = Math.min(...wanted.map(({ delivery: { upTo, except } }) => (except[0] ?? upTo + 1) - 1));
  if (sent > (records.all("sent").get(receiver.name) ?? 0))
    await records.replace("sent", new Map([[receiver.name, sent]]));
  const changed = wanted
    .filter(
      ({ recipient, delivery }) =>
        JSON.stringify(delivery) !== JSON.stringify(deliveryOf(records, recipient)),
    )
    .map(({ recipient, delivery }) => [recipient.key, delivery] as const);
  if (changed.length > 0) await records.replace("deliveries", new Map(changed));
}

/** Lists what waits and what was given up lately, the newest first. */
export function listUndelivered(
  records: Stored,
  receivers: readonly Receiver[],
  nowMs: number,
): Undelivered[] {
  const all = receivers.flatMap(recipientsOf).flatMap((recipient) => {
    const { reason, dropped } = deliveryOf(records, recipient);
    return [
      ...dropped.filter(({ timeMs }) => nowMs - timeMs < DROPPED_SHOWN_MS),
      ...queueOf(records, recipient).map((one) => undeliveredOf(recipient, one, "waiting", reason)),
    ];
  });
  return all.sort((a, b) => b.timeMs - a.timeMs);
}

function deliveryOf(records: Stored, { key, receiver }: Recipient): Delivery {
  const sent = records.all("sent").get(receiver) ?? 0;
  const { upTo = 0, except = [], reason = "", dropped = [] } = records.all("deliveries").get(key) ?? {};
  return { upTo: Math.max(upTo, sent), except: except.filter((serial) => serial > sent), reason, dropped };
}

function deliveryAfter(records: Stored, recipient: Recipient, outcomes: readonly Outcome[]): Delivery {
  const before = deliveryOf(records, recipient);
  if (outcomes.length === 0) return before;
  const serials = new Set(outcomes.flatMap(({ done }) => done.map(({ serial }) => serial)));
  const taken = outcomes.flatMap(({ done, reason }) => (reason ? [] : done));
  const upTo = Math.max(before.upTo, ...serials, ...taken.map(({ lastSerial }) => lastSerial));
  const dropped = outcomes
    .flatMap(({ done, reason }) =>
      reason ? done.map((one) => undeliveredOf(recipient, one, "dropped", reason)) : [],
    )
    .filter(
      (one) => !before.dropped.some(({ alert, timeMs }) => alert === one.alert && timeMs === one.timeMs),
    );
  return {
    upTo,
    except: queueOf(records, recipient)
      .map(({ serial }) => serial)
      .filter((serial) => serial < upTo && !serials.has(serial)),
    reason: outcomes.at(-1)?.reason ?? "",
    dropped: [...before.dropped, ...dropped].slice(-DROPPED_MAX),
  };
}

function undeliveredOf(
  { receiver, address }: Recipient,
  { alert, step }: Pending,
  state: Undelivered["state"],
  reason: string,
): Undelivered {
  return {
    receiver,
    ...(address && { address }),
    alert: alert.id,
    summary: (alert.summary ?? alert.message).slice(0, SUMMARY_CHARS_MAX).toWellFormed(),
    status: step.step === "resolved" ? "resolved" : "firing",
    timeMs: step.timeMs,
    state,
    ...(reason && { reason }),
  };
}
