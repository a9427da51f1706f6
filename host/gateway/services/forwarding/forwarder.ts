/**
 * Forwards stored messages to another MQTT broker. With QoS 2, each arrives exactly once even if this process
 * crashes, because a journal has the open packets and the cursor (forwarder-journal.ts). The forwarder reads
 * the log behind the projection. During an outage, the log itself is the backlog.
 *
 * A refused packet is split if that may help. Otherwise it is set aside in the journal, and retried
 * regularly. When that space is full, the oldest packet is dropped, unless the broker refuses everything.
 *
 * If the broker forgets its session, the packets in flight may arrive twice. MQTT cannot prevent that.
 */

import type {
  Disk,
  Dispose,
  ExactlyOnceLink,
  Instead,
  LiveTraffic,
  Logger,
  PacketRefusal,
  PacketStore,
  Random,
} from "../../../io/seams.ts";
import type { GatewayInfo } from "../../../model/service/service.ts";
import { decodeRecord, type Origin } from "../../data/ingest/record.ts";
import type { Tracer } from "../../data/tracing/tracer.ts";
import { Batch, type BatchOptions } from "./batch.ts";
import type { FlowBook, FlowEvents } from "./flow-book.ts";
import { FRAME_BYTES, nativeFormat, type UplinkFormat } from "./format.ts";
import { ALERT, type AlertParts, ForwarderAlerts } from "./forwarder-alerts.ts";
import { openForwarderJournal } from "./forwarder-journal.ts";
import { forwardedMessage, type MessageParts, type StoredRecord } from "./forwarder-message.ts";
import type { Flow } from "./forwarder-records.ts";
import { UNSET_WAIT_MS, UnsetClockWait } from "./unset-clock-wait.ts";

export const IN_FLIGHT_MAX = 64;
/** The uplink counts as blocked when messages wait, and none has been delivered for this long. */
export const BLOCKED_MS = 10_000;
/** The limits for refused packets that are set aside. */
export const ASIDE_MAX = { count: 5000, bytes: 1024 * 1024 } as const;
const READ_BYTES = 256 * 1024;

export interface ForwarderOptions extends MessageParts, AlertParts {
  readonly link: (store: PacketStore, live?: LiveTraffic) => ExactlyOnceLink;
  /** The default is Tardigrade's own JSON on its own topics. */
  readonly format?: UplinkFormat;
  /** Without it, each message is a publish of its own. */
  readonly batch?: BatchOptions | undefined;
  /**
   * Without it, only the messages on the topic `telemetry` are sent. A state waits while `sendsStates` is
   * undefined.
   */
  readonly live?: (LiveTraffic & { readonly sendsStates: boolean | undefined }) | undefined;
  readonly folder?: string;
  readonly inFlightMax?: number;
  /** The prefix of each topic. */
  readonly topicPrefix?: string;
  readonly site: string;
  readonly disk: Disk;
  readonly random: Random;
  /**
   * Is called at damage in the log. It returns true if another node takes over, and false to skip the damage.
   */
  readonly handOver?: () => boolean;
  /** Returns the offset of the last record that the state has applied. */
  readonly applied: () => number;
  /** The run that wrote a record, where several gateways of a site keep the history. */
  readonly sourceAt?: (offset: number, origin: Origin | undefined) => string | undefined;
  readonly tracer?: Pick<Tracer, "forwarding" | "forwarded"> | undefined;
  readonly logger: Logger;
}

export async function openForwarder(options: ForwarderOptions): Promise<Forwarder> {
  const { disk, clock, random, log, logger, monitor } = options;
  let forwarder: Forwarder | undefined;
  const journal = await openForwarderJournal({
    disk,
    folder: options.folder ?? "forwarder",
    clock,
    random,
    ...flowEvents(() => forwarder),
    onDamaged: () =>
      monitor.raise(ALERT.forgotten, {
        code: "FORWARD_BLOCKED",
        message:
          "The forwarder's journal was damaged and has been moved aside. The whole log is forwarded to " +
          `${options.target} again, so some messages will arrive twice. Check the disk.`,
      }),
    onFailed: (error) =>
      monitor.report("DISK_SYNC", {
        component: "forwarder",
        message: `The forwarder stopped: ${error.message}`,
      }),
  });
  forwarder = new Forwarder(options, journal);
  logger.info("forwarder started", {
    target: options.target,
    from: journal.lastOffset,
    outstanding: journal.outstandingCount,
    logEnd: log.syncedEnd,
  });
  return forwarder;
}

