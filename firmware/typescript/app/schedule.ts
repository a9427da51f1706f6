/**
 * Schedules and daily amounts. A schedule counts local minutes since 1970, and keeps in flash up to which of them it
 * has dealt with its times. It saves that before it acts, so neither a power cut nor a clock that goes back
 * repeats one.
 */
import * as sdk from "tardigrade/firmware";
import { hasContexts } from "../library/primitives";
import { CommandError } from "./commands.ts";
import type { ArgumentValues, Column, FieldOptions, WrittenRow } from "./fields.ts";
import { waitsForSettings } from "./first-start.ts";
import { event } from "./metrics.ts";
import { loadValue, SavedValue } from "./saved-value.ts";
import { type LocalClock, siteTime } from "./site-time.ts";
import type { SavedRow, State } from "./states.ts";
import { minuteOf, TableSetting } from "./table-setting.ts";
import { beginTask, type Task } from "./tasks.ts";
import { timeKeeper } from "./time-keeper.ts";
import type { FormerOptions } from "./versions.ts";

const DAY_MINUTES = 1440;
const MINUTE_MS = 60_000;
const RETRY_MS = 5000;
const NO_TIME_MS = 600_000;
const NAME_BYTES_MAX = 16;

export interface ScheduleOptions<Columns>
  extends Omit<FormerOptions<readonly SavedRow[], object>, "wasUnit"> {
  /** The columns that each row has beside its time `at` and its switch `isOn`. */
  readonly fields: Columns;
  readonly label?: string;
  /**
   * A time that was missed, as in a power cut, is made up for so long, or with 0 not at all. Only the latest of several
   * is made up. Each other one causes the error event `NAME-missed`, whose value counts them.
   */
  readonly catchUpMs: number;
  /** While this returns false, a time that is due waits, for up to `catchUpMs`. */
  readonly when?: () => boolean;
  /** The default is `siteTime()`. A board that never has a gateway needs a `LocalTime`. */
  readonly time?: LocalClock;
}

/**
 * Declares a setting with daily times, which people edit as a table, and calls `run` for each time at most once. It
 * needs no network. A `CommandError` in `run` counts as a miss, and so does a `runFor()` that ends early, also by a
 * restart. Ten minutes without a clock cause the error event `NAME-no-time`.
 * The name has up to 16 bytes. It needs the capabilities `shadow`, `storage` and `events`.
 * @example schedule("meals", [{ at: "08:00", grams: 120 }], { fields: { grams }, catchUpMs: 3_600_000 }, feed);
 */
export function schedule<const Columns extends Record<string, Column>>(
  name: string,
  initial: readonly NoInfer<WrittenRow<Columns> & { at: string; isOn?: boolean }>[],
  options: ScheduleOptions<Columns>,
  run: (row: ArgumentValues<Columns> & { at: string }) => unknown,
): State<
  readonly (ArgumentValues<Columns> & { at: string; isOn: boolean })[],
  readonly (WrittenRow<Columns> & { at: string; isOn?: boolean })[]
>;
/** @setup */
export function schedule(
  name: string,
  initial: unknown,
  options: ScheduleOptions<Record<string, FieldOptions>>,
  run: (row: never) => unknown,
): State<unknown, never> {
  if (new TextEncoder().encode(name).length > NAME_BYTES_MAX || !(options.catchUpMs >= 0))
    throw new RangeError("A schedule's name can have 16 bytes, and catchUpMs must be 0 or more.");
  const columns: Record<string, FieldOptions> = {};
  columns.at = { type: "time", label: "Time" };
  for (const key in options.fields) columns[key] = options.fields[key];
  columns.isOn = { type: "boolean", label: "On", default: true };
  const table = new TableSetting(name, initial, columns, options.label, checkTimes, options);
  new Runner(name, table, options, run).start();
  return table;
}

type Row = Readonly<Record<string, unknown>>;

function checkTimes(rows: readonly Row[]): true | string {
  const active = rows.filter((row) => row.isOn);
  const twice = active.find((row) => active.some((other) => other !== row && other.at === row.at));
  return twice === undefined || `Two rows have the time ${twice.at as string}.`;
}

class Runner {
  private readonly time: LocalClock;
  private readonly saved: SavedValue;
  /** The times up to this local minute have run, were reported as missed, or wait. It is 0 at the first start. */
  private doneMinute: number;
  private waiting: { readonly row: Row; readonly minute: number; readonly dueMs: number } | undefined =
    undefined;
  /** No time up to this local minute may run again, even if the clock is corrected backwards. */
  private ranMinute: number;
  /** The wall clock at the last look. */
  private lookedMs = 0;
  private isRunning = false;
  /** An app without timed runs has none. */
  private readonly open: OpenTimes | undefined;
  private hasWarned = false;

  constructor(
    private readonly name: string,
    private readonly table: TableSetting,
    private readonly options: ScheduleOptions<unknown>,
    private readonly run: (row: never) => unknown,
  ) {
    this.time = options.time ?? siteTime();
    this.doneMinute = loadValue(`${name}@`, 0) as number;
    this.ranMinute = this.doneMinute;
    this.saved = new SavedValue(`${name}@`, this.doneMinute);
    this.open = hasContexts() ? new OpenTimes(`${name}!`, this) : undefined;
  }

  start(): void {
    timeKeeper();
    this.table.onChange(() => this.edited());
    setTimeout(() => this.tick(), 1);
  }

