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
import type { Delivery, Dispose } from "../../../io/seams.ts";
import type { ProxyHost, ProxyPort, ProxySource } from "../proxy-port.ts";
import { DecodeQueue } from "./decode-queue.ts";
import type { BridgeGone, Control, Decoded, Decoder } from "./decoder.ts";
import { Downlinks } from "./downlinks.ts";
import { DeviceNames, labelOf, ShortNames } from "./names.ts";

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
/** Commands that wait for their state, of one device. */
const WAITING_MAX = 8;
/** A command's time has a bound anyway. */
const WITHIN_MS_MAX = 600_000;
/** What waits for a decoder at the gateway's end is given so long. */
const END_MS = 5000;

interface Waiting {
  readonly state: string;
  readonly value: Value;
  readonly resolve: () => void;
}

interface PlainDevice {
  /** What to add to its times without a zone. */
  zoneMs?: number;
  readonly name: string;
  readonly app: string;
  readonly decoder: Decoder;
  readonly port: ProxyPort;
  readonly metrics: Map<string, string>;
  readonly names: ShortNames;
  /** States that it told to be settable. */
  readonly controls: Map<string, Control>;
  readonly readOnly: Set<string>;
  readonly downlinks: Downlinks;
  version: string;
  states: Record<string, Value>;
  readonly waiting: Waiting[];
}

export class PlainSource implements ProxySource {
  readonly #decoders: readonly Decoder[];
  readonly #devices = new Map<string, PlainDevice>();
  readonly #refused = new Set<string>();
  /** Whose last will was heard before the device: a broker tells what it retains in any order. */
  readonly #gone = new Set<string>();
  readonly #disposers: Dispose[] = [];
  #host!: ProxyHost;
  #names!: DeviceNames;
  readonly #queues = new Map<Decoder, DecodeQueue>();

  constructor(decoders: readonly Decoder[]) {
    this.#decoders = decoders;
  }

  async open(host: ProxyHost): Promise<void> {
    this.#host = host;
    this.#names = new DeviceNames((id) => host.known(id));
    for (const decoder of this.#decoders) {
      decoder.open?.(host.supervisor);
      for (const filter of decoder.filters) {
        this.#disposers.push(
          await host.broker.subscribe(filter, (delivery) => this.#heard(decoder, delivery)),
        );
      }
    }
  }

