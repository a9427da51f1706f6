/**
 * The session with the gateway: hello, window, durable acknowledgement, resend.
 *
 *   down --link up--> greeting --welcome(code 0)--> open --link down--> down
 *                       |  ^                          |
 *                 refused  '--helloRequest, silence---'
 *
 * A gateway that cannot store messages holds the session until the next hello. The board then reports only
 * its states, and each new batch of readings once, so that interlocks and outputs still work.
 *
 * At most `window` messages are in flight beyond the last durable acknowledgement. No progress within
 * RESEND_US sends them again; RESENDS_MAX times without progress starts over with hello, whose own repetition
 * backs off exponentially with jitter (Brooker, "Exponential backoff and jitter"), since a whole fleet greets
 * a gateway that has just restarted.
 */

import {
  DropKey,
  DurableAckKey,
  HelloKey,
  ShortHelloKey,
  WelcomeKey,
} from "../../assembly/codec/keys.generated";
import {
  CHECKS_SAVED_VALUES_BIT,
  HAS_BACKLOG_BIT,
  HAS_KEY_BIT,
  HAS_LARGE_TABLES_BIT,
  KIND_DROP,
  KIND_HELLO,
  KIND_SHORT_HELLO,
  LARGE_TABLES_MAJOR,
  PROTOCOL_MAJOR,
  PROTOCOL_MINOR,
  PROTOCOL_MINOR_MIN,
  TAKES_UPDATES_BIT,
} from "../../assembly/codec/schema.generated";
import { BACKOFF_EXPONENTIAL, backoffUs, JITTER_EQUAL } from "../../assembly/resilience/retry";
import { backlogGreets } from "./backlog-status";
import { bootJournalId, bootLossStated, bootLost, bootLostTo, bootNumber, bootUntoldPowerCuts } from "./boot";
import {
  buildAppBytes,
  buildEnd,
  buildLeaveOut,
  buildList,
  buildMark,
  buildSpare,
  buildStart,
  buildText,
  buildU64,
  buildUint,
  built,
} from "./build";
import { checksumAdd, hasShortHello, isSumming, unlessSumming } from "./checksum";
import { clockSet, clockStamp, clockWelcome } from "./clock";
import { helloArguments, helloCommands } from "./commands";
import { enrolmentGreeted, enrolmentHandshake, hasKey } from "./enrolment";
import { hasBacklog } from "./flash-area";
import { hal_capabilities, hal_chip_id, hal_identity, hal_now_us, hal_random, hal_reset_reason } from "./hal";
import { hasLargeTables } from "./large-tables";
import { linkIsSerial, linkReset, linkSend, linkSendControl } from "./link";
import {
  outboxAcknowledge,
  outboxDropBoot,
  outboxDropFrom,
  outboxDropReadings,
  outboxDropTo,
  outboxInFlight,
  outboxNextIsDrop,
  outboxNextLength,
  outboxNextPtr,
  outboxOldestBoot,
  outboxOldestSequence,
  outboxRewind,
  outboxSent,
  outboxUnsent,
} from "./outbox";
import { parseUint } from "./parse";
import { CALLS_AT, PROGRAM_CALL_BYTES, PROGRAM_CAPABILITIES, programCount } from "./program";
import { IS_COMPACT, IS_COMPONENT, IS_LARGE, MESSAGE_WINDOW_MAX } from "./sizes";
import { plansSleep } from "./sleep";
import { GATEWAY_KNOWS_SLEEP, sleepNotes } from "./sleep-notes";
import { appStopped } from "./supervisor";
import { helloMetrics, showBatches } from "./telemetry";
import { NEVER } from "./timers";
import { traceWelcome } from "./trace";
import { takesUpdates } from "./update-record";
import { appChecksValues } from "./update-wishes";

const DOWN: u32 = 0;
const GREETING: u32 = 1;
const REFUSED: u32 = 2;
const OPEN: u32 = 3;
const HELD: u32 = 4;

