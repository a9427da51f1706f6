/**
 * Stores the boots and crashes of each board in the derived state. board-restarts.ts makes them from the log.
 *
 *   gateway/restarts/board/<device>           its sums (board-past.ts), which are also in memory
 *   gateway/restarts/record/<device>/<slot>   a ring of its last records
 *
 * Each board has its own ring, so a crash loop neither grows the state nor pushes out the records of another board.
 */
import { CRASH_LIMITS } from "../../../model/service/crashes.ts";
import type { StateReader, StateTransaction } from "../../../store/state-store.ts";
import { type BoardPast, count, newPast, type StoredRestart } from "./board-past.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";

const BOARDS = "gateway/restarts/board/";
const BOARDS_END = "gateway/restarts/board0";
const RECORDS = "gateway/restarts/record/";

export interface WrittenRestart {
  readonly device: string;
  /** It stays the same when the record is corrected. */
  readonly subject: string;
  readonly isNew: boolean;
  /** Another node of the site has stored the board's message. */
  readonly isCopy: boolean;
}

export class RestartRecords {
  /** They are called while a record of the log is applied, so they must not read the state yet. */
  readonly listeners = new Set<(written: WrittenRestart) => void>();
  readonly #boards = new Map<string, BoardPast>();
  readonly #unsaved = new Set<string>();

  get boards(): ReadonlyMap<string, Readonly<BoardPast>> {
    return this.#boards;
  }

  load(state: StateReader): void {
    for (const [key, bytes] of state.range({ from: BOARDS, to: BOARDS_END }))
      this.#boards.set(key.slice(BOARDS.length), decodeJson(bytes) as BoardPast);
  }

  save(transaction: StateTransaction): void {
    for (const device of this.#unsaved)
      transaction.put(BOARDS + device, encodeJson(this.#boards.get(device)));
    this.#unsaved.clear();
  }

  /** Returns the board's sums for a change. */
  edit(device: string): BoardPast {
    const past = this.#boards.get(device) ?? newPast();
    this.#boards.set(device, past);
    this.#unsaved.add(device);
    return past;
  }

  /** Returns the board's records, the newest first. */
  all(state: StateReader, device: string): readonly StoredRestart[] {
    const { written = 0, subjects = [] } = this.#boards.get(device) ?? {};
    return subjects
      .flatMap((_, back) => read(state, device, (written - 1 - back) % CRASH_LIMITS.records) ?? [])
      .sort((a, b) => b.timeMs - a.timeMs);
  }

  find(state: StateReader, device: string, subject: string): StoredRestart | undefined {
    const slot = this.#boards.get(device)?.subjects.indexOf(subject) ?? -1;
    return slot < 0 ? undefined : read(state, device, slot);
  }

  /** Adds a record, or replaces the one with the same subject. With `replaced`, it takes over that subject's record. */
  write(
    transaction: StateTransaction,
    { device, subject, isCopy }: Omit<WrittenRestart, "isNew">,
    record: StoredRestart,
    replaced = subject,
  ): void {
    const past = this.edit(device);
    const known = this.find(transaction, device, replaced);
    const slot =
      known === undefined ? past.written++ % CRASH_LIMITS.records : past.subjects.indexOf(replaced);
    if (known !== undefined) count(past, known, -1);
    count(past, record, 1);
    past.subjects[slot] = subject;
    past.clock = record.clock;
    past.lastMs = Math.max(past.lastMs ?? 0, record.timeMs);
    transaction.put(`${RECORDS}${device}/${slot}`, encodeJson(record));
    const isNew = known === undefined || replaced !== subject;
    for (const listener of this.listeners) listener({ device, subject, isNew, isCopy });
  }

  /** Moves the records whose time came from a clock that has been set, as the readings of that run move. */
  move(transaction: StateTransaction, clock: number, stepMs: number): void {
    for (const [device, { clock: newest, subjects }] of this.#boards) {
      if (newest !== clock) continue;
      let [fromMs, toMs] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
      for (const slot of subjects.keys()) {
        const record = read(transaction, device, slot);
        if (record?.clock !== clock) continue;
        [fromMs, toMs] = [Math.min(fromMs, record.timeMs), Math.max(toMs, record.timeMs)];
        const before = record.before.map((line) => ({ ...line, timeMs: line.timeMs + stepMs }));
        const moved = { ...record, timeMs: record.timeMs + stepMs, before };
        transaction.put(`${RECORDS}${device}/${slot}`, encodeJson(moved));
      }
      const moved = (ms: number): number => (ms >= fromMs && ms <= toMs ? ms + stepMs : ms);
      const past = this.edit(device);
      past.crashes = past.crashes.map((one) => ({
        ...one,
        firstMs: moved(one.firstMs),
        lastMs: moved(one.lastMs),
      }));
      past.lastMs = moved(past.lastMs ?? 0);
      for (const release of past.releases) release.sinceMs = moved(release.sinceMs);
    }
  }
}

function read(state: StateReader, device: string, slot: number): StoredRestart | undefined {
  return decodeJson(state.get(`${RECORDS}${device}/${slot}`)) as StoredRestart | undefined;
}