  async close(): Promise<void> {
    for (const dispose of this.#disposers.splice(0)) dispose();
    const over = Promise.withResolvers<void>();
    const stop = this.#host.clock.alarm(END_MS, over.resolve);
    await Promise.race([over.promise, Promise.all([...this.#queues.values()].map((queue) => queue.idle()))]);
    stop();
  }

  #heard(decoder: Decoder, delivery: Delivery): void {
    const { topic, payload, hold } = delivery;
    if (topic.startsWith("tardi/")) return;
    const bytesMax = decoder.bytesMax?.(topic) ?? PAYLOAD_BYTES_MAX;
    if (bytesMax === 0) return;
    if (payload.length > bytesMax) {
      const message = `A payload on "${topic.slice(0, 80)}" has ${payload.length} bytes; ${bytesMax} are read.`;
      return this.#refuse(topic, "PAYLOAD_OVERSIZE", message);
    }
    try {
      if (decoder.isSlow !== true) {
        const said = decoder.decode(topic, payload) as Decoded | BridgeGone | undefined;
        const device = this.#take(decoder, said, delivery);
        if (device !== undefined) hold?.(device.port.stored());
        return;
      }
      const stored = Promise.withResolvers<void>();
      this.#queueOf(decoder).push(payload.length, async () => {
        try {
          const device = this.#take(decoder, await decoder.decode(topic, payload), delivery);
          if (device === undefined) stored.resolve();
          else device.port.stored().then(stored.resolve);
        } catch (error) {
          stored.resolve();
          this.#caught(decoder, error);
        }
      });
      hold?.(stored.promise);
    } catch (error) {
      if (isTardigradeError(error) && error.code === "QUEUE_FULL")
        this.#host.meter.count("tardigrade_plain_left_out_total");
      if (!isTardigradeError(error) || error.code !== "PAYLOAD_UNREADABLE")
        return this.#caught(decoder, error);
      this.#refuse(topic, error.code, `A payload on "${topic.slice(0, 80)}" ${error.message}.`);
    }
  }

  #queueOf(decoder: Decoder): DecodeQueue {
    const queue = this.#queues.get(decoder) ?? new DecodeQueue();
    this.#queues.set(decoder, queue);
    return queue;
  }

  /** The device, where it said what is to be stored. */
  #take(
    decoder: Decoder,
    decoded: Decoded | BridgeGone | undefined,
    { retain: retained, isLate = false, isRedelivered = false, served }: Delivery,
  ): PlainDevice | undefined {
    if (decoded === undefined) return undefined;
    if ("bridge" in decoded) {
      this.#bridgeGone(decoded.bridge);
      return undefined;
    }
    const id = this.#names.idOf(decoded.app, { name: decoded.name, plain: decoded.device });
    if (id === "") return undefined;
    const isServed = this.#host.serves(id);
    if (decoded.readings.length > 0) served?.(isServed);
    if (!isServed) return undefined;
    const { presence } = decoded;
    const device = this.#devices.get(id) ?? this.#welcome(decoder, decoded, id);
    if (device === undefined) {
      if (presence === "offline" && this.#gone.size < GONE_MAX) this.#gone.add(id);
      return undefined;
    }
    this.#describe(device, decoded);
    const wasGone = this.#gone.delete(id) && retained && presence === undefined;
    if (presence !== undefined || wasGone) device.port.hasLastWill();
    if (presence === "offline" || wasGone) device.port.offline();
    if (presence === "offline") return undefined;
    if (!retained) {
      device.port.heard();
      this.#measured(device, decoded, isLate);
    }
    if (!isRedelivered) this.#reported(device, decoded);
    return !retained && decoded.readings.length > 0 ? device : undefined;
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

  #measured(device: PlainDevice, { readings, time }: Decoded, isLate: boolean): void {
    const nowMs = this.#host.clock.wallMs();
    // Live, the time is now, and tells how far the device's own clock and zone are off.
    if (!isLate && time?.hasZone === false) device.zoneMs = nowMs - time.ms;
    const zoneMs =
      time?.hasZone === false ? (device.zoneMs ?? new Date(time.ms).getTimezoneOffset() * 60_000) : 0;
    const timeMs = isLate && time !== undefined ? Math.min(time.ms + zoneMs, nowMs) : undefined;
    for (const reading of readings) {
      const ownMs = reading.timeMs === undefined ? timeMs : Math.min(reading.timeMs, nowMs);
      device.port.reading(device.names.of(reading.metric), reading.value, ownMs);
    }
    const timeless = timeMs === undefined ? readings.filter(({ timeMs: ownMs }) => ownMs === undefined) : [];
    if (isLate && timeless.length > 0) device.port.cameLate?.(timeless.length);
  }

  /** Nobody hears its devices. */
  #bridgeGone(app: string): void {
    for (const device of this.#devices.values()) if (device.app === app) device.port.offline();
  }

  /** A device that was never heard. Undefined when the gateway does not take it. */
  #welcome(decoder: Decoder, decoded: Decoded, id: string): PlainDevice | undefined {
    const { name, app } = decoded;
    // The last will of a device that is gone makes no device.
    if (decoded.presence === "offline" || this.#refused.has(id)) return undefined;
    try {
      const port = this.#host.device(
        id,
        {
          onDesired: (entries) => this.#desired(id, entries),
          onCommand: (command, args, withinMs) => this.#command(id, { command, args, withinMs }),
          onReleased: () => this.#devices.delete(id),
        },
        { isFree: true },
      );
      const names = new ShortNames(this.#host.known(id)?.metrics);
      const device = {
        ...{ name, app, decoder, port, names },
        ...{
          metrics: new Map(),
          controls: new Map(),
          readOnly: new Set<string>(),
          downlinks: new Downlinks(decoder.publishPerDay),
          version: "",
          states: {},
          waiting: [],
        },
      };
      this.#devices.set(id, device);
      return device;
    } catch (error) {
      const code = isTardigradeError(error) ? error.code : "INTERNAL";
      this.#refuse(id, code, error instanceof Error ? error.message : String(error));
      return undefined;
    }
  }

  #describe(device: PlainDevice, { readings, board, app, version }: Decoded): void {
    for (const { metric, unit } of readings) {
      const name = device.names.of(metric);
      // What it is told later, a unit may be better known.
      if (!device.metrics.has(name) && !hasRoom(device.metrics, name, unit))
        this.#host.meter.count("tardigrade_plain_metrics_left_out_total");
      else if (unit !== "" || !device.metrics.has(name)) device.metrics.set(name, unit);
    }
    if (version !== undefined) device.version = version;
    const metrics = [...device.metrics].map(([name, unit]) => ({ name, unit }));
    const label = labelOf(device.name);
    device.port.describe({ board, app, version: device.version, label, metrics, commands: ["set"] });
  }

