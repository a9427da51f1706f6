/** What ingest needs of the gateway around it. */

import type { Hello, Message, Welcome } from "../../../protocols/messages.generated.ts";
import type { Clock } from "../../io/seams.ts";
import type { LogAppender } from "./log-appender.ts";
import type { BootOrigin } from "./record.ts";
import type { MetricNames } from "./record-context.ts";
import type { Session, Watermark } from "./session.ts";
import type { UnsequencedParts } from "./unsequenced.ts";

/** What the gateways of the site have of a device, where they copy each other's logs. */
export interface CopiedDevice {
  readonly session: Session;
  readonly storedThrough: (before: Watermark) => Watermark;
  /** Last message up to which each is stored here, or stated as lost. */
  readonly accounted: Watermark;
  /** Since something of it came here last. */
  readonly silentMs: number;
  /** Of older boots. */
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
  /** To the device's `down` topic. */
  readonly send: (device: string, message: Message) => void;
  /** Any valid message came from it. */
  readonly heard: (device: string) => void;
  /** The system of a board has sent something by itself. */
  readonly alive?: (device: string) => void;
  /** We speak for it: then what comes is no word of its own. */
  readonly isProxied: (device: string) => boolean;
  readonly stored: (device: string, life: number) => StoredDevice | undefined;
  /** Undefined where nothing is copied, or of this device. */
  readonly copied: (device: string) => CopiedDevice | undefined;
  /**
   * Calls when all that is in the log now is on two disks; at once, and with false, where nothing is copied.
   */
  readonly whenMirrored: (call: (isMirrored: boolean) => void) => void;
  /** Which of its batches a device is to time; undefined where nothing is traced. */
  readonly sampling: (device: string) => Pick<Welcome, "traceSeed" | "traceShare"> | undefined;
  /** A session was opened. */
  readonly opened: (device: string, hello: Hello) => void;
}

export interface IngestTotals {
  accepted: number;
  duplicates: number;
  refused: number;
}
