/**
 * Finds a place where strict TypeScript lets a value contradict its type, without `as` or `any`. An app with
 * such a place is lowered again without its declared types (lower.ts). There are four kinds:
 *
 * - A narrowing outlives a change (stale-narrowings.ts).
 * - An object has a property that its type hides, and another type reveals it, as `Object.values` does.
 * - An array or an object is also known under a type with wider members, and is written through that type.
 * - A method is also known under a type with wider parameters.
 */
import ts from "typescript";
import { isAssigned, unwrapped } from "../../analyse/syntax.ts";
import type { Shape } from "../../infer/shapes.ts";
import { changedBy, isWider, StaleNarrowings, walkOwnCode } from "../../infer/stale-narrowings.ts";
import type { Output, Unit } from "../../infer/unit.ts";
import type { World } from "../../infer/world.ts";
import { ownKeysOf } from "./literals.ts";

/** Types can be recursive, so members are compared only to this depth. */
const DEPTH_MAX = 4;

/** The code of functions in which an earlier build found nothing, whatever other functions do. */
const harmless = new WeakSet<Output>();

export function findUnsoundType(world: World, units: readonly Unit[]): ts.Node | undefined {
  const { checker, originOf } = world.program;
  const narrowings = new StaleNarrowings(world, units);
  const conversions = new Conversions(world);
  const found: ts.Node[] = [];
  const written: ts.Expression[] = [];
  const own = units.filter(({ node }) => originOf(node) === "app");
  const search = (unit: Unit): void =>
    walkOwnCode(unit, (node) => {
      const shapes = unit.output.objects.get(node);
      const isUnsound =
        narrowings.isStale(unit, node) ||
        (shapes !== undefined && conversions.isUnsound(node as ts.Expression, shapes));
      if (isUnsound) found.push(node);
      const isMember = ts.isPropertyAccessExpression(node) || ts.isElementAccessExpression(node);
      const object = isMember && isAssigned(node) ? node.expression : changedBy(node);
      if (object !== undefined) written.push(object);
    });
  for (const unit of own) if (!harmless.has(unit.output)) search(unit);
  // Any function can write through a wider type.
  if (conversions.widened.size > 0) own.filter(({ output }) => harmless.has(output)).forEach(search);
  else if (found.length === 0)
    for (const unit of own) if (!narrowings.narrowing.has(unit)) harmless.add(unit.output);
  const isWidened = (object: ts.Node): boolean =>
    membersOf(checker.getTypeAtLocation(object)).some((type) => conversions.widened.has(type));
  return found[0] ?? written.find(isWidened);
}

/** Looks at the places where an object goes from one type to another. */
class Conversions {
  /** An object of such a type may belong to code that knows it under narrower members. */
  readonly widened: Set<ts.Type> = new Set();
  readonly #world: World;
  readonly #checker: ts.TypeChecker;

  constructor(world: World) {
    this.#world = world;
    this.#checker = world.program.checker;
  }

