/** A decoder turns the messages of a third-party device into readings, states and events, and back. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { withoutEnding } from "../../../../protocols/trim.ts";
import type { Clock } from "../../../io/seams.ts";
import type { Accepted, MetricMeaning, MetricModel, WordPair } from "../../../model/device-model.ts";
import type { Supervisor } from "../../../model/service/recovery.ts";
import type { BirthMessage } from "./birth-message.ts";
import type { PayloadTime } from "./payload-time.ts";

/** Where in a device's messages a value comes from. */
export interface Source {
  /** Two values with different fields never share a series. The default is the value's name. */
  readonly field?: string;
  /** The place in this payload, if it is not the field. Only `tardi device inspect` uses it. */
  readonly path?: string;
  /** What the device calls the value for people, if that is not its name. */
  readonly label?: string;
}

/** Names may have any characters and length. device-values.ts makes the stored names from them. */
export interface DecodedReading
  extends Source,
    MetricMeaning,
    Pick<MetricModel, "sensor" | "expiresMs" | "mayReplace"> {
  readonly metric: string;
  /** The UCUM code of the unit in which the value is sent. It is empty if nothing declares one. */
  readonly unit: string;
  /**
   * The unit is only the usual one, so the unit in which the metric was last sent overrides it. If the metric
   * was never sent, the reading goes to a metric of its own, without a unit.
   */
  readonly isUnitAssumed?: boolean;
  readonly value: number;
  /** When it was measured, if the payload gives this reading a time of its own. */
  readonly timeMs?: number;
  /** The sensor has stored it at that time, so it belongs into the history even if a later value is known. */
  readonly isSample?: boolean;
  /** The device's description has not arrived, so the number may turn out to be a setting. */
  readonly isUndeclared?: boolean;
}

export interface StateMeaning {
  readonly kind?: "state" | "text";
  readonly class?: string;
  readonly unit?: string;
  readonly isInverted?: boolean;
  readonly sentAs?: WordPair;
  /** The decoder's encode() can change the state. If this is absent, that is not known. */
  readonly isSettable?: boolean;
  readonly control?: Control;
  readonly accepts?: Accepted | undefined;
  readonly expiresMs?: number;
  /** The device says that nothing has set the state since it started. */
  readonly isDefault?: boolean;
  /** When it was true, if the payload gives this state a time of its own. */
  readonly timeMs?: number;
  /** The device's description has not arrived, so what is stored about the state still holds. */
  readonly isUndeclared?: boolean;
}

export interface DecodedState extends Source, StateMeaning {
  readonly name: string;
  /** The name is valid as it is, and is stored unchanged. */
  readonly isNamed?: boolean;
  readonly value: Value;
  /** The sensor has stored it at its time, so it belongs into the history even if a later value is known. */
  readonly isSample?: boolean;
}

export interface DecodedEvent extends Source {
  readonly name: string;
  readonly value?: Value;
  readonly class?: string;
  readonly timeMs?: number;
  /** The device repeats its last event. It is new only if the state of this field has changed. */
  readonly countedBy?: string;
}

/** A field that gave no value, or that served another purpose, such as the time. */
export interface FieldNote {
  readonly path: string;
  readonly isIgnored: boolean;
  readonly note: string;
}

/** A transmission that may arrive several times. */
export interface RadioFrame {
  /** What all its copies have in common. */
  readonly content: string;
  /** The copies come within this time after the first. */
  readonly repeatMs: number;
  /** The field of the reading that numbers the frames. */
  readonly counter?: string;
}

/** What a bridge's message shows about the origin of its values. */
export interface Cached {
  /** It is the cache that the bridge has "reloaded" from its disk, or that it has "repeated" from its memory. */
  readonly round?: "reloaded" | "repeated" | undefined;
  /** The bridge has heard the device since its own start. */
  readonly isHeard?: boolean;
  /** A message that changes a state is a report all the same. */
  readonly isOnlyIfUnchanged?: boolean;
  /** The fields that the gateway has just asked the device for. */
  readonly asked?: readonly string[] | undefined;
}

