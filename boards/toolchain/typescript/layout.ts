/** Chooses the offsets of all fields, and builds the table that tells the collector where references are. */
import { type Representation, representationOf } from "./inferred.ts";
import { sizeNameOf } from "./objects.ts";
import { FIRST_GENERATED_ID, type Field, type Shape } from "./shapes.ts";

export interface Layout {
  /** The sizes and offsets, by the names that the generated code has for them. */
  readonly constants: ReadonlyMap<string, number>;
  /** The table that firmware/runtime/collector.ts describes. */
  readonly table: readonly number[];
}

const END_OF_LIST = 0xffff;

/** A base class precedes its subclasses among the shapes, so inherited fields keep their offsets. */
export function layOut(shapes: readonly Shape[]): Layout {
  const generated = shapes.filter(({ id }) => typeof id === "number" && id >= FIRST_GENERATED_ID);
  const constants = new Map<string, number>();
  // All shapes without references share the first list, which is empty.
  const lists = [END_OF_LIST];
  const starts = generated.map((shape) => {
    let size = shape.base === undefined ? 0 : (constants.get(sizeNameOf(shape.base)) as number);
    const entries: number[] = [];
    for (const field of shape.fields.values()) {
      const representation = representationOfField(field);
      if (!constants.has(field.offset)) {
        constants.set(field.offset, size);
        size += ["i64", "f64", "box"].includes(representation) ? 8 : 4;
      }
      const offset = constants.get(field.offset) as number;
      if (representation === "reference" || representation === "box")
        entries.push(offset + Number(representation === "box"));
    }
    constants.set(sizeNameOf(shape), size);
    return (
      generated.length + (entries.length === 0 ? 0 : lists.push(...entries, END_OF_LIST) - entries.length - 1)
    );
  });
  return { constants, table: [...starts, ...lists] };
}

function representationOfField({ content }: Field): Representation {
  return typeof content === "string" ? content : representationOf(content.type);
}
