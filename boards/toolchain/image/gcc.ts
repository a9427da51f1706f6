/** Builds the bases, which users get prebuilt, with arm-none-eabi-gcc. The same input gives the same bytes. */

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dataRegions, type NativeDefinition } from "../../definitions/definition.ts";
import type { BuiltSystem } from "../build.ts";
import { cached, digestOf } from "../cache/cache.ts";
import { TOOLCHAIN_DIGEST } from "../cache/own-digest.ts";
import { chipFlags, sealBoot2 } from "../slot/chip.ts";
import {
  abiEntries,
  type BaseKind,
  baseKindsOf,
  isExtended,
  isUpdatable,
  portFolder,
  portInputs,
  sources,
  startedSystem,
  translated,
  WASM_RUNTIME,
  WITHOUT_APP_DATA,
  WITHOUT_BUS_DRIVERS,
  WITHOUT_EXTENSIONS,
  WITHOUT_KEY_RECORD,
  WITHOUT_MQTT,
  WITHOUT_SDK,
  WITHOUT_TOPICS,
  WITHOUT_UPDATES,
} from "../slot/module.ts";
import { baseRegion, dataDefines, type NativeImage, placeOf, updateDefines } from "../slot/slot.ts";
import { sizesOf } from "../slot/stats.ts";
import { COMMON_SOURCES, MEANING_FLAGS } from "../to-c/flags.ts";
import { armTools, type CrossTools, run } from "../to-c/tools.ts";

const CPU = ["-mcpu=cortex-m0plus", "-mthumb"];
export const CFLAGS = [
  ...CPU,
  ...MEANING_FLAGS,
  "-Os",
  "-ffunction-sections",
  "-fdata-sections",
  '-DSTACK_REGISTER="sp"',
];
/**
 * Flags of the base, whose loops wait more than they compute: what moves out of a loop takes registers, and
 * code that saves them.
 */
export const BASE_FLAGS = ["-fno-move-loop-invariants", "-fno-tree-loop-im"];
/** This pass copies code to spare branches. The small base has no buses whose timing would need that. */
const SMALL_FLAGS = ["-fno-tree-dominator-opts"];
/**
 * A Pico's base without updates must end at 64 KB, where its saved data begins. An anchor lets neighbouring variables share
 * one address in the code, and the three passes make this base larger. Together, these flags save about 900 bytes.
 */
const PICO_FLAGS = [
  "-fno-data-sections",
  "-fsection-anchors",
  "-fno-forward-propagate",
  "-fno-tree-forwprop",
  "-fno-tree-fre",
];
const flagsOf = ({ port }: NativeDefinition, kind: BaseKind): readonly string[] => [
  ...BASE_FLAGS,
  ...(port === "rp2" ? PICO_FLAGS : []),
  ...(kind === "small" ? SMALL_FLAGS : []),
];
export const LDFLAGS = [
  ...CPU,
  "-nostartfiles",
  "--specs=nano.specs",
  "-Wl,--gc-sections",
  "-Wl,--build-id=none",
];
/** Rings of UART1, where it is the console. */
const CONSOLE = { CONSOLE_IN_BYTES: 32, CONSOLE_OUT_BYTES: 128 };
/** Small, seldom used functions that each image has itself; the base's jump table has the rest. */
export const ROUNDING = ["float-pack.c", "float-round.c"];
const ARITHMETIC = [...ROUNDING, "float32.c", "float64.c", "float-convert.c", "integer.c"];
/** Offset in RAM of what every updatable base retains. */
const RETAINED_AT = 0xc000;

/**
 * Returns what the system's questions always get for an answer in this base. The compiler does not look into the port's
 * files, and drops the code for other answers only if it is told.
 */
function constantImportsOf(board: NativeDefinition, kind: BaseKind) {
  const data = isExtended(kind) ? dataRegions(board, isUpdatable(kind)) : undefined;
  return {
    hal_link_kind: 1,
    hal_retained_bytes: board.retainedBytes,
    ...(kind !== "small" && { hal_has_app_data: 1, hal_may_sleep: 1, hal_topic_route: 1 }),
    ...(kind === "extended" &&
      baseKindsOf(board).includes("sleeping-extended") && { hal_may_sleep: 0, hal_wake_sources: 0 }),
    ...(data && {
      hal_data_bytes: [data.values.bytes, data.backlog[0].bytes + data.backlog[1].bytes] as const,
    }),
    ...(isUpdatable(kind) && {
      hal_slot_bytes: [baseRegion(board, kind).bytes, placeOf(board).slot.bytes] as const,
    }),
  };
}

/** All that decides a base's bytes, but for the compiler. */
export function baseRecipe(board: NativeDefinition, system: BuiltSystem, kind: BaseKind) {
  const { flash, ram } = board;
  const { slot } = placeOf(board);
  const entries = abiEntries(kind);
  const defines = {
    ABI_ENTRIES: entries.length,
    FULL_BASE: Number(kind !== "small"),
    NOTES_CRASHES: Number(kind !== "small" && !board.isCompact),
    EXTENDED_BASE: Number(isExtended(kind)),
    SLOT_BYTES: slot.bytes,
    JOURNAL_ADDRESS: flash.address + flash.journal.offset,
    JOURNAL_BYTES: flash.journal.bytes,
    LINK_IN_BYTES: board.linkInBytes,
    LINK_OUT_BYTES: board.linkOutBytes,
    ...CONSOLE,
    ...(board.isLarge && { LARGE_LAYOUT: 1 }),
    SYSTEM_RETAINED_BYTES: board.retainedBytes,
    ...(isUpdatable(kind) && updateDefines(board)),
    ...dataDefines(board, kind),
  };
  const symbols = {
    FLASH_ADDRESS: flash.address + baseRegion(board, kind).offset,
    FLASH_BYTES: baseRegion(board, kind).bytes,
    RAM_ADDRESS: ram.address + ram.base.offset,
    RAM_BYTES: ram.base.bytes,
    STACK_BYTES: board.stackBytes,
    slot_a: flash.address + slot.offset,
    app_ram_start: ram.address + ram.app.offset,
    app_ram_end: ram.address + ram.app.offset + ram.app.bytes,
    ...(flash.wifi && { wifi_settings: flash.address + flash.wifi.offset }),
  };
  const digest = digestOf([
    JSON.stringify([CFLAGS, flagsOf(board, kind), LDFLAGS, defines, symbols, constantImportsOf(board, kind)]),
    system.wasm,
    ...sources(["common", "cortex-m0plus", WASM_RUNTIME, "update", board.port]),
  ]);
  return { defines, symbols, digest };
}

