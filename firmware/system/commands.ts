/**
 * Commands: run once, in time, answered as often as asked. The gateway repeats a command until it hears the
 * answer; the last answers are kept, so a repeated id is answered from memory and the app does not run twice.
 *
 * A command says which boot may begin it and up to which uptime: a board that was stopped, or behind a broker
 * that kept the command, does not act when everybody was told that it had not. It is this board's own clock,
 * so nobody's wall clock counts.
 */

import {
  CommandKey,
  CommandResultKey,
  HelloArgumentsKey,
  HelloCommandsKey,
  HelloKey,
} from "../../assembly/codec/keys.generated";
import {
  COMMAND_ARGS_MAX,
  COMMANDS_MAX,
  KIND_COMMAND_RESULT,
  LARGE_COMMANDS_MAX,
  LARGE_DECLARED_ARGS_MAX,
  NAME_BYTES_MAX,
} from "../../assembly/codec/schema.generated";
import {
  ARGUMENT,
  COMMAND_EXPIRED,
  COMMAND_INTERRUPTED,
  COMMAND_OUTCOME_UNKNOWN,
  COMMAND_UNKNOWN,
  POOL_FULL,
} from "../../assembly/errors/codes.generated";
import { bootNumber } from "./boot";
import {
  buildElement,
  buildEnd,
  buildFloat,
  buildInt,
  buildList,
  buildStart,
  buildText,
  buildUint,
  buildValue,
  built,
  VALUE_NONE,
  VALUE_TEXT,
} from "./build";
import { clockStamp } from "./clock";
import { noteCallback, RUNS_COMMAND } from "./crash-note";
import { hal_app_command, hal_app_read, hal_app_write, hal_now_us, hal_program_command } from "./hal";
import { hasLargeTables, tablesByte, tablesBytes, tablesString } from "./large-tables";
import { linkSend } from "./link";
import { reserve } from "./memory";
import { parseFind, parseLength, parsePointer, parseUint, parseValue, parseValueType } from "./parse";
import { PROGRAM_COMMANDS, programCount, sharedName } from "./program";
import { DECLARED_ARGS_MAX, IS_COMPONENT, IS_LARGE } from "./sizes";

/** Fields behind the arguments. */

/** Each command: +0 name length u32, +4 name. */
const COMMAND_BYTES: usize = 28;
const commands: usize = reserve(<usize>(IS_LARGE ? LARGE_COMMANDS_MAX : COMMANDS_MAX) * COMMAND_BYTES);
let commandCount: u32 = 0;

/** The base's own command. */
const RESTART_APP: usize = memory.data<u8>([
  0x72, 0x65, 0x73, 0x74, 0x61, 0x72, 0x74, 0x2d, 0x61, 0x70, 0x70,
]);
const RESTART_APP_BYTES: u32 = 11;

/**
 * Each answer: +0 value f64, +8 uptime u64, +16 id u32, +20 code u16, +22 type u8, +23 state u8. The oldest
 * is overwritten.
 */
export const ANSWERS_MAX: u32 = 8;
export const ANSWER_BYTES: usize = 24;
/** An answer in state 0 waits to be sent. A held one is not sent or overwritten (deferred-commands.ts). */
export const SENT: u8 = 1;
export const HELD: u8 = 2;
const answers: usize = reserve(<usize>ANSWERS_MAX * ANSWER_BYTES);
let answerCount: u32 = 0;
/** Uptime of the newest answer that was overwritten. */
let forgottenUs: u64 = 0;
export const NO_COMMAND: usize = 0;
export const NOT_DEFERRED: usize = 1;
/** The held answer of the command whose handler runs, or one of the two above. */
let running: usize = NO_COMMAND;
/** The id of that command. A message that the handler sends overwrites the parsed one. */
let runningId: u32 = 0;

/**
 * What the app gets: +0 command u32, +4 argument count u32, then each argument in 40 bytes:
 * +0 value f64, +8 type u32, +12 name length u32, +16 name.
 * A text has type 0, since released apps take every other for a number, and its address and length as value.
 */
const ARGUMENT_BYTES: usize = 40;
/**
 * An argument as an app declares it: +0 low f64, +8 high f64, +16 command u32, +20 name length u32, +24 name.
 * They stay in the app's memory, and pass through the place of a call when they are told or looked at.
 */
