/**
 * Runs a loop's counters as plain integers where inference finds no bound for them, as in
 *
 *   for (let at = 0; at < this.count; at++) sum += bytes[at];
 *   while (bytes[this.at] !== 0) frame[length++] = bytes[this.at++];
 *
 * Such a loop is lowered twice. The quick version runs while each counter is an index. That one test takes the place
 * of the tests of its tag, of its overflow and of the bounds. When it fails, the general version goes on from the
 * same turn, so the limit and the counters may change in any way.
 *
 * Each version has its own variables. A counter from before the loop is tested once, and copied (counter-copies.ts).
 */
import ts from "typescript";
import { isVar } from "../../analyse/hoisting.ts";
import { thisVariableOf } from "../../analyse/scopes.ts";
import { keyOf } from "../../analyse/syntax.ts";
import { type Body, type CounterCopy, negated, type Target } from "../../infer/body.ts";
import { type Counted, countingOf, isWithin } from "../../infer/counting.ts";
import {
  isIntegerIn,
  isNever,
  LENGTH_MAX,
  MINUS_ZERO,
  ofRange,
  representationOf,
  WHOLE,
} from "../../infer/inferred.ts";
import { Slot } from "../../infer/slot.ts";
import type { Variable } from "../../infer/unit.ts";
import { codeAs, numberValue, typedValue, type Value } from "../../infer/values.ts";
import { sequenceOf } from "../objects/member-lookup.ts";
import { relation } from "../operations/comparisons.ts";
import { storeCopy } from "../operations/counter-copies.ts";
import { variantsOf } from "../operations/dispatch.ts";
import { lengthOf } from "../operations/elements.ts";
import { loadMember, localObjectAt } from "../operations/local-objects.ts";
import { loadField } from "../operations/objects.ts";
import { initializeVariable, readVariable, variableOf } from "../operations/variables.ts";
import { inVersion, mayBeCopied } from "../operations/versions.ts";
import { plainFieldOf } from "./targets.ts";

/** Where a counter lives. */
interface Place extends Omit<CounterCopy, "variable"> {
  readonly slot: Slot;
  /** The loop does not declare it, so the quick version needs a copy. */
  readonly isOlder: boolean;
  read(): Value;
}
type Counter = Place & Pick<Counted, "indexed">;

/** Lowers what a version adds to each turn, and the turn. */
export type AroundTurn = (lowerTurn: () => void) => void;

/** `begin` lowers the initializer, and `repeat` the turns. */
export function lowerCounted(
  body: Body,
  loop: ts.IterationStatement,
  begin: (() => void) | undefined,
  repeat: (around: AroundTurn) => void,
): void {
  const { variables, counters } = taggedCountersOf(body, loop);
  const repeatPlainly = (): void => repeat((lowerTurn) => lowerTurn());
  if (counters.length === 0) {
    begin?.();
    repeatPlainly();
    return;
  }
  body.enclose("block", (end) => {
    const values = inVersion(body, loop, true, () => {
      begin?.();
      body.enclose("block", (general) => {
        repeatQuickly(body, loop, counters, general, repeat);
        body.jump(end);
      });
      // Both versions share a local object.
      const own = variables.filter((variable) => !body.localObjects.has(variable));
      return own.map((variable) => [variable, readVariable(body, variable)] as const);
    });
    inVersion(body, loop, false, () => {
      for (const [variable, value] of values) initializeVariable(body, variable, value);
      repeatPlainly();
    });
  });
}

function repeatQuickly(
  body: Body,
  loop: ts.Node,
  counters: readonly Counter[],
  general: Target,
  repeat: (around: AroundTurn) => void,
): void {
  const copyAll = (): void => {
    for (const counter of counters)
      if (counter.isOlder && !body.counterCopies.has(counter.slot)) copyOrLeave(body, loop, counter, general);
  };
  try {
    copyAll();
    repeat((lowerTurn) => {
      for (const counter of counters) leaveUnlessIndex(body, counter, general);
      lowerTurn();
      copyAll();
    });
  } finally {
    body.counterCopies.clear();
  }
}

function copyOrLeave(
  body: Body,
  loop: ts.Node,
  { slot, holder, isShared, read }: Place,
  general: Target,
): void {
  if (!body.isReachable) return;
  const value = read();
  const { low, high, kinds } = value.type;
  const type = ofRange(Math.max(low, 0), Math.min(high, LENGTH_MAX), kinds & WHOLE);
  const box = codeAs(value, "box");
  const isIndex = isIntegerIn(value.type, 0, LENGTH_MAX) && (kinds & MINUS_ZERO) === 0;
  const test = isIndex || (!isNever(type) && `$.isIntegerIn(${box}, 0, ${LENGTH_MAX})`);
  body.branch(negated(body.test(test)), () => body.jump(general));
  if (!body.isReachable) return;
  const variable = copyVariableOf(body, loop, slot);
  storeCopy(body, variable, isIndex ? value : typedValue(type, `i32(${box})`));
  body.facts = new Map([...(body.facts ?? [])].filter(([one]) => one !== variable));
  body.counterCopies.set(slot, { variable, holder, isShared });
}

