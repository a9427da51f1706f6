/** One third-party MQTT device: takes what its messages say, and passes it on to its adapter. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Delivery } from "../../../io/seams.ts";
import { MODEL_VALUES_MAX, type StateModel } from "../../../model/device-model.ts";
import type { DoubtReason } from "../../../model/value-doubts.ts";
import { isOld } from "../../data/old-values.ts";
import type { ProxyHost, ProxyPort } from "../links/proxy-port.ts";
import { ClockBehind, ZonelessOrder } from "./clock-behind.ts";
import { type ControlledDevice, Controller } from "./controls.ts";
import type { Control, Decoded, DecodedState, Decoder } from "./decoder.ts";
import { DeviceValues, type Namer } from "./device-values.ts";
import { BridgedValues, type Freshness, ROUNDING_MS } from "./freshness.ts";
import type { KeptMessages } from "./kept-messages.ts";
import { type Arrival, type MessageTime, TOO_OLD, timeOfReading } from "./message-time.ts";
import { labelOf } from "./names.ts";
import { changesAmong } from "./sampled-states.ts";
import { type CheckedDevice, StoredStates } from "./stored-states.ts";
import { encoderOf, Switches } from "./switches.ts";

const UNTIMED = "Their samples have no valid time with a zone. Set the sensor's clock, or correct its codec.";
const TOO_LONG =
  "A stored sample can have a state's name of 24 bytes, and a text of 48. Shorten it in the codec.";
export const TOO_MANY =
  `The device already has the maximum of ${MODEL_VALUES_MAX} metrics, states or events. Choose the values ` +
  "to keep with a rule under plain.rules.";

export interface PlainDeviceOptions {
  readonly id: string;
  readonly host: ProxyHost & Namer;
  readonly decoder: Decoder;
  readonly messages: KeptMessages;
  readonly onReleased: () => void;
}

/** What is known about the device beside its messages. */
export interface Identity {
  readonly address: string | undefined;
  /** The id of its bridge. */
  readonly via: string | undefined;
}

export class PlainDevice implements ControlledDevice, CheckedDevice {
  readonly id: string;
  readonly app: string;
  readonly decoder: Decoder;
  readonly port: ProxyPort;
  readonly values: DeviceValues;
  readonly messages: KeptMessages;
  readonly controls = new Map<string, Control>();
  readonly switches: Switches;
  readonly states: Record<string, Value> = {};
  name = "";
  address: string | undefined;
  via: string | undefined;
  /** The name that has given `via`. */
  bridgeName: string | undefined;
  zoneMs?: number;
  readonly #host: ProxyHost;
  /** When each state was true. After a restart, the time of the newest reading stands in for that. */
  readonly #stateTimes = new Map<string, number>();
  /** The newest time that a live message had. */
  #newestMs: number;
  #zoneless: ZonelessOrder | undefined;
  /** Its value at the start, which is the time of the newest stored reading. */
  readonly #storedMs: number;
  #clockBehind: ClockBehind | undefined;
  /** It is made at the first write, because most devices never get one. */
  #controller: Controller | undefined;
  /** It exists only in a site whose nodes store states where they enter. */
  #stored: StoredStates | undefined;
  /** Most devices say it only when they start, so the stored one holds until then. */
  #version: string;
  #isReported = false;
  #hasMissedStates = false;
  #hasOverflowed = false;
  #hasDoubted = false;
  /** The last message with states was from a backlog. */
  #isOld = false;
  #bridged: BridgedValues | undefined;