  isUnsound(node: ts.Expression, shapes: bigint): boolean {
    if (ts.isAssertionExpression(node.parent)) return false;
    const checker = this.#checker;
    const own = checker.getTypeAtLocation(node);
    const wanted = checker.getContextualType(node);
    if (own.flags & ts.TypeFlags.Any) return false;
    const hidden = this.#world.shapes.in(shapes).flatMap((shape) => this.#hiddenKeys(shape, own));
    if (hidden.some((key) => this.#reveals(node, wanted, key))) return true;
    // The members of a literal are looked at by themselves, and no other code knows the literal yet.
    const isLiteral = ts.isArrayLiteralExpression(node) || ts.isObjectLiteralExpression(node);
    return wanted !== undefined && this.#widensParameter(own, wanted, isLiteral ? DEPTH_MAX : 0);
  }

  /** An object hides nothing if one member of a union lists all its keys. */
  #hiddenKeys(shape: Shape, type: ts.Type): readonly string[] {
    const keys = shape.kind === "literal" || shape.kind === "class" ? ownKeysOf(shape) : [];
    const unlisted = membersOf(type).map((member) => keys.filter((key) => !this.#lists(member, key)));
    return unlisted.some(({ length }) => length === 0) ? [] : unlisted.flat();
  }

  #lists(type: ts.Type, key: string): boolean {
    const apparent = this.#checker.getApparentType(type);
    return apparent.getProperty(key) !== undefined || apparent.getStringIndexType() !== undefined;
  }

  #reveals(node: ts.Expression, wanted: ts.Type | undefined, key: string): boolean {
    const { parent } = node;
    if (ts.isBinaryExpression(parent) && parent.operatorToken.kind === ts.SyntaxKind.InKeyword) {
      const tested = unwrapped(parent.left);
      return ts.isStringLiteralLike(tested) && tested.text === key;
    }
    const isAssign = ts.isCallExpression(parent) && parent.expression.getText() === "Object.assign";
    const copy = ts.isSpreadAssignment(parent) ? parent.parent : isAssign ? parent : undefined;
    const type = copy ? this.#checker.getTypeAtLocation(copy) : wanted;
    return type !== undefined && membersOf(type).some((one) => this.#lists(one, key));
  }

  /** Also notes in `widened` the types whose members are wider than the object's own. */
  #widensParameter(own: ts.Type, wanted: ts.Type, depth: number): boolean {
    const targets = membersOf(wanted);
    return membersOf(own).some(
      (source) =>
        !targets.includes(source) &&
        targets.some((target) =>
          this.#world.memo(source, this.#world.memo(target, depth, Object), () =>
            this.#compare(source, target, depth),
          ),
        ),
    );
  }

  #compare(source: ts.Type, target: ts.Type, depth: number): boolean {
    const checker = this.#checker;
    if (!checker.isTypeAssignableTo(source, target)) return false;
    const pairs = this.#pairedMembers(source, target);
    if (pairs.some(([own, wanted]) => hasWiderParameter(checker, own, wanted))) return true;
    if (depth === DEPTH_MAX) return false;
    const isData = ([own]: readonly ts.Type[]): boolean => own?.getCallSignatures().length === 0;
    const data = pairs.filter(isData);
    if (data.some(([own, wanted]) => isWider(checker, wanted, own))) this.widened.add(target);
    return data.some(([own, wanted]) => this.#widensParameter(own, wanted, depth + 1));
  }

  /** A built-in such as an array or a Map is described by its type arguments. */
  #pairedMembers(source: ts.Type, target: ts.Type): readonly (readonly [ts.Type, ts.Type])[] {
    const checker = this.#checker;
    const { originOf } = this.#world.program;
    const isBuiltIn = ({ symbol }: ts.Type): boolean =>
      symbol === undefined ||
      (symbol.declarations ?? []).some((one) => !ts.isMappedTypeNode(one) && originOf(one) !== "app");
    const argumentsOf = (type: ts.Type): readonly ts.Type[] =>
      (type as ts.TypeReference).target ? checker.getTypeArguments(type as ts.TypeReference) : [];
    const typeOf = (property: ts.Symbol | undefined): ts.Type | undefined =>
      property && checker.getTypeOfSymbol(property);
    const pairs = isBuiltIn(target)
      ? argumentsOf(source).map((own, at) => [own, argumentsOf(target)[at] ?? target.getNumberIndexType()])
      : [
          ...source
            .getProperties()
            .map((own) => [typeOf(own), typeOf(target.getProperty(own.name)) ?? target.getStringIndexType()]),
          [source.getStringIndexType(), target.getStringIndexType()],
        ];
    return pairs.filter((pair): pair is [ts.Type, ts.Type] => !pair.includes(undefined));
  }
}

/** Returns the object types that a type is a union of. */
function membersOf(type: ts.Type): readonly ts.Type[] {
  return (type.isUnion() ? type.types : [type]).filter(({ flags }) => flags & ts.TypeFlags.StructuredType);
}

function hasWiderParameter(checker: ts.TypeChecker, own: ts.Type, wanted: ts.Type): boolean {
  const [given = [], taken = []] = [wanted, own].map((type) =>
    type.getCallSignatures()[0]?.parameters.map((parameter) => checker.getTypeOfSymbol(parameter)),
  );
  return taken.some((type, at) => {
    const passed = given[at];
    return (
      passed !== undefined && !(type.flags & ts.TypeFlags.TypeParameter) && isWider(checker, passed, type)
    );
  });
}
