/**
 * What turns the topics and payloads of a device that speaks no Tardigrade into readings and states, and
 * back.
 */
import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Supervisor } from "../../features/recovery/types.ts";
import type { PayloadTime } from "./payload-time.ts";

export interface DecodedReading {
  readonly metric: string;
  /** UCUM. */
  readonly unit: string;
  readonly value: number;
  /** When it was measured, where it is told of this one. */
  readonly timeMs?: number;
}

/** What one message says. */
export interface Decoded {
  /**
   * Id of the device in the fleet, as its name alone makes it; names.ts says what becomes of it where two
   * names make one.
   */
  readonly device: string;
  /** Its name in its own topics. */
  readonly name: string;
  /** Shown as the device's board and app. */
  readonly board: string;
  readonly app: string;
  readonly version?: string;
  readonly readings: readonly DecodedReading[];
  readonly states: Readonly<Record<string, Value>>;
  /** How to change a state, of those that the device lets be changed; absent: encode() knows. */
  readonly controls?: Readonly<Record<string, Control>>;
  readonly presence?: "online" | "offline";
  /** When it was measured, where the payload tells. */
  readonly time?: PayloadTime;
  /** How many values of the payload were beyond the decoder's limit. */
  readonly unread?: number;
}

/** A bridge speaks for many devices; when it has gone, nobody hears them. */
export interface BridgeGone {
  /** The `app` of all of them. */
  readonly bridge: string;
}

export interface Publish {
  readonly topic: string;
  readonly payload: string | Uint8Array;
}

/** What to publish for a value; undefined for one that the device does not take. */
export type Control = (value: Value) => Publish | undefined;

export interface Decoder {
  /** What errors are reported of; "plain" when absent. */
  readonly component?: string;
  /** Its decode() takes its time and gives promises: messages wait for it in their order. */
  readonly isSlow?: true;
  /** Messages that its network carries to a device in a day; as many as there are when absent. */
  readonly publishPerDay?: number;
  /** Called before the first message, for one that can fail and start again. */
  open?(supervisor: Supervisor): void;
  /** MQTT filters to subscribe. */
  readonly filters: readonly string[];
  /**
   * Undefined when the message is none of its. Throws PAYLOAD_INVALID for one that is and cannot be read, and
   * else never for what it is given; a promise may reject with a code.
   */
  decode(topic: string, payload: Uint8Array): Decoded | BridgeGone | undefined | Promise<Decoded | undefined>;
  /**
   * What to publish to make the state so, where no message told of a control; undefined when the device has
   * none.
   */
  encode?(name: string, state: string, value: Value): Publish | undefined | Promise<Publish | undefined>;
  /** Bytes that a payload on this topic may have; PAYLOAD_BYTES_MAX when absent. 0: it is not read at all. */
  bytesMax?(topic: string): number | undefined;
}

/**
 * A device id of a name that somebody else chose: `DVES_12AB` of tasmota is `tasmota-dves-12ab`. Empty when
 * nothing is left.
 */
export function deviceIdOf(family: string, name: string): string {
  const plain = slugOf(name);
  if (plain === "") return "";
  // Shelly names its devices shelly… already.
  const id = plain.startsWith(family) ? plain : `${family}-${plain}`;
  return id.slice(0, 31).replace(/-+$/, "");
}

/** Lower case, with a hyphen for what is no letter or digit. */
export function slugOf(text: string): string {
  return text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-+|-+$/g, "");
}
