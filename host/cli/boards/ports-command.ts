/** `tardi ports`: what is plugged into this machine, and the path to write into tardigrade.yaml. */
import { listPluggedIn, type PluggedIn } from "../../develop/plugged-in.ts";
import { print, printJson, table } from "../../terminal/output.ts";

type Port = PluggedIn["serial"][number];

export async function portsCommand(options: { readonly json?: boolean }): Promise<void> {
  const { serial, drives } = await listPluggedIn();
  if (options.json) return printJson({ serial, drives });
  print(serialText(serial));
  if (drives.length > 0) print(`\n${drivesText(drives)}`);
}

/** Boards that wait in their boot loader to be flashed. */
export function drivesText(drives: PluggedIn["drives"]): string {
  const rows = drives.map(({ path, boardId, model }) => [path, boardId, model || "–"]);
  return table(["boot loader drive", "board", "model"], rows);
}

/** The stable path is the one to configure: ttyACM0 is whatever was plugged in first. */
export function serialText(ports: PluggedIn["serial"]): string {
  if (ports.length === 0) {
    return "No serial port was found. Connect a board with a data cable, not a charging cable. In a container, pass the device through.";
  }
  const rows = ports.map((port) => [
    port.path,
    plugged(port),
    usbId(port),
    port.serialNumber ?? "–",
    port.stablePath ?? "–",
  ]);
  return table(["port", "plugged in", "usb id", "serial number", "stable path"], rows);
}

function plugged({ manufacturer, product }: Port): string {
  const words = [manufacturer, product].filter((word) => word !== undefined);
  return words.length === 0 ? "–" : words.join(" ");
}

function usbId({ vendorId, productId }: Port): string {
  return vendorId === undefined ? "–" : `${vendorId}:${productId ?? "?"}`;
}