/** What one message says about one device. */
export interface Decoded {
  /** The id that the name alone gives. names.ts decides what becomes of it if two names give the same. */
  readonly device: string;
  /** The device's name in its own topics. */
  readonly name: string;
  /** Shown as the device's board and app. */
  readonly board: string;
  readonly app: string;
  readonly version?: string;
  readonly address?: string;
  /** The name of the bridge, in the same family, that connects the device. */
  readonly via?: string;
  /** It comes from Home Assistant's discovery, where several devices may have the same name. */
  readonly isDiscovered?: boolean;
  /** Another device may have the same name, so only the address tells them apart. */
  readonly isNameShared?: boolean;
  /** Its sender repeats whole batches, and expects a reading with the same time to be stored once. */
  readonly mayBeResent?: boolean;
  readonly frame?: RadioFrame;
  readonly readings: readonly DecodedReading[];
  /** The metrics whose sensors the device no longer lists (sensor-series.ts). */
  readonly failed?: readonly string[];
  /** The fields for which the device has sent its mark of failure. Their metrics fail too. */
  readonly failedFields?: readonly string[];
  /** So many readings are left out, because their samples have no valid time. */
  readonly untimed?: number;
  readonly states: readonly DecodedState[];
  /** These count only for a device that has such a state already, so that its rules go on working. */
  readonly formerStates?: readonly DecodedState[];
  readonly events?: readonly DecodedEvent[];
  /** Events that the device declares, whether or not this message has one. */
  readonly possibleEvents?: readonly DecodedEvent[];
  readonly notes?: readonly FieldNote[];
  readonly presence?: "online" | "offline";
  /** It is the presence of the device's bridge, which has no device of its own. */
  readonly isOfBridge?: boolean;
  /** How long ago the device started, if the message shows it. */
  readonly uptimeMs?: number;
  /** When the values were measured, if the payload says so. */
  readonly time?: PayloadTime;
  /** It comes from a bridge that puts its whole cache of the device into each message. */
  readonly cached?: Cached;
  /**
   * The decoder passes numbers on unchanged, and would treat any other numbers in their places alike. That holds until
   * it learns a description, or calls redeclared() or reconsidered().
   */
  readonly isLiteral?: boolean;
}

/** An empty list means that the message is the decoder's but holds nothing to store. */
export type DecodeResult = Decoded | readonly Decoded[] | undefined;

export interface Publish {
  readonly topic: string;
  readonly payload: string | Uint8Array;
  /** The device never reports the result, as with a button. */
  readonly isUnconfirmed?: boolean;
  /** The device has not reported the state, and its description lacks it. It is no desired value then. */
  readonly isUnlisted?: boolean;
  /** It is a question that every running device of this kind answers at once. */
  readonly isAlwaysAnswered?: boolean;
}

/** Returns what to publish for a value, or undefined for one that the device does not accept. */
export type Control = (value: Value) => Publish | undefined;

/** A device's own timer, which switches one of its outputs off. */
export interface OffTimer {
  /** Returns the messages that switch the output on and replace its timer. `on` only switches it on. */
  start(inMs: number, on: Publish): readonly Publish[];
  /** It is absent if each plain command cancels the timer. */
  readonly cancel?: Publish;
}

export interface DeviceAddress {
  readonly name: string;
  readonly address: string;
}

/** The device and the state that a value is meant for. */
export interface Target {
  readonly family: string;
  /** The device's name in its own topics. */
  readonly name: string;
  readonly address?: string | undefined;
  readonly state: string;
  /** The state's field, if the device has reported the state. */
  readonly field?: string | undefined;
}

/** A device that the gateway asks for its states after a gap. */
export interface Asked extends Pick<Target, "family" | "name"> {
  readonly fields: readonly string[];
  /** The topic on which one of its relays takes commands, if it has a relay. */
  readonly switchTopic: string | undefined;
}

export interface IgnoredKey {
  /** It is written as the device has sent it. */
  readonly key: string;
  /** What follows from ignoring it, as a whole sentence. */
  readonly effect?: string | undefined;
}

/** A message in which a device describes itself. */
export interface Announcement {
  readonly topic: string;
  readonly text: string;
  /** When this node got it, from the device or from its log. */
  readonly timeMs: number;
  readonly ignored: readonly IgnoredKey[];
}

export interface DecodeOptions {
  readonly isRetained?: boolean;
  /** The broker has kept the message while the gateway was away. */
  readonly isLate?: boolean | undefined;
  /** Whose time it takes to decode the message. It is absent for retained and replayed messages. */
  readonly sender?: string | undefined;
  /** The message was decoded before. The decoder must not learn anything from it again. */
  readonly isReplay?: boolean;
}

export type Decode = (
  topic: string,
  payload: Uint8Array,
  options?: DecodeOptions,
) => DecodeResult | Promise<DecodeResult>;