const HELLO_BASE_US: u32 = 1_000_000;
const HELLO_CAP_US: u32 = 30_000_000;
/**
 * For the one board at a serial line, which may be a bad one: nobody else greets there, and its outbox fills
 * meanwhile.
 */
const HELLO_CAP_SERIAL_US: u32 = 4_000_000;
/**
 * A device of another protocol version asks again so seldom that it only shows up in the gateway's errors.
 */
const REFUSED_US: u64 = 60_000_000;
const HANDSHAKE_US: u64 = 10_000_000;
const RESEND_US: u64 = 3_000_000;
const RESENDS_MAX: u32 = 3;
const MINOR_WITH_SLEEP: i32 = 21;
const IDENTITY_BYTES: i32 = 24;
/** Odd, so that all boots differ; large, so that neighbours are far apart. */
const BOOT_STRIDE: u32 = 0x9e37_79b1;

let state: u32 = DOWN;
let sessionId: u32 = 0;
let window: u32 = MESSAGE_WINDOW_MAX;
let attempts: u32 = 0;
let resends: u32 = 0;
let wakeAt: u64 = NEVER;
let generation: u32 = 0;
let hasGateway: bool = false;
let isShort: bool = false;

export function sessionIsOpen(): bool {
  return state == OPEN;
}
/** Returns false if the last welcome came from a console such as `tardi run`, which stores nothing. */
export function sessionHasGateway(): bool {
  return hasGateway;
}
/** Returns true if the session is open, and its gateway knows the message `sleep`. */
export function sessionAnswersSleep(): bool {
  return state == OPEN && sleepNotes().has(GATEWAY_KNOWS_SLEEP);
}
/** Returns true if the last hello was a short one, which has stood for the board's reports too. */
export function sessionIsShort(): bool {
  return hasShortHello() && isShort;
}
export function sessionTakesStates(): bool {
  return state >= OPEN;
}
/** Returns true if the gateway has let an acknowledgement become overdue. */
export function sessionIsStalled(): bool {
  return resends > 0;
}
export function sessionNumber(): u32 {
  return sessionId;
}
/** Rises with each opened session, so that others know to send their state again. */
export function sessionGeneration(): u32 {
  return generation;
}
export function sessionDeadline(): u64 {
  return wakeAt;
}

/** The caller greets next. */
export function sessionLinkUp(): void {
  state = GREETING;
}
export function sessionLinkDown(): void {
  state = DOWN;
  wakeAt = NEVER;
}
export function sessionHelloRequested(): void {
  if (state == DOWN) return;
  attempts = 0;
  state = GREETING;
  greet();
}

/** Takes the message `hold`. If that answers a hello, the next hello keeps its growing pause. */
export function sessionHold(ms: u32): void {
  if (state == OPEN) wakeAt = hal_now_us() + <u64>ms * 1000;
  else if (state != GREETING) return;
  state = HELD;
}

/** If it gets no answer, the next hello is a long one. */
export function sessionGreetShortly(checksum: u32): void {
  attempts = 0;
  state = GREETING;
  beginGreeting();
  isShort = true;
  buildStart(KIND_SHORT_HELLO);
  buildPlace();
  buildUint(ShortHelloKey.checksum, checksum);
  if (hasBacklog() && backlogGreets()) buildUint(ShortHelloKey.backlog, 1);
  sendGreeting(buildEnd());
}
export function sessionSumHello(): void {
  checksumAdd(built(), buildHello(false));
}

function greet(isToBeRefused: bool = false): void {
  beginGreeting();
  sendGreeting(buildHello(isToBeRefused));
}

function beginGreeting(): void {
  if (!IS_COMPACT) showBatches(false);
  if (hasShortHello()) isShort = false;
  // A gateway takes a number that it has just had for a repetition: two boots differ even where chance does
  // not.
  sessionId = hal_random() + bootNumber() * BOOT_STRIDE;
  linkReset(sessionId);
}