const DECLARED_BYTES: usize = 48;
/** Each is the address of an argument x 2, plus 1 if that is a text. */
const declared: usize = reserve(<usize>(IS_LARGE ? LARGE_DECLARED_ARGS_MAX : DECLARED_ARGS_MAX) * 4);
let declaredCount: u32 = 0;
/** Holds either the declared arguments, or a call with all its arguments. */
const call: usize = reserve(
  max(DECLARED_BYTES * <usize>DECLARED_ARGS_MAX, 8 + ARGUMENT_BYTES * <usize>COMMAND_ARGS_MAX),
);
/** Arguments of the call that runs. */
let callCount: u32 = 0;
let inbox: usize = 0;
let resultType: u32 = VALUE_NONE;
let resultValue: f64 = 0;

export function commandsClear(): void {
  commandCount = 0;
  declaredCount = 0;
  inbox = 0;
}

export function commandAdd(name: usize, length: i32, appInbox: usize): i32 {
  if (length < 1 || length > NAME_BYTES_MAX) return -ARGUMENT;
  if (commandCount == (hasLargeTables() ? LARGE_COMMANDS_MAX : COMMANDS_MAX)) return -POOL_FULL;
  const at = commands + <usize>commandCount * COMMAND_BYTES;
  const status = hal_app_read(name, at + 4, length);
  if (status != 0) return status;
  store<u32>(at, <u32>length);
  if (!IS_COMPONENT || appInbox != 0) inbox = appInbox;
  commandCount += 1;
  return <i32>(commandCount - 1);
}

function firstOfProgram(): u32 {
  return commandCount - programCount(PROGRAM_COMMANDS);
}
export function sharedCommandName(): u32 {
  return sharedName(commands, COMMAND_BYTES, 4, firstOfProgram(), commandCount);
}

export function helloCommands(): void {
  buildList(HelloKey.commands, commandCount);
  for (let index: u32 = 0; index < commandCount; index += 1) {
    const at = commands + <usize>index * COMMAND_BYTES;
    buildElement();
    buildText(HelloCommandsKey.name, at + 4, <i32>load<u32>(at));
  }
}

/** The app vouches for what is in it: a hello that it does not fit goes without all of them. */
export function commandArgument(argument: usize, isText: bool): i32 {
  if (declaredCount == (hasLargeTables() ? LARGE_DECLARED_ARGS_MAX : DECLARED_ARGS_MAX)) return -POOL_FULL;
  // A call has no room for more arguments of one command.
  if (IS_LARGE && declaredCount >= <u32>COMMAND_ARGS_MAX) {
    readDeclared(declaredCount - COMMAND_ARGS_MAX, call);
    if (load<u32>(call, 16) == commandCount - 1) return -ARGUMENT;
  }
  store<u32>(declared + <usize>declaredCount * 4, ((<u32>argument) << 1) | u32(isText));
  declaredCount += 1;
  return 0;
}

/** Copies a declared argument from the app. Returns 1 if it is a text, and otherwise 0. */
function readDeclared(index: u32, to: usize): u32 {
  const word = load<u32>(declared + <usize>index * 4);
  hal_app_read(word >> 1, to, <i32>DECLARED_BYTES);
  return word & 1;
}

export function commandsTable(): void {
  tablesByte(commandCount);
  for (let at = commands; at < commands + <usize>commandCount * COMMAND_BYTES; at += COMMAND_BYTES)
    tablesString(at + 4, load<u32>(at));
  tablesByte(declaredCount);
  for (let index: u32 = 0; index < declaredCount; index += 1) {
    tablesByte(readDeclared(index, call));
    // These are the range, and the low byte of the command's index.
    tablesBytes(call, 17);
    tablesString(call + 24, min<u32>(load<u32>(call, 20), NAME_BYTES_MAX));
  }
}

export function helloArguments(): void {
  if (declaredCount == 0) return;
  let texts: u32 = 0;
  buildList(HelloKey.argumentList, declaredCount);
  for (let index: u32 = 0; index < declaredCount; index += 1) {
    const at = call + <usize>index * DECLARED_BYTES;
    texts |= readDeclared(index, at) << index;
    buildElement();
    buildUint(HelloArgumentsKey.command, load<u32>(at, 16));
    buildText(HelloArgumentsKey.name, at + 24, load<u32>(at, 20));
    buildFloat(HelloArgumentsKey.low, load<f64>(at));
    buildFloat(HelloArgumentsKey.high, load<f64>(at, 8));
  }
  if (texts != 0) buildUint(HelloKey.textArguments, texts);
}

