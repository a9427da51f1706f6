/**
 * The third-party MQTT devices of this node. It finds the device of each decoded message, and decides whether
 * this node stores the message and whether the message shows that the device is alive.
 *
 * A retained message says what was true, but not when. Its states count. Its readings and events do not, or
 * each restart of the gateway would store them again with a new time.
 */

import { DISK_FAILURES, ignoring, OUTAGES } from "../../../../protocols/dropped-errors.ts";
import { messageOf, TardigradeError } from "../../../../protocols/error.ts";
import { guarded } from "../../../io/boundary.ts";
import type { Delivery, Dispose } from "../../../io/seams.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import {
  type Decode,
  type Decoded,
  type Decoder,
  type DeviceAddress,
  deviceIdOf,
  type IdentifyOptions,
  isEmpty,
  listOf,
} from "./decoder.ts";
import { DeviceValues, type Namer } from "./device-values.ts";
import { doubtAbout } from "./freshness.ts";
import { type KeptMessage, KeptMessages, keptMessagesAllowance } from "./kept-messages.ts";
import { type MessageTime, timeOfMessage } from "./message-time.ts";
import { MissedMessages } from "./missed-messages.ts";
import { DeviceNames } from "./names.ts";
import { PlainDevice } from "./plain-device.ts";
import { Reachability } from "./reachability.ts";
import { Repeats } from "./repeats.ts";
import { Reserve, type TimedValue } from "./reserve.ts";
import { traceContextOf } from "./trace-context.ts";
import { UnattendedStates } from "./unattended-states.ts";

const GONE_MAX = 10_000;
/** Descriptions come in bursts, so messages are decoded again this long after the first. */
const REPLAY_MS = 50;
const RETAINED = "The message was retained, so its states count, but its readings and events do not.";
const REPEATED = "The message repeats values that were sent before, so they are not stored again.";

/** One message, and how it is decoded. */
export interface Received {
  readonly decoder: Decoder;
  readonly decode: Decode;
  readonly delivery: Delivery;
  /** How long ago the message arrived. */
  readonly waitedMs: number;
  /** It has spent that time waiting for a shared sync (waiting-readings.ts). */
  readonly isBatched?: boolean;
}

interface Named {
  readonly name: string;
  readonly address?: string;
}

export class PlainDevices {
  readonly #host: ProxyHost & Namer;
  readonly #devices = new Map<string, PlainDevice>();
  readonly #names = new Map<string, DeviceNames>();
  readonly #reachability: Reachability;
  /**
   * Devices whose last will came before their first message. A broker sends retained messages in any order.
   */
  readonly #gone = new Set<string>();
  readonly #redeclared = new Set<PlainDevice>();
  readonly #allowance = keptMessagesAllowance();
  readonly #repeats: Repeats;
  readonly #missed: MissedMessages;
  readonly #reserve: Reserve;
  readonly #unattended: UnattendedStates;
  #stopReplay: Dispose | undefined;

  constructor(host: ProxyHost & Namer) {
    this.#host = host;
    this.#reachability = new Reachability(host);
    this.#repeats = new Repeats(host);
    this.#missed = new MissedMessages(host);
    this.#reserve = new Reserve(host);
    this.#unattended = new UnattendedStates(host);
  }

  close(): void {
    this.#reserve.close();
    this.#missed.close();
    this.#reachability.close();
    this.#unattended.close();
    this.#stopReplay?.();
  }

  get(id: string): PlainDevice | undefined {
    return this.#devices.get(id);
  }

  /** Publishes the requests for a device's states. It may have sent nothing since this node began to serve it. */
  ask(id: string, states: readonly string[], decoders: readonly Decoder[]): void {
    const { app: family = "", label, model } = this.#host.known(id) ?? {};
    const name = this.#devices.get(id)?.name || label;
    if (!name || model === undefined) return;
    const fields = (model.states ?? []).flatMap(({ name, field = name }) =>
      states.includes(name) ? field : [],
    );
    const asked = { family, name, fields, switchTopic: model.switches?.[0]?.topic };
    const questions = decoders.flatMap((decoder) => decoder.questionsOf?.(asked) ?? []);
    for (const { topic, payload } of questions) this.#host.broker.publish(topic, payload);
    // A device with a relay has mains power, so it does not sleep.
    if (questions.some(({ isAlwaysAnswered = asked.switchTopic !== undefined }) => isAlwaysAnswered))
      this.#reachability.asked(family, id);
  }

