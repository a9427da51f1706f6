/** Remembers and logs which clients the embedded broker turned away, why, and what to do about it. */

import type { LoginRefusal } from "../../access/broker-login.ts";
import type { RefusedClient } from "../../api/admin/schemas.ts";
import type { FailedConnection } from "../../broker/listener.ts";
import type { Clock, Logger } from "../../io/seams.ts";

/** Beyond this number, the client that has been silent for longest is forgotten. */
export const REFUSED_CLIENTS_MAX = 50;
/** In each period, a client is logged once for each reason, and only this many lines are written. */
export const LINES_MAX = 20;
export const LOG_PERIOD_MS = 600_000;
const TEXT_CHARS_MAX = 64;

type Reason = FailedConnection["reason"] | LoginRefusal;

export interface RefusedAttempt extends Omit<FailedConnection, "reason"> {
  readonly reason: Reason;
  /** Give only a name that somebody has. Any other may be a password in the wrong field. */
  readonly name?: string | undefined;
}

const OTHER_PORT = "Use a port that allows this log-in. If it was sent without TLS, replace its password.";

const EXPLANATIONS: Readonly<Record<Reason, readonly [cause: string, advice: string]>> = {
  "tls-expected": [
    "The client does not use TLS, but this port requires it.",
    "Turn TLS on in the client. For a device that has no TLS, add a port to mqtt.listeners.",
  ],
  "tls-unexpected": ["The client uses TLS, but this port has none.", "Use a port with TLS."],
  "tls-version": [
    "The client offers only versions before TLS 1.2.",
    "Update its firmware, or add a port without TLS to mqtt.listeners.",
  ],
  "tls-cipher": [
    "The client offers no cipher that fits the gateway's certificate.",
    "Enable ECDHE with AES-GCM in the client. Tasmota needs an RSA certificate, which `cert: auto` includes.",
  ],
  "tls-untrusted": [
    "The client ended the TLS handshake, probably because it does not trust the certificate.",
    "Give it the authority's certificate, check its clock, and use a host name that the certificate lists.",
  ],
  "tls-client-certificate": [
    "The client has no valid certificate, but this port requires one.",
    "Give it a certificate from the authority in mqtt.tls.ca.",
  ],
  "tls-failed": ["The TLS handshake failed or took too long.", "Look for the cause in the client's log."],
  "bad-connect": [
    "The client sent no CONNECT packet that the broker accepts.",
    "Use MQTT 3.1.1 or 5 without WebSocket or extended authentication, and a client id of 1 to 256 bytes.",
  ],
  "http-expected": [
    "The client sent something other than HTTP.",
    "Check its protocol, and its setting for TLS.",
  ],
  "http-path": [
    "This port has no such path or method.",
    "Send a POST to /publish/TOPIC, /write or /api/v2/write.",
  ],
  "http-malformed": ["The request is malformed.", "Send the same request with curl, which shows the cause."],
  "http-forbidden": [
    "This log-in may not use the topic, or the device that the payload names.",
    "Grant it the topic with `tardi device add --topic`.",
  ],
  "http-oversize": ["The request is too large.", "Send less at once, or raise limits.mqttPacketBytes."],
  "http-unread": ["Some or all values of a request were not stored.", "`tardi device inspect` shows why."],
  "too-many-clients": ["The broker has reached its limit of clients.", "Raise limits.mqttClients."],
  "no-login": [
    "The client sent no user name.",
    "Create a password with `tardi device add`, and enter the id and the password in the device.",
  ],
  "unknown-name": [
    "No user or device has the name that the client sent.",
    "Enter the device's id as its user name, or create it with `tardi device add`.",
  ],
  "wrong-password": [
    "The password or token is wrong or has expired.",
    "Enter it again, or create a new one.",
  ],
  "too-many-failures": [
    "There were too many attempts to log in.",
    "Correct the password, and wait a few minutes.",
  ],
  "foreign-client-id": [
    "This log-in may not use that client id.",
    "A board must use its own id. Give a third-party device its topics with `tardi device add --topic`.",
  ],
  "users-not-allowed": ["This port does not allow users and tokens.", OTHER_PORT],
  "shared-not-allowed": ["This port does not allow the shared log-in.", OTHER_PORT],
  "devices-not-allowed": ["This port does not allow third-party devices.", OTHER_PORT],
  "boards-not-allowed": [
    "This port does not allow boards, and a device without topics counts as a board.",
    "Connect a board to mqtt.port. Give a third-party device its topics with `tardi device add --topic`.",
  ],
};

export class RefusedClients {
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly #logger: Pick<Logger, "warn">;
  readonly #clients = new Map<string, RefusedClient>();
  readonly #logged = new Set<string>();
  #periodEndMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "wallMs" | "monotonicMs">, logger: Pick<Logger, "warn">) {
    this.#clock = clock;
    this.#logger = logger;
  }

  add({ reason, address, port = 0, name = "", clientId = "" }: RefusedAttempt): void {
    const who = { address, port, name: printable(name), clientId: printable(clientId), reason };
    // Many clients choose a new client id for each attempt.
    const key = `${address} ${port} ${reason} ${who.name}`;
    const [cause, advice] = EXPLANATIONS[reason];
    const count = (this.#clients.get(key)?.count ?? 0) + 1;
    this.#clients.delete(key);
    this.#clients.set(key, { ...who, cause, advice, count, lastMs: Math.round(this.#clock.wallMs()) });
    const [oldest = ""] = this.#clients.keys();
    if (this.#clients.size > REFUSED_CLIENTS_MAX) this.#clients.delete(oldest);
    if (this.#takeLine(key))
      this.#logger.warn(`a client was turned away. ${cause} ${advice}`, { ...who, count });
  }

  /** Lists the most recent first. */
  list(): RefusedClient[] {
    return [...this.#clients.values()].reverse();
  }

  #takeLine(key: string): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + LOG_PERIOD_MS;
      this.#logged.clear();
    }
    if (this.#logged.has(key) || this.#logged.size >= LINES_MAX) return false;
    this.#logged.add(key);
    return true;
  }
}

/** Replaces the characters that could steer a terminal, break a line or reverse the text. */
function printable(text: string): string {
  return text.slice(0, TEXT_CHARS_MAX).replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "?");
}
