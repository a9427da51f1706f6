/**
 * How a device that does not speak our protocol enters the gateway: something that speaks its own (Firmata,
 * the JSON of a smart plug) tells what it hears through a ProxyPort and is told what to do through
 * ProxyHandlers. The port's other side is a device like every other: logged before it counts, with a shadow,
 * commands, presence and history.
 */

import type { Value } from "../../../../protocols/messages.generated.ts";
import type { Broker, Clock, Logger, Meter, Random } from "../../../io/seams.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import type { ErrorReports } from "../../../model/ports.ts";
import type { InspectedMessage, UnmatchedTopic } from "../../../model/service/raw-messages.ts";
import type { Supervisor } from "../../../model/service/recovery.ts";
import type { HistoryQuery, RawPoint } from "../../../store/history/history.ts";
import type { Observation, Write, WriteOutcome } from "../../data/adapter-writes.ts";
import type { Discards } from "../../data/storing/discards.ts";
import type { Storing } from "../../data/storing/storing.ts";
import type { GatewayTime } from "../../data/time/gateway-time.ts";
import type { Descriptions } from "./descriptions.ts";
import type { Receipts } from "./receipts.ts";

/** Metrics of an earlier description keep their places, and new ones come after them. */
export interface ProxyDescription extends DeviceModel {
  readonly board: string;
  readonly app: string;
  readonly version: string;
  /** What people call it, where its id says less; LABEL_BYTES_MAX at most. */
  readonly label?: string;
  /** COMMANDS_MAX at most. */
  readonly commands: readonly string[];
}

/** A reading can be this old when it arrives. */
export const BACKFILL_DAYS = 400;

export interface ProxyPort {
  /**
   * What the device is; a changed description is told by a new hello. Throws REQUEST_INVALID beyond the
   * protocol's limits.
   */
  describe(description: ProxyDescription): void;
  /**
   * The readings, events and states that `record` passes on come from one payload. They get one time, unless
   * they name another, and rules see all of them or none.
   */
  message(outline: MessageOutline, record: () => void): void;
  /**
   * Records a reading, by default with the present time. `isDeviceTime` says that the device's own clock gave
   * `timeMs`. Readings of undescribed metrics, and values that are not finite, are counted and left out.
   * `isLive` says that it was measured just now, whatever its time says.
   */
  reading(metric: string, value: number, timeMs?: number, isDeviceTime?: boolean, isLive?: boolean): void;
  /** Records that a metric's sensor has failed, so that its last value no longer counts. */
  failed?(metric: string, timeMs?: number, isDeviceTime?: boolean): void;
  /** Returns the last value that reading() has had for the metric. */
  lastReading?(metric: string): number | undefined;
  /** Passes on a reading that was measured just now, and that another node records. NaN is a failed reading. */
  measured?(metric: string, value: number, timeMs?: number): void;
  /** Records a state's value of an earlier time in the history alone. Returns false if its name or text is too long. */
  pastState?(state: string, value: Value, timeMs: number): boolean;
  /** Something happened, such as the press of a button. Each call is recorded, like a reading. */
  event(name: string, value: Value | undefined, timeMs?: number, isDeviceTime?: boolean): void;
  /**
   * Readings were said some time before, and nobody knows when: they stand at the time of their coming, and
   * an event tells of it.
   */
  cameLate?(count: number): void;
  /** While it is true, the time of each reading and event that has none from its device is marked as an estimate. */
  setLate?(isLate: boolean): void;
  /**
   * Promises that no reading is dropped until the next stored(). Throws QUEUE_FULL if there is no room; the
   * sender must then not be acknowledged.
   */
  reserve(): void;
  /**
   * Says whether the readings from now on may wait for a shared sync, and how long they have waited for it
   * already. At first they may.
   */
  setPatient?(isPatient: boolean, waitedMs?: number): void;
  /** Sends the readings that wait for more of their kind to the log. */
  flush?(): void;
  /** Sets the W3C trace context of the readings and events from now on. */
  setTrace?(traceparent: string | undefined): void;
  /** Resolves when every reading so far is on the disk. Rejects if this node gives up on storing them. */
  stored(): Promise<void>;
  /** Calls back in the turn in which the log takes the last of the readings, events and states so far. */
  whenLogged?(call: () => void): void;
  /**
   * Whole reported state. `readOnly` are
   * those that nobody can change. Names have at most NAME_BYTES_MAX bytes, and numbers are finite.
   * `isOld` says that the changes come from a backlog.
   */
  report(entries: Readonly<Record<string, Value>>, readOnly?: readonly string[], isOld?: boolean): void;
  /**
   * Passes on the states that the device has sent just now, changed or not. An adapter that has onWrite()
   * must call it before report(). For other adapters, each report() counts.
   */
  observed?(observation: Observation): void;
  /** The version of the desired values that the next report will state. */
  readonly reportedVersion?: number;
  /**
   * Keeps the last report from being repeated, because another node may have stored newer states. `readOnly`
   * is as for report().
   */
  forgetReport?(readOnly?: readonly string[]): void;
  /** The device itself was heard just now: a retained message is no such word. */
  heard(): void;
  /** The device is gone. */
  offline(): void;
  /** The bridge through which the device is connected has gone offline, or is back. */
  bridged(isUp: boolean): void;
  /** Returns whether its last word was that it has gone. */
  isGone?(): boolean;
  /** The broker says when it goes: its silence means nothing. */
  hasLastWill(): void;
}