  /** Throws DEVICE_LIMIT, or CONFIG_INVALID if the id is taken. */
  constructor({ id, host, decoder, messages, onReleased }: PlainDeviceOptions, { app }: Decoded) {
    this.id = id;
    this.app = app;
    this.decoder = decoder;
    this.messages = messages;
    this.#host = host;
    const silentSeconds = decoder.silentSecondsOf?.(app);
    this.port = host.device(
      id,
      {
        onWrite: (write) => this.#control().write(write),
        onCommand: (command, args, withinMs) => this.#control().command(command, args, withinMs),
        onReportWanted: () => {
          if (this.#stored === undefined || !host.serves(id)) return;
          if (this.#stored.isSettled) this.#takeStoredStates([]);
          this.#stored.repeat();
        },
        onReleased: () => {
          this.#stored?.settle();
          this.#clockBehind?.end();
          messages.clear();
          onReleased();
        },
      },
      { isFree: true, ...(silentSeconds && { silenceMs: 1000 * silentSeconds }) },
    );
    const known = host.known(id);
    this.#version = known?.version ?? "";
    this.values = new DeviceValues(known, host);
    this.switches = new Switches(known?.model?.switches);
    const newestMs = Math.max(0, ...Object.values(known?.values ?? {}).map(({ timeMs }) => timeMs));
    this.#newestMs = newestMs;
    this.#storedMs = newestMs;
    this.#loadStates();
  }

  /** Notes that another node has stored some of the device's states, so those of this object are outdated. */
  missedStates(): void {
    this.#stored?.settle();
    this.#hasMissedStates = true;
    this.#isReported = false;
    this.port.forgetReport?.();
  }

  modelOf(state: string): StateModel | undefined {
    return this.values.model.states.find(({ name }) => name === state);
  }

  /** Notes that the device's description has changed. */
  redeclared(): void {
    this.switches.lookAgain();
    if (this.#host.serves(this.id)) this.#controller?.timers.redeclared();
  }

  /**
   * Returns the message as the model sorts it. Readings go to their sensors' series, and numbers become states
   * if an earlier description declared them as such.
   */
  sorted(message: Decoded): Decoded {
    const former = message.formerStates?.filter((state) => this.values.hasState(state));
    const decoded = this.values.bySensors(
      this.id,
      former?.length ? { ...message, states: [...message.states, ...former] } : message,
    );
    if (!decoded.readings.some((reading) => this.values.isState(reading))) return decoded;
    const states = decoded.readings
      .filter((reading) => this.values.isState(reading))
      .map(
        ({ metric, field = metric, value }): DecodedState => ({
          name: metric,
          field,
          value,
          isUndeclared: true,
        }),
      );
    const readings = decoded.readings.filter((reading) => !this.values.isState(reading));
    return { ...decoded, readings, states: [...decoded.states, ...states] };
  }

  /** Adds the message's values to the model, and describes the device again if anything has changed. */
  describe(decoded: Decoded, { address, via = this.via }: Identity): void {
    const { values } = this;
    const { board, app, name, version = this.#version, isDiscovered } = decoded;
    const dropped = decoded.readings
      .map((reading) => values.dropSetting(reading))
      .filter((name) => name !== undefined);
    for (const state of dropped) delete this.states[state];
    for (const reading of decoded.readings) values.place(reading);
    if (name !== this.name) this.switches.lookAgain();
    let hasNewSwitch = false;
    for (const state of decoded.states) {
      const model = values.state(state);
      // A node that only stores this message may have to switch the device before its next one.
      if (model && state.control !== undefined) this.controls.set(model.name, state.control);
      if (
        model &&
        typeof state.value === "boolean" &&
        this.switches.take(
          model.name,
          state.control ?? encoderOf(this.decoder, { family: app, name, address }, model),
        )
      )
        hasNewSwitch = true;
    }
    for (const event of decoded.events ?? []) values.event(event);
    for (const event of decoded.possibleEvents ?? []) values.event(event);
    const isSame =
      name === this.name && version === this.#version && address === this.address && via === this.via;
    if (!values.takeChanged() && isSame && !hasNewSwitch) return;
    [this.name, this.#version, this.address, this.via] = [name, version, address, via];
    values.absorb(this.#host.known(this.id)?.model);
    const { metrics, states, events } = values.model;
    this.port.describe({
      board,
      app,
      version,
      label: labelOf(name),
      commands: ["set"],
      metrics,
      ...(states.length === 0 ? {} : { states }),
      ...(events.length === 0 ? {} : { events }),
      ...(this.switches.all.length > 0 && { switches: this.switches.all }),
      ...(address === undefined ? {} : { address }),
      ...(via === undefined ? {} : { via }),
      ...(isDiscovered ? { isDiscovered } : {}),
    });
    this.#isReported = false;
    if (dropped.length > 0 && this.#host.serves(this.id)) this.storeStates();
  }

  freshnessOf(decoded: Decoded, arrivedMs: number): Freshness {
    return decoded.cached === undefined ? "fresh" : this.#bridgedValues().freshnessOf(decoded, arrivedMs);
  }

  /** Returns a bridge's cache without the readings that the gateway has had. */
  withMissed(decoded: Decoded): Decoded {
    return { ...decoded, readings: this.#bridgedValues().missedOf(decoded.readings) };
  }

  /** Passes on readings that are not live. It must come before hear() and store(). */
  doubt({ readings, cached }: Decoded, reason: DoubtReason): void {
    // A report that follows the bridge's start has new values among those of the cache.
    const isReport = reason === "reloaded" && cached?.isHeard === true;
    const placed = readings
      .filter((reading) => !isReport || this.#bridgedValues().mayBeOutdated(reading))
      .flatMap((reading) => this.values.place(reading) ?? []);
    const values = Object.fromEntries(placed.map(({ metric, value }) => [metric.name, value]));
    if (placed.length > 0)
      this.port.observed?.({ states: {}, doubtful: { reason, readings: values, isReport } });
  }

  /** Passes on the readings of a fresh message, whichever node stores them. So its states never come without them. */
  hear({ readings, failed = [], cached }: Decoded, time: MessageTime, arrivedMs: number): void {
    for (const metric of time.isTooOld ? [] : failed)
      this.port.measured?.(metric, Number.NaN, time.timeMs ?? arrivedMs);
    for (const reading of readings) {
      const placed = this.values.place(reading);
      const own = reading.timeMs === undefined ? time : timeOfReading(reading.timeMs, arrivedMs);
      const { timeMs = arrivedMs } = own;
      if (placed !== undefined && !own.isTooOld && isPresent("fresh", cached, arrivedMs - timeMs))
        this.port.measured?.(placed.metric.name, placed.value, timeMs);
    }
  }

  /** Stores the message's readings and events. It must come before report(), which changes the states. */
  store(
    { readings, states, failed = [], events = [], untimed = 0 }: Decoded,
    { time, arrivedMs, isLate, defaultMs, receipt }: Storing,
  ): void {
    const { id, port, values } = this;
    const [leftOut, counts] = [[] as string[], { late: 0, old: 0 }];
    const timeOf = (own: MessageTime): number | undefined | "old" => {
      const isUntimed = isLate && !own.isTooOld && own.timeMs === undefined;
      if (own.isTooOld) counts.old += 1;
      else if (isUntimed) counts.late += 1;
      port.setLate?.(isUntimed);
      return own.isTooOld ? "old" : (own.timeMs ?? defaultMs);
    };
    // A value can arrive within the millisecond that it states.
    const isDeviceTime = ({ timeMs }: MessageTime, statedMs: number | undefined): boolean =>
      timeMs !== undefined && (timeMs !== arrivedMs || timeMs === statedMs);
    for (const reading of readings) {
      const placed = values.place(reading);
      const own = reading.timeMs === undefined ? time : timeOfReading(reading.timeMs, arrivedMs);
      const timeMs = timeOf(own);
      if (placed === undefined) leftOut.push(reading.metric);
      else if (timeMs !== "old")
        port.reading(placed.metric.name, placed.value, timeMs, isDeviceTime(own, reading.timeMs), false);
    }
    for (const metric of time.isTooOld ? [] : failed) {
      // One failed reading ends the last value, so a sensor that is gone for good does not fill the history.
      const last = this.#host.known(id)?.values?.[metric];
      if (last !== undefined && Number.isFinite(last.value) && last.timeMs <= (time.timeMs ?? arrivedMs))
        port.failed?.(metric, time.timeMs ?? defaultMs, isDeviceTime(time, undefined));
    }
    for (const event of events) {
      const name = values.event(event)?.name;
      const own = event.timeMs === undefined ? time : timeOfReading(event.timeMs, arrivedMs);
      const timeMs = timeOf(own);
      if (name === undefined) leftOut.push(event.name);
      else if (timeMs !== "old") port.event(name, event.value, timeMs, isDeviceTime(own, event.timeMs));
    }
    port.setLate?.(false);
    if (time.isDoubtful && !this.#hasDoubted) {
      this.#hasDoubted = true;
      this.#host.monitor.report("CLOCK_DRIFT", {
        component: "plain",
        device: id,
        message: `${id}: ${time.note}`,
      });
    }
    if (counts.late > 0) port.cameLate?.(counts.late);
    if (counts.old > 0)
      this.#host.discards.add({
        sender: { device: id },
        count: counts.old,
        unit: "reading",
        reason: TOO_OLD,
      });
    this.#storeSampledStates(states, time.timeMs ?? arrivedMs);
    if (untimed > 0)
      this.#host.discards.add({ sender: { device: id }, count: untimed, unit: "reading", reason: UNTIMED });
    if (receipt && counts.old + leftOut.length > 0) receipt.loss = counts.old > 0 ? TOO_OLD : TOO_MANY;
    this.#leftOut(leftOut);
  }

  #storeSampledStates(states: readonly DecodedState[], messageMs: number): void {
    if (!states.some(({ isSample }) => isSample)) return;
    for (const [name, all] of Map.groupBy(states, (state) => this.values.state(state)?.name)) {
      if (name === undefined) continue;
      const samples = all.flatMap(({ isSample, value, timeMs = 0 }) => (isSample ? { value, timeMs } : []));
      const live = all.find(({ isSample }) => !isSample);
      const value = live?.value ?? this.states[name];
      const timeMs = live ? messageMs : this.#stateTimeOf(name);
      const count = changesAmong(samples, value === undefined ? undefined : { value, timeMs }).filter(
        (change) => this.port.pastState?.(name, change.value, change.timeMs) === false,
      ).length;
      if (count > 0)
        this.#host.discards.add({
          sender: { device: this.id },
          count,
          unit: "change",
          state: name,
          reason: TOO_LONG,
        });
    }
  }

  /** Returns when a state was last reported. After a start, only the time of the last stored report is known. */
  #stateTimeOf(name: string): number {
    return this.#stateTimes.get(name) ?? this.#host.known(this.id)?.reportedMs ?? 0;
  }

  /** Returns the message as a report if only an unchanged one could be its bridge's cache. */
  withOrigin(decoded: Decoded): Decoded {
    if (!decoded.cached?.isOnlyIfUnchanged) return decoded;
    const { cached: _, ...report } = decoded;
    return decoded.states.every((state) => this.states[this.values.state(state)?.name ?? ""] === state.value)
      ? decoded
      : report;
  }

  /** Returns the message without the events that it only repeats. */
  withNewEvents(decoded: Decoded): Decoded {
    if (!decoded.events?.some(({ countedBy }) => countedBy !== undefined)) return decoded;
    const events = decoded.events.filter(({ countedBy }) => {
      const count = decoded.states.find(({ field }) => field === countedBy);
      return count === undefined || this.states[this.values.state(count)?.name ?? ""] !== count.value;
    });
    return { ...decoded, events };
  }

  /** Returns whether a message that was sent just now states a time without a zone from before its last one. */
  isOvertaken({ time }: Decoded, arrivedMs: number): boolean {
    if (time === undefined || time.hasZone) return false;
    this.#zoneless ??= new ZonelessOrder();
    return this.#zoneless.isOvertaken(time.ms, arrivedMs);
  }

  /** Returns the time of a live message. That is its arrival if the device's clock has fallen back. */
  timeOfLive(decoded: Decoded, stated: MessageTime, arrivedMs: number): MessageTime {
    const { states, time, readings, mayBeResent } = decoded;
    // Some of its readings are timed by their arrival, so the stored time says nothing about its clock.
    if (time === undefined && readings.length > 0 && this.#newestMs === this.#storedMs) this.#newestMs = 0;
    if (time === undefined || stated.isTooOld) return stated;
    const { timeMs = arrivedMs } = stated;
    if (timeMs >= Math.min(this.#newestMs - ROUNDING_MS, arrivedMs)) {
      this.#clockBehind?.end();
      this.#clockBehind = undefined;
      this.#newestMs = timeMs;
      return stated;
    }
    const losesState = states.some((state) => {
      const name = this.values.state(state)?.name ?? "";
      return timeMs < (this.#stateTimes.get(name) ?? 0) && this.states[name] !== state.value;
    });
    this.#clockBehind ??= new ClockBehind(this.id, this.#host.monitor);
    // A sender that repeats whole batches also repeats states that have changed since.
    if (!this.#clockBehind.isPresent(timeMs, arrivedMs, losesState && !mayBeResent)) return stated;
    this.#newestMs = arrivedMs;
    return { note: "The device's clock has fallen back, so the time of arrival counts." };
  }

  /** `timeMs` is when the message's states were true. An older message does not replace a newer one's. */
  report({ states, cached, uptimeMs }: Decoded, timeMs: number, { live, doubt, storeAt }: Reporting): void {
    const sorted: Partial<Record<"fresh" | "late" | "doubtful", Record<string, Value>>> = {};
    const put = (kind: keyof typeof sorted, name: string, value: Value): void => {
      sorted[kind] ??= {};
      sorted[kind][name] = value;
    };
    let hasRestarted = false;
    const [taken, leftOut, answers] = [[] as string[], [] as string[], [] as string[]];
    const nowMs = this.#host.clock.wallMs();
    if (this.#hasMissedStates) this.#loadStates();
    for (const state of states) {
      const name = this.values.state(state)?.name;
      if (name === undefined) {
        leftOut.push(state.name);
        continue;
      }
      const ownMs = Math.min(state.timeMs ?? timeMs, timeMs);
      // A clock that was set back must not freeze the state.
      const knownMs = state.isSample ? this.#stateTimeOf(name) : (this.#stateTimes.get(name) ?? 0);
      if (ownMs < knownMs && knownMs <= nowMs) continue;
      this.#stateTimes.set(name, ownMs);
      const isAnswer = live !== undefined && this.#isAnswer(name, state, cached);
      const isFresh = isAnswer || (doubt !== "repeated" && isPresent(live, cached, nowMs - ownMs));
      const isInDoubt = doubt !== undefined || (live !== undefined && !isFresh);
      if (isAnswer) answers.push(name);
      else if (isInDoubt) put("doubtful", name, state.value);
      if (isFresh || !isInDoubt) put(isFresh ? "fresh" : "late", name, state.value);
      // A default may be months old. Only a change to it shows a restart.
      if (state.isDefault && this.states[name] === !state.value) hasRestarted = true;
      if (this.states[name] !== state.value) this.#isReported = false;
      this.states[name] = state.value;
      taken.push(name);
    }
    if (this.#stored?.isSettled && states.length > 0) this.#takeStoredStates(taken);
    if (storeAt !== "elsewhere") this.#leftOut(leftOut);
    const { fresh, late, doubtful } = sorted;
    const isNow = live === "fresh" && !isOld(nowMs - timeMs);
    const startedMs = isNow ? (uptimeMs ?? (hasRestarted ? 0 : undefined)) : undefined;
    if (fresh !== undefined) this.#controller?.observed(fresh);
    if ((fresh ?? late ?? doubtful ?? startedMs) !== undefined) {
      const isUpToDate = live !== undefined && cached?.round === "repeated";
      const isReport = doubt === "reloaded" && cached?.isHeard === true;
      this.port.observed?.({
        states: fresh ?? {},
        uptimeMs: startedMs,
        late,
        answers,
        doubtful: doubtful && { reason: doubt ?? "late", states: doubtful, isUpToDate, isReport },
        isOld: isOld(nowMs - timeMs),
      });
    }
    if (states.length === 0) return;
    const wasOld = this.#isOld;
    this.#isOld = isOld(nowMs - timeMs);
    if (this.#isReported && (!wasOld || this.#isOld)) return;
    if (storeAt !== undefined) this.#stored ??= new StoredStates(this.#host, this);
    this.#stored?.changed();
    if (storeAt !== "elsewhere") return this.storeStates();
    this.port.forgetReport?.(this.#readOnly());
    this.#isReported = true;
  }

  storeStates(): void {
    this.port.report(this.states, this.#readOnly(), this.#isOld);
    this.#isReported = true;
  }

  /** Takes what other nodes may have stored meanwhile, except for the states that were just sent. */
  #takeStoredStates(sent: readonly string[]): void {
    const known = this.#host.known(this.id);
    for (const { name } of known?.model?.states ?? []) {
      const value = known?.reported?.[name];
      if (value === undefined || typeof value === "function" || value === this.states[name]) continue;
      if (sent.includes(name)) this.#isReported = false;
      else this.states[name] = value;
    }
  }

  /** A device that has a topic for each state does not repeat them all for a node that begins to serve it. */
  #loadStates(): void {
    const known = this.#host.known(this.id);
    this.#hasMissedStates = false;
    for (const { name } of known?.isRemoved ? [] : (known?.model?.states ?? [])) {
      const value = known?.reported?.[name];
      if (value === undefined || typeof value === "function") continue;
      this.states[name] = value;
      if (!this.#stateTimes.has(name)) this.#stateTimes.set(name, this.#storedMs);
    }
  }

  /** A bridge's answer may look like its cache, but a device that it has not heard has not answered. */
  #isAnswer(name: string, { field = name, value }: DecodedState, cached: Decoded["cached"]): boolean {
    if (!cached?.isHeard) return false;
    return cached.asked?.includes(field) || (this.#controller?.isAnswer(name, value) ?? false);
  }

  #bridgedValues(): BridgedValues {
    this.#bridged ??= new BridgedValues(this.#host, this);
    return this.#bridged;
  }

  #control(): Controller {
    this.#controller ??= new Controller(this.#host, this);
    return this.#controller;
  }

  #readOnly(): string[] {
    return this.values.model.states.filter(({ isReadOnly }) => isReadOnly).map(({ name }) => name);
  }

  #leftOut(names: readonly string[]): void {
    if (names.length === 0) return;
    const { meter, discards, monitor } = this.#host;
    const listed = `${names.slice(0, 3).join(", ")}${names.length > 3 ? " and others" : ""}`;
    const reason = `These values are not stored: ${listed}. ${TOO_MANY}`;
    meter.count("tardigrade_plain_metrics_left_out_total", undefined, names.length);
    discards.add({ sender: { device: this.id }, count: names.length, unit: "reading", reason });
    if (!this.#hasOverflowed)
      monitor.report("READINGS_DISCARDED", { component: "plain", device: this.id, message: reason });
    this.#hasOverflowed = true;
  }
}

export interface Reporting {
  /** It is absent unless the message was published just now, and this node attends to the device. */
  readonly live?: Freshness | undefined;
  readonly doubt?: DoubtReason | undefined;
  /** It is absent unless the node that the device is connected to stores its states. */
  readonly storeAt?: Delivery["storeAt"];
}

/** A bridge says itself whether a message is new, so its clock may be off. Otherwise an old time shows a backlog. */
function isPresent(live: Freshness | undefined, cached: Decoded["cached"], ageMs: number): boolean {
  return live === "fresh" && (cached !== undefined || !isOld(ageMs));
}

export interface Storing extends Arrival {
  readonly time: MessageTime;
  readonly receipt?: Delivery["receipt"];
  /** The time of values that have none. It is undefined for now. */
  readonly defaultMs: number | undefined;
}
