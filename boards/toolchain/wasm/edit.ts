/**
 * Inserts bytes into a WebAssembly module and keeps its sizes right (core specification, section 5.5). No
 * function changes its index, so the module's names and its source map remain usable.
 */

export interface Insertion {
  /** The offset in the plain module before which the bytes go. */
  readonly at: number;
  readonly bytes: readonly number[];
  /** So many bytes at that offset are replaced. */
  readonly removed?: number;
}

export interface AddedFunction {
  readonly type: readonly number[];
  /** Its locals and its instructions, with their end. */
  readonly body: readonly number[];
}

export interface Additions {
  /** Instructions for the bodies of functions. */
  readonly code: readonly Insertion[];
  /** Encoded entries that are appended to their sections. */
  readonly globals?: readonly (readonly number[])[];
  readonly exports?: readonly (readonly number[])[];
  /** They get the indexes behind those of the module's functions. */
  readonly functions?: readonly AddedFunction[];
  /** Exports of functions that get another index. */
  readonly redirected?: ReadonlyMap<string, number>;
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
const TYPES = 1;
const FUNCTIONS = 3;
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

export function signed(value: number): number[] {
  const [rest, low] = [Math.floor(value / 128), value - 128 * Math.floor(value / 128)];
  return rest === (low < 64 ? 0 : -1) ? [low] : [low | 128, ...signed(rest)];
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

/** Returns the locals and the instructions of each function. */
export function bodiesOf(wasm: Uint8Array): Uint8Array[] {
  const count = sectionsOf(wasm).find(({ id }) => id === CODE)?.count;
  let at = count?.end ?? 0;
  return Array.from({ length: count?.value ?? 0 }, () => {
    const size = readUnsigned(wasm, at);
    at = size.end + size.value;
    return wasm.subarray(size.end, at);
  });
}

/** Returns the offset behind the last function. */
export function codeEndOf(wasm: Uint8Array): number {
  return sectionsOf(wasm).find(({ id }) => id === CODE)?.end ?? 0;
}

function sectionsOf(wasm: Uint8Array): { id: number; size: Read; count: Read; end: number }[] {
  const sections = [];
  for (let at = HEADER_BYTES; at < wasm.length;) {
    const size = readUnsigned(wasm, at + 1);
    const end = size.end + size.value;
    sections.push({ id: wasm[at] as number, size, count: readUnsigned(wasm, size.end), end });
    at = end;
  }
  return sections;
}

function editsOf(wasm: Uint8Array, additions: Additions): Edit[] {
  const { code, globals = [], exports = [], functions = [], redirected } = additions;
  const sections = sectionsOf(wasm);
  const firstType = sections.find(({ id }) => id === TYPES)?.count.value ?? 0;
  const appended: Readonly<Record<number, readonly (readonly number[])[]>> = {
    [TYPES]: functions.map(({ type }) => type),
    [FUNCTIONS]: functions.map((_, index) => unsigned(firstType + index)),
    [GLOBALS]: globals,
    [EXPORTS]: exports,
    [CODE]: functions.map(({ body }) => [...unsigned(body.length), ...body]),
  };
  return sections.flatMap(({ id, size, count, end }) => {
    const entries = appended[id];
    if (entries === undefined) return [];
    const edits = resized(size, [
      raised(count, entries.length),
      ...(id === CODE ? bodyEdits(wasm, count, code) : []),
      ...(id === EXPORTS && redirected ? exportEdits(wasm, count, redirected) : []),
      { at: end, removed: 0, bytes: entries.flat() },
    ]);
    if (id !== EXPORTS || sections.some((one) => one.id === GLOBALS)) return edits;
    const content = [...unsigned(globals.length), ...globals.flat()];
    return [
      { at: size.at - 1, removed: 0, bytes: [GLOBALS, ...unsigned(content.length), ...content] },
      ...edits,
    ];
  });
}

function exportEdits(wasm: Uint8Array, count: Read, redirected: ReadonlyMap<string, number>): Edit[] {
  let at = count.end;
  return Array.from({ length: count.value }, () => {
    const name = readUnsigned(wasm, at);
    // The export's kind lies between its name and its index.
    const index = readUnsigned(wasm, name.end + name.value + 1);
    at = index.end;
    const other = redirected.get(Buffer.from(wasm.subarray(name.end, name.end + name.value)).toString());
    return other === undefined ? [] : [raised(index, other - index.value)];
  }).flat();
}

function bodyEdits(wasm: Uint8Array, count: Read, code: readonly Insertion[]): Edit[] {
  const waiting = code.toSorted((a, b) => a.at - b.at);
  let [at, next] = [count.end, 0];
  return Array.from({ length: count.value }, () => {
    const size = readUnsigned(wasm, at);
    at = size.end + size.value;
    const inside: Edit[] = [];
    for (; (waiting[next]?.at ?? at) < at; next += 1)
      inside.push({ removed: 0, ...(waiting[next] as Insertion) });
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
