/** Schedules and daily amounts. */
import * as sdk from "tardigrade/firmware";
import { useSettings } from "../library/primitives";
import type { Packet } from "./app-data.ts";
import { addHeir, waitsForSettings } from "./first-start.ts";
import { type Metric, metric } from "./metrics.ts";
import { loadField, SavedGroup } from "./saved-value.ts";
import { Scale } from "./scale.ts";
import { claimName } from "./shadow-entry.ts";
import { type LocalClock, siteTime } from "./site-time.ts";
import { joinTask } from "./tasks.ts";
import { timeKeeper } from "./time-keeper.ts";
import {
  announceSaved,
  announceText,
  type FormerOptions,
  IS_TOTAL,
  isOnTrial,
  refuseSaved,
  UNIT,
} from "./versions.ts";

/** A smaller step back across midnight only corrects drift. */
const BACK_MS = 300_000;
const LOOK_MS = 60_000;
const TOTAL_EVERY_MS = 300_000;
/** The totals before and after an amount are sent this far apart, so that each has its own time. */
const STEP_MS = 10;

/** How much of something was given out today, such as feed or a chemical. */
export interface DailyAmount {
  readonly today: number;
  /** What the maximum still allows today. */
  readonly left: number;
  /** All that was ever taken. */
  readonly total: number;
  /** The time since the last amount was taken. While the clock is unknown, it counts from the start. */
  readonly sinceLastMs: number;
  /**
   * Books an amount in flash, and returns true. Give it out only after that, so that a power cut causes too little and
   * never too much. It returns false if the amount exceeds `left`, while a new board waits for its settings, and if the
   * amount cannot be saved, which is reported.
   */
  take(amount: number): boolean;
  /**
   * Books an amount like `take()`, and calls `dispense`. If that gives false, only the last percentage that it has
   * reported stays booked. After a power cut, the whole amount does. The result says whether all was given. If not, the
   * command or the scheduled time fails.
   * @example await fed.give(grams, (progress) => auger.runFor(200 * grams, progress));
   */
  give(amount: number, dispense: (progress: (percent: number) => void) => Promise<boolean>): Promise<boolean>;
}

export interface DailyAmountOptions extends Pick<FormerOptions<never, never>, "wasUnit"> {
  /** Returns the most that may be taken in a day. */
  readonly max: () => number;
  /** The name of a second metric, which has the total. */
  readonly totalAs?: string;
  /** The default is `siteTime()`. */
  readonly time?: LocalClock;
}

/**
 * Declares an amount that begins at 0 at each local midnight, survives power cuts, and is sent as a metric. While the
 * clock is unknown, no new day begins. A replacement board goes on from the old one's amount. It needs
 * the capabilities `telemetry` and `storage`.
 * @example const feed = dailyAmount("fedToday", "g", { max: () => feedMax.value });
 * @setup
 */
export function dailyAmount(name: string, unit: string, options: DailyAmountOptions): DailyAmount {
  claimName(name);
  timeKeeper();
  useSettings();
  const amount = new Amount(name, unit, options);
  addHeir(amount);
  setTimeout(() => amount.record(), 1);
  setInterval(() => amount.record(), LOOK_MS);
  return amount;
}

class Amount implements DailyAmount {
  total: number;
  private taken: number;
  /** The day of `taken`. It is 0 until the clock was first known. */
  private day: number;
  /** The previous day counts again if it turns out that a wrong clock has ended it. */
  private before: { readonly day: number; readonly taken: number; readonly endMs: number } | undefined =
    undefined;
  private lastWallMs: number;
  /** Names the last amount that it has taken over from a replaced board, so that it takes that only once. */
  private ticket: number;
  private lastUptimeMs: number | undefined = undefined;
  /** The uptime from which the next look also sends the total. It is 0 while a look is about to come. */
  private totalDueMs = 0;
  /** While amounts are being given, the total from before them is sent, because a counter must never fall. */
  private giving: { readonly total: number; count: number } | undefined = undefined;
  private readonly time: LocalClock;
  private readonly saved: SavedGroup;
  private readonly scale: Scale;
  private readonly series: Metric;
  private readonly totals: Metric | undefined;

  constructor(
    private readonly name: string,
    private readonly unit: string,
    private readonly options: DailyAmountOptions,
  ) {
    const { totalAs } = options;
    this.time = options.time ?? siteTime();
    this.series = metric(name, unit, { sendOnChange: 0 });
    this.totals = totalAs === undefined ? undefined : metric(totalAs, unit);
    this.day = loadField(name, "day", 0) as number;
    const scale = openScale(name, unit, options);
    this.scale = scale;
    this.taken = amountIn(name, "taken", scale);
    this.total = amountIn(name, "total", scale);
    this.lastWallMs = loadField(name, "last", 0) as number;
    this.ticket = loadField(name, "ticket", 0) as number;
    this.saved = new SavedGroup(name, ["day", "taken", "total", "last", "ticket"], this.values());
    if (scale.isForeign && !isOnTrial() && this.saved.saveNow(this.values())) scale.written();
  }