/** Passes a journal's events to the forwarder, which `open` returns once it exists. */
export function flowEvents(open: () => Forwarder | undefined): FlowEvents {
  return {
    onRemoved: (offset) => open()?.completed(offset),
    onRefused: (packet, refusal) => open()?.refused(packet, refusal) ?? "wait",
    onAside: () => open()?.wake(),
  };
}

export function formatOf({ format, site, topicPrefix }: ForwarderOptions): UplinkFormat {
  return format ?? nativeFormat(site, topicPrefix);
}

export class Forwarder {
  readonly #options: ForwarderOptions;
  readonly #journal: FlowBook;
  readonly #link: ExactlyOnceLink;
  readonly #inFlightMax: number;
  readonly #format: UplinkFormat;
  readonly #unset: UnsetClockWait;
  #batch: Batch | undefined;
  /** The offsets of the records in each open batch, by that of its last one. */
  readonly #batched = new Map<number, readonly number[]>();
  /** Where the log is read next, and the newest offset that was looked at. */
  #next: number;
  #seen: number;
  #page: StoredRecord[] = [];
  #up = false;
  #reading = false;
  #closed = false;
  #forwarded = 0;
  /** The packets that were set aside since the last delivery. It is infinite before the first delivery. */
  #refusedInARow = Number.POSITIVE_INFINITY;
  #progressMs: number;
  readonly alerts: ForwarderAlerts;
  #stop: Dispose;
  readonly #stopLink: readonly (Dispose | undefined)[];