/** Both forms of the hello have these under the same keys. */
function buildPlace(): void {
  buildUint(HelloKey.boot, unlessSumming(bootNumber()));
  buildUint(HelloKey.session, unlessSumming(sessionId));
  buildUint(HelloKey.uptimeUs, unlessSumming(hal_now_us()));
  buildUint(HelloKey.oldestBoot, unlessSumming(outboxOldestBoot()));
  buildUint(HelloKey.oldestSeq, unlessSumming(outboxOldestSequence()));
}

function buildHello(isToBeRefused: bool): i32 {
  // Some chips have few random bits just after a boot, but the time that the boot took varies.
  const journalId = bootJournalId(sessionId ^ <u32>hal_now_us());
  buildStart(KIND_HELLO);
  buildUint(HelloKey.major, hasLargeTables() || isToBeRefused ? <u32>LARGE_TABLES_MAJOR : PROTOCOL_MAJOR);
  buildUint(HelloKey.minor, PROTOCOL_MINOR);
  buildPlace();
  for (let which = 0; which < 3; which += 1)
    buildText(<u8>(HelloKey.board + which), identityAt(which), readIdentity(which));
  buildUint(HelloKey.reason, unlessSumming(hal_reset_reason()));
  buildUint(
    12,
    hal_capabilities() |
      programCount(PROGRAM_CAPABILITIES) |
      ((<u32>takesUpdates()) << TAKES_UPDATES_BIT) |
      ((<u32>hasKey()) << HAS_KEY_BIT) |
      (u32(IS_LARGE) << HAS_LARGE_TABLES_BIT) |
      (u32(appChecksValues()) << CHECKS_SAVED_VALUES_BIT) |
      (u32(hasBacklog() && !isSumming() && backlogGreets()) << HAS_BACKLOG_BIT),
  );
  if (hasLargeTables()) {
    buildList(HelloKey.metrics, 0);
    buildList(HelloKey.commands, 0);
  } else {
    helloMetrics();
    helloCommands();
  }
  if (bootLost() > 0) {
    buildUint(HelloKey.lostBoot, bootLost());
    buildUint(HelloKey.lostTo, bootLostTo());
  }
  if (appStopped() != 0) buildUint(HelloKey.stopped, appStopped());
  const chip = hal_chip_id();
  if (chip != 0) buildU64(HelloKey.chipId, chip);
  buildMark();
  if (!hasLargeTables()) helloArguments();
  let length = endHello(journalId, bootUntoldPowerCuts());
  if (length < 0) {
    buildLeaveOut();
    // The attempt that was too long has overwritten these texts.
    for (let which = 0; which < 3; which += 1) readIdentity(which);
    length = endHello(journalId, 0);
  }
  return length;
}

function sendGreeting(length: i32): void {
  if (length > 0 && hasKey()) enrolmentGreeted(built(), length);
  if (length > 0) linkSendControl(built(), length);
  const capUs = linkIsSerial() ? HELLO_CAP_SERIAL_US : HELLO_CAP_US;
  const jitter = hal_random();
  wakeAt =
    hal_now_us() + backoffUs(BACKOFF_EXPONENTIAL, HELLO_BASE_US, capUs, attempts, JITTER_EQUAL, jitter, 0);
  if (attempts < u32.MAX_VALUE) attempts += 1;
}

function identityAt(which: i32): usize {
  return buildSpare() + <usize>(which * IDENTITY_BYTES);
}
/** Copies the board's name, the app's name or its version to identityAt(), and returns the length. */
function readIdentity(which: i32): i32 {
  return hal_identity(which, identityAt(which), IDENTITY_BYTES);
}

function endHello(journalId: u32, powerCuts: u32): i32 {
  if (journalId != 0) buildUint(HelloKey.journalId, journalId);
  if (powerCuts != 0) buildUint(HelloKey.powerCuts, powerCuts);
  if (IS_COMPONENT) buildAppBytes(HelloKey.programCalls, CALLS_AT, programCount(PROGRAM_CALL_BYTES));
  return buildEnd();
}

/** Takes the parsed `handshake`; the next hello waits for its end. */
export function sessionHandshake(session: u32): void {
  const length = state == GREETING && session == sessionId ? enrolmentHandshake() : 0;
  if (length <= 0) return;
  linkSendControl(built(), length);
  wakeAt = hal_now_us() + HANDSHAKE_US;
}

