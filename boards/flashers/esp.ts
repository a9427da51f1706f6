/** Flashes any image onto a chip of the ESP32 family, by Espressif's esptool-js, and compares its MD5. */
import { hash } from "node:crypto";
import type { ESPLoader } from "esptool-js/bundle.js";
import { isTardigradeError, TardigradeError } from "../../protocols/error.ts";
import { type Importer, importBeside } from "../package-files.ts";
import { type FlashPort, type FlashProgress, flashFailed, hex } from "./flash-port.ts";

const SECTOR_BYTES = 0x1000;
const IMAGE_MAGIC = 0xe9;
const CHIP_ID_AT = 12;
/** Where the second-stage boot loader is, by chip. */
const LOADER_ADDRESSES = [0, 0x1000, 0x2000];
const PARTITION_TABLE = { address: 0x8000, magic: Buffer.of(0xaa, 0x50) };
const BAUD_RATE = 460_800;
/** A busy computer or a poor cable causes timeouts. Further attempts keep the boot ROM's own rate. */
const ATTEMPTS = 3;
const SAFE_BAUD_RATE = 115_200;

export interface EspImage {
  readonly bytes: Buffer;
  readonly address: number;
}

export interface EspOptions {
  readonly baudRate?: number | undefined;
  /** Chips with USB of their own are known by these, and are reset in another way. */
  readonly usb?: { readonly usbVendorId: number; readonly usbProductId: number } | undefined;
  /** Erases the whole flash first. */
  readonly erase?: boolean | undefined;
  /** Finds esptool-js, which the package for gateways lacks. */
  readonly load?: Importer;
  readonly progress: FlashProgress;
  /** Gets the MAC address of the chip before anything is written. */
  readonly onAddress?: ((mac: string) => void) | undefined;
}

/** An image with a partition table says where it belongs; any other needs `address`. */
export function espImage(bytes: Buffer, address: number | undefined): EspImage {
  if (bytes.length === 0) throw flashFailed("The file is empty.");
  const hasTableFrom = (start: number) =>
    bytes
      .subarray(PARTITION_TABLE.address - start)
      .subarray(0, 2)
      .equals(PARTITION_TABLE.magic);
  const found = address ?? LOADER_ADDRESSES.find(hasTableFrom);
  if (found === undefined)
    throw flashFailed(
      'The image has no partition table that would say where it belongs. Take the "factory" or "merged" one, or give --address: an app is usually at 0x10000.',
    );
  if (found % SECTOR_BYTES !== 0)
    throw flashFailed(
      `Address ${hex(found)} is not a multiple of 0x1000, so flashing would erase the data before it.`,
    );
  return { bytes, address: found };
}

/** Returns false for an image that cannot start on an erased chip. */
export function hasBootLoader({ address }: EspImage): boolean {
  return LOADER_ADDRESSES.includes(address);
}

/** Resolves to the chip's name. Throws FLASH_FAILED. */
export async function flashByEsptool(
  port: FlashPort,
  images: readonly EspImage[],
  options: EspOptions,
): Promise<string> {
  for (let attempt = 1; ; attempt += 1) {
    const baudRate = options.baudRate ?? (attempt === 1 ? BAUD_RATE : SAFE_BAUD_RATE);
    try {
      return await flashOnce(port, images, { ...options, baudRate });
    } catch (cause) {
      if (isTardigradeError(cause)) throw cause;
      if (attempt === ATTEMPTS)
        throw flashFailed(
          `Writing to ${port.path} was interrupted ${ATTEMPTS} times. Use a better cable, without a hub.`,
          cause,
        );
      options.progress("trying again", 0);
    }
  }
}