  /** Returns the id of a device that has one already. */
  knownId(family: string, device: Named): string | undefined {
    return this.#namesOf(family).knownId(device);
  }

  isStored(family: string, address: string): boolean {
    const id = this.knownId(family, { name: "", address });
    const known = id === undefined ? undefined : this.#host.known(id);
    return known !== undefined && !known.isRemoved;
  }

  identify(family: string, devices: readonly DeviceAddress[], options: IdentifyOptions = {}): void {
    for (const id of this.#namesOf(family).identify(devices, options)) this.#host.remove(id);
  }

  remove(family: string, device: Named): void {
    const id = this.knownId(family, device);
    if (id !== undefined) this.#host.remove(id);
  }

  redeclared(family: string, named: Named): void {
    const device = this.#devices.get(this.knownId(family, named) ?? "");
    if (device === undefined) return;
    device.redeclared();
    this.#redeclared.add(device);
    this.#stopReplay ??= this.#host.clock.alarm(REPLAY_MS, () => this.#replay());
  }

  /**
   * Returns a promise that the message is on the disk, if its sender waits for that. Throws if this node
   * should store the message and cannot.
   */
  take(decoded: Decoded, received: Received): Promise<void> | undefined {
    const { delivery, waitedMs } = received;
    const { retain, storeAt, hold } = delivery;
    if (isEmpty(decoded)) return void this.#keepUnused(decoded, received);
    const { storing } = this.#host;
    const hasValues = !retain && decoded.readings.length + (decoded.events?.length ?? 0) > 0;
    const id = this.#idOf(decoded, { retain, hasValues });
    if (id === undefined) return undefined;
    this.#followReachability(id, decoded, delivery);
    const isAttended = storing.attendsTo(id, delivery);
    // While the message waited for this node to start, the device's previous owner may have stored it.
    const isOwn = isAttended && !storing.hasGainedWithin(waitedMs);
    const isStoredHere = hasValues && (storeAt === undefined ? isOwn : storeAt === "here");
    if (isStoredHere && storing.isShedding) {
      // A sender that waits is disconnected in its turn, after the acknowledgements that it is due.
      if (hold === undefined) delivery.shed?.();
      const message = "This node cannot store readings. Connect the device to another node.";
      throw new TardigradeError("DISK_FULL", message, { context: { component: "plain", device: id } });
    }
    // This sender cannot wait for room. If its message were queued, each further attempt would be stored too.
    if (delivery.receipt !== undefined && storing.isFull)
      throw new TardigradeError("DISK_FULL", "The gateway's disk is full. Make room, and send this again.");
    if (hasValues && !isStoredHere && storeAt === undefined) this.#keepInReserve(id, decoded, received);
    const statesAt = storing.storesStatesAtEntry(delivery) ? storeAt : undefined;
    const takesStates = isAttended || (statesAt === "here" && decoded.states.length > 0);
    if (takesStates) this.#unattended.store(id);
    else this.#leaveToOwner(id, decoded, received);
    if (!takesStates && !isStoredHere) return undefined;
    const isLastWill = decoded.presence === "offline" && !hasValues;
    // The last will of a device that is gone makes no device.
    if (isLastWill && !this.#devices.has(id)) {
      if (this.#gone.size < GONE_MAX) this.#gone.add(id);
      const known = this.#host.known(id);
      if (known?.model !== undefined && !known.isRemoved) this.#host.wasGone?.(id);
      return undefined;
    }
    const device = this.#devices.get(id) ?? this.#welcome(id, decoded, received.decoder);
    return this.#apply(device, decoded, received, { isAttended, isStoredHere, statesAt });
  }

  /** Returns the device if this node simply stores its message, so that nothing of take() is needed. */
  takerOfPlanned(id: string, { delivery, waitedMs }: Received): PlainDevice | undefined {
    const { storeAt, isFromOtherNode, traceparent, isRedelivered } = delivery;
    const { storing, serves } = this.#host;
    if (storeAt === "elsewhere" || isFromOtherNode || traceparent !== undefined || isRedelivered)
      return undefined;
    return serves(id) && !storing.isShedding && !storing.hasGainedWithin(waitedMs)
      ? this.#devices.get(id)
      : undefined;
  }

  #apply(
    device: PlainDevice,
    message: Decoded,
    received: Received,
    { isAttended, isStoredHere, statesAt, wasUnattended = false }: Duties,
  ): Promise<void> | undefined {
    const { delivery, waitedMs } = received;
    const { retain, isLate = false, isRedelivered = false, hold, receipt } = delivery;
    const takesStates = isAttended || statesAt === "here";
    if (!takesStates) device.missedStates();
    const decoded = device.withNewEvents(device.withOrigin(this.#describe(device, message)));
    const arrivedMs = this.#host.clock.wallMs() - waitedMs;
    const isCopy = isStoredHere && this.#repeats.isCopy(device, decoded, waitedMs);
    const byBridge = retain || isRedelivered ? "fresh" : device.freshnessOf(decoded, arrivedMs);
    const freshness = isCopy ? "repeated" : byBridge;
    this.#present(device, decoded, { retain, isAlive: !retain && freshness === "fresh" });
    const stated = retain ? {} : timeOfMessage(device, decoded.time, { arrivedMs, isLate });
    const isNew = !retain && !isLate && !isRedelivered;
    const isOvertaken = isNew && freshness === "fresh" && device.isOvertaken(decoded, arrivedMs);
    const live = isNew && !isOvertaken && !wasUnattended ? freshness : undefined;
    const time = live === "fresh" ? device.timeOfLive(decoded, stated, arrivedMs) : stated;
    const isStored = isStoredHere && freshness !== "repeated";
    const doubt = isOvertaken ? "late" : doubtAbout(decoded, byBridge, delivery);
    // The original of a copy may still be on its way to the disk.
    const isAwaited = (isStored || isCopy) && hold !== undefined;
    if (isAwaited) device.port.reserve();
    device.port.setPatient?.(delivery.isPatient === true, received.isBatched ? waitedMs : 0);
    const statesMs = isRedelivered || time.isTooOld ? undefined : (time.timeMs ?? arrivedMs);
    const defaultMs = waitedMs > 0 ? arrivedMs : undefined;
    const outline = {
      readings: decoded.readings.length + (decoded.failed?.length ?? 0),
      timeMs: time.timeMs ?? defaultMs,
      isDeviceTime: (time.timeMs ?? arrivedMs) !== arrivedMs,
    };
    device.port.message(outline, () => {
      if (doubt !== undefined && !retain && (isStored || doubt === "reloaded")) device.doubt(decoded, doubt);
      if (isAttended && live === "fresh" && doubt !== "repeated") device.hear(decoded, time, arrivedMs);
      if (isStored) {
        device.port.setTrace?.(traceContextOf(delivery));
        const news = freshness === "old" && decoded.cached?.round ? device.withMissed(decoded) : decoded;
        device.store(
          this.#missed.withoutStored(device, this.#repeats.withoutStored(device, news), delivery),
          {
            time,
            arrivedMs,
            isLate,
            defaultMs,
            receipt,
          },
        );
        this.#repeats.remember(device, decoded, waitedMs);
        device.port.setTrace?.(undefined);
      }
      if (takesStates && statesMs !== undefined)
        device.report(decoded, statesMs, { live: isAttended ? live : undefined, doubt, storeAt: statesAt });
    });
    const unstored = retain ? RETAINED : freshness === "repeated" ? REPEATED : undefined;
    this.#keep(device, decoded, received, { unstored, time, statesMs });
    if (receipt !== undefined && decoded.states.length > 0)
      return device.port.stored().then(() => this.#host.statesStored(device.id));
    return isAwaited ? device.port.stored() : undefined;
  }

  /** Every node does this, because the devices behind one bridge may have several owners. */
  #followReachability(
    id: string,
    { app, presence, cached, isOfBridge }: Decoded,
    { retain, isLate }: Delivery,
  ): void {
    if (!retain && !isLate && presence !== "offline") {
      if (cached?.round === undefined || cached.isHeard) this.#reachability.heard(app, id);
      this.#reachability.heard(app, this.#devices.get(id)?.via);
    }
    if (isOfBridge && presence === "offline" && this.#host.known(id)) this.#host.reachable?.(id, false);
    if (presence !== undefined) this.#reachability.changed(app, id, presence === "online");
  }

  /** Returns undefined for a message that is to be skipped. Throws DEVICE_ID_INVALID. */
  #idOf(
    { app, name, device: plain, address, isDiscovered, isNameShared = isDiscovered }: Decoded,
    { retain, hasValues }: { readonly retain: boolean; readonly hasValues: boolean },
  ): string | undefined {
    const names = this.#namesOf(app);
    const id = names.idOf({ name, plain, address, isNameShared });
    if (id === "") {
      if (!hasValues) return undefined;
      throw new TardigradeError(
        "DEVICE_ID_INVALID",
        "The device's name has no letter or digit. Rename the device.",
      );
    }
    // The broker still retains what the device published under its former name.
    if (retain && address === undefined && names.isFormer(id, name)) return undefined;
    if (!isDiscovered) names.rename(id, name);
    return id;
  }

  /** Returns the message as the device's model sorts its values. */
  #describe(device: PlainDevice, message: Decoded): Decoded {
    const { app, via: bridge, isDiscovered } = message;
    const names = this.#namesOf(app);
    let via: string | undefined;
    if (bridge !== undefined && isDiscovered) via = names.knownId({ name: "", address: bridge });
    else if (bridge !== undefined && bridge !== device.bridgeName)
      via = names.idOf({ name: bridge, plain: deviceIdOf(app, bridge) }) || undefined;
    device.bridgeName = bridge ?? device.bridgeName;
    if (via !== undefined && via !== device.via) this.#reachability.moved(device.id, device.via, via);
    const decoded = device.sorted(message);
    device.describe(decoded, { address: names.addressOf(device.id), via });
    return decoded;
  }

  #present(
    { id, port }: PlainDevice,
    { presence }: Decoded,
    { retain, isAlive }: { readonly retain: boolean; readonly isAlive: boolean },
  ): void {
    const wasGone = this.#gone.delete(id) && retain && presence === undefined;
    if (presence !== undefined || wasGone) port.hasLastWill();
    const isUp = presence !== "offline" && !wasGone;
    if (!isUp) port.offline();
    // After a restart of the broker, a device that has reconnected first has only this to say that it is back.
    else if (isAlive || (presence === "online" && port.isGone?.())) port.heard();
  }

  /** A message without values makes no device, but it is shown for a device that exists. */
  #keepUnused(decoded: Decoded, received: Received): void {
    const device = this.#devices.get(this.knownId(decoded.app, decoded) ?? "");
    if (device !== undefined)
      this.#keep(device, decoded, received, {
        unstored: undefined,
        time: {},
        statesMs: this.#host.clock.wallMs(),
      });
  }

  #keep(
    device: PlainDevice,
    decoded: Decoded,
    { decoder, decode, delivery: { topic, payload, retain }, waitedMs }: Received,
    { unstored, time, statesMs }: Outcome,
  ): void {
    device.messages.add({
      topic,
      payload,
      timeMs: this.#host.clock.wallMs() - waitedMs,
      isRetained: retain,
      statesMs,
      decode: decoder.isSlow ? decoded : decode,
      note: unstored ?? time.note,
      isStored: unstored === undefined && time.isTooOld !== true,
    });
  }

  /** Decodes the last messages again for their states, so that it does not matter what arrived first. */
  #replay(): void {
    this.#stopReplay = undefined;
    for (const device of this.#redeclared) {
      this.#redeclared.delete(device);
      if (this.#devices.get(device.id) !== device || this.#host.known(device.id)?.isRemoved) continue;
      const replay = guarded((message: KeptMessage) => this.#reportAgain(device, message), {
        reports: this.#host.monitor,
        component: "plain",
        senderOf: ({ topic }) => `${device.id} on "${topic}"`,
      });
      for (const message of device.messages.lastOfTopics) replay(message);
    }
  }

  #reportAgain(device: PlainDevice, message: KeptMessage): void {
    const decoded = this.decodedAgain(device, message);
    if (decoded === undefined || isEmpty(decoded)) return;
    const described = this.#describe(device, decoded);
    if (this.#host.serves(device.id) && message.statesMs !== undefined)
      device.report(described, message.statesMs, {});
  }

  /** Returns what a kept message says about the device, by its current description. */
  decodedAgain(
    device: PlainDevice,
    {
      topic,
      payload,
      decode,
    }: { readonly topic: string; readonly payload: Uint8Array; readonly decode: Decode | Decoded },
  ): Decoded | undefined {
    if (typeof decode !== "function") return decode;
    const result = decode(topic, payload, { isReplay: true });
    const all = result instanceof Promise ? [] : listOf(result);
    return all.find((decoded) => this.knownId(decoded.app, decoded) === device.id);
  }

  /** Keeps a message's states in case the device has no owner that gets them. */
  #leaveToOwner(id: string, decoded: Decoded, received: Received): void {
    const { delivery, decoder } = received;
    if (decoded.states.length > 0) this.#devices.get(id)?.missedStates();
    if (delivery.retain || delivery.isRedelivered) return;
    const store = (waitedMs: number): void => {
      const device = this.#devices.get(id) ?? this.#welcome(id, decoded, decoder);
      const duties = { isAttended: true, isStoredHere: false, wasUnattended: true };
      void this.#apply(device, decoded, { ...received, waitedMs }, duties);
    };
    this.#unattended.add(id, { decoded, delivery, store }, received.waitedMs);
  }

  #keepInReserve(id: string, decoded: Decoded, { decoder, delivery, waitedMs }: Received): void {
    const { isLate = false } = delivery;
    const arrivedMs = this.#host.clock.wallMs() - waitedMs;
    const values = this.#devices.get(id)?.values ?? new DeviceValues(this.#host.known(id), this.#host);
    const time = timeOfMessage({}, decoded.time, { arrivedMs, isLate });
    const readings = values.bySensors(id, decoded).readings.flatMap((reading) => {
      const placed = values.isState(reading) ? undefined : values.place(reading);
      const timeMs = reading.timeMs ?? time.timeMs ?? arrivedMs;
      return placed === undefined
        ? []
        : [{ metric: placed.metric.name, value: placed.value, timeMs, reading }];
    });
    const store = (missing: readonly TimedValue[], stepMs: number): void => {
      // The history cannot tell whether an event is stored, unless readings came with it.
      if (missing.length === 0 && readings.length > 0) return;
      const lost = readings.filter((one) => missing.includes(one)).map(({ reading }) => reading);
      try {
        const device = this.#devices.get(id) ?? this.#welcome(id, decoded, decoder);
        const described = device.withNewEvents(this.#describe(device, decoded));
        // Many messages leave the reserve at once, and none may be dropped for that.
        device.port.reserve();
        const defaultMs = arrivedMs + stepMs;
        const news = this.#missed.withoutStored(device, { ...described, readings: lost }, delivery);
        device.store(news, { time, arrivedMs: defaultMs, isLate, defaultMs });
        device.port.stored().catch(ignoring(OUTAGES, DISK_FAILURES));
      } catch (error) {
        const reason = messageOf(error);
        const count = lost.length + (decoded.events?.length ?? 0);
        this.#host.discards.add({ sender: { device: id }, count, unit: "reading", reason });
      }
    };
    this.#reserve.add({ device: id, isLate, readings, store });
  }

  /** Adds a device that was never heard. Throws DEVICE_LIMIT, or CONFIG_INVALID if its id is taken. */
  #welcome(id: string, decoded: Decoded, decoder: Decoder): PlainDevice {
    const onReleased = (): void => void this.#devices.delete(id);
    const messages = new KeptMessages(this.#allowance);
    const device = new PlainDevice({ id, host: this.#host, decoder, messages, onReleased }, decoded);
    this.#devices.set(id, device);
    return device;
  }

  #namesOf(family: string): DeviceNames {
    const names = this.#names.get(family) ?? new DeviceNames(family, this.#host);
    this.#names.set(family, names);
    return names;
  }
}

interface Outcome {
  /** Why the message's readings and events were not stored. */
  readonly unstored: string | undefined;
  readonly time: MessageTime;
  readonly statesMs: number | undefined;
}

interface Duties {
  /** This node keeps the device's presence, and sees to it that its states are stored. */
  readonly isAttended: boolean;
  readonly isStoredHere: boolean;
  /** It is absent if the node that attends to the device stores the states. */
  readonly statesAt?: Delivery["storeAt"];
  /** The message came before this node attended to the device, so it answers none of this node's writes. */
  readonly wasUnattended?: boolean;
}
