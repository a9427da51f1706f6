/**
 * Names the lines of an app that can reach an operation which a board does not support.
 *
 * Such an operation often lies deep in the library, in a function that many lines share. `a * b` calls the
 * same conversion whether `a` is a string or a bigint. So the unsupported kinds of value are followed
 * backwards through the calls that pass them on, up to the lines of the app.
 */
import ts from "typescript";
import type { Body } from "./body.ts";
import { isNever } from "./inferred.ts";
import { type Problem, problemAt } from "./problems.ts";
import type { Output, Risk, Unit } from "./unit.ts";
import type { Value } from "./values.ts";
import type { World } from "./world.ts";

const ARRAY_FROM_JSON =
  " The value can be an array, because JSON.parse can return one. Rule that out with Array.isArray() where you parse it.";

export function noteLibraryCall({ world, unit, node }: Body, callee: Unit, values: readonly Value[]): void {
  if (world.program.originOf(callee.node) !== "library") return;
  const call = { node, callee, kinds: 0, shapes: 0n };
  for (const { type } of values) {
    call.kinds |= type.kinds;
    call.shapes |= type.shapes;
  }
  unit.output.libraryCalls.push(call);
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
      .map(({ node, cause, isSilent, isOfArray }) => {
        const effect = isSilent ? "differ from Node.js" : "get a value for which it throws a TypeError";
        const advice = isOfArray && !isNever(world.parsesJson.type) ? ARRAY_FROM_JSON : "";
        return problemAt(node, `This may ${effect}: ${cause}.${advice}`);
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

function passedToLibrary({ program }: World, units: readonly Unit[]): ReadonlyMap<Unit, readonly Risk[]> {
  const pending = units.flatMap((unit) => unit.output.refusedValues.map((one) => ({ ...one, unit })));
  const risks = new Map<Unit, Risk[]>();
  if (pending.length === 0) return risks;
  const calls = units.flatMap((caller) => caller.output.libraryCalls.map((call) => ({ ...call, caller })));
  const callsOf = Map.groupBy(calls, ({ callee }) => callee);
  const seen = new Set<string>();
  for (const { unit, cause, ...refused } of pending)
    for (const { node, caller, ...given } of callsOf.get(unit) ?? []) {
      const kinds = given.kinds & refused.kinds;
      const shapes = given.shapes & refused.shapes;
      const key = `${caller.name} ${kinds} ${shapes} ${cause}`;
      if (kinds === 0 && shapes === 0n) continue;
      if (program.originOf(node) === "app")
        risks.set(caller, [...(risks.get(caller) ?? []), { node, cause }]);
      else if (!seen.has(key)) {
        seen.add(key);
        pending.push({ unit: caller, cause, kinds, shapes });
      }
    }
  return risks;
}
