/**
 * Keeps the note of a crash (crash-note.ts) over a power cut.
 *
 * The record of a crash waits in the outbox, where a power cut or a long outage would lose it. If no gateway has taken it within
 * a few seconds, the note also goes into the journal, and is sent again as EARLIER_CRASH. The journal has room for one note, so an
 * outage writes only its first crash.
 */
import { ErrorKey } from "../../assembly/codec/keys.generated";
import { CRASH_NOTE_BYTES, KIND_ERROR } from "../../assembly/codec/schema.generated";
import { EARLIER_CRASH, SEVERITY_INFO } from "../../assembly/errors/codes.generated";
import { buildText, buildUint } from "./build";
import { SYSTEM, SYSTEM_BYTES } from "./crash-log";
import { FIRST_KEY, isWhole, noteAt, state } from "./crash-note";
import { hal_journal_read, hal_journal_write } from "./hal";
import { outboxCount, outboxOldestSequence } from "./outbox";
import { sessionIsOpen } from "./session";
import { sequencedEnd, sequencedStart } from "./telemetry";
import { NEVER } from "./timers";

const KEYS: u32 = CRASH_NOTE_BYTES / 8;
/** A crash loop on a link that comes and goes would otherwise write every few seconds. */
const REST_US: u64 = 600_000_000;

/** Returns when to call again. */
export function crashJournalPoll(now: u64): u64 {
  if (!isWhole()) return NEVER;
  if (state().saveAt != 0 && now >= state().saveAt) {
    state().saveAt = 0;
    const isTaken = sessionIsOpen() && (outboxCount() == 0 || outboxOldestSequence() > state().carrier);
    if (!isTaken && !state().isSaved) save(now);
  }
  if (state().isSaved && sessionIsOpen() && outboxCount() == 0) {
    if (state().isSentAgain) forget();
    else sendAgain(now);
  }
  return state().saveAt == 0 ? NEVER : state().saveAt;
}

function save(now: u64): void {
  state().restsUntil = now + REST_US;
  state().isSaved = true;
  for (let index = <i32>KEYS - 1; index >= 0 && state().isSaved; index -= 1)
    state().isSaved = hal_journal_write(FIRST_KEY + index, load<u64>(noteAt() + 8 * index)) == 0;
}

/** The outbox is empty, so the note in RAM is no longer needed. */
function sendAgain(now: u64): void {
  state().saveAt = 0;
  state().isSentAgain = true;
  for (let index: u32 = 0; index < KEYS; index += 1)
    store<u64>(noteAt() + 8 * index, hal_journal_read(FIRST_KEY + index));
  sequencedStart(KIND_ERROR, now);
  buildUint(ErrorKey.code, EARLIER_CRASH);
  buildUint(ErrorKey.severity, SEVERITY_INFO);
  buildText(ErrorKey.component, SYSTEM, SYSTEM_BYTES);
  buildUint(ErrorKey.count, 1);
  state().dueBytes = CRASH_NOTE_BYTES;
  sequencedEnd(0);
}

/** The journal copies each key that is not 0 whenever it moves to a new sector. */
function forget(): void {
  state().isSaved = false;
  state().isSentAgain = false;
  for (let index: u32 = 0; index < KEYS; index += 1) hal_journal_write(FIRST_KEY + index, 0);
}
