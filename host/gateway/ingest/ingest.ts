/**
 * From a device's payload to an acknowledgement that means "on disk".
 *
 * receive() decodes, lets the session judge, appends to the log and returns; when a sync covers the records,
 * every device in it gets one cumulative acknowledgement. Nothing is awaited and no closure is made for a
 * message. Whatever is wrong with a payload becomes a code in the error monitor; nothing is thrown at the
 * broker.
 */

import { decodeLater, decodeMessage, type LaterMessage } from "../../../protocols/message.ts";
import type { Backlog, Drop, Hello, Shadow } from "../../../protocols/messages.generated.ts";
import { ERRORS, type ErrorCode, LIMITS } from "../../../protocols/table.ts";
import type { DeviceModel } from "../device-model.ts";
import { codeOf } from "../ports.ts";
import { Acknowledger } from "./acknowledger.ts";
import { Backlogs } from "./backlog.ts";
import { BootOrigins } from "./boot-origins.ts";
import { driftReport, gapText, replacedReport } from "./device-reports.ts";
import { DeviceRequests, welcomeTo } from "./device-requests.ts";
import type { IngestOptions, IngestTotals } from "./ingest-options.ts";
import type { Entry } from "./log-appender.ts";
import { isTaken, type MessageOf, type NewestKind } from "./message-kinds.ts";
import {
  advance,
  applyHello,
  isAfter,
  judge,
  judgeHello,
  mayAskResend,
  type Numbered,
  newSession,
  originOf,
  type Session,
  syncedHello,
  type Watermark,
} from "./session.ts";
import { mayWaitForSync } from "./sync-urgency.ts";
import { crcOfReport, takeUnsequenced } from "./unsequenced.ts";

/**
 * Accepted and not yet on disk, of one device: twice its window. Beyond it the device is asked to send again.
 */
export const DEVICE_PENDING_MAX = 2 * LIMITS.MESSAGE_WINDOW_MAX;

export class Ingest {
  readonly #options: IngestOptions;
  readonly sessions = new Map<string, Session>();
  readonly totals: IngestTotals = { accepted: 0, duplicates: 0, refused: 0 };
  readonly #duplicates = new Map<string, number>();
  readonly #origins: BootOrigins;
  readonly #requests: DeviceRequests;
  readonly #acknowledger: Acknowledger;
  readonly #backlogs: Backlogs;
  #sleptMs: number;

