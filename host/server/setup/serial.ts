/** Our own boards at serial ports and Wi-Fi modules. */

import type { Config } from "../../config/load.ts";
import type { Core } from "../../core/core.ts";
import { createBackoff } from "../../core/policy/backoff.ts";
import { REOPEN } from "../../gateway/devices/links/serial-link.ts";
import type { Machine } from "../machine/machine.ts";
import type { WifiParts } from "./wifi.ts";

export async function serialOptions(
  { serial, wifi }: Config,
  parts: WifiParts & { readonly core: Core; readonly machine: Machine },
) {
  if (serial.length === 0 && wifi === undefined) return {};
  const links = serial.map(({ port, baud, device }) => ({ port, baudRate: baud, device }));
  const ports = await parts.machine.connections.serialPorts(serial);
  const wired = {
    ports,
    links,
    backoff: createBackoff({ core: parts.core, random: parts.machine.random }, REOPEN),
  };
  return { serial: wifi ? await (await import("./wifi.ts")).withWifi(wired, wifi, parts) : wired };
}
