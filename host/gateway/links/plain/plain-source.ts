/**
 * Plain MQTT devices: whatever a decoder recognises becomes a device of the fleet when it is first heard. Its
 * metrics are described as they appear, its states are the reported shadow, and what is desired is published
 * on its own topics until it reports it.
 *
 * A retained message tells what was, not when: its states count, its readings do not, or every restart of the
 * gateway would store the last reading again with a new time.
 */
import { isTardigradeError, TardigradeError } from "../../../../protocols/error.ts";
import type { Value } from "../../../../protocols/messages.generated.ts";
import { type ErrorCode, LIMITS } from "../../../../protocols/table.ts";
import { isStoredLater } from "../../../io/mqtt/reason-codes.ts";
import type { Delivery } from "../../../io/seams.ts";
import { codeOf } from "../../ports.ts";
import type { ProxyHandlers, ProxyHost, ProxyPort, ProxySource } from "../proxy-port.ts";
import { type ControlledDevice, publishDesired, runCommand } from "./controls.ts";
import { DecodeQueue } from "./decode-queue.ts";
import type { BridgeGone, Decoded, Decoder } from "./decoder.ts";
import { Downlinks } from "./downlinks.ts";
import { DeviceNames, labelOf, ShortNames } from "./names.ts";
import { Reserve, type TimedValue } from "./reserve.ts";

export const PAYLOAD_BYTES_MAX = 16_384;
/**
 * Devices that were refused and topics that could not be read are remembered, so that each is reported once.
 */
const REFUSED_MAX = 256;
/** Bytes of metrics' names and units in a hello, which has room for some forty. */
const METRICS_BYTES_MAX = 960;
/** What CBOR adds to a metric. */
const METRIC_HEAD_BYTES = 7;
const GONE_MAX = 10_000;
/** What waits for a decoder at the gateway's end is given so long. */
const END_MS = 5000;
/** These recur with every message on a topic. */
const REPORTED_ONCE: readonly ErrorCode[] = [
  "PAYLOAD_OVERSIZE",
  "PAYLOAD_UNREADABLE",
  "DEVICE_LIMIT",
  "DEVICE_ID_INVALID",
  "CONFIG_INVALID",
  "DISK_FULL",
];

interface Timed {
  readonly readings: readonly (Omit<TimedValue, "timeMs"> & { readonly timeMs: number | undefined })[];
  /** How many of them were sent at an unknown earlier time. */
  readonly lateCount: number;
}

interface PlainDevice extends ControlledDevice {
  /** It has sent more metrics than a device may have, and that was reported. */
  hasOverflowed?: boolean;
  /** What to add to its times without a zone. */
  zoneMs?: number;
  readonly app: string;
  readonly port: ProxyPort;
  readonly metrics: Map<string, string>;
  readonly names: ShortNames;
  readonly readOnly: Set<string>;
  version: string;
}

export class PlainSource implements ProxySource {
  readonly #decoders: readonly Decoder[];
  readonly #devices = new Map<string, PlainDevice>();
  readonly #refused = new Set<string>();
  /** Whose last will was heard before the device: a broker tells what it retains in any order. */
  readonly #gone = new Set<string>();
  #life: "starting" | "open" | "closed" = "starting";
  readonly #opened = Promise.withResolvers<void>();
  #reserve: Reserve | undefined;
  #host!: ProxyHost;
  #names!: DeviceNames;
  readonly #queues = new Map<Decoder, DecodeQueue>();

  constructor(decoders: readonly Decoder[]) {
    this.#decoders = decoders;
  }

