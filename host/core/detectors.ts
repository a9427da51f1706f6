/**
 * Detectors over the core's, which decide as a device's do: assembly/stats/ says how, cusum.ts, mad.ts,
 * seasonal.ts, anomaly.ts. Readings are 32-bit floats.
 */
import type { Core } from "./core.ts";
import { argument, Struct } from "./struct.ts";

const CUSUM_BYTES = 20;
const DAY_MS = 86_400_000;
const SLOTS_MAX = 1024;
const PERIODS_MAX = 1000;
const READING_MAX = 1e15;

export type Shift = "risen" | "fallen";

export interface CusumOptions {
  /** The expected mean. */
  readonly target: number;
  /** Half the size of the shift that you want to detect, in the reading's unit. It must be at least 0. */
  readonly slack: number;
  /**
   * The accumulated deviation at which a shift is reported. It must be above 0; four to five standard
   * deviations are usual.
   */
  readonly threshold: number;
}
export interface Cusum extends Disposable {
  /**
   * Adds a reading. Returns the shift if one is detected, and then starts over. Otherwise it returns
   * undefined. A reading that is not finite is ignored.
   */
  update(reading: number): Shift | undefined;
  reset(): void;
}

/** Finds a mean that has shifted, however little, once it lasts (Page, 1954). Throws ARGUMENT. */
export function createCusum(core: Core, { target, slack, threshold }: CusumOptions): Cusum {
  const { raw } = core;
  const struct = new Struct(core, CUSUM_BYTES, "cusum");
  struct.check(
    raw.cusumInit(struct.at, target, slack, threshold),
    "A CUSUM needs a finite target, slack of at least 0 and a threshold above 0.",
  );
  return {
    update: (reading) => {
      const shift = raw.cusumUpdate(struct.at, reading);
      if (shift === 0) return undefined;
      return shift > 0 ? "risen" : "fallen";
    },
    reset: () => raw.cusumReset(struct.at),
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
}

export interface HampelOptions {
  /** The number of recent readings to compare with, from 3 to 255. Default 15. */
  readonly window?: number;
  /** The modified z-score above which a reading is an outlier. Default 3.5. */
  readonly z?: number;
  /** The smallest deviation to assume, such as the sensor's resolution. Default 0. */
  readonly deviationMin?: number;
}
export interface Hampel extends Disposable {
  /**
   * Compares a reading with the earlier ones, and then learns it. Returns true for an outlier, but never
   * before the window is full.
   */
  update(reading: number): boolean;
  /** The median of the window, or NaN before the first reading. */
  readonly median: number;
  /** Median absolute deviation. */
  readonly deviation: number;
}

/**
 * Finds outliers by the median, which garbage in half of the window does not move (Hampel, 1974). Throws
 * ARGUMENT.
 */
export function createHampel(
  core: Core,
  { window = 15, z = 3.5, deviationMin = 0 }: HampelOptions = {},
): Hampel {
  const { raw } = core;
  const bytes = Number.isInteger(window) && window > 0 ? raw.madBytes(window) : 0;
  const message =
    "A Hampel outlier detector needs a window of 3 to 255 readings, z above 0 and deviationMin of at least 0.";
  if (bytes === 0) throw argument("hampel", message);
  const struct = new Struct(core, bytes, "hampel");
  struct.check(raw.madInit(struct.at, window, z, deviationMin), message);
  return {
    update: (reading) => raw.madUpdate(struct.at, reading) === 1,
    get median() {
      return raw.madMedian(struct.at);
    },
    get deviation() {
      return raw.madDeviation(struct.at);
    },
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
}

export interface SeasonalOptions {
  /**
   * The period with which the signal repeats, in milliseconds. Default a day. Slots are counted from 1970, so
   * a day begins at midnight UTC.
   */
  readonly periodMs?: number;
  /** The number of time slots in a period, from 1 to 1,024. Each takes 9 bytes. Default 24. */
  readonly slots?: number;
  /** The weight of the newest period in the baseline, above 0 and at most 1. Default 0.125. */
  readonly alpha?: number;
  /**
   * How many deviations from the baseline make a reading an anomaly, above 0 and at most 1,000. Default 5, or
   * 4 for a monitor.
   */
  readonly z?: number;
  /** The smallest deviation to assume, such as the sensor's resolution. Default 0. */
  readonly deviationMin?: number;
  /** How many periods are learnt before any reading is flagged, from 1 to 1,000. Default 3. */
  readonly warmupPeriods?: number;
}
interface Expectation extends Disposable {
  /** What this part of the period usually has. */
  readonly expected: number;
  /** How far readings usually lie off. */
  readonly deviation: number;
  /** Deviations of the last reading from what was expected, with the sign; 0 during warm-up. */
  readonly z: number;
  readonly isWarm: boolean;
}
export interface SeasonalBaseline extends Expectation {
  /**
   * Checks and learns a reading. Returns true if it is too far from the baseline. `timeMs` counts from 1970,
   * like Date.now(), or from any other fixed origin. A time before the previous reading's slot counts as that
   * slot. NaN and readings beyond 10^15 are ignored.
   */
  update(reading: number, timeMs: number): boolean;
}

/** What a reading should be at this hour. Throws ARGUMENT. */
export function createSeasonalBaseline(core: Core, options: SeasonalOptions = {}): SeasonalBaseline {
  const { raw } = core;
  const { periodMs, slots, alpha, z, deviationMin, warmupPeriods } = checked(options, "seasonal");
  const struct = new Struct(core, raw.seasonalBytes(slots), "seasonal");
  const status = raw.seasonalInit(struct.at, periodMs, slots, alpha, z, deviationMin, warmupPeriods);
  struct.check(status, SEASONAL_HELP);
  return {
    update: (reading, timeMs) =>
      flagOf(raw.seasonalUpdate(struct.at, timeMs, reading), reading, "seasonal") === 1,
    get expected() {
      return raw.seasonalMean(struct.at);
    },
    get deviation() {
      return raw.seasonalDeviation(struct.at);
    },
    get z() {
      return raw.seasonalZ(struct.at);
    },
    get isWarm() {
      return raw.seasonalIsWarm(struct.at) === 1;
    },
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
}

export interface AnomalyMonitorOptions extends SeasonalOptions {
  /**
   * The minimum time between two alarms. With 0, a spike is reported even if it is no larger than recent
   * ones. Default a day.
   */
  readonly holdMs?: number;
}
export type Alarm = "spike" | Shift;
export interface AnomalyMonitor extends Expectation {
  /**
   * Checks and learns a reading. Returns the kind of alarm if one begins, and otherwise undefined. `timeMs`
   * is as for a baseline.
   */
  update(reading: number, timeMs: number): Alarm | undefined;
}
const ALARMS: readonly (Alarm | undefined)[] = [undefined, "spike", "risen", "fallen"];

/**
 * Watches a sensor: a seasonal baseline, deviations of readings, and shifts of the hours' means in one.
 * Throws ARGUMENT.
 */
export function createAnomalyMonitor(core: Core, options: AnomalyMonitorOptions = {}): AnomalyMonitor {
  const { raw } = core;
  const { periodMs, slots, alpha, z, deviationMin, warmupPeriods } = checked(
    { ...options, z: options.z ?? 4 },
    "monitor",
  );
  const { holdMs = DAY_MS } = options;
  const struct = new Struct(core, raw.anomalyBytes(slots), "monitor");
  const status = raw.anomalyInit(struct.at, periodMs, slots, alpha, z, deviationMin, warmupPeriods, holdMs);
  struct.check(status, `${SEASONAL_HELP} holdMs must be at least 0.`);
  return {
    update: (reading, timeMs) =>
      ALARMS[flagOf(raw.anomalyUpdate(struct.at, timeMs, reading), reading, "monitor")],
    get expected() {
      return raw.seasonalMean(raw.anomalyBaseline(struct.at));
    },
    get deviation() {
      return raw.seasonalDeviation(raw.anomalyBaseline(struct.at));
    },
    get z() {
      return raw.seasonalZ(raw.anomalyBaseline(struct.at));
    },
    get isWarm() {
      return raw.seasonalIsWarm(raw.anomalyBaseline(struct.at)) === 1;
    },
    [Symbol.dispose]: () => struct[Symbol.dispose](),
  };
}

const SEASONAL_HELP =
  "A baseline needs a period of at least a microsecond for each slot, 1 to 1,024 slots, 0 < alpha <= 1, 0 < z <= 1000, deviationMin of at least 0 and 1 to 1,000 periods of warm-up.";

function checked(options: SeasonalOptions, component: string): Required<SeasonalOptions> {
  const {
    periodMs = DAY_MS,
    slots = 24,
    alpha = 0.125,
    z = 5,
    deviationMin = 0,
    warmupPeriods = 3,
  } = options;
  const isWhole = Number.isInteger(slots) && Number.isInteger(warmupPeriods);
  const inRange = slots >= 1 && slots <= SLOTS_MAX && warmupPeriods >= 1 && warmupPeriods <= PERIODS_MAX;
  if (!isWhole || !inRange) throw argument(component, SEASONAL_HELP);
  return { periodMs, slots, alpha, z, deviationMin, warmupPeriods };
}

/**
 * 0 or more. A negative status says that the reading is none, which is passed over, or that the time is none.
 */
function flagOf(status: number, reading: number, component: string): number {
  if (status >= 0) return status;
  if (!(Math.abs(Math.fround(reading)) <= READING_MAX)) return 0;
  throw argument(
    component,
    "A reading's time must be a number of milliseconds that is neither negative nor more than 285 years.",
  );
}
