/**
 * A socket and what it takes to be a client: CONNECT in time, a log-in, then packets until one side ends it
 * (MQTT, sections 3.1, 3.2, 3.14).
 */

import { isTardigradeError } from "../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../protocols/table.ts";
import { heartbeatClock } from "../io/heartbeat-clock.ts";
import { REASON } from "../io/mqtt/reason-codes.ts";
import type { BrokerLogin, BrokerRules, Clock, Meter, Refusal } from "../io/seams.ts";
import { commonNameOf } from "../io/tls/server-options.ts";
import { ByteReader } from "./byte-reader.ts";
import { Client, RECEIVE_MAX } from "./client.ts";
import type { ClientSocket } from "./client-socket.ts";
import { Framer } from "./framer.ts";
import type { Identity } from "./identity.ts";
import type { FailedConnection } from "./listener.ts";
import { type ChunkPool, Outbox } from "./outbox.ts";
import { type PropertyRow, writeConnack, writeDisconnect } from "./packet-writer.ts";
import { type Connect, readConnect, readDisconnect, TYPE, type Version } from "./packets.ts";
import { PROPERTY } from "./properties.ts";
import { ProtocolError } from "./protocol-error.ts";
import type { Router } from "./router.ts";
import type { Session } from "./session.ts";
import { ALIASES_MAX } from "./topic-names.ts";

/** A socket without a CONNECT is closed. */
const CONNECT_MS = 30_000;
/** A client that was told of the end has so long to take note. */
const LINGER_MS = 2000;
/** Largest CONNECT: a will of 64 KB, a name, a password. */
const CONNECT_BYTES_MAX = 256 * 1024;
/** QoS 1 and 2 messages on their way to a client that takes as many. */
const IN_FLIGHT_MAX = 1000;
/** A client that does not read its answers is not read either. */
const UNREAD_BYTES_MAX = 1024 * 1024;
/**
 * A publisher waits so long for a subscriber that reads too slowly; then that one loses what it has no room
 * for.
 */
const SLOW_READER_MS = 5000;
const CLIENT_ID_BYTES_MAX = 256;
/** A session waits so long for its client at most; MQTT 5 clients are told. */
export const SESSION_EXPIRY_S_MAX = 30 * 86_400;
/** CONNACK of MQTT 3.1.1 (table 3.1). */
const OLD_CODES: Readonly<Record<number, number>> = {
  [REASON.versionUnsupported]: 1,
  [REASON.idInvalid]: 2,
  [REASON.busy]: 3,
};
const OLD_NOT_AUTHORIZED = 5;
const WITH_WILL = 4;
/** The first byte of a TLS handshake (RFC 8446, 5.1). No MQTT packet begins with it. */
const TLS_HANDSHAKE = 0x16;

/** When a client's packets have taken this long, the other clients come first. */
const TURN_MS = 100;

export interface ConnectionHost {
  readonly router: Router;
  readonly rules: BrokerRules<unknown>;
  readonly clock: Clock;
  readonly meter: Meter;
  readonly chunks: ChunkPool;
  readonly limits: {
    readonly packetBytesMax: number;
    readonly drainTimeoutMs: number;
    readonly inFlightMax?: number;
  };
  authenticate(login: BrokerLogin): unknown;
  /** A client id for one that brings none. */
  newClientId(): string;
  /** False when there are too many clients. */
  hasRoom(): boolean;
  /** Takes the place of the client's older connection, which it ends. */
  connected(connection: Connection): void;
  closed(connection: Connection): void;
  refused(refusal: Refusal): void;
  failed(failed: FailedConnection): void;
  /** There is something to flush at the end of this turn. */
  written(connection: Connection): void;
  /** Bytes held of packets that are not whole, over all connections; false when that is too much. */
  held(changeBytes: number): boolean;
}

export class Connection {
  readonly #host: ConnectionHost;
  readonly #socket: ClientSocket;
  readonly #outbox: Outbox;
  readonly #framer: Framer;
  readonly #address: string;
  readonly #port: number | undefined;
  #firstByte: number | undefined;
  #connect: Connect | undefined;
  #client: Client | undefined;
  #who: Identity | undefined;
  #isClosed = false;
  #heardMs: number;
  /** When the socket last got rid of something. */
  #drainedMs: number;
  #unsentBytes = 0;
  #heldBytes = 0;
  #isReading = true;
  #isTurnOver = false;
  /** The socket has closed. Packets that wait for the next turn still count. */
  #isGone = false;
  /** A subscriber that should catch up first. */
  #slow: { readonly session: Session; readonly untilMs: number } | undefined;

