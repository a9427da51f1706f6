/** The main pass: it lowers every function that the app can reach, until the inferred types are stable. */
import ts from "typescript";
import { isCommonJs } from "../analyse/module-syntax.ts";
import { type Problem, problemAt } from "../analyse/problems.ts";
import type { Program } from "../analyse/program.ts";
import { unwrapped } from "../analyse/syntax.ts";
import { Body, GENERATED, type Lowering } from "../infer/body.ts";
import { PackageBudget } from "../infer/package-budget.ts";
import { risksOf, warningsOf } from "../infer/risks.ts";
import { emptyOutput, type Unit } from "../infer/unit.ts";
import { World } from "../infer/world.ts";
import { createObject } from "./built-ins/named-values.ts";
import { standardProperty } from "./built-ins/standard-properties.ts";
import { callDeclared, callValue, functionValue, unitOf } from "./calls/calls.ts";
import { outermost } from "./calls/sdk-callbacks.ts";
import { checkedConversion } from "./objects/conversion-order.ts";
import { callMember } from "./objects/members.ts";
import { runModule } from "./objects/modules.ts";
import { findUnsoundType } from "./objects/unsound-types.ts";
import { assertType } from "./operations/assertions.ts";
import { readVariable } from "./operations/variables.ts";
import { revise } from "./revision.ts";
import { lowerExpression } from "./syntax/expressions.ts";
import { lowerFunction } from "./syntax/functions.ts";
import { lowerDeclaration, lowerStatement } from "./syntax/statements.ts";

export interface Lowered {
  readonly world: World;
  /** The functions that the generated code needs. */
  readonly units: readonly Unit[];
  /** They run the top level, `setup`, and the promise jobs that are due after a callback. */
  readonly start: Unit;
  readonly setup: Unit;
  readonly afterCallback: Unit;
  /** Whether anything can allocate after setup() has returned. */
  readonly needsHeap: boolean;
  readonly problems: readonly Problem[];
  /** Code that throws whenever it runs. The app may never reach it, so it is not refused. */
  readonly warnings: readonly Problem[];
  /** Code that throws for some of the kinds of value that can reach it. */
  readonly risks: readonly Problem[];
}

/** What inference keeps for the next build. */
export interface KeptLowerings {
  /** The results, by the options of their worlds. */
  readonly lowerings: Map<string, Lowered>;
  readonly reused: { types: boolean };
}

type Entries = Pick<Lowered, "world" | "start" | "setup" | "afterCallback">;

const UNSOUND_TYPE =
  "This value may not be of the type that TypeScript gives it, and using it then throws a TypeError. " +
  "Test it again after a call that changes it, or declare all that it can hold.";

const LOWERING: Lowering = {
  expression: (body, node) => {
    const value = lowerExpression(body, node);
    // A variable is checked when it is read, and so is what parentheses enclose.
    if (!ts.isIdentifier(node) && unwrapped(node) === node) assertType(body, value);
    return value;
  },
  statement: lowerStatement,
  standardProperty,
  method: (body, receiver, name, given) => callMember(body, receiver, name, () => given),
  library: (body, name, given) => {
    const declaration = body.world.program.libraryExport(
      checkedConversion(body, name, given),
    ) as ts.Declaration;
    return ts.isClassDeclaration(declaration)
      ? createObject(body, declaration, given)
      : callDeclared(body, declaration, { given });
  },
};

/** `setup` is the declaration of what the app exports under that name. */
export function lowerProgram(
  program: Program,
  setup: ts.Declaration,
  checksInference: boolean,
  last?: KeptLowerings,
): Lowered {
  // A world that this build does not use misses its edits.
  const earlier = new Map(last?.lowerings);
  last?.lowerings.clear();
  const lower = (trustsTypes: boolean): Lowered => {
    const options = { trustsTypes, checksInference, isKept: last !== undefined };
    const key = JSON.stringify(options);
    const before = earlier.get(key);
    earlier.delete(key);
    const revised = before && last && lowerEdits(before, program, setup, last);
    const lowered = revised ?? lowerPending(entriesOf(new World(program, options), setup));
    if (lowered.problems.length === 0) last?.lowerings.set(key, lowered);
    return lowered;
  };
  // A package must work as in Node even where its declarations, or TypeScript's guesses about it, are wrong.
  const first = lower(!program.hasUntypedCode);
  if (first.problems.length > 0 || !first.units.some(({ output }) => output.reliesOnTypes)) return first;
  const unsound = findUnsoundType(first.world, first.units);
  if (unsound === undefined) return first;
  const exact = program.isSmallest ? undefined : lower(false);
  if (exact?.problems.length === 0) return exact;
  // Without its types, an app can seem to reach code that is not supported. That is no reason to refuse it.
  return { ...first, warnings: [...first.warnings, problemAt(unsound, UNSOUND_TYPE)] };
}