  constructor(options: ForwarderOptions, journal: FlowBook) {
    const { log, clock, logger } = options;
    this.#options = options;
    this.#journal = journal;
    this.#format = formatOf(options);
    this.#unset = new UnsetClockWait(clock, options.interpreter);
    this.#inFlightMax = options.inFlightMax ?? IN_FLIGHT_MAX;
    this.#seen = journal.lastOffset;
    if (this.#seen >= log.syncedEnd && this.#seen >= 0) {
      logger.warn(
        "the log was replaced and is shorter than the forwarder's position, so forwarding restarts from the beginning of the log",
        {
          cursor: this.#seen,
        },
      );
      this.#seen = -1;
    }
    this.#next = Math.max(this.#seen, 0);
    if (this.#seen < 0) this.#next = log.start;
    this.alerts = new ForwarderAlerts(options);
    this.#passRemoved();
    this.#progressMs = clock.monotonicMs();
    // After a rename, neither the broker nor the fleet server takes the topic with the old name.
    if (options.live?.hold) journal.readdressBatches(this.#format.probe(true).topic);
    this.#link = options.link(journal, options.live);
    this.#stopLink = [
      this.#link.onState((up) => {
        this.#up = up;
        if (up) this.wake();
      }),
      this.#link.onUnsteady?.((message) => this.alerts.set(ALERT.unsteady, message)),
      this.#link.onForgotten?.((lastMs) => this.alerts.lostUpstream(lastMs)),
    ];
    this.#stop = this.#watch();
  }

  /** The offset from which the log is still needed. The journal has the open packets of earlier records. */
  get cursor(): number {
    return (this.#batch?.records[0] ?? this.#page[0])?.offset ?? this.#next;
  }

  /** All batches below this offset have arrived. It is unknown while one of an earlier forwarder is open. */
  get confirmedEnd(): number | undefined {
    const firsts = this.#journal.openOffsets.map((last) => this.#batched.get(last)?.[0] ?? -1);
    return firsts.includes(-1) ? undefined : Math.min(this.cursor, ...firsts);
  }

  /** Whether everything has been delivered. */
  get isDone(): boolean {
    const isRead = !this.#reading && this.#page.length === 0 && this.#next > this.#options.applied();
    return isRead && this.#batch === undefined && this.outstandingCount === 0;
  }

  /** Packets whose flow is not complete. */
  get outstandingCount(): number {
    return this.#journal.outstandingCount;
  }

  get link(): Pick<ExactlyOnceLink, "terms" | "wake"> {
    return this.#link;
  }

  info(): NonNullable<GatewayInfo["forwarder"]> {
    const qos = this.#link.terms?.()?.qos;
    return {
      target: this.#options.target,
      connected: this.#up,
      cursor: this.cursor,
      backlogBytes: Math.max(this.#options.log.syncedEnd - this.cursor, 0),
      forwarded: this.#forwarded,
      ...(qos !== undefined && { delivery: qos === 2 ? "exactly-once" : "at-least-once" }),
    };
  }

  /** Sends what is waiting, as far as the link has room. */
  wake(): void {
    if (this.#closed || !this.#up) return;
    this.#send();
    if (this.#page.length === 0 && !this.#reading && this.#next <= this.#options.applied()) this.#read();
  }

  /** The journal calls this when a packet has been delivered. */
  completed(offset: number): void {
    const offsets = this.#takeOffsets(offset);
    for (const one of offsets) this.#options.tracer?.forwarded(one);
    this.#forwarded += offsets.length;
    this.#progressMs = this.#options.clock.monotonicMs();
    this.#options.meter.count("tardigrade_forwarded_total", undefined, offsets.length);
    this.#refusedInARow = 0;
    this.alerts.set(ALERT.blocked, undefined);
    if (this.#journal.aside.count === 0) this.alerts.set(ALERT.refused, undefined);
    this.wake();
  }

  /** Decides what to do with a packet that the broker has refused. */
  refused(packet: Flow, { why, size, isDoubtful }: PacketRefusal): Instead {
    const pieces = size === undefined ? undefined : this.#format.split(packet.payload, size);
    if (pieces !== undefined) return pieces;
    if (isDoubtful === true) return "wait";
    for (const offset of this.#batched.get(packet.offset) ?? [packet.offset])
      this.#options.tracer?.forwarded(offset, why);
    this.alerts.set(
      ALERT.refused,
      `${this.#options.target} refuses messages, such as one of ${packet.payload.length} bytes on ` +
        `${packet.topic}: ${why}. They are saved and retried every minute. Allow the forwarder to publish ` +
        "on that topic, or raise that broker's size limit.",
    );
    if (packet.state === "refused") return "aside";
    const { meter } = this.#options;
    const { count, bytes } = this.#journal.aside;
    if (count >= ASIDE_MAX.count || bytes + packet.payload.length > ASIDE_MAX.bytes) {
      if (this.#refusedInARow >= count) return "wait";
      this.#batched.delete(this.#journal.dropAside());
      meter.count("tardigrade_forward_given_up_total");
    }
    this.#refusedInARow += 1;
    meter.count("tardigrade_forward_refused_total");
    return "aside";
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#stop();
    this.#batch?.close();
    for (const stop of this.#stopLink) stop?.();
    try {
      await this.#link.close();
      await this.#journal.close();
    } finally {
      this.alerts.close();
    }
  }

  /** Skips and reports what retention has deleted. */
  #passRemoved(): void {
    const { start } = this.#options.log;
    if (start <= this.#next) return;
    this.alerts.missed(this.#next, start);
    this.#next = start;
  }

  #read(): void {
    this.#passRemoved();
    this.#reading = true;
    const { log, monitor } = this.#options;
    let damagedBytes = 0;
    log
      .read(this.#next, READ_BYTES, (_offset, bytes) => {
        damagedBytes += bytes;
      })
      .then(({ records, next }) => {
        if (damagedBytes > 0 && this.#options.handOver?.() === true) this.#closed = true;
        if (this.#closed) return;
        if (damagedBytes > 0) this.alerts.damaged(damagedBytes);
        const applied = this.#options.applied();
        for (const { offset, payload } of records) {
          // The state does not have the following records yet, so they are read again later.
          if (offset > applied) {
            this.#next = offset;
            return;
          }
          if (offset <= this.#seen) continue;
          const record = decodeRecord(payload);
          const source = this.#options.sourceAt?.(offset, record.origin);
          const stored = { offset, record, bytes: payload, source };
          if (this.#journal.isDone(stored)) continue;
          if (record.body.type === "run" && record.body.isAfterHole)
            this.alerts.uncopied(record.body.gateway);
          this.#page.push(stored);
        }
        this.#next = next;
      })
      .then(
        () => {
          this.#reading = false;
          this.wake();
        },
        // The next regular check retries, because an immediate retry would fail in a tight loop.
        (error: unknown) => {
          this.#reading = false;
          const message = error instanceof Error ? error.message : String(error);
          monitor.report("DISK_IO", { component: "forwarder", message });
        },
      );
  }

  #send(): void {
    const { batch, live, applied, tracer } = this.#options;
    while (this.#up && this.#journal.outstandingCount < this.#inFlightMax) {
      const [stored] = this.#page;
      if (stored === undefined) {
        if (this.#batch?.isDue && this.#next > applied()) this.#sendBatch(this.#batch);
        return;
      }
      if (this.#unset.holds(stored.record)) {
        if (this.#batch !== undefined) this.#sendBatch(this.#batch);
        return;
      }
      const made = forwardedMessage(this.#options, stored);
      if (made?.type === "state" && live !== undefined && live.sendsStates === undefined) return;
      const message = made?.type === "state" && !live?.sendsStates ? undefined : made;
      if (batch !== undefined && message !== undefined) this.#batch ??= this.#newBatch(batch);
      if (this.#batch?.add(stored, message) === false) {
        this.#sendBatch(this.#batch);
        continue;
      }
      this.#page.shift();
      this.#seen = stored.offset;
      if (this.#batch !== undefined) continue;
      if (message === undefined) this.#journal.passed(stored.offset);
      else {
        const { topic, payload } = this.#format.stored([message], false);
        this.#link.publish(topic, payload, stored.offset, tracer?.forwarding(stored));
      }
    }
  }

  #newBatch({ bytes, waitMs }: BatchOptions): Batch {
    const { packetBytesMax = bytes } = this.#link.terms?.() ?? {};
    const options = { bytes: Math.min(bytes, packetBytesMax) - FRAME_BYTES, waitMs };
    return new Batch(options, this.#options.clock, () => this.wake());
  }

  #sendBatch({ records, messages, skipped, close }: Batch): void {
    close();
    this.#batch = undefined;
    const offsets = records.map(({ offset }) => offset);
    const last = Math.max(...offsets);
    for (const stored of records) this.#options.tracer?.forwarding(stored);
    this.#batched.set(last, offsets);
    this.#journal.batched(offsets);
    const { topic, payload } = this.#format.stored(messages, true);
    this.#link.publish(topic, payload, last);
    for (const offset of skipped) this.#journal.passed(offset);
  }

  #takeOffsets(last: number): readonly number[] {
    const offsets = this.#batched.get(last) ?? [last];
    this.#batched.delete(last);
    return offsets;
  }

  #watch(): Dispose {
    const { clock } = this.#options;
    return clock.alarm(
      BLOCKED_MS / 2,
      () => {
        const isUnsent =
          this.#batch === undefined ? this.#next <= this.#options.applied() : this.#batch.isDue;
        const waits = this.#journal.outstandingCount > 0 || isUnsent || this.#unset.isHolding;
        if (!waits || (this.#link.terms?.()?.isLiveFirst && !this.#options.monitor.isRaised(ALERT.blocked))) {
          this.#progressMs = clock.monotonicMs();
          this.alerts.set(ALERT.blocked, undefined);
        } else if (clock.monotonicMs() - this.#progressMs >= BLOCKED_MS) {
          this.alerts.set(ALERT.blocked, this.#blockedText());
        }
        if (!this.#reading) this.#passRemoved();
        this.alerts.look(this.#next);
        this.wake();
        this.#stop = this.#watch();
      },
      { background: true },
    );
  }

  #blockedText(): string {
    const { target } = this.#options;
    if (this.#up && this.#unset.isHolding)
      return `Messages for ${target} are held back for up to ${UNSET_WAIT_MS / 60_000} minutes, because the gateway's clock is not set. Check its time server with \`timedatectl\`.`;
    const reason = this.#link.reason?.();
    const { backlogBytes } = this.info();
    const waiting = backlogBytes === 0 ? "messages" : `${backlogBytes} bytes of the log`;
    return `${target} accepts no messages${reason === undefined ? "" : ` (${reason})`}; ${waiting} are waiting to be forwarded.`;
  }
}
