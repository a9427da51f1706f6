/** State of the broker in its journal: entries as they are written, and what a start reads out of them. */
import type { JournalEntry } from "./journal.ts";
import type { Message, Stamp } from "./message.ts";
import type { Qos, Will } from "./packets.ts";
import type { Entry, Session, Subscription } from "./session.ts";

/** Monotonic time means nothing to the next process. */
export interface ClockTimes {
  readonly nowMs: number;
  readonly wallMs: number;
}

/** [topic, payload, qos, properties, expires on the wall clock, order]. */
type StoredMessage = readonly [string, Uint8Array, Qos, Uint8Array | null, number | null, number];

function storedMessage(
  { topic, payload, qos, properties, expiresMs, order }: Message,
  times: ClockTimes,
): StoredMessage {
  const expires = expiresMs === undefined ? null : Math.round(expiresMs - times.nowMs + times.wallMs);
  return [topic, payload, qos, properties ?? null, expires, order];
}

export function messageOf(stored: StoredMessage, retain: boolean, times: ClockTimes): Message {
  const [topic, payload, qos, properties, expires, order] = stored;
  return {
    ...{
      topic,
      topicBytes: Buffer.from(topic),
      payload: Buffer.from(payload),
      qos,
      retain,
      order,
      holders: 0,
    },
    properties: properties === null ? undefined : Buffer.from(properties),
    expiresMs: expires === null ? undefined : expires - times.wallMs + times.nowMs,
  };
}

export const journalEntry = {
  retained: (message: Message, times: ClockTimes, stamp?: Stamp): JournalEntry => [
    "retained",
    storedMessage(message, times),
    ...(stamp === undefined ? [] : [stamp]),
  ],
  unretained: (topic: string, stamp?: Stamp): JournalEntry =>
    stamp === undefined ? ["unretained", topic] : ["unretained", topic, stamp],
  session: (
    { clientId, owner, expiryS, awaySinceMs }: Session,
    { nowMs, wallMs }: ClockTimes,
  ): JournalEntry => [
    ...(["session", clientId, owner, expiryS] as const),
    awaySinceMs === undefined ? null : Math.round(awaySinceMs - nowMs + wallMs),
  ],
  forgotten: (clientId: string): JournalEntry => ["forgotten", clientId],
  subscribed: ({
    session,
    text,
    qos,
    noLocal,
    retainAsPublished,
    identifier,
  }: Subscription): JournalEntry => [
    ...(["subscribed", session.clientId, text, qos, noLocal, retainAsPublished] as const),
    identifier ?? null,
  ],
  unsubscribed: (clientId: string, text: string): JournalEntry => ["unsubscribed", clientId, text],
  kept: (clientId: string, entry: Entry, times: ClockTimes): JournalEntry => [
    ...(["kept", clientId, entry.id, entry.qos, entry.retain, entry.state === "released"] as const),
    ...[entry.isRepeated || entry.state === "sent", entry.identifiers ?? null],
    storedMessage(entry.message, times),
  ],
  sent: (clientId: string, ids: readonly number[]): JournalEntry => ["sent", clientId, ids],
  released: (clientId: string, id: number): JournalEntry => ["released", clientId, id],
  settled: (clientId: string, id: number): JournalEntry => ["settled", clientId, id],
  incoming: (clientId: string, id: number): JournalEntry => ["incoming", clientId, id],
  completed: (clientId: string, id: number): JournalEntry => ["completed", clientId, id],
  will: (clientId: string, will: Will, sender: string): JournalEntry => ["will", clientId, sender, will],
  noWill: (clientId: string): JournalEntry => ["noWill", clientId],
};

export interface StoredDelivery {
  readonly id: number;
  readonly qos: Qos;
  readonly retain: boolean;
  isReleased: boolean;
  isRepeated: boolean;
  readonly identifiers: readonly number[] | undefined;
  readonly message: StoredMessage;
}

export interface StoredSubscription {
  readonly text: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  readonly identifier: number | undefined;
}