/**
 * Whether a parsed argument is as declared. A command without declared ones takes all, and its app the
 * fallback for a text: gateways refuse that sooner, and the self-test of a board fills long frames with it.
 */
function isDeclared(command: u32, name: i32): bool {
  const isText = parseValueType(name + 1) == VALUE_TEXT;
  const value = isText ? <f64>parseLength(name + 1) : parseValue(name + 1);
  let isFree = true;
  for (let index: u32 = 0; index < declaredCount; index += 1) {
    const at = call;
    const textBit = readDeclared(index, at);
    if (load<u32>(at, 16) != command) continue;
    const length = parseLength(name);
    if (load<u32>(at, 20) == length && memory.compare(at + 24, parsePointer(name), length) == 0)
      return u32(isText) == textBit && value >= load<f64>(at) && value <= load<f64>(at, 8);
    isFree = false;
  }
  return isFree;
}

/** Copies a text argument of the running command to the app; its length. */
export function commandText(index: u32, app: usize): i32 {
  const at = call + 8 + <usize>index * ARGUMENT_BYTES;
  if (index >= callCount || load<u32>(at, 8) != VALUE_NONE) return -ARGUMENT;
  const status = hal_app_write(app, load<u32>(at), load<u32>(at, 4));
  return status < 0 ? status : load<i32>(at, 4);
}

/** The app's result of the command it is running. */
export function commandResult(type: u32, value: f64): void {
  resultType = type;
  resultValue = value;
}

function answerOf(id: u32): usize {
  const known = answerCount < ANSWERS_MAX ? answerCount : ANSWERS_MAX;
  for (let index: u32 = 0; index < known; index += 1) {
    const at = answers + <usize>index * ANSWER_BYTES;
    if (load<u32>(at, 16) == id) return at;
  }
  return 0;
}

/** Id of the parsed command. */
export function commandId(): u32 {
  return <u32>parseUint(CommandKey.id);
}

/**
 * Answers a parsed command that is not to be begun: from memory, or because it is late, for another boot, or
 * may have been begun and forgotten. Nothing of a refusal is kept, so that a repetition may still act. False
 * for all others.
 */
export function commandIsAnswered(): bool {
  const id = commandId();
  const known = answerOf(id);
  if (known != 0) {
    store<u8>(known, load<u8>(known, 23) & HELD, 23);
    return true;
  }
  const boot = parseUint(CommandKey.boot);
  const now = hal_now_us();
  const isLate = boot != bootNumber() || now > parseUint(CommandKey.untilUs);
  // An absent `since`, 0, is above everything.
  if (boot == 0 || (!isLate && parseUint(CommandKey.sinceUs) - 1 >= forgottenUs)) return false;
  resultStart(id, isLate ? COMMAND_EXPIRED : COMMAND_OUTCOME_UNKNOWN);
  buildInt(CommandResultKey.result, <i64>now);
  resultSend();
  return true;
}

/** Whether the parsed command is the base's own, restart-app. */
export function commandIsRestart(): bool {
  const name = parseFind(CommandKey.name);
  if (parseLength(name) != RESTART_APP_BYTES) return false;
  return memory.compare(RESTART_APP, parsePointer(name), RESTART_APP_BYTES) == 0;
}

/** Runs a parsed command, or answers why the app is stopped. The app's status, APP_TRAP included. */
export function commandRun(stopped: u32): i32 {
  const id = commandId();
  const index = find();
  resultType = VALUE_NONE;
  if (IS_COMPONENT && index >= <i32>firstOfProgram()) return runOfProgram(id, <u32>index);
  let status = stopped != 0 ? -(<i32>stopped) : index < 0 ? -COMMAND_UNKNOWN : copyCall(<u32>index);
  running = NOT_DEFERRED;
  runningId = id;
  noteCallback(RUNS_COMMAND, index);
  if (status >= 0) status = hal_app_command(inbox, status);
  callCount = 0;
  if (running == NOT_DEFERRED) answer(id, status);
  // This sets the code, and clears the type and the state.
  else if (status < 0 && load<u8>(running, 23) == HELD) store<u32>(running, <u16>-status, 20);
  running = NO_COMMAND;
  return status;
}

/** Returns 0, because no status of the program means that the app has trapped. */
function runOfProgram(id: u32, index: u32): i32 {
  const status = copyCall(index);
  answer(id, status < 0 ? status : hal_program_command(index - firstOfProgram(), call));
  callCount = 0;
  return 0;
}

/** Answers restart-app. */
export function commandAnswer(id: u32, code: u32): void {
  resultType = VALUE_NONE;
  answer(id, -(<i32>code));
}

