/** The boards that a tutorial can plug in. Each is new, and runs only what the tutorial's own command has flashed. */
import { readFileSync } from "node:fs";
import { parseIntelHex } from "../../../boards/flashers/intel-hex.ts";
import { Bme280 } from "../../../boards/parts/bme280.ts";
import { Circuit } from "../../../boards/parts/circuit.ts";
import { FLASH_BYTES, UnoMachine } from "../../../boards/simulators/uno/machine.ts";
import { runInRealTime } from "../../../boards/simulators/uno/real-time.ts";
import { systemClock } from "../../../host/io/clock.ts";
import { usbName } from "../../../host/io/devices/serial-names.ts";
import type { ByteStream } from "../../../host/io/seams.ts";
import { AVR_BOOT_LOADERS } from "../../../scripts/testing/test-programs.ts";
import { baseProgram } from "../boards/component-target.ts";
import { Desk } from "../boards/desk.ts";
import { EspRom } from "../boards/esp-rom.ts";
import { UpdatedHost } from "../component/hosted.ts";
import { writeIdfStandIn } from "../component/idf-stand-in.ts";
import { PARTITIONS } from "../component/partition-table.ts";
import { DRIVES, openUsbSocket, type UsbSocket } from "./usb-socket.ts";

type Unplug = () => unknown;
const BOARDS: Record<string, (socket: UsbSocket, tools: string) => Unplug> = {
  pico,
  "esp32-c3": esp32C3,
  uno,
};

/** `tools` is a folder on the reader's PATH. Resolves to the function that unplugs the board. */
export async function plugIn(name: string, tools: string): Promise<() => Promise<void>> {
  const board = BOARDS[name];
  if (board === undefined) throw new Error(`There is no model of the board "${name}".`);
  if (board === esp32C3) await baseProgram();
  const socket = await openUsbSocket();
  const unplug = board(socket, tools);
  return async () => {
    await unplug();
    await socket.close();
  };
}

/** The emulated chip has a BME280, and begins in its boot ROM. */
function pico({ stream, show }: UsbSocket): Unplug {
  const circuit = new Circuit([new Bme280({ sda: 16, scl: 17 })]);
  const desk = new Desk(DRIVES, { flash: new Uint8Array(0), circuit, chipId: 0xe660_5838_8326_5039n });
  const { ports } = desk.computer;
  let usb: ByteStream | undefined;
  stream.onData((bytes) => usb?.write(bytes));
  const connect = async (): Promise<void> => {
    const [info] = await ports.list();
    if (info === undefined || usb !== undefined) return;
    usb = await ports.open(usbName(info), { baudRate: 115_200 });
    usb.onData((bytes) => stream.write(bytes));
    show(info);
  };
  const timer = setInterval(() => {
    desk.step();
    void connect();
  }, Desk.STEP_MS);
  return () => clearInterval(timer);
}

/**
 * The model of the boot ROM takes the flash, and the base then starts that flash's app under QEMU. That machine has no
 * console, so the model answers there with what the base has said on its link. wifi-ports.test.ts has the real console.
 */
function esp32C3({ stream, show }: UsbSocket, tools: string): Unplug {
  writeIdfStandIn(tools, "5.5.3", "base");
  const rom = new EspRom();
  rom.serve(stream);
  let started: Promise<UpdatedHost> | undefined;
  stream.onData(async (bytes) => {
    if (!Buffer.from(bytes).includes("\ntardi-wifi app\n")) return;
    const address = PARTITIONS.find(({ label }) => label === "ota_0")?.address ?? 0;
    started ??= UpdatedHost.openBase(rom.flash.subarray(address, address + 0x4_0000));
    const { hello } = (await started).rig;
    stream.write(Buffer.from(`tardi-app: runs ${hello?.app} ${hello?.version} 0\r\n`));
  });
  show({ vendorId: "303a", productId: "1001", manufacturer: "Espressif" });
  return async () => (await started)?.board.close();
}

/** The emulated chip has Debian's boot loader, whose time passes only while it answers. */
function uno({ stream, show }: UsbSocket): Unplug {
  const loader = readFileSync(`${AVR_BOOT_LOADERS}/atmega/ATmegaBOOT_168_atmega328.hex`, "utf8");
  const said: number[] = [];
  const flash = parseIntelHex(loader, FLASH_BYTES);
  let machine = new UnoMachine({ flash, bootAddress: 0x7800, onSerial: (byte) => said.push(byte) });
  machine.advance(250_000);
  let stop: Unplug | undefined;
  stream.onData((bytes) => {
    machine.receive(bytes);
    if (stop !== undefined) return;
    machine.advance(200 * bytes.length);
    for (let before = -1; said.length > before; machine.advance(1000)) before = said.length;
    stream.write(Uint8Array.from(said.splice(0)));
    // This is STK500's request to leave the boot loader.
    if (Buffer.from(bytes).toString() !== "Q ") return;
    machine = new UnoMachine({ flash: machine.flash, onSerial: (byte) => stream.write(Uint8Array.of(byte)) });
    stop = runInRealTime(machine, systemClock());
  });
  show({ vendorId: "2341", productId: "0043", stablePath: "/dev/serial/by-id/usb-Arduino_Uno-if00" });
  return () => stop?.();
}
