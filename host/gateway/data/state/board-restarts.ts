/**
 * Makes one record of each boot and of each crash from the messages that a board sends about it.
 *
 *   a boot       the hello has its reason, and the update status then shows whether another release runs
 *   a hang       the hello says "watchdog", and RESTARTED follows with the callback and the callers
 *   an exception APP_EXCEPTION has the line, a log line has the message, and APP_TRAP has the callers
 *
 * After an outage, the hello of the newest boot comes before the messages of all earlier ones. So the hello leaves a
 * record for each boot in between. It says only which of them followed a power cut. Later messages correct the other
 * reasons, and the times. A record is found again by its subject, which is its boot, or the uptime of its crash.
 * That also drops a crash that the board repeats from its flash.
 */
import { type CrashNote, exactPlace, readCrashNote } from "../../../../protocols/crash-note.ts";
import type { Error as ErrorRecord, Hello, Message } from "../../../../protocols/messages.generated.ts";
import { CAPABILITIES, ERRORS } from "../../../../protocols/table.ts";
import { least } from "../../../model/crashes/release-health.ts";
import {
  CRASH_LIMITS,
  type EarlierLine,
  isCrash,
  type RestartReason,
} from "../../../model/service/crashes.ts";
import type { StateTransaction } from "../../../store/state-store.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import type { Positioned } from "./apply-message.ts";
import { type BoardPast, type Firmware, isSameFirmware, type StoredRestart, sumsOf } from "./board-past.ts";
import type { BootClock } from "./boot-clocks.ts";
import { announcedReason, callbackOf, failureIn, reasonOfReset, trapOf } from "./crash-facts.ts";
import type { DeviceRow } from "./device-row.ts";
import { type LogPlace, removeEntry, searchLogs, setEntryText } from "./log-index.ts";
import type { RestartRecords } from "./restart-records.ts";

/** The trap follows its announcement within so many messages. */
const ANNOUNCED_MESSAGES = 4;
const LINE_CHARS_MAX = 160;
/** The most crashes that one record may stand for, whatever a board says. */
const TIMES_MAX = 100_000;
/** The records of restarts say these themselves. */
const NO_LINES = ["APP_TRAP", "RESTARTED", "EARLIER_CRASH"];
const ANNOUNCING_CODES: Partial<Record<RestartReason, string>> = {
  exception: "APP_EXCEPTION",
  trap: "APP_OUT_OF_TIME",
};
/** The log's own entry of a restart lies this close to the time of its record. */
const OWN_ENTRY_MS = 100;

export interface Arrival {
  readonly transaction: StateTransaction;
  readonly records: RestartRecords;
  readonly row: DeviceRow;
  readonly record: Positioned;
  readonly clock: number;
  readonly isCopy: boolean;
}

/** Returns how long the boot of the row's last hello is known to have run. */
export function uptimeMsOf(row: DeviceRow, untilMs = row.lastSeenMs): number {
  const originMs = row.boots.find(({ boot }) => boot === row.helloBoot)?.originMs ?? untilMs;
  return Math.round(Math.max(row.uptimeUs / 1000, untilMs - originMs));
}

