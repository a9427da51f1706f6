/** What ingest needs of the gateway around it. */

import type { Hello, Message, Welcome } from "../../../../protocols/messages.generated.ts";
import type { StateDescription } from "../../../../protocols/state-descriptions.ts";
import type { Clock } from "../../../io/seams.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import type { LogAppender } from "./log-appender.ts";
import type { BootOrigin } from "./record.ts";
import type { MetricNames } from "./record-context.ts";
import type { Session, Watermark } from "./session.ts";
import type { UnsequencedParts } from "./unsequenced.ts";

/** What the nodes of a site have stored of a device. */
export interface CopiedDevice {
  readonly session: Session;
  readonly storedThrough: (before: Watermark) => Watermark;
  /** Every message up to this one is stored here, or reported as lost. */
  readonly accounted: Watermark;
  /** The time since this node last received a record of the device. */
  readonly silentMs: number;
  /** The starts of its earlier boots. */
  readonly origins: readonly BootOrigin[];
}

/** What the state, which lags behind the log, has of one life of a device. */
export interface StoredDevice {
  /** Another life has followed this one. */
  readonly hasEnded: boolean;
  hasHello(session: number): boolean;
  has(message: Watermark): boolean;
  boot(
    boot: number,
  ): { readonly originMs: number; readonly metrics: MetricNames; readonly isEstimated?: boolean } | undefined;
  /** The boot of the newest hello, and the highest uptime that is known of it. */
  readonly newest: { readonly boot: number; readonly uptimeUs: number };
}

export interface IngestOptions extends UnsequencedParts {
  readonly appender: LogAppender;
  readonly clock: Clock;
  readonly devicesMax: number;
  /** Other gateways serve devices of this site, too. */
  readonly isShared: () => boolean;
  /** Whether this node owns the device. */
  readonly serves: (device: string) => boolean;
  /** Sends a message to the device's `down` topic. */
  readonly send: (device: string, message: Message) => void;
  /** Is called for each valid message of a device. `isFromApp` is true for a numbered one. */
  readonly heard: (device: string, isFromApp: boolean) => void;
  /** The system of a board has sent something by itself. */
  readonly alive?: (device: string) => void;
  /** Returns whether an adapter in the gateway makes the device's messages. */
  readonly isProxied: (device: string) => boolean;
  /** Returns the last large step that has moved this node's readings, also before its start, or 0. */
  readonly lastStepMs: () => number;
  /** Returns the time of the device's last stored message, or 0. */
  readonly lastSeenMs: (device: string) => number;
  readonly stored: (device: string, life: number) => StoredDevice | undefined;
  /** Returns the states that the device has described, if it ran the hello's app and version then. */
  readonly statesOfApp?: (device: string, hello: Hello) => readonly StateDescription[] | undefined;
  /** Returns the states that the device has described, if its last stored hello says that its app is stopped. */
  readonly statesIfStopped?: (device: string) => readonly StateDescription[] | undefined;
  /** Returns the stored model of a third-party device, unless another node may have stored a newer one. */
  readonly modelOf?: (device: string) => DeviceModel | undefined;
  /** Returns the metrics of an earlier hello by their checksum. */
  readonly namesOf?: (device: string, checksum: number) => MetricNames | undefined;
  /** Returns undefined without replication, or if no node knows the device. */
  readonly copied: (device: string) => CopiedDevice | undefined;
  /** Calls back when the present log is on two disks. Without replication, it passes false at once. */
  readonly whenMirrored: (call: (isMirrored: boolean) => void) => void;
  /** Returns which batches the device should time, or undefined if tracing is off. */
  readonly sampling: (device: string) => Pick<Welcome, "traceSeed" | "traceShare"> | undefined;
  /** A board has sent these readings just now, and the log does not take them. */
  readonly measured?: (
    device: string,
    readings: readonly {
      readonly metric: MetricNames[number];
      readonly value: number;
      readonly timeMs: number;
    }[],
  ) => void;
  /** The hello of a new life of a known board is about to be stored. */
  readonly replacing?: (device: string, hello: Hello, life: number) => void;
  /** A session was opened. */
  readonly opened: (device: string, hello: Hello) => void;
  /** The log has refused a board's hello. */
  readonly unwelcomed?: (device: string, hello: Hello) => void;
}

export interface IngestTotals {
  accepted: number;
  duplicates: number;
  refused: number;
}
