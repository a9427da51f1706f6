/**
 * Receives the messages of third-party MQTT devices. It subscribes for the decoders, has each message decoded
 * in its order, and reports what cannot be read. plain-devices.ts stores the results.
 */

import { handledElsewhere } from "../../../../protocols/dropped-errors.ts";
import { isTardigradeError, messageOf, TardigradeError } from "../../../../protocols/error.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import { topicMatches } from "../../../../protocols/topic-filter.ts";
import { failureText, senderOfDelivery } from "../../../io/boundary.ts";
import { isStoredLater } from "../../../io/mqtt/reason-codes.ts";
import type { Delivery } from "../../../io/seams.ts";
import { codeOf } from "../../../model/ports.ts";
import type { InspectedMessage, UnmatchedTopic } from "../../../model/service/raw-messages.ts";
import type { Description } from "../../data/state/descriptions.ts";
import type { ProxyHost, ProxySource } from "../links/proxy-port.ts";
import { AddedFilter } from "./added-filter.ts";
import { Allowance } from "./allowance.ts";
import { BirthMessage } from "./birth-message.ts";
import { DecodeQueue } from "./decode-queue.ts";
import {
  type Decoded,
  type DecodeOptions,
  type DecodeResult,
  type Decoder,
  type DecoderContext,
  isEmpty,
  listOf,
} from "./decoder.ts";
import { FirstReadings } from "./first-readings.ts";
import { inspectedAnnouncement, inspectedMessage } from "./inspection.ts";
import { PlainDevices, type Received } from "./plain-devices.ts";
import { type PlannedReadings, storePlanned } from "./planned-readings.ts";
import type { SensorSetting } from "./sensor-series.ts";
import { UnmatchedTopics } from "./unmatched-topics.ts";
import { hasOnlyReadings, WaitingReadings } from "./waiting-readings.ts";

export const PAYLOAD_BYTES_MAX = 262_144;
export const TOPIC_CHARS_MAX = 1024;
/** Devices that were refused and topics that could not be read are remembered, to report each once. */
const REFUSED_MAX = 256;
/** Topics that descriptions of devices can add. */
const FILTERS_MAX = 250_000;
const USUAL_STATE_BYTES = 1024;
/** When the gateway shuts down, the messages that wait for a decoder get this long. */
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
const NO_DECODER = "No family, rule or plugin matches this topic.";
const NO_VALUES = "A family or rule matches this topic, but it found no value in the payload.";

interface Options {
  readonly birthMessage?: boolean;
  readonly sensors?: () => readonly SensorSetting[];
}

type Heard = Pick<Received, "decoder" | "decode" | "delivery">;

export class PlainSource implements ProxySource {
  readonly #decoders: readonly Decoder[];
  readonly #isInSettings: (name: string) => boolean;
  readonly #maySendBirth: boolean;
  readonly #sensors: () => readonly SensorSetting[];
  readonly #refused = new Set<string>();
  readonly #unmatched = new UnmatchedTopics();
  readonly #queues = new Map<Decoder, DecodeQueue>();
  readonly #opened = Promise.withResolvers<void>();
  /** What decoders have asked for while the gateway starts, and the stored devices are not known yet. */
  readonly #whenOpen: (() => void)[] = [];
  #life: "starting" | "open" | "closed" = "starting";
  #filterCount = 0;
  /** Several decoders may get the same message. This is the last one that a decoder could use. */
  #usedPayload: Uint8Array | undefined;
  #host!: ProxyHost;
  #devices: PlainDevices | undefined;
  #birthMessage: BirthMessage | undefined;
  #waiting!: WaitingReadings<Heard>;
  #first!: FirstReadings;

  /** `isInSettings` says whether the settings mention a metric's name that ends in a hash. */
  constructor(
    decoders: readonly Decoder[],
    isInSettings: (name: string) => boolean = () => false,
    { birthMessage = true, sensors = () => [] }: Options = {},
  ) {
    this.#sensors = sensors;
    this.#maySendBirth = birthMessage;
    this.#decoders = decoders;
    this.#isInSettings = isInSettings;
  }