/** Stores an answer, and returns its address. */
export function answer(id: u32, status: i32): usize {
  let at: usize;
  do {
    at = answerAt(answerCount % ANSWERS_MAX);
    answerCount += 1;
  } while (load<u8>(at, 23) == HELD);
  if (load<u64>(at, 8) > forgottenUs) forgottenUs = load<u64>(at, 8);
  store<f64>(at, resultValue);
  store<u64>(at, hal_now_us(), 8);
  store<u32>(at, id, 16);
  store<u16>(at, status < 0 ? <u16>-status : 0, 20);
  store<u16>(at, <u8>resultType, 22);
  return at;
}

export function answerAt(index: u32): usize {
  return answers + <usize>index * ANSWER_BYTES;
}
export function commandRunning(): usize {
  return running;
}

/** Holds an answer for the running command. Returns the answer's number, counted from 1. */
export function answerHold(): i32 {
  resultType = VALUE_NONE;
  running = answer(runningId, -COMMAND_INTERRUPTED);
  store<u8>(running, HELD, 23);
  return answerCount;
}

/** Lets the held answers go, because the app that would replace them has stopped. */
export function answersRelease(): void {
  for (let index: u32 = 0; index < ANSWERS_MAX; index += 1)
    store<u8>(answerAt(index), load<u8>(answerAt(index), 23) & SENT, 23);
}

/** Returns true while a command is still running, or its answer is not sent. */
export function commandsAreOpen(): bool {
  for (let index: u32 = 0; index < min(answerCount, ANSWERS_MAX); index += 1)
    if (load<u8>(answerAt(index), 23) != SENT) return true;
  return false;
}

function find(): i32 {
  const name = parseFind(CommandKey.name);
  for (let index: u32 = 0; index < commandCount; index += 1) {
    const at = commands + <usize>index * COMMAND_BYTES;
    const length = load<u32>(at);
    if (length == parseLength(name) && memory.compare(at + 4, parsePointer(name), length) == 0)
      return <i32>index;
  }
  return -1;
}

/** Copies index and arguments into the app's inbox; length or status. */
function copyCall(index: u32): i32 {
  const list = parseFind(CommandKey.args);
  const count = list < 0 ? 0 : <i32>parseLength(list);
  for (let argument = 0; argument < count; argument += 1)
    if (!isDeclared(index, list + argument * 3 + 2)) return -ARGUMENT;
  callCount = count;
  store<u32>(call, index);
  store<u32>(call, <u32>count, 4);
  for (let argument = 0; argument < count; argument += 1) {
    const name = list + argument * 3 + 2;
    const at = call + 8 + <usize>argument * ARGUMENT_BYTES;
    const type = parseValueType(name + 1);
    if (type == VALUE_TEXT) {
      store<u32>(at, <u32>parsePointer(name + 1));
      store<u32>(at, parseLength(name + 1), 4);
    } else store<f64>(at, parseValue(name + 1));
    store<u32>(at, type == VALUE_TEXT ? VALUE_NONE : type, 8);
    store<u32>(at, parseLength(name), 12);
    memory.copy(at + 16, parsePointer(name), parseLength(name));
  }
  const length = 8 + count * <i32>ARGUMENT_BYTES;
  if (IS_COMPONENT && index >= firstOfProgram()) return length;
  const status = hal_app_write(inbox, call, length);
  return status < 0 ? status : length;
}

/** Sends the answers that wait. */
export function commandsSend(): void {
  const known = answerCount < ANSWERS_MAX ? answerCount : ANSWERS_MAX;
  for (let index: u32 = 0; index < known; index += 1) {
    const at = answers + <usize>index * ANSWER_BYTES;
    if (load<u8>(at, 23) != 0) continue;
    resultStart(load<u32>(at, 16), load<u16>(at, 20));
    if (load<u8>(at, 22) != VALUE_NONE) buildValue(CommandResultKey.result, load<u8>(at, 22), load<f64>(at));
    if (resultSend() != 0) return;
    store<u8>(at, SENT, 23);
  }
}

function resultStart(id: u32, code: u32): void {
  buildStart(KIND_COMMAND_RESULT);
  buildUint(CommandResultKey.id, id);
  buildUint(CommandResultKey.code, code);
}
/** 0 when it is sent, or cannot be. */
function resultSend(): i32 {
  clockStamp();
  const length = buildEnd();
  return length < 0 ? 0 : linkSend(built(), length);
}
