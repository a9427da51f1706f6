/** Says what a failed Modbus request means, and what to do about it. */
import { TardigradeError } from "../../../../protocols/error.ts";
import type { MapConfig } from "./config.ts";
import type { LineSettings } from "./line.ts";
import type { Register } from "./register-map.ts";

export const ILLEGAL_ADDRESS = 2;
export const ILLEGAL_VALUE = 3;
/** The device has accepted the request, and is still working on it. */
export const ACKNOWLEDGE = 5;
/** The device has not begun the request, and asks for it again later. */
export const BUSY = 6;

/** The causes and remedies of the exception codes of the Modbus application protocol. */
const EXCEPTIONS: Readonly<Record<number, readonly [read: string, write?: string]>> = {
  1: [
    "It does not support this function: check the table in the map.",
    "It does not support this function: the value may be read-only, or the map may need alwaysWriteMultiple.",
  ],
  2: [
    "It has no such address: check the table, the type and the map's numbering.",
    "It has no such writable address: check that its manual lists the value as writable.",
  ],
  3: [
    "It does not accept a request of this length: check the type and the address.",
    "It does not accept this value: look up the allowed range, and whether its settings are locked.",
  ],
  4: ["It failed to carry out the request: look at the device's own error display."],
  5: ["It needs longer than Modbus allows, and is asked again later."],
  6: ["It is busy: check that no other program polls it, or raise pauseMs."],
  10: ["The converter has no route to this unit: check unitId and the converter's settings."],
  11: ["The converter got no answer from the unit: check unitId, its cable and the converter's baud rate."],
};

/** Returns whether an exception judges the request itself. Any other describes the device, and may pass. */
export function isLasting(exception: number): boolean {
  return exception >= 1 && exception <= ILLEGAL_VALUE;
}

/** Returns whether an exception says that the unit behind a converter cannot be reached. */
export function isUnreachable(exception: number): boolean {
  return exception === 10 || exception === 11;
}

export function unreachable(unitId: number, { name }: LineSettings, exception: number): TardigradeError {
  const message = `Unit ${unitId} at ${name} cannot be reached (exception ${exception}). ${EXCEPTIONS[exception]?.[0]}`;
  return new TardigradeError("MODBUS_SILENT", message);
}

export function refusalText(
  action: "read" | "write",
  registers: readonly Register[],
  exception: number,
  numbering: MapConfig["numbering"],
): string {
  const { table, start, entry } = registers[0] as Register;
  const [read = "Look this code up in its manual.", write = read] = EXCEPTIONS[exception] ?? [];
  const more = registers.length > 1 ? ` and ${registers.length - 1} more` : "";
  const looksModicon = numbering !== "modicon" && /^[134]\d{4}$/.test(`${entry.address}`);
  const hint =
    exception === ILLEGAL_ADDRESS && looksModicon
      ? ` If the first digit of ${entry.address} names the table, set numbering: modicon.`
      : "";
  return (
    `The device refused to ${action} ${entry.name}${more} (${table} ${entry.address}, sent as address ${start}) ` +
    `with exception ${exception}. ${action === "read" ? read : write}${hint}`
  );
}

export function adviceFor({ code }: TardigradeError, { serial, isNetwork }: LineSettings): string {
  if (code === "MODBUS_CONNECTION")
    return isNetwork
      ? "Check the address, that Modbus is turned on in the device, and that no other program holds its only connection."
      : "Check that the adapter is plugged in and that this user may open it; `tardi ports` lists the ports.";
  if (serial === undefined) return "Check unitId (often 1, 0 or 255 over TCP), or raise timeoutMs.";
  const { baud, parity, stopBits } = serial;
  return `Check the device's power, the wires A and B, unitId, and that it uses ${baud} baud 8${parity[0]?.toUpperCase()}${stopBits}.`;
}
