/**
 * Exceptions that are on their way to a `catch`. Almost any operation can throw a TypeError or a RangeError.
 * Those are *deferred*: only a constant message is noted here, and the `catch` that receives the error
 * creates it. Code that may throw therefore does not allocate, and needs no roots for the collector.
 */
import { fail, failWithKey } from "./failure";
import { NULL } from "./values";

/** Whether an exception is pending. Each call that may throw is followed by a test of this. */
export let isThrown: bool = false;

/** The message of the pending exception if it is deferred, or else 0. */
let message: u32 = 0;
let key: u32 = 0;
let isRangeError: bool = false;

/** The generated code has stored the value that it throws. */
export function beginThrow(): void {
  isThrown = true;
  message = 0;
}

export function throwTypeError(text: u32): void {
  if (!CATCHES) return fail(text);
  isThrown = true;
  isRangeError = false;
  message = text;
  key = changetype<u32>("");
}
export function throwRangeError(text: u32): void {
  throwTypeError(text);
  isRangeError = true;
}

export function throwOnRead(nullish: u32, name: u32): void {
  const text =
    nullish == NULL
      ? "Cannot read properties of null (reading '"
      : "Cannot read properties of undefined (reading '";
  throwTypeError(changetype<u32>(text));
  key = name;
}
export function throwOnWrite(nullish: u32, name: u32): void {
  const text =
    nullish == NULL
      ? "Cannot set properties of null (setting '"
      : "Cannot set properties of undefined (setting '";
  throwTypeError(changetype<u32>(text));
  key = name;
}

export function isDeferred(): bool {
  return message != 0;
}
export function isDeferredRangeError(): bool {
  return isRangeError;
}
export function deferredMessage(): u32 {
  return message;
}
/** Returns the name of the property that completes the message, or an empty string. */
export function deferredKey(): u32 {
  return key;
}

export function failIfDeferred(): void {
  if (message != 0) failWithKey(changetype<string>(message), changetype<string>(key));
}
