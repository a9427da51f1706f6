/**
 * A device's session, as a state machine without clock or I/O. Judging a message changes nothing, so one that
 * the log refuses leaves no trace. Call advance() or applyHello() once the log has taken the record.
 *
 * The watermark (boot, seq) is the last accepted message. Only the next one is accepted, because a cumulative
 * acknowledgement would make the device delete a skipped one. Only a hello can move the watermark to a newer
 * boot, because only the device knows whether the old boot has further messages.
 */

import type { AppTables } from "../../../../protocols/large-tables.ts";
import type { LaterMessage } from "../../../../protocols/message.ts";
import type { Drop, Hello, Message } from "../../../../protocols/messages.generated.ts";
import { LIMITS, PROTOCOL_MAJOR, PROTOCOL_MINOR } from "../../../../protocols/table.ts";
import { isSetTime } from "../../../model/wall-clock.ts";
import { DeviceUptime } from "./device-uptime.ts";
import type { Gap } from "./record.ts";

/** Hellos whose repetition is recognised: a broker may deliver one again after a reconnect. */
export const RECENT_SESSIONS_MAX = 8;
/**
 * A resend is asked for once until there is progress or this time has passed; the same for asking for a
 * hello.
 */
export const RESEND_ASK_MS = 1000;
export const HELLO_ASK_MS = 500;

export interface Session {
  readonly device: string;
  /** False until the first hello; then the watermark means something. */
  known: boolean;
  /** The watermark: last message accepted, synced or not. */
  boot: number;
  seq: number;
  /** Last message on disk; never above the watermark. */
  durableBoot: number;
  durableSeq: number;
  /** Accepted, not yet on disk. */
  pendingCount: number;
  /** Whether this process has received a hello. */
  open: boolean;
  /** Boot of the newest hello, and the highest uptime heard in it. */
  helloBoot: number;
  uptimeUs: number;
  /** When that boot began, by the wall clock at its newest hello. */
  originMs: number;
  readonly recentSessions: number[];
  /** The chip id in the newest hello, or an empty string if it had none. */
  chipId: string;
  /** The journal id in the newest hello, or 0 if it had none. */
  journalId: number;
  /** The life of the board that sent the newest hello (life.ts). */
  life: number;
  /** What the newest hello has declared, if the app has large tables. */
  tables?: AppTables | undefined;
  /** The checksum of the last reported state that this node has logged. */
  reportCrc?: number;
  /** No stored report of a third-party device is later than this. */
  reportedMs?: number;
  resendAskedMs: number;
  resendAskedSeq: number;
  helloAskedMs: number;
  /** The device was asked to send nothing until this time. */
  heldUntilMs: number;
  /** Minor version of the protocol that it speaks. */
  minor: number;
  /** When the device was last told the wall clock. */
  wallToldMs: number;
  /** When it last got an acknowledgement or a welcome. */
  acknowledgedMs: number;
  /** A message of a newer boot came: a hello is asked for as soon as what precedes it is on disk. */
  helloWanted: boolean;
  /** The session number of a hello whose welcome waits until the log is on two disks. */
  greeting: number | undefined;
  /** Tracks the uptime of the newest hello's boot. */
  readonly uptime: DeviceUptime;
}

export function newSession(device: string): Session {
  return {
    device,
    known: false,
    boot: 0,
    seq: 0,
    durableBoot: 0,
    durableSeq: 0,
    pendingCount: 0,
    open: false,
    helloBoot: 0,
    uptimeUs: 0,
    originMs: 0,
    recentSessions: [],
    chipId: "",
    journalId: 0,
    life: 0,
    resendAskedMs: Number.NEGATIVE_INFINITY,
    resendAskedSeq: -1,
    helloAskedMs: Number.NEGATIVE_INFINITY,
    heldUntilMs: Number.NEGATIVE_INFINITY,
    minor: 0,
    acknowledgedMs: 0,
    wallToldMs: Number.NEGATIVE_INFINITY,
    helloWanted: false,
    greeting: undefined,
    uptime: new DeviceUptime(),
  };
}

