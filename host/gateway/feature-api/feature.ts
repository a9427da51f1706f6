/**
 * What a feature is: a function that gets the gateway and returns what it does when something happens. All
 * hooks are optional. A feature reads what was stored and sends; it never stands between a device and the
 * log, so one that fails costs nothing that was acknowledged.
 */

import type { TardigradeError } from "../../../protocols/error.ts";
import type { Hello, Message } from "../../../protocols/messages.generated.ts";
import type { Audit } from "../../access/audit.ts";
import type { Store } from "../../cluster/records/store.ts";
import type { Broker, Clock, Delivery, Disk, Logger, Meter, Random } from "../../io/seams.ts";
import type { LongReads } from "../../model/long-reads.ts";
import type { VirtualPort } from "../../model/ports.ts";
import type { DeviceState, Waiting } from "../../model/service/devices.ts";
import type { GatewayInfo, GatewayService, HealthView } from "../../model/service/service.ts";
import type { SiteLocation } from "../../model/site-location.ts";
import type { History } from "../../store/history/history.ts";
import type { SegmentLog } from "../../store/segment-log.ts";
import type { StateStore } from "../../store/state-store.ts";
import type { Observation, Write, WriteOutcome } from "../data/adapter-writes.ts";
import type { Copies } from "../data/copies/copies.ts";
import type { ErrorMonitor } from "../data/errors/error-monitor.ts";
import type { LogAppender } from "../data/ingest/log-appender.ts";
import type { MessageOf, NewestKind } from "../data/ingest/message-kinds.ts";
import type { Session } from "../data/ingest/session.ts";
import type { Heard } from "../data/presence/presence.ts";
import type { Applied } from "../data/state/apply-message.ts";
import type { DeviceRow } from "../data/state/device-row.ts";
import type { EventHub } from "../data/state/events.ts";
import type { Meanings } from "../data/state/meanings.ts";
import type { Projection } from "../data/state/projection.ts";
import type { OwnershipGate } from "../data/storing/ownership-gate.ts";
import type { Storing } from "../data/storing/storing.ts";
import type { GatewayTime } from "../data/time/gateway-time.ts";
import type { Tracer } from "../data/tracing/tracer.ts";
import type { Dispatcher } from "./dispatcher.ts";

export interface GatewayHost {
  readonly site: string;
  /** The site's time zone for the functions of core/time-zone.ts. Undefined means the machine's. */
  readonly timeZone?: string | undefined;
  /** Where the site is, for sunrise and sunset. */
  readonly location?: SiteLocation | undefined;
  /** It changes whenever the machine boots. */
  readonly bootId?: string | undefined;
  /** The bound of the stamps before this start. In a running gateway's backup, it is just after that was taken. */
  readonly ranUntilMs: number;
  readonly disk: Disk;
  readonly clock: Clock;
  /** Says whether the wall clock is set, and reports its steps. */
  readonly time: GatewayTime;
  readonly random: Random;
  readonly broker: Broker;
  readonly meter: Meter;
  readonly logger: Logger;
  readonly monitor: ErrorMonitor;
  readonly log: SegmentLog;
  /** Writes records of its own into the log. */
  readonly appender: LogAppender;
  readonly state: StateStore;
  readonly history: History;
  /** The records that the nodes of a site share. A gateway that runs alone has none. */
  readonly transactions?: Store;
  /** Runs whatever reads much history for a caller. */
  readonly longReads: LongReads;
  readonly projection: Projection;
  /** What the metrics and states of devices mean. */
  readonly meanings: Meanings;
  /** Where the site's gateways copy each other's logs. */
  readonly copies: Copies | undefined;
  readonly events: EventHub;
  /** Where messages are traced. */
  readonly tracer: Tracer | undefined;
  readonly ownership: OwnershipGate;
  readonly storing: Pick<Storing, "isShedding">;
  /** What every feature answers, this one included. */
  readonly queries: GatewayService;
  /** Carries out operations. */
  readonly operations: Dispatcher;
  readonly audit?: Pick<Audit, "add">;
  /** Adds a device that a feature speaks for. Throws DEVICE_LIMIT, or CONFIG_INVALID if the id is taken. */
  addDevice(id: string, onReleased: () => void): VirtualPort;
  /** Returns the `service` of a feature that was opened earlier. */
  serviceOf(feature: string): unknown;
  /** Returns this node's part of the boot numbers that it gives (ingest/adapter-boots.ts). */
  slot(): number;
  row(device: string): DeviceRow | undefined;
  /** Undefined while the device is offline or this node does not own it. */
  session(device: string): Session | undefined;
  /** Works like session(), but also for a device that this node only stands in for. */
  openSession(device: string): Session | undefined;
  presence(device: string): DeviceState;
  /** Undefined until this gateway has heard it. */
  heard(device: string): Heard | undefined;
  /** It said that it goes, and nothing came since. */
  isGone(device: string): boolean;
  /** Returns whether a board has left to sleep, or may leave at any moment. */
  isAsleep(device: string): boolean;
  /** Tells the features that a command or an update has begun or ceased to wait for a device. */
  waitingChanged(device: string): void;
  /** The gateway speaks for it: it does not know our protocol. */
  isProxied(device: string): boolean;
  /** It hangs at a serial port of this node. */
  isCabled(device: string): boolean;
  /** Tells the features of a command that is sent. */
  commanded(device: string, name: string): void;
  /** Tells the features of present values that the full disk does not take. */
  unstored(device: string): void;
  /** Reported entries of its shadow that nobody can change. */
  readOnly(device: string): readonly string[];
  /** Returns why a command failed, if an adapter in this gateway carried it out. */
  failureOf(device: string, commandId: number): string | undefined;
  /** Has a device's adapter write a value once. Returns undefined if the device has no adapter here. */
  write(device: string, write: Write): Promise<WriteOutcome> | undefined;
  /** Asks a third-party device to report these states, if its family has a way to ask. */
  ask(device: string, states: readonly string[]): void;
  /** Gives the log the readings of a third-party device that wait for more of their kind. */
  flush(device: string): void;
  /** The one way back to a device. Takes the message or drops it. */
  send(device: string, message: Message): void;
}

