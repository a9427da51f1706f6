/** A Pico SDK project around an exported component, and the emulator rp2350js that runs it. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Circuit } from "../../../boards/parts/circuit.ts";
import { cacheFolder } from "../../../boards/toolchain/cache/cache.ts";
import { type ComponentFiles, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import type { TargetBoard } from "../boards/target.ts";
import { cachedOnce } from "../build-once.ts";
import { wrapStores } from "../real-rom/wrapped-stores.ts";
import { unpacked } from "./npm-packages.ts";
import { FIXTURES, keyOf, STRICT } from "./programs.ts";

export type PicoBoardName = "pico" | "pico2";

interface Core {
  PC: number;
  waiting: boolean;
  readonly registers?: Uint32Array;
  readonly regs?: { readonly r: Uint32Array };
  executeInstruction(): number;
}
interface Uart {
  onByte?: (byte: number) => void;
  readonly baudRate: number;
  feedByte(byte: number): void;
}

/** What the tests use of rp2350js, whose own types are not installed. */
export interface Chip {
  readonly core: readonly [Core, Core];
  readonly clock: {
    readonly nanos: number;
    readonly nanosToNextAlarm: number;
    tick(nanos: number): void;
    createAlarm(call: () => void): { schedule(nanos: number): void; cancel(): void };
  };
  readonly clkSys: number;
  readonly flash: Uint8Array;
  readonly sram: Uint8Array;
  readonly uart: readonly [Uart, Uart];
  readonly adc: { readonly channelValues: number[] };
  readonly gpio: readonly {
    readonly outputValue: boolean;
    readonly outputEnable: boolean;
    readonly ctrl: number;
    readonly functionSelect: number;
    setInputValue(level: boolean): void;
    addListener(listener: () => void): void;
  }[];
  readonly i2c: readonly {
    intRaw: number;
    onConnect(address: number): void;
    onWriteByte(byte: number): void;
    onReadByte(): void;
    completeConnect(isAcknowledged: boolean): void;
    completeWrite(isAcknowledged: boolean): void;
    completeRead(byte: number): void;
  }[];
  readonly spi: readonly { onTransmit(byte: number): void; completeTransmit(byte: number): void }[];
  logger: unknown;
  loadFirmware(path: string, options?: { readonly entryPc: number }): void;
  readUint8(address: number): number;
  readUint32(address: number): number;
  writeUint8(address: number, value: number): void;
  writeUint16(address: number, value: number): void;
  step(): void;
}

export interface PicoProgram {
  readonly board: PicoBoardName;
  readonly hex: string;
  readonly symbols: ReadonlyMap<string, number>;
}

export async function picoProgram(board: PicoBoardName, files: ComponentFiles): Promise<PicoProgram> {
  // Without the SDK's operator new, the build does not need Debian's C++ library of 1.5 GB.
  const project = `cmake_minimum_required(VERSION 3.13)
set(PICO_BOARD ${board})
set(PICO_NO_PICOTOOL 1)
include(${await unpacked("pico-sdk")}/pico_sdk_init.cmake)
project(program C CXX ASM)
pico_sdk_init()
add_executable(program ${join(FIXTURES, "pico-sdk-main.c")})
add_subdirectory(tardigrade)
tardigrade_add_to(program)
# The emulator does not have all instructions of the RP2350's GPIO coprocessor.
target_compile_definitions(program PRIVATE PICO_USE_GPIO_COPROCESSOR=0)
# The emulator runs both chips at 125 MHz.
target_compile_definitions(program PRIVATE SYS_CLK_HZ=125000000)
target_compile_definitions(program PRIVATE TARDI_DATA_BYTES=0x20000)
file(GLOB port tardigrade/port/*.c)
set_source_files_properties(\${port} PROPERTIES COMPILE_OPTIONS "${STRICT.join(";")}")
set_source_files_properties(\${PICO_SDK_PATH}/src/rp2_common/pico_cxx_options/new_delete.cpp PROPERTIES HEADER_FILE_ONLY ON)
set_target_properties(program PROPERTIES LINKER_LANGUAGE C)
`;
  const key = keyOf(files, project);
  const [nm] = await cachedOnce(key, ["nm.txt"], async (folder) => {
    await writeComponent(join(folder, "tardigrade"), files);
    await writeFile(join(folder, "CMakeLists.txt"), project);
    await run("cmake", ["-B", "build", "-G", "Ninja", "-DCMAKE_BUILD_TYPE=MinSizeRel"], folder);
    await run("sh", ["-c", "ninja -C build --quiet 1>&2"], folder);
    await run("arm-none-eabi-objcopy", ["-O", "ihex", "build/program.elf", "program.hex"], folder);
    await writeFile(
      join(folder, "nm.txt"),
      (await run("arm-none-eabi-nm", ["build/program.elf"], folder)).stdout,
    );
  });
  const lines = [...new TextDecoder().decode(nm).matchAll(/^(\w+) \w (\S+)$/gm)];
  const symbols = new Map(lines.map(([, address = "", name = ""]) => [name, Number.parseInt(address, 16)]));
  return { board, hex: join(cacheFolder(), key, "program.hex"), symbols };
}

const XIP_BASE = 0x1000_0000;
const STEP_NS = 1_000_000;
/** About what 115,200 baud carry in a step. */
const BYTES_A_STEP = 11;
const BUSY_STEP_NS = 2000;
const BRANCH_TO_ITSELF = 0xe7fe;
const SYSTICK_CONTROL = 0xe000_e010;
const LINK_REGISTER = 14;

/**
 * The board runs in its own time. The emulator has no flash chip behind the ROM's functions, so this answers
 * the SDK's two functions that write, and keeps what they wrote over a power cut. `onFlashBusy` is called
 * when one of them begins, and returns the milliseconds for which no code may run from flash.
 */
