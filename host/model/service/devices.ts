/** What a gateway answers about devices and their history. */

import type { Form } from "../../../protocols/app-data.ts";
import type { Value } from "../../../protocols/messages.generated.ts";
import type { DeviceModel, MetricMeaning } from "../device-model.ts";
import type { ReadOptions } from "../long-reads.ts";
import type { NewSensor } from "../new-sensors.ts";
import type { DoubtReason } from "../value-doubts.ts";
import type { Visible } from "../visible.ts";
import type { DeviceResources } from "./health.ts";
import type { LogQuery, LogResults } from "./log-search.ts";
import type { InspectedMessage, UnmatchedTopic } from "./raw-messages.ts";
import type { InheritedView } from "./replacements.ts";
import type { DeviceFirmware } from "./updates.ts";

export type DeviceState = "online" | "offline" | "unknown";

export interface MetricSummary extends MetricMeaning {
  readonly name: string;
  /** The field of a third-party device's messages, if it has another name there. */
  readonly field?: string;
  readonly unit: string;
  /** Newest reading, absent until the first. */
  readonly value?: number;
  readonly timeMs?: number;
}

/** A number that a command takes, as the board's app declares it. */
export interface DeclaredArgument {
  readonly command: string;
  readonly name: string;
  readonly low: number;
  readonly high: number;
  /** A text, whose bytes `low` and `high` count. */
  readonly text?: boolean;
}

/** What a board that sleeps will get when it wakes. Only the node that owns the board knows of commands and updates. */
export interface Waiting {
  readonly settings?: number;
  readonly commands?: number;
  readonly update?: boolean;
}

export interface DeviceSummary extends Omit<DeviceModel, "metrics"> {
  readonly id: string;
  readonly state: DeviceState;
  /** The gateway that owns the device, if it is not this one. `state` is then what that gateway reports. */
  readonly servedBy?: string;
  /**
   * The gateway to whose port the device is connected, in a site with several. No other gateway can serve it.
   */
  readonly hangsAt?: string;
  readonly board: string;
  readonly app: string;
  readonly version: string;
  readonly boot: number;
  /** Highest durable sequence number of that boot. */
  readonly seq: number;
  readonly lastSeenMs: number;
  /** When the board has said that it will be back. It is absent once the board is back, and may be in the past. */
  readonly asleepUntilMs?: number;
  /** It is absent unless the board states how long it sleeps, and something waits for it. */
  readonly waiting?: Waiting;
  readonly metrics: readonly MetricSummary[];
  /** The present value of each state. It is absent if the device has none. */
  readonly reported?: Readonly<Record<string, Value>>;
  /** The metrics and states whose present values are in doubt. It is absent if there are none. */
  readonly doubts?: readonly { readonly name: string; readonly reason: DoubtReason }[];
  /** The sensors that may have replaced a missing one. It is absent if there are none. */
  readonly newSensors?: readonly NewSensor[];
  readonly commands: readonly string[];
  readonly commandLabels?: Readonly<Record<string, string>>;
  /** The firmware has room for an app with large tables. */
  readonly takesLargeTables?: boolean;
  /** The hardware revision that the board reports. It is absent if its app has no revisions. */
  readonly revision?: string;
  /** The app saves the units of its values, and checks the values after an update. */
  readonly checksSavedValues?: boolean;
  /** The functions and events of a component's C program, as protocols/host-contract.ts draws them, in hexadecimal. */
  readonly programCalls?: string;
  /** The arguments of the device's commands, if the app declares them. */
  readonly arguments?: readonly DeclaredArgument[];
  /** The fields of the app's lists and records, and of those commands that declare more than ranges. */
  readonly forms?: readonly Form[];
  /** The app's numbers of `stored()`. They can be six minutes old. */
  readonly totals?: readonly { readonly name: string; readonly value: number; readonly unit: string }[];
  /** The values of the board that this one has replaced, until they are restored or a person has decided. */
  readonly inherited?: readonly InheritedView[];
  /** The error code that explains why the app is stopped. It is absent while the app runs. */
  readonly stopped?: string;
  /** The factory-set id of the board's chip, as 16 hexadecimal digits. It is absent if the chip has none. */
  readonly chipId?: string;
  /** The device's display name. */
  readonly label?: string;
  /** The tags and the place that users have given the device. */
  readonly tags?: readonly string[];
  readonly place?: string;
  /** Log-ins that are limited to these of its tags do not see it, because another customer has had it. */
  readonly closedTags?: readonly string[];
  readonly isOutOfService?: boolean;
  /** The board's resource use. It is absent until the board has reported it. */
  readonly resources?: DeviceResources;
  /** The state of the board's firmware. It is absent if the board does not accept updates. */
  readonly firmware?: DeviceFirmware;
  /**
   * The pin states that the device last reported. The modes are 0 off, 1 input, 2 output, 3 PWM and 4 analog.
   */
  readonly pins: readonly { readonly pin: number; readonly mode: number; readonly value: number }[];
  readonly counts: {
    readonly readings: number;
    readonly messages: number;
    readonly duplicates: number;
    /** The number of readings that the device has reported as dropped from its outbox. */
    readonly dropped: number;
    /** An upper limit for the number of messages that were lost in power cuts. */
    readonly possibleGaps: number;
    readonly errors: number;
  };
}

/** A change to what users have recorded about a device. Absent fields are not changed. */
export interface DeviceNotes {
  /** The display name. An empty string restores the device's own name. */
  readonly label?: string;
  /** Replaces all tags of the device. */
  readonly tags?: readonly string[];
  /** Tags to add to the existing ones. */
  readonly addTags?: readonly string[];
  readonly removeTags?: readonly string[];
  /**
   * Whether the log-ins of the new tags may see a device that another customer has had. With false, a change that adds
   * such a tag is refused. By default the tag is added, but stays closed.
   */
  readonly isConfirmed?: boolean;
  /** Labels for metrics, states and events, by their names. An empty string restores the declared label. */
  readonly valueLabels?: Readonly<Record<string, string>>;
  readonly place?: string;
  readonly isOutOfService?: boolean;
}