export interface StoredSession {
  readonly owner: string;
  readonly expiryS: number;
  /** Time of disconnection on the wall clock; undefined when it was connected at the end. */
  readonly awaySince: number | undefined;
  readonly subscriptions: Map<string, StoredSubscription>;
  readonly kept: Map<number, StoredDelivery>;
  readonly incoming: Set<number>;
}

export interface StoredWill {
  readonly sender: string;
  readonly will: Will;
}

export class StoredState {
  readonly retained = new Map<string, StoredMessage>();
  /** By topic, removed ones too, where brokers are linked. */
  readonly stamps = new Map<string, Stamp>();
  readonly sessions = new Map<string, StoredSession>();
  readonly wills = new Map<string, StoredWill>();

  /** Notes of kinds that a later version writes are passed over. */
  take([kind, ...rest]: JournalEntry): void {
    const [name, ...values] = rest as [string, ...unknown[]];
    const session = this.sessions.get(name);
    switch (kind) {
      case "retained": {
        const message = rest[0] as StoredMessage;
        this.retained.set(message[0], message);
        this.#takeStamp(message[0], values);
        break;
      }
      case "unretained":
        this.retained.delete(name);
        this.#takeStamp(name, values);
        break;
      case "session":
        this.#takeSession(name, values);
        break;
      case "forgotten":
        this.sessions.delete(name);
        break;
      case "will":
        this.wills.set(name, { sender: values[0] as string, will: willOf(values[1] as Will) });
        break;
      case "noWill":
        this.wills.delete(name);
        break;
      default:
        // What follows a session that is gone was written again and is older than its end.
        if (session !== undefined) takeOf(session, kind, values);
    }
  }

  #takeStamp(topic: string, [stamp]: readonly unknown[]): void {
    this.stamps.delete(topic);
    if (stamp !== undefined) this.stamps.set(topic, stamp as Stamp);
  }

  #takeSession(name: string, [owner, expiryS, away]: readonly unknown[]): void {
    const before = this.sessions.get(name);
    this.sessions.set(name, {
      ...{
        owner: owner as string,
        expiryS: expiryS as number,
        awaySince: (away as number | null) ?? undefined,
      },
      subscriptions: before?.subscriptions ?? new Map(),
      kept: before?.kept ?? new Map(),
      incoming: before?.incoming ?? new Set(),
    });
  }
}

function takeOf(session: StoredSession, kind: string, values: readonly unknown[]): void {
  const [first] = values as [never];
  const { subscriptions, kept, incoming } = session;
  switch (kind) {
    case "subscribed": {
      const [text, qos, noLocal, retainAsPublished, identifier] = values as [
        string,
        Qos,
        boolean,
        boolean,
        number,
      ];
      subscriptions.set(text, { text, qos, noLocal, retainAsPublished, identifier: identifier ?? undefined });
      break;
    }
    case "unsubscribed":
      subscriptions.delete(first);
      break;
    case "kept":
      keep(kept, values);
      break;
    case "sent":
      for (const id of first as readonly number[]) {
        const entry = kept.get(id);
        if (entry !== undefined) entry.isRepeated = true;
      }
      break;
    case "released": {
      const entry = kept.get(first);
      if (entry !== undefined) entry.isReleased = true;
      break;
    }
    case "settled":
      kept.delete(first);
      break;
    case "incoming":
      incoming.add(first);
      break;
    case "completed":
      incoming.delete(first);
  }
}

function keep(kept: Map<number, StoredDelivery>, values: readonly unknown[]): void {
  const [id, qos, retain, isReleased, isRepeated, identifiers, message] = values as [
    ...[number, Qos, boolean, boolean, boolean, readonly number[] | null, StoredMessage],
  ];
  kept.set(id, { id, qos, retain, isReleased, isRepeated, identifiers: identifiers ?? undefined, message });
}

function willOf(will: Will): Will {
  const { payload, properties, expiryS } = will;
  return {
    ...will,
    payload: Buffer.from(payload),
    properties: properties === undefined || properties === null ? undefined : Buffer.from(properties),
    expiryS: expiryS ?? undefined,
  };
}