/** A device with a later version of the protocol may send fields that this gateway skips. */
export function speaksKnownProtocol({ minor }: Session): boolean {
  return minor <= PROTOCOL_MINOR;
}

export type Sequenced = Extract<Message, { readonly seq: number; readonly uptimeUs: number }>;
/** A message with a sequence number, including one of a kind that this version does not know. */
export type Numbered = Sequenced | LaterMessage;

/**
 * - accept: the next in order.
 * - duplicate: at or below the watermark.
 * - stale: of a boot that is over; a late copy, since the device said that it holds nothing of that boot.
 * - overlap: a drop record that begins below the watermark and ends above it.
 * - gap: something is missing before it.
 * - newerBoot: a hello must tell first that nothing older is left.
 * - unknown: no hello in this gateway's life.
 * - invalid: numbers that make no sense.
 */
export type Verdict =
  "accept" | "duplicate" | "stale" | "overlap" | "gap" | "newerBoot" | "unknown" | "invalid";

export function judge(session: Session, message: Numbered): Verdict {
  const { boot, seq } = message;
  const from = message.kind === "drop" ? (message as Drop).from : seq;
  if (seq === 0 || from === 0 || from > seq) return "invalid";
  if (!session.open) return "unknown";
  if (boot > session.boot) return "newerBoot";
  if (boot < session.boot) return "stale";
  const next = session.seq + 1;
  if (from === next) return "accept";
  if (seq < next) return "duplicate";
  return from < next ? "overlap" : "gap";
}

/** The log has taken the message. */
export function advance(session: Session, message: Numbered): void {
  session.seq = message.seq;
  session.pendingCount += 1;
  if (message.boot === session.helloBoot && message.uptimeUs > session.uptimeUs) {
    session.uptimeUs = message.uptimeUs;
  }
}

/** A message is on disk. True when the durable watermark rose, so that an acknowledgement is due. */
export function synced(session: Session, message: { readonly boot: number; readonly seq: number }): boolean {
  if (session.pendingCount > 0) session.pendingCount -= 1;
  if (!isAfter(message, { boot: session.durableBoot, seq: session.durableSeq })) return false;
  session.durableBoot = message.boot;
  session.durableSeq = message.seq;
  return true;
}

/** Notes that a hello is on disk, with its watermark and its gaps. */
export function syncedHello(
  session: Session,
  watermark: { readonly boot: number; readonly seq: number },
): void {
  if (!isAfter(watermark, { boot: session.durableBoot, seq: session.durableSeq })) return;
  session.durableBoot = watermark.boot;
  session.durableSeq = watermark.seq;
}

/** True when a resend should be asked for now; remembers that it was. */
export function mayAskResend(session: Session, nowMs: number): boolean {
  if (session.resendAskedSeq === session.seq && nowMs - session.resendAskedMs < RESEND_ASK_MS) return false;
  session.resendAskedSeq = session.seq;
  session.resendAskedMs = nowMs;
  return true;
}

export function mayAskHello(session: Session, nowMs: number): boolean {
  if (nowMs - session.helloAskedMs < HELLO_ASK_MS) return false;
  session.helloAskedMs = nowMs;
  return true;
}

export interface Watermark {
  readonly boot: number;
  readonly seq: number;
}

/** What a hello means, before anything is written. */
export type HelloVerdict =
  | { readonly kind: "refuse" }
  /** The hello is a repetition. It is answered again, and changes nothing. */
  | { readonly kind: "repeat" }
  | {
      readonly kind: "accept";
      readonly boot: number;
      readonly seq: number;
      readonly replaced: boolean;
      readonly gaps: readonly Gap[];
    };

/**
 * Where several gateways share a site, another may have stored what is not here, and a device may have been
 * erased meanwhile.
 */
export interface Sharing {
  readonly wallMs: number;
  /** Returns the last message of the unbroken sequence that this node has after `before`. */
  readonly storedThrough?: (before: Watermark) => Watermark;
  /** Every message up to this one is stored here, or reported as lost. */
  readonly accounted?: Watermark;
  /** The monotonic time since this node last received a record of the device. */
  readonly silentMs?: number;
}

