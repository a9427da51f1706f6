/**
 * What a member keeps in flash. It is one entry of the key-value storage, so a power cut leaves the old record or the new one.
 * The system keeps room and writes for this key, whatever the app stores (firmware/system/flash/values.ts).
 * Later versions must read the record, which is packed:
 *
 *   +0 group u32   +4 id u32   +8 origin u32   +12 vote u32   +16 term u64   +24 index u64   +32 term of that entry u64
 *   +40 the configuration at that entry, with room for six members   +96 the state after that entry
 *   +116 in the state's unused word, the milliseconds that budget.ts has spent u32   +216 later entries, as log.ts lays them out
 */
import { APPLIED, LAST, SAVED, TERM, VOTE } from "../../../assembly/consensus/raft/layout";
import { logRun, logTerm, runCount } from "../../../assembly/consensus/raft/log";
import { configBytes, configIndexBelow, configOf } from "../../../assembly/consensus/raft/members";
import {
  raftHanded,
  raftRestore,
  raftRestoreEntries,
  raftSaved,
  raftStateSequence,
} from "../../../assembly/consensus/raft/node";
import * as tardi from "../tardi";
import { debtToSave, isSavedDebtStale, restoreDebt } from "./budget";
import { identity, idOf, NODE, nodeOpen, nowMs, numberOf, ownId, WORK, WORK_BYTES } from "./node";
import { pack, unpack } from "./packing";
import { STATE, STATE_BYTES } from "./values";

/** This is "setting:#group". */
const KEY: usize = memory.data<u8>([115, 101, 116, 116, 105, 110, 103, 58, 35, 103, 114, 111, 117, 112]);
const KEY_BYTES: u32 = 14;
const CONFIG_AT: u32 = 40;
const STATE_AT: u32 = 96;
const DEBT_AT: u32 = STATE_AT + 20;
const ENTRIES_AT: u32 = STATE_AT + STATE_BYTES;
/** A record of this length can be packed and unpacked within WORK. Entries beyond it wait until earlier ones are applied. */
const RECORD_BYTES_MAX: u32 = 448;
const RETRY_MS: u32 = 2000;

let savedSequence: u32 = 0;
let isDue: bool = false;
let isBinding: bool = false;
let retryAtMs: u64 = 0;
let status: i32 = 0;

/** Starts the node from its record. Without a record of this group and number, the board is blank. */
export function recordOpen(): void {
  if (!restore()) recordForget();
}

/** Makes the board a blank one with a new id. For the others, the board that it was has died, so this is always safe. */
export function recordForget(): void {
  identity.origin = 0;
  memory.fill(STATE, 0, STATE_BYTES);
  nodeOpen(idOf(identity.number, tardi.random()));
  recordChanged();
}

/** Asks for a save after a change that the core does not know of, and that other boards will rely on. */
export function recordChanged(): void {
  isDue = true;
  isBinding = true;
}

/** Asks for a save after a value has changed, so that it does not go back while a restarted board is alone. */
export function recordApplied(): void {
  isDue = true;
}

/** Returns the error code of the last save, or 0. */
export function recordFailure(): u32 {
  return -status;
}

/** Returns whether the last change that recordChanged() announced is in flash. */
export function recordIsSaved(): bool {
  return !isBinding;
}

/** Returns the configuration as of the last applied entry. */
export function appliedConfig(): usize {
  return configOf(NODE, configIndexBelow(NODE, load<u64>(NODE, APPLIED)));
}

/** Saves what has changed. Until that succeeds, the core holds back its votes and acknowledgements. */
export function recordSave(): void {
  const sequence = raftStateSequence(NODE);
  if (isSavedDebtStale()) isDue = true;
  const last = load<u64>(NODE, LAST);
  if ((!isDue && sequence == savedSequence && load<u64>(NODE, SAVED) == last) || nowMs() < retryAtMs) return;
  const at = WORK + WORK_BYTES - RECORD_BYTES_MAX;
  const index = load<u64>(NODE, APPLIED);
  const config = appliedConfig();
  memory.fill(at, 0, STATE_AT);
  store<u32>(at, identity.group);
  store<u32>(at, ownId(), 4);
  store<u32>(at, identity.origin, 8);
  store<u32>(at, load<u32>(NODE, VOTE), 12);
  store<u64>(at, load<u64>(NODE, TERM), 16);
  store<u64>(at, index, 24);
  store<u64>(at, logTerm(NODE, index), 32);
  memory.copy(at + CONFIG_AT, config, configBytes(load<u32>(config)));
  memory.copy(at + STATE_AT, STATE, STATE_BYTES);
  store<u32>(at, debtToSave(), DEBT_AT);
  const bytes = logRun(NODE, index + 1, last, at + ENTRIES_AT, RECORD_BYTES_MAX - ENTRIES_AT, false);
  const end = index + <u64>runCount(at + ENTRIES_AT, bytes);
  status = tardi.value_write(KEY, KEY_BYTES, WORK, pack(at, ENTRIES_AT + bytes, WORK));
  if (status < 0) {
    retryAtMs = nowMs() + RETRY_MS;
    return;
  }
  isDue = false;
  isBinding = false;
  savedSequence = sequence;
  raftHanded(NODE, end);
  raftSaved(NODE, end, logTerm(NODE, end), sequence);
}

function restore(): bool {
  const packedBytes = tardi.value_read(KEY, KEY_BYTES, 0, 0);
  if (packedBytes <= 0) return false;
  const packed = WORK + WORK_BYTES - packedBytes;
  tardi.value_read(KEY, KEY_BYTES, packed, packedBytes);
  const length = unpack(packed, packedBytes, WORK, RECORD_BYTES_MAX);
  const id = load<u32>(WORK, 4);
  if (length < ENTRIES_AT || load<u32>(WORK) != identity.group || numberOf(id) != identity.number)
    return false;
  nodeOpen(id);
  identity.origin = load<u32>(WORK, 8);
  restoreDebt(load<u32>(WORK, DEBT_AT));
  store<u32>(WORK, 0, DEBT_AT);
  memory.copy(STATE, WORK + STATE_AT, STATE_BYTES);
  const config = WORK + CONFIG_AT;
  return (
    raftRestore(
      NODE,
      load<u64>(WORK, 16),
      load<u32>(WORK, 12),
      load<u64>(WORK, 24),
      load<u64>(WORK, 32),
      config,
      configBytes(load<u32>(config)),
    ) == 0 && raftRestoreEntries(NODE, WORK + ENTRIES_AT, length - ENTRIES_AT) == 0
  );
}