  constructor(options: IngestOptions) {
    this.#options = options;
    this.#sleptMs = options.clock.sleptMs?.() ?? 0;
    this.#origins = new BootOrigins(options.clock, (device) => {
      const session = this.sessions.get(device);
      if (session?.open !== true) return;
      session.helloWanted = true;
      this.#askWanted(session);
    });
    this.#requests = new DeviceRequests(options);
    this.#acknowledger = new Acknowledger({
      clock: options.clock,
      send: options.send,
      // Not for the session of a device that was replaced meanwhile.
      isCurrent: (session) => session.open && this.sessions.get(session.device) === session,
      onSent: (session) => {
        if (session.helloWanted) this.#askWanted(session);
      },
    });
    this.#backlogs = new Backlogs(options, {
      accepted: () => void this.totals.accepted++,
      duplicate: (device) => this.#countDuplicate(device),
      refused: (code, device, message) => this.#refuse(code, device, message),
    });
    options.appender.onSafe((entries) => this.#acknowledge(entries));
  }

  /** In this gateway's life. */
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
    const message = decoded.message;
    if (isTaken(message, "numbered")) return this.#sequenced(device, message, payload);
    if (isTaken(message, "newest")) return this.#unsequenced(device, message, payload);
    if (isTaken(message, "greeting")) return this.#hello(device, message, payload);
    if (isTaken(message, "backlog")) return this.#backlog(device, message);
    this.#refuse("MESSAGE_KIND", device, `${device} sent a ${message.kind}, which only a gateway may send.`);
  }

  /** The wall clock was set: devices are told at their next acknowledgement. */
  clockSet(stepMs: number): void {
    for (const session of this.sessions.values()) {
      if (!session.open) continue;
      session.originMs += stepMs;
      session.wallToldMs = Number.NEGATIVE_INFINITY;
    }
  }

  /**
   * Boards on this machine may have slept with it, others did not: a new hello tells how an uptime maps to
   * the time of day.
   */
  #lookAtSleep(): void {
    const { clock } = this.#options;
    const sleptMs = clock.sleptMs?.() ?? 0;
    if (sleptMs === this.#sleptMs) return;
    this.#sleptMs = sleptMs;
    for (const session of this.sessions.values()) if (session.open) this.#requests.hello(session);
  }

  /** Asks known devices for a hello; after a start none has a session. */
  askHellos(isWanted: (device: string) => boolean): void {
    for (const session of this.sessions.values()) {
      if (!session.open && isWanted(session.device)) this.#requests.hello(session, "SESSION_UNKNOWN");
    }
  }

  /**
   * Another gateway serves it from now on: it greets until that one answers. Should it come back, its hello
   * says what happened meanwhile.
   */
  release(device: string): void {
    const session = this.sessions.get(device);
    if (session === undefined || !session.open) return;
    session.open = false;
    session.helloWanted = false;
    this.#options.send(device, { kind: "helloRequest", code: ERRORS.DEVICE_ELSEWHERE.number });
  }

  /** Devices that count against the limit: where others may have taken some over, those that are served. */
  #held(): number {
    if (!this.#options.isShared() || this.sessions.size < this.#options.devicesMax) return this.sessions.size;
    let open = 0;
    for (const { device, open: isOpen } of this.sessions.values())
      if (isOpen && this.#options.serves(device)) open += 1;
    return open;
  }

  close(): void {
    this.#acknowledger.close();
    this.#backlogs.close();
  }

  #backlog(device: string, part: Backlog): void {
    const session = this.sessions.get(device);
    if (session?.open !== true) return this.#stranger(device);
    if (!this.#options.appender.accepts) this.#requests.hold(session);
    this.#backlogs.receive(session, part);
  }

  #sequenced(device: string, message: Numbered, payload: Uint8Array, isPatient?: boolean): void {
    const session = this.sessions.get(device);
    if (session === undefined) return this.#stranger(device);
    this.#heard(device);
    switch (judge(session, message)) {
      case "accept":
        return this.#accept(session, message, payload, isPatient);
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

  #accept(session: Session, message: Numbered, payload: Uint8Array, isPatient?: boolean): void {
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
    const mayWait = mayWaitForSync(session, message, this.#options.clock.monotonicMs(), isPatient);
    if (!this.#append(session, { type: "message", message }, payload, mayWait)) return;
    advance(session, message);
    this.#hearUptime(session, message);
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

  /** Stored as it came and acknowledged like any other: to refuse it would hold up all that follows. */
  #later(session: Session, message: LaterMessage, payload: Uint8Array): void {
    const isNumbered = message.seq > 0;
    try {
      const { device } = session;
      const whose = isNumbered ? { device, session, raw: payload } : { device, raw: payload };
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

  /** The message is taken all the same: under our stamp alone. */
  #drifted(device: string, stamp: bigint): void {
    if (this.#options.appender.isFromRestart(stamp)) return;
    const aheadMs = Math.ceil(Number(stamp >> 16n) - this.#options.clock.wallMs());
    this.#options.monitor.report("CLOCK_DRIFT", driftReport(device, aheadMs));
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
    if (this.#append(session, { type: "gap", gap })) advance(session, drop);
  }

  #append(session: Session, body: Entry["body"], raw?: Uint8Array, mayWait = false): boolean {
    const { device } = session;
    try {
      this.#options.appender.append(body, { device, session, raw, mayWait });
      return true;
    } catch (error) {
      this.#refuseFor(error, device);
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
    if (!mayAskResend(session, this.#options.clock.monotonicMs())) return;
    this.#options.send(device, {
      kind: "durableAck",
      boot: session.durableBoot,
      seq: session.durableSeq,
      resend: true,
    });
  }

  /**
   * Asked when the acknowledgement of all that precedes is out, so that the answer can say that nothing older
   * is left.
   */
  #askWanted(session: Session): void {
    if (session.pendingCount === 0) this.#requests.hello(session);
  }

  /** A device that never said hello to this gateway. */
  #stranger(device: string): void {
    this.#report("SESSION_UNKNOWN", device, `${device} sent a message before its hello.`);
    this.#requests.helloOfStranger(device);
  }

  #hello(device: string, hello: Hello, payload: Uint8Array): void {
    this.#options.appender.noticeStep();
    let session = this.sessions.get(device);
    const known = this.#options.copied(device);
    // While another node served the device or stood in for this one, the device went on there.
    const isCurrent = session?.open === true && (known === undefined || !isAfter(known.session, session));
    const copied = isCurrent ? undefined : known;
    session = copied?.session ?? session;
    if (session === undefined && this.#held() >= this.#options.devicesMax) {
      const message = `${device} was refused, because the gateway already has its maximum of ${this.#options.devicesMax} devices. Remove devices that you no longer use.`;
      this.#refuse("DEVICE_LIMIT", device, message);
      return this.#welcome(newSession(device), hello, "DEVICE_LIMIT");
    }
    session ??= newSession(device);
    const wallMs = this.#options.clock.wallMs();
    // The session's origin may be by another node's clock, so only the board's silence shows that it was
    // erased.
    const shared = { wallMs, ...(known && { silentMs: known.silentMs }), ...copied };
    const verdict = judgeHello(session, hello, this.#options.isShared() ? shared : undefined);
    if (verdict.kind === "refuse") {
      const message = `${device} uses protocol version ${hello.major}.${hello.minor}, which this gateway does not support. Update the device or the gateway, whichever is older.`;
      this.#refuse("PROTOCOL_VERSION", device, message);
      return this.#welcome(session, hello, "PROTOCOL_VERSION");
    }
    this.#heard(device);
    if (verdict.kind === "repeat") {
      if (session.greeting === undefined) this.#welcome(session, hello, undefined);
      return;
    }
    const mapped = known?.session.helloBoot === hello.boot ? known.session : session;
    const helloCase = { known: mapped, isReplaced: verdict.replaced, isTakeover: !isCurrent };
    const originMs = known === undefined ? originOf(hello, wallMs) : this.#origins.decide(hello, helloCase);
    if (originMs === undefined) return;
    // A replaced device starts with a session of its own: what the old one still has unsynced moves the old
    // watermark only.
    const target = verdict.replaced ? newSession(device) : session;
    const { boot, seq, replaced, gaps } = verdict;
    const older = known?.origins.filter((one) => one.boot >= hello.oldestBoot && one.boot < hello.boot);
    const origins = older === undefined ? {} : { origins: [{ boot: hello.boot, originMs }, ...older] };
    const body = { type: "hello", hello, boot, seq, replaced, gaps, ...origins } as const;
    if (!this.#append(target, body, payload)) return;
    if (replaced) this.#report(...replacedReport(session, hello));
    for (const gap of gaps)
      if (gap.reason !== "elsewhere") this.#report("POSSIBLE_GAP", device, gapText(device, gap));
    applyHello(target, hello, verdict, wallMs);
    target.uptime.begin(hello.uptimeUs, this.#options.clock.monotonicMs());
    this.sessions.set(device, target);
    if (known !== undefined) target.originMs = originMs;
    this.#requests.met(device);
    this.#backlogs.begin(target, hello.session);
    this.#greet(target, hello, verdict);
  }

  /**
   * The hello of a third-party device's adapter in this process. Its boot is this node's alone, so nothing
   * that other nodes know of the device bears on it.
   */
  adapterHello(device: string, hello: Hello, model: DeviceModel): void {
    const { clock, devicesMax, isShared, appender } = this.#options;
    appender.noticeStep();
    const before = this.sessions.get(device);
    if (before === undefined && !isShared() && this.sessions.size >= devicesMax) {
      this.#refuse(
        "DEVICE_LIMIT",
        device,
        `${device} was refused, because the gateway already has its maximum of ${devicesMax} devices. Remove devices that you no longer use.`,
      );
      return this.#welcome(newSession(device), hello, "DEVICE_LIMIT");
    }
    const session = before?.open === true && before.boot === hello.boot ? before : newSession(device);
    if (session.recentSessions.includes(hello.session)) {
      if (session.greeting === undefined) this.#welcome(session, hello, undefined);
      return;
    }
    const seq = Math.max(session.seq, hello.oldestSeq - 1);
    const verdict = { kind: "accept", boot: hello.boot, seq, replaced: false, gaps: [] } as const;
    const { kind: _, ...told } = verdict;
    if (!this.#append(session, { type: "hello", hello, ...told })) return;
    if (!this.#append(session, { type: "model", boot: hello.boot, model })) return;
    applyHello(session, hello, verdict, clock.wallMs());
    session.uptime.begin(hello.uptimeUs, clock.monotonicMs());
    this.sessions.set(device, session);
    this.#greet(session, hello, verdict);
  }

  /** A message of such an adapter. `isPatient` says that its sender does not wait for it to be stored. */
  adapterMessage(device: string, message: Numbered, payload: Uint8Array, isPatient: boolean): void {
    this.#lookAtSleep();
    this.#sequenced(device, message, payload, isPatient);
  }

  /** The states of a third-party device, which may be more than a message of the protocol can hold. */
  adapterReport(device: string, shadow: Shadow): void {
    this.#unsequenced(device, shadow);
  }

  /** The device forgets what the welcome says is durable. */
  #greet(session: Session, hello: Hello, watermark: Watermark): void {
    const { device } = session;
    session.greeting = hello.session;
    this.#options.whenMirrored((isMirrored) => {
      const isCurrent = session.open && this.sessions.get(device) === session;
      if (!isCurrent || session.greeting !== hello.session) return;
      session.greeting = undefined;
      if (isMirrored) syncedHello(session, watermark);
      this.#welcome(session, hello, undefined);
      this.#options.opened(device, hello);
    });
  }

  #heard(device: string): void {
    if (!this.#options.isProxied(device)) this.#options.heard(device);
  }

  #welcome(session: Session, hello: Hello, refused: ErrorCode | undefined): void {
    const { clock, appender, send, sampling } = this.#options;
    session.wallToldMs = clock.monotonicMs();
    session.acknowledgedMs = session.wallToldMs;
    const welcome = welcomeTo(session, hello, { refused, wallMs: clock.wallMs(), hlc: appender.lastStamp });
    send(session.device, { ...welcome, ...sampling(session.device) });
  }

  #unsequenced(device: string, message: MessageOf<NewestKind>, raw?: Uint8Array): void {
    const session = this.sessions.get(device);
    if (session === undefined) return this.#stranger(device);
    // The base sends them at a pace of its own, which is not the rhythm of the app.
    if (message.kind !== "resources" && message.kind !== "updateStatus") this.#heard(device);
    if (message.kind === "pinStatus") this.#hearUptime(session, message);
    const { appender } = this.#options;
    if ("hlc" in message && message.hlc !== undefined && !appender.receiveStamp(message.hlc))
      this.#drifted(device, message.hlc);
    // The stored state lags behind the log, so a report that equals it may still undo the one before.
    const reportCrc = message.kind === "shadow" && message.role === 1 ? crcOfReport(message) : undefined;
    const isChange = reportCrc !== undefined && reportCrc !== (session.reportCrc ?? reportCrc);
    if (!takeUnsequenced(this.#options, device, message) && !isChange) return;
    try {
      appender.append({ type: "message", message }, { device, raw, mayWait: message.kind === "resources" });
      if (reportCrc !== undefined) session.reportCrc = reportCrc;
    } catch (error) {
      this.#refuseFor(error, device);
    }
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
