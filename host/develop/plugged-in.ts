/** Lists the serial ports of this machine, and the boards that wait in their boot loader. */
import { findDrives, type Uf2Drive } from "../../boards/flashers/uf2-drive.ts";
import { systemSerial } from "../io/devices/serial.ts";
import type { SerialPortInfo } from "../io/seams.ts";

export interface PluggedIn {
  readonly serial: readonly SerialPortInfo[];
  readonly drives: readonly Uf2Drive[];
}

export async function listPluggedIn(): Promise<PluggedIn> {
  return { serial: await systemSerial().list(), drives: findDrives() };
}
