/**
 * Speaks the device protocol for a third-party device (see proxy-port.ts). Like firmware, it sends a hello,
 * numbers its messages, keeps each until it is acknowledged, and answers shadows and commands.
 *
 *   reading() --> batch --> outbox --> ingest --> log --> durableAck
 *
 * Nothing here outlives the gateway's process, so each start is a new boot. While the log takes nothing the
 * queue fills. A sender that waits for its acknowledgement is then refused (reserve()). Other senders'
 * readings are dropped beyond QUEUE_MAX; an alert reports that, and a drop record states how many when there
 * is room.
 */

import { TardigradeError } from "../../../../protocols/error.ts";
import { encodeMessage } from "../../../../protocols/message.ts";
import type { Hello, Message, Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import { NamedAlarms } from "../../../io/named-alarms.ts";
import type { Clock, Meter, Random } from "../../../io/seams.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import { passedMs } from "../../../model/wall-clock.ts";
import type { AdapterTime } from "../../data/ingest/adapter-notes.ts";
import type { Numbered } from "../../data/ingest/session.ts";
import { interned } from "../../data/interned.ts";
import type { DeviceLink } from "./device-links.ts";
import { ProxyBatch } from "./proxy-batch.ts";
import { ProxyCommands } from "./proxy-commands.ts";
import { checkedDescription, helloOf, modelIn, placesOf } from "./proxy-description.ts";
import { type OutboxTarget, ProxyOutbox } from "./proxy-outbox.ts";
import {
  BACKFILL_DAYS,
  type MessageOutline,
  type Observation,
  type ProxyDescription,
  type ProxyHandlers,
  type ProxyPort,
  type Write,
  type WriteOutcome,
} from "./proxy-port.ts";

/** Messages without a durable acknowledgement, of one device. */
export const QUEUE_MAX = 256;
/** The same where senders wait for their acknowledgements. The broker stops reading long before that. */
const AWAITED_MAX = 20_000;
/** Readings gather for so long, so that payloads in quick succession share a record. */
export const BATCH_MS = 50;
/** What the log has not taken is sent again after this long without progress. A sync is delayed for less. */
export const RESEND_MS = 1500;
const SET_MS = 5000;
/** A boot begins this long before its adapter, so that older readings have a time within it. */
const REACH_MS = BACKFILL_DAYS * 86_400_000;

export interface ProxyDeviceOptions extends OutboxTarget {
  readonly device: string;
  readonly handlers: ProxyHandlers;
  /** No other adapter of the device has had this one (ingest/adapter-boots.ts). */
  readonly boot: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly meter: Meter;
  /** Into ingest. */
  readonly receive: (payload: Uint8Array) => void;
  readonly greet: (hello: Hello, model: DeviceModel) => void;
  readonly measured?: (metric: string, value: number, timeMs: number) => void;
  readonly heardWhole?: () => void;
  readonly observed: (observation: Observation) => void;
  readonly heard: () => void;
  /** The gateway knows the device, but cannot store its hello. */
  readonly isKnownUnwelcomed?: () => boolean;
  readonly offline: () => void;
  readonly bridged?: (isUp: boolean) => void;
  readonly isGone?: () => boolean;
  readonly hasLastWill: () => void;
  /** Returns the stored version of the report, unless this node owns the device. */
  readonly ownersVersion: () => number | undefined;
  /** A reading was dropped because the queue is full. */
  readonly onDropped: () => void;
}

/** The payload whose values are being recorded. */
interface OpenMessage extends Omit<MessageOutline, "readings"> {
  readonly time: AdapterTime;
  readonly hasRoom: boolean;
  /** The outbox's messages after this number are its parts. */
  readonly afterSeq: number;
  hasValues: boolean;
  hasReport: boolean;
}

export class ProxyDevice implements DeviceLink, ProxyPort {
  readonly device: string;
  readOnly: readonly string[] = [];
  readonly #options: ProxyDeviceOptions;
  readonly #boot: number;
  readonly #startMs: number;
  #description: ProxyDescription | undefined;
  /** The place of each metric in the description. */
  #places: ReadonlyMap<string, number> | undefined;
  readonly #lastReadings: number[] = [];
  /** Welcome came for the newest hello. */
  #welcomed = false;
  /** Before it was welcome. */
  #wasHeard = false;
  #session = 0;
  readonly #outbox: ProxyOutbox;
  #message: OpenMessage | undefined;
  /** It is true from reserve() to stored(). */
  #isAwaited = false;
  #isPatient = true;
  #waitedMs = 0;
  #trace: { readonly traceparent: string } | undefined;
  /** The gateway has no room for another device. */
  #isRefused = false;
  #batch: ProxyBatch | undefined;
  #dropped = 0;
  /** Readings that nobody knows the time of, since the last event that told of them. */
  #late = 0;
  #isLate = false;
  #reportedVersion = 0;
  #reportedSession: number | undefined;
  #isReportOld = false;
  #reported: Readonly<Record<string, Value>> | undefined;
  readonly #commands: ProxyCommands;
  readonly #alarms: NamedAlarms;
  #closed = false;

  constructor(options: ProxyDeviceOptions) {
    this.#options = options;
    this.device = options.device;
    this.#alarms = new NamedAlarms(options.clock);
    this.#boot = options.boot;
    this.#outbox = new ProxyOutbox(options);
    this.#commands = new ProxyCommands({
      boot: options.boot,
      handlers: options.handlers,
      uptimeUs: () => this.#uptimeUs(),
      answer: (message) => this.#receive(message),
    });
    this.#startMs = passedMs(options.clock) - REACH_MS;
  }

  /** Its messages never go over the broker. */
  get isUp(): boolean {
    return !this.#closed;
  }

  open(): void {}

  failureOf(commandId: number): string | undefined {
    return this.#commands.failureOf(commandId);
  }

  close(): void {
    this.#closed = true;
    this.#alarms.close();
    this.refuseWaiting(new TardigradeError("LINK_DOWN", "The gateway is shutting down."));
  }

  /** Senders that wait get no acknowledgement. What they sent may still be stored. */
  refuseWaiting(error: TardigradeError): void {
    this.#outbox.refuseWaiting(error);
  }

  reserve(): void {
    if (this.#outbox.length >= AWAITED_MAX)
      throw new TardigradeError(
        "QUEUE_FULL",
        `Too many messages from ${this.device} are waiting to be written to disk.`,
      );
    this.#isAwaited = true;
  }

  setPatient(isPatient: boolean, waitedMs = 0): void {
    this.#waitedMs = waitedMs;
    this.#isPatient = isPatient;
  }

  setTrace(traceparent: string | undefined): void {
    if (traceparent === this.#trace?.traceparent) return;
    this.#flushBatch();
    this.#trace = traceparent === undefined ? undefined : { traceparent };
  }

  setLate(isLate: boolean): void {
    if (isLate === this.#isLate) return;
    this.#flushBatch();
    this.#isLate = isLate;
  }

  describe(description: ProxyDescription): void {
    const before = this.#description;
    // Numbers of metrics stay: a message in the log names one by its place.
    const all = [...(before?.metrics ?? []), ...description.metrics];
    const metrics = interned([...new Map(all.map((metric) => [metric.name, metric])).values()]);
    const next = checkedDescription({ ...description, metrics }, this.device);
    if (before !== undefined && JSON.stringify(before) === JSON.stringify(next)) return;
    this.#flushBatch();
    this.#description = next;
    this.#places = placesOf(metrics);
    this.#hello();
  }

  cameLate(count: number): void {
    this.#late += count;
    this.#alarms.once("late", BATCH_MS, () => this.flush());
  }

  message({ readings, timeMs, isDeviceTime = false }: MessageOutline, record: () => void): void {
    const own = this.#timeAt(timeMs, isDeviceTime);
    const time = (this.#makeRoom(own, readings) === 0 && this.#batch) || own;
    const afterSeq = this.#outbox.seq;
    const hasRoom = !this.#isFull;
    const message = { timeMs, isDeviceTime, time, afterSeq, hasRoom, hasValues: false, hasReport: false };
    this.#message = message;
    try {
      record();
      if (message.hasReport) this.#sendReported(message.hasValues ? time : undefined);
      // Once a part has left the batch, the rest must not wait for further payloads.
      else if (this.#outbox.seq > afterSeq) this.#flushBatch();
    } finally {
      this.#message = undefined;
    }
    if (this.#outbox.seq > afterSeq || message.hasReport) this.#pump();
    this.#options.heardWhole?.();
  }

  reading(
    metric: string,
    value: number,
    timeMs?: number,
    isDeviceTime = false,
    isLive = timeMs === undefined,
  ): void {
    const index = this.#places?.get(metric) ?? -1;
    if (index < 0 || !Number.isFinite(value)) {
      this.#options.meter.count("tardigrade_proxy_readings_refused_total");
      return;
    }
    this.#lastReadings[index] = value;
    if (isLive) this.measured(metric, value, timeMs);
    this.#record(index, value, timeMs, isDeviceTime);
  }

  failed(metric: string, timeMs?: number, isDeviceTime = false): void {
    const index = this.#places?.get(metric);
    if (index !== undefined) this.#record(index, Number.NaN, timeMs, isDeviceTime);
  }

  #record(index: number, value: number, timeMs: number | undefined, isDeviceTime: boolean): void {
    if (!this.#admit()) return;
    if (timeMs === undefined && this.#batch === undefined) this.heard();
    const time = this.#timeAt(timeMs, isDeviceTime);
    const offsetUs = this.#makeRoom(time, 1);
    this.#batch ??= new ProxyBatch(time);
    this.#batch.readings.push({ metric: index, offsetUs, value });
    if (this.#batch.isFull) this.#flushBatch();
    else if (!this.#isAwaited) this.#alarms.once("batch", BATCH_MS, () => this.#flushBatch());
  }

  lastReading(metric: string): number | undefined {
    return this.#lastReadings[this.#places?.get(metric) ?? -1];
  }

  measured(metric: string, value: number, timeMs = this.#options.clock.wallMs()): void {
    if (Number.isFinite(value) || Number.isNaN(value)) this.#options.measured?.(metric, value, timeMs);
  }

  /** Sends the open batch unless so many readings of that time fit into it. Returns their offset. */
  #makeRoom(time: AdapterTime, count: number): number {
    const offsetUs = this.#batch === undefined ? 0 : this.#batch.offsetOf(time, count);
    if (offsetUs === undefined) this.#flushBatch();
    return offsetUs ?? 0;
  }

  event(name: string, value: Value | undefined, timeMs?: number, isDeviceTime = false): void {
    if (!this.#admit()) return;
    this.#flushBatch();
    const { uptimeUs, statedMs } = this.#timeAt(timeMs, isDeviceTime);
    const head = { boot: this.#boot, seq: this.#outbox.seq + 1, uptimeUs, ...this.#trace };
    const what = { name, severity: 0, ...(value !== undefined && { value }) };
    this.#enqueue({ kind: "event", ...head, ...what }, statedMs);
    this.#pump();
  }

  pastState(state: string, stateValue: Value, timeMs: number): boolean {
    const bytesOf = (text: Value): number => new TextEncoder().encode(String(text)).length;
    if (bytesOf(state) > LIMITS.NAME_BYTES_MAX || bytesOf(stateValue) > LIMITS.TEXT_VALUE_BYTES_MAX)
      return false;
    if (!this.#admit()) return true;
    this.#flushBatch();
    const head = {
      boot: this.#boot,
      seq: this.#outbox.seq + 1,
      uptimeUs: this.#timeAt(timeMs, true).uptimeUs,
    };
    this.#enqueue({ kind: "telemetry", ...head, readings: [], state, stateValue }, timeMs);
    this.#pump();
    return true;
  }

  get #isFull(): boolean {
    return this.#outbox.length >= QUEUE_MAX && !this.#isAwaited;
  }

  /** Returns whether there is room for a reading or an event. Otherwise it counts as dropped. */
  #admit(): boolean {
    if (this.#message?.hasRoom) this.#message.hasValues = true;
    if (this.#message?.hasRoom ?? !this.#isFull) return true;
    this.#dropped += 1;
    this.#options.onDropped();
    this.#options.meter.count("tardigrade_proxy_readings_dropped_total");
    return false;
  }

  #timeAt(timeMs: number | undefined, isDeviceTime: boolean): AdapterTime {
    const message = this.#message;
    if (message && message.timeMs === timeMs && message.isDeviceTime === isDeviceTime) return message.time;
    const agoMs = timeMs === undefined ? 0 : Math.max(0, this.#options.clock.wallMs() - timeMs);
    const uptimeUs = Math.max(0, this.#uptimeUs() - Math.round(agoMs * 1000));
    return { uptimeUs, statedMs: isDeviceTime ? timeMs : undefined };
  }

  stored(): Promise<void> {
    this.#flushBatch();
    this.#isAwaited = false;
    return this.#outbox.stored();
  }

  whenLogged(call: () => void): void {
    if (this.#isRefused) return call();
    this.#flushBatch();
    this.#outbox.follow(call);
    this.#pump();
  }

  /** Counts the readings and events that the end of this process would lose. */
  get unstoredCount(): number {
    return this.#outbox.unawaitedCount + this.#dropped + (this.#batch?.readings.length ?? 0);
  }

  /** Something that it said is not on the disk. */
  get isBehind(): boolean {
    return (
      !this.#isRefused && (this.#outbox.length > 0 || this.#outbox.hasFollowers || this.#batch !== undefined)
    );
  }

  /** Sends what waits for more of its kind. */
  flush(): void {
    this.#flushBatch();
    if (this.#closed || this.#late === 0) return;
    const head = { boot: this.#boot, seq: this.#outbox.seq + 1, uptimeUs: this.#uptimeUs() };
    this.#enqueue({ kind: "event", ...head, name: "came-late", severity: 0, value: this.#late });
    this.#late = 0;
    this.#pump();
  }

  report(entries: Readonly<Record<string, Value>>, readOnly: readonly string[] = [], isOld = false): void {
    if (this.#options.handlers.onWrite === undefined && !isOld)
      this.observed({ states: entries, isWhole: true });
    this.#isReportOld = isOld;
    this.readOnly = readOnly;
    this.#reported = { ...entries };
    if (this.#message === undefined) this.#sendReported();
    else this.#message.hasReport = true;
  }

  get reportedVersion(): number {
    return this.#options.ownersVersion() ?? this.#reportedVersion;
  }

  forgetReport(readOnly = this.readOnly): void {
    this.readOnly = readOnly;
    this.#reported = undefined;
  }

  observed(observation: Observation): void {
    this.#options.observed(observation);
  }

  async write(write: Write): Promise<WriteOutcome> {
    const { handlers } = this.#options;
    if (handlers.onWrite !== undefined) return handlers.onWrite(write);
    const states = { [write.state]: write.value };
    if (write.isDesired && handlers.onDesired !== undefined) handlers.onDesired(states);
    // Such an adapter may never answer, and the next write must not wait for that.
    else
      handlers.onCommand("set", states, SET_MS).then(
        () => this.observed({ states }),
        () => undefined,
      );
    return "sent";
  }

  heard(): void {
    if (this.#welcomed || this.#options.isKnownUnwelcomed?.()) this.#options.heard();
    else this.#wasHeard = true;
  }

  offline(): void {
    this.#options.offline();
  }

  bridged(isUp: boolean): void {
    this.#options.bridged?.(isUp);
  }

  isGone(): boolean {
    return this.#options.isGone?.() ?? false;
  }

  hasLastWill(): void {
    this.#options.hasLastWill();
  }

  /**
   * From the gateway. What follows from it is done in a turn of its own: it may come from inside receive().
   */
  send(message: Message): void {
    if (this.#closed) return;
    switch (message.kind) {
      case "welcome":
        if (message.session !== this.#session) return;
        this.#isRefused = message.code !== 0;
        if (this.#isRefused) return;
        this.#welcomed = true;
        if (this.#wasHeard) this.#options.heard();
        this.#wasHeard = false;
        this.#outbox.rewind();
        if (message.boot === this.#boot) this.#forget(message.seq);
        return this.#alarms.once("welcome", 0, () => {
          if (this.#reportedSession !== this.#session) this.#sendReported();
          this.#pump();
        });
      case "helloRequest":
        return this.#alarms.once("hello", 0, () => this.#hello());
      case "durableAck":
        if (message.boot !== this.#boot) return;
        this.#forget(message.seq);
        if (message.resend === true) this.#outbox.rewind();
        if (!this.#outbox.isStuck && !this.#outbox.hasFollowers && this.#dropped === 0) return;
        return this.#alarms.once("pump", 0, () => this.#pump());
      case "shadow":
        // The reconciler says which version of the desired values the device has reached.
        this.#reportedVersion = message.version;
        return this.#alarms.once("shadow", 0, () => this.#sendReported());
      case "command":
        // A timer would add a millisecond to every action.
        return queueMicrotask(() => this.#closed || this.#commands.run(message));
      default:
    }
  }

  /** `isRepeated`: the last hello is still unanswered, and a new session would make its answer void. */
  #hello(isRepeated = false): void {
    const description = this.#description;
    if (description === undefined || this.#closed) return;
    if (!isRepeated) this.#session = this.#options.random.u32();
    this.#welcomed = false;
    const hello = helloOf(description, {
      boot: this.#boot,
      session: this.#session,
      uptimeUs: this.#uptimeUs(),
      oldestSeq: this.#outbox.oldestSeq,
    });
    this.#options.greet(hello, modelIn(description));
    // The log may refuse it just now.
    this.#alarms.once("resend", RESEND_MS, () => this.#again());
  }

  #flushBatch(): void {
    this.#alarms.cancel("batch");
    const batch = this.#batch;
    this.#batch = undefined;
    if (this.#closed || batch === undefined) return;
    const { uptimeUs, readings, statedMs } = batch;
    const seq = this.#outbox.seq + 1;
    this.#enqueue({ kind: "telemetry", boot: this.#boot, seq, uptimeUs, readings, ...this.#trace }, statedMs);
    this.#pump();
  }

  #enqueue(message: Message & Numbered, statedMs?: number): void {
    const continues = this.#message !== undefined && this.#outbox.seq > this.#message.afterSeq;
    this.#outbox.add(
      message,
      {
        isPatient: this.#isPatient,
        waitedMs: this.#waitedMs,
        statedMs,
        continues,
        isEstimated: this.#isLate,
      },
      this.#isAwaited,
    );
  }

  #pump(): void {
    if (!this.#welcomed || this.#closed || this.#message !== undefined) return;
    if (this.#dropped > 0 && this.#outbox.length < QUEUE_MAX) {
      const seq = this.#outbox.seq + 1;
      const readings = this.#dropped;
      this.#dropped = 0;
      this.#enqueue({ kind: "drop", boot: this.#boot, seq, uptimeUs: this.#uptimeUs(), from: seq, readings });
    }
    this.#outbox.send();
    if (this.#outbox.isStuck) this.#alarms.once("resend", RESEND_MS, () => this.#again());
    else this.#alarms.cancel("resend");
  }

  #again(): void {
    if (!this.#welcomed) return this.#hello(true);
    this.#outbox.rewind();
    this.#pump();
    // A leak must not wait behind readings that no other node confirms.
    this.#outbox.sendReports(this.#outbox.seq);
  }

  #forget(seq: number): void {
    if (this.#outbox.forget(seq)) this.#alarms.cancel("resend");
  }

  /** `together` is the time of the readings and events that came with the states. */
  #sendReported(together?: AdapterTime): void {
    if (this.#reported === undefined) return this.#options.handlers.onReportWanted?.();
    const entries = Object.entries(this.#reported).map(([key, value]) => ({ key, value }));
    const shadow: Shadow = { kind: "shadow", role: 1, version: this.reportedVersion, entries };
    this.#flushBatch();
    const { uptimeUs, statedMs } = together ?? this.#timeAt(undefined, false);
    const report = {
      uptimeUs,
      statedMs,
      shadow,
      isOld: this.#isReportOld,
      continues: together !== undefined,
    };
    this.#reportedSession = this.#session;
    this.#outbox.addReport(report, !this.#welcomed);
    this.#pump();
  }

  #receive(message: Message): void {
    if (!this.#closed) this.#options.receive(encodeMessage(message));
  }

  #uptimeUs(): number {
    return Math.round((passedMs(this.#options.clock) - this.#startMs) * 1000);
  }
}
