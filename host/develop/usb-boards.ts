/** Picos at their own USB cable: finding one, sending it to its boot loader, and following it over resets. */

import {
  chooseDrive,
  type DriveFolders,
  findDrives,
  readDrive,
  type Uf2Drive,
} from "../../boards/flashers/uf2-drive.ts";
import { RP2040, RP2350 } from "../../boards/flashers/uf2-file.ts";
import { TardigradeError } from "../../protocols/error.ts";
import { systemClock } from "../io/clock.ts";
import { type openWithLines, systemSerial } from "../io/devices/serial.ts";
import { portsNamed, usbName } from "../io/devices/serial-names.ts";
import type { ByteStream, Clock, SerialPortInfo, SerialPorts } from "../io/seams.ts";

const LINK_BAUD = 115_200;
/** As firmware/ports/bare/rp2/usb.c has it. */
const BOOT_LOADER_BAUD = 1200;
/** For a drive or a port to appear; Windows first looks for a driver. */
const APPEAR_MS = 20_000;
const LOOK_MS = 100;
/** The boards by the USB product id of their base. `boardId` is what the boot loader's drive calls itself. */
const PRODUCTS = new Map([
  ["000a", { title: "Pico", board: "pico", boardId: RP2040.boardId }],
  ["0009", { title: "Pico 2", board: "pico2", boardId: RP2350.boardId }],
]);

/** The machine that boards are plugged into. */
export interface Computer {
  readonly ports: SerialPorts;
  readonly clock: Clock;
  readonly folders?: DriveFolders;
  /** Opens a port together with the lines that reset an ESP32. The default is the system's. */
  readonly openWithLines?: typeof openWithLines;
}

export interface BoardChoice {
  readonly drive?: string | undefined;
  readonly port?: string | undefined;
}

export interface FlashTarget {
  /** The USB port of a board that is not in its boot loader yet. */
  readonly running?: string;
  /** Takes a running board out of service, so it comes after whatever else may fail. */
  drive(): Promise<Uf2Drive>;
  /** The board's USB port, once it runs again. */
  port(): Promise<string>;
}

export function thisComputer(): Computer {
  return { ports: systemSerial(), clock: systemClock() };
}

/** The board that was named, or one in its boot loader, or the only one that runs. Throws FLASH_DRIVE. */
export async function flashTarget(
  computer: Computer,
  { boardId, title, ...choice }: BoardChoice & { readonly boardId: string; readonly title: string },
): Promise<FlashTarget> {
  const { folders, ports, clock } = computer;
  const drives = (): readonly Uf2Drive[] =>
    (choice.drive === undefined ? findDrives(folders) : [readDrive(choice.drive) ?? []].flat()).filter(
      (drive) => drive.boardId === boardId,
    );
  const present = drives().map(({ path }) => path);
  const isInBootLoader = choice.port === undefined && (choice.drive !== undefined || present.length > 0);
  const running = isInBootLoader ? undefined : await usbBoard(computer, choice.port);
  if (choice.port !== undefined && running === undefined) throw noBoardAt(choice.port);
  const plugged = await usbBoards(ports);
  // A board of the other type would be left in its boot loader.
  const product = PRODUCTS.get(plugged.find((board) => usbName(board) === running)?.productId ?? "");
  if (product !== undefined && product.boardId !== boardId)
    throw new TardigradeError(
      "FLASH_DRIVE",
      `The board at ${running} is a ${product.title}. Use --board ${product.board}.`,
    );
  const others = plugged.map(usbName).filter((name) => name !== running);
  const port = () =>
    awaited(clock, async () => {
      const found = (await usbBoards(ports))
        .map(usbName)
        .find((name) => (running ? name === running : !others.includes(name)));
      if (found !== undefined) return found;
      throw new TardigradeError(
        "SERIAL_OPEN",
        "No USB port appeared after the flash. Check that the board has an app (`tardi flash`), and " +
          "try it without a hub; `tardi ports` lists the connected boards.",
      );
    });
  if (running === undefined) {
    const drive = chooseDrive({
      boardId,
      title,
      ...(folders && { folders }),
      ...(choice.drive === undefined ? {} : { path: choice.drive }),
    });
    return { drive: async () => drive, port };
  }
  const drive = async () => {
    // The board may leave before the port is quite open; then the drive comes all the same.
    const refusal = await ports.open(running, { baudRate: BOOT_LOADER_BAUD }).then(
      (stream) => stream.close(),
      (error: unknown) => error,
    );
    return awaited(clock, async () => {
      const found = drives().find(({ path }) => !present.includes(path));
      if (found !== undefined) return found;
      throw (
        refusal ??
        new TardigradeError(
          "FLASH_DRIVE",
          `${running} was restarted into its boot loader, but no ${boardId} drive appeared. If the system ` +
            "does not mount drives automatically, mount it and give its folder with --drive.",
        )
      );
    });
  };
  return { running, drive, port };
}

