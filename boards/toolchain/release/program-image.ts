/** Reads from the firmware of a C program what it is for. firmware/component/image/tardigrade-firmware.h leaves the marks. */
import { TardigradeError } from "../../../protocols/error.ts";
import { PRODUCT_BOARD } from "./targets.ts";

export interface ProgramImage {
  readonly name: string;
  readonly version: string;
  /** The name under which a board with this firmware reports, such as "cold-room@m3". */
  readonly board: string;
  readonly hasApp: boolean;
  readonly bytes: Uint8Array;
}

const MCUBOOT_MAGIC = 0x96f3b83d;
const MCUBOOT_HEADER_BYTES = 32;
const MCUBOOT_LIST_MAGIC = 0x6907;
const MACROS = { product: "TARDI_PRODUCT_NAME", version: "TARDI_FIRMWARE_VERSION" } as const;

/** Returns undefined unless the firmware has exactly one such text. */
export function markedText(file: Buffer, mark: keyof typeof MACROS): string | undefined {
  const found = file.toString("latin1").matchAll(new RegExp(`tardigrade ${mark}=([ -~]*)\0`, "g"));
  const texts = [...new Set(Array.from(found, ([, text]) => text))];
  return texts.length === 1 ? texts[0] : undefined;
}

/** `path` names the file in messages. Throws UPDATE_BOARD. */
export function readProgramImage(file: Buffer, path: string): ProgramImage {
  const unfit = (problem: string): TardigradeError =>
    new TardigradeError("UPDATE_BOARD", `${path} ${problem}`);
  const [, processor, app] = /(@[a-z\d]+)\0tardigrade app (\d+|none)\./.exec(file.toString("latin1")) ?? [];
  if (processor === undefined)
    throw unfit(
      "takes no updates itself, or is encrypted or compressed. Export the component with --trust, and build the firmware again. For an ESP32, name it with --board.",
    );
  const required = (mark: keyof typeof MACROS, member: string, example: string): string => {
    const text = markedText(file, mark);
    if (text !== undefined) return text;
    throw unfit(`does not name exactly one ${mark}. Set port.${member} = ${MACROS[mark]}("${example}").`);
  };
  const name = required("product", "name", "cold-room");
  const version = required("version", "firmware_version", "1.0.0");
  if (!PRODUCT_BOARD.test(name + processor))
    throw unfit(`is for the product "${name}". A product's name has 1 to 18 characters from a-z, 0-9 and -.`);
  const isForMcuboot = file.readUInt32LE() === MCUBOOT_MAGIC;
  // The linker drops this text with the rest of firmware/ports/vendor/mcuboot.c.
  if (isForMcuboot !== file.includes("tardi_mcuboot cannot open"))
    throw unfit(
      isForMcuboot
        ? "could not confirm itself after its trial. Set port.firmware = &tardi_mcuboot."
        : "has no header for MCUboot. Name the file that imgtool has signed, such as zephyr.signed.bin.",
    );
  const length = isForMcuboot ? mcubootBytes(file) : file.length;
  if (length === undefined) throw unfit("is cut short or damaged. Build and sign it again.");
  return { name, version, board: name + processor, hasApp: app !== "none", bytes: file.subarray(0, length) };
}

/** Returns the length without what `imgtool --pad` adds. That padding would confirm the image before its trial. */
function mcubootBytes(file: Buffer): number | undefined {
  if (file.length < MCUBOOT_HEADER_BYTES) return undefined;
  const listAt = file.readUInt16LE(8) + file.readUInt16LE(10) + file.readUInt32LE(12);
  if (listAt + 4 > file.length || file.readUInt16LE(listAt) !== MCUBOOT_LIST_MAGIC) return undefined;
  const length = listAt + file.readUInt16LE(listAt + 2);
  return length <= file.length ? length : undefined;
}
