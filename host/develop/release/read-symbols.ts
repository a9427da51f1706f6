/** Makes the table of a C program's functions and lines. The addr2line of the user's toolchain reads the DWARF. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { markedText } from "../../../boards/toolchain/release/program-image.ts";
import type { ProgramSymbols } from "../../../boards/toolchain/release/program-symbols.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { type ElfFile, type ElfFunction, readElf } from "./elf-file.ts";

type Frame = readonly [name: string, file: string, line: number];

const READERS: Readonly<Record<ElfFile["machine"], readonly string[]>> = {
  arm: ["arm-none-eabi-addr2line", "arm-zephyr-eabi-addr2line"],
  riscv: ["riscv64-unknown-elf", "riscv64-zephyr-elf", "riscv32-esp-elf", "riscv-none-elf"].map(
    (prefix) => `${prefix}-addr2line`,
  ),
  other: [],
};
const OUTPUT_BYTES_MAX = 500 * 1024 * 1024;
/** Zephyr's ELF file lies one folder below its build's cache. */
const CACHE_LEVELS = [".", "..", "../.."];

/** Throws FILE_UNREADABLE, or ARGUMENT with what the build or this computer lacks. */
export function readSymbols(path: string): ProgramSymbols {
  const { file, elf, buildId } = checkedElf(path);
  // Each instruction begins at an even address, except on a computer.
  const step = elf.machine === "other" ? 1 : 2;
  const addressesOf = ({ address, bytes }: ElfFunction): number[] =>
    Array.from({ length: Math.ceil(bytes.length / step) }, (_, index) => address + step * index);
  const found = framesAt(path, elf, elf.functions.flatMap(addressesOf));
  const texts = new Map<string, number>();
  const sites = new Map<string, number>([["[]", 0]]);
  const numberIn = (all: Map<string, number>, key: string): number => all.getOrInsert(key, all.size);
  const marks = new Map<number, number>();
  const names = new Map<number, number>();
  for (const one of elf.functions) {
    for (const address of addressesOf(one)) {
      const site = checkedFrames(one, found.get(address)).flatMap(([name, source, line]) => [
        numberIn(texts, name),
        numberIn(texts, source),
        line,
      ]);
      marks.set(address, numberIn(sites, JSON.stringify(site)));
      names.getOrInsert(one.address, site.at(-3) as number);
    }
    marks.getOrInsert(one.address + one.bytes.length, 0);
  }
  const runs = [...marks].sort(([a], [b]) => a - b).filter(([, site], at, all) => site !== all[at - 1]?.[1]);
  const returns: Record<number, number[]> = {};
  for (const [returnsTo, target] of elf.machine === "arm" ? elf.functions.flatMap(thumbCalls) : []) {
    const name = names.get(target);
    if (name === undefined) continue;
    returns[name] ??= [];
    returns[name].push(returnsTo);
  }
  return {
    buildId,
    version: markedText(file, "version"),
    texts: [...texts.keys()],
    sites: Array.from(sites.keys(), (key): number[] => JSON.parse(key)),
    steps: runs.map(([address], at) => address - (runs[at - 1]?.[0] ?? 0)),
    runs: runs.map(([, site]) => site),
    returns,
  };
}

function checkedElf(path: string): {
  readonly file: Buffer;
  readonly elf: ElfFile;
  readonly buildId: string;
} {
  const file = statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path) : Buffer.alloc(0);
  let elf: ElfFile | undefined;
  try {
    elf = readElf(file);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  if (elf === undefined)
    throw new TardigradeError(
      "FILE_UNREADABLE",
      `${path} is not a whole ELF file. Name the file that your linker has written, such as build/zephyr/zephyr.elf.`,
    );
  if (!elf.hasLines || elf.functions.length === 0)
    throw new TardigradeError(
      "ARGUMENT",
      `${path} has no lines. Compile with -g, and do not strip the file.`,
    );
  if (elf.buildId === undefined)
    throw new TardigradeError(
      "ARGUMENT",
      `${path} has no build id that its crashes could name. Link with -Wl,--build-id, and add this to the linker script: .note.gnu.build-id : { tardi_build_id = .; KEEP(*(.note.gnu.build-id)) } > FLASH`,
    );
  return { file, elf, buildId: elf.buildId };
}

