/** Calls that work only at the top level or in setup(), because they declare something. */
import type { Body } from "./body.ts";
import { mayRunLate } from "./callers.ts";
import { propagateIfThrown } from "./exceptions.ts";
import { problemAt } from "./problems.ts";
import { runsOnce } from "./scopes.ts";
import { isAsync } from "./syntax.ts";

/** lower.ts refuses such a call in a callback. One that follows an `await` gets a warning, and throws. */
export function requireSetup(body: Body): void {
  body.markSite();
  if (!body.isReachable) return;
  body.unit.output.setupOnlyCall = body.node;
  if ((!runsOnce(body.node, body.world.setup) || isAsync(body.unit.node)) && mayRunLate(body)) {
    body.emit("$.requireSetup();");
    propagateIfThrown(body);
  }
  const advice = "This call of the SDK throws once setup() has waited. Move it before the first `await`.";
  if (body.hasAwaited) body.unit.output.warnings.push(problemAt(body.node, advice));
  makeRoomForSdk(body);
}

/** The SDK cannot collect while it creates its own objects (firmware/runtime/memory.ts). */
export function makeRoomForSdk(body: Body): void {
  body.noteCall("allocator");
  body.emit("$.collectIfAllocated();");
}