export interface MessageOutline {
  /** The number of its readings. */
  readonly readings: number;
  /** These two are as for reading(). */
  readonly timeMs?: number | undefined;
  readonly isDeviceTime?: boolean;
}

export type { Observation, Write, WriteOutcome };

export interface ProxyHandlers {
  /**
   * Sends a value once, and does not wait for the report. Rejects with ARGUMENT if the state or the value is
   * not accepted, with MODBUS_REFUSED if the device refuses it, and with other codes for passing problems.
   */
  onWrite?(write: Write): Promise<WriteOutcome>;
  /** An adapter without onWrite() gets desired values here, and other decisions as the command `set`. */
  onDesired?(entries: Readonly<Record<string, Value>>): void;
  /**
   * Resolves with a result, or rejects with a TardigradeError (COMMAND_FAILED, ARGUMENT, COMMAND_UNKNOWN).
   * After `withinMs` nobody waits for it, and the device must not begin it any more.
   */
  onCommand(
    name: string,
    args: Readonly<Record<string, Value>>,
    withinMs: number,
  ): Promise<Value | undefined>;
  /** The report is to be repeated, but it was forgotten. */
  onReportWanted?(): void;
  /** Another gateway speaks for the device from now on; the port is dead. */
  onReleased?(): void;
}

/** What a source of such devices gets of the gateway. */
export interface ProxyHost {
  readonly site: string;
  readonly broker: Broker;
  readonly clock: Clock;
  readonly random: Random;
  readonly monitor: ErrorReports;
  readonly supervisor: Supervisor;
  readonly meter: Meter;
  readonly logger: Logger;
  /**
   * Throws DEVICE_ID_INVALID, DEVICE_LIMIT, or CONFIG_INVALID when another link speaks for that device.
   * `silenceMs` is after which silence it counts as offline, what is long for it when absent.
   */
  device(id: string, handlers: ProxyHandlers, options?: ProxyOptions): ProxyPort;
  /** False for a device that another gateway of the site speaks for. */
  serves(id: string): boolean;
  readonly storing: Pick<
    Storing,
    "attendsTo" | "fateOf" | "hasGainedWithin" | "isFull" | "isShedding" | "missed" | "storesStatesAtEntry"
  >;
  readonly discards: Pick<Discards, "add">;
  readonly receipts?: Pick<Receipts, "has" | "write">;
  readonly descriptions?: Pick<Descriptions, "keep" | "follow">;
  /** Calls `work` just before the log's next shared sync. Returns false instead if nothing has to wait for that. */
  readonly beforeSharedSync?: (work: () => void) => boolean;
  /** Returns whether control reads the device's readings as they arrive, before they are stored. */
  readonly isReadAtOnce?: (id: string) => boolean;
  /** Resolves when the states that were reported so far are on the disk. Await ProxyPort.stored() first. */
  statesStored(id: string): Promise<void>;
  /** Returns the stored readings of a short span. */
  history(query: HistoryQuery): readonly RawPoint[];
  readonly time: GatewayTime;
  /**
   * What is stored of a device: the label is empty where its hello had none. Undefined for one that never
   * said hello.
   */
  known(id: string): KnownDevice | undefined;
  /** Returns the ids of all stored devices of an app. */
  knownOf(app: string): readonly string[];
  /**
   * Returns whether a new metric must take this name with a hash, which version 0.5.0 would have given it. With
   * `isAlias`, that name finds the metric anyway. It does not if the whole name has over 64 characters, or is taken.
   */
  needsHashedName?(name: string, isAlias?: boolean): boolean;
  /** Takes the last will of a stored device that has not spoken since this gateway started. */
  wasGone?(id: string): void;
  /**
   * A stored device cannot be reached, or can be again. Its bridge has gone offline, or it has left questions
   * unanswered for `unansweredMs`.
   */
  reachable?(id: string, isUp: boolean, unansweredMs?: number): void;
  /** Takes a device off all lists until it speaks again, as `tardi device remove` does. */
  remove(id: string): void;
}

export interface KnownDevice {
  readonly app?: string;
  readonly version?: string;
  readonly label: string;
  readonly metrics: readonly string[];
  /** It is absent if the device was last heard by a version that kept no model. */
  readonly model?: DeviceModel | undefined;
  readonly isRemoved?: boolean;
  /** The newest reading of each metric. */
  readonly values?: Readonly<Record<string, { readonly value: number; readonly timeMs: number }>>;
  readonly reported?: Readonly<Record<string, Value>>;
  /** The version of the desired values that was stored with them. */
  readonly reportedVersion?: number;
  /** When the reported states were stored. */
  readonly reportedMs?: number | undefined;
}

export interface ProxyOptions {
  readonly silenceMs?: number;
  /** It speaks when something changes (presence-rhythm.ts). */
  readonly isFree?: boolean;
  /** It hangs at a port of this machine: no other gateway can reach it. */
  readonly isLocal?: boolean;
}

export interface ProxySource {
  /**
   * Subscribes before the broker serves its first client, so that nothing is acknowledged unheard. What comes
   * must wait for open(), because a node of a site first learns which devices the others know.
   */
  listen?(host: ProxyHost): void | Promise<void>;
  open(host: ProxyHost): void | Promise<void>;
  /** Returns a device's last messages, the newest first, or undefined if the device is not this source's. */
  inspect?(id: string): readonly InspectedMessage[] | undefined;
  /** Asks the device for these states, if it is this source's. */
  ask?(id: string, states: readonly string[]): void;
  unmatched?(): readonly UnmatchedTopic[];
  close(): void | Promise<void>;
}
