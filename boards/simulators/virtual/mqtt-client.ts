/**
 * Runs the firmware's MQTT client (firmware/mqtt) in Node.js. The clock, the random numbers and the byte
 * stream come from outside, as they come from the port on a real board.
 */
import { readFileSync } from "node:fs";
import { TardigradeError } from "../../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { prebuiltPath } from "../../package-files.ts";
import type { BoardClock } from "./wire-clock.ts";

/** A connection that never blocks. firmware/mqtt/hal.ts describes the same for a port. */
export interface ByteStream {
  /** Fills the start of `into`. Returns the count of bytes, or why the connection has ended. */
  read(into: Uint8Array): number | ErrorCode;
  /** Copies as many bytes as it takes now. Returns their count, or why the connection has ended. */
  write(bytes: Uint8Array): number | ErrorCode;
  close(): void;
}

export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
  readonly isTls: boolean;
}

/** The kinds of last will, in the order of their numbers in firmware/mqtt/packets.ts. */
export const WILLS = ["retained", "unretained", "none"] as const;
export type Will = (typeof WILLS)[number];

export interface MqttClientOptions {
  /** URLs with the scheme `mqtt` or `mqtts`, separated by commas. */
  readonly brokers: string;
  readonly site: string;
  readonly device: string;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly keepAliveS?: number | undefined;
  readonly will?: Will | undefined;
  readonly willTopic?: string | undefined;
  readonly clock: BoardClock;
  /** Uniform in [0, 2^32). */
  readonly random: () => number;
  /** Starts to connect. The stream calls `wake` when it has bytes, has room again, or has ended. */
  readonly openStream: (address: BrokerAddress, wake: () => void) => ByteStream;
  /** Is called without a cause when the client is connected. */
  readonly onStatus: (cause: ErrorCode | undefined) => void;
  readonly onWarning: (code: ErrorCode) => void;
  readonly onMessage: (bytes: Uint8Array) => void;
  readonly onTopic: (topic: Uint8Array, payload: Uint8Array) => void;
  /** Is called when something that the client refused with QUEUE_FULL may fit. */
  readonly onRoom: () => void;
}

interface ClientExports {
  readonly memory: WebAssembly.Memory;
  start(): void;
  connect(keepAliveS: number, will: number): number;
  disconnect(): void;
  poll(): bigint;
  begin_message(length: number): number;
  begin_topic(action: number, topicLength: number, payloadLength: number): number;
  commit(): void;
}

/** The greatest u64 comes out of WebAssembly as -1. */
const NEVER = -1n;
const CODES = new Map(Object.entries(ERRORS).map(([code, { number }]) => [number, code as ErrorCode]));

let compiled: WebAssembly.Module | undefined;

export class MqttClient {
  readonly #options: MqttClientOptions;
  readonly #exports: ClientExports;
  readonly #memory: Buffer;
  readonly #originMs: number;
  readonly #finished = Promise.withResolvers<void>();
  #stream: ByteStream | undefined;
  #cancel = (): void => {};
  #alarmUs = NEVER;
  #isPolling = false;
  #isWoken = false;
  #isWaitingForRoom = false;

