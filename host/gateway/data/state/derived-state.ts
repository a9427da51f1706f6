/**
 * Everything that is derived from the log: device rows, latest values, shadows, counts and history. Records
 * change it in memory. A checkpoint saves it together with the offset of the last record, so a crash leaves
 * the saved state at one place in the log, and the next start goes on from there.
 *
 * A record at or below the applied offset is skipped: applying is idempotent by offset, not by content.
 */

import type { Clock } from "../../../io/seams.ts";
import { DeviceIndex } from "../../../model/device-index.ts";
import type { AlertView } from "../../../model/service/service.ts";
import { CheckpointedState } from "../../../store/checkpointed-state.ts";
import type { History } from "../../../store/history/history.ts";
import type { DeviceReadings, ReadingsAdder, RecentReadings } from "../../../store/history/recent.ts";
import type { LogRecord } from "../../../store/segment-reader.ts";
import type { StateStore, StateTransaction, Work } from "../../../store/state-store.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import { COMPUTED_LIFE } from "../ingest/life.ts";
import { isTaken } from "../ingest/message-kinds.ts";
import { decodeRecord, isCarried, type RecordBody } from "../ingest/record.ts";
import { OTHER_CLOCK } from "../ingest/record-context.ts";
import { applyHistoryEdit, isOvertaken } from "./apply-history.ts";
import { type Applied, type Effects, type Positioned, signed } from "./apply-message.ts";
import { applyRecord } from "./apply-record.ts";
import { dateUnheardBoot, noteHello, noteMessage, uptimeMsOf } from "./board-restarts.ts";
import { moveOrigins } from "./boot-clocks.ts";
import { ALERTS_KEY, APPLIED_KEY, decodeJson, encodeJson, foreignState } from "./checkpoint.ts";
import { applyDescription } from "./descriptions.ts";
import { keepPast } from "./device-past.ts";
import { type DeviceRow, entriesOf, newRow } from "./device-row.ts";
import { moveEstimated } from "./estimated-times.ts";
import { Forwarded, standsAt } from "./forwarded.ts";
import { Histograms } from "./histograms.ts";
import { Holes } from "./holes.ts";
import { Interpreter } from "./interpreter.ts";
import { IntroducedOffsets, introduce, takeNotes } from "./introductions.ts";
import { applyCommandKey } from "./kept-commands.ts";
import { indexLogs } from "./log-index.ts";
import { noteMembership } from "./past-settings.ts";
import { QuickReplay } from "./quick-replay.ts";
import { StoredReceipts } from "./receipts.ts";
import { RestartRecords } from "./restart-records.ts";
import { type RunClocks, SiteClocks } from "./run-clocks.ts";
import { SavedRows } from "./saved-rows.ts";
import { clockOf, type SiteRun, SiteRuns } from "./site-runs.ts";
import { recordStates } from "./state-recording.ts";
import { ownEntries } from "./variables.ts";

const ALERTS_KEPT = 100;
/** A short update can express what these records do to a row (row-update.ts). */
const ROUTINE: ReadonlySet<RecordBody["type"]> = new Set(["message", "later", "hello", "gap"]);

export interface DerivedStateOptions {
  readonly store: StateStore;
  readonly history: History;
  readonly recent: RecentReadings;
  readonly clock: Clock;
  /** What only the records before its start need is deleted. Without it, nothing is. */
  readonly log?: { readonly start: number };
  /** A checkpoint awaits it between two slices. */
  readonly pause?: () => Promise<void>;
  readonly duplicatesOf: (device: string) => number;
  /** Checkpoints save each row so that it needs no other entry (saved-rows.ts). */
  readonly savesInFull?: boolean;
}

/** What a batch of records did. */
export interface Outcome {
  readonly applied: readonly Applied[];
  /** The same for the records that other nodes of the site have written. */
  readonly copied: readonly Applied[];
}

export type Amendment = (
  transaction: StateTransaction,
  rowOf: (device: string) => DeviceRow,
  recent: RecentReadings,
) => void;

interface SiteEffects extends Effects {
  /** The clocks of the node that wrote the record. */
  readonly clocks: RunClocks;
  readonly isCopy: boolean;
  readonly run: number;
  readonly source: string | undefined;
}

