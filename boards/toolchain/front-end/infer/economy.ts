/** Saves the work and the flash that the later compilers cannot know to be needless. */
import ts from "typescript";
import type { Program } from "../analyse/program.ts";
import { isInLoop } from "../analyse/scopes.ts";
import type { Body } from "./body.ts";
import { flattened, type Statement, withChildren } from "./code.ts";
import { type Inferred, isNever, USUAL_FRACTION, without } from "./inferred.ts";
import type { Output, Unit } from "./unit.ts";

/**
 * The app's functions may grow, and so may those that the optimizer copies them into. The top level runs only
 * once. The library stays small, except for what is compiled for each call.
 */
export function mayGrow(program: Program, { node, isCallback }: Unit): boolean {
  if (ts.isSourceFile(node)) return false;
  const comment = node.getSourceFile().text.slice(node.pos, node.getStart());
  return isCallback || program.originOf(node) === "app" || comment.includes("@specialize");
}

/** Whether the current node probably runs often, so that its speed is worth some flash. */
export function isBusy(body: Body): boolean {
  return mayBeBusy(body) && (isInLoop(body.node) || body.isSet(body.unit.isBusy));
}

/** This does not read the caller's flag as a slot, which would lower every busy function once more. */
export function noteBusyCall(body: Body, callee: Unit): void {
  const mark = (unit: Unit): void => {
    if (!isNever(unit.isBusy.type)) return;
    body.set(unit.isBusy);
    if (mayGrow(body.world.program, unit)) unit.output.callees.forEach(mark);
  };
  if (mayBeBusy(body) && (!isNever(body.unit.isBusy.type) || isInLoop(body.node))) mark(callee);
}

function mayBeBusy({ world, unit, node, isRare }: Body): boolean {
  if (world.program.savesFlash || isRare || ts.isSourceFile(node)) return false;
  return world.memo(unit, "may grow", () => mayGrow(world.program, unit));
}

/** Says that a number may well be whole, so that it is tagged. Doubles alone take less flash. */
export function asUnknown({ world }: Body, type: Inferred): Inferred {
  return world.program.savesFlash || (type.kinds & USUAL_FRACTION) === 0
    ? type
    : without(type, USUAL_FRACTION);
}

/**
 * A number is held in two forms, and often only one is used. The other would stay if it calls the runtime.
 */
export function dropUnusedValues(output: Output): void {
  const mentions = new Map<string, number>();
  for (const one of flattened(output.statements)) {
    const text = one.kind === "line" ? one.text : one.kind === "if" ? one.test : "";
    for (const name of text.match(/\$\d+/g) ?? []) mentions.set(name, (mentions.get(name) ?? 0) + 1);
  }
  const isUnused = (name = ""): boolean => output.heldNumbers.has(name) && mentions.get(name) === 1;
  const rewrite = (one: Statement): Statement[] =>
    one.kind === "line" && isUnused(/^\$\d+(?= = )/.exec(one.text)?.[0]) ? [] : [withChildren(one, rewrite)];
  if ([...output.heldNumbers].some(isUnused)) output.statements = output.statements.flatMap(rewrite);
}