  /** Starts to connect. Throws MQTT_SETTINGS. */
  constructor(options: MqttClientOptions) {
    this.#options = options;
    this.#originMs = options.clock.monotonicMs();
    compiled ??= new WebAssembly.Module(readFileSync(prebuiltPath("mqtt.wasm")));
    const exports: unknown = new WebAssembly.Instance(compiled, { hal: this.#hal() }).exports;
    this.#exports = exports as ClientExports;
    this.#memory = Buffer.from(this.#exports.memory.buffer);
    this.#exports.start();
    const { keepAliveS = 0, will = "retained", willTopic = "" } = options;
    if (/[+#]/.test(willTopic) || this.#exports.connect(keepAliveS, WILLS.indexOf(will)) < 0)
      throw new TardigradeError("MQTT_SETTINGS", `${options.device}: ${ERRORS.MQTT_SETTINGS.help}`);
    this.#wakeAt(0n);
  }

  /** Sends a message to the gateway. Returns 0, or the negative of an error number. */
  send(bytes: Uint8Array): number {
    return this.#commit(this.#exports.begin_message(bytes.length), bytes);
  }

  /** Publishes or subscribes, with an index into TOPIC_ACTIONS. Returns the same as `send`. */
  sendTopic(action: number, topic: Uint8Array, payload: Uint8Array): number {
    const at = this.#exports.begin_topic(action, topic.length, payload.length);
    return this.#commit(at, Buffer.concat([topic, payload]));
  }

  /** Publishes "offline" and disconnects. It waits at most five seconds for the broker. */
  close(): Promise<void> {
    this.#exports.disconnect();
    this.#poll();
    return this.#finished.promise;
  }

  #commit(at: number, bytes: Uint8Array): number {
    this.#isWaitingForRoom ||= at === -ERRORS.QUEUE_FULL.number;
    if (at < 0) return at;
    this.#memory.set(bytes, at);
    this.#exports.commit();
    return 0;
  }

  /** A call from inside a poll makes that poll go round again. */
  #poll(): void {
    this.#isWoken = true;
    if (this.#isPolling) return;
    this.#isPolling = true;
    let deadlineUs = 0n;
    try {
      while (this.#isWoken || deadlineUs === 0n) {
        this.#isWoken = false;
        deadlineUs = this.#exports.poll();
      }
    } finally {
      this.#isPolling = false;
      this.#wakeAt(deadlineUs);
    }
    if (!this.#isWaitingForRoom) return;
    this.#isWaitingForRoom = false;
    this.#options.onRoom();
  }

  /** Each packet moves the next ping. An alarm that is too early costs less than setting a new one. */
  #wakeAt(deadlineUs: bigint): void {
    if (deadlineUs !== NEVER && this.#alarmUs !== NEVER && this.#alarmUs <= deadlineUs) return;
    this.#cancel();
    this.#alarmUs = deadlineUs;
    if (deadlineUs === NEVER) return this.#finished.resolve();
    const delayMs = Math.max(0, Math.ceil((Number(deadlineUs) - this.#nowUs()) / 1000));
    this.#cancel = this.#options.clock.alarm(delayMs, () => {
      this.#alarmUs = NEVER;
      this.#poll();
    });
  }

  #nowUs(): number {
    return Math.round((this.#options.clock.monotonicMs() - this.#originMs) * 1000);
  }

  #hal(): WebAssembly.ModuleImports {
    const options = this.#options;
    const { brokers, site, device, username, password, willTopic } = options;
    const settings = [brokers, site, device, username, password, willTopic];
    const view = (at: number, length: number): Buffer => this.#memory.subarray(at, at + length);
    const copy = (at: number, length: number): Buffer => Buffer.from(view(at, length));
    const statusOf = (result: number | ErrorCode = "MQTT_CLOSED"): number =>
      typeof result === "number" ? result : -ERRORS[result].number;
    return {
      hal_now_us: () => BigInt(this.#nowUs()),
      hal_random: () => options.random(),
      hal_mqtt_setting: (which: number, at: number, capacity: number) => {
        const setting = settings[which];
        if (setting === undefined) return -1;
        const bytes = Buffer.from(setting);
        if (bytes.length <= capacity) this.#memory.set(bytes, at);
        return bytes.length;
      },
      hal_stream_open: (at: number, port: number, isTls: number) => {
        const host = this.#memory.toString("latin1", at, this.#memory.indexOf(0, at));
        this.#stream = options.openStream({ host, port, isTls: isTls !== 0 }, () => this.#poll());
        return 0;
      },
      hal_stream_read: (at: number, capacity: number) => statusOf(this.#stream?.read(view(at, capacity))),
      hal_stream_write: (at: number, length: number) => statusOf(this.#stream?.write(view(at, length))),
      hal_stream_close: () => this.#stream?.close(),
      hal_mqtt_status: (code: number) => options.onStatus(CODES.get(code)),
      hal_mqtt_warning: (code: number) => options.onWarning(CODES.get(code) as ErrorCode),
      hal_mqtt_message: (at: number, length: number) => options.onMessage(copy(at, length)),
      hal_mqtt_topic: (at: number, topicLength: number, payloadLength: number) =>
        options.onTopic(copy(at, topicLength), copy(at + topicLength, payloadLength)),
    };
  }
}
