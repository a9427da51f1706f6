/**
 * What is known about the contents of arrays. All arrays that one place in the code creates form a *family*,
 * and the type of a value says which families it can belong to. Every array stores boxes, so code that sees
 * several families needs no test to tell them apart.
 */
import ts from "typescript";
import type { Body } from "./body.ts";
import { asUnknown } from "./economy.ts";
import { type Inferred, join, NEVER, ofShapes } from "./inferred.ts";
import { Slot } from "./slot.ts";
import type { Value } from "./values.ts";
import type { World } from "./world.ts";

/** An array may have holes below its length, and it may become shorter. */
type Trait = "holes" | "shrinking";
type Family = Readonly<Record<Trait | "elements", Slot>> & {
  /** It holds the values of all maps, for example. A fraction in one says nothing about the others. */
  readonly isShared: boolean;
};

/** Returns the type of the arrays that the current node creates. */
export function newArrayType({ world, unit, node }: Body, shortest: number): Inferred {
  const place = world.memo(unit, node, () => ({}));
  const families = world.memo(place, "family", () => {
    const isShared =
      world.program.originOf(node) === "library" &&
      ts.findAncestor(node, ts.isPropertyDeclaration) !== undefined;
    const count = allFamilies(world).push({
      elements: new Slot(),
      holes: new Slot(),
      shrinking: new Slot(),
      isShared,
    });
    return 1n << BigInt(count - 1);
  });
  return { ...ofShapes(world.shapes.array.bit), families, shortest };
}

/** Returns the type of the elements that are present. */
export function elementsOf(body: Body, array: Value): Inferred {
  return familiesOf(body, array).reduce((all, { elements }) => join(all, body.read(elements)), NEVER);
}

export function addElements(body: Body, array: Value, type: Inferred): void {
  for (const { elements, isShared } of familiesOf(body, array))
    body.write(elements, isShared ? asUnknown(body, type) : type);
}

export function hasTrait(body: Body, array: Value, trait: Trait): boolean {
  return familiesOf(body, array).some((family) => body.isSet(family[trait]));
}

export function addTrait(body: Body, array: Value, trait: Trait): void {
  for (const family of familiesOf(body, array)) body.set(family[trait]);
}

/** Returns the bits of those of the families whose elements satisfy `test`. Ask this only after inference. */
export function familiesWith(world: World, families: bigint, test: (elements: Inferred) => boolean): bigint {
  return allFamilies(world).reduce((bits, { elements }, index) => {
    const bit = 1n << BigInt(index);
    return families & bit && test(elements.type) ? bits | bit : bits;
  }, 0n);
}

function familiesOf({ world }: Body, { type: { families } }: Value): readonly Family[] {
  return world.memo("families", families, () =>
    allFamilies(world).filter((_, index) => (families >> BigInt(index)) & 1n),
  );
}

function allFamilies(world: World): Family[] {
  return world.memo("families", "all", () => []);
}