  async listen(host: ProxyHost): Promise<void> {
    this.#host = host;
    this.#names = new DeviceNames((id) => host.known(id));
    this.#reserve = new Reserve(host);
    for (const decoder of this.#decoders) {
      decoder.open?.(host.supervisor);
      // The subscriptions outlive close(): without them the broker would acknowledge what nobody stores.
      for (const filter of decoder.filters)
        await host.broker.subscribe(filter, (delivery) => this.#heard(decoder, delivery));
    }
  }

  open(): void {
    this.#life = "open";
    this.#opened.resolve();
  }

  async close(): Promise<void> {
    if (this.#life === "closed" || this.#reserve === undefined) return;
    this.#life = "closed";
    this.#opened.resolve();
    this.#reserve.close();
    const over = Promise.withResolvers<void>();
    const stop = this.#host.clock.alarm(END_MS, over.resolve);
    await Promise.race([over.promise, Promise.all([...this.#queues.values()].map((queue) => queue.idle()))]);
    stop();
  }

  #heard(decoder: Decoder, delivery: Delivery): void {
    const { topic, payload } = delivery;
    if (topic.startsWith("tardi/")) return;
    const bytesMax = decoder.bytesMax?.(topic) ?? PAYLOAD_BYTES_MAX;
    if (bytesMax === 0) return;
    const hold = delivery.storeAt === "elsewhere" ? undefined : delivery.hold;
    let stored: Promise<void> | undefined;
    try {
      if (this.#life === "closed") {
        if (hold === undefined) return;
        throw new TardigradeError("LINK_DOWN", "The gateway is shutting down.");
      }
      if (payload.length > bytesMax) {
        const message = `A payload on "${topic.slice(0, 80)}" has ${payload.length} bytes, but the limit is ${bytesMax}.`;
        throw new TardigradeError("PAYLOAD_OVERSIZE", message);
      }
      const mustWait = this.#life === "starting" || this.#queues.get(decoder)?.isIdle === false;
      if (decoder.isSlow === true || mustWait) stored = this.#takeLater(decoder, delivery);
      else {
        const decoded = decoder.decode(topic, payload) as Decoded | BridgeGone | undefined;
        stored = this.#take(decoder, decoded, delivery);
      }
    } catch (error) {
      this.#notTaken(decoder, delivery, error);
      stored = Promise.reject(error);
    }
    if (stored === undefined) return;
    stored.catch(() => undefined);
    hold?.(stored);
  }

  /** Throws QUEUE_FULL. */
  #takeLater(decoder: Decoder, delivery: Delivery): Promise<void> {
    const { clock } = this.#host;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const arrivedMs = this.#life === "starting" ? clock.monotonicMs() : undefined;
    this.#queueOf(decoder).push(delivery.payload.length, async () => {
      try {
        await this.#opened.promise;
        const decoded = await decoder.decode(delivery.topic, delivery.payload);
        const waitedMs = arrivedMs === undefined ? 0 : clock.monotonicMs() - arrivedMs;
        resolve(this.#take(decoder, decoded, delivery, waitedMs));
      } catch (error) {
        this.#notTaken(decoder, delivery, error);
        reject(error);
      }
    });
    return promise;
  }

  /** Reports why a message was not stored. It is lost, unless its sender is made to send it again. */
  #notTaken(decoder: Decoder, delivery: Delivery, error: unknown): void {
    const { topic, hold, storeAt, retain } = delivery;
    const code = codeOf(error);
    const text = error instanceof Error ? error.message : String(error);
    const message = code === "PAYLOAD_UNREADABLE" ? `A payload on "${topic.slice(0, 80)}" ${text}.` : text;
    const isRepeated = hold !== undefined && isStoredLater(code);
    if (isRepeated || storeAt === "elsewhere") return;
    if (code === "QUEUE_FULL") this.#host.meter.count("tardigrade_plain_left_out_total");
    if (REPORTED_ONCE.includes(code)) this.#refuse(topic, code, message);
    else this.#caught(decoder, error);
    const device = isTardigradeError(error) ? error.context?.device : undefined;
    const sender = typeof device === "string" ? { device } : { topic };
    const plugin = /^(PLUGIN_|BREAKER_OPEN)/.test(code) ? decoder.component : undefined;
    if (!retain) this.#host.discards.add({ sender, count: 1, unit: "message", reason: message, plugin });
  }

  #queueOf(decoder: Decoder): DecodeQueue {
    const queue = this.#queues.get(decoder) ?? new DecodeQueue();
    this.#queues.set(decoder, queue);
    return queue;
  }

  /**
   * Returns the promise that the message's readings are on the disk, if the sender waits for that. Throws if
   * this node should store them and cannot. `waitedMs` is how long ago the message arrived.
   */
  #take(
    decoder: Decoder,
    decoded: Decoded | BridgeGone | undefined,
    delivery: Delivery,
    waitedMs = 0,
  ): Promise<void> | undefined {
    if (decoded === undefined) return undefined;
    if ("bridge" in decoded) {
      this.#bridgeGone(decoded.bridge);
      return undefined;
    }
    const { retain, isLate = false, isRedelivered = false, storeAt, served, hold } = delivery;
    const id = this.#names.idOf(decoded.app, { name: decoded.name, plain: decoded.device });
    const hasReadings = !retain && decoded.readings.length > 0;
    if (id === "") {
      if (!hasReadings) return undefined;
      throw new TardigradeError(
        "DEVICE_ID_INVALID",
        "The device's name has no letter or digit. Rename the device.",
      );
    }
    const isAttended = this.#host.storing.attendsTo(id, delivery);
    // While the message waited for this node to start, the device's previous owner may have stored it.
    const isOwn = isAttended && !this.#host.storing.hasGainedWithin(waitedMs);
    const isStoredHere = hasReadings && (storeAt === undefined ? isOwn : storeAt === "here");
    if (hasReadings) served?.(isStoredHere);
    if (isStoredHere && this.#host.storing.isShedding) {
      // A sender that waits is disconnected in its turn, after the acknowledgements that it is due.
      if (hold === undefined) delivery.shed?.();
      const message = "This node cannot store readings. Connect the device to another node.";
      throw new TardigradeError("DISK_FULL", message, { context: { component: "plain", device: id } });
    }
    // A linked broker offers a message of QoS 1 or 2 again if no node has stored it. Nobody repeats the rest.
    const isOfferedOnce = served === undefined || (isAttended && hold === undefined);
    if (hasReadings && !isStoredHere && storeAt === undefined && isOfferedOnce)
      this.#keepInReserve(decoder, decoded, { id, isLate, waitedMs });
    if (!isAttended && !isStoredHere) return undefined;
    const device = this.#present(decoder, decoded, { id, retain });
    if (device === undefined) return undefined;
    const isAwaited = isStoredHere && hold !== undefined;
    if (isAwaited) device.port.reserve();
    if (isStoredHere) this.#measured(device, this.#timed(device, decoded, { isLate, waitedMs }));
    if (isStoredHere && decoded.unread !== undefined) {
      const reason = "A payload has more values than a rule can read. Send them in several messages.";
      this.#host.discards.add({ sender: { device: id }, count: decoded.unread, unit: "reading", reason });
    }
    if (isAttended && !isRedelivered) this.#reported(device, decoded);
    return isAwaited ? device.port.stored() : undefined;
  }