/** Puts off the next hello while the gateway fetches the tables. Returns false if that hello is not the latest. */
export function sessionProlongGreeting(session: u32): bool {
  if (state != GREETING || session != sessionId) return false;
  wakeAt = max(wakeAt, hal_now_us() + RESEND_US);
  return true;
}

/** Takes the parsed `welcome`. */
export function sessionWelcome(): void {
  if (state != GREETING || <u32>parseUint(WelcomeKey.session) != sessionId) return;
  const isRefusal = parseUint(WelcomeKey.code) != 0;
  const minor = <i32>parseUint(WelcomeKey.minor);
  hasGateway = minor != 0;
  if (plansSleep()) sleepNotes().set(GATEWAY_KNOWS_SLEEP, minor >= MINOR_WITH_SLEEP);
  if (isRefusal || (hasGateway && minor < PROTOCOL_MINOR_MIN)) {
    // This firmware needs a gateway of 0.7.0. An older one refuses this major version, and tells its user to update.
    if (!isRefusal) greet(true);
    state = REFUSED;
    wakeAt = hal_now_us() + REFUSED_US;
    return;
  }
  state = OPEN;
  generation += 1;
  attempts = 0;
  resends = 0;
  clockWelcome();
  traceWelcome();
  window = max<u32>(<u32>parseUint(WelcomeKey.window), 1);
  // The outbox has drop records for this many messages only.
  if (IS_COMPACT) window = min(window, <u32>MESSAGE_WINDOW_MAX);
  forget(<u32>parseUint(WelcomeKey.boot), <u32>parseUint(WelcomeKey.seq));
  outboxRewind();
  wakeAt = NEVER;
}

/** Takes the parsed `durableAck`. */
export function sessionAcknowledged(): void {
  const forgotten = forget(<u32>parseUint(DurableAckKey.boot), <u32>parseUint(DurableAckKey.seq));
  // While it is held or greets, its alarm is for the next hello and must stay.
  if (state != OPEN) return;
  if (forgotten > 0) {
    resends = 0;
    wakeAt = outboxInFlight() > 0 ? hal_now_us() + RESEND_US : NEVER;
  }
  clockSet();
  if (parseUint(DurableAckKey.resend) != 0) outboxRewind();
}

/** A durable message of this boot proves that the gateway has recorded what the boot before it lost. */
function forget(ackBoot: u32, ackSequence: u32): u32 {
  if (ackBoot == bootNumber()) bootLossStated();
  return outboxAcknowledge(ackBoot, ackSequence);
}

/** Sends what window and link allow. */
export function sessionSend(now: u64): void {
  if (state != OPEN) return;
  while (outboxInFlight() < window && outboxUnsent() > 0) {
    if (sendNext(now) != 0) break;
    outboxSent();
    if (wakeAt == NEVER) wakeAt = now + RESEND_US;
  }
}

function sendNext(now: u64): i32 {
  if (!outboxNextIsDrop()) return linkSend(outboxNextPtr(), <i32>outboxNextLength());
  const length = buildNextDrop(now);
  return length < 0 ? length : linkSend(built(), length);
}
/** Encodes the outbox's next drop record, and returns its length. */
export function buildNextDrop(now: u64): i32 {
  buildStart(KIND_DROP);
  buildUint(DropKey.boot, outboxDropBoot());
  buildUint(DropKey.seq, outboxDropTo());
  buildUint(DropKey.uptimeUs, now);
  buildUint(DropKey.from, outboxDropFrom());
  buildUint(DropKey.readings, outboxDropReadings());
  clockStamp();
  return buildEnd();
}

export function sessionPoll(now: u64): void {
  if (now < wakeAt) return;
  if (state == OPEN && outboxInFlight() == 0) wakeAt = NEVER;
  else if (state == OPEN && resends < RESENDS_MAX) {
    resends += 1;
    outboxRewind();
    wakeAt = now + RESEND_US;
  } else if (state != DOWN) {
    state = GREETING;
    greet();
  }
}
