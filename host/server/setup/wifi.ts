/** The gateway's section `wifi`: each of its devices gets a serial link, whose port is its connection. */

import type { AccessControl } from "../../access/access-control.ts";
import type { Config } from "../../config/load.ts";
import type { SerialOptions } from "../../gateway/devices/links/serial-links.ts";
import { WifiListener, wifiKey } from "../../io/devices/wifi-listener.ts";
import type { Clock, Logger } from "../../io/seams.ts";

/** About what a module carries at 115,200 baud, between its commands. The link's patience follows from it. */
const BAUD = 57_600;
/** Anybody may call, so each reason is logged at most so often. */
const REFUSAL_MS = 60_000;

export interface WifiParts {
  readonly access: AccessControl;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly closers: (() => unknown)[];
}

export async function withWifi(
  serial: SerialOptions,
  { devices, ...address }: NonNullable<Config["wifi"]>,
  { access, clock, logger, closers }: WifiParts,
): Promise<SerialOptions> {
  const reasonOf = (device: string): string => {
    if (!devices.includes(device))
      return "its id is not in wifi.devices, or it uses TLS and wifi.tls is false";
    return access.isDevice(device)
      ? `${device} sent the wrong password; give the board the current one with \`tardi wifi set\``
      : `${device} has no password; make one with \`tardi device add\``;
  };
  const toldMs = new Map<string, number>();
  const listener = new WifiListener({
    ...address,
    clock,
    keyOf: (device) => {
      const hash = devices.includes(device) ? access.deviceHash(device) : undefined;
      return hash === undefined ? undefined : wifiKey(hash);
    },
    onRefused: (device) => {
      const reason = reasonOf(device);
      if (clock.monotonicMs() - (toldMs.get(reason) ?? Number.NEGATIVE_INFINITY) < REFUSAL_MS) return;
      toldMs.set(reason, clock.monotonicMs());
      logger.warn(`a board on Wi-Fi was refused: ${reason}`);
    },
  });
  await listener.listen();
  closers.unshift(() => listener.close());
  const links = devices.map((device) => ({ device, port: `wifi:${device}`, baudRate: BAUD, isProven: true }));
  return {
    ...serial,
    links: [...serial.links, ...links],
    ports: {
      list: () => serial.ports.list(),
      open: (path, options) => {
        const link = links.find(({ port }) => port === path);
        return link === undefined ? serial.ports.open(path, options) : listener.accept(link.device);
      },
    },
  };
}
