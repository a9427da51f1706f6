/**
 * An update, as the board sees it. All its state is here and in the boot record, so any gateway can go on
 * where another stopped. The loader (firmware/ports/bare/update/loader.c) starts what the record names.
 *
 *   idle --offer--> receiving <--> checking --digest--> ready --no hold--> restarting --loader--> trial
 *    ^ ^                                                                    |    ^                 | |
 *    | '------------------------ loader: the image before ------------------'    '-trap, time up---' |
 *    '------------------------------ healthy for long enough, and a gateway has answered ------------'
 *
 * Replay: confirming raises the floor, below which no manifest is taken again. A gateway's `revert` needs no
 * signature, since it installs nothing: it returns to the image that this board ran before the active one,
 * unless the signed release is final. The board keeps at most two earlier images: one in the idle slot and
 * one in the spare slot (spare.ts). Floor and key stay as they are.
 *
 * A confirmed image can ask for the same return when the supervisor stops its app. The wish is in the image's
 * header, because the base that has installed the image may be too old to keep it. The loader forgets the image
 * that it leaves, so each return leads to an older image, and two images never alternate.
 */

import { crc32 } from "../../../assembly/codec/crc32";
import { UpdateKey, UpdateStatusKey } from "../../../assembly/codec/keys.generated";
import { KIND_UPDATE_STATUS, ROLLS_BACK_BIT } from "../../../assembly/codec/schema.generated";
import { KEY_BYTES } from "../../../assembly/crypto/ed25519";
import { IS_CHECKED } from "../../../assembly/errors/checks";
import {
  APP_ISOLATED,
  APP_TRAP,
  PROGRAM_MISMATCH,
  UPDATE_BUSY,
  UPDATE_CRASHED,
  UPDATE_DIGEST,
  UPDATE_HELD,
  UPDATE_MANIFEST,
  UPDATE_NO_GATEWAY,
  UPDATE_NO_WAY_BACK,
  UPDATE_STOPPED,
  UPDATE_TAKEN_BACK,
  UPDATE_UNHEALTHY,
  UPDATE_VALUES,
} from "../../../assembly/errors/codes.generated";
import { buildBytes, buildEnd, buildStart, buildUint, built } from "../build";
import { unlessSumming } from "../checksum";
import { releaseCrashesInARow } from "../crash-log";
import { hal_capabilities, hal_holds_restart, hal_now_us, hal_restart } from "../hal";
import {
  updateFollowsItsStates,
  updateInstallsOnlyCompleteImages,
  updateNeverGoesBelowTheFloor,
} from "../invariants";
import { linkPause, linkSend } from "../link";
import { outboxCount, outboxDropAll } from "../outbox";
import { parseFind, parseLength, parsePointer, parseUint } from "../parse";
import { saveForStop } from "../planned-stop";
import { PROGRAM_MISSES, programCount } from "../program";
import { sessionGeneration } from "../session";
import { IS_COMPONENT } from "../sizes";
import { sleepPutOff } from "../sleep";
import { appStop, appStopped, appTraps, CRASHES_MAX } from "../supervisor";
import { metricsCrc } from "../telemetry";
import { NEVER } from "../timers";
import {
  activeImage,
  bootRecord,
  idleImage,
  KEY,
  NEXT_KEY,
  recordSave,
  trialTerms,
  work,
} from "../update-record";
import {
  appHealthyFromMs,
  appHold,
  appRefusesValues,
  HOLD_ALL,
  HOLD_RESTART,
  UNHEALTHY,
} from "../update-wishes";
import {
  downloadAccept,
  downloadBegin,
  downloadChunk,
  downloadEnd,
  downloadErases,
  downloadOffset,
  downloadPackedChunk,
  downloadRewind,
  downloadStep,
  downloadWantsChunk,
} from "./download";
import { manifestJudge } from "./manifest";
import { spareFits, spareRestore, spareStep } from "./spare";

/** Places in UPDATE_STATES and UPDATE_ACTIONS of protocols/table.ts. */
const IDLE: u8 = 0;
const RECEIVING: u8 = 1;
const CHECKING: u8 = 2;
const READY: u8 = 3;
const RESTARTING: u8 = 4;
const TRIAL: u8 = 5;
const OFFER: u32 = 1;
const CHUNK: u32 = 2;
const REVERT: u32 = 3;
const FIRST_PACKED: u32 = 4;
const PACKED: u32 = 5;

/**
 * A restart waits one tick for the link, and up to DRAIN_MS for the gateway to store what the board holds.
 */
const TICK_MS: u32 = 50;
const DRAIN_MS: u32 = 2000;
/** An app that is stopped at its boot stays so for at most this long, while the board tries to report why. */
const REPORT_MS: u32 = 15_000;
const KEY_ID_BYTES: i32 = 8;

