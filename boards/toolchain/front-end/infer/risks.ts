/**
 * Names the lines of an app that can reach an operation which a board does not support.
 *
 * Such an operation often lies deep in the library, in a function that many lines share. `a * b` calls the
 * same conversion whether `a` is a string or a bigint. So the unsupported kinds of value are followed
 * backwards through the calls that pass them on, up to the lines of the app. Where the library has taken such
 * a value out of an array or an object, as `Math.max(...list)` does, that array or object is followed too.
 */
import ts from "typescript";
import { type Problem, problemAt } from "../analyse/problems.ts";
import { familiesWith } from "./array-families.ts";
import type { Body } from "./body.ts";
import { type Inferred, isNever } from "./inferred.ts";
import type { Kinds, Output, Risk, Unit } from "./unit.ts";
import type { Value } from "./values.ts";
import type { World } from "./world.ts";

const ARRAY_FROM_JSON =
  " The value can be an array, because JSON.parse can return one. Rule that out with Array.isArray() where you parse it.";

const NOTHING: Kinds = { kinds: 0, shapes: 0n, families: 0n };

export function noteLibraryCall({ world, unit, node }: Body, callee: Unit, values: readonly Value[]): void {
  if (world.program.originOf(callee.node) !== "library") return;
  unit.output.libraryCalls.push({ node, callee, ...values.map(({ type }) => type).reduce(united, NOTHING) });
}

/** Says that a value comes out of `source`, which is an array, an object or a function of the app. */
export function noteTaken({ world, unit }: Body, source: Value, taken: Inferred): void {
  if (world.memo(unit, "is of the library", () => world.program.originOf(unit.node) === "library"))
    unit.output.takenValues.push({ source: source.type, taken });
}

/** Names the code of a function that throws whenever it runs. */
export function warningsOf({ output }: Unit): readonly Problem[] {
  const unsupported = output.deadEnds.flatMap(({ node, cause }) => {
    const message = messageOf(cause);
    return message ? problemAt(node, `This throws a TypeError whenever it runs: ${message}.`) : [];
  });
  return [...output.warnings, ...unsupported];
}

/** Names the code that fails for some of its values. It leaves out what `warningsOf` reports. */
export function risksOf(world: World, units: readonly Unit[]): readonly Problem[] {
  const passed = passedToLibrary(world, units);
  const isCertain = ({ deadEnds }: Output, { node, cause }: Risk): boolean =>
    deadEnds.some(
      (end) => messageOf(end.cause) === cause && ts.findAncestor(node, (one) => one === end.node),
    );
  return units.flatMap((unit) =>
    [...unit.output.risks, ...(passed.get(unit) ?? [])]
      .filter((risk) => !isCertain(unit.output, risk))
      .map(({ node, cause, isOfArray }) => {
        const advice = isOfArray && !isNever(world.parsesJson.type) ? ARRAY_FROM_JSON : "";
        return problemAt(node, `This may get a value for which it throws a TypeError: ${cause}.${advice}`);
      }),
  );
}

/** Returns why a path ends. A function that never returns has the reason somewhere inside. */
function messageOf(cause: string | Unit): string | undefined {
  const causes = new Set([cause]);
  for (const one of causes) {
    if (typeof one === "string") return one;
    for (const inner of one.output.deadEnds) causes.add(inner.cause);
  }
  return undefined;
}

function passedToLibrary(world: World, units: readonly Unit[]): ReadonlyMap<Unit, readonly Risk[]> {
  const pending = units.flatMap((unit) => unit.output.refusedValues.map((one) => ({ ...one, unit })));
  const risks = new Map<Unit, Risk[]>();
  if (pending.length === 0) return risks;
  const calls = units.flatMap((caller) => caller.output.libraryCalls.map((call) => ({ ...call, caller })));
  const callsOf = Map.groupBy(calls, ({ callee }) => callee);
  const followed = new Map<string, Kinds>();
  for (const { unit, cause, ...found } of pending) {
    const known = followed.get(`${unit.name} ${cause}`) ?? NOTHING;
    if (includes(known, found)) continue;
    followed.set(`${unit.name} ${cause}`, united(known, found));
    pending.push({ ...sourcesOf(world, unit, found), unit, cause });
    // A closure of the library has its values from the function that creates it.
    if (unit.parent !== undefined) pending.push({ ...found, unit: unit.parent, cause });
    for (const { node, caller, ...given } of callsOf.get(unit) ?? []) {
      const passed = common(world, given, found);
      if (includes(NOTHING, passed)) continue;
      if (world.program.originOf(node) !== "app") pending.push({ ...passed, unit: caller, cause });
      // The first cause is the nearest. A later one is mostly another way of the same value.
      else if (!risks.get(caller)?.some((risk) => risk.node === node))
        risks.set(caller, [...(risks.get(caller) ?? []), { node, cause }]);
    }
  }
  return risks;
}

/** Returns what a function takes such values out of, by itself or through the functions that return them. */
function sourcesOf(world: World, unit: Unit, values: Kinds): Kinds {
  const hasAny = (type: Kinds): boolean => !includes(NOTHING, common(world, type, values));
  const takers = new Set([unit]);
  for (const { output } of takers)
    for (const { callee } of output.libraryCalls) if (hasAny(callee.result.type)) takers.add(callee);
  return [...takers]
    .flatMap(({ output }) => output.takenValues.filter(({ taken }) => hasAny(taken)))
    .map(({ source }) => ({ ...source, kinds: 0, families: familiesWith(world, source.families, hasAny) }))
    .reduce(united, NOTHING);
}

function united(one: Kinds, other: Kinds): Kinds {
  return {
    kinds: one.kinds | other.kinds,
    shapes: one.shapes | other.shapes,
    families: one.families | other.families,
  };
}

/** All arrays have one shape, so their families tell them apart. */
function common({ shapes: { array } }: World, one: Kinds, other: Kinds): Kinds {
  const families = one.families & other.families;
  const shapes = one.shapes & other.shapes & (families === 0n ? ~array.bit : -1n);
  return { kinds: one.kinds & other.kinds, shapes, families };
}

function includes(all: Kinds, some: Kinds): boolean {
  return (
    (some.kinds & ~all.kinds) === 0 && ((some.shapes & ~all.shapes) | (some.families & ~all.families)) === 0n
  );
}