function copyVariableOf({ world, unit }: Body, loop: ts.Node, slot: Slot): Variable {
  return world.memo(
    world.memo(unit, loop, () => ({})),
    slot,
    () => ({
      name: world.uniqueName("counter"),
      declaration: loop,
      slot: new Slot(),
      owner: unit,
      isConstant: false,
      cell: undefined,
      isChecked: false,
    }),
  );
}

function leaveUnlessIndex(body: Body, { read, indexed }: Counter, general: Target): void {
  const leaveUnless = (operator: "<" | ">=", bound: () => Value): void => {
    if (body.isReachable)
      body.branch(negated(relation(body, operator, read(), bound())), () => body.jump(general));
  };
  leaveUnless(">=", () => numberValue(0));
  leaveUnless("<", () => lengthOfFirst(body, indexed) ?? numberValue(LENGTH_MAX));
}

/** A plain array is left out, because a loop often fills one that begins empty. */
function lengthOfFirst(body: Body, declarations: readonly ts.Node[]): Value | undefined {
  for (const declaration of declarations) {
    const { isConstant, isChecked, slot } = variableOf(body, declaration);
    const [only, ...others] = variantsOf(body, body.read(slot));
    const sequence = only === undefined || others.length > 0 ? undefined : sequenceOf(body.world, only);
    if (isConstant && !isChecked && sequence !== undefined && sequence !== body.world.shapes.array)
      return lengthOf(body, sequence, readVariable(body, declaration));
  }
  return undefined;
}

function taggedCountersOf(
  body: Body,
  loop: ts.IterationStatement,
): { readonly variables: readonly ts.Node[]; readonly counters: readonly Counter[] } {
  const { world } = body;
  // A rest parameter that is a local object has too few elements.
  const isShort = ts.isForOfStatement(loop) && localObjectAt(body, loop.expression) !== undefined;
  const mayHaveVersions =
    !isShort && !body.loopVersion && !ts.isSourceFile(body.unit.node) && mayBeCopied(world, loop);
  const counting = mayHaveVersions ? world.memo(loop, "counting", () => countingOf(world, loop)) : undefined;
  const { variables = [], counted = [], hasCalls = false } = counting ?? {};
  const counters = new Map<Slot, Counter>();
  for (const { node, indexed } of counted) {
    const place = ts.isIdentifier(node)
      ? variableAt(body, loop, node, variables)
      : memberAt(body, loop, node);
    if (place === undefined || (place.isShared && hasCalls) || counters.has(place.slot)) continue;
    const type = body.read(place.slot);
    if (type.kinds & WHOLE && representationOf(type) === "tagged")
      counters.set(place.slot, { ...place, indexed });
  }
  return { variables, counters: [...counters.values()] };
}

function variableAt(
  body: Body,
  loop: ts.Node,
  name: ts.Identifier,
  own: readonly ts.Node[],
): Place | undefined {
  const declaration = body.world.program.declarationOf(name);
  const isOlder = !own.some((one) => one === declaration);
  if (declaration === undefined || (isOlder && !isSetBefore(body, declaration, loop))) return undefined;
  const { slot, owner, cell } = variableOf(body, declaration);
  const isShared = owner !== body.unit || cell !== undefined;
  return { slot, isOlder, isShared, holder: undefined, read: () => readVariable(body, declaration) };
}

function memberAt(body: Body, loop: ts.Node, access: ts.PropertyAccessExpression): Place | undefined {
  const { expression } = access;
  const key = keyOf(access.name) as string;
  const declaration = ts.isIdentifier(expression)
    ? body.world.program.declarationOf(expression)
    : thisVariableOf(expression);
  if (declaration === undefined || !isSetBefore(body, declaration, loop)) return undefined;
  const local = localObjectAt(body, expression);
  if (local !== undefined) {
    const slot = local.get(key)?.slot;
    const read = (): Value => loadMember(body, local, key);
    return slot && { slot, isOlder: true, isShared: false, holder: undefined, read };
  }
  const holder = variableOf(body, declaration);
  const type = body.read(holder.slot);
  const field =
    holder.isConstant && type.kinds === 0 ? plainFieldOf(body, typedValue(type, ""), key) : undefined;
  if (!(field?.content instanceof Slot)) return undefined;
  const read = (): Value => loadField(body, readVariable(body, declaration), field);
  return { slot: field.content, isOlder: true, isShared: true, holder, read };
}

/** Whether a variable can be read before the loop, even if no turn would read it. */
function isSetBefore(body: Body, declaration: ts.Node, loop: ts.Node): boolean {
  const isPlain = ts.isIdentifier(declaration)
    ? declaration.text === "this" && ts.isFunctionLike(declaration.parent)
    : (ts.isVariableDeclaration(declaration) ||
        ts.isParameter(declaration) ||
        ts.isBindingElement(declaration)) &&
      body.world.program.originOf(declaration) === "app" &&
      !isVar(declaration);
  return isPlain && !isWithin(declaration, loop) && !variableOf(body, declaration).isChecked;
}
