/**
 * A USB socket for the tutorials. The `tardi` under test finds a board where Linux shows it: in /dev and /sys/class/tty,
 * or as a drive in /run/media. So these folders are replaced, in a mount namespace of their own.
 */
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { systemSerial } from "../../../host/io/devices/serial.ts";
import type { ByteStream, SerialPortInfo } from "../../../host/io/seams.ts";
import { PtyPair } from "../pty-pair.ts";

export const DRIVES = "/run/media";
const MACHINE_DEVICES = "/run/machine-devices";
const PORT = "/dev/ttyACM0";
const DESCRIPTION = "/sys/class/tty/ttyACM0";

const MOUNTS = `set -e
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /sys/class/tty
mkdir ${DRIVES} ${MACHINE_DEVICES}
mount --rbind /dev ${MACHINE_DEVICES}
mount -t tmpfs tmpfs /dev
for name in fd null ptmx pts random shm stderr stdin stdout urandom zero; do ln -s ${MACHINE_DEVICES}/$name /dev; done
exec "$@"`;

/** Returns the arguments of `unshare` that run a command with a network and a socket of its own. */
export function withOwnSocket(command: readonly string[]): string[] {
  const asRoot = process.getuid?.() === 0 ? [] : ["--map-root-user"];
  return [...asRoot, "--net", "--mount", "sh", "-c", MOUNTS, "sh", ...command];
}

export interface UsbSocket {
  /** The board's end of the serial port. */
  readonly stream: ByteStream;
  /** Makes the port appear, also under its stable name if it has one. */
  show(info: Omit<SerialPortInfo, "path">): void;
  close(): Promise<void>;
}

export async function openUsbSocket(): Promise<UsbSocket> {
  if (!existsSync(MACHINE_DEVICES)) throw new Error("A board needs the namespace of withOwnSocket().");
  const pair = new PtyPair();
  await pair.plug();
  const stream = await systemSerial().open(pair.board, { baudRate: 115_200 });
  return {
    stream,
    show({ vendorId, productId, manufacturer, serialNumber, stablePath }) {
      symlinkSync(pair.host, PORT);
      if (stablePath !== undefined) {
        mkdirSync(dirname(stablePath), { recursive: true });
        symlinkSync(PORT, stablePath);
      }
      mkdirSync(`${DESCRIPTION}/device`, { recursive: true });
      // A device is listed once it has its vendor, so that comes last.
      const files = { idProduct: productId, manufacturer, serial: serialNumber, idVendor: vendorId };
      for (const [name, text] of Object.entries(files))
        if (text !== undefined) writeFileSync(`${DESCRIPTION}/device/${name}`, text);
    },
    async close() {
      stream.close();
      await pair.close();
      rmSync(PORT, { force: true });
    },
  };
}
