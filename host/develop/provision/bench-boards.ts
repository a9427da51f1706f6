/** Finds the boards that are plugged in at the bench, and tells them apart. */
import { findDrives, readDrive } from "../../../boards/flashers/uf2-drive.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { openWithLines } from "../../io/devices/serial.ts";
import { portsNamed, usbName } from "../../io/devices/serial-names.ts";
import { flashEspParts } from "../flash/flash-image.ts";
import { espPortOf, type ReleaseTarget } from "../release/flash-release.ts";
import { picoBehind } from "../release/release-image.ts";
import { type BoardChoice, type Computer, usbBoard, usbBoards } from "../usb-boards.ts";

const LOOK_MS = 250;
/** A reset takes a board's USB port away for less than this. */
export const UNPLUGGED_MS = 1000;

export function pause({ clock }: Computer, ms: number = LOOK_MS): Promise<void> {
  return new Promise((resolve) => void clock.alarm(ms, resolve));
}

/** Returns the boot loaders' drives first, and then the ports of the boards that run. */
export async function pluggedBoards(
  target: ReleaseTarget,
  computer: Computer,
): Promise<readonly BoardChoice[]> {
  const pico = picoBehind(target.board);
  if (pico === undefined) {
    const port = espPortOf(target);
    const listed = await portsNamed(port, await computer.ports.list().catch(() => []));
    return listed.length > 0 ? [{ port }] : [];
  }
  if (target.port !== undefined)
    return [(await usbBoard(computer, target.port)) ?? []].flat().map((port) => ({ port }));
  const drives =
    target.drive === undefined ? findDrives(computer.folders) : [readDrive(target.drive) ?? []].flat();
  return [
    ...drives.filter(({ boardId }) => boardId === pico.uf2.boardId).map(({ path }) => ({ drive: path })),
    ...(await usbBoards(computer.ports)).map((board) => ({ port: usbName(board) })),
  ];
}

/**
 * Returns `usb:NUMBER` for a Pico, and the MAC address for an ESP32, which is reset for that. A Pico in its boot loader
 * does not say who it is.
 */
export async function serialOf(target: ReleaseTarget, computer: Computer): Promise<string | undefined> {
  if (picoBehind(target.board)) return target.port;
  let address: string | undefined;
  const onAddress = (mac: string): void => {
    address = mac;
  };
  await flashEspParts([], { ...target, port: espPortOf(target), onAddress, progress: () => {} }, computer);
  return address;
}

/** Returns what serialOf() says of the board that has told a gateway this chip id (firmware/ports/vendor/esp-idf.c). */
export function serialOfChip(board: string, chipId: string): string {
  if (picoBehind(board)) return `usb:${chipId}`;
  const bytes = (chipId.toLowerCase().match(/../g) ?? []).reverse();
  // A chip with a radio for IEEE 802.15.4 has two more bytes in the middle of its address.
  return (board === "esp32-c6" ? bytes.toSpliced(3, 2) : bytes.slice(0, 6)).join(":");
}

/**
 * Runs `work` with a computer that opens no port once the board has been unplugged, and rejects then. The next ESP32
 * gets the same port, and must not get this one's password.
 */
export async function whilePlugged<Result>(
  target: ReleaseTarget,
  computer: Computer,
  work: (guarded: Computer) => Promise<Result>,
): Promise<Result> {
  const isPlugged = async (): Promise<boolean> => (await pluggedBoards(target, computer)).length > 0;
  // A Pico's port has its serial number as its name. And a port on the network is not listed.
  if (picoBehind(target.board) || !(await isPlugged())) return work(computer);
  const unplugged = new TardigradeError("SERIAL_LOST", "The board was unplugged.");
  let isOver = false;
  const unlessOver =
    <Arguments extends unknown[], Opened>(open: (...all: Arguments) => Promise<Opened>) =>
    (...all: Arguments): Promise<Opened> =>
      isOver ? Promise.reject(unplugged) : open(...all);
  const { ports, clock } = computer;
  const guarded = {
    ...computer,
    ports: { list: () => ports.list(), open: unlessOver(ports.open.bind(ports)) },
    openWithLines: unlessOver(computer.openWithLines ?? openWithLines),
  };
  const watch = async (): Promise<never> => {
    for (let seenMs = clock.monotonicMs(); !isOver && clock.monotonicMs() - seenMs <= UNPLUGGED_MS;) {
      await pause(computer);
      if (await isPlugged()) seenMs = clock.monotonicMs();
    }
    throw unplugged;
  };
  try {
    return await Promise.race([work(guarded), watch()]);
  } finally {
    isOver = true;
  }
}