  /**
   * Notes what a message says of the device's presence. Returns undefined if it says that the device is gone.
   */
  #present(
    decoder: Decoder,
    decoded: Decoded,
    { id, retain }: { readonly id: string; readonly retain: boolean },
  ): PlainDevice | undefined {
    const { presence } = decoded;
    const isLastWill = presence === "offline" && (retain || decoded.readings.length === 0);
    // The last will of a device that is gone makes no device.
    if (isLastWill && !this.#devices.has(id)) {
      if (this.#gone.size < GONE_MAX) this.#gone.add(id);
      return undefined;
    }
    const device = this.#devices.get(id) ?? this.#welcome(decoder, decoded, id);
    this.#describe(device, decoded);
    const wasGone = this.#gone.delete(id) && retain && presence === undefined;
    if (presence !== undefined || wasGone) device.port.hasLastWill();
    if (presence === "offline" || wasGone) device.port.offline();
    else if (!retain) device.port.heard();
    return isLastWill ? undefined : device;
  }

  #keepInReserve(
    decoder: Decoder,
    decoded: Decoded,
    { id, isLate, waitedMs }: { readonly id: string; readonly isLate: boolean; readonly waitedMs: number },
  ): void {
    const arrivedMs = this.#host.clock.wallMs() - waitedMs;
    const names = this.#devices.get(id)?.names ?? new ShortNames(this.#host.known(id)?.metrics);
    const timed = this.#timed({ names }, decoded, { isLate, waitedMs });
    const readings = timed.readings.map((one) => ({ ...one, timeMs: one.timeMs ?? arrivedMs }));
    const store = (missing: readonly TimedValue[]): void => {
      if (missing.length === 0) return;
      try {
        const device = this.#devices.get(id) ?? this.#welcome(decoder, decoded, id);
        this.#describe(device, decoded);
        this.#measured(device, { ...timed, readings: missing }, true);
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        this.#host.discards.add({ sender: { device: id }, count: missing.length, unit: "reading", reason });
      }
    };
    this.#reserve?.add({ device: id, isLate, readings, store });
  }

  #reported(device: PlainDevice, decoded: Decoded): void {
    for (const [state, control] of Object.entries(decoded.controls ?? {}))
      device.controls.set(device.names.of(state), control);
    if (decoded.controls !== undefined)
      for (const state of Object.keys(decoded.states).map((one) => device.names.of(one)))
        if (!device.controls.has(state)) device.readOnly.add(state);
    const states = Object.entries(decoded.states).map(([state, value]) => [device.names.of(state), value]);
    if (states.length === 0) return;
    device.states = { ...device.states, ...(Object.fromEntries(states) as Record<string, Value>) };
    device.port.report(device.states, [...device.readOnly]);
    for (const one of device.waiting.filter(({ state, value }) => device.states[state] === value)) {
      device.waiting.splice(device.waiting.indexOf(one), 1);
      one.resolve();
    }
  }

  /** Gives the readings their stored names, and a time unless it is now. */
  #timed(
    device: Pick<PlainDevice, "names" | "zoneMs">,
    { readings, time }: Decoded,
    { isLate, waitedMs }: { readonly isLate: boolean; readonly waitedMs: number },
  ): Timed {
    const nowMs = this.#host.clock.wallMs() - waitedMs;
    // Live, the time is now, and tells how far the device's own clock and zone are off.
    if (!isLate && time?.hasZone === false) device.zoneMs = nowMs - time.ms;
    const zoneMs =
      time?.hasZone === false ? (device.zoneMs ?? new Date(time.ms).getTimezoneOffset() * 60_000) : 0;
    const statedMs = isLate && time !== undefined ? Math.min(time.ms + zoneMs, nowMs) : undefined;
    const timeMs = statedMs ?? (waitedMs > 0 ? nowMs : undefined);
    const isTimeless = isLate && statedMs === undefined;
    return {
      readings: readings.map(({ metric, value, timeMs: ownMs }) => ({
        metric: device.names.of(metric),
        value,
        timeMs: ownMs === undefined ? timeMs : Math.min(ownMs, nowMs),
      })),
      lateCount: isTimeless ? readings.filter(({ timeMs: ownMs }) => ownMs === undefined).length : 0,
    };
  }

  /** `isBulk`: many messages come at once, from the reserve, and none may be dropped for that. */
  #measured(device: PlainDevice, { readings, lateCount }: Timed, isBulk = false): void {
    const { id, port, metrics } = device;
    if (isBulk) port.reserve();
    const leftOut: string[] = [];
    for (const { metric, value, timeMs } of readings) {
      if (metrics.has(metric)) port.reading(metric, value, timeMs);
      else leftOut.push(metric);
    }
    if (lateCount > 0) port.cameLate?.(lateCount);
    if (isBulk) port.stored().catch(() => undefined);
    if (leftOut.length === 0) return;
    const reason =
      `The device already has the maximum of ${metrics.size} metrics, so these are not stored: ` +
      `${leftOut.slice(0, 3).join(", ")}${leftOut.length > 3 ? " and others" : ""}. Choose the metrics ` +
      "to keep with a rule under plain.rules.";
    this.#host.meter.count("tardigrade_plain_metrics_left_out_total", undefined, leftOut.length);
    this.#host.discards.add({ sender: { device: id }, count: leftOut.length, unit: "reading", reason });
    if (device.hasOverflowed) return;
    device.hasOverflowed = true;
    this.#host.monitor.report("READINGS_DISCARDED", { component: "plain", device: id, message: reason });
  }

  /** Nobody hears its devices. */
  #bridgeGone(app: string): void {
    for (const device of this.#devices.values()) if (device.app === app) device.port.offline();
  }

  /** Adds a device that was never heard. Throws DEVICE_LIMIT, or CONFIG_INVALID if its id is taken. */
  #welcome(decoder: Decoder, { name, app }: Decoded, id: string): PlainDevice {
    const handlers: ProxyHandlers = {
      onDesired: (entries) =>
        publishDesired(this.#host, device, entries, (error) => this.#caught(decoder, error)),
      onCommand: (command, args, withinMs) => runCommand(this.#host, device, { command, args, withinMs }),
      onReleased: () => this.#devices.delete(id),
    };
    const device: PlainDevice = {
      id,
      name,
      app,
      decoder,
      port: this.#host.device(id, handlers, { isFree: true }),
      names: new ShortNames(this.#host.known(id)?.metrics),
      metrics: new Map(),
      controls: new Map(),
      readOnly: new Set(),
      downlinks: new Downlinks(decoder.publishPerDay),
      version: "",
      states: {},
      waiting: [],
    };
    this.#devices.set(id, device);
    return device;
  }

  #describe(device: PlainDevice, { readings, board, app, version }: Decoded): void {
    for (const { metric, unit } of readings) {
      const name = device.names.of(metric);
      // What it is told later, a unit may be better known.
      const isWanted = device.metrics.has(name) ? unit !== "" : hasRoom(device.metrics, name, unit);
      if (isWanted) device.metrics.set(name, unit);
    }
    if (version !== undefined) device.version = version;
    const metrics = [...device.metrics].map(([name, unit]) => ({ name, unit }));
    const label = labelOf(device.name);
    device.port.describe({ board, app, version: device.version, label, metrics, commands: ["set"] });
  }

  #refuse(key: string, code: ErrorCode, message: string): void {
    if (this.#refused.has(key)) return;
    if (this.#refused.size < REFUSED_MAX) this.#refused.add(key);
    this.#report(code, message);
  }

  #caught(decoder: Decoder, error: unknown): void {
    this.#report(
      isTardigradeError(error) ? error.code : "INTERNAL",
      error instanceof Error ? error.message : String(error),
      decoder.component,
    );
  }

  #report(code: ErrorCode, message: string, component = "plain"): void {
    this.#host.monitor.report(code, { component, message });
  }
}

/** In a hello, with those that are there. */
function hasRoom(metrics: ReadonlyMap<string, string>, name: string, unit: string): boolean {
  let bytes = name.length + unit.length + METRIC_HEAD_BYTES;
  for (const [other, otherUnit] of metrics) bytes += other.length + otherUnit.length + METRIC_HEAD_BYTES;
  return metrics.size < LIMITS.PROXY_METRICS_MAX && bytes <= METRICS_BYTES_MAX;
}
