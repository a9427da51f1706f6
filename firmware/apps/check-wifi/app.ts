/**
 * The app that `tardi boards check` drives on an ESP32 or a Pico W, through its gateway. It touches no pin
 * until a command names the board's pins, which are in host/develop/board-check/wiring.ts.
 */
import { ARGUMENT, Args, exactNow, onCommand, Sleep, stored } from "tardigrade/firmware";
import * as tardi from "../../sdk/tardi";
import {
  clock,
  fail,
  memoryTest,
  OUTPUT,
  PINS,
  probe,
  RELEASED,
  release,
  SECOND,
  sample,
  wait,
} from "../check/measurements";

const OFF: u32 = 0;
const PIN_BITS: u64 = 6;
const LIMIT_MS: u32 = 20;
const BUSY_US: u64 = 100_000;

const mark = stored("mark", 0);
const power = new Sleep();
/** A pin with a limit stays an output until the app restarts, so no probe may drive its wire. */
let hasLimit = false;

/** The argument `pins` has six bits for each pin, with the first pin in the lowest. */
function takePins(args: Args): bool {
  const packed = u64(args.number("pins", 0));
  for (let index = 0; index < PINS.length; index += 1) PINS[index] = u32(packed >> (PIN_BITS * index)) & 63;
  return packed != 0;
}

function probeWire(args: Args): i32 {
  return !hasLimit && takePins(args) ? probe(args) : -ARGUMENT;
}

function analog(args: Args): i32 {
  if (!takePins(args)) return -ARGUMENT;
  release();
  // A port reads only a pin that is not a digital input.
  tardi.pin_mode(PINS[PINS.length - 1], OFF);
  return sample(args, u32(args.number("channel", 0)));
}

/** Answers with the microseconds for which a limited output stays on, while the app keeps the processor. */
function limit(args: Args): i32 {
  if (!takePins(args)) return -ARGUMENT;
  release();
  if (!hasLimit) hasLimit = tardi.pin_output(PINS[0], OUTPUT, RELEASED, LIMIT_MS) == 0;
  const begun = exactNow();
  tardi.pin_write(PINS[0], 1);
  do wait(20);
  while (tardi.pin_read(PINS[1]) > 0 && exactNow() - begun < BUSY_US);
  args.answer(f64(exactNow() - begun));
  return tardi.pin_write(PINS[0], 0);
}

/** Stores `value` if it is given. Answers with the stored number, and the microseconds that it took. */
function store(args: Args): i32 {
  const begun = exactNow();
  const status = mark.set(args.number("value", mark.value));
  args.answer(mark.saved * SECOND + f64(exactNow() - begun));
  return min(status, 0);
}

function sleep(args: Args): i32 {
  const ms = u32(args.number("ms", 0));
  if (ms == 0) return -ARGUMENT;
  return args.number("deep", 0) != 0 ? power.powerDownFor(ms) : power.begin(ms);
}

export function setup(): void {
  onCommand("probe", probeWire);
  onCommand("analog", analog);
  onCommand("limit", limit);
  onCommand("memory", memoryTest);
  onCommand("store", store);
  onCommand("clock", clock);
  onCommand("sleep", sleep);
  onCommand("fail", fail);
}
