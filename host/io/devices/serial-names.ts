/** Says which port a name means. A person may give a path, a symbolic link, macOS's /dev/cu.* or `usb:NUMBER`. */
import { realpath } from "node:fs/promises";
import { TardigradeError } from "../../../protocols/error.ts";
import type { SerialPortInfo, SerialPorts } from "../seams.ts";

const USB = /^usb:/i;

/** Returns a name for a port that is the same at every socket and on every system. A Pico's has its chip's id. */
export function usbName({ serialNumber, path }: SerialPortInfo): string {
  return serialNumber === undefined ? path : `usb:${serialNumber}`;
}

/** Returns those of the ports that have this name. Cheap adapters can share one serial number. */
export async function portsNamed(
  name: string,
  ports: readonly SerialPortInfo[],
): Promise<readonly SerialPortInfo[]> {
  // A name that is no file, such as COM4, has no other spelling.
  const target = USB.test(name) ? name : await realpath(name).catch(() => name);
  const spellings = [name, target].map(comparable);
  return ports.filter((port) =>
    [port.path, port.stablePath ?? port.path, usbName(port)].some((own) =>
      spellings.includes(comparable(own)),
    ),
  );
}

/** Returns the path to open. Throws SERIAL_OPEN for a `usb:NUMBER` that not exactly one port has. */
export async function pathOfPort(name: string, ports: Pick<SerialPorts, "list">): Promise<string> {
  if (!USB.test(name)) return name;
  const paths = (await portsNamed(name, await ports.list())).map(({ path }) => path);
  if (paths.length === 1) return paths[0] as string;
  throw new TardigradeError(
    "SERIAL_OPEN",
    paths.length === 0
      ? `${name} is not plugged in; \`tardi ports\` lists the serial numbers of connected boards.`
      : `${paths.join(" and ")} have the same serial number, ${name}; name one by its path.`,
    { context: { component: "serial", operation: "open", port: name } },
  );
}

/** macOS has each port as /dev/cu.* and /dev/tty.*, and lists the second. Windows also writes COM10 as \\.\COM10. */
function comparable(name: string): string {
  return name
    .toLowerCase()
    .replace(/^\/dev\/cu\./, "/dev/tty.")
    .replace(/^\\\\\.\\/, "");
}
