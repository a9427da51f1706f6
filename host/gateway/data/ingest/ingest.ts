/**
 * Stores the messages of devices, and acknowledges them when they are on disk.
 *
 * receive() decodes a payload, checks it against the session, appends it to the log, and returns without
 * waiting. After a sync, each device gets one cumulative acknowledgement. A bad payload is reported to the
 * error monitor, and never throws.
 */

import { isOfLargeTables } from "../../../../protocols/large-tables.ts";
import { decodeLater, decodeMessage, type LaterMessage } from "../../../../protocols/message.ts";
import type { Backlog, Drop, Hello, Message, Shadow } from "../../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode, LIMITS } from "../../../../protocols/table.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import { codeOf } from "../../../model/ports.ts";
import { checkedSend } from "./acknowledgement-check.ts";
import { Acknowledger } from "./acknowledger.ts";
import { type AdapterNotes, type AdapterReport, hasOwnTime, timeOfReport } from "./adapter-notes.ts";
import { Backlogs } from "./backlog.ts";
import { BootOrigins } from "./boot-origins.ts";
import { DeviceBoots } from "./device-boots.ts";
import { driftReport } from "./device-reports.ts";
import { DeviceRequests, HOLD_MS } from "./device-requests.ts";
import { HeldReadings } from "./held-readings.ts";
import { Hellos } from "./hellos.ts";
import type { IngestOptions, IngestTotals } from "./ingest-options.ts";
import { LargeApps } from "./large-apps.ts";
import type { AppendOptions, Entry } from "./log-appender.ts";
import { isTaken, type MessageOf, type NewestKind } from "./message-kinds.ts";
import { OTHER_CLOCK, type RecordContext } from "./record-context.ts";
import { ReportOrder } from "./report-order.ts";
import { advance, judge, mayAskResend, type Numbered, type Session, speaksKnownProtocol } from "./session.ts";
import { ShortHellos } from "./short-hellos.ts";
import { DEVICE_AHEAD_MS } from "./stamps.ts";
import { StoppedApps } from "./stopped-apps.ts";
import { mayWaitForSync } from "./sync-urgency.ts";
import { UnheardBoots } from "./unheard-boots.ts";
import { crcOfReport, takeUnsequenced } from "./unsequenced.ts";

/** The limit for a device's messages that are not on disk yet. Beyond it, the device must send again. */
export const DEVICE_PENDING_MAX = 2 * LIMITS.MESSAGE_WINDOW_MAX;

export class Ingest {
  readonly #options: IngestOptions;
  readonly sessions = new Map<string, Session>();
  readonly totals: IngestTotals = { accepted: 0, duplicates: 0, refused: 0 };
  readonly #duplicates = new Map<string, number>();
  readonly #origins: BootOrigins;
  /** The boards whose last report was refused, each with the function that stops its timer. */
  readonly #unreported = new Map<string, () => void>();
  readonly #requests: DeviceRequests;
  readonly #acknowledger: Acknowledger;
  readonly #backlogs: Backlogs;
  readonly #boots: DeviceBoots;
  readonly #unheard: UnheardBoots;
  readonly #hellos: Hellos;
  readonly #shortHellos: ShortHellos;
  readonly #largeApps: LargeApps;
  readonly #heldReadings: HeldReadings;
  readonly #stoppedApps = new StoppedApps();
  readonly #reportOrder = new ReportOrder();
  #sleptMs: number;