export function judgeHello(session: Session, hello: Hello, shared?: Sharing): HelloVerdict {
  if (hello.major !== PROTOCOL_MAJOR) return { kind: "refuse" };
  const isOther = isOtherBoard(session, hello) || isOtherJournal(session, hello);
  // A board may draw the same session number again, so a newer boot is never a repetition.
  const isHeard =
    session.recentSessions.includes(hello.session) && hello.boot <= session.helloBoot && !isOther;
  if (session.open && isHeard) return { kind: "repeat" };
  const { oldestBoot, oldestSeq } = hello;
  const before = { boot: oldestBoot, seq: Math.max(oldestSeq, 1) - 1 };
  const replaced = isOther || isReplaced(session, hello) || isAnotherLife(session, hello, shared);
  if (!session.known || replaced) {
    const gaps: Gap[] = [];
    // This node has no message of the device, so the loss begins with its first.
    const lost = lostGap({ boot: 1, seq: 0 }, hello);
    if (lost !== undefined) gaps.push(lost);
    if (before.seq > 0 && !hasBacklog(hello))
      gaps.push(gapTo(before, 1, shared === undefined ? "adopted" : "elsewhere"));
    return { kind: "accept", ...before, replaced, gaps };
  }
  const gaps: Gap[] = [];
  // A hello may have been copied without the records below its watermark, whose only disk then died.
  const { accounted = session } = shared ?? {};
  const lost = lostGap(isAfter(session, accounted) ? accounted : session, hello);
  if (lost !== undefined) gaps.push(lost);
  const { boot, seq } = shared?.storedThrough?.(before) ?? session;
  if (oldestBoot < boot || (oldestBoot === boot && before.seq <= seq))
    return { kind: "accept", boot, seq, replaced, gaps };
  const from = oldestBoot === session.boot ? session.seq + 1 : 1;
  if (before.seq >= from && !hasBacklog(hello))
    gaps.push(gapTo(before, from, shared === undefined ? "missing" : "elsewhere"));
  return { kind: "accept", ...before, replaced, gaps };
}

/** Messages before the hello's oldest one are not missing: they wait in the board's flash (backlog.ts). */
export function hasBacklog({ capabilities }: Hello): boolean {
  return (capabilities & (1 << LIMITS.HAS_BACKLOG_BIT)) !== 0;
}

/**
 * In hexadecimal, as the Pico's SDK and its USB serial number show it. A flash chip that has no number
 * answers with zeros or ones.
 */
export function chipIdOf({ chipId = 0n }: Pick<Hello, "chipId">): string {
  return chipId === 0n || chipId === NO_CHIP_ID ? "" : chipId.toString(16).toUpperCase().padStart(16, "0");
}
const NO_CHIP_ID = 2n ** 64n - 1n;

/** Returns whether another board has taken over the device id. */
export function isOtherBoard(session: Session, hello: Hello): boolean {
  const chipId = chipIdOf(hello);
  return session.known && session.chipId !== "" && chipId !== "" && chipId !== session.chipId;
}

/**
 * Returns whether a board's flash was erased between two hellos. Firmware before protocol 1.16 does not say.
 */
export function isOtherJournal(
  { journalId: before = 0 }: Pick<Hello, "journalId">,
  { journalId: now = 0 }: Pick<Hello, "journalId">,
): boolean {
  return before !== 0 && now !== 0 && before !== now;
}

/**
 * Returns whether the board was erased or replaced, which shows in a boot counter or an uptime that has gone
 * back. Its numbers then start again, so the old watermark would drop its messages.
 */
function isReplaced(session: Session, hello: Hello): boolean {
  if (!session.known || session.recentSessions.includes(hello.session)) return false;
  if (hello.boot < session.helloBoot) return true;
  return hello.boot === session.helloBoot && hello.uptimeUs < session.uptimeUs;
}

/** Two estimates of the same boot's start differ by at most this much. */
const ORIGIN_MS = 60_000;

/**
 * Returns whether a boot with the same number began at another time, because the board was erased while
 * another node served it. The clocks of nodes may differ by hours, so a site with replication only checks
 * that the uptime has grown as much as it must have.
 */
