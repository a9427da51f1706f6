/** An exported component inside a bare-metal program (test/fixtures/component/board.c), under QEMU. */

import { randomBytes } from "node:crypto";
import { type WifiBoard, wifiBoard } from "../../../boards/definitions/targets.ts";
import { buildAppComponent, buildBaseComponent } from "../../../boards/toolchain/component/app-component.ts";
import { MACHINES, type Machine, machineImage } from "../component/programs.ts";
import { type QemuBoard, qemuBoard } from "./qemu-board.ts";
import type { TargetOptions } from "./target.ts";

/** These follow machine.ld and board.c. */
export const RAM_AT = 0x10_0000;
export const FLASH_AT = 0x20_0000;
const PINS_AT = FLASH_AT + 0x4000;
const ADC_AT = FLASH_AT + 0x5000;
const CLOCK_AT = FLASH_AT + 0x6000;
const USED_RAM_BYTES = 0x2_0000;

const images = new Map<string, Promise<Uint8Array>>();

/** With a public key in `trusted`, the board takes updates. */
export async function componentTarget(
  machine: Machine,
  { app, series = [] }: TargetOptions,
  trusted?: string,
  board?: string,
): Promise<QemuBoard> {
  const key = `${machine} ${app} ${trusted} ${board}`;
  const image =
    images.get(key) ??
    buildAppComponent(app, "cmake", { key: trusted, board: wifiBoard(board) }).then(({ files }) =>
      machineImage(machine, files, ["board.c"]),
    );
  images.set(key, image);
  return targetOf(machine, image, series);
}

/** Returns the program of an ESP32-C3's base, which has no app and no key. */
export function baseProgram(): Promise<Uint8Array> {
  const board = wifiBoard("esp32-c3") as WifiBoard;
  const image =
    images.get("base") ??
    buildBaseComponent("cmake", { board }).then(({ files }) => machineImage("rv32imc", files, ["board.c"]));
  images.set("base", image);
  return image;
}

export async function targetOf(
  machine: Machine,
  image: Promise<Uint8Array>,
  series: NonNullable<TargetOptions["series"]>,
): Promise<QemuBoard> {
  const channels = series.map((words, channel) => ({
    offset: ADC_AT + 256 * channel,
    bytes: new Uint8Array(Uint16Array.of(words.length, ...words).buffer),
  }));
  return qemuBoard({
    name: machine,
    command: MACHINES[machine].command,
    parts: [{ offset: 0, bytes: Uint8Array.from(await image) }, ...channels],
    atPowerOn: [{ offset: RAM_AT, bytes: Uint8Array.from(randomBytes(USED_RAM_BYTES)) }],
    pinsAt: PINS_AT,
    clockAt: CLOCK_AT,
  });
}
