/**
 * Continues the inference of an earlier build. The functions of the edited files are lowered again, and so
 * is each function that reads a slot which then grows. No type shrinks, so the code stays right, but it may
 * allow for numbers that no longer occur.
 */
import ts from "typescript";
import type { Edits } from "../analyse/kept-sources.ts";
import type { Program } from "../analyse/program.ts";
import { BOOLEAN, type Inferred, isNever, join, NEVER, NUMBER, without } from "../infer/inferred.ts";
import type { Slot } from "../infer/slot.ts";
import type { Unit } from "../infer/unit.ts";
import type { World } from "../infer/world.ts";
import { baseClassOf } from "./objects/classes.ts";

interface Settled {
  readonly world: World;
  /** The functions that the app can reach. */
  readonly units: readonly Unit[];
}

/**
 * `settle` lowers the pending functions that its argument allows. The result is undefined if inference must
 * start afresh, and the world is then of no use.
 */
export function revise<Result extends Settled>(
  before: Settled,
  program: Program,
  settle: (mayLower: (unit: Unit) => boolean) => Result,
): Result | undefined {
  const { world } = before;
  const { edits } = program;
  if (edits === undefined || !keepsDecisions(world, program, edits)) return undefined;
  const written = writesOf(before);
  const isReady = ({ node, captured }: Unit): boolean => {
    const stored = [...captured.keys()].map(({ declaration }) => declaration);
    return edits.changeOf(node) !== "removed" && capturesOf(world, node).every((one) => stored.includes(one));
  };
  const { outdated } = world;
  const edited = world.units.filter(({ node }) => edits.files.has(node.getSourceFile()));
  for (const unit of edited) outdated.add(unit);
  let result: Result;
  // A closure waits until the function that creates it has given it a field for each variable that it uses.
  do {
    for (const unit of outdated) world.lowerAgain(unit);
    result = settle((unit) => {
      if (isReady(unit)) outdated.delete(unit);
      else outdated.add(unit);
      return !outdated.has(unit);
    });
  } while ([...outdated].some(isReady));
  if (result.units.some((unit) => outdated.has(unit)) || hasLostKind(written, result)) return undefined;
  for (const unit of edited.filter(isReady)) dropUnusedCaptures(world, unit);
  return result;
}

/** Moves the world to the new program, and checks what it has decided once for each variable and class. */
function keepsDecisions(world: World, program: Program, { changeOf }: Edits): boolean {
  const { scopes } = world;
  const isKept = (node: ts.Node): boolean => (changeOf(node) ?? "edited") === "edited";
  return (
    world.continueWith(program) &&
    // An implicit variable, such as `this`, comes and goes with its parent.
    world.scopes.agreesWith(scopes, (node) => isKept(node) && isKept(node.parent)) &&
    [...world.globals.values()].every(({ address, declaration }) => !address || !changeOf(declaration)) &&
    world.shapes.all.every(
      ({ declaration, base }) =>
        declaration === undefined ||
        program.originOf(declaration) !== "app" ||
        (isKept(declaration) && baseClassOf(world, declaration) === base?.declaration),
    )
  );
}

function capturesOf({ scopes }: World, node: ts.Node): readonly ts.Node[] {
  return ts.isFunctionLike(node) ? scopes.capturesOf(node).map((one) => scopes.mainDeclarationOf(one)) : [];
}

function dropUnusedCaptures(world: World, { node, captured, closure }: Unit): void {
  const used = capturesOf(world, node);
  for (const [variable, field] of captured) {
    if (closure === undefined || used.includes(variable.declaration)) continue;
    captured.delete(variable);
    for (const [key, one] of closure.fields) if (one === field) closure.fields.delete(key);
  }
}

function writesOf({ world, units }: Settled): Map<Slot, Inferred> {
  const all = new Map<Slot, Inferred>();
  for (const unit of units)
    for (const [slot, type] of world.accessesOf(unit).writes) {
      const known = all.get(slot);
      all.set(slot, known ? join(known, type) : type);
    }
  return all;
}

/** Whether code still allows for a kind or a shape that nothing writes any more, and so keeps dead code. */
function hasLostKind(before: ReadonlyMap<Slot, Inferred>, settled: Settled): boolean {
  const { world, units } = settled;
  const after = writesOf(settled);
  // The flags of a function, such as whether it can throw, only cost a test if they are set without need.
  const isFlag = (slot: Slot): boolean =>
    units.some(
      (unit) => slot !== unit.result && slot !== unit.receiver && Object.values(unit).includes(slot),
    );
  return [...before].some(([slot, type]) => {
    const { kinds, shapes } = after.get(slot) ?? NEVER;
    if (kinds === type.kinds && shapes === type.shapes) return false;
    const kept = kinds | (kinds & NUMBER ? NUMBER : 0) | (kinds & BOOLEAN ? BOOLEAN : 0);
    return (
      !isNever(without(type, kept, shapes)) &&
      units.some((unit) => world.accessesOf(unit).reads.has(slot)) &&
      !isFlag(slot)
    );
  });
}
