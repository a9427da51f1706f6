/**
 * What the objects of a TypeScript app's heap may hold. The collector changes their addresses but nothing
 * that the app can see, so the analysis numbers the objects instead, and never frees one.
 * firmware/typescript-runtime/values.ts draws their header.
 */
import {
  anything,
  bitsIn,
  exactly,
  isPointer,
  join,
  LOOSE,
  loosened,
  objectOf,
  offsetOf,
  only,
  partOf,
  pointerTo,
  standsForMany,
  type Value,
  widen,
} from "./values.ts";

const ID = -8;
export const SIZE = -4;
export const STRING_ID = 2n;
const STORAGE_ID = 258n;
const ZERO = exactly(0);

interface Field {
  readonly width: number;
  readonly value: Value;
}
interface HeapObject {
  /** Fields never overlap. A byte that none of them has is 0. */
  readonly fields: Map<number, Field>;
  /** What was written at unknown offsets, by width. */
  readonly elements: Map<number, Value>;
  /** What a read at an unknown offset gives, by width. It holds until the object changes. */
  readonly anyElement: Map<number, Value>;
}
/** The offset is undefined if it is not known. */
type Place = readonly [object: number, offset: number | undefined];

export class Heap {
  readonly #objects = new Map<number, HeapObject>();
  readonly #bySite = new Map<string, number>();
  readonly #onChange: (hasGrown: boolean) => void;

  constructor(onChange: (hasGrown: boolean) => void) {
    this.#onChange = onChange;
  }

  /** Without a site, the allocation surely happens once. With one, an object stands for all of that site. */
  allocate(bytes: Value, id: Value, site: string | undefined): Value {
    const isText = site !== undefined && only(id) === STRING_ID;
    const key = isText ? "strings" : site && `${site} ${id.among}`;
    const size = isText ? anything(bytes.inputs) : bytes;
    let object = key === undefined ? undefined : this.#bySite.get(key);
    if (object === undefined) {
      object = 2 * (this.#objects.size + 1) + (key === undefined ? 0 : 1);
      if (key !== undefined) this.#bySite.set(key, object);
      const fields = new Map<number, Field>()
        .set(ID, { width: 4, value: id })
        .set(SIZE, { width: 4, value: size });
      const elements = new Map(isText ? [[2, anything()]] : []);
      this.#objects.set(object, { fields, elements, anyElement: new Map() });
      this.#onChange(false);
    } else this.#write([object, SIZE], 4, size, false);
    return exactly(pointerTo(object));
  }

  /** Returns what grows with an object: a string itself, or the storage of an array. */
  contentsOf(object: Value): Value[] {
    return placesOf(object, 0).map(([one]) =>
      only(this.#read([one, ID], 2)) === STRING_ID ? exactly(pointerTo(one)) : this.#read([one, 0], 4),
    );
  }

  holdsBoxes(address: Value): boolean {
    return placesOf(address, 0).some(([one]) => only(this.#read([one, ID], 2)) === STORAGE_ID);
  }

  load(address: Value, offset: number, width: number): Value {
    const value = placesOf(address, offset)
      .map((place) => this.#read(place, width))
      .reduce(join);
    return (address.objects ?? 0n) & LOOSE ? loosened(value) : value;
  }

  store(address: Value, offset: number, width: number, value: Value, isSure: boolean): void {
    for (const place of placesOf(address, offset))
      this.#write(place, width, value, isSure && only(address) !== undefined && !standsForMany(place[0]));
  }

  #read([number, offset]: Place, width: number): Value {
    const object = this.#objects.get(number) as HeapObject;
    if (offset !== undefined) return valueIn(object, offset, width);
    const value = object.anyElement.get(width) ?? valueIn(object, offset, width);
    object.anyElement.set(width, value);
    return value;
  }

  #noteChange(object: number, hasGrown: boolean): void {
    this.#objects.get(object)?.anyElement.clear();
    this.#onChange(hasGrown);
  }

  #write([object, offset]: Place, width: number, value: Value, replaces: boolean): void {
    // Of a header, only the size may change. The SDK's arrays also get the id of a typed array.
    const isAdopted = offset === ID && (only(value) ?? 0n) > STORAGE_ID;
    if (offset !== undefined && offset < 0 && !(width === 4 && (offset === SIZE || isAdopted))) return;
    const { fields, elements } = this.#objects.get(object) as HeapObject;
    const isUnknownAnyway = !replaces && width < 4 && elements.has(width) && !elements.get(width)?.among;
    if (offset === undefined || (isUnknownAnyway && offset >= 0)) {
      const before = elements.get(width);
      const after = before ? widen(before, value) : value;
      if (after === before) return;
      elements.set(width, after);
      this.#noteChange(object, true);
      return;
    }
    const before = fieldAt(fields, offset, width);
    const after = replaces ? value : widen(before, value);
    if (after === before) return;
    setField(fields, offset, { width, value: after });
    this.#noteChange(object, !replaces);
  }
}

function valueIn({ fields, elements }: HeapObject, offset: number | undefined, width: number): Value {
  let whole = offset === undefined ? ZERO : fieldAt(fields, offset, width);
  // Code that reads a word of an unknown box reads its reference.
  const add = (value: Value, own: number): void => {
    const isPart = own === width || (own === 8 && width === 4);
    whole = join(
      whole,
      isPart ? partOf(value, own === width ? 0 : (offset ?? 0) & 4, width) : loosened(value),
    );
  };
  if (offset === undefined) for (const [at, field] of fields) if (at >= 0) add(field.value, field.width);
  if (offset === undefined || offset >= 0) for (const [own, value] of elements) add(value, own);
  return whole;
}

function placesOf({ among, objects = 0n }: Value, offset: number): readonly Place[] {
  if (among) return among.filter(isPointer).map((bits) => [objectOf(bits), offsetOf(bits) + offset]);
  return bitsIn(objects & ~LOOSE).map((object) => [object, undefined]);
}

function fieldAt(fields: HeapObject["fields"], offset: number, width: number): Value {
  const own = fields.get(offset);
  if (own?.width === width) return own.value;
  let whole = ZERO;
  for (const [at, field] of overlapping(fields, offset, width)) {
    if (at <= offset && at + field.width >= offset + width) return partOf(field.value, offset - at, width);
    const from = Math.max(at, offset);
    const part = partOf(field.value, from - at, Math.min(at + field.width, offset + width) - from);
    const low = only(whole);
    const high = only(part);
    whole =
      low === undefined || high === undefined || isPointer(high)
        ? loosened(join(whole, part))
        : { ...exactly(low | (high << BigInt(8 * (from - offset)))), inputs: whole.inputs | part.inputs };
  }
  return whole;
}

/** What is left of a wider field stays as a field of its own. */
function setField(fields: HeapObject["fields"], offset: number, field: Field): void {
  const end = offset + field.width;
  for (const [at, { width, value }] of overlapping(fields, offset, field.width)) {
    fields.delete(at);
    if (at < offset) fields.set(at, { width: offset - at, value: partOf(value, 0, offset - at) });
    const left = at + width - end;
    if (left > 0) fields.set(end, { width: left, value: partOf(value, end - at, left) });
  }
  fields.set(offset, field);
}

function overlapping(fields: HeapObject["fields"], offset: number, width: number): [number, Field][] {
  const found: [number, Field][] = [];
  for (let at = offset - 7; at < offset + width; at += 1) {
    const field = fields.get(at);
    if (field !== undefined && at + field.width > offset) found.push([at, field]);
  }
  return found;
}