  constructor(given: IngestOptions) {
    const send = checkedSend(given, this.sessions);
    const take = (device: string, message: Message): void => this.#route(device, message);
    this.#shortHellos = new ShortHellos({ send, take });
    const opened: IngestOptions["opened"] = (device, hello) => {
      given.opened(device, hello);
      this.#shortHellos.welcomed(device);
    };
    const options = { ...given, send, opened };
    this.#options = options;
    this.#sleptMs = options.clock.sleptMs?.() ?? 0;
    this.#origins = new BootOrigins(options.clock, (device) => {
      const session = this.sessions.get(device);
      if (session?.open !== true) return;
      session.helloWanted = true;
      this.#askWanted(session);
    });
    this.#requests = new DeviceRequests(options);
    this.#largeApps = new LargeApps(options, this.#requests, (code, device, text) =>
      this.#refuse(code, device, text),
    );
    // The session of a device that was replaced meanwhile is not current.
    const isCurrent = (session: Session): boolean =>
      session.open && this.sessions.get(session.device) === session;
    this.#boots = new DeviceBoots(options);
    this.#heldReadings = new HeldReadings(options);
    this.#unheard = new UnheardBoots({
      clock: options.clock,
      boots: this.#boots,
      isCurrent,
      receive: (device, payload) => this.receive(device, payload),
    });
    this.#acknowledger = new Acknowledger({
      clock: options.clock,
      send: options.send,
      isCurrent,
      onSent: (session) => {
        if (session.helloWanted) this.#askWanted(session);
      },
    });
    this.#backlogs = new Backlogs(options, this.#boots, {
      accepted: () => void this.totals.accepted++,
      duplicate: (device) => this.#countDuplicate(device),
      refused: (code, device, message) => this.#refuse(code, device, message),
    });
    this.#hellos = new Hellos(options, {
      sessions: this.sessions,
      origins: this.#origins,
      boots: this.#boots,
      requests: this.#requests,
      backlogs: this.#backlogs,
      heard: (device) => this.#heard(device),
      accepted: (device, hello) => {
        this.#reportOrder.greeted(device);
        this.#heldReadings.greeted(device, hello, !this.#hellos.unwelcomed.has(device));
        const report = this.#stoppedApps.greeted(device, hello, () => options.statesOfApp?.(device, hello));
        if (report !== undefined) this.#takeReport(device, report);
      },
      append: (body, how) => this.#append(body, how),
      refuse: (code, device, message) => this.#refuse(code, device, message),
      report: (code, device, message) => this.#report(code, device, message),
    });
    options.appender.onSafe((entries) => this.#acknowledge(entries));
  }

  /** Returns the number of the device's duplicates since this process started. */
  duplicatesOf(device: string): number {
    return this.#duplicates.get(device) ?? 0;
  }

  receive(device: string, payload: Uint8Array): void {
    this.#lookAtSleep();
    if (payload.length > LIMITS.MESSAGE_BYTES_MAX) {
      const message = `${device} sent ${payload.length} bytes, but the limit for one message is ${LIMITS.MESSAGE_BYTES_MAX}.`;
      return this.#refuse("PAYLOAD_OVERSIZE", device, message);
    }
    const decoded = decodeMessage(payload);
    const later = decoded.ok ? undefined : decodeLater(payload);
    if (later !== undefined && later.seq > 0) return this.#sequenced(device, later, payload);
    const session = this.sessions.get(device);
    if (later !== undefined && session !== undefined) return this.#later(session, later, payload);
    if (!decoded.ok) {
      const message = `A payload from ${device} is not a valid message: ${decoded.code} at byte ${decoded.at}.`;
      return this.#refuse(decoded.code, device, message);
    }
    this.#shortHellos.note(device, decoded.message);
    if (isOfLargeTables(decoded.message)) {
      const whole = this.#largeApps.take(device, decoded.message);
      if (whole !== undefined) this.#route(device, whole);
    } else this.#route(device, decoded.message, payload);
    if (!this.sessions.has(device)) this.#shortHellos.forget(device);
  }

  /** `payload` is absent if the message is not what the device has sent. */
  #route(device: string, message: Message, payload?: Uint8Array): void {
    if (isTaken(message, "numbered")) return this.#sequenced(device, message, payload);
    if (message.kind === "shadow") {
      const session = this.sessions.get(device);
      // If the board's clock has gone back instead, it repeats its states after the hello.
      if (session && this.#reportOrder.isOvertaken(device, message)) return this.#requests.hello(session);
      const isGreeted = session?.open || this.#hellos.unwelcomed.has(device);
      const stored = isGreeted ? undefined : this.#options.statesIfStopped?.(device);
      const stopped = this.#stoppedApps.replace(device, message, stored);
      return stopped ? this.#takeReport(device, stopped) : this.#takeReport(device, message, payload);
    }
    if (isTaken(message, "newest")) return this.#unsequenced(device, message, payload);
    if (isTaken(message, "short greeting")) return this.#shortHellos.take(device, message);
    if (isTaken(message, "greeting")) return this.#hellos.ofBoard(device, message, payload);
    if (isTaken(message, "backlog")) return this.#backlog(device, message);
    this.#refuse("MESSAGE_KIND", device, `${device} sent a ${message.kind}, which only a gateway may send.`);
  }

  #takeReport(device: string, report: Shadow, payload?: Uint8Array): void {
    // The log does not know the report's boot yet. The board repeats the report when it is welcomed.
    if (this.#hellos.unwelcomed.has(device)) this.#options.notify(device, report);
    else this.#unsequenced(device, report, payload);
  }

  /** The wall clock was set: devices are told at their next acknowledgement. */
  clockSet(stepMs: number): void {
    this.#boots.clockSet(stepMs);
    for (const session of this.sessions.values()) {
      if (!session.open) continue;
      session.originMs += stepMs;
      if (session.reportedMs !== undefined) session.reportedMs += stepMs;
      session.wallToldMs = Number.NEGATIVE_INFINITY;
    }
  }

  /** Asks for hellos after the machine has slept, because only its own boards have slept with it. */
  #lookAtSleep(): void {
    const { clock } = this.#options;
    const sleptMs = clock.sleptMs?.() ?? 0;
    if (sleptMs === this.#sleptMs) return;
    this.#sleptMs = sleptMs;
    for (const session of this.sessions.values()) if (session.open) this.#requests.hello(session);
  }

  /** A board answers with a hello even if its app has nothing to send. */
  askForSignOfLife(device: string): void {
    const session = this.sessions.get(device);
    // A hello that the log cannot take would cost the board its session.
    const { appender, isProxied } = this.#options;
    if (session?.open && session.pendingCount === 0 && appender.accepts && !isProxied(device))
      this.#requests.signOfLife(session);
  }

  /** Asks known devices for a hello; after a start none has a session. */
  askHellos(isWanted: (device: string) => boolean): void {
    for (const session of this.sessions.values()) {
      if (!session.open && isWanted(session.device)) this.#requests.hello(session, "SESSION_UNKNOWN");
    }
  }

  /** Ends the session of a device that another node serves now. If it returns, it sends a new hello. */
  release(device: string): void {
    this.#hellos.unwelcomed.delete(device);
    this.#stoppedApps.forget(device);
    this.#shortHellos.forget(device);
    const session = this.sessions.get(device);
    if (session === undefined || !session.open) return;
    session.open = false;
    session.helloWanted = false;
    this.#options.send(device, { kind: "helloRequest", code: ERRORS.DEVICE_ELSEWHERE.number });
  }

  close(): void {
    for (const stop of this.#unreported.values()) stop();
    this.#acknowledger.close();
    this.#backlogs.close();
    this.#unheard.close();
  }

  #backlog(device: string, part: Backlog): void {
    const session = this.sessions.get(device);
    if (session?.open !== true) return this.#stranger(device);
    if (!this.#options.appender.accepts) this.#requests.hold(session);
    this.#backlogs.receive(session, part);
  }

  #sequenced(device: string, message: Numbered, payload?: Uint8Array, notes?: AdapterNotes): void {
    const session = this.sessions.get(device);
    if (session === undefined) return this.#stranger(device);
    this.#heard(device, true);
    if (payload !== undefined && message.kind === "telemetry" && this.#isHeld(session)) {
      this.#heldReadings.take(session, message);
      if (!session.open || judge(session, message) !== "accept") return this.#keepHeld(session);
    }
    if (payload !== undefined && this.#unheard.holds(session, message, payload)) return;
    switch (judge(session, message)) {
      case "accept":
        return this.#accept(session, message, payload, notes);
      case "duplicate":
        return this.#duplicate(session, message);
      case "stale":
        this.#report(
          "BOOT_STALE",
          device,
          `${device} sent a message from an earlier boot (${message.boot}), which has already ended.`,
        );
        return this.#duplicate(session, message);
      case "overlap":
        return this.#overlap(session, message as Drop);
      case "gap":
        return this.#askResend(session, message);
      case "newerBoot":
        session.helloWanted = true;
        return this.#askWanted(session);
      case "unknown":
        this.#report("SESSION_UNKNOWN", device, `${device} sent a message before its hello.`);
        return this.#requests.hello(session, "SESSION_UNKNOWN");
      case "invalid":
        this.#refuse("CBOR_RANGE", device, `${device} sent a message with invalid sequence numbers.`);
    }
  }

  #isHeld(session: Session): boolean {
    const { appender, clock } = this.#options;
    return (
      !appender.accepts ||
      clock.monotonicMs() < session.heldUntilMs ||
      this.#hellos.unwelcomed.has(session.device)
    );
  }

  /** A batch that a held board sends out of turn is no gap. The board sends it again after its next hello. */
  #keepHeld(session: Session): void {
    if (session.open && !this.#options.appender.accepts) this.#requests.hold(session);
  }

  #accept(session: Session, message: Numbered, payload?: Uint8Array, notes?: AdapterNotes): void {
    if (!this.#options.appender.accepts) this.#requests.hold(session);
    if (session.pendingCount >= DEVICE_PENDING_MAX) {
      this.#refuse(
        "QUEUE_FULL",
        session.device,
        `${session.device} has too many messages waiting for the disk.`,
      );
      return;
    }
    if (message.kind === "later") return this.#later(session, message, payload);
    const heard = message.hlc === undefined || this.#options.appender.receiveStamp(message.hlc);
    const mayWait = mayWaitForSync(session, message, this.#options.clock.monotonicMs(), notes?.isPatient);
    const context = (clock: number): RecordContext => this.#boots.contextOf(session, message, clock, notes);
    const isFullyDecoded = speaksKnownProtocol(session);
    const how = {
      device: session.device,
      session,
      raw: payload,
      isFullyDecoded,
      mayWait,
      context,
      wallMs: notes?.waitedMs ? this.#options.clock.wallMs() - Math.round(notes.waitedMs) : undefined,
      continues: notes?.continues,
    };
    if (!this.#append({ type: "message", message }, how)) return;
    advance(session, message);
    this.#hearUptime(session, message);
    // The report after a change of a state is stored, even if it equals the last one.
    if (message.kind === "telemetry" && message.state !== undefined) session.reportCrc = -1;
    this.#origins.accepted(session.device, message);
    this.totals.accepted += 1;
    if (!heard) this.#drifted(session.device, message.hlc as bigint);
  }

  #hearUptime(
    session: Session,
    { boot, uptimeUs }: { readonly boot: number; readonly uptimeUs: number },
  ): void {
    if (boot === session.helloBoot) session.uptime.hear(uptimeUs, this.#options.clock.monotonicMs());
  }

  /** Stores a message of an unknown kind unchanged, because refusing it would block all later ones. */
  #later(session: Session, message: LaterMessage, payload?: Uint8Array): void {
    const isNumbered = message.seq > 0;
    try {
      const { device } = session;
      const context = (clock: number): RecordContext => this.#boots.contextOf(session, message, clock);
      const whose = isNumbered ? { device, session, raw: payload, context } : { device, raw: payload };
      this.#options.appender.append({ type: "later", message }, whose);
    } catch (error) {
      return this.#refuseFor(error, session.device);
    }
    if (isNumbered) {
      advance(session, message);
      this.totals.accepted += 1;
    }
    this.#options.meter.count("tardigrade_later_messages_total", { kind: String(message.number) });
    this.#report(
      "MESSAGE_KIND",
      session.device,
      `${session.device} sent a message of kind ${message.number} that this version does not understand. The message is stored unchanged. Update the gateway.`,
    );
  }

  /** Reports a timestamp that is too far ahead. The message is stored with the gateway's timestamp. */
  #drifted(device: string, stamp: bigint): void {
    if (this.#options.appender.isFromRestart(stamp)) return;
    const aheadMs = Math.ceil(Number(stamp >> 16n) - this.#options.clock.wallMs());
    // With a full disk, the gateway's own timestamps stand still, and so it refuses correct ones.
    if (aheadMs > DEVICE_AHEAD_MS) this.#options.monitor.report("CLOCK_DRIFT", driftReport(device, aheadMs));
  }

  #overlap(session: Session, drop: Drop): void {
    const { device } = session;
    const from = session.seq + 1;
    this.#report(
      "DROP_OVERLAP",
      device,
      `${device} reported that it dropped messages ${drop.from} to ${drop.seq} of boot ${drop.boot}, but the gateway has already stored the messages up to ${from - 1}. The report is refused, so that those are not counted as lost.`,
    );
    const gap = { boot: drop.boot, from, toBoot: drop.boot, to: drop.seq, reason: "drop-overlap" } as const;
    if (this.#append({ type: "gap", gap }, { device, session })) advance(session, drop);
  }

  #append(body: Entry["body"], options: AppendOptions): boolean {
    try {
      this.#options.appender.append(body, options);
      return true;
    } catch (error) {
      this.#refuseFor(error, options.device);
      return false;
    }
  }

  #countDuplicate(device: string): void {
    this.totals.duplicates += 1;
    this.#duplicates.set(device, (this.#duplicates.get(device) ?? 0) + 1);
    this.#options.meter.count("tardigrade_duplicates_total");
  }

  #duplicate(session: Session, message: Numbered): void {
    this.#countDuplicate(session.device);
    // What is accepted and not yet synced is acknowledged with the rest, when it is.
    const onDisk =
      message.boot < session.durableBoot ||
      (message.boot === session.durableBoot && message.seq <= session.durableSeq);
    if (!onDisk) return;
    this.#acknowledger.again(session);
  }

  #askResend(session: Session, message: Numbered): void {
    const { device } = session;
    this.#report(
      "SEQUENCE_GAP",
      device,
      `${device} sent message ${message.seq} of boot ${message.boot}, but the gateway expected message ${session.seq + 1}. The gateway asks the device to resend what is missing.`,
    );
    if (mayAskResend(session, this.#options.clock.monotonicMs())) this.#acknowledger.askResend(session);
  }

  /** Asks for a hello once all earlier messages are acknowledged, so that it can state that none is left. */
  #askWanted(session: Session): void {
    if (session.pendingCount === 0) this.#requests.hello(session);
  }

  /** Handles a device that has never sent a hello to this gateway. */
  #stranger(device: string): void {
    this.#report("SESSION_UNKNOWN", device, `${device} sent a message before its hello.`);
    this.#requests.helloOfStranger(device);
  }

  /** Takes the hello of a third-party device's adapter in this process. */
  adapterHello(device: string, hello: Hello, model: DeviceModel): void {
    this.#hellos.ofAdapter(device, hello, model);
  }

  /** Returns whether the log has the message. Its acknowledgement then follows, and it need not be sent again. */
  adapterMessage(device: string, message: Numbered, notes: AdapterNotes): boolean {
    this.#lookAtSleep();
    this.#sequenced(device, message, undefined, notes);
    const session = this.sessions.get(device);
    return session !== undefined && judge(session, message) === "duplicate";
  }

  adapterReport(device: string, report: AdapterReport): void {
    this.#options.appender.noticeStep();
    this.#unsequenced(device, report.shadow, undefined, report);
  }

  #heard(device: string, isFromApp = false): void {
    if (!this.#options.isProxied(device)) this.#options.heard(device, isFromApp);
  }

  #unsequenced(
    device: string,
    message: MessageOf<NewestKind>,
    raw?: Uint8Array,
    report?: AdapterReport,
  ): void {
    const isBacklog = report?.isOld ?? false;
    const session = this.sessions.get(device);
    if (session === undefined) return this.#stranger(device);
    // The resident firmware sends these on its own schedule, so they say nothing about the app's.
    if (message.kind !== "resources" && message.kind !== "updateStatus") this.#heard(device);
    else this.#options.alive?.(device);
    if (message.kind === "pinStatus") this.#hearUptime(session, message);
    const { appender } = this.#options;
    if ("hlc" in message && message.hlc !== undefined && !appender.receiveStamp(message.hlc))
      this.#drifted(device, message.hlc);
    // The stored state lags behind the log, so a report that equals it may still undo the one before.
    const reportCrc =
      message.kind === "shadow" && message.role === 1 ? crcOfReport(message) + Number(isBacklog) : undefined;
    // A session's first report is stored too, because another node may have stored a different one.
    const hasStates = message.kind === "shadow" && (message.entries.length > 0 || !!message.descriptions);
    const isChange =
      reportCrc !== undefined && reportCrc !== (session.reportCrc ?? (hasStates ? undefined : reportCrc));
    if (reportCrc !== undefined) {
      this.#unreported.get(device)?.();
      this.#unreported.delete(device);
    }
    if (!takeUnsequenced(this.#options, device, message) && !isChange) return;
    try {
      const nowMs = this.#options.clock.wallMs();
      const wallMs = report && timeOfReport(session, report, nowMs);
      const isFixed = report && hasOwnTime(report, wallMs ?? nowMs, nowMs);
      const context =
        message.kind === "shadow"
          ? (clock: number): RecordContext => ({
              life: session.life,
              clock: isFixed ? OTHER_CLOCK : clock,
              isBacklog,
            })
          : undefined;
      appender.append(
        { type: "message", message },
        { device, raw, context, mayWait: message.kind === "resources", wallMs, continues: report?.continues },
      );
      if (wallMs !== undefined) session.reportedMs = wallMs;
      if (reportCrc !== undefined) session.reportCrc = reportCrc;
    } catch (error) {
      this.#refuseFor(error, device);
      if (reportCrc !== undefined) this.#askForStates(device);
    }
  }

  /** A board or an adapter repeats its states only after a hello, so a refused report would be lost. */
  #askForStates(device: string): void {
    const ask = (): void => {
      const session = this.sessions.get(device);
      if (session?.open !== true) return void this.#unreported.delete(device);
      this.#askForStates(device);
      if (this.#options.appender.accepts) this.#askWanted(session);
    };
    this.#unreported.get(device)?.();
    this.#unreported.set(device, this.#options.clock.alarm(HOLD_MS, ask, { background: true }));
  }

  #acknowledge(entries: readonly Entry[]): void {
    const count = this.#acknowledger.durable(entries);
    if (count > 0) this.#options.meter.count("tardigrade_messages_total", undefined, count);
  }

  #refuseFor(error: unknown, device: string): void {
    this.#refuse(codeOf(error), device, error instanceof Error ? error.message : String(error));
  }

  #refuse(code: ErrorCode, device: string, message: string): void {
    this.totals.refused += 1;
    this.#options.meter.count("tardigrade_refused_total", { code });
    this.#report(code, device, message);
  }

  #report(code: ErrorCode, device: string, message: string): void {
    this.#options.monitor.report(code, { component: "ingest", device, message });
  }
}
