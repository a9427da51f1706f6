/**
 * Keeps the line that a crash names exact. `$.site` is the line of the app that is running, or 0 if the library runs on its
 * own, as in a timer of a policy. While an exception is on its way, it is the line at which the exception arose.
 *
 * A function with a `throw` of its own, such as an `assert()`, is also told the line that calls it. The stack cannot say that,
 * because the optimizer merges functions, and an exception that passes a `finally` has left its callers.
 */
import ts from "typescript";
import type { Body } from "../../infer/body.ts";
import type { Unit } from "../../infer/unit.ts";
import type { World } from "../../infer/world.ts";

/** Returns a local that has the present site, for `restoreSite`. */
export function saveSite(body: Body): string {
  return body.temporary("i32", "i32($.site)");
}

export function restoreSite(body: Body, saved: string): void {
  body.emit(`$.site = u32(${saved});`);
  body.forgetSite();
}

/** Lowers the front end's own work for an exception that is on its way. In the library, that notes no line. */
export function keepingSite<Result>(body: Body, lower: () => Result): Result {
  return body.at(body.world.program.library[0] as ts.Node, lower);
}

/** Prepares a call. Returns the saved site that the caller must restore afterwards, if there is one. */
export function noteCallSite(body: Body, callee: Unit): string | undefined {
  const { world, site } = body;
  const isLibrary = world.program.originOf(callee.node) === "library";
  if (site !== 0 && isLibrary) body.markSite();
  else if (site !== 0 && knowsCaller(world, callee)) body.emit(`$.caller = ${site};`);
  else if (body.enclosing.some((one) => one.kind === "catch" && one.stopsApp)) {
    if (isLibrary) body.emit("$.site = 0;");
  } else if (site === 0 && !isLibrary && body.isSet(callee.marksSite)) return saveSite(body);
  return undefined;
}

/** Begins a function. Its caller is 0 if the library has called it. */
export function takeCaller(body: Body): void {
  if (knowsCaller(body.world, body.unit)) body.caller = body.temporary("i32", "i32($.takeCaller())");
}

/** Notes the line of a `throw`, and the line that has called its function. */
export function markThrow(body: Body): void {
  if (body.caller === undefined || !ts.isThrowStatement(body.node)) body.markSite();
  else {
    body.emit(`$.markThrow(${body.site}, u32(${body.caller}));`);
    body.forgetSite();
  }
}

function knowsCaller(world: World, { node }: Unit): boolean {
  if (!world.notesCallers || !ts.isFunctionLike(node) || world.program.originOf(node) !== "app") return false;
  const hasThrow = (inner: ts.Node): boolean =>
    ts.isThrowStatement(inner) || (!ts.isFunctionLike(inner) && ts.forEachChild(inner, hasThrow) === true);
  return world.memo(node, "has throw", () => ts.forEachChild(node, hasThrow) === true);
}
