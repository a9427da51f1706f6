/**
 * Shapes: the kinds of object that a program has. Each class, object literal and closure is one. An object's
 * header holds the id of its shape, and the shape says where its fields are.
 */
import type ts from "typescript";
import type { Representation } from "./inferred.ts";
import type { Slot } from "./slot.ts";

export interface Field {
  /**
   * The name of the constant that holds its offset. Offsets are chosen when all representations are known.
   */
  readonly offset: string;
  /** What it holds: a value of the program, or something that the generated code keeps for itself. */
  readonly content: Slot | Representation;
  readonly annotation?: ts.TypeNode | undefined;
  /** Whether `Object.keys` leaves it out. */
  readonly isHidden?: boolean;
  /** Whether it notes the strings that are stored in it (field-texts.ts). */
  readonly notesTexts?: boolean;
}

export interface Shape {
  readonly bit: bigint;
  /** The id in the header. That of a class of the SDK is known only to AssemblyScript, so it is code. */
  readonly id: number | string;
  readonly name: string;
  readonly kind: "builtin" | "class" | "literal" | "closure" | "internal" | "sdk";
  /** All fields, including inherited ones, in the order of their creation. */
  readonly fields: Map<string, Field>;
  readonly base?: Shape | undefined;
  readonly declaration?: ts.ClassLikeDeclaration | undefined;
  /** For an object literal, this becomes true if a property is added or deleted later. */
  readonly isDynamic?: Slot;
  /** For an object literal, whether it is cast with `as`, so that it may lack properties of its type. */
  readonly isAsserted?: boolean;
  readonly element?: ElementType;
  /** For a fixed symbol (symbols.ts), the key that stands for it. */
  readonly symbol?: { readonly key: string; readonly description: string | undefined };
  /** For what `subarray` returns, the typed array that it is a view of. */
  readonly viewOf?: Shape;
}

export interface ElementType {
  /** AssemblyScript's type. */
  readonly name: string;
  /** An element has 2 to the power of this many bytes. */
  readonly shift: number;
}

/** The ids of firmware/typescript-runtime/values.ts. */
export const STRING_ID = 2;
const FIRST_BUILTIN_ID = 256;
export const FIRST_GENERATED_ID = 280;

const TYPED_ARRAYS: Readonly<Record<string, ElementType>> = {
  Int8Array: { name: "i8", shift: 0 },
  Uint8Array: { name: "u8", shift: 0 },
  Uint8ClampedArray: { name: "u8", shift: 0 },
  Int16Array: { name: "i16", shift: 1 },
  Uint16Array: { name: "u16", shift: 1 },
  Int32Array: { name: "i32", shift: 2 },
  Uint32Array: { name: "u32", shift: 2 },
  Float32Array: { name: "f32", shift: 2 },
  Float64Array: { name: "f64", shift: 3 },
  BigUint64Array: { name: "u64", shift: 3 },
};

type Described = Omit<Shape, "bit" | "id" | "fields"> & { readonly id?: number | string };

export class Shapes {
  readonly all: Shape[] = [];
  readonly bigint: Shape;
  readonly array: Shape;
  readonly typedArrays: ReadonlyMap<string, Shape>;
  /** The shape of the views of each typed array. */
  readonly views: ReadonlyMap<Shape, Shape>;
  /** The bits of all typed arrays and their views. */
  readonly typedBits: bigint;
  readonly #found = new Map<bigint, readonly Shape[]>();
  #nextId = FIRST_GENERATED_ID;

  constructor() {
    const builtin = (name: string, element?: ElementType): Shape =>
      this.add({
        name,
        kind: "builtin",
        id: FIRST_BUILTIN_ID + this.all.length,
        ...(element && { element }),
      });
    this.bigint = builtin("BigInt");
    this.array = builtin("Array");
    builtin("Storage");
    this.typedArrays = new Map(
      Object.entries(TYPED_ARRAYS).map(([name, type]) => [name, builtin(name, type)]),
    );
    const viewOf = (shape: Shape): Shape =>
      this.add({ ...shape, id: FIRST_BUILTIN_ID + this.all.length, viewOf: shape });
    this.views = new Map([...this.typedArrays.values()].map((shape) => [shape, viewOf(shape)]));
    this.typedBits = bitsOf([...this.views].flat());
  }

  add(described: Described): Shape {
    const shape: Shape = {
      ...described,
      bit: 1n << BigInt(this.all.length),
      id: described.id ?? this.#nextId++,
      fields: new Map(described.base?.fields),
    };
    this.all.push(shape);
    return shape;
  }

  in(bits: bigint): readonly Shape[] {
    const known = this.#found.get(bits);
    if (known !== undefined) return known;
    const found = this.all.filter(({ bit }) => (bit & bits) !== 0n);
    // Negative bits stand for shapes that are added later, too.
    if (bits >= 0n) this.#found.set(bits, found);
    return found;
  }

  /** Returns the bits of those of the given shapes that satisfy `test`. */
  where(bits: bigint, test: (shape: Shape) => boolean): bigint {
    return bitsOf(this.in(bits).filter(test));
  }
}

export function bitsOf(shapes: readonly Shape[]): bigint {
  return shapes.reduce((bits, { bit }) => bits | bit, 0n);
}

/** Returns the shape itself, then its base class, and so on. */
export function lineageOf(shape: Shape | undefined): readonly Shape[] {
  return shape === undefined ? [] : [shape, ...lineageOf(shape.base)];
}