  private tick(): void {
    const minute = this.minute();
    if (minute !== undefined) this.look(minute);
    else if (!this.hasWarned && sdk.now() / 1000 >= NO_TIME_MS) {
      this.hasWarned = true;
      event(`${this.name}-no-time`, { severity: "error" });
    }
    const isIdle = minute !== undefined && this.waiting === undefined;
    const nextMinuteMs = MINUTE_MS - (sdk.wallMs() % MINUTE_MS);
    setTimeout(() => this.tick(), isIdle ? nextMinuteMs : Math.min(nextMinuteMs, RETRY_MS));
  }

  private look(minute: number): void {
    // A place that is more than a day ahead was saved with a wrong clock.
    if (this.doneMinute === 0 || this.doneMinute > minute + DAY_MINUTES) this.finish(minute);
    else if (sdk.wallMs() < this.lookedMs) this.goBack(minute);
    this.ranMinute = Math.min(this.ranMinute, this.doneMinute);
    let missed = this.takeDue(minute);
    this.lookedMs = sdk.wallMs();
    const { waiting, options } = this;
    if (waiting !== undefined && this.lookedMs - waiting.dueMs >= options.catchUpMs + MINUTE_MS) {
      missed += 1;
      this.finish(this.doneMinute);
    } else if (
      waiting !== undefined &&
      !this.isRunning &&
      !waitsForSettings() &&
      (options.when?.() ?? true)
    ) {
      // This is saved first, so that a power cut between the two writes cannot hide a miss.
      this.open?.count(1);
      this.ranMinute = waiting.minute;
      this.finish(this.doneMinute);
      void this.act(waiting.row);
    } else if (waiting !== undefined) this.saved.save(waiting.minute - 1);
    if (missed > 0) this.report(missed);
  }

  /** After a correction backwards, the times that the wrong clock has passed without running them come again. */
  private goBack(minute: number): void {
    const doneMinute = Math.max(minute, this.ranMinute);
    if (this.waiting === undefined || this.waiting.minute > minute) this.finish(doneMinute);
    else this.doneMinute = doneMinute;
  }

  /** Lets the latest of the times that have come wait for its turn. Returns how many others it replaces. */
  private takeDue(minute: number): number {
    let count = this.waiting === undefined ? 0 : 1;
    for (const row of this.table.value as readonly Row[]) {
      const at = minuteOf(row.at as string);
      const lastDay = Math.floor((minute - at) / DAY_MINUTES);
      const days = row.isOn ? lastDay - Math.floor((this.doneMinute - at) / DAY_MINUTES) : 0;
      const last = lastDay * DAY_MINUTES + at;
      if (days <= 0) continue;
      count += days;
      if (last <= (this.waiting?.minute ?? 0)) continue;
      const minuteMs = sdk.wallMs() - (sdk.wallMs() % MINUTE_MS);
      // Summer time skips an hour, and a time in that hour is due when the hour has been skipped.
      const isSkipped = minuteMs - this.lookedMs <= MINUTE_MS;
      this.waiting = { row, minute: last, dueMs: minuteMs - (isSkipped ? 0 : (minute - last) * MINUTE_MS) };
    }
    this.doneMinute = Math.max(this.doneMinute, minute);
    return Math.max(count - 1, 0);
  }

  /** A new row with a time that is over today begins tomorrow. A time that waits follows its row. */
  private edited(): void {
    const { waiting } = this;
    const rows = this.table.value as readonly Row[];
    const row = rows.find((one) => one.isOn && one.at === waiting?.row.at);
    if (waiting !== undefined && row !== undefined)
      this.waiting = { row, minute: waiting.minute, dueMs: waiting.dueMs };
    else this.finish(this.doneMinute);
  }

  private finish(minute: number): void {
    this.waiting = undefined;
    this.doneMinute = minute;
    this.saved.save(minute);
  }

  private async act(row: Row): Promise<void> {
    this.isRunning = true;
    const task = beginTask(this.open);
    try {
      await this.run(row as never);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      console.warn(error.message);
      if (task === undefined) this.report(1);
      else task.failure = error.message;
    }
    this.isRunning = false;
    task?.leave();
  }

  report(count: number): void {
    event(`${this.name}-missed`, { value: count, severity: "error" });
  }

  private minute(): number | undefined {
    timeKeeper().look();
    const { day, minuteOfDay } = this.time;
    if (day === undefined || minuteOfDay === undefined) return undefined;
    const minute = day * DAY_MINUTES + minuteOfDay;
    // If the saved place is more than a day ahead, either it or the clock is wrong, and only the keeper can tell.
    return !timeKeeper().isCertain && this.doneMinute > minute + DAY_MINUTES ? undefined : minute;
  }
}

/** Counts in flash the times whose handler or timed runs have not ended. A restart turns them into misses. */
class OpenTimes {
  private openCount = 0;
  private readonly saved: SavedValue;

  constructor(
    key: string,
    private readonly runner: Runner,
  ) {
    const cutShort = loadValue(key, 0) as number;
    this.saved = new SavedValue(key, cutShort);
    if (cutShort > 0) runner.report(cutShort);
    this.count(0);
  }

  count(change: number): void {
    this.openCount = (this.openCount + change) | 0;
    this.saved.save(this.openCount);
  }

  end({ failure }: Task): void {
    if (failure !== undefined) this.runner.report(1);
    this.count(-1);
  }
}
