/**
 * `ArrayBuffer`. A typed array holds its own bytes, and each read of its `buffer` creates a new object that
 * refers to them. All such objects are one buffer to the app, so the runtime compares them by their contents,
 * as it does with strings (`areEqualReferences` in firmware/typescript-runtime/values.ts).
 */
import type { Body } from "../../infer/body.ts";
import type { Inferred } from "../../infer/inferred.ts";

/** Returns the bit of the shape of ArrayBuffers, if a value of this type can be one. */
export function bufferShapeIn({ world }: Body, { shapes }: Inferred): bigint {
  const buffer = world.program.libraryExport("ArrayBufferObject");
  return world.shapes.where(shapes, ({ declaration }) => declaration === buffer);
}

/** Prepares the runtime to compare values of this type. Returns whether they can be buffers. */
export function comparesBuffers(body: Body, type: Inferred): boolean {
  const [shape] = body.world.shapes.in(bufferShapeIn(body, type));
  if (shape !== undefined)
    body.world.declarations.set("BUFFER_ID", `@global @lazy @inline const BUFFER_ID: u32 = ${shape.id};`);
  return shape !== undefined;
}
