/** Ends a build early if inference cannot keep the objects of a package apart, so that its code explodes. */

import { isJavaScript } from "../analyse/module-syntax.ts";
import { type Problem, problemAt } from "../analyse/problems.ts";
import { packageOf } from "../analyse/resolution.ts";
import { flattened } from "./code.ts";
import type { Unit } from "./unit.ts";

/** This many statements would take more flash than any board gives an app. */
const STATEMENTS_MAX = 50_000;

export class PackageBudget {
  /** This is set once a package has exceeded the budget. */
  problem: Problem | undefined;
  readonly #byUnit = new Map<Unit, number>();
  readonly #byPackage = new Map<string, number>();

  /** Counts the code of a function that was just lowered. */
  count(unit: Unit): void {
    const name = isJavaScript(unit.node) ? packageOf(unit.node.getSourceFile()) : undefined;
    if (name === undefined) return;
    const { length } = flattened(unit.output.statements);
    const total = (this.#byPackage.get(name) ?? 0) + length - (this.#byUnit.get(unit) ?? 0);
    this.#byUnit.set(unit, length);
    this.#byPackage.set(name, total);
    if (total > STATEMENTS_MAX)
      this.problem = problemAt(
        unit.node,
        "The code would be too large for a board. That happens if many objects and methods are built with computed keys. Use less of the package, or another one.",
      );
  }
}
