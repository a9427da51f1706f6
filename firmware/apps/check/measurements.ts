/** The commands that the apps `check` and `check-wifi` share. */
import { ARGUMENT, Args, exactNow } from "tardigrade/firmware";
import * as tardi from "../../sdk/tardi";

const INPUT: u32 = 1;
export const OUTPUT: u32 = 2;
const PWM: u32 = 3;
export const RELEASED: u32 = 2;
/** Ends of three wires: 0 to 1, 2 to 3, 4 to 5. The last is the analog input. */
export const PINS: StaticArray<u32> = [14, 17, 15, 16, 6, 27];
const ANALOG_SOURCE: i32 = 4;
const FULL: u32 = 65535;
/** A wire of 20 cm follows in less than 1 us, a pull-down of 80 kOhm in some 10 us. */
const DRIVEN_US: u64 = 20;
const RELEASED_US: u64 = 200;
/** Sixteen periods of the PWM: 65535 cycles of 125 MHz each. */
const SAMPLING_US: u64 = 8389;
const WORDS: i32 = 4096;
/** Two figures in one answer: the first above 26 bits. */
export const SECOND: f64 = 67_108_864;

const words = new StaticArray<u32>(WORDS);

export function wait(us: u64): void {
  const end = exactNow() + us;
  while (exactNow() < end);
}
export function release(): void {
  for (let index = 0; index < PINS.length; index += 1) tardi.pin_mode(PINS[index], INPUT);
}
function levels(): u32 {
  let bits: u32 = 0;
  for (let index = 0; index < PINS.length; index += 1)
    if (tardi.pin_read(PINS[index]) > 0) bits |= 1 << index;
  return bits;
}

/** Drives the pin `index` to `level`. Bits 0 to 5: the levels of all then; 6 to 11: after it let go. */
export function probe(args: Args): i32 {
  const index = i32(args.number("index", 0));
  if (index < 0 || index >= PINS.length) return -ARGUMENT;
  const pin = PINS[index];
  release();
  tardi.pin_output(pin, OUTPUT, RELEASED, 0);
  tardi.pin_write(pin, u32(args.number("level", 0)));
  wait(DRIVEN_US);
  const driven = levels();
  tardi.pin_mode(pin, INPUT);
  wait(RELEASED_US);
  args.answer(f64(driven | (levels() << 6)));
  return 0;
}

/**
 * Drives a share `duty` of the time into the analog input: mean of its readings, and how far they lie apart.
 * The caller has released the pins.
 */
export function sample(args: Args, channel: u32): i32 {
  const duty = u32(args.number("duty", 0));
  const pin = PINS[ANALOG_SOURCE];
  const isSteady = duty == 0 || duty >= FULL;
  tardi.pin_output(pin, isSteady ? OUTPUT : PWM, RELEASED, 0);
  tardi.pin_write(pin, isSteady ? u32(duty != 0) : duty);
  let sum: u64 = 0;
  let count: u64 = 0;
  let least: i32 = 65535;
  let most: i32 = 0;
  const end = exactNow() + SAMPLING_US;
  while (exactNow() < end) {
    const value = tardi.adc_read(channel);
    if (value < 0) break;
    sum += u64(value);
    count += 1;
    least = min(least, value);
    most = max(most, value);
  }
  release();
  if (count == 0) return -ARGUMENT;
  args.answer(f64(u64(sum / count)) * SECOND + f64(most - least));
  return 0;
}

function patternAt(index: i32, round: i32): u32 {
  if (round == 0) return 0x5555_5555;
  return round == 1 ? 0xaaaa_aaaa : u32(index) * 0x9e37_79b9;
}
/** Writes three patterns into 16 KB and reads them back: words that were wrong, and microseconds. */
export function memoryTest(args: Args): i32 {
  const begun = exactNow();
  let wrong = 0;
  for (let round = 0; round < 3; round += 1) {
    for (let index = 0; index < WORDS; index += 1) words[index] = patternAt(index, round);
    for (let index = 0; index < WORDS; index += 1) if (words[index] != patternAt(index, round)) wrong += 1;
  }
  args.answer(f64(wrong) * SECOND + f64(exactNow() - begun));
  return 0;
}

export function clock(args: Args): i32 {
  args.answer(f64(exactNow()));
  return 0;
}

/** `hang`: until the watchdog restarts the board. Else traps, which restarts the app alone. */
export function fail(args: Args): i32 {
  while (args.number("hang", 0) != 0);
  unreachable();
  return 0;
}
