/** Calls that work only at the top level or in setup(), because they declare something. */

import { problemAt } from "../../analyse/problems.ts";
import { runsOnce } from "../../analyse/scopes.ts";
import { isAsync } from "../../analyse/syntax.ts";
import type { Body } from "../../infer/body.ts";
import { mayRunLate } from "../../infer/callers.ts";
import { propagateIfThrown } from "../operations/exceptions.ts";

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

/** The SDK cannot collect while it creates its own objects (firmware/typescript-runtime/memory.ts). */
export function makeRoomForSdk(body: Body): void {
  body.noteCall("allocator");
  body.emit("$.collectIfAllocated();");
}
