/** Connects the section `firmata` to this machine's serial ports. */
import type { Static } from "typebox";
import { createBackoff } from "../../../core/policy/backoff.ts";
import { johnnyFive, loadFirmata } from "../../../io/devices/firmata.ts";
import { portsFor } from "../../../io/devices/serial.ts";
import type { StartParts } from "../../feature-api/declaration.ts";
import { REOPEN } from "../links/serial-link.ts";
import type { FirmataSection } from "./config.ts";
import { FirmataSource } from "./firmata-source.ts";

/** A missing package stops the start, as for serial ports. */
export async function firmataSource(
  boards: Static<typeof FirmataSection>,
  parts: Pick<StartParts<never>, "core" | "random">,
): Promise<FirmataSource> {
  const ports = await portsFor(boards);
  await loadFirmata();
  const bindings = boards.map(({ baud, ...board }) => ({ ...board, baudRate: baud }));
  return new FirmataSource(bindings, { ports, driver: johnnyFive(), backoff: createBackoff(parts, REOPEN) });
}