let state: u8 = IDLE;
let isForced: bool = false;
let isStatusDue: bool = false;
/** The request that the next status answers. */
let request: u32 = 0;
/** Why the last offer or revert came to nothing. */
let refusal: u32 = 0;
let stoppedMs: u32 = 0;

/** Before the app starts: an image that has crashed on trial does not run again. */
export function updateBoot(): void {
  const isOnTrial = bootRecord().trial != 0;
  if (isOnTrial) state = TRIAL;
  // A board that crashes even without its app may never get as far as updatePoll().
  const mustLeave = isOnTrial
    ? releaseCrashesInARow() != 0
    : releaseCrashesInARow() > CRASHES_MAX && wantsRollback() && idleImage().isFilled != 0;
  if (!mustLeave) return;
  leave(isOnTrial ? UPDATE_CRASHED : UPDATE_STOPPED);
  hal_restart();
}

export function updateAnnounce(): void {
  isStatusDue = true;
}

/** Takes the parsed message `update`. */
export function updateReceive(): void {
  request = <u32>parseUint(UpdateKey.request);
  const action = <u32>parseUint(UpdateKey.action);
  const sequence = <u32>parseUint(UpdateKey.sequence);
  const bytes = parseFind(UpdateKey.bytes);
  isForced = parseUint(UpdateKey.force) != 0;
  isStatusDue = true;
  if (action == REVERT) refusal = revert(sequence);
  else if (action == OFFER)
    refusal = bytes < 0 ? UPDATE_MANIFEST : offer(parsePointer(bytes), parseLength(bytes));
  else if (bytes >= 0 && state == RECEIVING && sequence == target() && !isHeld()) {
    const offset = <u32>parseUint(UpdateKey.offset);
    const ptr = parsePointer(bytes);
    const length = parseLength(bytes);
    if (action == CHUNK) downloadChunk(offset, ptr, length);
    else if (action == FIRST_PACKED || action == PACKED)
      downloadPackedChunk(offset, ptr, length, action == FIRST_PACKED);
    goOn();
  }
}

/** Does what is due; returns when to call again. */
export function updatePoll(now: u64): u64 {
  if (state < READY && appStopped() == APP_ISOLATED && wantsRollback() && hasWayBack()) {
    if (sessionGeneration() == 0 && uptimeMs() < REPORT_MS) return now + TICK_MS * 1000;
    goBack(UPDATE_STOPPED);
    dropUnnamedReadings();
  }
  if (state <= RECEIVING || isHeld()) return NEVER;
  if (state == CHECKING) {
    // The app may have begun a sleep since the last step.
    sleepPutOff();
    const dueAt = downloadErases() ? linkPause(now) : now;
    if (now < dueAt) return dueAt;
    if (!downloadStep()) goOn();
    else if (downloadEnd()) enter(READY);
    else {
      refusal = UPDATE_DIGEST;
      enter(IDLE);
    }
    return now;
  }
  if (state == READY) install();
  else if (state == TRIAL) judgeTrial();
  else if (!spareStep() && uptimeMs() - stoppedMs >= (outboxCount() == 0 ? TICK_MS : DRAIN_MS)) hal_restart();
  return now + TICK_MS * 1000;
}

export function updateSend(): void {
  if (!isStatusDue) return;
  const record = bootRecord();
  buildStart(KIND_UPDATE_STATUS);
  buildUint(UpdateStatusKey.request, unlessSumming(request));
  buildUint(UpdateStatusKey.state, state);
  buildUint(UpdateStatusKey.code, refusal == 0 && isHeld() ? UPDATE_HELD : refusal);
  buildUint(UpdateStatusKey.target, target());
  buildUint(UpdateStatusKey.offset, downloadOffset());
  buildUint(UpdateStatusKey.running, activeImage().sequence);
  buildUint(UpdateStatusKey.manifestCrc, activeImage().manifestCrc);
  if (idleImage().isFilled != 0) buildUint(UpdateStatusKey.previous, idleImage().sequence);
  buildUint(UpdateStatusKey.failed, record.failedSequence);
  buildUint(UpdateStatusKey.failedCode, record.failedCode);
  buildBytes(UpdateStatusKey.keyId, work() + KEY, KEY_ID_BYTES);
  buildUint(UpdateStatusKey.repairs, activeImage().isFilled >> 16);
  buildUint(UpdateStatusKey.floor, record.floor);
  buildUint(UpdateStatusKey.baseCrc, activeImage().baseCrc);
  buildUint(UpdateStatusKey.appCrc, activeImage().appCrc);
  if (linkSend(built(), buildEnd()) != 0) return;
  isStatusDue = false;
  request = 0;
}

