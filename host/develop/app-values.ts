/** Copies values out of the memory of an app in TypeScript. firmware/typescript-runtime/values.ts has their layout. */
import type {
  DebugFacts,
  DebuggedShape,
  DebuggedVariable,
} from "../../boards/toolchain/front-end/emit/debug-facts.ts";
import type { Representation } from "../../boards/toolchain/front-end/infer/inferred.ts";

/** A value as WebAssembly holds it. */
export type Bits = number | bigint;

const HOLE = 0;
/** The references 0, 8, 16, 24 and 32 stand for these. */
const CONSTANTS = [undefined, undefined, null, false, true];
const ID = { string: 2, bigint: 256, array: 257 };
const TAG = { reference: 0n, integer: 1n };
const DOUBLE_OFFSET = 2n << 32n;

export class AppValues {
  readonly #memory: DataView;
  readonly #shapes: DebugFacts["shapes"];
  /** Each object is copied once, so shared objects and cycles stay what they are. */
  readonly #copies = new Map<number, unknown>();
  /** Objects are filled one after the other, because a long chain would overflow the stack. */
  readonly #unfilled: (() => void)[] = [];

  constructor(memory: ArrayBufferLike, shapes: DebugFacts["shapes"]) {
    this.#memory = new DataView(memory);
    this.#shapes = shapes;
  }

  load(address: number, representation: Representation): Bits {
    if (representation === "f64") return this.#memory.getFloat64(address, true);
    const isWide = representation === "i64" || representation === "tagged" || representation === "box";
    return isWide ? this.#memory.getBigInt64(address, true) : this.#memory.getInt32(address, true);
  }

  /** Copies a variable, given what its place holds. Returns undefined if its scope has not been entered, so that it has no cell yet. */
  follow({ path, representation }: DebuggedVariable, start: Bits): { readonly value: unknown } | undefined {
    let bits = start;
    for (const [at, offset] of path.entries()) {
      if (bits === 0) return undefined;
      bits = this.load(Number(bits) + offset, at === path.length - 1 ? representation : "reference");
    }
    return { value: this.copyOf(bits, representation) };
  }

  copyOf(bits: Bits, representation: Representation): unknown {
    const value = this.#value(bits, representation);
    while (this.#unfilled.length > 0) this.#unfilled.pop()?.();
    return value;
  }

  #value(bits: Bits, representation: Representation): unknown {
    switch (representation) {
      case "bool":
        return bits !== 0;
      case "u32":
        return Number(bits) >>> 0;
      case "reference":
        return this.#reference(Number(bits));
      case "tagged":
      case "box":
        return this.#box(BigInt.asUintN(64, BigInt(bits)));
      default:
        return Number(bits);
    }
  }

  #box(box: bigint): unknown {
    if (box >> 32n === TAG.reference) return this.#reference(Number(box));
    if (box >> 32n === TAG.integer) return Number(BigInt.asIntN(32, box));
    return new Float64Array(BigUint64Array.of(box - DOUBLE_OFFSET).buffer)[0];
  }

  #reference(address: number): unknown {
    if (address / 8 < CONSTANTS.length) return CONSTANTS[address / 8];
    if (!this.#copies.has(address)) this.#copies.set(address, this.#object(address));
    return this.#copies.get(address);
  }

  #object(address: number): unknown {
    const id = this.#memory.getUint16(address - 8, true);
    if (id === ID.string) return Buffer.from(this.#bytes(address)).toString("utf16le");
    if (id === ID.bigint) return this.#memory.getBigUint64(address, true);
    if (id === ID.array)
      return this.#filled<unknown[]>([], (array) => {
        const boxes = this.#boxes(address);
        array.length = boxes.length;
        for (const [at, box] of boxes.entries()) if (box !== BigInt(HOLE)) array[at] = this.#box(box);
      });
    const shape = this.#shapes[id];
    if (shape === undefined) return instanceOf("object of the SDK");
    if (shape.typedArray !== undefined) return this.#typedArray(address, shape);
    return (shape.isLibrary && this.#collection(address, shape)) || this.#instance(address, shape);
  }

  #instance(address: number, { name, fields }: DebuggedShape): object {
    // The fields of a function are what it has captured, and an error has one that only the library reads.
    const shown = name === "Function" ? [] : fields.filter(([key]) => key !== "$hasCause");
    return this.#filled(instanceOf(name), (object) => {
      for (const [key, offset, representation] of shown)
        define(object, key, this.#value(this.load(address + offset, representation), representation));
    });
  }

  /** These classes of firmware/typescript/library keep their keys and their values in two arrays. */
  #collection(address: number, { name, fields }: DebuggedShape): object | undefined {
    const boxesIn = (field: string): readonly bigint[] => {
      const offset = fields.find(([key]) => key === field)?.[1];
      const array = offset === undefined ? HOLE : this.#word(address + offset);
      return array === HOLE ? [] : this.#boxes(array);
    };
    const each = (keys: string, values: string, add: (key: unknown, value: unknown) => void): void => {
      const boxes = boxesIn(values);
      for (const [at, key] of boxesIn(keys).entries())
        if (key !== BigInt(HOLE)) add(this.#box(key), this.#box(boxes[at] ?? 0n));
    };
    if (name === "Map")
      return this.#filled(new Map(), (map) => each("keyList", "valueList", map.set.bind(map)));
    if (name === "Set")
      return this.#filled(new Set(), (set) => each("keyList", "valueList", set.add.bind(set)));
    if (name !== "Dictionary") return undefined;
    return this.#filled({}, (object) =>
      each("$keys", "$values", (key, value) => define(object, `${key}`, value)),
    );
  }

  #typedArray(address: number, { name, typedArray }: DebuggedShape): unknown {
    const Elements = Reflect.get(globalThis, name) as Uint8ArrayConstructor;
    if (typedArray === "owner") return new Elements(this.#bytes(address));
    return new Elements(this.#bytes(this.#word(address)), this.#word(address + 8), this.#word(address + 4));
  }

  #boxes(array: number): readonly bigint[] {
    const length = this.#word(array + 4);
    return length === 0 ? [] : [...new BigUint64Array(this.#bytes(this.#word(array)), 0, length)];
  }

  #bytes(object: number): ArrayBuffer {
    return new Uint8Array(this.#memory.buffer, object, this.#word(object - 4)).slice().buffer;
  }

  #word(address: number): number {
    return this.#memory.getUint32(address, true);
  }

  #filled<Copy>(copy: Copy, fill: (copy: Copy) => void): Copy {
    this.#unfilled.push(() => fill(copy));
    return copy;
  }
}

/** Returns an empty object that a debugger shows under the name of a class. */
function instanceOf(name: string): object {
  return name === "Object" ? {} : Object.create({ [Symbol.toStringTag]: name });
}

/** An assignment would treat the key `__proto__` as the prototype. */
export function define(object: object, key: string, value: unknown): void {
  Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
}