  constructor(socket: ClientSocket, host: ConnectionHost, port?: number) {
    this.#socket = socket;
    this.#host = host;
    socket.setNoDelay(true);
    this.#address = socket.remoteAddress ?? "unknown";
    this.#port = port;
    this.#heardMs = heartbeatClock(host.clock).monotonicMs();
    this.#drainedMs = this.#heardMs;
    this.#outbox = new Outbox(socket, host.chunks, () => host.written(this));
    this.#framer = new Framer(Math.min(CONNECT_BYTES_MAX, host.limits.packetBytesMax), {
      onPacket: (first, bytes, at, end) => this.#take(first, bytes, at, end),
    });
    socket.on("data", (chunk: Buffer) => this.#hear(chunk));
    socket.on("drain", () => this.go());
    socket.on("error", () => host.meter.count("tardigrade_broker_client_errors_total"));
    socket.on("close", () => {
      this.#isGone = true;
      if (!this.#isTurnOver) this.#end("lost");
    });
  }

  get clientId(): string {
    return this.#who?.id ?? "";
  }

  /** Undefined before it is a client. */
  get who(): Identity | undefined {
    return this.#client === undefined ? undefined : this.#who;
  }

  /** Hands over what this turn has written. */
  flush(): void {
    this.#outbox.flush();
    // The system took all at once, so no `drain` is going to tell.
    const isHeldUp = !this.#isReading || this.#client?.isHeldUp === true;
    if (isHeldUp && this.#client?.isClogged === false) this.go();
  }

  /** Goes on with what waited for the disk or for the client to read. */
  go(): void {
    this.#client?.go();
    if (this.#isReading || this.#isClosed || !this.#mayRead()) return;
    this.#isReading = true;
    this.#socket.resume();
  }

  /** Ends what is over: a client that is silent or does not read. */
  look(nowMs: number): void {
    const silentMs = nowMs - this.#heardMs;
    if (this.#client === undefined) {
      if (this.#connect === undefined && silentMs > CONNECT_MS) this.#socket.destroy();
      return;
    }
    const keepAliveS = this.#connect?.keepAliveS ?? 0;
    // [MQTT-3.1.2-22].
    if (keepAliveS > 0 && this.#isReading && silentMs > keepAliveS * 1500)
      return this.close(REASON.keepAliveOver);
    if (this.#slow !== undefined && nowMs > this.#slow.untilMs) {
      this.#slow.session.giveUp();
      this.#slow = undefined;
      this.go();
    }
    const unsentBytes = this.#socket.writableLength;
    if (unsentBytes === 0 || unsentBytes < this.#unsentBytes) this.#drainedMs = nowMs;
    this.#unsentBytes = unsentBytes;
    if (nowMs - this.#drainedMs > this.#host.limits.drainTimeoutMs) this.#socket.destroy();
  }

  /**
   * Ends it for a reason that MQTT 5 clients are told [MQTT-3.14.0-1]. `how`: whether its will is published.
   */
  close(reason: number, how: "left" | "lost" | "stopped" = "lost"): void {
    if (this.#isClosed) return;
    if (this.#client !== undefined && this.#connect?.version === 5) writeDisconnect(this.#outbox, reason);
    this.#outbox.flush();
    this.#end(how);
    this.#hangUp();
    // Nobody waits for the client when the gateway ends.
    if (how === "stopped") this.#socket.destroySoon();
  }

  /** Without a chunk, it goes on with the packets that were left when the client's turn ended. */
  #hear(chunk?: Buffer): void {
    if (this.#isClosed) return;
    const { router, clock } = this.#host;
    this.#heardMs = heartbeatClock(clock).monotonicMs();
    router.behind = undefined;
    this.#firstByte ??= chunk?.[0];
    try {
      if (chunk === undefined) this.#framer.resume();
      else this.#framer.feed(chunk);
    } catch (error) {
      return this.#fail(error);
    }
    this.#countHeld();
    if (router.behind !== undefined) this.#waitFor(router.behind);
    if (this.#mayRead() || this.#isClosed) return;
    this.#isReading = false;
    this.#socket.pause();
  }

  #endTurn(): void {
    this.#isTurnOver = true;
    this.#framer.pause();
    this.#host.clock.alarm(0, () => {
      this.#isTurnOver = false;
      this.#hear();
      if (this.#isGone && !this.#isTurnOver) this.#end("lost");
      if (!this.#isClosed) this.go();
    });
  }

  #mayRead(): boolean {
    const isBusy = this.#host.router.store.isBusy || this.#client?.isBackedUp === true;
    const isOpen = this.#slow === undefined && !isBusy && !this.#isTurnOver;
    return isOpen && this.#outbox.waitingBytes < UNREAD_BYTES_MAX;
  }

  /** Waits for a slow subscriber, unless it is this client, which could not acknowledge meanwhile. */
  #waitFor(session: Session): void {
    if (this.#slow !== undefined || session === this.#client?.session) return;
    this.#slow = { session, untilMs: this.#heardMs + SLOW_READER_MS };
    session.whenCaughtUp(() => {
      if (this.#slow?.session !== session) return;
      this.#slow = undefined;
      this.go();
    });
  }

  #countHeld(): void {
    const { heldBytes } = this.#framer;
    if (heldBytes === this.#heldBytes) return;
    const change = heldBytes - this.#heldBytes;
    this.#heldBytes = heldBytes;
    if (!this.#host.held(change)) this.close(REASON.quotaExceeded);
  }

  #fail(error: unknown): void {
    this.#host.meter.count("tardigrade_broker_client_errors_total");
    const reason = error instanceof ProtocolError ? error.reason : REASON.unspecified;
    if (this.#connect === undefined)
      this.#report(this.#firstByte === TLS_HANDSHAKE ? "tls-unexpected" : "bad-connect");
    if (this.#connect === undefined && reason === REASON.versionUnsupported) this.#refuse(4, reason);
    // [MQTT-4.13.1-1].
    else this.close(reason);
  }

  #report(reason: FailedConnection["reason"]): void {
    this.#host.failed({
      reason,
      address: this.#address,
      port: this.#port,
      clientId: this.#connect?.clientId,
    });
  }

  #take(first: number, bytes: Buffer, at: number, end: number): void {
    if (this.#isClosed) return;
    const type = first >> 4;
    if (this.#client !== undefined) {
      if (type === TYPE.disconnect) this.#leave(bytes, at, end);
      else this.#client.take(first, bytes, at, end);
      if (heartbeatClock(this.#host.clock).monotonicMs() - this.#heardMs > TURN_MS) this.#endTurn();
      return;
    }
    // [MQTT-3.1.0-1].
    if (type !== TYPE.connect || (first & 0xf) !== 0)
      throw new ProtocolError(REASON.protocolError, "the first packet is not CONNECT");
    const reader = new ByteReader();
    reader.reset(bytes, at, end);
    const connect = readConnect(reader);
    this.#connect = connect;
    // What comes next waits until it is known who it is.
    this.#framer.pause();
    this.#socket.pause();
    this.#admit(connect).catch((error: unknown) => this.#fail(error));
  }

  async #admit(connect: Connect): Promise<void> {
    const { version, clientId, username, password, properties } = connect;
    const host = this.#host;
    const refusal = refusalOf(connect) ?? (host.hasRoom() ? undefined : REASON.busy);
    if (refusal !== undefined) {
      this.#report(refusal === REASON.busy ? "too-many-clients" : "bad-connect");
      return this.#refuse(version, refusal);
    }
    const id = clientId === "" ? host.newClientId() : clientId;
    const address = this.#address;
    const login = {
      clientId: id,
      username,
      password,
      address,
      commonName: commonNameOf(this.#socket),
      port: this.#port,
      willTopic: connect.will?.topic,
    };
    const principal = await principalOf(() => host.authenticate(login));
    if (this.#isClosed) return;
    if (isErrorCode(principal)) {
      host.refused({ code: principal, clientId: id, topic: "", address });
      return this.#refuse(version, REASON.notAuthorized);
    }
    const [sender, tags] = [host.rules.name(principal), host.rules.tagsOf?.(principal)];
    const who = {
      id: tags === undefined ? id : `${id} (${sender} of ${tags.join()})`,
      principal,
      sender,
      address,
      tags,
    };
    this.#who = who;
    const asked = properties?.numbers.get(PROPERTY.sessionExpiry) ?? 0;
    const oldExpiryS = connect.isClean ? 0 : SESSION_EXPIRY_S_MAX;
    const expiryS = version === 5 ? Math.min(asked, SESSION_EXPIRY_S_MAX) : oldExpiryS;
    const rows: PropertyRow[] = [
      [PROPERTY.receiveMaximum, RECEIVE_MAX],
      [PROPERTY.maximumPacketSize, host.limits.packetBytesMax],
      [PROPERTY.topicAliasMaximum, ALIASES_MAX],
    ];
    if (id !== clientId) rows.push([PROPERTY.assignedClientId, id]);
    if (version === 5 && expiryS !== asked) rows.push([PROPERTY.sessionExpiry, expiryS]);
    this.#begin(connect, { who, expiryS, rows });
    this.#heardMs = heartbeatClock(host.clock).monotonicMs();
    this.#framer.resume();
    this.#countHeld();
    this.go();
    if (this.#isReading) this.#socket.resume();
  }

  #begin(
    connect: Connect,
    {
      who,
      expiryS,
      rows,
    }: { readonly who: Identity; readonly expiryS: number; readonly rows: readonly PropertyRow[] },
  ): void {
    const { version, isClean, isBridge, will, properties } = connect;
    const host = this.#host;
    const { router, rules, clock, limits } = host;
    // [MQTT-3.1.4-3]: an older connection of this client ends first.
    host.connected(this);
    router.wills.returned(who.id);
    const { session, isPresent } = router.sessions.open({
      clientId: who.id,
      owner: who.sender,
      isClean,
      expiryS,
    });
    router.sessions.identify(session, who);
    if (isPresent) router.admit(session, who);
    const number = (id: number): number | undefined => properties?.numbers.get(id);
    const client = new Client({
      ...{ version, isBridge, outbox: this.#outbox, session, who, router, rules, clock },
      receiveMax: Math.min(
        number(PROPERTY.receiveMaximum) ?? IN_FLIGHT_MAX,
        limits.inFlightMax ?? IN_FLIGHT_MAX,
      ),
      packetBytesMax: number(PROPERTY.maximumPacketSize) ?? Number.POSITIVE_INFINITY,
      aliasesMax: Math.min(number(PROPERTY.topicAliasMaximum) ?? 0, ALIASES_MAX),
      onFree: () => {
        if (!this.#isClosed) this.go();
      },
      onShed: () => {
        host.meter.count("tardigrade_broker_unserved_total");
        this.close(REASON.busy);
      },
      onRefused: (code, topic, named) =>
        host.refused({ code, clientId: who.id, topic, named, sender: who.sender, address: who.address }),
    });
    this.#client = client;
    // After a restart nobody knows the client's rights any more, so its will is checked now.
    if (will !== undefined && !client.mayLeave(will)) this.#connect = { ...connect, will: undefined };
    else router.wills.connected(who, will);
    this.#framer.packetBytesMax = limits.packetBytesMax;
    // [MQTT-3.2.2-2], [MQTT-3.2.0-1].
    writeConnack(this.#outbox, { version, isPresent, code: 0 }, rows);
    client.begin();
  }

  #refuse(version: Version, reason: number): void {
    const code = version === 5 ? reason : (OLD_CODES[reason] ?? OLD_NOT_AUTHORIZED);
    writeConnack(this.#outbox, { version, isPresent: false, code });
    this.close(reason);
  }

  #leave(bytes: Buffer, at: number, end: number): void {
    const reader = new ByteReader();
    reader.reset(bytes, at, end);
    const { reason, sessionExpiryS } = readDisconnect(reader, this.#connect?.version ?? 4);
    const session = this.#client?.session;
    if (session !== undefined && sessionExpiryS !== undefined) {
      // [MQTT-3.14.2-2].
      if (session.expiryS === 0 && sessionExpiryS > 0)
        throw new ProtocolError(
          REASON.protocolError,
          "DISCONNECT set a session expiry although CONNECT had none",
        );
      session.expiryS = Math.min(sessionExpiryS, SESSION_EXPIRY_S_MAX);
    }
    this.#end(reason === WITH_WILL ? "lost" : "left");
    this.#outbox.flush();
    this.#hangUp();
  }

  #hangUp(): void {
    this.#socket.end();
    // The other side's end is heard by who reads.
    this.#socket.resume();
    this.#socket.setTimeout(LINGER_MS, () => this.#socket.destroy());
  }

  /** `stopped`: the gateway ends, and wills wait for its next start. */
  #end(how: "left" | "lost" | "stopped"): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { router, clock } = this.#host;
    this.#host.held(-this.#heldBytes);
    this.#host.closed(this);
    const { session } = this.#client ?? {};
    if (session === undefined || this.#who === undefined) return;
    const { expiryS } = session;
    router.sessions.leave(session, clock.monotonicMs());
    const will = this.#connect?.will;
    if (will === undefined || how === "stopped") return;
    if (how === "left") router.wills.left(this.#who);
    else router.wills.lost(this.#who, will, Math.min(will.delayS, expiryS) * 1000);
  }
}

function refusalOf({ version, clientId, isClean, properties }: Connect): number | undefined {
  // Extended log-ins (section 4.12): none is known [MQTT-4.12.0-1].
  if (properties?.hasAuthentication === true) return REASON.methodUnknown;
  // [MQTT-3.1.3-8]: without a name there is no session to come back to; MQTT 3.1 wants a name.
  if (clientId === "") return version === 3 || (version === 4 && !isClean) ? REASON.idInvalid : undefined;
  return Buffer.byteLength(clientId) > CLIENT_ID_BYTES_MAX ? REASON.idInvalid : undefined;
}

async function principalOf(authenticate: () => unknown): Promise<unknown> {
  try {
    return await authenticate();
  } catch (error) {
    return isTardigradeError(error) ? error.code : "INTERNAL";
  }
}

function isErrorCode(value: unknown): value is ErrorCode {
  return typeof value === "string" && value in ERRORS;
}