export interface HistoryPage {
  readonly points: readonly HistoryPoint[];
  /** Absent when the range is answered whole; else older points follow with this as `toMs`. */
  readonly olderMs?: number;
}

export interface StateChange {
  /** When the gateway received the value. */
  readonly timeMs: number;
  /** Null means unknown: the device is silent or has stopped reporting the state, or its string is no longer kept. */
  readonly value: Value | null;
}

export interface StateQuery {
  readonly device: string;
  readonly state: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly limit: number;
}

export interface StateTimeline {
  /** The oldest is first. It lies before the range if it gives the value at the range's start. */
  readonly changes: readonly StateChange[];
  /** If the limit has cut off older changes, they follow with this as `toMs`. */
  readonly olderMs?: number;
}

export interface HistoryPoint {
  readonly timeMs: number;
  /** Of a minute or an hour: the mean, or an angle's circular mean. */
  readonly value: number;
  /** The last reading of a counter or total in a minute or an hour. */
  readonly last?: number;
  /** The gateway had to estimate when the reading's boot began. Only raw readings have it. */
  readonly isTimeEstimated?: boolean;
  /** The angle's mean is estimated, because the finer history has expired. */
  readonly isEstimated?: boolean;
  /** The number of readings. Only summaries by minute or hour have it. */
  readonly count?: number;
  readonly min?: number;
  readonly max?: number;
}

/**
 * What a device measured itself and reported as histograms, since `sinceMs`; values in the metric's unit,
 * quantiles at most 3.1 % too high (or what the device chose).
 */
export interface HistogramView {
  readonly metric: string;
  readonly unit: string;
  readonly app: string;
  readonly version: string;
  readonly sinceMs: number;
  readonly lastMs: number;
  readonly count: number;
  readonly mean: number;
  readonly min: number;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
  /** Values a second, by the last report. */
  readonly perSecond: number;
}

/** The same over all devices that ever ran a firmware. */
export interface FirmwareHistogramView extends HistogramView {
  readonly sum: number;
  /** Devices that run it now, as far as they reported; perSecond is the sum over those that still do. */
  readonly devices: number;
}

/** Which devices a list has. The others cost nothing. */
export interface DeviceChoice {
  /** Lists only the devices that have this tag. */
  readonly tag?: string | undefined;
  /** Lists only the devices whose id sorts after this one. */
  readonly after?: string | undefined;
  /** The list has at most this many devices. */
  readonly limit?: number | undefined;
  /** Listing the metrics is most of the work, so a caller that needs none can leave them out. */
  readonly withoutMetrics?: boolean;
}

export interface DeviceService {
  /** Returns the devices, sorted by id. */
  devices(choice?: DeviceChoice, visible?: Visible): readonly DeviceSummary[];
  /** Returns a device, or undefined if it is unknown. */
  device(id: string): DeviceSummary | undefined;
  /**
   * Returns the newest `limit` points (at most 10,000), oldest first. Times are in ms since 1970. Throws
   * DEVICE_UNKNOWN or REQUEST_INVALID.
   */
  history(query: {
    readonly device: string;
    readonly metric: string;
    readonly fromMs: number;
    readonly toMs: number;
    readonly resolution: "raw" | "minute" | "hour";
    readonly limit: number;
  }): readonly HistoryPoint[];
  /** Works like history(), and also says whether the limit cut off older points. */
  historyPage(query: Parameters<DeviceService["history"]>[0]): HistoryPage;
  /**
   * Works like historyPage(), but lets the gateway serve its devices meanwhile.
   * It waits for the check of the history after a crash, during which history() and historyPage() throw TIMED_OUT.
   */
  readHistory(query: Parameters<DeviceService["history"]>[0], options?: ReadOptions): Promise<HistoryPage>;
  /** Returns the newest `limit` changes of a state (at most 10,000). Throws like history(). */
  stateHistory(query: StateQuery): StateTimeline;
  /** Works like stateHistory(), but waits for the check of the history after a crash, during which that throws. */
  readStateHistory(query: StateQuery, options?: ReadOptions): Promise<StateTimeline>;
  /** Returns the histograms that a device has reported. */
  deviceHistograms(id: string): readonly HistogramView[];
  /** Returns up to 64 histograms, merged over all devices by firmware and metric. */
  histograms(): readonly FirmwareHistogramView[];
  /**
   * Searches the devices' logs. It covers the last 20,000 entries of level warning or higher, and 50,000
   * others.
   */
  logs(query: LogQuery, visible?: Visible): LogResults;
  /**
   * Changes a device's label, tags or place. Label and place can have LABEL_BYTES_MAX. Resolves when the
   * change is on disk. Rejects with DEVICE_UNKNOWN or REQUEST_INVALID.
   */
  note(id: string, notes: DeviceNotes): Promise<DeviceSummary>;
  /**
   * Returns the last messages of a third-party MQTT device, the newest first, and what became of each field.
   */
  rawMessages(id: string): readonly InspectedMessage[];
  /** Returns the topics whose messages no family, rule or plugin could use, the newest first. */
  unmatchedTopics(): readonly UnmatchedTopic[];
  /** Works like note(), but changes only the label. */
  rename(id: string, label: string): Promise<DeviceSummary>;
  /**
   * Removes a device from all lists until it sends another message. Its history is kept until it expires.
   * Rejects with DEVICE_UNKNOWN.
   */
  remove(id: string): Promise<void>;
}