  #desired(id: string, entries: Readonly<Record<string, Value>>): void {
    const device = this.#devices.get(id);
    if (device === undefined) return;
    const nowMs = this.#host.clock.monotonicMs();
    for (const [state, value] of Object.entries(entries)) {
      if (device.states[state] === value) device.downlinks.forget(state);
      else if (!device.downlinks.isDue(state, value, nowMs)) continue;
      if (device.states[state] === value) continue;
      this.#publish(device, { state, value, qos: 1 }).catch((error: unknown) =>
        this.#caught(device.decoder, error),
      );
    }
  }

  /**
   * `set power=true`: published, and done when the device says that it is so; else the command times out. At
   * QoS 0, since a broker keeps QoS 1 for a device that is away, which would then act late.
   */
  async #command(
    id: string,
    {
      command,
      args,
      withinMs,
    }: {
      readonly command: string;
      readonly args: Readonly<Record<string, Value>>;
      readonly withinMs: number;
    },
  ): Promise<Value | undefined> {
    const device = this.#devices.get(id);
    if (device === undefined || command !== "set")
      throw new TardigradeError("COMMAND_UNKNOWN", "There is only `set`.");
    const wanted = Object.entries(args);
    if (wanted.length === 0 || device.waiting.length + wanted.length > WAITING_MAX) {
      throw new TardigradeError("ARGUMENT", "Say what to set, such as power=true; few at a time.");
    }
    await Promise.all(
      wanted.map(async ([state, value]) => {
        const done = Promise.withResolvers<void>();
        const waiting = { state, value, resolve: done.resolve };
        device.waiting.push(waiting);
        const forget = (): void => {
          const at = device.waiting.indexOf(waiting);
          if (at >= 0) device.waiting.splice(at, 1);
        };
        // What it says later is no answer any more.
        const stop = this.#host.clock.alarm(Math.min(withinMs, WITHIN_MS_MAX), forget, { background: true });
        try {
          const isWaiting = () => device.waiting.includes(waiting);
          if (!(await this.#publish(device, { state, value, qos: 0 }, isWaiting))) {
            throw new TardigradeError(
              "ARGUMENT",
              `${id} has no control "${state}" that takes ${String(value)}.`,
            );
          }
        } catch (error) {
          stop();
          forget();
          throw error;
        }
        await done.promise;
        stop();
      }),
    );
    return wanted.length === 1 ? wanted[0]?.[1] : undefined;
  }

  async #publish(
    device: PlainDevice,
    { state, value, qos }: { readonly state: string; readonly value: Value; readonly qos: 0 | 1 },
    isWanted: () => boolean = () => true,
  ): Promise<boolean> {
    const control = device.controls.get(state);
    const publish = control ? control(value) : await device.decoder.encode?.(device.name, state, value);
    if (publish === undefined) return false;
    const waitMs = device.downlinks.take(this.#host.clock.monotonicMs());
    if (waitMs > 0) {
      const message = `${device.name} was told ${device.decoder.publishPerDay} times in a day, which is what its network takes; again in ${Math.ceil(waitMs / 60_000)} min.`;
      throw new TardigradeError("RATE_LIMITED", message);
    }
    // A plugin may have taken its time.
    if (isWanted()) this.#host.broker.publish(publish.topic, publish.payload, { qos });
    return true;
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