function lowerEdits(
  before: Lowered,
  program: Program,
  setup: ts.Declaration,
  { reused }: KeptLowerings,
): Lowered | undefined {
  if (before.world.setup !== functionOf(setup)) return undefined;
  const wasReused = reused.types;
  // This is set first, so that an exception leads to a whole build too.
  reused.types = true;
  const revised = revise(before, program, (mayLower) => lowerPending(before, mayLower));
  if (revised?.problems.length === 0) return revised;
  reused.types = wasReused;
  return undefined;
}

function functionOf(declaration: ts.Declaration): ts.Node | undefined {
  return ts.isVariableDeclaration(declaration) ? declaration.initializer : declaration;
}

function entriesOf(world: World, setupDeclaration: ts.Declaration): Entries {
  world.setup = functionOf(setupDeclaration);
  const entry = (title: string, lower: (body: Body) => void): Unit => {
    const unit = world.newUnit(`~lib/${title}`, world.program.library[0] as ts.Node);
    GENERATED.set(unit, (body) => outermost(body, () => lower(body)));
    world.reach(unit);
    return unit;
  };
  const runJobs = (body: Body): unknown => body.isSet(world.hasJobs) && body.library("runJobs");
  const start = entry("start", (body) => {
    for (const declaration of [...world.globals.keys()].filter(ts.isVariableDeclaration))
      if (world.program.originOf(declaration) === "library") lowerDeclaration(body, declaration);
    for (const file of world.program.imported) runModule(body, file);
  });
  const setup = entry("setup", (body) => {
    const callee = ts.isFunctionDeclaration(setupDeclaration)
      ? functionValue(world, unitOf(world, setupDeclaration))
      : readVariable(body, setupDeclaration);
    callValue(body, callee, { given: [] }, "setup");
    runJobs(body);
  });
  const afterCallback = entry("afterCallback", (body) => {
    body.set(body.unit.isLate);
    runJobs(body);
  });
  return { world, start, setup, afterCallback };
}

function lowerPending(
  { world, start, setup, afterCallback }: Entries,
  mayLower: (unit: Unit) => boolean = () => true,
): Lowered {
  const { program } = world;
  const budget = new PackageBudget();
  world.settle((unit) => {
    if (budget.problem !== undefined || !mayLower(unit)) return;
    unit.output = emptyOutput();
    (GENERATED.get(unit) ?? lowerFunction)(new Body(world, unit, LOWERING));
    budget.count(unit);
  });
  const callbacks = world.units.filter(({ isCallback }) => isCallback);
  const units = reachedFrom([start, setup, afterCallback, ...callbacks]);
  const late = reachedFrom([afterCallback, ...callbacks]);
  const lateCalls = reachedFrom(callbacks, (unit) => program.originOf(unit.node) !== "library").flatMap(
    ({ output }) => output.setupOnlyCall ?? [],
  );
  const advice =
    "This call of the SDK does not work in a callback. Make it once, at the top level or in setup().";
  const warnings = units.filter(({ node }) => program.originOf(node) === "app").flatMap(warningsOf);
  return {
    world,
    units,
    start,
    setup,
    afterCallback,
    needsHeap: late.some(({ output }) => output.allocates),
    problems: budget.problem
      ? [budget.problem]
      : [
          ...units.flatMap(({ output }) => output.problems),
          ...lateCalls.map((node) => problemAt(node, advice)),
          // In a CommonJS package, code that can only throw is refused.
          ...warnings.filter(({ file }) => isCommonJs(file)),
        ],
    warnings,
    risks: risksOf(world, units),
  };
}

export function isRecursive(unit: Unit): boolean {
  return reachedFrom([...unit.output.callees]).includes(unit);
}

function reachedFrom(roots: readonly Unit[], follows: (unit: Unit) => boolean = () => true): readonly Unit[] {
  const reached = new Set(roots);
  for (const unit of reached)
    for (const callee of unit.output.callees) if (follows(callee)) reached.add(callee);
  return [...reached];
}
