/**
 * Writes a Pico's Wi-Fi settings and reads its status. Passwords go to the board's flash, and into no file.
 */
import {
  boardNamed,
  type FlashRegion,
  type NativeDefinition,
} from "../../../boards/definitions/definition.ts";
import { writeUf2 } from "../../../boards/flashers/uf2-drive.ts";
import { checkWifiPlace, encodeWifiSettings } from "../../../boards/flashers/wifi-settings.ts";
import { uf2OfParts } from "../../../boards/toolchain/image/uf2.ts";
import { TardigradeError } from "../../../protocols/error.ts";
import { WIFI_PORT } from "../../config/sections/wifi-port.ts";
import { wifiKey } from "../../io/devices/wifi-listener.ts";
import { systemSecrets } from "../../io/secrets.ts";
import { onlyFlasherOf } from "../flash/drive-lock.ts";
import {
  type BoardChoice,
  type Computer,
  type FlashTarget,
  flashTarget,
  noBoardAt,
  openSoon,
  usbBoard,
} from "../usb-boards.ts";
import { settledStatus } from "./status.ts";

export interface PicoChoice extends BoardChoice {
  /** The default is "pico". */
  readonly board?: string;
}

export interface WifiSetOptions extends PicoChoice {
  readonly network: string;
  readonly gateway: string;
  readonly tls: boolean;
}

/** A gateway may still hold a password of 43 characters, which 0.5.0 or earlier has generated. */
const DEVICE_PASSWORD = /^(?:[A-Za-z\d]{20}|[\w-]{43})$/;

/**
 * `askPasswords` returns the password of the network and that of the device. The result finds the board's
 * port once it has restarted.
 */
export async function savePicoWifi(
  device: string,
  options: WifiSetOptions,
  computer: Computer,
  askPasswords: () => Promise<readonly string[]>,
): Promise<FlashTarget["port"]> {
  const { network, tls } = options;
  const [, host = "", port = WIFI_PORT] = /^([^:]*)(?::(\d+))?$/.exec(options.gateway) ?? [];
  const place = { device, network, host, port: Number(port), tls };
  checkWifiPlace(place);
  const target = await targetOf(options, computer);
  const [password = "", secret = ""] = await askPasswords();
  if (!DEVICE_PASSWORD.test(secret.trim()))
    throw new TardigradeError(
      "ARGUMENT",
      `A Pico W needs a generated device password, which has 20 characters. Create one on the gateway with \`tardi device add ${device}\`.`,
    );
  await target.write(
    encodeWifiSettings({ ...place, password, key: wifiKey(systemSecrets().hash(secret.trim())) }),
  );
  return target.port;
}

export async function picoWifiStatus(
  port: string | undefined,
  computer: Computer,
): Promise<"online" | "resting"> {
  const board = await usbBoard(computer, port);
  if (board === undefined) throw noBoardAt(port);
  return settledStatus(await openSoon(computer, board), computer.clock);
}

export async function erasePicoWifi(options: PicoChoice, computer: Computer): Promise<void> {
  await (await targetOf(options, computer)).write();
}

/** Finds the board. Its `write` replaces the sector of the settings, and erases it if there are none. */
async function targetOf({ board = "pico", ...choice }: PicoChoice, computer: Computer) {
  const pico = boardNamed(board) as Required<NativeDefinition>;
  const sector = pico.flash.wifi as FlashRegion;
  const target = await flashTarget(computer, { ...choice, boardId: pico.uf2.boardId, title: pico.title });
  const write = async (bytes: Uint8Array = new Uint8Array(sector.bytes).fill(0xff)): Promise<void> => {
    const drive = await target.drive();
    await using _flasher = await onlyFlasherOf(drive.path);
    await writeUf2(drive, "wifi.uf2", uf2OfParts(pico, [{ offset: sector.offset, bytes }]), () => {});
  };
  return { port: target.port, write };
}