/**
 * `Methods` are those of the gateway's service that the feature implements. `Options` are what only this feature
 * takes from the gateway's options, such as `{ releases?: ReleaseTools }`.
 */
export type Feature<Methods extends keyof GatewayService = never, Options = unknown> = (
  host: GatewayHost & Options,
) => Answering<Methods> | Promise<Answering<Methods>>;

export type Answering<Methods extends keyof GatewayService> = [Methods] extends [never]
  ? OpenFeature
  : OpenFeature & { readonly answers: Pick<GatewayService, Methods> };

/** Turns `A | B` into `A & B`. */
export type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never;

/**
 * A feature subscribes to a kind of message without a sequence number, such as `topic` or `commandResult`,
 * with a method of that name. Numbered messages come through `applied`, once they are on the disk.
 */
type Subscriptions = {
  readonly [Kind in NewestKind]?: (device: string, message: MessageOf<Kind>) => void;
};

export interface OpenFeature extends Subscriptions {
  /** For messages about its faults. */
  readonly name: string;
  /** Gets a whole batch of records before applied() and copied() share it, which may split a payload. */
  stored?(applied: readonly Applied[], isOwn: boolean): void;
  /**
   * Records that are on the disk and in the state, and that this node acts on: those that it wrote. Readings
   * of a third-party device are the exception. They come here at the device's owner, whoever stored them.
   */
  applied?(applied: readonly Applied[]): void;
  /** The same for records that another node of the site acts on. */
  copied?(applied: readonly Applied[]): void;
  /** A third-party device has sent these states just now. They may not be stored yet. */
  observed?(device: string, observation: Observation): void;
  /** A third-party device, or a board that a full disk holds, has measured this just now. It may not be stored yet. */
  measured?(device: string, metric: string, value: number, timeMs: number): void;
  /** Returns whether measured() must not wait for this device. Other readings may come a shared sync later. */
  readsAtOnce?(device: string): boolean;
  /** All values of a third-party device's payload have been observed or measured. */
  heardWhole?(): void;
  /** The disk is full, and the table of present values has news of the device. */
  unstored?(device: string): void;
  /** Returns the row with the present values that a full disk has kept out of it. */
  presentRow?(row: DeviceRow): DeviceRow;
  /** The bridge of a third-party device has gone offline, or the device has not answered for `unansweredMs`. */
  cutOff?(device: string, unansweredMs?: number): void;
  /** A device came or went. */
  presence?(device: string, state: DeviceState): void;
  /** The owner of a device, which is another node, has reported that it came or went. */
  presenceElsewhere?(device: string): void;
  /** A device has greeted, and is served. */
  greeted?(device: string): void;
  /** The hello of another board, or of one with erased flash, is about to be stored. The row is still the old one's. */
  replacing?(device: string, hello: Hello, life: number): void;
  /** A board has greeted, but the log is full, so it gets no session. */
  unwelcomed?(device: string, hello: Hello): void;
  commanded?(device: string, name: string): void;
  /**
   * A board asks whether it may sleep. The feature sends what it has, and returns true if it is about to send more, or
   * waits for an answer. It is then called again, for a limited time (data/presence/departures.ts).
   */
  keepsAwake?(device: string): boolean;
  /** Returns what the feature has for a board that sleeps. */
  waitingFor?(row: DeviceRow): Waiting | undefined;
  waitingChanged?(device: string): void;
  /** Another gateway serves the device from now on. */
  handedOver?(device: string, error: TardigradeError): void;
  /** Whoever asks on `<device>/get` wants its state published. */
  stateWanted?(device: string): void;
  /** A board has answered a frame of protocols/wifi-change.ts. */
  wifiAnswered?(device: string, answer: Uint8Array): void;
  /** `bridge/request/...` */
  request?(delivery: Delivery): void;
  /** The broker can be reached, and may have forgotten what it retained. */
  brokerUp?(): void;
  /** This gateway serves more of the site than before. */
  ownershipGained?(): void;
  /** Every few seconds. */
  tick?(): void;
  /**
   * Returns the monotonic time before which tick() has nothing to do, provided that nothing else happens until then. A
   * simulation skips the ticks for which no feature is due. Without this hook, a feature is due at every tick.
   */
  dueMs?(): number;
  /** What it adds to the gateway's answers. */
  readonly answers?: Partial<GatewayService>;
  /** What the handlers of its operations get, if the configuration has started it. */
  readonly service?: unknown;
  /** Its name in feature-list.ts. The server sets this. */
  readonly declaredAs?: string;
  info?(): FeatureInfo;
  health?(): HealthView["checks"][number];
  /** Nothing new comes. The log still takes records. */
  close?(): void | Promise<void>;
  /** All is on the disk and in the state: the last word to others. */
  closed?(): void;
}

export type FeatureInfo = Partial<Omit<GatewayInfo, "totals">> & {
  readonly totals?: Partial<GatewayInfo["totals"]>;
};
