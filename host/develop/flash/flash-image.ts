/** Flashes an image that another toolchain has built, with the flasher that suits the board. */

import { readFile, stat } from "node:fs/promises";
import { basename, extname } from "node:path";
import { isPico } from "../../../boards/definitions/definition.ts";
import { wifiBoard } from "../../../boards/definitions/targets.ts";
import {
  type EspImage,
  type EspOptions,
  espImage,
  flashByEsptool,
  hasBootLoader,
} from "../../../boards/flashers/esp.ts";
import { type FlashProgress, flashFailed } from "../../../boards/flashers/flash-port.ts";
import { parseIntelHex } from "../../../boards/flashers/intel-hex.ts";
import { AVR_FLASH_BYTES, flashByStk500 } from "../../../boards/flashers/stk500.ts";
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { checkUf2, RP2040, RP2350, type Uf2Chip } from "../../../boards/flashers/uf2-file.ts";
import { withNewOrigin } from "../../../boards/toolchain/component/first-app.ts";
import { savedText } from "../../../protocols/saved-text.ts";
import { openWithLines } from "../../io/devices/serial.ts";
import { pathOfPort, portsNamed } from "../../io/devices/serial-names.ts";
import { importOptional } from "../../io/machine/optional-package.ts";
import type { SerialPortInfo } from "../../io/seams.ts";
import { standardFirmataPath } from "../../simulation/tools/firmware/standard-firmata.ts";
import type { Progress } from "../../terminal/output.ts";
import { type Computer, flashTarget, thisComputer } from "../usb-boards.ts";
import { onlyFlasherOf } from "./drive-lock.ts";

const FIRMATA = /^(standard)?firmata$/i;
const IMAGE_BYTES_MAX = 64 * 2 ** 20;

export interface FlashImageOptions {
  readonly board: string;
  readonly drive?: string;
  readonly port?: string;
  readonly baud?: number;
  readonly address?: number;
  readonly erase?: boolean;
}

interface Job extends FlashImageOptions {
  readonly name: string;
  readonly bytes: Buffer;
  readonly progress: FlashProgress;
}

interface Flashed {
  readonly chip: string;
  /** Port or drive. */
  readonly at: string;
  readonly bytes: number;
  readonly verified: boolean;
}

const FLASHERS = [
  { boards: /^(uno|nano)$/i, extension: ".hex", flash: flashAvr },
  { boards: /^esp32/i, extension: ".bin", flash: flashEsp },
  { boards: /^(pico(-w)?|rp2040)$/i, extension: ".uf2", flash: (job: Job) => flashDrive(job, RP2040) },
  { boards: /^(pico-?2(-w)?|rp2350)$/i, extension: ".uf2", flash: (job: Job) => flashDrive(job, RP2350) },
];

/** Returns false for an app's source, if the board can run one. */
export function isImage(file: string, board: string): boolean {
  if (wifiBoard(board) && ["", ".ts"].includes(extname(file)) && !FIRMATA.test(file)) return false;
  return FLASHERS.some(
    ({ boards, extension }) =>
      extname(file).toLowerCase() === extension || (!isPico(board) && boards.test(board)),
  );
}

export async function flashImage(
  named: string,
  options: FlashImageOptions,
  progress?: Progress,
): Promise<Flashed & { readonly file: string }> {
  const flasher = FLASHERS.find(({ boards }) => boards.test(options.board));
  if (flasher === undefined)
    throw flashFailed(
      `Flashing is not supported for the board "${options.board}". Supported boards: uno, nano, esp32, pico, pico2.`,
    );
  if (options.erase && flasher.flash !== flashEsp)
    throw flashFailed(
      "--erase works for an app.ts and for an ESP32's image, but not for this file. Leave it out.",
    );
  const file = FIRMATA.test(named) ? standardFirmataPath() : named;
  if (extname(file).toLowerCase() !== flasher.extension)
    throw flashFailed(`--board ${options.board} needs a ${flasher.extension} file, which ${named} is not.`);
  if ((await stat(file)).size > IMAGE_BYTES_MAX)
    throw flashFailed(`${named} is larger than 64 MB, so it cannot be a firmware image.`);
  const name = basename(file);
  const line = progress?.(`Flashing ${name}`);
  const shown: FlashProgress = (step, share) => line?.update(`${step} ${Math.floor(100 * share)} %`);
  const job = { ...options, name, bytes: await readFile(file), progress: shown };
  return { file: name, ...(await flasher.flash(job).finally(() => line?.clear())) };
}

async function flashAvr(job: Job): Promise<Flashed> {
  const flash = parseIntelHex(savedText(job.bytes, job), AVR_FLASH_BYTES);
  using port = await openWithLines((await portOf(job)).path);
  const bytes = await flashByStk500(port, flash, { baudRate: job.baud, progress: job.progress });
  return { chip: "ATmega328", at: port.path, bytes, verified: true };
}

async function flashEsp(job: Job): Promise<Flashed> {
  return flashEspParts([espImage(job.bytes, job.address)], job);
}

/** An app on a base then replaces the updates that the board has taken. */
export async function flashEspParts(
  images: readonly EspImage[],
  job: Pick<Job, "port" | "baud" | "erase" | "progress"> & Pick<EspOptions, "onAddress">,
  computer: Computer = thisComputer(),
): Promise<Flashed> {
  const { baud: baudRate, erase, progress, onAddress } = job;
  if (erase && !images.some(hasBootLoader))
    throw flashFailed(
      "--erase would remove the boot loader, and this image has none. Take the merged image.",
    );
  const { path, vendorId, productId } = await portOf(job, computer);
  const usb = vendorId
    ? { usbVendorId: Number(`0x${vendorId}`), usbProductId: Number(`0x${productId}`) }
    : undefined;
  using port = await (computer.openWithLines ?? openWithLines)(path);
  const fresh = images.map(({ address, bytes }) => ({ address, bytes: withNewOrigin(bytes) }));
  const chip = await flashByEsptool(port, fresh, {
    baudRate,
    usb,
    erase,
    progress,
    onAddress,
    load: importOptional,
  });
  return { chip, at: path, bytes: images.reduce((sum, { bytes }) => sum + bytes.length, 0), verified: true };
}

async function flashDrive(
  { name, bytes: file, drive: path, port, progress }: Job,
  chip: Uf2Chip,
): Promise<Flashed> {
  const bytes = checkUf2(file, chip);
  const drive = await (await flashTarget(thisComputer(), { ...chip, drive: path, port })).drive();
  await using _flasher = await onlyFlasherOf(drive.path);
  await writeUf2(drive, name, bytes, (written) => progress("writing", written / bytes.length));
  return { chip: chip.title, at: drive.path, bytes: bytes.length, verified: false };
}

/** Never guessed: the only port of a box may be its Zigbee stick, which is an ESP32 as well. */
async function portOf({ port }: Pick<Job, "port">, { ports } = thisComputer()): Promise<SerialPortInfo> {
  const all = await ports.list().catch(() => []);
  if (port !== undefined) {
    const path = await pathOfPort(port, ports);
    return { ...(await portsNamed(path, all))[0], path };
  }
  const plugged = all.filter(({ vendorId }) => vendorId !== undefined).map(({ path }) => path);
  throw flashFailed(
    `Name the board's port with --port. Plugged in by USB: ${plugged.join(", ") || "nothing"}.`,
  );
}