  get today(): number {
    timeKeeper().look();
    const day = this.time.day ?? this.day;
    const { before } = this;
    const isBack = before !== undefined && day === before.day && sdk.wallMs() < before.endMs - BACK_MS;
    // A clock that was set back does not begin a day, and one that was far ahead does not stop the next.
    if (day > this.day || isBack || (day < this.day - 1 && timeKeeper().isCertain)) {
      if (isBack) this.taken += before.taken;
      this.before = day > this.day ? { day: this.day, taken: this.taken, endMs: sdk.wallMs() } : undefined;
      if (day > this.day && this.day > 0) this.taken = 0;
      this.day = day;
      this.saved.save(this.values());
    }
    return this.taken;
  }

  get left(): number {
    return Math.max(this.options.max() - this.today, 0) || 0;
  }

  get sinceLastMs(): number {
    const uptimeMs = sdk.now() / 1000;
    if (this.lastUptimeMs !== undefined) return uptimeMs - this.lastUptimeMs;
    if (this.total === 0 && this.taken === 0) return Infinity;
    return Math.max(uptimeMs, this.lastWallMs > 0 ? sdk.wallMs() - this.lastWallMs : 0);
  }

  take(amount: number): boolean {
    if (!(amount >= 0 && amount < Infinity)) {
      sdk.reportError(sdk.ARGUMENT, this.name, 0, sdk.WARNING);
      return false;
    }
    // The margin lets three times 0.1 fit into 0.3.
    if (amount * 0.999_999_999 > this.left || waitsForSettings()) return false;
    const booked = [
      this.day,
      this.toFlash(this.taken + amount),
      this.toFlash(this.total + amount),
      sdk.wallMs(),
      this.ticket,
    ];
    if (!this.saved.saveNow(booked)) return false;
    // The gateway spreads a counter's rise over the time since its last reading, which may have been yesterday.
    if (this.totalDueMs > 0) {
      this.totals?.record(this.giving?.total ?? this.total);
      this.totalDueMs = 0;
      setTimeout(() => this.record(), STEP_MS);
    }
    this.taken += amount;
    this.total += amount;
    this.lastWallMs = sdk.wallMs();
    this.lastUptimeMs = sdk.now() / 1000;
    this.series.record(this.taken);
    return true;
  }

  async give(
    amount: number,
    dispense: (progress: (percent: number) => void) => Promise<boolean>,
  ): Promise<boolean> {
    const task = joinTask();
    const giving = this.giving ?? { total: this.total, count: 0 };
    if (!this.take(amount)) {
      if (task !== undefined) task.failure ??= `${this.name} cannot book that amount today.`;
      task?.leave();
      return false;
    }
    const { day } = this;
    // Nobody knows what was given before an exception, so all of it then stays booked.
    let rest = 0;
    let percent = 0;
    this.giving = giving;
    giving.count += 1;
    try {
      const isComplete = await dispense((reached) => {
        percent = reached;
      });
      if (isComplete) return true;
      if (percent >= 0 && percent < 100) rest = amount * (1 - percent / 100);
      if (task !== undefined) task.failure ??= `The amount of ${this.name} was not given in full.`;
      return false;
    } finally {
      giving.count -= 1;
      if (giving.count === 0) this.giving = undefined;
      this.total = Math.max(this.total - rest, giving.total);
      // What was booked yesterday makes no room today.
      if (day === this.day) this.taken = Math.max(this.taken - rest, 0);
      this.saved.save(this.values());
      this.totalDueMs = 0;
      setTimeout(() => this.record(), STEP_MS);
      task?.leave();
    }
  }

  record(): void {
    this.series.record(this.today);
    const uptimeMs = sdk.now() / 1000;
    if (uptimeMs < this.totalDueMs) return;
    this.totalDueMs = uptimeMs + TOTAL_EVERY_MS - LOOK_MS / 2;
    this.totals?.record(this.giving?.total ?? this.total);
  }

  describe(packet: Packet): void {
    packet.add("A", this.name);
    packet.add("u", this.unit);
    packet.add("t", this.ticket);
  }

  inherit(ticket: number, amount: number): void {
    if (ticket === this.ticket || !(amount >= 0 && amount < Infinity)) return;
    this.taken = this.today + amount;
    this.ticket = ticket;
    this.saved.save(this.values());
  }

  private values(): number[] {
    return [this.day, this.toFlash(this.taken), this.toFlash(this.total), this.lastWallMs, this.ticket];
  }

  private toFlash(amount: number): number {
    return this.scale.toFlash(amount);
  }
}

function openScale(name: string, unit: string, options: DailyAmountOptions): Scale {
  announceSaved(name, options);
  announceText(UNIT, unit);
  announceText(IS_TOTAL, name);
  const scale = new Scale(name, unit).open(true, options.wasUnit);
  if (scale.isForeign) refuseSaved(name, NaN);
  return scale;
}

function amountIn(name: string, field: string, scale: Scale): number {
  const saved = loadField(name, field, 0) as number;
  return scale.isForeign ? 0 : scale.toApp(saved);
}
