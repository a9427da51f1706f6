/**
 * A counter from before a loop keeps its place, which is a variable, a field or a member of a local object. The quick
 * version of the loop (counters.ts) reads a *copy* of it, which has a type of its own and so needs no tag.
 *
 * Each write goes to both, so the place is right however the loop ends. If anything else may have written the place,
 * the copy is dropped for the rest of the turn. That is a call, or a write to the same field through another name.
 */
import type { Body } from "../../infer/body.ts";
import { representationOf } from "../../infer/inferred.ts";
import type { Slot } from "../../infer/slot.ts";
import type { Variable } from "../../infer/unit.ts";
import type { Value } from "../../infer/values.ts";

/** Returns the copy of a place, if it has one. For a field, `object` is the object that is read. */
export function readCopy(body: Body, slot: Slot, object?: Value): Value | undefined {
  const copy = body.counterCopies.get(slot);
  if (copy === undefined || copy.holder !== object?.origin?.variable || !body.isReachable) return undefined;
  const { variable } = copy;
  const stored = body.read(variable.slot);
  const fact = body.facts?.get(variable) ?? { identity: Symbol(), type: stored };
  body.facts = new Map(body.facts).set(variable, fact);
  const value = body.load(fact.type, variable.name, representationOf(stored));
  return { ...value, below: fact.below, origin: { variable, identity: fact.identity } };
}

/** Every write of a slot must call this, and store the value that it returns. */
export function writeCopy(body: Body, slot: Slot, given: Value, object?: Value): Value {
  const copy = body.counterCopies.get(slot);
  if (copy === undefined || !body.isReachable) return given;
  if (copy.holder !== object?.origin?.variable) {
    body.counterCopies.delete(slot);
    return given;
  }
  const value = body.hold(given);
  storeCopy(body, copy.variable, value);
  body.facts = new Map(body.facts).set(copy.variable, { identity: Symbol(), type: value.type });
  return value;
}

export function storeCopy(body: Body, { name, slot }: Variable, value: Value): void {
  body.emit(`${name} = ${body.codeFor(slot, value)};`);
  body.unit.output.locals.set(name, representationOf(slot.type));
}
