/**
 * Takes the recording out of an app that has a flight recorder (firmware/recorder), and sends it to the gateway.
 * protocols/recording.ts draws the messages.
 *
 * The recording of a crash goes to flash first, because the app's restart clears its memory. That of a running app is sent
 * from where it is. The board sends one piece for each answer of the gateway, and only while no reading waits.
 */
import { AppDataKey } from "../../assembly/codec/keys.generated";
import { KIND_APP_DATA } from "../../assembly/codec/schema.generated";
import {
  BOOT,
  BUILD,
  CAUSE,
  CURSOR,
  HEADER_BYTES,
  IS_HELD,
  IS_IN_CALLBACK,
  MAGIC,
  RECORDING,
  STATUS,
  STATUS_BYTES,
  UPTIME,
} from "../recorder/layout";
import { backlogHasMessages } from "./backlog-status";
import { bootNumber } from "./boot";
import { buildBytes, buildEnd, buildSpare, buildStart, built } from "./build";
import { notedTrapUs, notedUptimeUs } from "./crash-note";
import {
  crcOfApp,
  keep,
  keptCrc,
  keptLength,
  keptOpen,
  keptRead,
  keptSent,
  PIECE_BYTES,
} from "./flash/recording";
import { flashMemory, SENDER } from "./flash-area";
import { hal_app_read, hal_app_trap, hal_app_write, hal_now_us } from "./hal";
import { linkSend } from "./link";
import { outboxUnsent } from "./outbox";
import { parseFind, parseLength, parsePointer } from "./parse";
import { sessionHasGateway, sessionIsOpen } from "./session";
import { appStarts, appTraps } from "./supervisor";
import { NEVER } from "./timers";

const DATA_TYPE: u8 = 17;
const HEAD_BYTES: i32 = 16;
/** The offsets in a message, and the gateway's request in its second byte. */
const CRC: usize = 4;
const OFFSET: usize = 8;
const LENGTH: usize = 12;
const ASKS_FOR_NEW: u8 = 1;

const CAUSE_ASKED: u32 = 0;
const CAUSE_HANG: u32 = 1;
/** The kind of a trap is added to this. */
const CAUSE_TRAP: u32 = 2;
/** The wait for an answer doubles with each repeat, up to five minutes. */
const REPEAT_US: u64 = 5_000_000;
const DOUBLINGS_MAX: u32 = 6;
/** The recorder of a running app goes on after so many pieces in a row had no answer. */
const HELD_REPEATS_MAX: u32 = 3;

@unmanaged
export class Sender {
  dueUs: u64 = 0;
  /** It is 0 unless the recording of the running app is being sent. */
  heldLength: u32 = 0;
  heldCrc: u32 = 0;
  /** Where the app's memory has the recording. */
  address: u32 = 0;
  offset: u32 = 0;
  repeats: u32 = 0;
  /** The supervisor's counts, at the last trap and when a recording was held. */
  traps: u32 = 0;
  starts: u32 = 0;
}

/** Call it at boot, after the backlog is open. */
export function recordingOpen(): void {
  sender().heldLength = 0;
  sender().traps = 0;
  keptOpen();
  begin();
}

/** The app's memory has outlasted the watchdog's reset on a Pico. Call this when its outputs are off, and before it starts. */
export function recordingHung(): void {
  keepCrash(CAUSE_HANG, bootNumber() - 1, notedUptimeUs());
}

/** Keeps the recording if the app has trapped since the last call. Its outputs must be off, and it must not have started again. */
export function recordingAfterTrap(): void {
  if (sender().traps == appTraps()) return;
  sender().traps = appTraps();
  begin();
  keepCrash(CAUSE_TRAP + <u32>(hal_app_trap() >> 32), bootNumber(), notedTrapUs());
}

/** Takes the parsed message `appData`. Returns false if it is about something else. */
export function takeRecordingRequest(): bool {
  const field = parseFind(AppDataKey.bytes);
  if (<i32>parseLength(field) < HEAD_BYTES || load<u8>(parsePointer(field)) != DATA_TYPE) return false;
  const head = buildSpare();
  memory.copy(head, parsePointer(field), HEAD_BYTES);
  if (load<u8>(head, 1) == ASKS_FOR_NEW) {
    if (sender().heldLength == 0) hold();
    return true;
  }
  const crc = load<u32>(head, CRC);
  const wanted = load<u32>(head, OFFSET);
  if (length() == 0 || crc != checksum()) return true;
  if (wanted >= length()) {
    if (sender().heldLength == 0) keptSent();
    begin();
  } else if (wanted != sender().offset) {
    sender().offset = wanted - (wanted % PIECE_BYTES);
    sender().repeats = 0;
    sender().dueUs = 0;
  }
  return true;
}

