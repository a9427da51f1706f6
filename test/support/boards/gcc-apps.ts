/** Builds apps with gcc, so that tests and benchmarks can compare them with our compiler's. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { NativeDefinition } from "../../../boards/definitions/definition.ts";
import type { BuiltApp } from "../../../boards/toolchain/build.ts";
import { cached, digestOf } from "../../../boards/toolchain/cache/cache.ts";
import { TOOLCHAIN_DIGEST } from "../../../boards/toolchain/cache/own-digest.ts";
import { CFLAGS, LDFLAGS, link, ROUNDING, ramBytes } from "../../../boards/toolchain/image/gcc.ts";
import { CHIPS } from "../../../boards/toolchain/slot/chip.ts";
import type { AbiEntry } from "../../../boards/toolchain/slot/module.ts";
import {
  abiEntries,
  baseKindOf,
  portFolder,
  sources,
  translated,
  WASM_RUNTIME,
} from "../../../boards/toolchain/slot/module.ts";
import type { NativeImage } from "../../../boards/toolchain/slot/slot.ts";
import { baseAddresses, placeOf, sealApp } from "../../../boards/toolchain/slot/slot.ts";
import { sizesOf } from "../../../boards/toolchain/slot/stats.ts";
import type { CrossTools } from "../../../boards/toolchain/to-c/tools.ts";
import { armTools } from "../../../boards/toolchain/to-c/tools.ts";

export async function buildAppWithGcc(board: NativeDefinition, app: BuiltApp): Promise<NativeImage> {
  const tools = await armTools();
  const { ram } = board;
  const place = placeOf(board);
  const defines = {
    ABI_ENTRIES: abiEntries(baseKindOf(app.wasm)).length,
    APP_ARENA_BYTES: app.arenaBytes,
    APP_CAPABILITIES: app.capabilities,
    APP_NAME: JSON.stringify(app.manifest.name),
    APP_VERSION: JSON.stringify(app.manifest.version),
  };
  const key = digestOf([
    "app",
    tools.version,
    JSON.stringify([CFLAGS, LDFLAGS, defines, place.symbols]),
    app.wasm,
    TOOLCHAIN_DIGEST,
    ...sources(["common", "cortex-m0plus", WASM_RUNTIME, board.port]),
  ]);
  const [bin, , nm] = (await cached(key, ["image.bin", "image.elf", "nm.txt"], async (folder) => {
    await translated(folder, app.wasm, {
      module: "app",
      arenaBytes: app.arenaBytes,
      arenaSection: ".noinit.app",
      clearedBytes: app.arenaBytes,
      checked: true,
    });
    await writeAbi(board, folder, abiEntries());
    const arithmetic = ROUNDING.map((name) => join(portFolder(), "cortex-m0plus", name));
    await linkApp(board, tools, folder, ["app.c", ...arithmetic], defines);
  })) as [Uint8Array<ArrayBuffer>, unknown, Uint8Array];
  return {
    offset: place.slot.offset,
    bytes: bin,
    flashBytes: bin.length,
    ramBytes: ramBytes(nm, place.symbols.RAM_ADDRESS, "ram_end"),
    sizes: sizesOf(new TextDecoder().decode(nm), "app", app.names, ram),
  };
}

/** Names of the base's functions at the addresses of its jump table. */
async function writeAbi(
  board: NativeDefinition,
  folder: string,
  entries: readonly AbiEntry[],
): Promise<void> {
  const addresses = baseAddresses(board);
  const lines = entries.flatMap(({ name }) => [
    `.global ${name}`,
    `.type ${name}, %function`,
    `.thumb_set ${name}, 0x${addresses.get(name)?.toString(16)} + 1`,
  ]);
  await writeFile(join(folder, "abi.s"), `.syntax unified\n.thumb\n${lines.join("\n")}\n`);
}

/** Links an app's image with its header, and writes length and CRC into it. */
async function linkApp(
  board: NativeDefinition,
  tools: CrossTools,
  folder: string,
  inputs: readonly string[],
  defines: Readonly<Record<string, string | number>>,
  flags: readonly string[] = [],
): Promise<void> {
  const all = [...inputs, "abi.s", join(portFolder(), "common/app-image.c")];
  const script = join(portFolder(), "cortex-m0plus/app.ld");
  await link(tools, folder, all, script, defines, placeOf(board).symbols, flags);
  const image = await readFile(join(folder, "image.bin"));
  sealApp(image);
  await writeFile(join(folder, "image.bin"), image);
}

/**
 * An app written in C: an image as any other, without a sandbox and with the compiler's own arithmetic. What
 * our code is measured beside; users' apps are never built so.
 */
export async function buildPeer(
  board: NativeDefinition,
  options: {
    readonly source: string;
    readonly arenaBytes: number;
    readonly capabilities: number;
    readonly flags: readonly string[];
  },
): Promise<NativeImage> {
  const tools = await armTools();
  const folder = await mkdtemp(join(tmpdir(), "tardigrade-peer-"));
  try {
    await writeAbi(
      board,
      folder,
      abiEntries("small").filter(({ name }) => name.startsWith("tardi_") || name === "app_trap"),
    );
    const defines = {
      ABI_ENTRIES: abiEntries("small").length,
      APP_ARENA_BYTES: options.arenaBytes,
      APP_CAPABILITIES: options.capabilities,
      APP_NAME: '"peer"',
      APP_VERSION: '"1.0.0"',
    };
    await linkApp(board, tools, folder, [options.source], defines, options.flags);
    const bytes = Uint8Array.from(await readFile(join(folder, "image.bin")));
    return { offset: placeOf(board).slot.offset, bytes, flashBytes: bytes.length, ramBytes: 0, sizes: [] };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Offset of a Pico's base behind boot2. */
export const IMAGE_AT = CHIPS.rp2040.boot2Bytes;