/** `earlier` is what the row said before this hello. */
export function noteHello(
  arrival: Arrival,
  hello: Hello,
  earlier: { readonly boot: number; readonly life: number; readonly uptimeMs: number },
): void {
  const { row, records } = arrival;
  // A third-party device has a label, and a superseded hello leaves the row as it was.
  if (hello.label || isAdapterBoot(hello.boot) || row.helloBoot !== hello.boot) return;
  const past = records.edit(row.id);
  const { present: former } = past;
  const { app, version, board, revision, helloBoot: boot } = row;
  const life = row.life;
  const uptimeMs = Math.round(hello.uptimeUs / 1000);
  const originMs = Math.round(
    row.boots.find((one) => one.boot === boot)?.originMs ?? arrival.record.wallMs - uptimeMs,
  );
  const isSameBoot = earlier.boot === boot && earlier.life === life;
  const known = isSameBoot ? former?.firmware.sequence : row.takesUpdates ? undefined : 0;
  const firmware = { app, version, board, revision, sequence: known };
  const isNewBoard = earlier.boot === 0 || earlier.life !== life || boot < earlier.boot;
  const maySleep = (hello.capabilities & (1 << CAPABILITIES.sleep)) !== 0;
  const reason = isNewBoard ? "first-boot" : bootReason(hello.reason, former?.firmware, firmware, maySleep);
  if (former !== undefined && !former.isStopped) {
    const endMs = isSameBoot ? uptimeMs : reason === "wake" ? originMs - former.originMs : earlier.uptimeMs;
    sumsOf(past, former.firmware, former.originMs).runningMs += Math.max(0, endMs - former.countedMs);
  }
  // Nothing is known of the crashes before the first hello, so that time does not count either.
  const countedMs = isSameBoot || isNewBoard ? uptimeMs : 0;
  past.present = { life, boot, originMs, firmware, countedMs, isStopped: Boolean(row.stopped) };
  sumsOf(past, firmware, originMs);
  if (isSameBoot || records.find(arrival.transaction, row.id, bootSubject(life, boot)) !== undefined) return;
  const started = { timeMs: originMs, boot, reason, firmware };
  if (isNewBoard) return write(arrival, bootSubject(life, boot), { ...started, before: [] });
  if (reason === "wake") return noteWake(arrival, started, earlier.boot);
  const last = former?.firmware ?? firmware;
  const unheard = boot - earlier.boot - 1;
  if (unheard > 0) noteUnheard(arrival, hello, { timeMs: originMs - 1, firmware: last }, unheard);
  write(arrival, bootSubject(life, boot), {
    ...started,
    ...(isCrash(reason) ? { firmware: last } : { former: last }),
    uptimeMs: unheard > 0 ? undefined : earlier.uptimeMs,
    before: linesBefore(arrival, originMs),
  });
}

function bootReason(
  index: number,
  former: Firmware | undefined,
  firmware: Firmware,
  maySleep: boolean,
): RestartReason {
  const reason = reasonOfReset(index);
  if (isCrash(reason)) return reason;
  if (former !== undefined && !isSameFirmware(former, firmware))
    return reason === "power" ? "flash" : "update";
  return reason === "software" && maySleep ? "wake" : reason;
}

/** A board on a battery wakes all day, so its wakes in a row share one record. */
function noteWake(
  arrival: Arrival,
  started: Omit<StoredRestart, "clock" | "before">,
  earlierBoot: number,
): void {
  const { records, transaction, row } = arrival;
  const before = bootSubject(row.life, earlierBoot);
  const last = records.find(transaction, row.id, before);
  const isInARow = last?.reason === "wake";
  const times = started.boot - earlierBoot + (isInARow ? (last.times ?? 1) : 0);
  const record = { ...started, times: times > 1 ? times : undefined, before: [] };
  write(arrival, bootSubject(row.life, started.boot), record, isInARow ? before : undefined);
}

/** The last few boots get a record each, because their own messages may follow. */
function noteUnheard(
  arrival: Arrival,
  { boot: heard, powerCuts = 0 }: Hello,
  known: Pick<StoredRestart, "timeMs" | "firmware">,
  count: number,
): void {
  const single = Math.min(count, CRASH_LIMITS.records / 4);
  for (let boot = heard - single; boot < heard; boot += 1) {
    const subject = bootSubject(arrival.row.life, boot);
    if (arrival.records.find(arrival.transaction, arrival.row.id, subject) !== undefined) continue;
    const times =
      count > single && boot === heard - single ? Math.min(count - single + 1, TIMES_MAX) : undefined;
    const isPowerCut = times === undefined && ((powerCuts >>> (boot % 32)) & 1) === 1;
    // A board in a duty cycle boots at each wake-up, and connects only at some.
    const reason = isPowerCut ? "power" : arrival.row.sleep === undefined ? "unknown" : "wake";
    write(arrival, subject, { ...known, boot, reason, times, before: [] });
  }
}

/** The first message of a boot says when that boot began. Without a hello, its record has only guessed that. */
export function dateUnheardBoot(arrival: Arrival, { boot, originMs }: BootClock): void {
  const subject = bootSubject(lifeIn(arrival), boot);
  const known = arrival.records.find(arrival.transaction, arrival.row.id, subject);
  // The record of a boot with a hello has the firmware that ran before it, unless that has crashed.
  if (known === undefined || known.former !== undefined || !["power", "unknown"].includes(known.reason))
    return;
  const timeMs = Math.min(Math.round(originMs), known.timeMs);
  write(arrival, subject, { ...known, timeMs, before: linesBefore(arrival, timeMs) });
}

