/** The device model: what each value of a device means. */
import type { SwitchStatus } from "../../protocols/state-descriptions.ts";

/**
 * - measurement: a level, such as a temperature.
 * - counter: only rises, until it is reset or wraps.
 * - total: a meter that may also fall, such as the net energy of a house with solar panels.
 * - angle: a direction in degrees, where 359 is next to 0.
 */
export type MetricKind = "measurement" | "counter" | "total" | "angle";
export const METRIC_KINDS = ["measurement", "counter", "total", "angle"] as const;

/** What a metric means. Classes have the names of Home Assistant's device classes, such as `water`. */
export interface MetricMeaning {
  /** The name that people see. */
  readonly label?: string;
  readonly kind?: MetricKind;
  readonly class?: string;
  /** A counter starts again at 0 when it reaches this value. */
  readonly wrapsAt?: number;
}

export interface MetricModel extends MetricMeaning {
  readonly name: string;
  /** A UCUM code. It is empty if the device has not declared a unit. */
  readonly unit: string;
  /** The field of the device's messages that this metric stores, if its name is not the metric's. */
  readonly field?: string;
  /** The device has announced that a reading counts only for this long. */
  readonly expiresMs?: number;
  /** The unit in which the device sends the value, if the gateway converts it. */
  readonly sentUnit?: string;
  /** The address of the sensor whose readings it stores, if a device has several that may change places. */
  readonly sensor?: string;
  /** The addresses of the sensors that were missing when this one first reported. */
  readonly mayReplace?: readonly string[];
  /** Only rows of version 0.7.0 have this: the address of another sensor, which has given the latest reading. */
  readonly standIn?: string;
}

/**
 * The values that a device declares for a settable state. The dashboard offers these. A number outside the range
 * is refused, but other words are still sent (announced-ranges.ts).
 */
export interface Accepted {
  readonly min?: number;
  readonly max?: number;
  readonly step?: number;
  readonly choices?: readonly string[];
}

export type WordPair = readonly [whenFalse: string, whenTrue: string];

export interface StateModel {
  readonly name: string;
  readonly label?: string;
  /** A text is free-form. A state is a boolean, a number, or one of a few words. */
  readonly kind: "state" | "text";
  readonly class?: string;
  readonly unit?: string;
  /** The class applies while the value is false. A door whose `contact` is false is open. */
  readonly isInverted?: boolean;
  /** The words, in lower case, that the device sends for a state that is stored as a boolean. */
  readonly sentAs?: WordPair;
  readonly isReadOnly?: boolean;
  readonly switch?: SwitchStatus;
  readonly isPlainState?: boolean;
  readonly isShared?: boolean;
  readonly isOfProgram?: boolean;
  readonly accepts?: Accepted;
  /** The device has announced that the state counts only for this long after each report. */
  readonly expiresMs?: number;
  readonly field?: string;
}

export interface EventModel {
  readonly name: string;
  readonly label?: string;
  readonly class?: string;
  readonly field?: string;
}

/** The MQTT topic and the two payloads that set a boolean state. */
export interface Switch {
  readonly state: string;
  readonly topic: string;
  readonly off: string;
  readonly on: string;
}

/** What the gateway knows about a device that does not speak Tardigrade's protocol. */
export interface DeviceModel {
  readonly metrics: readonly MetricModel[];
  readonly states?: readonly StateModel[];
  readonly events?: readonly EventModel[];
  readonly switches?: readonly Switch[];
  /** The hardware address, which stays the same when the device is renamed. */
  readonly address?: string;
  /** The id of the bridge through which the device is connected. */
  readonly via?: string;
  /** The device describes itself through Home Assistant's discovery, so Home Assistant knows it already. */
  readonly isDiscovered?: boolean;
}

/** A third-party device can have so many metrics, and so many states and events. */
export const MODEL_VALUES_MAX = 512;
/** The name of a third-party device's metric can be this long. A board's has at most 24 bytes. */
export const MODEL_NAME_BYTES_MAX = 64;
/** Home Assistant allows a state 255 characters. */
export const STATE_TEXT_BYTES_MAX = 1024;
export const MODEL_UNIT_BYTES_MAX = 32;
/** A declared label is cut here, and a user's is refused. */
export const VALUE_LABEL_CHARS_MAX = 100;
/** The state that says when a total began at 0 has the total's field, a space and this as its own field. */
export const LAST_RESET_PART = "last reset";

/** This state of a bridge says whether it repeats its cache when it is asked on Home Assistant's status topic. */
export const ANSWERS_STATE = "home-assistant";
