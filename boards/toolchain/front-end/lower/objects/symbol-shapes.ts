/** Tells the shapes of symbols from those of other objects. */
import type { Body } from "../../infer/body.ts";
import type { Value } from "../../infer/values.ts";
import type { World } from "../../infer/world.ts";
import type { Variant } from "../operations/dispatch.ts";
import { libraryClass } from "./classes.ts";

export function isSymbol(world: World, variant: Variant): boolean {
  return (
    typeof variant !== "number" &&
    variant.name === "Symbol" &&
    variant.declaration === libraryClass(world, "Symbol")
  );
}

export function symbolShapesIn({ world }: Body, { type }: Value): bigint {
  return world.shapes.where(type.shapes, (shape) => isSymbol(world, shape));
}