/** Takes a message that has been applied to the row. `place` is given if the index of the log has an entry for it. */
export function noteMessage(arrival: Arrival, message: Message, place: LogPlace | undefined): void {
  const past = arrival.records.boards.get(arrival.row.id);
  if (past?.present === undefined) return;
  if (message.kind === "resources") noteResources(arrival, past);
  else if (message.kind === "updateStatus") noteRelease(arrival, past);
  else if (message.kind === "drop" && message.crashBoot !== undefined) {
    const crash = { boot: message.crashBoot, uptimeMs: Math.round((message.crashUs ?? 0) / 1000) };
    arrival.records.edit(arrival.row.id).unrecorded = [...(past.unrecorded ?? []), crash].slice(
      -CRASH_LIMITS.records,
    );
  } else if (message.kind === "error" && place !== undefined) noteError(arrival, message, place);
  else if (message.kind === "log" && place !== undefined && past.announcement?.boot === message.boot) {
    const { announcement } = past;
    const failure = failureIn(message.text);
    if (failure.place !== announcement.place || announcement.message !== undefined) return;
    const entries = [...announcement.entries, place.slot];
    arrival.records.edit(arrival.row.id).announcement = { ...announcement, ...failure, entries };
  }
}

function noteResources({ row, records }: Arrival, { present, releases }: BoardPast): void {
  const { heapBytes, heapUsedBytes = 0, stackBytes, stackUsedBytes = 0 } = row.resources ?? {};
  const sums = releases.find((one) => present !== undefined && isSameFirmware(one, present.firmware));
  if (sums === undefined) return;
  const heap = least(sums.leastFreeHeapBytes, heapBytes && Math.max(0, heapBytes - heapUsedBytes));
  const stack = least(sums.leastFreeStackBytes, stackBytes && Math.max(0, stackBytes - stackUsedBytes));
  if (heap === sums.leastFreeHeapBytes && stack === sums.leastFreeStackBytes) return;
  records.edit(row.id);
  Object.assign(sums, { leastFreeHeapBytes: heap, leastFreeStackBytes: stack });
}

/** Only the sequence number tells an update from a rollback, and shows one that has kept its version. */
function noteRelease(arrival: Arrival, { present }: BoardPast): void {
  const { row, records, transaction } = arrival;
  const sequence = row.firmware?.sequence;
  if (present === undefined || sequence === undefined || present.firmware.sequence !== undefined) return;
  const past = records.edit(row.id);
  const firmware = { ...present.firmware, sequence };
  past.present = { ...present, firmware };
  sumsOf(past, firmware, present.originMs);
  const subject = bootSubject(present.life, present.boot);
  const record = records.find(transaction, row.id, subject);
  if (record === undefined || isCrash(record.reason)) return;
  const was = record.former?.sequence ?? sequence;
  const isBack = sequence < was && (sequence > 0 || row.firmware?.reverted?.sequence === was);
  const failed = row.firmware?.reverted?.sequence ?? 0;
  // A release that has failed its trial without a hello leaves only its number.
  const isFailedTrial = record.reason === "software" && failed > sequence && record.uptimeMs === undefined;
  const reason =
    sequence > was
      ? "update"
      : isBack || isFailedTrial
        ? "rollback"
        : sequence < was
          ? "flash"
          : record.reason;
  write(arrival, subject, { ...record, firmware, reason });
}

function noteError(arrival: Arrival, error: ErrorRecord, place: LogPlace): void {
  const { code, boot, seq } = error;
  const reason = announcedReason(code);
  const note = readCrashNote(error.crash);
  if (reason !== undefined) {
    const callerSite = (reason === "exception" && error.detail) || undefined;
    const announcement = { reason, boot, seq, place: error.component, callerSite, entries: [place.slot] };
    arrival.records.edit(arrival.row.id).announcement = announcement;
  } else if (code === ERRORS.APP_TRAP.number) noteTrap(arrival, error, note, place);
  else if (code === ERRORS.RESTARTED.number) noteRestart(arrival, { ...error, timeMs: place.timeMs }, note);
  else if (code === ERRORS.EARLIER_CRASH.number && note !== undefined) noteEarlierCrash(arrival, note, place);
}

