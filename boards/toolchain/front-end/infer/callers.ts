/**
 * What a function learns from all its callers. Most declarations run only at the start, and outside any `try`. They
 * then need no test that setup() is still running, and their errors need no way back to a `catch`.
 *
 * A world that is kept assumes the worst, because an edit can add a caller to a function that is not lowered again.
 */
import type { Body } from "./body.ts";
import { isNever } from "./inferred.ts";
import type { Unit } from "./unit.ts";

/** Whether a `catch` or a `finally` can receive an exception that arises here. */
export function mayBeCaught(body: Body): boolean {
  return body.world.isKept || isInTry(body) || body.isSet(body.unit.isGuarded);
}

/** Whether the current function can run after setup() has returned. */
export function mayRunLate(body: Body): boolean {
  return body.world.isKept || body.isSet(body.unit.isLate);
}

/** This does not read the caller's flags as slots, which would lower every such function once more. */
export function passOnToCallee(body: Body, callee: Unit): void {
  const mark = (unit: Unit, flag: "isGuarded" | "isLate"): void => {
    if (!isNever(unit[flag].type)) return;
    body.set(unit[flag]);
    for (const further of unit.output.callees) mark(further, flag);
  };
  if (body.world.isKept) return;
  if (!isNever(body.unit.isGuarded.type) || isInTry(body)) mark(callee, "isGuarded");
  if (!isNever(body.unit.isLate.type)) mark(callee, "isLate");
}

function isInTry({ enclosing }: Body): boolean {
  return enclosing.some((one) => one.kind === "catch" && !one.stopsApp);
}