export class DerivedState {
  /** The store, with what has not been saved to it yet. */
  readonly state: CheckpointedState;
  readonly recent: RecentReadings;
  readonly interpreter: Interpreter;
  readonly rows = new DeviceIndex<DeviceRow>();
  readonly histograms = new Histograms();
  readonly restarts = new RestartRecords();
  readonly clocks = new SiteClocks();
  readonly runs = new SiteRuns();
  readonly forwarded = new Forwarded();
  readonly holes = new Holes();
  readonly receipts = new StoredReceipts();
  readonly introduced = new IntroducedOffsets();
  /** It is called when another node's description of a device is applied. It must not read the state yet. */
  onDescriptionCopied: (() => void) | undefined;
  onCommandKeyCopied: ((json: string) => void) | undefined;
  alerts: AlertView[] = [];
  /** Offset of the last record applied; -1 before the first. */
  applied = -1;
  unsavedRecords = 0;
  unsavedHellos = 0;
  readonly #options: DerivedStateOptions;
  readonly #savedRows: SavedRows;
  #unsavedRows = new Set<DeviceRow>();
  /** It lasts while nothing but replays changes the state. A checkpoint ends it too, because it marks no row as unsaved. */
  #quick: QuickReplay | undefined;
  readonly #touchedMs = new Map<DeviceRow, number>();
  /** Each device's count of duplicates when this process started. */
  readonly #duplicatesBefore = new Map<string, number>();

  constructor(options: DerivedStateOptions) {
    this.#options = options;
    this.recent = options.recent;
    this.#savedRows = new SavedRows(options.savesInFull);
    this.state = new CheckpointedState(
      options.store,
      {
        get: (key) => this.recent.get(key),
        setAside: (transaction) => this.#setAside(transaction),
      },
      options.pause,
    );
    this.interpreter = new Interpreter(this.state, () => options.log?.start ?? 0);
  }

  /** Reads the last checkpoint. A reader that saves nothing may take only some devices. Throws STATE_CORRUPT. */
  load(only?: Iterable<string>): void {
    const { state } = this;
    try {
      this.applied = Number(decodeJson(state.get(APPLIED_KEY)) ?? -1);
      this.clocks.load(state);
      this.interpreter.moves.load();
      this.alerts = (decodeJson(state.get(ALERTS_KEY)) ?? []) as AlertView[];
      for (const row of this.#savedRows.load(state, only).values()) {
        this.rows.set(row.id, row);
        this.#duplicatesBefore.set(row.id, row.counts.duplicates);
      }
      this.histograms.load(state);
      this.restarts.load(state);
      this.runs.load(state);
      this.forwarded.load(state);
      this.holes.load(state);
      this.receipts.load(state);
      this.introduced.load(state);
    } catch (cause) {
      throw foreignState(cause);
    }
  }

  duplicates(row: DeviceRow): number {
    return (this.#duplicatesBefore.get(row.id) ?? 0) + this.#options.duplicatesOf(row.id);
  }

  /** Returns the monotonic time of the device's last applied record, or the present time if there is none. */
  touchedMs(row: DeviceRow): number {
    return this.#touchedMs.get(row) ?? this.#options.clock.monotonicMs();
  }

  /** Makes a change that no record here explains, and returns the rows that it has changed. */
  async amend(work: Amendment): Promise<readonly DeviceRow[]> {
    const touched = new Set<DeviceRow>();
    await this.state.checkpointIf((transaction) => {
      this.#quick = undefined;
      work(transaction, (device) => this.#touch(device, touched, false), this.recent);
      for (const row of touched) this.#unsavedRows.add(row);
      return touched.size > 0;
    });
    return [...touched];
  }

  /** Applies records as they were read from the log. The outcome has only the count of most readings. */
  replay(records: readonly LogRecord[]): Outcome & { readonly furtherReadings: number } {
    const quick = this.#quick ?? new QuickReplay(this.interpreter);
    const before = quick.readings;
    const batch = records.filter(({ payload }) => !isCarried(payload));
    const outcome = this.#applyBatch(batch.length, (applyOne, transaction) => {
      let add: ReadingsAdder | undefined;
      for (const record of batch) {
        const { payload, offset } = record;
        if (offset <= this.applied) continue;
        const precedent = quick.match(record);
        if (precedent === undefined) {
          const { device, stamp, wallMs, body, origin, context } = decodeRecord(payload);
          const decoded = { device, stamp, wallMs, body, origin, context, offset };
          applyOne(decoded);
          quick.follow(decoded, payload, this.rows.get(device));
          continue;
        }
        const run = this.runs.reachOwn(offset, quick.message.wallMs);
        // After a change of the clocks, no record of this batch matches any more.
        add ??= this.recent.adder(
          transaction,
          this.clocks.of(transaction, { run: run?.run, isFirst: false }).current,
        );
        quick.apply(precedent, add);
        this.applied = offset;
      }
    });
    quick.advance();
    this.#quick = quick;
    return { ...outcome, furtherReadings: quick.readings - before };
  }