function noteTrap(arrival: Arrival, error: ErrorRecord, note: CrashNote | undefined, place: LogPlace): void {
  const { transaction, records, row } = arrival;
  const { boot, seq, uptimeUs, count, detail = 0 } = error;
  const past = records.edit(row.id);
  const { announcement: said, traps } = past;
  const announced =
    said?.boot === boot && seq > said.seq && seq <= said.seq + ANNOUNCED_MESSAGES ? said : undefined;
  past.announcement = undefined;
  past.traps = { boot, count };
  if (announced !== undefined) {
    // The log keeps one entry of the crash in place of three, and that can be found by the code of the first.
    for (const entry of announced.entries) removeEntry(transaction, entry, row.id);
    const code = ANNOUNCING_CODES[announced.reason] ?? "APP_OUT_OF_MEMORY";
    const where = exactPlace(announced.place);
    const text = `${code}${where ? ` at ${where}` : ""}${announced.message ? `: ${announced.message}` : ""}`;
    setEntryText(transaction, place.slot, text);
  }
  const times = note === undefined && traps?.boot === boot ? Math.min(count - traps.count, TIMES_MAX) : 1;
  const firmware = firmwareOf(arrival, boot, note);
  const { reason, message } =
    announced === undefined || announced.reason === "trap" ? trapOf(detail) : announced;
  write(arrival, crashSubject(arrival, boot, uptimeUs), {
    ...{ timeMs: place.timeMs, boot, reason, firmware, message, place: announced?.place, detail },
    callback: callbackOf(note, error.operation, commandsOf(arrival, firmware)),
    callers: note?.callers,
    callerSite: announced?.callerSite,
    uptimeMs: Math.round(uptimeUs / 1000),
    times: times > 1 ? times : undefined,
    before: linesBefore(arrival, place.timeMs),
  });
}

/** A board sends RESTARTED only if its RAM has survived, or if it has crashed. */
function noteRestart(
  arrival: Arrival,
  {
    boot,
    detail = 0,
    operation,
    timeMs,
  }: Pick<ErrorRecord, "boot" | "detail" | "operation"> & { readonly timeMs: number },
  note: CrashNote | undefined,
): void {
  const { transaction, records, row } = arrival;
  const subject = bootSubject(lifeIn(arrival), boot);
  const known = records.find(transaction, row.id, subject);
  const told = reasonOfReset(detail);
  const isSettled = known !== undefined && known.reason !== "unknown" && known.reason !== "power";
  const reason = isSettled && !isCrash(told) ? known.reason : told === "power" ? "reset" : told;
  const firmware = isCrash(reason) ? firmwareOf(arrival, boot - 1, note) : firmwareOf(arrival, boot, note);
  const isOfApp = isCrash(reason) && reason !== "program";
  const callback = isOfApp ? callbackOf(note, operation, commandsOf(arrival, firmware)) : undefined;
  const atMs = known?.reason === "unknown" ? Math.min(timeMs, known.timeMs) : (known?.timeMs ?? timeMs);
  const uptimeMs = note?.uptimeUs
    ? Math.max(Math.round(note.uptimeUs / 1000), known?.uptimeMs ?? 0)
    : known?.uptimeMs;
  // The board may have run on for long after the gateway last heard it.
  if (uptimeMs !== undefined && known?.reason !== "first-boot")
    sumsOf(records.edit(row.id), firmware, atMs).runningMs += uptimeMs - (known?.uptimeMs ?? 0);
  write(arrival, subject, {
    ...{ ...known, timeMs: atMs, boot, reason, firmware, uptimeMs, callback },
    ...note?.fault,
    callers: callback === undefined ? undefined : note?.callers,
    before: linesBefore(arrival, atMs),
  });
}

