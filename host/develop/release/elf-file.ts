/** Reads the code, the functions and the build id of a little-endian ELF file. The System V ABI gives the layouts. */
import { hexOf } from "../../../protocols/bytes.ts";
import { BUILD_ID_BYTES } from "../../../protocols/program-fault.ts";

export interface ElfFunction {
  readonly name: string;
  readonly address: number;
  readonly bytes: Buffer;
}

export interface ElfFile {
  readonly machine: "arm" | "riscv" | "other";
  readonly hasLines: boolean;
  /** They are sorted by address. Of several names for one address, only one is kept. */
  readonly functions: readonly ElfFunction[];
  /** This is the id that the program reports. It is absent unless the symbol tardi_build_id points to the linker's note. */
  readonly buildId: string | undefined;
}

interface Section {
  readonly nameAt: number;
  readonly type: number;
  readonly address: number;
  readonly bytes: Buffer;
  readonly link: number;
}

const MAGIC = Buffer.from("\x7fELF", "latin1");
const MACHINES: Readonly<Record<number, ElfFile["machine"]>> = { 40: "arm", 243: "riscv" };
const SYMBOL_TABLE = 2;
const FUNCTION = 2;
/** The offsets and sizes of a file's header, of a section's header and of a symbol, for 32 and for 64 bits. */
const LAYOUTS = {
  1: { word: 4, sectionsAt: 32, countsAt: 46, symbolBytes: 16, valueAt: 4, infoAt: 12 },
  2: { word: 8, sectionsAt: 40, countsAt: 58, symbolBytes: 24, valueAt: 8, infoAt: 4 },
} as const;

/** Returns undefined for any other file. Throws a RangeError for one that is cut short. */
export function readElf(file: Buffer): ElfFile | undefined {
  const layout = LAYOUTS[file[4] as 1 | 2];
  if (!file.subarray(0, 4).equals(MAGIC) || layout === undefined || file[5] !== 1) return undefined;
  const { word, sectionsAt, countsAt, symbolBytes, valueAt, infoAt } = layout;
  const wordAt = (bytes: Buffer, at: number): number => bytes.readUIntLE(at, Math.min(word, 6));
  const sections = Array.from({ length: file.readUInt16LE(countsAt + 2) }, (_, index): Section => {
    const at = wordAt(file, sectionsAt) + index * file.readUInt16LE(countsAt);
    const offset = wordAt(file, at + 8 + 2 * word);
    return {
      nameAt: file.readUInt32LE(at),
      type: file.readUInt32LE(at + 4),
      address: wordAt(file, at + 8 + word),
      bytes: file.subarray(offset, offset + wordAt(file, at + 8 + 3 * word)),
      link: file.readUInt32LE(at + 8 + 4 * word),
    };
  });
  const machine = MACHINES[file.readUInt16LE(18)] ?? "other";
  const table = sections.find(({ type }) => type === SYMBOL_TABLE);
  const functions = new Map<number, ElfFunction>();
  let buildId: string | undefined;
  for (let at = 0; table !== undefined && at < table.bytes.length; at += symbolBytes) {
    const name = textIn(sections[table.link], table.bytes.readUInt32LE(at));
    const section = sections[table.bytes.readUInt16LE(at + infoAt + 2)];
    const value = wordAt(table.bytes, at + valueAt);
    const size = wordAt(table.bytes, at + valueAt + word);
    if (name === "tardi_build_id") buildId = idAt(sections, value);
    if (section === undefined || size === 0 || table.bytes.readUInt8(at + infoAt) % 16 !== FUNCTION) continue;
    // The lowest bit marks a Thumb function.
    const address = machine === "arm" ? value - (value % 2) : value;
    const start = address - section.address;
    functions.set(address, { name, address, bytes: section.bytes.subarray(start, start + size) });
  }
  const names = sections[file.readUInt16LE(countsAt + 4)];
  return {
    machine,
    hasLines: sections.some(({ nameAt }) => textIn(names, nameAt) === ".debug_line"),
    functions: [...functions.values()].sort((a, b) => a.address - b.address),
    buildId,
  };
}

function textIn(section: Section | undefined, at: number): string {
  return section?.bytes.toString("latin1", at, section.bytes.indexOf(0, at)) ?? "";
}

/** Reads the note as firmware/component/faults.c does. */
function idAt(sections: readonly Section[], address: number): string | undefined {
  const note = sections
    .filter((one) => one.address !== 0 && one.address <= address)
    .map((one) => one.bytes.subarray(address - one.address))
    .find((bytes) => bytes.toString("latin1", 12, 16) === "GNU\0");
  return note && hexOf(note.subarray(16, 16 + BUILD_ID_BYTES));
}
