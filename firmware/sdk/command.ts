/** Commands: the fleet asks the app to do something once and gets an answer. */

import { TEXT_VALUE_BYTES_MAX } from "../../assembly/codec/limits.generated";
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { textAppend, textLength, textPtr, textStart } from "./text";
import { Text } from "./text-buffer";

const COMMANDS_MAX: i32 = 8;
const ARGUMENT_BYTES: usize = 40;
/**
 * +0 command u32, +4 count u32, then the arguments: +0 value f64, +8 type u32, +12 name length u32, +16 name.
 */
const inbox: usize = memory.data(328);
/** A declared argument, as firmware/system/commands.ts draws it. */
const DECLARED_BYTES: usize = 48;
const NAME_BYTES_MAX: i32 = 24;
/** Index of the command that was declared last. */
let last: i32 = -1;
const handlers = new StaticArray<(args: Args) => i32>(COMMANDS_MAX);

/** Arguments of the command that runs; numbers, booleans (as 1 and 0) and declared texts. */
export class Args {
  /** Value of the argument of that name, or `fallback`. */
  number(name: string, fallback: f64): f64 {
    const index = indexOf(name);
    const at = inbox + 8 + <usize>index * ARGUMENT_BYTES;
    return index < 0 || load<u32>(at, 8) == 0 ? fallback : load<f64>(at);
  }
  /** Puts the text of that name into `into`. False when there is none, or it does not fit. */
  text(name: string, into: Text): bool {
    const bytes = memory.data(TEXT_VALUE_BYTES_MAX);
    const length = tardi.command_text(indexOf(name), bytes);
    if (length < 0 || length > into.bytes.length) return false;
    memory.copy(changetype<usize>(into.bytes), bytes, length);
    into.length = length;
    return true;
  }

  /** Sets the answer's value. */
  answer(value: f64): void {
    tardi.command_result(2, value);
  }
  answerBool(value: bool): void {
    tardi.command_result(1, value ? 1 : 0);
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

const shared = new Args();

/**
 * Answers a command. The handler returns 0, or the negative of an error code. In setup() only; at most eight.
 */
export function onCommand(name: string, handler: (args: Args) => i32): i32 {
  textStart();
  textAppend(name);
  const index = tardi.command(textPtr(), textLength(), inbox);
  if (index >= 0) handlers[index] = handler;
  last = index;
  return index;
}

/**
 * Declares a number that the command of the last `onCommand()` takes, `low` to `high`. Gateway and board then
 * refuse a value outside, and for this command every name that is not declared. In setup() only; at most
 * eight for all commands. Returns 0, or the negative of an error code.
 */
export function commandArgument(name: string, low: f64, high: f64): i32 {
  const at = declared(name, low, high);
  return at == 0 ? -ARGUMENT : tardi.command_argument(at);
}

/**
 * Declares a text of up to `bytesMax` (48 at most) likewise. Gateways pass on no text that is not declared.
 */
export function commandText(name: string, bytesMax: i32 = 48): i32 {
  const at = bytesMax > TEXT_VALUE_BYTES_MAX ? 0 : declared(name, 0, bytesMax);
  return at == 0 ? -ARGUMENT : tardi.command_text_argument(at);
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

export function callCommand(): i32 {
  return handlers[load<u32>(inbox)](shared);
}