function noteEarlierCrash(arrival: Arrival, note: CrashNote, place: LogPlace): void {
  const { transaction, records, row } = arrival;
  const { boot, uptimeUs, detail } = note;
  const isRestart = note.code === ERRORS.RESTARTED.number;
  const subject = isRestart ? bootSubject(lifeIn(arrival), boot + 1) : crashSubject(arrival, boot, uptimeUs);
  const known = records.find(transaction, row.id, subject);
  if (
    known !== undefined &&
    isCrash(known.reason) &&
    (!isRestart || (known.callback ?? known.program) !== undefined)
  )
    return removeEntry(transaction, place.slot, row.id);
  const originMs = row.boots.find((one) => one.boot === boot)?.originMs;
  // Without its boot's start, the crash is only known to lie before the next boot that the gateway has heard.
  const nextMs = row.boots.find((one) => one.boot > boot)?.originMs ?? place.timeMs;
  const timeMs = Math.round(originMs === undefined ? nextMs - 1 : originMs + uptimeUs / 1000);
  if (isRestart) return noteRestart(arrival, { boot: boot + 1, detail, timeMs }, note);
  const firmware = firmwareOf(arrival, boot, note);
  const reason = announcedReason(note.code);
  write(arrival, subject, {
    ...{ timeMs, boot, firmware, detail, callers: note.callers, uptimeMs: Math.round(uptimeUs / 1000) },
    ...(reason === undefined ? trapOf(detail) : { reason, ...failureIn(note.text) }),
    callback: callbackOf(note, undefined, commandsOf(arrival, firmware)),
    before: linesBefore(arrival, timeMs),
  });
}

function firmwareOf(arrival: Arrival, boot: number, note: CrashNote | undefined): Firmware {
  const firmware = firmwareOfBoot(arrival, boot, note);
  return firmware.sequence === 0 && note?.release === 0 && note.imageCrc !== 0
    ? { ...firmware, imageCrc: note.imageCrc }
    : firmware;
}

/** Returns what ran in that boot. A note names the release of the boot that wrote it, which is a hang's next one. */
function firmwareOfBoot(arrival: Arrival, boot: number, note: CrashNote | undefined): Firmware {
  const { row, records, transaction } = arrival;
  const { present, releases } = records.edit(row.id);
  const running = present?.firmware as Firmware;
  const [own, next] = [boot, boot + 1].map((one) =>
    records.find(transaction, row.id, bootSubject(lifeIn(arrival), one)),
  );
  const hello = row.boots.find((one) => one.boot === boot && !one.isEstimated);
  const candidates = [running, own?.firmware, next?.former, next?.firmware];
  const heard = candidates.find((one) => hello?.version !== undefined && one?.version === hello.version);
  const sequence = heard?.sequence ?? note?.release;
  if (heard !== undefined) return { ...heard, sequence };
  if (sequence === undefined) return own?.firmware ?? running;
  const known = releases.find((one) => one.sequence === sequence);
  const version = known?.version ?? (sequence === 0 || sequence === running.sequence ? running.version : "");
  return { ...running, app: known?.app ?? running.app, version, sequence };
}

function commandsOf({ row }: Arrival, { app, version }: Firmware): readonly string[] {
  return row.app === app && row.version === version ? row.commands : [];
}

/** Returns the lines since the crash or restart before this one. */
function linesBefore({ transaction, row }: Arrival, toMs: number): readonly EarlierLine[] {
  const { entries } = searchLogs(transaction, { device: row.id, toMs, limit: 2 * CRASH_LIMITS.linesBefore });
  const lines: EarlierLine[] = [];
  for (const { timeMs, type, name, text, value } of entries) {
    const isRestart = NO_LINES.includes(name);
    if (lines.length === CRASH_LIMITS.linesBefore || (isRestart && timeMs < toMs - OWN_ENTRY_MS)) break;
    if (isRestart || type === "gateway") continue;
    const words = type === "event" ? [name, value ?? []].flat().join(" ") : (text ?? name);
    lines.unshift({ timeMs, type, text: words.slice(0, LINE_CHARS_MAX) });
  }
  return lines;
}

function write(
  arrival: Arrival,
  subject: string,
  record: Omit<StoredRestart, "clock">,
  replaced?: string,
): void {
  const { transaction, records, row, clock, isCopy } = arrival;
  records.write(transaction, { device: row.id, subject, isCopy }, { clock, ...record }, replaced);
}

function lifeIn({ record, row }: Arrival): number {
  return record.context?.life ?? row.life;
}

function bootSubject(life: number, boot: number): string {
  return `${life.toString(36)} ${boot}`;
}

function crashSubject(arrival: Arrival, boot: number, uptimeUs: number): string {
  return `${bootSubject(lifeIn(arrival), boot)} ${uptimeUs.toString(36)}`;
}