export async function buildBase(
  board: NativeDefinition,
  system: BuiltSystem,
  kind: BaseKind,
): Promise<NativeImage> {
  const tools = await armTools();
  const started = await startedSystem(system.wasm, board.retainedBytes);
  const retainedBase = started.retained_base();
  const takesUpdates = isUpdatable(kind);
  const hasData = dataDefines(board, kind) !== undefined;
  const arenaBytes =
    retainedBase +
    board.retainedBytes +
    (takesUpdates ? started.update_bytes() : 0) +
    (hasData ? started.data_bytes() : 0);
  const { ram } = board;
  const { defines, symbols, digest } = baseRecipe(board, system, kind);
  const key = digestOf(["base", tools.version, digest, TOOLCHAIN_DIGEST]);
  const files = ["image.bin", "image.elf", "nm.txt"];
  const [bin, , nm] = (await cached(key, files, async (folder) => {
    const result = await translated(folder, system.wasm, {
      module: "system",
      arenaBytes,
      arenaSection: takesUpdates ? ".arena" : ".noinit.system",
      zeroImports: [
        ...(board.hasPeripherals && kind !== "small" ? [] : WITHOUT_BUS_DRIVERS),
        ...WITHOUT_MQTT,
        ...WITHOUT_KEY_RECORD,
        ...WITHOUT_SDK,
        ...(kind === "small" ? [...WITHOUT_TOPICS, ...WITHOUT_APP_DATA] : []),
        ...(takesUpdates ? [] : WITHOUT_UPDATES),
        ...(hasData ? [] : WITHOUT_EXTENSIONS),
      ],
      constantImports: constantImportsOf(board, kind),
      clearedBytes: retainedBase,
      checked: false,
    });
    await writeFile(join(folder, "hal.h"), result.importsHeader);
    const port = portFolder();
    const inputs = [
      "system.c",
      ...COMMON_SOURCES.map((name) => join(port, "common", name)),
      ...portInputs(board, kind),
      ...ARITHMETIC.map((name) => join(port, "cortex-m0plus", name)),
      ...(takesUpdates ? ["record.c", "slots.c"] : []).map((name) => join(port, "update", name)),
    ];
    const placed = {
      ...symbols,
      ...(takesUpdates && { ARENA_ADDRESS: symbols.RAM_ADDRESS + RETAINED_AT - retainedBase }),
    };
    const flags = [...flagsOf(board, kind), ...chipFlags(board)];
    await link(tools, folder, inputs, join(port, board.port, "base.ld"), defines, placed, flags);
    await sealBoot2(board, folder);
  })) as [Uint8Array<ArrayBuffer>, unknown, Uint8Array];
  const sizes = sizesOf(new TextDecoder().decode(nm), "system", system.names, ram);
  return {
    offset: baseRegion(board, kind).offset,
    bytes: bin,
    flashBytes: bin.length,
    ramBytes: ramBytes(nm, symbols.RAM_ADDRESS, "ram_end") + (takesUpdates ? arenaBytes : 0),
    sizes,
  };
}

/** Compiles and links `inputs` to image.elf and image.bin, and lists its symbols in nm.txt. */
export async function link(
  { prefix }: CrossTools,
  folder: string,
  inputs: readonly string[],
  script: string,
  defines: Readonly<Record<string, string | number>>,
  symbols: Readonly<Record<string, number>>,
  flags: readonly string[] = [],
): Promise<void> {
  const port = portFolder();
  await run(
    `${prefix}gcc`,
    [
      ...CFLAGS,
      ...flags,
      `-ffile-prefix-map=${port}=port`,
      "-I.",
      `-I${port}`,
      `-I${join(port, "common")}`,
      ...Object.entries(defines).map(([name, value]) => `-D${name}=${value}`),
      ...inputs,
      ...LDFLAGS,
      ...Object.entries(symbols).map(([name, value]) => `-Wl,--defsym=${name}=0x${value.toString(16)}`),
      `-Wl,-T,${script}`,
      "-o",
      "image.elf",
      "-lm",
    ],
    folder,
  );
  await run(`${prefix}objcopy`, ["-O", "binary", "image.elf", "image.bin"], folder);
  const { stdout } = await run(`${prefix}nm`, ["-S", "-n", "image.elf"], folder);
  await writeFile(join(folder, "nm.txt"), stdout);
}

export function ramBytes(nm: Uint8Array, start: number, end: string): number {
  const line = new RegExp(`^([0-9a-f]+) .*\\b${end}$`, "m").exec(new TextDecoder().decode(nm));
  return line === null ? 0 : Number.parseInt(line[1] as string, 16) - start;
}