  async listen(host: ProxyHost): Promise<void> {
    this.#host = host;
    const devices = new PlainDevices({
      ...host,
      sensors: this.#sensors,
      needsHashedName: (name, isAlias) =>
        host.needsHashedName?.(name, isAlias) !== false || (!isAlias && this.#isInSettings(name)),
    });
    this.#devices = devices;
    this.#first = new FirstReadings(host.clock);
    this.#waiting = new WaitingReadings({
      ...host,
      take: (heard, waitedMs, planned) => this.#takeWaiting(heard, waitedMs, planned),
      metricsOf: (id, { readings }) => devices.get(id)?.values.literalMetricsOf(readings),
      flush: (id) => devices.get(id)?.port.flush?.(),
    });
    const birthTopics = this.#decoders.flatMap((decoder) => decoder.birthTopics ?? []);
    if (this.#maySendBirth) this.#birthMessage = new BirthMessage(host, birthTopics);
    host.broker.onUnheard?.((delivery) => this.#notMatched(delivery, NO_DECODER));
    for (const decoder of this.#decoders) decoder.open?.(this.#contextOf(decoder, devices));
    // A stored description must not replace a retained one, which may be newer.
    if (this.#decoders.some(({ recall }) => recall)) host.descriptions?.follow((one) => this.#recall(one));
    for (const decoder of this.#decoders) {
      // The subscriptions outlive close(): without them the broker would acknowledge what nobody stores.
      for (const [at, filter] of decoder.filters.entries()) {
        const earlier = decoder.filters.slice(0, at);
        await host.broker.subscribe(filter, (delivery) => {
          // A message that two filters match is decoded once.
          if (!earlier.some((one) => topicMatches(one, delivery.topic)))
            this.#heard({ decoder, decode: decoder.decode, delivery });
        });
      }
    }
  }

  open(): void {
    this.#life = "open";
    for (const call of this.#whenOpen.splice(0)) call();
    this.#opened.resolve();
    this.#birthMessage?.open();
  }

  async close(): Promise<void> {
    if (this.#life === "closed" || this.#devices === undefined) return;
    this.#first.takeAll();
    this.#waiting.takeAll();
    this.#life = "closed";
    this.#opened.resolve();
    this.#devices.close();
    this.#birthMessage?.close();
    const over = Promise.withResolvers<void>();
    const stop = this.#host.clock.alarm(END_MS, over.resolve);
    await Promise.race([over.promise, Promise.all([...this.#queues.values()].map((queue) => queue.idle()))]);
    stop();
  }

  inspect(id: string): readonly InspectedMessage[] | undefined {
    const devices = this.#devices;
    const device = devices?.get(id);
    if (devices === undefined || device === undefined) return undefined;
    const messages = device.messages.newestFirst.map((message) =>
      inspectedMessage(device, message, devices.decodedAgain(device, message)),
    );
    return [...messages, ...(device.decoder.announcementsOf?.(device) ?? []).map(inspectedAnnouncement)];
  }

  ask(id: string, states: readonly string[]): void {
    if (this.#life === "open") this.#devices?.ask(id, states, this.#decoders);
  }

  unmatched(): readonly UnmatchedTopic[] {
    return this.#unmatched.newestFirst;
  }

  #recall({ topic, text }: Description): void {
    for (const decoder of this.#decoders) {
      try {
        if (decoder.filters.some((filter) => topicMatches(filter, topic))) decoder.recall?.(topic, text);
      } catch (error) {
        this.#caught(decoder, error);
      }
    }
  }

  #contextOf(decoder: Decoder, devices: PlainDevices): DecoderContext {
    const { supervisor, clock, broker } = this.#host;
    const allowance = new Allowance(USUAL_STATE_BYTES);
    const added = new Map<string, AddedFilter>();
    const whenOpen = (call: () => void): void => {
      // A device's earlier readings belong to its former name, and must not undo its removal.
      this.#first.takeAll();
      if (this.#life === "starting") this.#whenOpen.push(call);
      else call();
    };
    const skipped = (topic: string, reason: string): void =>
      this.#unmatched.add({ topic, payload: new Uint8Array(0) }, { reason, timeMs: clock.wallMs() });
    const problem = (topic: string, message: string): void => {
      skipped(topic, message);
      this.#refuse(topic, "PAYLOAD_UNREADABLE", `The description on "${topic.slice(0, 120)}": ${message}`);
    };
    return {
      supervisor,
      clock,
      skipped,
      problem,
      birthMessage: this.#birthMessage,
      keep: (topic, text) => this.#host.descriptions?.keep(topic, text),
      subscribe: (filter, decode) => {
        const isCovered = decode === undefined && decoder.filters.some((one) => topicMatches(one, filter));
        if (isCovered) return;
        if (added.has(filter))
          return this.#life === "open" && decode ? added.get(filter)?.repeat() : undefined;
        if (this.#filterCount >= FILTERS_MAX)
          return problem(filter, `Devices have already described ${FILTERS_MAX} topics, which is the limit.`);
        const one = new AddedFilter(clock, allowance, (delivery) =>
          this.#heard({ decoder, decode: decode ?? decoder.decode, delivery }),
        );
        added.set(filter, one);
        this.#filterCount += 1;
        this.#unmatched.delete(filter);
        broker
          .subscribe(filter, (delivery) => one.hear(delivery))
          .catch((error) => this.#caught(decoder, error));
      },
      isReadByOther: (topic) => this.#decoders.some((other) => other !== decoder && reads(other, topic)),
      isStored: (family, address) => devices.isStored(family, address),
      identify: (family, list, options) => whenOpen(() => devices.identify(family, list, options)),
      reconsidered: () => this.#waiting.forgetShapes(),
      redeclared: (family, device) => {
        this.#waiting.forgetShapes();
        this.#first.takeAll();
        if (this.#life === "open") devices.redeclared(family, device);
      },
      remove: (family, device) => whenOpen(() => devices.remove(family, device)),
    };
  }

  #heard(heard: Heard): void {
    const { decoder, decode, delivery } = heard;
    const { topic, payload, retain } = delivery;
    if (topic.startsWith("tardi/")) return;
    const bytesMax = decoder.bytesMax?.(topic) ?? PAYLOAD_BYTES_MAX;
    if (bytesMax === 0) return;
    const hold = delivery.storeAt === "elsewhere" ? undefined : delivery.hold;
    if (this.#life === "open" && this.#waiting.add(heard, hold)) return;
    let stored: Promise<unknown> | undefined;
    try {
      if (this.#life === "closed") {
        // A node that is being removed leaves an external broker's messages to the others.
        if (hold === undefined || (delivery.packet && this.#host.storing.isShedding)) return;
        throw new TardigradeError("LINK_DOWN", "The gateway is shutting down.");
      }
      if (payload.length > bytesMax) {
        const message = `A payload on "${topic.slice(0, 80)}" has ${payload.length} bytes, but the limit is ${bytesMax}.`;
        throw new TardigradeError("PAYLOAD_OVERSIZE", message);
      }
      if (topic.length > TOPIC_CHARS_MAX)
        throw new TardigradeError(
          "PAYLOAD_OVERSIZE",
          `The topic "${topic.slice(0, 80)}…" has more than ${TOPIC_CHARS_MAX} characters.`,
        );
      if (decode === decoder.decode && decoder.learn?.(topic, payload, retain)) {
        this.#waiting.forgetShapes();
        if (delivery.receipt) delivery.receipt.isRead = true;
        return this.#used(delivery);
      }
      const mustWait = this.#life === "starting" || this.#queues.get(decoder)?.isIdle === false;
      if (decoder.isSlow === true || mustWait) stored = this.#takeLater(heard);
      else stored = this.#takeNew({ decoder, decode, delivery, waitedMs: 0 });
    } catch (error) {
      this.#notTaken(decoder, delivery, error);
      stored = Promise.reject(error);
    }
    if (stored === undefined) return;
    stored.catch(handledElsewhere);
    hold?.(stored as Promise<void>);
  }

  #takeNew(received: Received): Promise<unknown> | undefined {
    const { decoder, delivery } = received;
    const result = decodeNow(received);
    const device = this.#deviceIfFirst(result, delivery);
    const take = (waitedMs: number): Promise<unknown> | undefined => {
      try {
        return this.#takeNow({ ...received, waitedMs }, result);
      } catch (error) {
        this.#notTaken(decoder, delivery, error);
        return Promise.reject(error);
      }
    };
    const stored = device === undefined ? undefined : this.#first.add(device, take);
    if (stored === undefined) return this.#takeNow(received, result);
    this.#usedPayload = delivery.payload;
    return stored;
  }

  /** Returns the device if these are its first readings since the start, and nothing waits for them. */
  #deviceIfFirst(
    result: DecodeResult,
    { retain, receipt, isFromOtherNode, packet, storeAt }: Delivery,
  ): string | undefined {
    // Other nodes, an external broker and a sender over HTTP expect an outcome at once.
    if (retain || receipt || isFromOtherNode || packet || storeAt === "elsewhere") return undefined;
    const [only, second] = listOf(result);
    const id = only && !second && hasOnlyReadings(only) && this.#devices?.knownId(only.app, only);
    if (!id) return undefined;
    this.#first.takeOf(id);
    return this.#devices?.get(id) === undefined && this.#host.isReadAtOnce?.(id) === false ? id : undefined;
  }

  /** Takes the waiting readings of these devices. A last will may be a bridge's, so it overtakes none. */
  #takeEarlier(all: readonly Decoded[]): void {
    for (const decoded of all) {
      const id = this.#devices?.knownId(decoded.app, decoded);
      if (decoded.presence === "offline") this.#first.takeAll();
      else if (id !== undefined) this.#first.takeOf(id);
    }
  }

  #takeNow(received: Received, result: DecodeResult): Promise<unknown> | undefined {
    const { delivery } = received;
    const stored = this.#take(result, received);
    const [only, second] = listOf(result);
    const id = only && !second && delivery.isPatient && this.#devices?.knownId(only.app, only);
    if (id) this.#waiting.learn(received, only, id);
    return stored;
  }

  #takeWaiting(heard: Heard, waitedMs: number, planned?: PlannedReadings): Promise<unknown> | undefined {
    const { decoder, decode, delivery } = heard;
    const received = { decoder, decode, delivery, waitedMs, isBatched: true };
    try {
      const device = planned && this.#devices?.takerOfPlanned(planned.device, received);
      if (device === undefined) return this.#takeNow(received, decodeNow(received));
      this.#usedPayload = delivery.payload;
      return storePlanned(device, planned as PlannedReadings, received, this.#host.clock);
    } catch (error) {
      this.#notTaken(decoder, delivery, error);
      return Promise.reject(error);
    }
  }

  /** Throws QUEUE_FULL. */
  #takeLater(heard: Heard): Promise<unknown> {
    const { decoder, decode, delivery } = heard;
    const { clock } = this.#host;
    const { promise, resolve, reject } = Promise.withResolvers<unknown>();
    const arrivedMs = this.#life === "starting" ? clock.monotonicMs() : undefined;
    const queue = this.#queues.get(decoder) ?? new DecodeQueue();
    this.#queues.set(decoder, queue);
    queue.push(delivery.payload.length, async () => {
      try {
        await this.#opened.promise;
        const result = await decode(delivery.topic, delivery.payload, optionsOf(delivery));
        const waitedMs = arrivedMs === undefined ? 0 : clock.monotonicMs() - arrivedMs;
        resolve(this.#take(result, { decoder, decode, delivery, waitedMs }));
      } catch (error) {
        this.#notTaken(decoder, delivery, error);
        reject(error);
      }
    });
    return promise;
  }

  /** Returns a promise that the message is on the disk, if its sender waits for that. */
  #take(result: DecodeResult, received: Received): Promise<unknown> | undefined {
    const { delivery } = received;
    const all = listOf(result);
    if (!this.#first.isEmpty) this.#takeEarlier(all);
    const isUnused =
      all.length > 0 && all.every((one) => isEmpty(one) && !this.#devices?.knownId(one.app, one));
    if (result === undefined || isUnused) this.#notMatched(delivery, isUnused ? NO_VALUES : NO_DECODER);
    else this.#used(delivery);
    if (delivery.receipt && result !== undefined && (all.length === 0 || !all.every(isEmpty)))
      delivery.receipt.isRead = true;
    const stored: Promise<void>[] = [];
    for (const decoded of all) {
      const one = this.#takeOnce(decoded, received);
      // The next device may throw before anybody waits for this one.
      if (one !== undefined && all.length > 1) one.catch(handledElsewhere);
      if (one !== undefined) stored.push(one);
    }
    return stored.length > 1 ? Promise.all(stored) : stored[0];
  }

  /** An external broker may repeat a message that is stored already (links/receipts.ts). */
  #takeOnce(decoded: Decoded, received: Received): Promise<void> | undefined {
    const { packet } = received.delivery;
    const { receipts, storing } = this.#host;
    if (packet === undefined || receipts === undefined || isEmpty(decoded))
      return this.#devices?.take(decoded, received);
    const part = `${decoded.app} ${decoded.address ?? decoded.name}`;
    if (receipts.has(packet, part)) return undefined;
    const stored = this.#devices?.take(decoded, received);
    const id = this.#devices?.knownId(decoded.app, decoded);
    if (id === undefined || (stored === undefined && !storing.attendsTo(id, received.delivery)))
      return stored;
    const port = this.#devices?.get(id)?.port;
    const receipt = new Promise<void>((resolve, reject) => {
      const write = (): void => {
        try {
          resolve(receipts.write(packet, part));
        } catch (error) {
          reject(error);
        }
      };
      if (port?.whenLogged === undefined) write();
      else port.whenLogged(write);
    });
    receipt.catch(handledElsewhere);
    // Only the next process can get the message again. Until then, a failure must not block later messages.
    const failed = (error: unknown): void => {
      if (this.#life === "closed") throw error;
    };
    return Promise.resolve(stored)
      .then(() => receipt)
      .catch(failed);
  }

  #used({ topic, payload }: Delivery): void {
    this.#usedPayload = payload;
    this.#unmatched.deleteUnread(topic, [NO_DECODER, NO_VALUES]);
  }

  #notMatched(delivery: Delivery, reason: string): void {
    if (delivery.payload === this.#usedPayload || /^(?:tardi\/|\$)/.test(delivery.topic)) return;
    this.#unmatched.add(delivery, { reason, timeMs: this.#host.clock.wallMs() });
  }

  /** Reports why a message was not stored. It is lost, unless its sender is made to send it again. */
  #notTaken(decoder: Decoder, delivery: Delivery, error: unknown): void {
    const { topic, hold, packet, storeAt, retain } = delivery;
    const code = codeOf(error);
    const text = messageOf(error);
    const message = code === "PAYLOAD_UNREADABLE" ? `A payload on "${topic.slice(0, 80)}" ${text}.` : text;
    const isRepeated = hold !== undefined && (packet ? code === "LINK_DOWN" : isStoredLater(code));
    if (isRepeated) return;
    this.#unmatched.add(delivery, { reason: message, timeMs: this.#host.clock.wallMs() });
    if (storeAt === "elsewhere") return;
    if (code === "QUEUE_FULL") this.#host.meter.count("tardigrade_plain_left_out_total");
    if (REPORTED_ONCE.includes(code)) this.#refuse(topic, code, message);
    else
      this.#caught(
        decoder,
        isTardigradeError(error) ? error : failureText(senderOfDelivery(delivery), error),
      );
    const device = isTardigradeError(error) ? error.context?.device : undefined;
    const sender = typeof device === "string" ? { device } : { topic };
    const plugin = /^(PLUGIN_|BREAKER_OPEN)/.test(code) ? decoder.component : undefined;
    if (!retain) this.#host.discards.add({ sender, count: 1, unit: "message", reason: message, plugin });
  }

  #refuse(key: string, code: ErrorCode, message: string): void {
    if (this.#refused.has(key)) return;
    if (this.#refused.size < REFUSED_MAX) this.#refused.add(key);
    this.#host.monitor.report(code, { component: "plain", message });
  }

  #caught({ component = "plain" }: Decoder, error: unknown): void {
    const message = messageOf(error);
    this.#host.monitor.report(isTardigradeError(error) ? error.code : "INTERNAL", { component, message });
  }
}

function decodeNow({ decode, delivery }: Heard): DecodeResult {
  return decode(delivery.topic, delivery.payload, optionsOf(delivery)) as DecodeResult;
}

function reads(decoder: Decoder, topic: string): boolean {
  return decoder.reads?.(topic) ?? decoder.filters.some((filter) => topicMatches(filter, topic));
}

/** A device's own log-in is the best name for a sender, because a client can change its id and its topics. */
function optionsOf({ retain, isLate, sender, clientId, topic }: Delivery): DecodeOptions {
  if (retain) return { isRetained: true };
  return {
    isRetained: false,
    isLate,
    sender: sender?.startsWith("device ") ? sender : `client ${clientId || topic}`,
  };
}
