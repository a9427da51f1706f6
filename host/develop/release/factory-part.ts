/** Collects what a blank board with a radio needs besides a release's update: a boot loader, or a whole firmware. */
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { WifiBoard } from "../../../boards/definitions/targets.ts";
import type { FactoryPart } from "../../../boards/toolchain/release/build.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import type { Base } from "../vendor/base-file.ts";

const TABLE = { address: 0x8000, end: 0x9000 };
/** The other chips that we support have their boot loader at 0. */
const CLASSIC_LOADER_ADDRESS = 0x1000;

export interface BuiltFirmware {
  readonly bytes: Uint8Array;
  /** The file of the firmware in the SDK's build folder, or the base that it was made from. */
  readonly from: string | Base;
}

/** Throws FILE_UNREADABLE. */
export async function factoryPartOf(board: WifiBoard, { bytes, from }: BuiltFirmware): Promise<FactoryPart> {
  if (board.sdk === "pico-sdk") return { board: board.name, bytes };
  if (typeof from !== "string") return { board: board.name, bytes: from.loader };
  const read = (path: string): Promise<Buffer> =>
    readFile(join(dirname(from), path)).catch((cause: unknown) => {
      throw new TardigradeError(
        "FILE_UNREADABLE",
        `--factory needs ${path} beside ${from}. Name the firmware in ESP-IDF's build folder.`,
        { cause },
      );
    });
  const flash = Buffer.alloc(TABLE.end, 0xff);
  const [loader, table] = [
    await read("bootloader/bootloader.bin"),
    await read("partition_table/partition-table.bin"),
  ];
  const address = board.name === "esp32" ? CLASSIC_LOADER_ADDRESS : 0;
  if (address + loader.length > TABLE.address || table.length > TABLE.end - TABLE.address)
    throw new TardigradeError(
      "BUILD_SIZE",
      "--factory needs a project that has its partition table at 0x8000.",
    );
  flash.set(loader, address);
  flash.set(table, TABLE.address);
  return { board: board.name, bytes: flash };
}
