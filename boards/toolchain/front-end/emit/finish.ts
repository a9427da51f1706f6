/** Runs the passes between lowering and printing, for each function whose code they have not seen yet. */

import { dropUnusedValues } from "../infer/economy.ts";
import type { Output, Unit } from "../infer/unit.ts";
import type { Lowered } from "../lower/lower.ts";
import { makeResumable } from "../lower/operations/suspension.ts";
import { keepVariables } from "./debugging.ts";
import { addRoots } from "./roots.ts";

export interface FinishOptions {
  readonly heapBytes: number;
  readonly hasLargeStack?: boolean;
  readonly isDebug?: boolean;
}

/** What the passes made of a function's code. That also depends on which of its calls can collect. */
const finished = new WeakMap<Output, { readonly safepoints: string; readonly output: Output }>();

/** The functions have their finished code only while `use` runs, because a later build may lower on. */
export function withFinishedCode<Result>(
  lowered: Lowered,
  options: FinishOptions,
  use: (rootBytes: number) => Result,
): Result {
  const { world, units } = lowered;
  const originals = new Map(units.map((unit) => [unit, unit.output]));
  for (const { output } of units) if (!finished.has(output)) dropUnusedValues(output);
  if (options.isDebug) keepVariables(lowered);
  const unfinished: Unit[] = [];
  const begin = (unit: Unit, collecting: ReadonlySet<string>): boolean => {
    const { output } = unit;
    const names = [unit.name, "sdk", ...[...output.callees].map(({ name }) => name)];
    const safepoints = names.filter((name) => collecting.has(name)).join();
    const known = finished.get(output);
    if (known?.safepoints === safepoints) {
      unit.output = known.output;
      return false;
    }
    unit.output = { ...output, locals: new Map(output.locals) };
    finished.set(output, { safepoints, output: unit.output });
    unfinished.push(unit);
    return true;
  };
  let rootBytes = 0;
  if (lowered.needsHeap)
    rootBytes = addRoots(
      units,
      options.heapBytes,
      { ...options, savesFlash: world.program.savesFlash },
      begin,
    );
  else for (const unit of units) begin(unit, new Set());
  for (const unit of unfinished) if (unit.frame !== undefined) makeResumable(world, unit, unit.frame);
  const result = use(rootBytes);
  for (const [unit, output] of originals) unit.output = output;
  return result;
}