function isAnotherLife(session: Session, hello: Hello, shared: Sharing | undefined): boolean {
  if (shared === undefined || !session.known || session.originMs === 0) return false;
  if (hello.boot !== session.helloBoot) return false;
  if (session.recentSessions.includes(hello.session)) return false;
  const strayMs = hello.uptimeUs / 1000 / 1000;
  if (shared.silentMs !== undefined)
    return hello.uptimeUs / 1000 < session.uptimeUs / 1000 + shared.silentMs - ORIGIN_MS - strayMs;
  return Math.abs(originOf(hello, shared.wallMs) - session.originMs) > ORIGIN_MS + strayMs;
}

/** Returns when the hello's boot began, if the hello arrived without delay at `wallMs`. */
export function originOf(hello: Hello, wallMs: number): number {
  return wallMs - hello.uptimeUs / 1000;
}

/**
 * Returns the messages after the watermark that a power cut may have taken. The gap can span several boots,
 * because the board loses its whole buffer, and reports only the last cut.
 */
function lostGap(session: Pick<Session, "boot" | "seq">, hello: Hello): Gap | undefined {
  const { lostBoot, lostTo } = hello;
  if (lostBoot === undefined || lostTo === undefined) return undefined;
  if (lostBoot < session.boot || lostBoot >= hello.boot) return undefined;
  const from = session.seq + 1;
  // A device that still holds messages of that boot has not lost them.
  if (hello.oldestBoot <= lostBoot || (lostBoot === session.boot && lostTo < from)) return undefined;
  return { boot: session.boot, from, toBoot: lostBoot, to: lostTo, reason: "power-cut" };
}

function gapTo(last: { boot: number; seq: number }, from: number, reason: Gap["reason"]): Gap {
  return { boot: last.boot, from, toBoot: last.boot, to: last.seq, reason };
}

/** The log has taken the hello. */
export function applyHello(
  session: Session,
  hello: Hello,
  verdict: Extract<HelloVerdict, { kind: "accept" }>,
  wallMs: number,
): void {
  session.known = true;
  session.open = true;
  session.boot = verdict.boot;
  session.seq = verdict.seq;
  // A copied hello may have claimed messages whose only disk has died since: the device must keep them.
  if (isAfter({ boot: session.durableBoot, seq: session.durableSeq }, verdict)) {
    session.durableBoot = verdict.boot;
    session.durableSeq = verdict.seq;
  }
  // The durable watermark follows when the record is on disk: a device stops stating what a power cut took as
  // soon as it is told of anything durable in its new boot.
  session.uptimeUs =
    hello.boot === session.helloBoot && !verdict.replaced
      ? Math.max(session.uptimeUs, hello.uptimeUs)
      : hello.uptimeUs;
  session.helloBoot = hello.boot;
  session.chipId = chipIdOf(hello);
  session.journalId = hello.journalId ?? 0;
  session.minor = hello.minor;
  session.originMs = originOf(hello, wallMs);
  rememberSession(session.recentSessions, hello.session);
  session.resendAskedSeq = -1;
  session.helloWanted = false;
}

export function rememberSession(recent: number[], session: number): void {
  if (recent.includes(session)) return;
  recent.push(session);
  if (recent.length > RECENT_SESSIONS_MAX) recent.shift();
}

export function isAfter(
  a: { readonly boot: number; readonly seq: number },
  b: { readonly boot: number; readonly seq: number },
): boolean {
  return a.boot > b.boot || (a.boot === b.boot && a.seq > b.seq);
}

/** A board calculates an earlier start of its boot than the gateway, by the delay of the messages. */
const DELAY_MS_MAX = 60_000;

/**
 * Returns the time to tell a board, which is 0 for "unknown" if its boot would have begun before 1970. The
 * board would write that start to its flash as a huge number, and could then never send its backlog.
 */
export function timeToTell({ originMs }: Session, wallMs: number): number {
  return !isSetTime(wallMs) && originMs < DELAY_MS_MAX ? 0 : wallMs;
}
