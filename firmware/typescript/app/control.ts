/** Control. */

import * as sdk from "tardigrade/firmware";
import type { Metric } from "./metrics.ts";
import { announceForgotten, PID } from "./retained.ts";

const TIMEOUT_MS_MAX = 86_400_000;

export interface ControlOptions<Level> {
  /** Returns the value that the input should have, or undefined to switch the output off. */
  readonly target: () => number | undefined;
  /** What the output does to the input. A heater "raises" it, and a cooler "lowers" it. */
  readonly effect: "raises" | "lowers";
  /** After this time without a reading (up to a day), the output goes safe and PART_MISSING is reported. */
  readonly timeoutMs: number;
  /** The level at the start, after a failed measurement and after the timeout. The default is off. */
  readonly safeLevel?: Level;
}

export interface TwoPointOptions extends ControlOptions<boolean> {
  /** The output switches when the input is this far below the target. */
  readonly below: number;
  /** The output switches the other way when the input is this far above the target. */
  readonly above: number;
}

/**
 * Switches a load like a thermostat, at each filtered reading of `input`. Between the two points, the load
 * stays as it is. It can be a `Switch` or your own object, and also gets unchanged levels.
 * Without a reading or a target, the write is urgent, so a relay does not wait for its `minOnMs`.
 * @setup
 */
export function twoPointControl(
  input: Metric,
  load: { write(on: boolean, isUrgent?: boolean): void },
  options: TwoPointOptions,
): void {
  const { below, above } = options;
  if (!(below + above > 0)) throw new RangeError("below and above must add up to more than 0.");
  const raises = options.effect === "raises";
  follow(input, options, (value, target) => {
    if (target === undefined) load.write(false, true);
    else if (value === undefined) load.write(options.safeLevel ?? false, true);
    else if (value <= target - below) load.write(raises);
    else if (value >= target + above) load.write(!raises);
  });
}

/** A gain that is a function is read at each step, so a setting can change it while the controller runs. */
export type Gain = number | (() => number);

export interface PidOptions extends ControlOptions<number> {
  /** The level for each unit of error. With 0.2, an error of 5 gives the full level. */
  readonly kp: Gain;
  /** The level that is added in each second for each unit of error. The default is 0. */
  readonly ki?: Gain;
  /** The level that opposes a change of the input by one unit a second. The default is 0. */
  readonly kd?: Gain;
}

/**
 * Drives a load, such as a `Pwm` or a `SlowPwm`, from 0 to 1. The integral stops growing while the output is at a
 * limit. It starts from 0 again after the controller was off, or had no reading for `timeoutMs`. The derivative is
 * that of the input, so a new target causes no kick. A gain that turns negative or NaN is reported, and gives
 * `safeLevel`. Only that level and the 0 for a missing target are urgent. While `ki` is 0, so is the integral.
 * @setup
 */
export function pidControl(
  input: Metric,
  load: { setDuty(level: number, isUrgent?: boolean): void },
  options: PidOptions,
): void {
  const { kp: p, ki: i = 0, kd: d = 0, safeLevel = 0 } = options;
  if (!(areGains(gainOf(p), gainOf(i), gainOf(d)) && safeLevel >= 0 && safeLevel <= 1))
    throw new RangeError("kp, ki and kd must be 0 or more, and safeLevel must be 0 to 1.");
  const sign = options.effect === "raises" ? 1 : -1;
  announceForgotten(PID);
  let integral = 0;
  let last: number | undefined;
  let lastUs = 0;
  follow(input, options, (value, target) => {
    const elapsedMs = (sdk.now() - lastUs) / 1000;
    if (target === undefined || elapsedMs >= options.timeoutMs) integral = 0;
    const kp = gainOf(p);
    const ki = gainOf(i);
    const kd = gainOf(d);
    // Without its gain, the integral could never run down.
    if (typeof i === "function" && ki === 0) integral = 0;
    const isLive = typeof p === "function" || typeof i === "function" || typeof d === "function";
    const isWrong = isLive && !areGains(kp, ki, kd);
    if (isWrong) sdk.reportError(sdk.ARGUMENT, "controller gain", 0, sdk.WARNING);
    if (target === undefined || value === undefined || isWrong) {
      last = undefined;
      load.setDuty(target === undefined ? 0 : safeLevel, true);
      return;
    }
    const seconds = last === undefined ? 0 : elapsedMs / 1000;
    const error = sign * (target - value);
    const slope = last !== undefined && seconds > 0 ? (sign * (value - last)) / seconds : 0;
    const direct = kp * error - kd * slope;
    // The integral may bring the output to a limit, but not push it beyond.
    const grown = clamp(integral + ki * error * seconds, 0, 1);
    integral = clamp(grown, Math.min(integral, -direct), Math.max(integral, 1 - direct));
    last = value;
    lastUs = sdk.now();
    load.setDuty(clamp(direct + integral, 0, 1), false);
  });
}

function gainOf(gain: Gain): number {
  return typeof gain === "function" ? gain() : gain;
}

function areGains(kp: number, ki: number, kd: number): boolean {
  return Math.min(kp, ki, kd) >= 0 && kp + ki + kd < Infinity;
}

/** Calls `act` at each reading. It gets no value at the start, after a failure and after the timeout. */
function follow(
  input: Metric,
  { target, timeoutMs }: Pick<ControlOptions<never>, "target" | "timeoutMs">,
  act: (value: number | undefined, target: number | undefined) => void,
): void {
  if (!(timeoutMs >= 1 && timeoutMs <= TIMEOUT_MS_MAX))
    throw new RangeError("timeoutMs must be 1 ms to a day.");
  let timer = 0;
  let isSilent = false;
  const step = (value: number | undefined): void => {
    // The timer repeats, so that the output can still be switched off while the input is silent.
    clearTimeout(timer);
    timer = setTimeout(expire, timeoutMs);
    const wanted = target();
    act(value, Number.isFinite(wanted) ? wanted : undefined);
  };
  const expire = (): void => {
    if (!isSilent) sdk.reportError(sdk.PART_MISSING, "controller input", timeoutMs);
    isSilent = true;
    step(undefined);
  };
  input.onReading((value) => {
    isSilent = false;
    step(value);
  });
  step(undefined);
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}