/** `usb:NUMBER` of the board at that port, or of the only one. Undefined for none, and for an adapter. */
export async function usbBoard({ ports }: Computer, port: string | undefined): Promise<string | undefined> {
  const boards = await usbBoards(ports);
  const names = (port === undefined ? boards : await portsNamed(port, boards)).map(usbName);
  if (names.length <= 1) return names[0];
  throw new TardigradeError(
    "ARGUMENT",
    `${names.length} boards are plugged in: ${names.join(", ")}. Name one with --port.`,
  );
}

export function noBoardAt(port = "a USB port"): TardigradeError {
  return new TardigradeError(
    "SERIAL_OPEN",
    `No Pico with an app is at ${port}; \`tardi ports\` lists what is plugged in.`,
  );
}

/** A port that has just appeared belongs to root for a moment. */
export function openSoon({ ports, clock }: Computer, port: string): Promise<ByteStream> {
  return awaited(clock, () => ports.open(port, { baudRate: LINK_BAUD }));
}

/** A board's link. A USB port goes away with each reset of its board; this stream outlives that. */
export async function openLink(computer: Computer, port: string): Promise<ByteStream> {
  const name = await usbBoard(computer, port);
  if (name === undefined) return computer.ports.open(port, { baudRate: LINK_BAUD });
  const data = new Set<(bytes: Uint8Array) => void>();
  const drains = new Set<() => void>();
  const closes = new Set<(error?: Error) => void>();
  let current: ByteStream;
  let isClosed = false;
  const end = (error?: Error): void => {
    for (const listener of closes) listener(error);
  };
  const follow = (stream: ByteStream): void => {
    current = stream;
    stream.onData((bytes) => {
      for (const listener of data) listener(bytes);
    });
    stream.onDrain(() => {
      for (const listener of drains) listener();
    });
    stream.onClose((lost) => {
      const again = async () =>
        isClosed ? end() : follow(await computer.ports.open(name, { baudRate: LINK_BAUD }));
      awaited(computer.clock, again).catch(() => end(lost));
    });
    if (isClosed) stream.close();
    // The end of a frame, by which the board tells us from a terminal.
    else stream.write(Uint8Array.of(0));
  };
  follow(await openSoon(computer, name));
  const adding =
    <Listener>(listeners: Set<Listener>) =>
    (listener: Listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    };
  return {
    write: (bytes) => current.write(bytes),
    onData: adding(data),
    onDrain: adding(drains),
    onClose: adding(closes),
    close: () => {
      isClosed = true;
      current.close();
    },
  };
}

/** Windows names its driver's maker, not the board's. Flashing by the button needs no list. */
export async function usbBoards(ports: SerialPorts): Promise<readonly SerialPortInfo[]> {
  return (await ports.list().catch(() => [])).filter(
    ({ vendorId, productId = "", manufacturer = "" }) =>
      vendorId === "2e8a" && PRODUCTS.has(productId) && ["Tardigrade", "Microsoft"].includes(manufacturer),
  );
}

/** Tries for APPEAR_MS, then rejects as the last try did. */
async function awaited<Found>(clock: Clock, find: () => Promise<Found>): Promise<Found> {
  const endMs = clock.monotonicMs() + APPEAR_MS;
  for (;;) {
    try {
      return await find();
    } catch (error) {
      if (clock.monotonicMs() >= endMs) throw error;
      await new Promise<void>((resolve) => clock.alarm(LOOK_MS, resolve));
    }
  }
}
