/** Appends an app and a key to a base. firmware/component/image/first-app.c reads them. */

import { crc32 } from "../../../protocols/crc.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { keyBytes } from "../../../protocols/manifest.ts";
import { usesLargeTables } from "../../definitions/app-limits.ts";
import type { WifiBoard } from "../../definitions/targets.ts";
import type { Compilable } from "../image/image.ts";
import { relocatableImage } from "./app-image.ts";
import type { AppComponentOptions } from "./parts.ts";
import { enrolmentSeed, firmwareLabel, newFlashNumber, originCrc } from "./update-sources.ts";

const MAGIC = 0x4644_5254;
/** These are offsets in `struct first_app`. */
const AT = { crc: 4, checked: 8, imageBytes: 8, origin: 12, key: 32, seed: 64, label: 112, image: 256 };
const SECTOR_BYTES = 0x1000;
/** An ESP32 maps its flash in pages of this size, and the app must not share one with the base. */
const MMU_PAGE_BYTES = 0x1_0000;

export interface FirstAppOptions extends Pick<AppComponentOptions, "key" | "enrol"> {
  readonly board: WifiBoard;
  /** The size of the firmware's partition. */
  readonly bytesMax: number;
  readonly pageBytes?: number;
  /** The signed image from a release. Without it, the app is compiled. */
  readonly image?: Uint8Array;
}

/** Returns a whole firmware, which a release can carry too. Throws BUILD_BOARD or BUILD_SIZE. */
export async function withFirstApp(
  base: Uint8Array,
  app: Compilable,
  options: FirstAppOptions,
): Promise<Buffer> {
  const { board, key, enrol, bytesMax, pageBytes = MMU_PAGE_BYTES } = options;
  if (board.processor === undefined)
    throw new TardigradeError(
      "BUILD_BOARD",
      `The board ${board.name} has no app slots, and therefore no base.`,
    );
  if (usesLargeTables(app.wasm))
    throw new TardigradeError(
      "BUILD_BOARD",
      `${app.manifest.name} has large tables, for which a base has no room. Leave out --base, and ESP-IDF builds a firmware for this app.`,
    );
  const image = options.image ?? (await relocatableImage(board.processor, app)).bytes;
  const words = [MAGIC, 0, image.length, originCrc(app), key ? 1 : 0, enrol ? 1 : 0];
  const first = Buffer.concat([Buffer.alloc(AT.image), image]);
  for (const [index, word] of words.entries()) first.writeUInt32LE(word, 4 * index);
  if (enrol) first.set(enrolmentSeed(enrol), AT.seed);
  if (key) first.set(keyBytes(key), AT.key);
  // The label also says that the firmware takes updates.
  if (key) first.write(firmwareLabel(board.name, app), AT.label);
  first.writeUInt32LE(crc32(first.subarray(AT.checked)), AT.crc);
  const padding = Buffer.alloc((pageBytes - (base.length % pageBytes)) % pageBytes, 0xff);
  const firmware = Buffer.concat([base, padding, first]);
  if (firmware.length <= bytesMax) return firmware;
  throw new TardigradeError(
    "BUILD_SIZE",
    `The app takes ${image.length} bytes, which are ${firmware.length - bytesMax} more than the base leaves. Make the app smaller.`,
  );
}

/**
 * Returns a copy whose first app has a new origin, so that the board drops its updates even if it has had this very app
 * before. Bytes without an intact first app are returned unchanged.
 */
export function withNewOrigin(flash: Uint8Array): Buffer {
  const copy = Buffer.from(flash);
  for (let at = 0; at + AT.image <= copy.length; at += SECTOR_BYTES) {
    const first = copy.subarray(at, at + AT.image + copy.readUInt32LE(at + AT.imageBytes));
    const crc = (): number => crc32(first.subarray(AT.checked));
    if (first.readUInt32LE() !== MAGIC || first.readUInt32LE(AT.crc) !== crc()) continue;
    first.writeUInt32LE(newFlashNumber(), AT.origin);
    first.writeUInt32LE(crc(), AT.crc);
    break;
  }
  return copy;
}