/** What a decoder can ask of the gateway. */
export interface DecoderContext {
  readonly supervisor: Supervisor;
  readonly clock: Clock;
  /** Also decodes the messages of this filter, with the decoder's decode() unless another is given. */
  subscribe(filter: string, decode?: Decode): void;
  /** It is absent if the settings forbid Home Assistant's birth message. */
  readonly birthMessage?: Pick<BirthMessage, "request" | "bridgeIsOnline"> | undefined;
  /** Stores a description, which recall() gets after a restart. An empty text deletes it. */
  keep?(topic: string, text: string): void;
  /** Returns whether another decoder reads this topic. */
  isReadByOther(topic: string): boolean;
  /** Returns whether such a device is stored and not removed. That is known only once messages are decoded. */
  isStored(family: string, address: string): boolean;
  /**
   * Gives devices their hardware addresses. With `isCertain` false, a name may be one that the device had
   * before. `isListed` marks a complete list: stored devices that it accepts and that are missing are
   * removed.
   */
  identify(family: string, devices: readonly DeviceAddress[], options?: IdentifyOptions): void;
  /** The device's description has changed, so its last messages are decoded again. */
  redeclared(family: string, device: { readonly name: string; readonly address?: string }): void;
  /** The decoder may read the same payloads differently from now on. */
  reconsidered?(): void;
  remove(family: string, device: { readonly name: string; readonly address?: string }): void;
  /** Lists a topic among those that the gateway does not use. `reason` is a whole sentence. */
  skipped(topic: string, reason: string): void;
  /** Reports something in a device's description that the gateway cannot use. */
  problem(topic: string, message: string): void;
}

export interface IdentifyOptions {
  readonly isCertain?: boolean;
  readonly isListed?: (name: string) => boolean;
}

export interface Decoder {
  /** The component in its error reports. The default is "plain". */
  readonly component?: string;
  /** Its decode() returns promises, and messages wait for it in their order. */
  readonly isSlow?: true;
  /** How many messages its network carries to a device in a day. The default is no limit. */
  readonly publishPerDay?: number;
  /** It is called before the first message. */
  open?(context: DecoderContext): void;
  /** These topics get Home Assistant's birth message after each gap. */
  readonly birthTopics?: readonly string[];
  /** MQTT filters to subscribe to. */
  readonly filters: readonly string[];
  /** Returns whether it reads values from this topic. The default is whether one of its filters matches. */
  reads?(topic: string): boolean;
  /**
   * Gets each message first, even while the gateway starts, so that it can subscribe to further topics in
   * time. Returns true for a description of a device, which is then not decoded.
   */
  learn?(topic: string, payload: Uint8Array, isRetained: boolean): boolean;
  /** Gets a description that was stored with keep(), by this node or by another. */
  recall?(topic: string, text: string): void;
  /**
   * Returns undefined for a message that is not the decoder's. Throws PAYLOAD_UNREADABLE for one that is but
   * cannot be read. A promise may reject with any code.
   */
  readonly decode: Decode;
  /**
   * Returns what to publish for a state that has no control, or undefined if the device has no such state.
   */
  encode?(target: Target, value: Value): Publish | undefined | Promise<Publish | undefined>;
  /** Returns the device's announcements that have keys which the gateway ignores. */
  announcementsOf?(device: Pick<Target, "name" | "address">): readonly Announcement[];
  /** Returns after which silence a device of that family is missed, if the settings say so. */
  silentSecondsOf?(family: string): number | undefined;
  /** Returns the timer of a state, if the device is known to have one. */
  timerOf?(target: Target): OffTimer | undefined;
  /** Returns the requests after which a device of this decoder reports its states. They must change nothing. */
  questionsOf?(device: Asked): readonly Publish[];
  /** Returns a request for a report, if the device does not answer `sent` when it changes nothing. */
  queryOf?(target: Target, sent: Publish): Publish | undefined;
  /**
   * Returns how many bytes a payload on this topic may have, if not PAYLOAD_BYTES_MAX. With 0 it is skipped.
   */
  bytesMax?(topic: string): number | undefined;
}

export function listOf(result: DecodeResult): readonly Decoded[] {
  if (result === undefined) return [];
  return "device" in result ? [result] : result;
}

/** Returns whether a message says nothing that could be stored. */
export function isEmpty(decoded: Decoded): boolean {
  const { readings, states, formerStates, events, presence, version, uptimeMs } = decoded;
  const count = readings.length + states.length + (formerStates?.length ?? 0) + (events?.length ?? 0);
  return count === 0 && (presence ?? version ?? uptimeMs) === undefined;
}

/**
 * A device id of a name that somebody else chose: `DVES_12AB` of tasmota is `tasmota-dves-12ab`. Empty when
 * nothing is left.
 */
export function deviceIdOf(family: string, name: string): string {
  const plain = slugOf(name);
  if (plain === "") return "";
  // Shelly names its devices shelly… already.
  const hasFamily = `${plain}-`.startsWith(family === "shelly" ? family : `${family}-`);
  const id = hasFamily ? plain : `${family}-${plain}`;
  return withoutEnding(id.slice(0, 31), "-");
}

/** The same, but always with the family and a hyphen, so that the plugin `tas` makes no `tasmota-plug`. */
export function prefixedIdOf(family: string, name: string): string {
  const id = deviceIdOf(family, name);
  return id === "" || id.startsWith(`${family}-`) ? id : deviceIdOf(family, `${family}-${name}`);
}

/** Lower case, with a hyphen for what is no letter or digit. */
export function slugOf(text: string): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-|-$/g, "");
}
