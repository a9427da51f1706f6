/** Commands: the gateway asks the app to do something once, and the app responds. */

import { LARGE_COMMANDS_MAX, TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import { announce, USES_WRONG_ARGUMENT } from "./announce";
import { onlyObject } from "./fixed-objects";
import { askForLargeTables, HAS_LARGE_TABLES } from "./large-tables";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";
import { Text } from "./text-buffer";

const COMMANDS_MAX: i32 = HAS_LARGE_TABLES ? LARGE_COMMANDS_MAX : 8;
const ARGUMENT_BYTES: usize = 40;
/**
 * +0 command u32, +4 count u32, then the arguments: +0 value f64, +8 type u32, +12 name length u32, +16 name.
 */
const inbox: usize = memory.data(328);
/** The size of a declared argument. firmware/system/commands.ts documents its layout. */
const DECLARED_BYTES: usize = 48;
const NAME_BYTES_MAX: i32 = 24;
/** Index of the command that was declared last. */
let last: i32 = -1;
/** The system chooses the indexes. The smallest form has no header here, so no access may be checked. */
const handlers =
  isDefined(IS_SMALLEST) && IS_SMALLEST
    ? changetype<StaticArray<(args: Args) => i32>>(memory.data(4 * COMMANDS_MAX, 4))
    : new StaticArray<(args: Args) => i32>(COMMANDS_MAX);

/** The arguments of the running command: numbers, booleans (as 1 and 0) and declared strings. */
export class Args {
  /** Returns the value of the argument `name`, or `fallback` if the command has no such argument. */
  number(name: string, fallback: f64): f64 {
    const index = indexOf(name);
    const at = inbox + 8 + <usize>index * ARGUMENT_BYTES;
    return index < 0 || load<u32>(at, 8) == 0 ? fallback : load<f64>(at);
  }
  /** Copies the string argument `name` into `into`. Returns false if it is missing or does not fit. */
  text(name: string, into: Text): bool {
    const bytes = memory.data(TEXT_VALUE_BYTES_MAX);
    const length = tardi.command_text(indexOf(name), bytes);
    if (length < 0 || length > into.bytes.length) return false;
    memory.copy(changetype<usize>(into.bytes), bytes, length);
    into.length = length;
    return true;
  }

  /** Sets the value that is sent back in the command's response. */
  answer(value: f64): void {
    tardi.command_result(2, value);
  }
  answerBool(value: bool): void {
    tardi.command_result(1, value ? 1 : 0);
  }

  /**
   * Keeps the command open after the handler has returned, until `commandFinish()`. Returns a handle for that
   * call and for `commandProgress()`, or a negative error code if four commands are open already.
   */
  defer(): i32 {
    return tardi.command_defer();
  }
}

function indexOf(name: string): i32 {
  textStart();
  textAppend(name);
  for (let index = 0; index < load<i32>(inbox, 4); index += 1) {
    const at = inbox + 8 + <usize>index * ARGUMENT_BYTES;
    const length = load<i32>(at, 12);
    if (length == textLength() && memory.compare(at + 16, textPtr(), length) == 0) return index;
  }
  return -1;
}

const shared = onlyObject<Args>();

/**
 * Registers the handler of a command. The handler returns 0, or a negative error code. Call this in setup()
 * only, for at most eight commands, or 32 in the large layout and on Wi-Fi boards.
 */
export function onCommand(name: string, handler: (args: Args) => i32): i32 {
  if (HAS_LARGE_TABLES) askForLargeTables();
  textStart();
  textAppend(name);
  const index = tardi.command(textPtr(), textLength(), inbox);
  if (index >= 0) unchecked((handlers[index] = handler));
  last = index;
  return index;
}

/**
 * Declares a number argument, from `low` to `high`, for the command of the last `onCommand()`. The gateway
 * and the board then reject values outside that range, and any undeclared argument of this command. Call this
 * in setup() only. All commands together can declare eight arguments, or 128 in the large layout and on
 * Wi-Fi boards. Returns 0, or a negative error code.
 */
export function commandArgument(name: string, low: f64, high: f64): i32 {
  const at = declared(name, low, high);
  if (at == 0) announce(USES_WRONG_ARGUMENT, 0);
  return at == 0 ? -ARGUMENT : tardi.command_argument(at);
}

/**
 * Declares a string argument of up to `bytesMax` bytes (at most 48), in the same way as `commandArgument()`.
 * A gateway passes on only string arguments that are declared.
 */
export function commandText(name: string, bytesMax: i32 = 48): i32 {
  const at = bytesMax > TEXT_VALUE_BYTES_MAX ? 0 : declared(name, 0, bytesMax);
  if (at == 0) announce(USES_WRONG_ARGUMENT, 0);
  return at == 0 ? -ARGUMENT : tardi.command_text_argument(at);
}

/**
 * Reports how much of a deferred command is done, from 0 to 100. Only a change of the whole percentage is
 * sent. Returns 0, or a negative error code if the command has ended or the number is out of range.
 */
export function commandProgress(handle: i32, percent: f64): i32 {
  return percent >= 0 && percent <= 100 ? tardi.command_progress(handle, <u32>percent) : -ARGUMENT;
}

/**
 * Ends a deferred command. `status` is 0 for success, or a negative error code. The response carries `result`
 * if you give one. Returns 0, or a negative error code if the command has already ended.
 */
export function commandFinish(handle: i32, status: i32 = 0, result: f64 = NaN): i32 {
  return tardi.command_finish(handle, status, isNaN(result) ? 0 : 2, result);
}

function declared(name: string, low: f64, high: f64): usize {
  textStart();
  textAppend(name);
  const length = textLength();
  // Infinities have no difference that is a number below infinity.
  if (last < 0 || length < 1 || length > NAME_BYTES_MAX || !(high - low >= 0 && high - low < Infinity))
    return 0;
  const at = heap.alloc(DECLARED_BYTES);
  store<f64>(at, low);
  store<f64>(at, high, 8);
  store<i32>(at, last, 16);
  store<i32>(at, length, 20);
  memory.copy(at + 24, textPtr(), length);
  return at;
}

/** Returns the index that `onCommand()` gave for the command that is running. */
export function runningCommand(): i32 {
  return load<i32>(inbox);
}

export function callCommand(): i32 {
  return unchecked(handlers[load<u32>(inbox)])(shared);
}
