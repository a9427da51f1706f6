/**
 * One object that watches a sensor: the seasonal baseline (seasonal.ts) flags a reading far from what this
 * hour of the day has, and a CUSUM (cusum.ts) over how far each hour's mean lay off finds what shifts a
 * little and stays. A signal with heavy tails lies far off every day, so a spike among frequent ones must be
 * clearly larger than those of the last weeks. A spike after a calm time and an extreme one are always
 * reported, because a fault that repeats must stay visible. A shift is reported once while it lasts, and
 * after an alarm none is raised for `holdUs`.
 *
 * All thresholds are in deviations that the baseline has learnt, so the defaults serve temperatures and
 * counters alike. They were set on two series of the Numenta Anomaly Benchmark (MIT), in the middle of a
 * plateau: test/assembly/nab.test.ts says what they reach there, and what a step to either side does.
 *
 *   +0 cusum (20 bytes)   +20 record f32 (the largest difference, fading)   +24 holdUs u64
 *   +32 quietUntilUs u64   +40 lasting i16 (calm visits until the shift is over; below 0 for a fall)
 *   +42 calm u16 (slots since the last clear spike)
 *   +44 ceiling f32 (of the record, while quiet)   +48 seasonal baseline
 */
import { cusumInit, cusumReset, cusumUpdate } from "./cusum";
import {
  seasonalBytes,
  seasonalDifference,
  seasonalInit,
  seasonalIsBeyond,
  seasonalSkipped,
  seasonalUpdate,
  seasonalVisitZ,
} from "./seasonal";

const HEADER_BYTES: usize = 48;

/** A reading lies far off. */
export const SPIKE: i32 = 1;
/** The mean has risen, or fallen. */
export const RISEN: i32 = 2;
export const FALLEN: i32 = 3;

export const ANOMALY_ALPHA: f32 = 0.125;
export const ANOMALY_Z: f32 = 4;
export const ANOMALY_WARMUP: u32 = 3;
/**
 * Deviations of an hour's mean: twice the slack is the shift to find. Large, since hours that follow each
 * other resemble each other.
 */
const SLACK: f32 = 1.75;
const THRESHOLD: f32 = 10;
/** One visit proves no shift by itself, however far off: at most so many deviations of it count. */
const VISIT_MAX: f32 = 3;
/** Signals with heavy tails lie many deviations off every day. A spike is so many times their record. */
const NEWS: f32 = 1.2;
/**
 * One alarm raises the record by so much, and by NEWS for each visit that it lasts: else a sensor that was
 * cut off for a moment would deafen it for months.
 */
const RECORD_STEP: f32 = 4;
/** Share of the record that is forgotten each period: half in fourteen. */
const FADING: f32 = 0.05;
/** A spike is clear, or extreme, if it is so many times as far off as the baseline's limit. */
const CLEAR: f32 = 1.5;
const EXTREME: f32 = 16;

/** Bytes for 1 to 1,024 slots, 0 for others; 24 slots: 352. */
export function anomalyBytes(slots: u32): u32 {
  const bytes = seasonalBytes(slots);
  return bytes == 0 ? 0 : <u32>HEADER_BYTES + bytes;
}

/** Address of the baseline within, for what seasonal.ts tells. */
export function anomalyBaseline(at: usize): usize {
  return at + HEADER_BYTES;
}

/** As seasonalInit; alarms are at least `holdUs` apart, and with 0 all is news. 0, or -ARGUMENT. */
export function anomalyInit(
  at: usize,
  periodUs: u64,
  slots: u32,
  alpha: f32,
  z: f32,
  deviationMin: f32,
  warmup: u32,
  holdUs: u64,
): i32 {
  const status = seasonalInit(anomalyBaseline(at), periodUs, slots, alpha, z, deviationMin, warmup);
  if (status != 0) return status;
  forget(at);
  store<u64>(at, holdUs, 24);
  store<u64>(at, 0, 32);
  return cusumInit(at, 0, SLACK, THRESHOLD);
}

/**
 * Judges and learns a reading. 0, or SPIKE, RISEN or FALLEN when an alarm begins, or -ARGUMENT for a reading
 * that is no number.
 */
export function anomalyUpdate(at: usize, nowUs: u64, reading: f32): i32 {
  const baseline = anomalyBaseline(at);
  const flag = seasonalUpdate(baseline, nowUs, reading);
  if (flag < 0) return flag;
  const difference = abs<f32>(seasonalDifference(baseline));
  const record = load<f32>(at, 20);
  let alarm = flag == 1 && difference > NEWS * record ? SPIKE : 0;
  const isQuiet = nowUs < load<u64>(at, 32);
  const skipped = seasonalSkipped(baseline);
  if (skipped != 0)
    store<u16>(at, <u16>min<u32>(load<u16>(at, 42) + min<u32>(skipped, u16.MAX_VALUE), u16.MAX_VALUE), 42);
  if (flag == 1 && seasonalIsBeyond(baseline, CLEAR)) {
    // One and a half periods.
    const wasCalm = 2 * <u32>load<u16>(at, 42) >= 3 * load<u32>(baseline);
    if (wasCalm || seasonalIsBeyond(baseline, EXTREME)) alarm = SPIKE;
    store<u16>(at, 0, 42);
  }
  if (skipped != 0) {
    store<f32>(at, load<f32>(at, 20) * (1 - FADING / <f32>load<u32>(baseline)), 20);
    if (flag == 1) store<f32>(at, NEWS * load<f32>(at, 44), 44);
    const shift = newShift(at, isQuiet, min<f32>(max<f32>(seasonalVisitZ(baseline), -VISIT_MAX), VISIT_MAX));
    if (shift != 0) alarm = shift > 0 ? RISEN : FALLEN;
    // What was summed before a silence of a whole period says nothing about what comes after it.
    if (skipped >= load<u32>(baseline)) cusumReset(at);
  }
  if (!isQuiet) store<f32>(at, record > 0 ? RECORD_STEP * record : difference, 44);
  if (difference > record) store<f32>(at, min<f32>(difference, load<f32>(at, 44)), 20);
  if (load<u64>(at, 24) == 0) forget(at);
  if (alarm == 0 || isQuiet) return 0;
  const quietUntilUs = nowUs + load<u64>(at, 24);
  store<u64>(at, quietUntilUs < nowUs ? u64.MAX_VALUE : quietUntilUs, 32);
  return alarm;
}

/**
 * Of a visit that ended. 1 or -1 for a shift that was not told; one is over after a period of calm visits.
 */
function newShift(at: usize, isQuiet: bool, z: f32): i32 {
  const lasting = <i32>load<i16>(at, 40);
  const shift = cusumUpdate(at, z);
  if (shift != 0 && (!isQuiet || shift * lasting > 0))
    store<i16>(at, <i16>(shift * load<i32>(anomalyBaseline(at))), 40);
  else if (lasting > 0 && z < 1) store<i16>(at, <i16>(lasting - 1), 40);
  else if (lasting < 0 && z > -1) store<i16>(at, <i16>(lasting + 1), 40);
  return shift * lasting > 0 ? 0 : shift;
}

function forget(at: usize): void {
  store<f32>(at, 0, 20);
  store<i32>(at, 0, 40);
}
