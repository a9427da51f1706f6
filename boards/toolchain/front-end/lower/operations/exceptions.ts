/**
 * Exceptions. The boards cannot unwind a stack, so `throw` sets a flag and returns, and each call that may
 * throw is followed by a test of that flag. A program that never catches pays nothing: `throw` stops the app.
 */
import type { Body } from "../../infer/body.ts";
import { mayBeCaught } from "../../infer/callers.ts";
import { isNever, representationOf } from "../../infer/inferred.ts";
import type { Slot } from "../../infer/slot.ts";
import {
  codeAs,
  MACHINE_TYPES,
  NO_VALUE,
  simplified,
  stringValue,
  typedValue,
  type Value,
} from "../../infer/values.ts";
import { keepingSite, markThrow, restoreSite } from "./sites.ts";

export const EXCEPTION = "$exception";

/** Stops the app. This is what an exception does in a program that catches none. */
export function stop(body: Body, message: string): Value {
  markThrow(body);
  body.emit(`$.fail(${stringValue(message).code});`);
  return body.end("unreachable();");
}

/** Throws one of JavaScript's own errors. `exact` is Node's message, where `short` is not. */
export function throwError(body: Body, name: string, short: string, exact: string = short): Value {
  if (!body.isSet(body.world.catches)) return stop(body, `${name}: ${short}`);
  const message = exact !== short && readsMessages(body, name) ? exact : short;
  return name === "TypeError" || name === "RangeError"
    ? throwDeferred(body, `$.throw${name}(${stringValue(message).code});`)
    : throwValue(body, body.library(`${name}Object`, stringValue(message)));
}

/** Whether the app reads the message of such an error. Only then does it need Node's texts, which take more flash. */
export function readsMessages(body: Body, name: string): boolean {
  return body.isSet(body.world.flag(name, "is read"));
}

/** Throws a TypeError where Node would go on. The build warns if an expression can end in no other way. */
export function throwUnsupported(body: Body, message: string): Value {
  body.noteDeadEnd(message);
  return body.isSet(body.world.catches) ? throwError(body, "TypeError", message) : stop(body, message);
}

/**
 * Works like `throwUnsupported` for an operation that no value of this kind supports. The build names its
 * line even if other kinds of value get through. In the library, it names the lines that pass such a `value`.
 */
export function throwForKind(body: Body, message: string, value?: Value): Value {
  noteRisk(body, message, value);
  return throwUnsupported(body, message);
}

/**
 * Throws where code uses a part of JavaScript that the front end does not model, and names the app's line. Unlike with
 * `throwForKind`, a package that has such a line is not refused, because most of them never reach it.
 */
export function throwUnmodelled(body: Body, message: string, value?: Value): Value {
  noteRisk(body, message, value);
  return body.isReachable ? throwError(body, "TypeError", message) : NO_VALUE;
}

function noteRisk(body: Body, message: string, value: Value | undefined): void {
  if (!body.isReachable) return;
  const { world, node, unit } = body;
  const { kinds = 0, shapes = 0n, families = 0n } = value?.type ?? {};
  if (world.program.originOf(node) === "app")
    unit.output.risks.push({ node, cause: message, isOfArray: (shapes & world.shapes.array.bit) !== 0n });
  else if (value !== undefined) unit.output.refusedValues.push({ kinds, shapes, families, cause: message });
}

/** Emits a call of the runtime that always throws. The program must be one that catches. */
export function throwDeferred(body: Body, call: string): Value {
  body.markSite();
  body.emit(call);
  propagateDeferred(body);
  return NO_VALUE;
}

/** Follows a call of the runtime that may throw. */
export function propagateIfThrown(body: Body, test = "$.isThrown"): void {
  if (body.isSet(body.world.catches)) body.branch(body.test(test), () => propagateDeferred(body));
}

/** An error that nothing can catch stops the app at once, so the callers need not test for it. */
function propagateDeferred(body: Body): void {
  if (mayBeCaught(body)) {
    body.set(body.world.defersErrors);
    propagate(body);
  } else {
    body.emit("$.failIfDeferred();");
    body.end("unreachable();");
  }
}

/**
 * An exception that is thrown again has the `savedSite` at which it arose. One that nothing can catch stops the app at
 * once, while its callers are still on the stack for the record of the crash.
 */
export function throwValue(body: Body, value: Value, savedSite?: string): Value {
  if (savedSite === undefined) markThrow(body);
  else restoreSite(body, savedSite);
  if (!body.isSet(body.world.catches) || !mayBeCaught(body))
    return keepingSite(body, () => body.library("stopUncaught", value));
  body.write(body.world.exception, value.type);
  body.emit(`${EXCEPTION} = ${codeAs(value, "box")};`);
  body.emit("$.beginThrow();");
  propagate(body);
  return NO_VALUE;
}

/** Goes to the innermost `catch` or `finally`, or else returns to the caller. */
export function propagate(body: Body): void {
  const handler = body.enclosing.findLast((one) => one.kind === "catch");
  if (handler !== undefined) body.jump(handler.target);
  else {
    body.set(body.unit.throws);
    const result = resultType(body, body.unit.result);
    body.end(result === "void" ? "return;" : `return ${result}(0);`);
  }
}

/** Returns the exception that was just caught. */
export function caught(body: Body): Value {
  if (!body.isSet(body.world.defersErrors)) return thrownValue(body);
  return keepingSite(body, () => body.library("takeException"));
}

/** Returns the value of the last `throw` that was not deferred. */
export function thrownValue(body: Body): Value {
  return body.compute(body.read(body.world.exception), EXCEPTION, "box");
}

/** Returns the AssemblyScript type of a function's result. One that is always the same is not passed. */
export function resultType(body: Body, result: Slot): string {
  const type = body.read(result);
  if (isNever(type) || simplified(typedValue(type, "")).code !== "") return "void";
  return MACHINE_TYPES[representationOf(type)];
}
