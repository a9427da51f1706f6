/** Chooses the offsets of all fields, and builds the table that tells the collector where references are. */
import { type Representation, representationOf } from "../infer/inferred.ts";
import { FIRST_GENERATED_ID, type Field, type Shape } from "../infer/shapes.ts";
import { sizeNameOf } from "../lower/operations/objects.ts";

export interface Layout {
  /** The sizes and offsets, by the names that the generated code has for them. */
  readonly constants: ReadonlyMap<string, number>;
  /** The table that firmware/typescript-runtime/collector.ts describes. */
  readonly table: readonly number[];
}

/** The table begins with this id. The collector knows arrays itself, so only views are listed. */
const ARRAY_ID = 257;
const HEADER_BYTES = 8;

/** A base class precedes its subclasses among the shapes, so inherited fields keep their offsets. */
export function layOut(shapes: readonly Shape[]): Layout {
  const generated = shapes.filter(({ id }) => typeof id === "number" && id >= FIRST_GENERATED_ID);
  const constants = new Map<string, number>();
  const lists = generated.map((shape) => {
    let size = shape.base === undefined ? 0 : (constants.get(sizeNameOf(shape.base)) as number);
    const entries: number[] = [];
    for (const field of shape.fields.values()) {
      const representation = representationOfField(field);
      if (!constants.has(field.offset)) {
        constants.set(field.offset, size);
        size += ["i64", "f64", "tagged", "box"].includes(representation) ? 8 : 4;
      }
      const offset = constants.get(field.offset) as number;
      if (representation === "reference" || representation === "box")
        entries.push(2 * (HEADER_BYTES + offset) + Number(representation === "box"));
    }
    constants.set(sizeNameOf(shape), size);
    return entries;
  });
  const builtIn = Array.from({ length: FIRST_GENERATED_ID - ARRAY_ID }, (_, at) =>
    shapes.some(({ id, viewOf }) => id === ARRAY_ID + at && viewOf) ? [2 * HEADER_BYTES] : [],
  );
  return { constants, table: tableOf([...builtIn, ...lists]) };
}

/** Chains the fields of each shape. Chains that end alike share their entries. */
function tableOf(lists: readonly (readonly number[])[]): readonly number[] {
  const further: number[] = [];
  const offsetOf = (entry: number): number => {
    if (entry === 0) return 0;
    if (!further.includes(entry)) further.push(entry);
    return 4 * (lists.length + further.indexOf(entry));
  };
  const first = lists.map((fields) => fields.reduce((next, field) => offsetOf(next) * 2 ** 16 + field, 0));
  return [...first, ...further];
}

function representationOfField({ content }: Field): Representation {
  return typeof content === "string" ? content : representationOf(content.type);
}
