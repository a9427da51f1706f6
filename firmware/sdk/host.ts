/**
 * Calls between an app and the C program that it is built into (`tardi build --sdk`). A call in either
 * direction is a block in the app's memory, which firmware/component/calls.c reads and writes:
 *
 *   +0 three numbers f64   +24 result f64   +32 bytes address u32   +36 bytes count u32
 *   +40 name length u32    +44 is handled u32   +48 name
 */
import { ARGUMENT } from "../../assembly/errors/codes.generated";
import * as tardi from "./tardi";
import { ERROR } from "./telemetry";
import { textAppend, textEnter, textLeave } from "./text";
import { CALLBACK_HOST, setCallback } from "./timer";

const RESULT: usize = 24;
const BYTES: usize = 32;
const COUNT: usize = 36;
const NAME_LENGTH: usize = 40;
const IS_HANDLED: usize = 44;
const NAME: usize = 48;
const NAME_BYTES_MAX: i32 = 24;
/** Room for one more character than a name may have, so that a name that is too long is noticed. */
const NAME_ROOM: i32 = 28;
const CALL_BYTES: i32 = 80;

export class Handler {
  constructor(
    readonly name: string,
    readonly callback: (a: f64, b: f64, c: f64) => f64,
    readonly next: Handler | null,
  ) {}
}
let handlers: Handler | null = null;

/**
 * Calls the C function that the surrounding program has registered as `name` (up to 24 bytes), and returns
 * its result. If there is no such function, it returns NaN, and reports the error PROGRAM_MISMATCH, or
 * NOT_SUPPORTED on a board without a C program.
 */
export function callHost(name: string, a: f64 = 0, b: f64 = 0, c: f64 = 0): f64 {
  return call(name, 0, 0, a, b, c);
}

/** Works like `callHost`, and lets the C function read and change `bytes`. */
export function callHostWith(name: string, bytes: StaticArray<u8>, a: f64 = 0, b: f64 = 0, c: f64 = 0): f64 {
  return call(name, changetype<usize>(bytes), bytes.length, a, b, c);
}

/**
 * Registers the handler that C code reaches with `tardi_call()` or `tardi_post()` under `name` (up to 24
 * bytes). Call this in setup() only. Returns 0, -ARGUMENT, or -NOT_SUPPORTED on a board without a C program.
 */
export function onHostCall(name: string, handler: (a: f64, b: f64, c: f64) => f64): i32 {
  if (!writeName(name)) return -ARGUMENT;
  handlers = new Handler(name, handler, handlers);
  setCallback(CALLBACK_HOST, deliver);
  return tardi.host_listen(incomingCall());
}

function call(name: string, bytes: usize, count: i32, a: f64, b: f64, c: f64): f64 {
  const outgoing = outgoingCall();
  store<f64>(outgoing, a);
  store<f64>(outgoing, b, 8);
  store<f64>(outgoing, c, 16);
  store<u32>(outgoing, <u32>bytes, BYTES);
  store<i32>(outgoing, count, COUNT);
  const status = writeName(name) ? tardi.host_call(outgoing) : -ARGUMENT;
  if (status == 0) return load<f64>(outgoing, RESULT);
  tardi.error(-status, ERROR, outgoing + NAME, min(load<i32>(outgoing, NAME_LENGTH), NAME_BYTES_MAX), 0);
  return NaN;
}

/** Writes a name into the outgoing block. Returns false if it is empty or too long. */
function writeName(name: string): bool {
  const outgoing = outgoingCall();
  textEnter(outgoing + NAME, NAME_ROOM, 0);
  textAppend(name);
  const length = textLeave();
  store<i32>(outgoing, length, NAME_LENGTH);
  return length > 0 && length <= NAME_BYTES_MAX;
}

function deliver(): void {
  let handler = handlers;
  while (handler !== null && !isCalled(handler.name)) handler = handler.next;
  if (handler === null) return;
  const incoming = incomingCall();
  const result = handler.callback(load<f64>(incoming), load<f64>(incoming, 8), load<f64>(incoming, 16));
  store<f64>(incoming, result, RESULT);
  store<u32>(incoming, 1, IS_HANDLED);
}

function isCalled(name: string): bool {
  writeName(name);
  const length = load<i32>(outgoingCall(), NAME_LENGTH);
  if (load<i32>(incomingCall(), NAME_LENGTH) != length) return false;
  return memory.compare(outgoingCall() + NAME, incomingCall() + NAME, length) == 0;
}

// These are functions, because a constant would take its memory in apps that never use it.
function outgoingCall(): usize {
  return memory.data(CALL_BYTES, 8);
}
function incomingCall(): usize {
  return memory.data(CALL_BYTES, 8);
}
