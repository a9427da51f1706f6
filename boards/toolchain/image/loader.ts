/** What a board that takes updates is flashed with, beside base and app (firmware/ports/bare/update). */

import { join } from "node:path";
import { slotImage } from "../../../protocols/manifest.ts";
import { firstBootRecord } from "../../definitions/boot-record.ts";
import type { FlashRegion, NativeDefinition } from "../../definitions/definition.ts";
import { reportedName } from "../../definitions/layouts.ts";
import { cached, digestOf } from "../cache/cache.ts";
import { TOOLCHAIN_DIGEST } from "../cache/own-digest.ts";
import { prebuiltBase } from "../prebuilt.ts";
import { chipFlags, sealBoot2 } from "../slot/chip.ts";
import { chipInputs, portFolder, sources } from "../slot/module.ts";
import { type FlashPart, type NativeImage, placeOf, updateDefines, updateRegions } from "../slot/slot.ts";
import { sizesOf } from "../slot/stats.ts";
import { armTools } from "../to-c/tools.ts";
import { CFLAGS, LDFLAGS, link, ramBytes } from "./gcc.ts";

const LOADER_BYTES_MAX = 4096;

export async function loaderParts(
  board: NativeDefinition,
  { base, app }: { readonly base: FlashPart; readonly app: FlashPart },
  key: string,
): Promise<readonly FlashPart[]> {
  const loader =
    prebuiltBase(`${reportedName(board)}-loader`, loaderRecipe(board).digest) ?? (await buildLoader(board));
  const { image, ...parts } = slotImage({ base: base.bytes, app: app.bytes });
  const record = firstBootRecord(key, parts);
  return [
    loader,
    ...board.flash.metadata.map(({ offset }) => ({ offset, bytes: record })),
    { offset: (updateRegions(board).slots[0] as FlashRegion).offset, bytes: image },
  ];
}

export function loaderRecipe(board: NativeDefinition) {
  const { flash } = board;
  const { RAM_ADDRESS, RAM_BYTES } = placeOf(board).symbols;
  // The port's flash.c names the journal, which the loader leaves alone.
  const defines = { ...updateDefines(board), JOURNAL_ADDRESS: 0, JOURNAL_BYTES: 0 };
  const symbols = {
    ...{ FLASH_ADDRESS: flash.address + flash.base.offset, FLASH_BYTES: LOADER_BYTES_MAX },
    ...{ RAM_ADDRESS, RAM_BYTES, STACK_BYTES: board.stackBytes },
  };
  const digest = digestOf([
    JSON.stringify([CFLAGS, LDFLAGS, defines, symbols]),
    ...sources(["common", "update", board.port]),
  ]);
  return { defines, symbols, digest };
}

export async function buildLoader(board: NativeDefinition): Promise<NativeImage> {
  const tools = await armTools();
  const { port } = board;
  const { defines, symbols, digest } = loaderRecipe(board);
  const own = [
    `${port}/flash.c`,
    `update/${port}-start.c`,
    "update/loader.c",
    "update/record.c",
    "common/crc32.c",
  ];
  const inputs = [...chipInputs(board), ...own.map((name) => join(portFolder(), name))];
  const key = digestOf(["loader", tools.version, digest, TOOLCHAIN_DIGEST]);
  const [bytes, nm] = (await cached(key, ["image.bin", "nm.txt"], async (folder) => {
    await link(
      tools,
      folder,
      inputs,
      join(portFolder(), port, "base.ld"),
      defines,
      symbols,
      chipFlags(board),
    );
    await sealBoot2(board, folder);
  })) as [Uint8Array<ArrayBuffer>, Uint8Array];
  return {
    offset: board.flash.base.offset,
    bytes,
    flashBytes: bytes.length,
    ramBytes: ramBytes(nm, symbols.RAM_ADDRESS, "ram_end"),
    sizes: sizesOf(new TextDecoder().decode(nm), "loader", [], board.ram),
  };
}
