/** Opens sessions: judges each hello, writes it to the log, and answers it with a welcome. */

import type { WholeHello } from "../../../../protocols/large-tables.ts";
import type { Hello } from "../../../../protocols/messages.generated.ts";
import type { ErrorCode } from "../../../../protocols/table.ts";
import type { DeviceModel } from "../../../model/device-model.ts";
import { interned } from "../interned.ts";
import type { Backlogs } from "./backlog.ts";
import type { BootOrigins } from "./boot-origins.ts";
import type { DeviceBoots } from "./device-boots.ts";
import { gapText, replacedReport } from "./device-reports.ts";
import { type DeviceRequests, welcomeTo } from "./device-requests.ts";
import type { IngestOptions } from "./ingest-options.ts";
import { lifeAfter } from "./life.ts";
import type { AppendOptions, Entry } from "./log-appender.ts";
import { namesInModel, OTHER_CLOCK, type RecordContext } from "./record-context.ts";
import {
  applyHello,
  hasBacklog,
  isAfter,
  judgeHello,
  newSession,
  originOf,
  type Session,
  syncedHello,
  timeToTell,
  type Watermark,
} from "./session.ts";

export interface HelloParts {
  readonly sessions: Map<string, Session>;
  readonly origins: BootOrigins;
  readonly boots: DeviceBoots;
  readonly requests: DeviceRequests;
  readonly backlogs: Backlogs;
  readonly heard: (device: string) => void;
  /** A board's hello is its newest, whether or not the log has taken it. */
  readonly accepted: (device: string, hello: WholeHello) => void;
  /** Returns false if the log has refused the record. */
  readonly append: (body: Entry["body"], options: AppendOptions) => boolean;
  readonly refuse: (code: ErrorCode, device: string, message: string) => void;
  readonly report: (code: ErrorCode, device: string, message: string) => void;
}

export class Hellos {
  /** The known boards whose last hello the log has refused. */
  readonly unwelcomed = new Set<string>();
  readonly #options: IngestOptions;
  readonly #parts: HelloParts;

  constructor(options: IngestOptions, parts: HelloParts) {
    this.#options = options;
    this.#parts = parts;
  }

