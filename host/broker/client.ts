/**
 * One connected client: takes its packets, one at a time, and writes the answers in their order. The
 * connection around it has the socket and the clock.
 *
 * An answer says that something is done, so it waits until what it stands for is on the disk; those behind it
 * wait too, since they leave in the order in which the messages came [MQTT-4.6.0-2].
 */

import { isTardigradeError } from "../../protocols/error.ts";
import { isStoredLater, REASON } from "../io/mqtt/reason-codes.ts";
import { ByteReader } from "./byte-reader.ts";
import { ClientSubscriptions, type SubscriberOptions } from "./client-subscriptions.ts";
import type { Outbox } from "./outbox.ts";
import { publishBytes, writeAnswer, writePingresp, writePublish, writeSuback } from "./packet-writer.ts";
import {
  type Publish,
  readAnswer,
  readPublish,
  readSubscribe,
  readUnsubscribe,
  TYPE,
  type Version,
} from "./packets.ts";
import { ProtocolError } from "./protocol-error.ts";
import { SenderPace } from "./sender-pace.ts";
import type { Entry, Link, Session } from "./session.ts";
import { TopicNames } from "./topic-names.ts";

/** QoS 2 messages of a client that are not released yet; MQTT 5 clients are told. */
export const RECEIVE_MAX = 1024;
/**
 * Nothing more is written for a client beyond it; above the socket's own mark, so that it tells when it is
 * empty.
 */
const CLOGGED_BYTES = 128 * 1024;
/**
 * What waited for a client comes so long after CONNACK: many programs say what to do with messages only when
 * they know that they are connected.
 */
export const GREETING_MS = 20;
/** Success, with a remark (section 2.4). */
const NOBODY_HEARS = 0x10;
const NO_SUBSCRIPTION = 0x11;

export interface ClientOptions extends SubscriberOptions {
  readonly outbox: Outbox;
  /** What the client said in CONNECT. */
  readonly receiveMax: number;
  readonly packetBytesMax: number;
  readonly aliasesMax: number;
  /** An answer that was held may go. */
  readonly onFree: () => void;
  /**
   * Ends the connection, so that the client sends its unacknowledged messages again, perhaps to another node.
   */
  readonly onShed: () => void;
}

interface Answer {
  readonly ticket: number;
  /** The gateway has not stored what it took. */
  isHeld?: boolean;
  write: () => void;
}