export async function picoSdkBoard(
  { board, hex, symbols }: PicoProgram,
  wire: (chip: Chip) => void,
  onFlashBusy: () => number = () => 0,
) {
  const emulator = await import(pathToFileURL(join(await unpacked("rp2350js"), "dist/esm/index.js")).href);
  const [erase, program] = ["flash_range_erase", "flash_range_program"].map((name) => symbols.get(name));
  const reboot = symbols.get("watchdog_reboot");
  const written = new Map<number, number>();
  const incoming: number[] = [];
  let chip: Chip;
  let earlierMs = 0;
  let busyUntilNs: number | undefined;
  const writeFlash = (core: Core, isErase: boolean): void => {
    const registers = (core.registers ?? core.regs?.r) as Uint32Array;
    const [offset = 0, second = 0, third = 0] = registers;
    for (let at = 0; at < (isErase ? second : third); at += 1) {
      const byte = isErase ? 0xff : (chip.flash[offset + at] ?? 0) & chip.readUint8(second + at);
      chip.flash[offset + at] = byte;
      written.set(offset + at, byte);
    }
    core.PC = (registers[LINK_REGISTER] ?? 0) & ~1;
  };
  /** The function's first instruction becomes a loop, so that interrupts can be taken. */
  const awaitFlash = (core: Core, pc: number): void => {
    busyUntilNs ??= chip.clock.nanos + 1e6 * onFlashBusy();
    chip.writeUint16(pc, BRANCH_TO_ITSELF);
    if (chip.clock.nanos < busyUntilNs) {
      chip.clock.tick(BUSY_STEP_NS);
      return chip.step();
    }
    busyUntilNs = undefined;
    writeFlash(core, pc === erase);
  };
  const boot = (): void => {
    chip = board === "pico" ? new emulator.RP2040() : new emulator.RP2350({ coreArch: "arm" });
    chip.logger = { debug() {}, info() {}, warn() {}, error() {} };
    chip.loadFirmware(hex, board === "pico" ? { entryPc: XIP_BASE } : undefined);
    for (const [offset, byte] of written) chip.flash[offset] = byte;
    chip.uart[0].onByte = (byte) => target.onBytes(Uint8Array.of(byte));
    if (board === "pico2") correctRp2350(chip);
    wrapStores(chip);
    wire(chip);
  };
  /** The emulator has no reset, so a new chip gets the RAM of the old one. */
  const restart = (): void => {
    const { sram } = chip;
    earlierMs = target.nowMs();
    boot();
    chip.sram.set(sram);
  };
  const step = (): void => {
    const [core] = chip.core;
    const { clock } = chip;
    for (const byte of incoming.splice(0, BYTES_A_STEP)) chip.uart[0].feedByte(byte);
    for (const endNs = clock.nanos + STEP_NS; clock.nanos < endNs;) {
      const pc = core.PC & ~1;
      if (pc === reboot) return restart();
      if (core.waiting) clock.tick(Math.min(clock.nanosToNextAlarm || STEP_NS, endNs - clock.nanos));
      else if (pc === erase || pc === program) awaitFlash(core, pc);
      else if (busyUntilNs !== undefined && pc >>> 28 === XIP_BASE >>> 28)
        throw new Error(`The code at 0x${pc.toString(16)} runs from flash while that is busy.`);
      else chip.step();
    }
  };
  const target: TargetBoard = {
    name: "pico",
    onBytes: () => {},
    write: (bytes) => void incoming.push(...bytes),
    powerOn: async () => boot(),
    powerCut: async () => {
      earlierMs = target.nowMs();
      incoming.length = 0;
    },
    reset: async () => restart(),
    nowMs: () => earlierMs + chip.clock.nanos / 1e6,
    run: async (ms, until) => {
      for (const endMs = target.nowMs() + ms; target.nowMs() < endMs && !until?.();) step();
    },
    pinLevel: (pin) => Number(chip.gpio[pin]?.outputValue),
    drivePin: (pin, level) => chip.gpio[pin]?.setInputValue(level === 1),
    close: async () => {},
  };
  return target;
}

/** The emulator has SysTick 16 bytes too high, and the overrides of the pins at an RP2040's bits. */
function correctRp2350(chip: Chip): void {
  const read = chip.readUint32.bind(chip);
  chip.readUint32 = (address) => read(address >>> 0 === SYSTICK_CONTROL ? SYSTICK_CONTROL + 16 : address);
  for (const pin of chip.gpio)
    Object.defineProperties(pin, {
      outputOverride: { get: () => (pin.ctrl >> 12) & 3 },
      outputEnableOverride: { get: () => (pin.ctrl >> 14) & 3 },
    });
}

/** Connects the simulated parts of a circuit to the chip's pins, in the chip's time. */
export function connectCircuit({ clock, gpio }: Chip, circuit: Circuit): void {
  const { time } = circuit;
  const alarm = clock.createAlarm(() => time.run(Math.max(time.dueNs, clock.nanos)));
  const rescheduled = () =>
    Number.isFinite(time.dueNs) ? alarm.schedule(time.dueNs - clock.nanos) : alarm.cancel();
  time.source = { nowNs: () => clock.nanos, rescheduled };
  circuit.board.changed = (pin, level) => gpio[pin]?.setInputValue(level === 1);
  for (const [index, pin] of gpio.entries()) {
    const wire = circuit.wireAt(index);
    if (wire === undefined) continue;
    pin.addListener(() => {
      const level = pin.outputValue ? 1 : 0;
      wire.setBoard(pin.outputEnable ? level : undefined, 1);
      pin.setInputValue(wire.level === 1);
    });
  }
}
