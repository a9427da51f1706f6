/**
 * Prepares a translation for a debugger. Other builds forget a variable after its last use, so a collection
 * or an `await` would leave a wrong value in it. Here the app's variables last as long as their function.
 */
import ts from "typescript";
import { nameOf } from "../analyse/syntax.ts";
import { flattened, type Statement } from "../infer/code.ts";
import { isNever, representationOf } from "../infer/inferred.ts";
import type { Field, Shape } from "../infer/shapes.ts";
import type { Unit, Variable } from "../infer/unit.ts";
import type { Lowered } from "../lower/lower.ts";
import { CLOSURE } from "../lower/operations/variables.ts";
import type { DebugFacts, DebuggedShape, DebuggedVariable } from "./debug-facts.ts";
import { layOut } from "./layout.ts";

/** The later passes take the words of this comment for uses of the variables. */
const KEEP = "// keep";
const LOAD_FROM_ROOTS = /^([\w$]+) = load<\w+>\(\$roots, (\d+)\);$/;

/** Call this before the passes that ask which variables are still needed. */
export function keepVariables(lowered: Lowered): void {
  for (const unit of ownUnits(lowered)) {
    const { output, node } = unit;
    const names = localsOf(unit).map(({ name }) => name);
    const keep = [KEEP, ...names, CLOSURE].join(" ");
    const mayForget = (one: Statement): boolean =>
      one.kind === "suspend" || (one.kind === "line" && one.callee !== undefined);
    output.statements = [
      ...names.map((name) => line(`${name} = 0;`, node)),
      ...withLists(output.statements, (list) =>
        list.flatMap((one) => (mayForget(one) ? [one, line(keep, one.node)] : one)),
      ),
    ];
  }
}

/** Call this after those passes. It adds the markers and the exports that the facts refer to. */
export function addDebugFacts(
  lowered: Lowered,
  pathOf: (file: ts.SourceFile) => string,
  { isDebug }: { readonly isDebug?: boolean },
): DebugFacts {
  const { world } = lowered;
  const { constants } = layOut(world.shapes.all);
  const offsetOf = (field: Field): number => constants.get(field.offset) as number;
  const described = (variable: Variable, place: string, captured?: Field): DebuggedVariable => ({
    name: writtenName(variable) as string,
    place,
    path: [captured, variable.cell?.fields.get("value")].flatMap((field) => (field ? offsetOf(field) : [])),
    representation: variable.isChecked ? "box" : representationOf(variable.slot.type),
  });
  const capturedBy = ({ captured }: Unit): DebuggedVariable[] =>
    [...captured]
      .filter(([variable]) => isShown(variable))
      .map(([variable, field]) => described(variable, CLOSURE, field));
  const closures = ownUnits(lowered).flatMap((unit) => {
    const file = pathOf(unit.node.getSourceFile());
    return unit.closure && unit.captured.size > 0
      ? [[unit.closure.id, { file, variables: capturedBy(unit) }]]
      : [];
  });
  const functions = (isDebug ? ownUnits(lowered) : []).map((unit) => {
    const marker = `$in$${unit.name}`;
    const rootOffsets = markMovingCalls(unit, marker);
    const variables = [
      ...localsOf(unit).map((variable) => described(variable, variable.name)),
      ...capturedBy(unit),
    ].map((one) => ({ ...one, rootOffset: rootOffsets.get(one.place) }));
    return { file: pathOf(unit.node.getSourceFile()), marker, variables };
  });
  const files: Record<string, DebuggedVariable[]> = {};
  for (const variable of [...world.globals.values()].filter(isShown)) {
    const file = variable.declaration.getSourceFile();
    if (file === undefined || world.program.originOf(file) !== "app") continue;
    world.declarations.set(`export ${variable.name}`, `export { ${variable.name} };`);
    files[pathOf(file)] = [...(files[pathOf(file)] ?? []), described(variable, variable.name)];
  }
  const shapeOf = ({ name, declaration, fields, element, viewOf }: Shape): DebuggedShape => ({
    name,
    isLibrary: declaration !== undefined && world.program.originOf(declaration) === "library",
    fields: [...fields].flatMap(([key, field]) =>
      typeof field.content === "string" || isNever(field.content.type) || key.startsWith("\0")
        ? []
        : [[key, offsetOf(field), representationOf(field.content.type)] as const],
    ),
    ...(element && { typedArray: viewOf ? "view" : "owner" }),
  });
  const numbered = world.shapes.all.filter(({ id }) => typeof id === "number");
  return {
    functions,
    files,
    closures: Object.fromEntries(closures),
    shapes: Object.fromEntries(numbered.map((one) => [one.id, shapeOf(one)])),
  };
}

/** Sets the marker during each call after which roots.ts loads the variables. Returns where they are then. */
function markMovingCalls({ output }: Unit, marker: string): ReadonlyMap<string, number> {
  const loadIn = (one: Statement) => (one.kind === "line" ? LOAD_FROM_ROOTS.exec(one.text) : null);
  const isMoving = (one: Statement, following: readonly Statement[]): boolean => {
    if (one.kind !== "line" || one.callee === undefined || one.callee.endsWith("allocator")) return false;
    const end = following.findIndex((next) => next.kind === "line" && next.text.startsWith(KEEP));
    return following.slice(0, end).some(loadIn);
  };
  output.locals.set(marker, "i32");
  output.statements = withLists(output.statements, (list) =>
    list.flatMap((one, at) =>
      isMoving(one, list.slice(at + 1))
        ? [line(`${marker} = 1;`, one.node), one, line(`${marker} = 0;`, one.node)]
        : one,
    ),
  );
  const loads = flattened(output.statements).map(loadIn);
  return new Map(loads.flatMap((load) => (load ? [[load[1] as string, Number(load[2])]] : [])));
}

function ownUnits({ world, units }: Lowered): readonly Unit[] {
  return units.filter(({ node }) => world.program.originOf(node) === "app");
}

function localsOf({ variables, output }: Unit): readonly Variable[] {
  return [...variables.values()].filter((one) => output.locals.has(one.name) && isShown(one));
}

function isShown(variable: Variable): boolean {
  return writtenName(variable) !== undefined && !isNever(variable.slot.type);
}

/** An implicit variable, such as `this`, is declared by a bare identifier. */
function writtenName({ declaration }: Variable): string | undefined {
  return ts.isIdentifier(declaration) ? declaration.text : nameOf(declaration);
}

/** Rewrites a list of statements, and each list that is nested in it. */
function withLists(list: readonly Statement[], rewrite: (list: Statement[]) => Statement[]): Statement[] {
  return rewrite(
    list.map((one) => {
      if (one.kind === "if")
        return { ...one, yes: withLists(one.yes, rewrite), no: withLists(one.no, rewrite) };
      return "body" in one ? { ...one, body: withLists(one.body, rewrite) } : one;
    }),
  );
}

function line(text: string, node: ts.Node): Statement {
  return { kind: "line", text, node };
}