/** An offer or a revert can interrupt a download at any point, but only the loader ends a restart. */
function mayEnter(next: u8): bool {
  if (state == RESTARTING || next == TRIAL) return false;
  if (state == TRIAL) return next == IDLE || next == RESTARTING;
  return next != READY || state == CHECKING;
}
function enter(next: u8): void {
  if (IS_CHECKED) updateFollowsItsStates(mayEnter(next));
  if (next != state) isStatusDue = true;
  state = next;
}
function uptimeMs(): u32 {
  return <u32>(hal_now_us() / 1000);
}
/** Sequence of the release that is on its way, else 0. */
function target(): u32 {
  return state >= RECEIVING && state <= READY ? idleImage().sequence : 0;
}
function holds(level: u32): bool {
  return appHold() >= level && !isForced;
}
function isHeld(): bool {
  return (target() != 0 && holds(state == READY ? HOLD_RESTART : HOLD_ALL)) || isHeldByProgram();
}
/** Only a firmware resets the chip of a component's program. A forced update waits for that program too. */
function isHeldByProgram(): bool {
  return state == READY && idleImage().baseBytes != 0 && hal_holds_restart() != 0;
}

function offer(ptr: usize, length: u32): u32 {
  if (state >= RESTARTING) return UPDATE_BUSY;
  if (holds(HOLD_ALL)) return UPDATE_HELD;
  // A resumed offer is not read, so whoever forges its CRC only resumes what was verified.
  if (trialTerms().isPending == 0 || crc32(ptr, length) != idleImage().manifestCrc) {
    downloadRewind();
    const code = manifestJudge(ptr, length);
    if (code != 0) return code;
    downloadAccept();
  }
  downloadBegin();
  goOn();
  return 0;
}

function goOn(): void {
  enter(downloadWantsChunk() ? RECEIVING : CHECKING);
  sleepPutOff();
}

function revert(sequence: u32): u32 {
  if (sequence != 0 && sequence == target()) enter(IDLE);
  if (state == RESTARTING || sequence != activeImage().sequence) return 0;
  if (!hasWayBack()) return UPDATE_NO_WAY_BACK;
  if (state != TRIAL && holds(HOLD_RESTART)) return UPDATE_HELD;
  goBack(UPDATE_TAKEN_BACK);
  return 0;
}

function wantsRollback(): bool {
  return (hal_capabilities() & (1 << ROLLS_BACK_BIT)) != 0;
}
function hasWayBack(): bool {
  return idleImage().isFilled != 0 || spareFits();
}
/** Call it right after hasWayBack() has returned true. */
function goBack(code: u32): void {
  if (idleImage().isFilled == 0) spareRestore();
  leave(code);
}
/** If no hello has named this boot's metrics, its readings would be false under the other app's names. */
function dropUnnamedReadings(): void {
  if (sessionGeneration() == 0 && metricsCrc() != idleImage().metricsCrc) outboxDropAll();
}

function install(): void {
  if (IS_CHECKED) {
    const next = idleImage();
    updateInstallsOnlyCompleteImages(
      trialTerms().isPending != 0 && downloadOffset() >= next.baseBytes + next.appBytes,
    );
    updateNeverGoesBelowTheFloor(
      next.sequence >= bootRecord().floor && next.sequence > activeImage().sequence,
    );
  }
  trialTerms().isPending = 0;
  activeImage().metricsCrc = metricsCrc();
  idleImage().isFilled = 1;
  const record = bootRecord();
  record.active ^= 1;
  record.trial = 1;
  restart();
}

function judgeTrial(): void {
  const terms = trialTerms();
  const nowMs = uptimeMs();
  const hasGateway = sessionGeneration() != 0;
  const isHealthy = appHealthyFromMs() != UNHEALTHY && nowMs - appHealthyFromMs() >= terms.settleMs;
  if (appRefusesValues()) leave(UPDATE_VALUES);
  else if (IS_COMPONENT && (appStopped() == PROGRAM_MISMATCH || programCount(PROGRAM_MISSES) != 0))
    leave(PROGRAM_MISMATCH);
  else if (appTraps() != 0) leave(APP_TRAP);
  else if (isHealthy && hasGateway) confirm();
  else if (nowMs >= terms.trialMs) {
    leave(hasGateway ? UPDATE_UNHEALTHY : UPDATE_NO_GATEWAY);
    dropUnnamedReadings();
  }
}

function confirm(): void {
  const record = bootRecord();
  if (IS_CHECKED) updateNeverGoesBelowTheFloor(activeImage().sequence >= record.floor);
  record.trial = 0;
  record.floor = activeImage().sequence;
  memory.copy(work() + KEY, work() + NEXT_KEY, KEY_BYTES);
  if (trialTerms().isFinal != 0) idleImage().isFilled = 0;
  recordSave();
  enter(IDLE);
}

/** Asks the loader to return to the previous image, which it does only if that image is intact. */
function leave(code: u32): void {
  bootRecord().leave = code;
  restart();
}

function restart(): void {
  appStop(UPDATE_BUSY);
  saveForStop();
  recordSave();
  stoppedMs = uptimeMs();
  enter(RESTARTING);
}