/** An error that is not ours is a timeout or a damaged packet. */
async function flashOnce(
  port: FlashPort,
  images: readonly EspImage[],
  options: EspOptions & { readonly baudRate: number },
): Promise<string> {
  const { load = importBeside } = options;
  const library = load("esptool-js/bundle.js", () => import("esptool-js/bundle.js"));
  const { ESPLoader, Transport } = await library.catch((cause: unknown) => {
    throw new TardigradeError("DEPENDENCY_MISSING", "To flash an ESP32, run `npm install esptool-js`.", {
      cause,
    });
  });
  const silent = (): void => {};
  const transport = Object.assign(new Transport(webSerialPort(port, options.usb ?? {})), { trace: silent });
  const terminal = { clean: silent, write: silent, writeLine: silent };
  const loader = new ESPLoader({ transport, terminal, baudrate: options.baudRate });
  try {
    await loader.main().catch((cause: unknown) => {
      // The library has tried seven times to reach a chip, so only one that has answered is worth more.
      if (loader.chip !== undefined || isTardigradeError(cause)) throw cause;
      throw flashFailed(
        `No ESP32 answers at ${port.path}. \`tardi ports\` lists the ports. If it is the right one, hold BOOT while you press EN, and repeat. After such a flash, press EN alone to start the board.`,
        cause,
      );
    });
    options.onAddress?.(await loader.chip.readMac(loader));
    for (const image of images) await checkFit(loader, image);
    if (options.erase) {
      options.progress("erasing", 0);
      await loader.eraseFlash();
    }
    for (const image of images) await writeAndVerify(loader, image, options.progress);
    await restart(port, loader, images.length > 0);
    return loader.chip.CHIP_NAME;
  } finally {
    await transport.disconnect();
  }
}

async function restart(port: FlashPort, loader: ESPLoader, hasWritten: boolean): Promise<void> {
  try {
    // The library's reset only lets EN go.
    await port.setLines({ dtr: false, rts: true });
    await loader.after("hard_reset");
  } catch (cause) {
    if (!hasWritten) throw cause;
    throw flashFailed(
      `The image is written and verified, but ${port.path} failed while the board was reset. Press EN to start the board.`,
      cause,
    );
  }
}

async function checkFit(loader: ESPLoader, { bytes, address }: EspImage): Promise<void> {
  const { CHIP_NAME, IMAGE_CHIP_ID } = loader.chip;
  const header = bytes.subarray(bytes.findIndex((byte) => byte !== 0xff));
  const isProgram = header[0] === IMAGE_MAGIC && header.length >= CHIP_ID_AT + 2;
  if (isProgram && IMAGE_CHIP_ID !== undefined && header.readUInt16LE(CHIP_ID_AT) !== IMAGE_CHIP_ID)
    throw flashFailed(`The image was built for another chip. Use the image for the ${CHIP_NAME}.`);
  const size = await loader.detectFlashSize();
  if (size !== undefined && address + bytes.length > loader.flashSizeBytes(size))
    throw flashFailed(
      `The image ends at ${hex(address + bytes.length)}, beyond the end of the flash. Use an image for this board's ${size} of flash.`,
    );
}

async function writeAndVerify(
  loader: ESPLoader,
  { bytes, address }: EspImage,
  progress: FlashProgress,
): Promise<void> {
  await loader.writeFlash({
    fileArray: [{ data: bytes, address }],
    ...{ flashMode: "keep", flashFreq: "keep", flashSize: "keep", eraseAll: false, compress: true },
    reportProgress: (_file: number, written: number, total: number) => progress("writing", written / total),
  });
  progress("verifying", 0);
  const answer = await loader.flashMd5sum(address, bytes.length);
  // The ROM answers in hexadecimal digits, which the library encodes once more.
  const md5 = loader.IS_STUB ? answer : Buffer.from(answer, "hex").toString();
  if (md5 !== hash("md5", bytes))
    throw flashFailed(
      "The flash does not hold what was written. Give the board a supply of 500 mA, disconnect what is wired to it, and try again.",
    );
}

/** As much of the Web Serial API as the library uses. */
function webSerialPort(port: FlashPort, info: object): object {
  let lines = { dtr: false, rts: false };
  let stop = (): void => {};
  return {
    getInfo: () => info,
    setBaudRate: (baudRate: number) => port.setBaudRate(baudRate),
    setSignals({ dataTerminalReady: dtr = lines.dtr, requestToSend: rts = lines.rts }) {
      lines = { dtr, rts };
      return port.setLines(lines);
    },
    open({ baudRate }: { readonly baudRate: number }) {
      Object.assign(this, {
        readable: new ReadableStream<Uint8Array>({
          start(controller) {
            stop = port.onData((bytes) => controller.enqueue(bytes));
          },
          cancel: () => stop(),
        }),
        writable: new WritableStream<Uint8Array>({ write: (bytes) => void port.write(bytes) }),
      });
      return port.setBaudRate(baudRate);
    },
    close: () => stop(),
  };
}
