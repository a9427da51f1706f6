/**
 * Connects a virtual board to a broker, with the MQTT client that real boards run (firmware/mqtt). The client
 * id is the device's id, which is what the broker's access rules go by. The last will says "offline".
 */

import { TardigradeError } from "../../../protocols/error.ts";
import { checkOptions, type Kinds } from "../../../protocols/options.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import type { BoardLink } from "./board.ts";
import { type BrokerAddress, MqttClient } from "./mqtt-client.ts";
import { openSocketStream, type StreamTarget } from "./socket-stream.ts";
import type { BoardClock } from "./wire-clock.ts";

export interface MqttLinkOptions {
  /** The broker, with the scheme `mqtt`, `mqtts`, `ws` or `wss`. */
  readonly url: string;
  /** Brokers to try when that one is gone. The link also learns those of its site by itself. */
  readonly fallbackUrls?: readonly string[];
  /** An empty site means that there is no gateway. */
  readonly site: string;
  readonly device: string;
  readonly username?: string;
  readonly password?: string;
  /** PEM certificates of the authorities to trust, in place of those that Node.js trusts. */
  readonly ca?: string;
  /** The longest silence before a ping: 1 to 3600 seconds, and 30 by default. */
  readonly keepAliveS?: number;
  /**
   * The last will and "online" are retained by default. Some brokers allow no retained message or no will.
   */
  readonly will?: "retained" | "unretained" | "none";
  /** Their topic, in place of `tardi/<site>/<device>/availability`. */
  readonly willTopic?: string;
  /**
   * Returns a random number in [0, 1). It spreads reconnects, so that the boards do not all reconnect at
   * once.
   */
  readonly unit: () => number;
  /** Is called whenever `status` changes. */
  readonly onStatus?: (status: MqttLinkStatus) => void;
  /** Is called for a subscription that the broker refuses, and for a message that is too long. */
  readonly onWarning?: (code: ErrorCode) => void;
}

/** An error code says why the last connection or attempt ended. The link keeps trying. */
export type MqttLinkStatus = "connecting" | "connected" | "closed" | ErrorCode;

export interface LinkedBoard {
  setLink(up: boolean): void;
  receive(bytes: Uint8Array): void;
  /** The link can take messages again. */
  linkReady?(): void;
  setBroker?(up: boolean): void;
  receiveTopic?(topic: Uint8Array, payload: Uint8Array): void;
  linkFailed?(code: ErrorCode): void;
}

interface Broker extends StreamTarget {
  readonly username: string | undefined;
  readonly password: string | undefined;
}

const DEFAULT_PORTS: Readonly<Record<string, number>> = {
  "mqtt:": 1883,
  "tcp:": 1883,
  "mqtt+unix:": 1883,
  "mqtts:": 8883,
  "ssl:": 8883,
  "tls:": 8883,
  "ws:": 80,
  "wss:": 443,
};

/** An alarm lets input go first, so that a pause of this process does not look like a silent broker. */
const REAL_CLOCK: BoardClock = {
  monotonicMs: () => performance.now(),
  alarm: (delayMs, call) => {
    let immediate: NodeJS.Immediate | undefined;
    const timer = setTimeout(() => {
      immediate = setImmediate(call);
    }, delayMs);
    return () => {
      clearTimeout(timer);
      clearImmediate(immediate);
    };
  },
};

const OPTIONS: Kinds<MqttLinkOptions> = {
  url: "string",
  fallbackUrls: "object",
  site: "string",
  device: "string",
  username: "string",
  password: "string",
  ca: "any",
  keepAliveS: "number",
  will: "string",
  willTopic: "string",
  unit: "function",
  onStatus: "function",
  onWarning: "function",
};

export class MqttLink implements BoardLink {
  readonly kind = "message";
  readonly #options: MqttLinkOptions;
  #client: MqttClient | undefined;
  #board: LinkedBoard | undefined;
  #status: MqttLinkStatus = "closed";

  constructor(options: MqttLinkOptions) {
    checkOptions("mqtt-link", options, OPTIONS);
    this.#options = options;
  }

  get status(): MqttLinkStatus {
    return this.#status;
  }

  /**
   * Connects, and keeps reconnecting until it is closed. If the site has several brokers, it fails over to
   * another. Throws MQTT_SETTINGS.
   */
  open(board: LinkedBoard): void {
    const { url, fallbackUrls = [], site, device, username, password, ca, keepAliveS, unit } = this.#options;
    const first = brokerOf(url);
    const brokers = [first, ...fallbackUrls.map(brokerOf)];
    this.#board = board;
    this.#client = new MqttClient({
      brokers: brokers.map(plainUrl).join(),
      site,
      device,
      username: first.username ?? username,
      password: first.password ?? password,
      keepAliveS,
      will: this.#options.will,
      willTopic: this.#options.willTopic,
      clock: REAL_CLOCK,
      random: () => Math.floor(unit() * 2 ** 32),
      openStream: (address, wake) => {
        const configured = brokers.find((broker) => plainUrl(broker) === plainUrl(address));
        return openSocketStream({ ...(configured ?? address), ca }, wake);
      },
      onStatus: (cause) => this.#setStatus(cause ?? "connected"),
      onWarning: (code) => {
        board.linkFailed?.(code);
        this.#options.onWarning?.(code);
      },
      onMessage: (bytes) => board.receive(bytes),
      onTopic: (topic, payload) => board.receiveTopic?.(topic, payload),
      onRoom: () => board.linkReady?.(),
    });
    this.#setStatus("connecting");
  }

  send(bytes: Uint8Array): boolean {
    return this.#client?.send(bytes) === 0;
  }

  sendTopic(action: number, topic: Uint8Array, payload: Uint8Array): number {
    return this.#client?.sendTopic(action, topic, payload) ?? -ERRORS.LINK_DOWN.number;
  }

  /** Publishes "offline" and disconnects. */
  async close(): Promise<void> {
    const client = this.#client;
    this.#client = undefined;
    if (client === undefined) return;
    await client.close();
    this.#setStatus("closed");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #setStatus(status: MqttLinkStatus): void {
    if (status === this.#status) return;
    this.#status = status;
    if (status !== "connecting") {
      if (this.#options.site !== "") this.#board?.setLink(status === "connected");
      this.#board?.setBroker?.(status === "connected");
    }
    this.#options.onStatus?.(status);
  }
}

function brokerOf(text: string): Broker {
  const url = URL.parse(text);
  const defaultPort = DEFAULT_PORTS[url?.protocol ?? ""];
  // The message leaves the URL out, because it may hold a password.
  if (url === null || defaultPort === undefined)
    throw new TardigradeError(
      "MQTT_SETTINGS",
      "A broker's URL must look like mqtt://host:1883, with the scheme mqtt, mqtts, ws or wss.",
    );
  return {
    host: url.hostname.replace(/^\[(.*)\]$/, "$1") || "localhost",
    port: Number(url.port || defaultPort),
    isTls: defaultPort === 8883 || url.protocol === "wss:",
    username: decodeURIComponent(url.username) || undefined,
    password: decodeURIComponent(url.password) || undefined,
    ...(url.protocol === "mqtt+unix:" && { unixPath: url.pathname }),
    ...(url.protocol.startsWith("ws") && { webSocketUrl: `${url.origin}${url.pathname}${url.search}` }),
  };
}

/** Returns the URL in the form that the firmware reads. */
function plainUrl({ host, port, isTls }: BrokerAddress): string {
  return `${isTls ? "mqtts" : "mqtt"}://${host.includes(":") ? `[${host}]` : host}:${port}`;
}