  apply(batch: readonly Positioned[]): Outcome {
    return this.#applyBatch(batch.length, (applyOne) => {
      for (const record of batch) applyOne(record);
    });
  }

  #applyBatch(
    length: number,
    work: (applyOne: (record: Positioned) => void, transaction: StateTransaction) => void,
  ): Outcome {
    this.#quick = undefined;
    const [applied, copied]: [Applied[], Applied[]] = [[], []];
    const touched = new Set<DeviceRow>();
    const byClock = new Map<RunClocks, DeviceReadings[]>();
    const fixedReadings: DeviceReadings[] = [];
    const byRun = new Map<SiteRun | undefined, SiteEffects>();
    const effectsOf = (
      transaction: StateTransaction,
      { body }: Positioned,
      run: SiteRun | undefined,
    ): SiteEffects => {
      const isCopy = run !== undefined && !run.isOwn;
      const isFirst = body.type === "run" && body.isAfterHole !== true;
      const gateway = isCopy ? clockOf(run) : undefined;
      const clocks = this.clocks.of(transaction, { gateway, run: run?.run, isFirst });
      const readings = byClock.get(clocks) ?? [];
      byClock.set(clocks, readings);
      const effects = {
        state: transaction,
        touched,
        readings,
        fixedReadings,
        interpreter: this.interpreter,
        histograms: this.histograms,
        applied: isCopy ? copied : applied,
        clocks,
        isCopy,
        run: run?.run ?? 0,
        source: run && String(run.run),
      };
      byRun.set(run, effects);
      return effects;
    };
    const storeReadings = (transaction: StateTransaction): void => {
      for (const [clocks, readings] of byClock)
        this.recent.add(transaction, readings.splice(0), clocks.current);
      this.recent.add(transaction, fixedReadings.splice(0), OTHER_CLOCK);
    };
    this.state.derive((transaction) => {
      work((record) => {
        if (record.body.type === "hello") this.unsavedHellos += 1;
        if (record.offset <= this.applied) return;
        const run = this.runs.apply(record, this.applied);
        const effects = byRun.get(run) ?? effectsOf(transaction, record, run);
        // The earlier readings belong to the clock from before this record.
        if (record.body.type === "clock") storeReadings(transaction);
        if (record.body.type === "history") storeReadings(transaction);
        this.#applyAndIndex(transaction, signed(record, run?.gateway, effects.source), effects);
        this.applied = record.offset;
      }, transaction);
      storeReadings(transaction);
    });
    const nowMs = this.#options.clock.monotonicMs();
    for (const row of touched) {
      this.#touchedMs.set(row, nowMs);
      row.counts.duplicates = this.duplicates(row);
      this.#unsavedRows.add(row);
    }
    this.unsavedRecords += length;
    return { applied, copied };
  }

  #setAside(transaction: StateTransaction): Iterable<Work> {
    this.#quick = undefined;
    transaction.put(APPLIED_KEY, encodeJson(this.applied));
    const blocks = this.recent.setAside(transaction, this.#options.clock.wallMs());
    this.histograms.save(transaction);
    this.restarts.save(transaction);
    this.runs.save(transaction);
    this.forwarded.save(transaction);
    this.receipts.save(transaction);
    this.introduced.save(transaction);
    const rows = this.#savedRows.setAside(transaction, this.#unsavedRows);
    this.#unsavedRows = new Set();
    this.unsavedRecords = 0;
    this.unsavedHellos = 0;
    return chained(rows, blocks);
  }

  #applyAndIndex(transaction: StateTransaction, record: Positioned, effects: SiteEffects): void {
    const { body, device, context } = record;
    const before = body.type === "hello" ? (this.rows.get(device) ?? newRow(device)) : undefined;
    const earlier = before && { boot: before.helloBoot, life: before.life, uptimeMs: uptimeMsOf(before) };
    this.#apply(transaction, record, effects);
    const place = indexLogs(transaction, record, effects);
    if (body.type === "clock" && body.stepMs !== undefined)
      this.restarts.move(transaction, effects.clocks.first, body.stepMs);
    const message = body.type === "message" ? body.message : undefined;
    const first = message && isTaken(message, "numbered") && message.seq === 1 ? message : undefined;
    // Readings say nothing about restarts, unless they are the first message of their boot.
    if (message === undefined ? body.type !== "hello" : message.kind === "telemetry" && !first) return;
    const clock = context?.clock === OTHER_CLOCK ? OTHER_CLOCK : effects.clocks.first;
    const row = this.rows.get(device) as DeviceRow;
    const arrival = { transaction, records: this.restarts, row, record, clock, isCopy: effects.isCopy };
    if (first && context?.originUs !== undefined)
      dateUnheardBoot(arrival, effects.interpreter.bootOf(row, first, { context }));
    if (message !== undefined) noteMessage(arrival, message, place);
    else if (body.type === "hello" && earlier !== undefined) noteHello(arrival, body.hello, earlier);
  }

  #apply(transaction: StateTransaction, record: Positioned, effects: SiteEffects): void {
    const { body, gateway } = record;
    if (body.type === "clock") return this.#clock(transaction, record, effects);
    if (body.type === "run" && body.isAfterHole === true) {
      this.holes.found(transaction, body.run);
      this.forwarded.hole(body.run);
    }
    if (body.type === "run" || body.type === "joined" || body.type === "line" || body.type === "unknown")
      return;
    if (body.type === "forward")
      return this.forwarded.apply(body.json, standsAt(record, effects.run), (device) =>
        this.#touch(device, effects.touched, true),
      );
    if (body.type === "alert") {
      // Each node keeps only its own alerts.
      if (effects.isCopy) return;
      this.alerts = [body.alert, ...this.alerts.filter((alert) => !isSame(alert, body.alert))].slice(
        0,
        ALERTS_KEPT,
      );
      transaction.put(ALERTS_KEY, encodeJson(this.alerts));
      return;
    }
    if (body.type === "commandKey") {
      if (effects.isCopy) this.onCommandKeyCopied?.(body.json);
      return applyCommandKey(transaction, body.json);
    }
    // Each node has a session of its own at the broker.
    if (body.type === "receipt") return effects.isCopy ? undefined : this.receipts.add(body.numbers);
    if (body.type === "openReceipts")
      return effects.isCopy ? undefined : this.receipts.keepOnly(body.numbers);
    if (body.type === "description") {
      if (effects.isCopy) this.onDescriptionCopied?.();
      return applyDescription(transaction, body.json, record.stamp);
    }
    // The gateway's own introduction of a known device changes nothing.
    const isRepeated =
      body.type === "device" && !effects.isCopy && Boolean(this.rows.get(record.device)?.helloBoot);
    // An adapter's first hello is followed by its model, and the two say all that is known of a new device.
    const isFirst = body.type === "hello" && isAdapterBoot(body.hello.boot) && !this.rows.has(record.device);
    if ((isFirst || body.type === "device") && record.source === undefined)
      this.introduced.note(record.device, record.offset);
    const row = this.#touch(record.device, effects.touched, isRepeated || ROUTINE.has(body.type));
    this.interpreter.learn(transaction, row, record);
    const clock = record.context?.clock ?? OTHER_CLOCK;
    if (clock !== OTHER_CLOCK) effects.clocks.name(transaction, clock);
    if (body.type === "history") {
      // The other nodes have what this edit erases wrongly.
      if (effects.isCopy && isOvertaken(row, body.edit, record.wallMs))
        this.holes.save(transaction, { passed: [] });
      const timed = { ...record, clock: clock === OTHER_CLOCK ? clock : effects.clocks.current };
      effects.applied.push(...applyHistoryEdit({ transaction, recent: this.recent, row }, body.edit, timed));
      return;
    }
    if (body.type === "device") {
      const isKnown = row.helloBoot > 0;
      if (!isKnown) introduce(row, body.json, effects.isCopy);
      else if (effects.isCopy) takeNotes(row, body.json);
      if (effects.isCopy) this.holes.resume(row, effects.run, body.json);
      if (isKnown) return;
    }
    if (
      isItsWord(row, body) &&
      record.context?.life !== COMPUTED_LIFE &&
      !(effects.isCopy && record.wallMs < row.lastSeenMs)
    ) {
      // An adapter's report has the time of its readings, which may be long before their arrival.
      const mayBeEarlier =
        row.model !== undefined && body.type === "message" && body.message.kind === "shadow";
      if (!mayBeEarlier || record.wallMs > row.lastSeenMs) row.lastSeenMs = record.wallMs;
      if (effects.isCopy && gateway !== undefined) row.heardBy = gateway;
      else delete row.heardBy;
      if (row.isRemoved) {
        noteMembership(row, { isRemoved: false }, record.wallMs);
        effects.applied.push({ type: "edited", offset: record.offset, row });
      }
      row.isRemoved = false;
    }
    keepPast(transaction, record, this.#options.history.retentionMs.raw);
    const isFixed = record.context?.clock === OTHER_CLOCK;
    recordStates(transaction, row, record, isFixed ? effects.fixedReadings : effects.readings);
    applyRecord(row, record, effects);
  }

  #clock(transaction: StateTransaction, record: Positioned, effects: SiteEffects): void {
    const { body, wallMs, gateway, source } = record;
    if (body.type !== "clock") return;
    const { history } = this.#options;
    const { clocks, isCopy, touched } = effects;
    for (const row of this.rows.values()) this.#savedRows.beforeRevision(row);
    const heardBy = isCopy ? gateway : undefined;
    const rows = [...this.rows.values()].filter((row) => row.heardBy === heardBy);
    const now = { history, rows, wallMs };
    const moved =
      body.stepMs === undefined ? clocks.begin(transaction, now) : clocks.step(transaction, body.stepMs, now);
    if (moved === undefined) return;
    this.interpreter.moves.add(transaction, record.offset, { ...moved, wallMs, isOwn: !isCopy });
    for (const row of this.rows.values())
      if (moveEstimated(row, moved.clocks, moved.stepMs)) touched.add(row);
    for (const row of rows) touched.add(row);
    if (source === undefined || body.stepMs === undefined) return;
    for (const row of this.rows.values()) if (moveOrigins(row, source, body.stepMs)) touched.add(row);
  }

  #touch(device: string, touched: Set<DeviceRow>, isRoutine: boolean): DeviceRow {
    let row = this.rows.get(device);
    if (row === undefined) {
      row = newRow(device);
      this.rows.set(device, row);
    }
    if (isRoutine) this.#savedRows.beforeChange(row);
    else {
      this.#savedRows.beforeRevision(row);
      this.rows.mayChange(device);
    }
    touched.add(row);
    return row;
  }
}

/**
 * Returns whether a record shows that the device is alive. For a third-party device, which has a label,
 * hellos and unchanged reports come from its adapter.
 */
function isItsWord(row: DeviceRow, body: RecordBody): boolean {
  if (body.type === "later" || body.type === "device") return true;
  if (body.type === "hello") return row.lastSeenMs === 0 || !body.hello.label;
  if (body.type !== "message") return false;
  const { message } = body;
  if (message.kind !== "shadow" || !row.label) return true;
  return JSON.stringify(entriesOf(message.entries)) !== JSON.stringify(ownEntries(row.reported));
}

function* chained(first: Iterable<Work>, second: Iterable<Work>): Generator<Work> {
  yield* first;
  yield* second;
}

function isSame(a: AlertView, b: AlertView): boolean {
  return a.id === b.id && a.raisedMs === b.raisedMs;
}