  ofBoard(device: string, hello: WholeHello, payload?: Uint8Array): void {
    this.#options.appender.noticeStep();
    let session = this.#parts.sessions.get(device);
    const known = this.#options.copied(device);
    // While another node served the device or stood in for this one, the device went on there.
    const isCurrent = session?.open === true && (known === undefined || !isAfter(known.session, session));
    const copied = isCurrent ? undefined : known;
    session = copied?.session ?? session;
    if (session === undefined && this.#held() >= this.#options.devicesMax) {
      const message = `${device} was refused, because the gateway already has its maximum of ${this.#options.devicesMax} devices. Remove devices that you no longer use.`;
      this.#parts.refuse("DEVICE_LIMIT", device, message);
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
      this.#parts.refuse("PROTOCOL_VERSION", device, message);
      return this.#welcome(session, hello, "PROTOCOL_VERSION");
    }
    this.#parts.heard(device);
    if (verdict.kind === "repeat") {
      if (session.greeting === undefined) this.#welcome(session, hello, undefined);
      return;
    }
    const mapped = known?.session.helloBoot === hello.boot ? known.session : session;
    const helloCase = { known: mapped, isReplaced: verdict.replaced, isTakeover: !isCurrent };
    // Its journal says that the board was not erased, so a hello whose numbers went back has probably come late.
    const mayBeLate = verdict.replaced && session.journalId !== 0 && session.journalId === hello.journalId;
    const originMs =
      known === undefined && !mayBeLate
        ? originOf(hello, wallMs)
        : this.#parts.origins.decide(hello, helloCase);
    if (originMs === undefined) return;
    // A replaced device starts with a session of its own: what the old one still has unsynced moves the old
    // watermark only.
    const target = verdict.replaced ? newSession(device) : session;
    const { boot, seq, replaced, gaps } = verdict;
    const older = known?.origins.filter((one) => one.boot >= hello.oldestBoot && one.boot < hello.boot);
    // The record's own time is read a moment later, and would give the next node another origin.
    const origins = [{ boot: hello.boot, originMs }, ...(older ?? [])];
    const body = { type: "hello", hello, boot, seq, replaced, gaps, origins } as const;
    const life = lifeAfter(
      session,
      hello,
      replaced,
      (one) => this.#options.stored(device, one)?.hasEnded === true,
    );
    if (replaced) this.#options.replacing?.(device, hello, life);
    const context = (): RecordContext => ({ life, clock: OTHER_CLOCK });
    if (!this.#parts.append(body, { device, session: target, raw: payload, context })) {
      if (session.known) this.#hold(device, hello);
      return;
    }
    this.unwelcomed.delete(device);
    if (replaced) this.#parts.report(...replacedReport(session, hello));
    for (const gap of gaps)
      if (gap.reason !== "elsewhere") this.#parts.report("POSSIBLE_GAP", device, gapText(device, gap));
    applyHello(target, hello, verdict, wallMs);
    target.uptime.begin(hello.uptimeUs, this.#options.clock.monotonicMs());
    this.#parts.sessions.set(device, target);
    if (known !== undefined) target.originMs = originMs;
    target.life = life;
    target.tables = hello.tables;
    this.#parts.boots.greeted(target, hello, interned(hello.metrics), !isCurrent);
    this.#parts.requests.met(device);
    this.#parts.backlogs.begin(target, hello.session);
    // Equal values may have other descriptions now.
    if (hello.tables && target.reportCrc !== undefined) target.reportCrc = -1;
    // The next report ends the late changes of states, even if it equals the report before them.
    if (hasBacklog(hello)) target.reportCrc = -1;
    this.#parts.accepted(device, hello);
    this.#greet(target, hello, verdict);
  }

  /**
   * The hello of a third-party device's adapter in this process. Its boot is this node's alone, so nothing
   * that other nodes know of the device bears on it.
   */
  ofAdapter(device: string, hello: Hello, model: DeviceModel): void {
    const { clock, devicesMax, isShared, appender } = this.#options;
    appender.noticeStep();
    const before = this.#parts.sessions.get(device);
    if (before === undefined && !isShared() && this.#parts.sessions.size >= devicesMax) {
      this.#parts.refuse(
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
    if (!this.#parts.append({ type: "hello", hello, ...told }, { device, session })) return;
    const names = namesInModel(model);
    // The stored model lags behind the log, so it counts only for this process's first hello.
    const stored = before?.open === true ? undefined : this.#options.modelOf?.(device);
    const isKnown = JSON.stringify(stored) === JSON.stringify(model) && interned(hello.metrics) === names;
    if (!isKnown && !this.#parts.append({ type: "model", boot: hello.boot, model }, { device, session }))
      return;
    session.reportedMs ??= Math.floor(this.#options.lastSeenMs(device));
    applyHello(session, hello, verdict, clock.wallMs());
    session.uptime.begin(hello.uptimeUs, clock.monotonicMs());
    this.#parts.sessions.set(device, session);
    this.#parts.boots.greeted(session, hello, names, false);
    this.#greet(session, hello, verdict);
  }

  #hold(device: string, hello: Hello): void {
    this.unwelcomed.add(device);
    this.#parts.requests.holdHello(device, hello);
    this.#options.unwelcomed?.(device, hello);
    this.#parts.accepted(device, hello);
  }

  /** Sends the welcome when the log is on two disks, because the device then deletes what it confirms. */
  #greet(session: Session, hello: Hello, watermark: Watermark): void {
    const { device } = session;
    session.greeting = hello.session;
    this.#options.whenMirrored((isMirrored) => {
      const isCurrent = session.open && this.#parts.sessions.get(device) === session;
      if (!isCurrent || session.greeting !== hello.session) return;
      session.greeting = undefined;
      if (isMirrored) syncedHello(session, watermark);
      this.#welcome(session, hello, undefined);
      this.#options.opened(device, hello);
    });
  }

  #welcome(session: Session, hello: Hello, refused: ErrorCode | undefined): void {
    const { clock, appender, send, sampling } = this.#options;
    session.wallToldMs = clock.monotonicMs();
    session.acknowledgedMs = session.wallToldMs;
    const welcome = welcomeTo(session, hello, {
      refused,
      wallMs: timeToTell(session, clock.wallMs()),
      hlc: appender.lastStamp,
    });
    send(session.device, { ...welcome, ...sampling(session.device) });
  }

  /** Counts the devices for the limit. In a site, only those count that this node serves. */
  #held(): number {
    if (!this.#options.isShared() || this.#parts.sessions.size < this.#options.devicesMax)
      return this.#parts.sessions.size;
    let open = 0;
    for (const { device, open: isOpen } of this.#parts.sessions.values())
      if (isOpen && this.#options.serves(device)) open += 1;
    return open;
  }
}