/** Sends the piece that is due. Returns when to call again. */
export function recordingSend(now: u64): u64 {
  if (now < sender().dueUs) return sender().dueUs;
  // A restart of the app has cleared what was held.
  if (sender().heldLength != 0 && (sender().repeats > HELD_REPEATS_MAX || sender().starts != appStarts()))
    begin();
  if (length() == 0) {
    sender().dueUs = NEVER;
    return NEVER;
  }
  const isIdle = sessionIsOpen() && outboxUnsent() == 0 && !backlogHasMessages();
  // Whatever changes that also makes the port poll.
  if (sender().heldLength == 0 && !(isIdle && sessionHasGateway())) return NEVER;
  if (isIdle) send(min(PIECE_BYTES, length() - sender().offset));
  else if (sessionIsOpen()) return NEVER;
  sender().dueUs = now + (REPEAT_US << min(sender().repeats, DOUBLINGS_MAX));
  sender().repeats += 1;
  return sender().dueUs;
}

function send(bytes: u32): void {
  const crc = bytes == 0 ? 0 : checksum();
  const head = buildSpare();
  store<u32>(head, DATA_TYPE);
  store<u32>(head, crc, CRC);
  store<u32>(head, bytes == 0 ? 0 : sender().offset, OFFSET);
  store<u32>(head, bytes == 0 ? 0 : length(), LENGTH);
  if (sender().heldLength != 0) hal_app_read(sender().address + sender().offset, head + HEAD_BYTES, bytes);
  else if (bytes != 0) keptRead(sender().offset, head + HEAD_BYTES, bytes);
  buildStart(KIND_APP_DATA);
  buildBytes(AppDataKey.bytes, head, HEAD_BYTES + bytes);
  linkSend(built(), buildEnd());
}

/** An empty piece says that the app has no recorder. */
function hold(): void {
  const bytes = writeHeader(CAUSE_ASKED, bootNumber(), hal_now_us());
  if (bytes == 0) return send(0);
  begin();
  sender().heldCrc = crcOfApp(sender().address, bytes, false);
  sender().heldLength = bytes;
  sender().starts = appStarts();
  setStatusByte(IS_HELD, 1);
}

/** Lets the recorder go on, and turns to the recording in flash. */
function begin(): void {
  if (sender().heldLength != 0) setStatusByte(IS_HELD, 0);
  sender().heldLength = 0;
  sender().offset = 0;
  sender().repeats = 0;
  sender().dueUs = 0;
}

function keepCrash(cause: u32, boot: u32, uptimeUs: u64): void {
  const bytes = writeHeader(cause, boot, uptimeUs);
  if (bytes == 0) return;
  // The app's memory lasts over a reset. It must give no second recording, also if the reset comes while this one is saved.
  setStatusByte(0, 0);
  // The watchdog can also find the system stuck, between two callbacks.
  if (cause != CAUSE_HANG || load<u8>(buildSpare(), IS_IN_CALLBACK) != 0)
    keep(sender().address, bytes, load<u32>(buildSpare(), BUILD), boot, uptimeUs);
}

/** Completes the recording in the app's memory, and returns its length. Returns 0 if the app has no recorder. */
function writeHeader(cause: u32, boot: u32, uptimeUs: u64): u32 {
  const header = buildSpare();
  if (hal_app_read(STATUS, header, STATUS_BYTES) != 0 || load<u32>(header) != MAGIC) return 0;
  const start = load<u32>(header, RECORDING);
  const end = load<u32>(header, CURSOR);
  if (end < start || end - start < HEADER_BYTES || hal_app_read(end, header, 0) != 0) return 0;
  sender().address = start;
  store<u32>(header, end - start, CURSOR);
  store<u8>(header, <u8>cause, CAUSE);
  store<u64>(header, uptimeUs, UPTIME);
  store<u32>(header, boot, BOOT);
  hal_app_write(start, header, HEADER_BYTES);
  return end - start;
}

function setStatusByte(at: usize, value: u8): void {
  store<u8>(buildSpare(), value);
  hal_app_write(STATUS + at, buildSpare(), 1);
}

function sender(): Sender {
  return changetype<Sender>(flashMemory(SENDER));
}
function length(): u32 {
  return sender().heldLength != 0 ? sender().heldLength : keptLength();
}
function checksum(): u32 {
  return sender().heldLength != 0 ? sender().heldCrc : keptCrc();
}
