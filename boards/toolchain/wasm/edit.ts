/**
 * Inserts bytes into a WebAssembly module and keeps its sizes right (core specification, section 5.5). No
 * index changes, so the module's names and its source map remain usable.
 */

export interface Insertion {
  /** The offset in the plain module before which the bytes go. */
  readonly at: number;
  readonly bytes: readonly number[];
}

export interface Additions {
  /** Instructions for the bodies of functions. */
  readonly code: readonly Insertion[];
  /** Encoded entries that are appended to their sections. */
  readonly globals: readonly (readonly number[])[];
  readonly exports: readonly (readonly number[])[];
}

interface Edit extends Insertion {
  readonly removed: number;
}
/** An unsigned number in the module, and the offset behind it. */
interface Read {
  readonly at: number;
  readonly value: number;
  readonly end: number;
}

const HEADER_BYTES = 8;
const GLOBALS = 6;
const EXPORTS = 7;
const CODE = 10;

/** `insertions` has the format of MeterFacts. */
export function edited(wasm: Uint8Array, additions: Additions): { wasm: Uint8Array; insertions: number[] } {
  const pieces: Uint8Array[] = [];
  const insertions: number[] = [];
  let [copiedTo, notedAt] = [0, 0];
  for (const { at, removed, bytes } of editsOf(wasm, additions).sort((a, b) => a.at - b.at)) {
    pieces.push(wasm.subarray(copiedTo, at), Uint8Array.from(bytes));
    copiedTo = at + removed;
    if (bytes.length === removed) continue;
    insertions.push(at - notedAt, bytes.length - removed);
    notedAt = at;
  }
  return { wasm: Buffer.concat([...pieces, wasm.subarray(copiedTo)]), insertions };
}

export function unsigned(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) | 128, ...unsigned(Math.floor(value / 128))];
}

/** Encodes a constant that is not negative. */
export function signed(value: number): number[] {
  return value < 64 ? [value] : [(value % 128) | 128, ...signed(Math.floor(value / 128))];
}

export function readUnsigned(wasm: Uint8Array, at: number): Read {
  let [value, end] = [0, at];
  for (let scale = 1, byte = 128; byte >= 128; scale *= 128) {
    byte = wasm[end++] as number;
    value += (byte & 127) * scale;
  }
  return { at, value, end };
}

/** WebAssembly core specification, 5.5.3. The name has fewer than 128 bytes. */
export function customSection(name: string, content: Uint8Array): Uint8Array {
  const head = [0, ...unsigned(1 + name.length + content.length), name.length];
  return Buffer.concat([Uint8Array.from(head), Buffer.from(name), content]);
}

function editsOf(wasm: Uint8Array, { code, globals, exports }: Additions): Edit[] {
  let edits: Edit[] = [];
  let hasGlobals = false;
  for (let at = HEADER_BYTES; at < wasm.length; ) {
    const id = wasm[at];
    const size = readUnsigned(wasm, at + 1);
    const count = readUnsigned(wasm, size.end);
    const end = size.end + size.value;
    hasGlobals ||= id === GLOBALS;
    if (id === EXPORTS && !hasGlobals) {
      const content = [...unsigned(globals.length), ...globals.flat()];
      edits.push({ at, removed: 0, bytes: [GLOBALS, ...unsigned(content.length), ...content] });
    }
    const entries = id === GLOBALS ? globals : id === EXPORTS ? exports : undefined;
    if (entries !== undefined)
      edits.push(
        ...resized(size, [raised(count, entries.length), { at: end, removed: 0, bytes: entries.flat() }]),
      );
    if (id === CODE) edits = edits.concat(resized(size, bodyEdits(wasm, count, code)));
    at = end;
  }
  return edits;
}

function bodyEdits(wasm: Uint8Array, count: Read, code: readonly Insertion[]): Edit[] {
  const waiting = code.toSorted((a, b) => a.at - b.at);
  let [at, next] = [count.end, 0];
  return Array.from({ length: count.value }, () => {
    const size = readUnsigned(wasm, at);
    at = size.end + size.value;
    const inside: Edit[] = [];
    for (; (waiting[next]?.at ?? at) < at; next += 1)
      inside.push({ ...(waiting[next] as Insertion), removed: 0 });
    return resized(size, inside);
  }).flat();
}

/** Returns the edits, and before them the one that corrects the size of what contains them. */
function resized(size: Read, inside: readonly Edit[]): Edit[] {
  const growth = inside.reduce((sum, { bytes, removed }) => sum + bytes.length - removed, 0);
  return [raised(size, growth), ...inside];
}

function raised({ at, value, end }: Read, by: number): Edit {
  return { at, removed: end - at, bytes: unsigned(value + by) };
}
