/**
 * What tests of the forwarder need: a log to forward, a forwarder with its real link, and who counts at the
 * other broker.
 */

import { connect, type MqttClient } from "mqtt";
import { ErrorMonitor } from "../../../host/gateway/data/errors/error-monitor.ts";
import { encodeRecord } from "../../../host/gateway/data/ingest/record.ts";
import { applyHelloRecord, type DeviceRow, newRow } from "../../../host/gateway/data/state/device-row.ts";
import { Interpreter } from "../../../host/gateway/data/state/interpreter.ts";
import { type Forwarder, openForwarder } from "../../../host/gateway/services/forwarding/forwarder.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { type ForwardLinkOptions, forwardLink } from "../../../host/io/mqtt/forward-connection.ts";
import { SimulatedDisk } from "../../../host/simulation/machine/disk.ts";
import { type SeededRandom, seededRandom } from "../../../host/simulation/machine/random.ts";
import { memoryState } from "../../../host/store/memory-state.ts";
import { openSegmentLog, type SegmentLog } from "../../../host/store/segment-log.ts";
import { quietLogger, RecordingMeter } from "../quiet.ts";

const clock = systemClock();
/** A simulated disk takes its time to fill one with zeros. */
const SEGMENT_BYTES = 1024 * 1024;

function rowOf(device: string): DeviceRow {
  const row = newRow(device);
  const hello = {
    kind: "hello" as const,
    major: 1,
    minor: 0,
    boot: 1,
    session: 1,
    uptimeUs: 0,
    oldestBoot: 1,
    oldestSeq: 1,
    board: "model",
    app: "test",
    version: "1",
    reason: 0,
    capabilities: 1,
    metrics: [{ name: "temperature", unit: "Cel" }],
    commands: [],
  };
  applyHelloRecord(
    row,
    { type: "hello", hello, boot: 1, seq: 0, replaced: false, gaps: [] },
    { wallMs: 1_000_000 },
  );
  return row;
}

/** A log of telemetry: for each message its device and how many readings it has. */
export class FilledLog {
  readonly log: SegmentLog;
  #seq = 0;

  private constructor(log: SegmentLog) {
    this.log = log;
  }

  static async open(random: SeededRandom = seededRandom(1)): Promise<FilledLog> {
    const disk = new SimulatedDisk({ random });
    return new FilledLog(await openSegmentLog({ disk, folder: "log", clock, segmentBytes: SEGMENT_BYTES }));
  }

  /** Numbered from 1 over all devices. */
  async add(
    messages: number,
    { device = "pot", readings = 1 }: { readonly device?: string; readonly readings?: number } = {},
  ): Promise<void> {
    let offset = 0;
    for (let at = 0; at < messages; at += 1) {
      this.#seq += 1;
      const seq = this.#seq;
      const list = Array.from({ length: readings }, (_, index) => ({
        metric: 0,
        offsetUs: index,
        value: seq,
      }));
      const message = { kind: "telemetry" as const, boot: 1, seq, uptimeUs: seq * 1000, readings: list };
      const body = { type: "message" as const, message };
      offset = this.log.append(encodeRecord({ device, stamp: BigInt(seq), wallMs: 1_000_000 + seq, body }));
    }
    await this.log.durable(offset);
  }
}

export interface Forwarding {
  readonly forwarder: Forwarder;
  readonly monitor: ErrorMonitor;
  readonly meter: RecordingMeter;
}

/** Reconnects within 5 ms unless told otherwise. */
export async function startForwarding(
  port: number,
  { log }: FilledLog,
  options: Partial<ForwardLinkOptions> & {
    readonly disk?: SimulatedDisk;
    readonly random?: SeededRandom;
  } = {},
): Promise<Forwarding> {
  const { disk, random = seededRandom(2), ...link } = options;
  const meter = new RecordingMeter();
  const monitor = new ErrorMonitor({ clock, meter, logger: quietLogger });
  const rows = new Map<string, DeviceRow>();
  const forwarder = await openForwarder({
    link: forwardLink({
      ...{
        url: `mqtt://127.0.0.1:${port}`,
        backoff: () => 5,
        unit: () => random.unit(),
        logger: quietLogger,
      },
      ...link,
    }),
    target: "test",
    site: "lab",
    disk: (disk ?? new SimulatedDisk({ random })).mount(),
    clock,
    random,
    log,
    applied: () => log.syncedEnd - 1,
    interpreter: new Interpreter(memoryState()),
    row: (device) => {
      const row = rows.get(device) ?? rowOf(device);
      rows.set(device, row);
      return row;
    },
    monitor,
    meter,
    logger: quietLogger,
  });
  return { forwarder, monitor, meter };
}

/**
 * Counts every (device, boot, seq, index) at the other broker, to which it stays connected. Its session is a
 * clean one, because aedes 2.0.0-beta.1 loses a few QoS 2 messages in a thousand to a subscriber with a
 * persistent session, whoever sends them.
 */
export class Subscriber {
  readonly counts = new Map<string, number>();
  /** By message: the sizes of its pieces. */
  readonly pieces = new Map<number, number[]>();
  readonly client: MqttClient;
  #isSubscribed = false;

  private constructor(port: number, clean: boolean) {
    this.client = connect(`mqtt://127.0.0.1:${port}`, { clientId: "counter", clean, reconnectPeriod: 5 });
    this.client.on("close", () => {
      this.#isSubscribed = false;
    });
    this.client.on("packetreceive", ({ cmd, ...packet }) => {
      const hasSession =
        cmd === "connack" && (packet as { sessionPresent?: boolean }).sessionPresent === true;
      if (cmd === "suback" || hasSession) this.#isSubscribed = true;
    });
    this.client.on("message", (_topic, payload) => {
      const { device, boot, seq, readings, part } = JSON.parse(payload.toString());
      this.pieces.set(seq, [...(this.pieces.get(seq) ?? []), payload.length]);
      readings.forEach((_: unknown, index: number) => {
        const key = `${device} ${boot} ${seq} ${(part?.first ?? 0) + index}`;
        this.counts.set(key, (this.counts.get(key) ?? 0) + 1);
      });
    });
  }

  static async open(
    port: number,
    { clean = true, qos = 2 }: { readonly clean?: boolean; readonly qos?: 0 | 2 } = {},
  ): Promise<Subscriber> {
    const subscriber = new Subscriber(port, clean);
    await subscriber.client.subscribeAsync(["tardi/+/+/telemetry", "+/tardi/+/+/telemetry"], { qos });
    return subscriber;
  }

  /** Connected, and subscribed again where the broker forgot it. */
  get isReady(): boolean {
    return this.client.connected && this.#isSubscribed;
  }

  /** Readings that came more than once. */
  get repeated(): string[] {
    return [...this.counts].filter(([, count]) => count > 1).map(([key]) => key);
  }

  async close(): Promise<void> {
    await this.client.endAsync(true);
  }
}