export class Client implements Link {
  readonly receiveMax: number;
  readonly #options: ClientOptions;
  readonly #reader = new ByteReader();
  readonly #naming: { readonly version: Version; readonly nameOf: (bytes: Buffer) => string };
  readonly #topics: TopicNames;
  readonly #subscriptions: ClientSubscriptions;
  /** The client has just heard that it is connected. */
  #isGreeting = false;
  /** No answer may follow a message that got none [MQTT-4.6.0-2]. */
  #isShed = false;
  readonly #shed = (): void => {
    this.#isShed = true;
    this.#options.onShed();
  };
  #answers: Answer[] = [];
  #pace: SenderPace | undefined;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.receiveMax = options.receiveMax;
    this.#topics = new TopicNames(options.aliasesMax);
    this.#subscriptions = new ClientSubscriptions(options, this);
    this.#naming = { version: options.version, nameOf: (bytes) => this.#topics.decode(bytes) };
  }

  get session(): Session {
    return this.#options.session;
  }
  get isClogged(): boolean {
    return this.#isGreeting || this.#options.outbox.waitingBytes > CLOGGED_BYTES;
  }

  /** So many answers wait for the disk that the client's next packets should wait in the socket. */
  get isBackedUp(): boolean {
    return this.#answers.length > RECEIVE_MAX;
  }

  /** There is more to send than was sent. */
  get isHeldUp(): boolean {
    return !this.#options.session.isIdle || this.#subscriptions.isReplaying;
  }

  /** Takes a packet after CONNECT, DISCONNECT excepted. Throws a fault that ends the connection. */
  take(first: number, bytes: Buffer, at: number, end: number): void {
    const reader = this.#reader;
    reader.reset(bytes, at, end);
    const type = first >> 4;
    if (type === TYPE.publish) return this.#publish(first & 0xf);
    const { version } = this.#options;
    checkFlags(first, version);
    switch (type) {
      case TYPE.puback:
        return this.#acknowledged(readAnswer(reader, version).messageId, "puback");
      case TYPE.pubcomp:
        return this.#acknowledged(readAnswer(reader, version).messageId, "pubcomp");
      case TYPE.pubrec:
        return this.#received(readAnswer(reader, version));
      case TYPE.pubrel:
        return this.#released(readAnswer(reader, version).messageId);
      case TYPE.subscribe:
        return this.#subscribe();
      case TYPE.unsubscribe:
        return this.#unsubscribe();
      case TYPE.pingreq:
        return writePingresp(this.#options.outbox);
      default:
        // [MQTT-3.1.0-2]: a second CONNECT too.
        throw new ProtocolError(REASON.protocolError, `a packet of type ${type} is not allowed here`);
    }
  }

  /** CONNACK is on its way; takes up the session. */
  begin(): void {
    const { session, clock } = this.#options;
    session.attach(this);
    if (session.isIdle) return;
    this.#isGreeting = true;
    const end = (): void => {
      this.#isGreeting = false;
      this.go();
    };
    clock.alarm(GREETING_MS, end, { background: true });
  }

  /** The client reads again, or something came to the disk. */
  go(): void {
    if (this.#isShed) return;
    const { router, session, clock } = this.#options;
    let count = 0;
    for (const { ticket, isHeld, write } of this.#answers) {
      if (isHeld === true || !router.store.isDurable(ticket)) break;
      write();
      if (this.#isShed) return;
      count += 1;
    }
    if (count > 0) {
      this.#answers.splice(0, count);
      this.#pace?.acknowledged(clock.monotonicMs());
    }
    session.pump(clock.monotonicMs());
    this.#subscriptions.replay();
  }

  publish(entry: Entry): boolean {
    const { version, outbox, packetBytesMax, clock } = this.#options;
    const { message, qos, retain, id, isRepeated, identifiers } = entry;
    const { expiresMs } = message;
    const packet = {
      topic: message.topicBytes,
      payload: message.payload,
      qos,
      retain,
      messageId: id,
      isRepeated,
      identifiers,
      properties: version === 5 ? message.properties : undefined,
      alias: 0,
      // [MQTT-3.3.2-6].
      expiryS:
        expiresMs === undefined
          ? undefined
          : Math.max(0, Math.ceil((expiresMs - clock.monotonicMs()) / 1000)),
    };
    // [MQTT-3.1.2-24].
    if (packetBytesMax < Number.POSITIVE_INFINITY && publishBytes(packet, version) > packetBytesMax)
      return false;
    this.#topics.shorten(packet, message.topic);
    writePublish(outbox, packet, version);
    return true;
  }

  release(messageId: number, ticket: number): void {
    this.#answer(ticket, TYPE.pubrel, messageId);
  }

  /** Applies the rules to a message or a will. If they refuse it, it reports that and returns undefined. */
  decide(message: Pick<Publish, "topic" | "payload">): "take" | "route" | undefined {
    const { who, rules, onRefused } = this.#options;
    const decision = rules.publish(who, message.topic);
    if (decision === "take") return decision;
    if (decision !== "route") return void onRefused(decision, message.topic);
    const named = rules.foreignTopicIn?.(who, message);
    return named === undefined ? decision : void onRefused("TOPIC_FOREIGN", message.topic, named);
  }

  /** Returns whether the client may have this will. If not, it reports that. */
  mayLeave(will: Pick<Publish, "topic" | "payload">): boolean {
    if (this.#options.who.tags === undefined) return this.decide(will) !== undefined;
    this.#options.onRefused("FORBIDDEN", will.topic);
    return false;
  }

  #publish(flags: number): void {
    const { router, who, session } = this.#options;
    const packet = this.#topics.resolve(readPublish(this.#reader, flags, this.#naming));
    const { qos, messageId } = packet;
    if (qos === 2 && session.incoming.has(messageId)) return this.#repeated(packet);
    const decision = this.decide(packet);
    if (decision === undefined) {
      // MQTT 3.1.1 cannot say no: the message is dropped, the connection lives.
      const reason = this.#options.version === 5 ? REASON.notAuthorized : 0;
      if (qos === 1) this.#answer(0, TYPE.puback, messageId, reason);
      if (qos === 2) this.#refuse(messageId, reason);
      return;
    }
    const isPatient = qos === 0 || (decision === "route" && this.#mayWait());
    const ticket = router.accept(packet, { who, decision, session, shed: this.#shed, isPatient });
    if (qos === 0) return;
    if (ticket !== 0 && !isPatient) router.store.hurry();
    const stored = router.takeHeld();
    const reason = this.#options.version === 5 && !router.isHeard && qos === 1 ? NOBODY_HEARS : 0;
    const noted = qos === 2 ? this.#noteIncoming(messageId, stored) : 0;
    this.#answerWhenStored(stored, packet, { ticket: Math.max(ticket, noted), reason });
  }

  #mayWait(): boolean {
    const inFlight = this.#answers.length + 1;
    this.#pace ??= new SenderPace();
    return this.#pace.arrived(this.#options.clock.monotonicMs(), inFlight) && inFlight < RECEIVE_MAX;
  }

  /**
   * Takes a QoS 2 message that came before. Subscribers do not get it again. The gateway does, unless it is
   * known to have stored it: it may have refused it, or crashed before it was on the disk.
   */
  #repeated(packet: Publish): void {
    const { router, who, session } = this.#options;
    const { messageId } = packet;
    if (!session.storing.has(messageId) && this.decide(packet) === "route") {
      router.redeliver(packet, who);
      session.storing.set(messageId, router.takeHeld());
    }
    this.#answerWhenStored(session.storing.get(messageId), packet, { ticket: 0, reason: 0 });
  }

  /** Answers wait in their order, and this one until the gateway has stored the message or refused it. */
  #answerWhenStored(
    stored: Promise<unknown> | undefined,
    { qos, messageId }: Publish,
    { ticket, reason }: { readonly ticket: number; readonly reason: number },
  ): void {
    const { outbox, version, session, router, onFree } = this.#options;
    const type = qos === 1 ? TYPE.puback : TYPE.pubrec;
    if (stored === undefined) return this.#answer(ticket, type, messageId, reason);
    const answer: Answer = {
      ticket,
      isHeld: true,
      write: () => writeAnswer(outbox, type, messageId, reason),
    };
    this.#answers.push(answer);
    const free = (): void => {
      answer.isHeld = false;
      onFree();
    };
    stored.then(free, (error: unknown) => {
      const code = isTardigradeError(error) ? error.code : "INTERNAL";
      if (isStoredLater(code)) {
        session.storing.delete(messageId);
        answer.write = this.#shed;
      } else if (version === 5) {
        // MQTT 3.1.1 has no negative acknowledgement; there the gateway's alert is the only report.
        const refusal = code === "PAYLOAD_UNREADABLE" ? REASON.payloadInvalid : REASON.quotaExceeded;
        answer.write = () => writeAnswer(outbox, type, messageId, refusal);
        // [MQTT-4.3.3-9].
        if (qos === 2 && session.incoming.delete(messageId)) {
          session.storing.delete(messageId);
          if (session.isStored) router.store.completed(session, messageId);
        }
      }
      free();
    });
  }

  /** [MQTT-4.3.3-9]: after a reason of 0x80 or more the identifier is free. */
  #refuse(messageId: number, reason: number): void {
    const ticket = reason === 0 ? this.#noteIncoming(messageId, undefined) : 0;
    this.#answer(ticket, TYPE.pubrec, messageId, reason);
  }

  #noteIncoming(messageId: number, stored: Promise<unknown> | undefined): number {
    const { session, version, router } = this.#options;
    // [MQTT-3.3.4-9].
    if (version === 5 && session.incoming.size >= RECEIVE_MAX)
      throw new ProtocolError(
        REASON.receiveMaximum,
        "the client has more unfinished QoS 2 messages than the broker allows",
      );
    session.incoming.add(messageId);
    session.storing.set(messageId, stored);
    return session.isStored ? router.store.incoming(session, messageId) : 0;
  }

  #released(messageId: number): void {
    const { session, router } = this.#options;
    const isKnown = session.incoming.delete(messageId);
    session.storing.delete(messageId);
    const ticket = isKnown && session.isStored ? router.store.completed(session, messageId) : 0;
    // For one that is unknown the same: its PUBCOMP got lost, and some clients would take a remark for a
    // failure.
    this.#answer(ticket, TYPE.pubcomp, messageId);
  }

  #received({ messageId, reason }: { readonly messageId: number; readonly reason: number }): void {
    if (reason >= REASON.unspecified) return this.#acknowledged(messageId, "refusal");
    const ticket = this.#options.session.received(messageId);
    if (ticket === false)
      throw new ProtocolError(
        REASON.protocolError,
        "a PUBREC arrived for a QoS 1 message, which needs a PUBACK",
      );
    this.#answer(ticket ?? 0, TYPE.pubrel, messageId);
  }

  #acknowledged(messageId: number, by: "puback" | "pubcomp" | "refusal"): void {
    const { session, clock } = this.#options;
    if (!session.acknowledge(messageId, by))
      throw new ProtocolError(
        REASON.protocolError,
        `a ${by} arrived for a message with a different QoS or state`,
      );
    session.pump(clock.monotonicMs());
    this.#subscriptions.replay();
  }

  #subscribe(): void {
    const { session, version, router } = this.#options;
    const { messageId, identifier, requests } = readSubscribe(this.#reader, version);
    router.store.ticket = 0;
    const codes = requests.map((request) => this.#subscriptions.add(request, identifier));
    const packet = { type: TYPE.suback, version, messageId, codes };
    this.#after(session.isStored ? router.store.ticket : 0, () => writeSuback(this.#options.outbox, packet));
    this.#subscriptions.replay();
  }

  #unsubscribe(): void {
    const { session, version, router, outbox } = this.#options;
    const { messageId, filters } = readUnsubscribe(this.#reader, version);
    router.store.ticket = 0;
    const codes = filters.map((filter) =>
      router.sessions.unsubscribe(session, filter) ? 0 : NO_SUBSCRIPTION,
    );
    const packet = { type: TYPE.unsuback, version, messageId, codes: version === 5 ? codes : [] };
    this.#after(session.isStored ? router.store.ticket : 0, () => writeSuback(outbox, packet));
  }

  #answer(ticket: number, type: number, messageId: number, reason = 0): void {
    const { outbox, router } = this.#options;
    if (this.#answers.length === 0 && router.store.isDurable(ticket))
      writeAnswer(outbox, type, messageId, reason);
    else this.#answers.push({ ticket, write: () => writeAnswer(outbox, type, messageId, reason) });
  }

  #after(ticket: number, write: () => void): void {
    if (this.#answers.length === 0 && this.#options.router.store.isDurable(ticket)) write();
    else this.#answers.push({ ticket, write });
  }
}

/** [MQTT-2.1.3-1]. */
function checkFlags(first: number, version: Version): void {
  const type = first >> 4;
  const wanted = type === TYPE.pubrel || type === TYPE.subscribe || type === TYPE.unsubscribe ? 2 : 0;
  // MQTT 3.1 marks what it sends again (section 2.1 there).
  const flags = first & (version === 3 ? 0x7 : 0xf);
  if (flags !== wanted) throw new ProtocolError(REASON.malformed, "a packet has invalid reserved flags");
}