/**
 * The DWARF of a function that the linker has dropped begins at address 0, where many chips have their flash. So it can
 * overlay a real function, which then keeps only the name from the symbol table. A name of C++ cannot be compared.
 */
function checkedFrames({ name }: ElfFunction, frames: readonly Frame[] = []): readonly Frame[] {
  const plain = (text: string): string => text.split(".")[0] as string;
  const outermost = frames.at(-1)?.[0] ?? "??";
  const isOwn = name.startsWith("_Z") ? outermost !== "??" : plain(outermost) === plain(name);
  return isOwn ? frames.map(([own, file, line]) => [plain(own), file, line]) : [[plain(name), "", 0]];
}

function framesAt(path: string, elf: ElfFile, addresses: readonly number[]): ReadonlyMap<number, Frame[]> {
  const found = new Map<number, Frame[]>();
  const lines = readerOutput(path, elf, addresses).split(/\r?\n/);
  let frames: Frame[] = [];
  for (let at = 0; at + 1 < lines.length; at += 1) {
    const text = lines[at] as string;
    if (/^0x[\da-f]+$/.test(text)) {
      frames = [];
      found.set(Number(text), frames);
      continue;
    }
    at += 1;
    const [, file = "", line = "0"] =
      /([^/\\]+):(\d+)(?: \(discriminator \d+\))?$/.exec(lines[at] ?? "") ?? [];
    frames.push([text.replace(/(?<=\w)\(.*$/, ""), file, Number(line)]);
  }
  return found;
}

function readerOutput(path: string, { machine }: ElfFile, addresses: readonly number[]): string {
  const readers = [...readerOfBuild(path), ...READERS[machine], "llvm-addr2line", "addr2line"];
  const input = addresses.map((address) => `0x${address.toString(16)}\n`).join("");
  const args = ["-a", "-f", "-i", "-C", "-e", resolve(path)];
  for (const reader of readers) {
    const { status, stdout } = spawnSync(reader, args, {
      input,
      encoding: "utf8",
      maxBuffer: OUTPUT_BYTES_MAX,
    });
    if (status === 0) return stdout;
  }
  throw new TardigradeError(
    "ARGUMENT",
    `None of these programs could read ${path}: ${readers.join(", ")}. Add your toolchain's folder bin to PATH.`,
  );
}

/** An SDK's toolchain is seldom on PATH, but CMake has noted where it is. */
function readerOfBuild(path: string): readonly string[] {
  const cache = CACHE_LEVELS.map((level) => join(dirname(path), level, "CMakeCache.txt")).find(existsSync);
  const text = cache === undefined ? "" : readFileSync(cache, "utf8");
  return /^CMAKE_ADDR2LINE:FILEPATH=(.*addr2line(?:\.exe)?)\r?$/m.exec(text)?.slice(1) ?? [];
}

/** Decodes each BL (encoding T1 in the Armv7-M manual). Data that looks like one does no harm, since nothing returns there. */
function thumbCalls({ address, bytes }: ElfFunction): (readonly [returnsTo: number, target: number])[] {
  const calls: (readonly [number, number])[] = [];
  for (let at = 0; at + 4 <= bytes.length; at += 2) {
    const [high, low] = [bytes.readUInt16LE(at), bytes.readUInt16LE(at + 2)];
    if ((high & 0xf800) !== 0xf000 || (low & 0xd000) !== 0xd000) continue;
    const sign = (high >> 10) & 1;
    const bit = (place: number): number => ((low >> place) & 1) ^ sign ^ 1;
    const offset =
      (-sign << 24) | (bit(13) << 23) | (bit(11) << 22) | ((high & 0x3ff) << 12) | ((low & 0x7ff) << 1);
    calls.push([address + at + 4, address + at + 4 + offset]);
  }
  return calls;
}
