/** A module's way from wasm to C, the same for every port. */
import { readdirSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { TardigradeError } from "../../../protocols/error.ts";
import type { NativeDefinition } from "../../definitions/definition.ts";
import { packageRoot } from "../../package-files.ts";
import { hasRecorder } from "../../simulators/virtual/image.ts";
import { wasm2c } from "../to-c/tools.ts";
import { type Translated, type TranslateOptions, translate } from "../to-c/translate.ts";
import { wasmFacts } from "../to-c/wasm-facts.ts";

/** The folder of the headers for translated WebAssembly, relative to `portFolder()`. */
export const WASM_RUNTIME = "../../wasm-runtime";

export function portFolder(): string {
  return join(packageRoot(), "firmware/ports/bare");
}

/** Every source that an image is made of, for its digest: the same on every system. */
export function sources(folders: readonly string[]): readonly string[] {
  return folders.flatMap((folder) =>
    readdirSync(join(portFolder(), folder), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.([chS]|ld|def)$/.test(name))
      .map((name) => name.replaceAll("\\", "/"))
      .sort()
      .flatMap((name) => [name, readFileSync(join(portFolder(), folder, name), "utf8").replaceAll("\r", "")]),
  );
}

/** Returns a port's sources: its own, its chip's, peripherals/ unless the base is small, and extended/. */
export function portInputs(board: NativeDefinition, kind: BaseKind): readonly string[] {
  const folders = [".", board.chip, kind !== "small" && "peripherals", isExtended(kind) && "extended"];
  return inputsIn(board.port, (folder) => folders.includes(folder));
}

/** Returns the sources of the board's chip alone, which include the second boot stage. */
export function chipInputs({ port, chip }: NativeDefinition): readonly string[] {
  return inputsIn(port, (folder) => folder === chip);
}

function inputsIn(port: string, isWanted: (folder: string) => boolean): readonly string[] {
  return readdirSync(join(portFolder(), port), { recursive: true, encoding: "utf8" })
    .filter((name) => /\.[cS]$/.test(name) && isWanted(dirname(name)))
    .sort()
    .map((name) => join(portFolder(), port, name));
}

/**
 * The small base lacks buses, edges, alarms, storage and texts, so that an app without them pays little. The
 * extended one adds what abi.def lists last, such as data in flash. A board that has the sleeping one has no sleep in
 * its extended one. The updatable ones run behind a loader.
 */
export type BaseKind =
  "small" | "full" | "extended" | "sleeping-extended" | "updatable" | "updatable-extended";

export const isUpdatable = (kind: BaseKind): boolean => kind.startsWith("updatable");
export const isExtended = (kind: BaseKind): boolean => kind.endsWith("extended");

/** Returns a board's bases. Only the extended ones have the backlog, so a board with flash for it has no others. */
export function baseKindsOf({ flash, hasExtendedBaseOnly }: NativeDefinition): readonly BaseKind[] {
  if (flash.updates) return ["extended", "sleeping-extended", "updatable-extended"];
  return flash.values || hasExtendedBaseOnly ? ["extended"] : ["small", "extended"];
}

/** Where this import is 0, the compiler drops the system's updates and signatures. */
export const WITHOUT_UPDATES = ["hal_slot_bytes"];
/** Where these imports are 0, the system makes I2C and SPI from lines. */
export const WITHOUT_BUS_DRIVERS = ["hal_i2c_driver", "hal_spi_driver"];
/** Where this import is 0, the compiler drops the app's own topics. */
export const WITHOUT_TOPICS = ["hal_topic_route"];
/** Where this import is 0, the compiler drops the message `appData`. */
export const WITHOUT_APP_DATA = ["hal_has_app_data"];
/** Only a component has an MQTT client. The gateway relays the topics of all other boards. */
export const WITHOUT_MQTT = ["hal_topic_send"];
/** Only a component can enrol without taking updates. */
export const WITHOUT_KEY_RECORD = ["hal_keeps_key"];
/** Only a component has a vendor's buffers behind its UART, a clock that runs through a power-down, flash that is written once, or a C program. */
export const WITHOUT_SDK = [
  "hal_uart_discard",
  "hal_power_ms",
  "hal_waking_pins",
  "hal_data_unit",
  "hal_holds_restart",
  "hal_crash_place",
  "hal_note_callback",
  "hal_fault_take",
  "hal_healthy_from_ms",
];

const WITHOUT_DATA = [
  "hal_data_bytes",
  "hal_data_read",
  "hal_data_program",
  "hal_data_erase",
  "hal_feed_watchdog",
];
export const WITHOUT_SECOND_UART = ["hal_uart_select"];
export const WITHOUT_POWER_DOWN = ["hal_wake_sources", "hal_power_down"];
/** Where these imports are 0, the compiler drops data in flash, the second UART and the dormant mode. */
export const WITHOUT_EXTENSIONS = [...WITHOUT_DATA, ...WITHOUT_SECOND_UART, ...WITHOUT_POWER_DOWN];

/** The smallest base that has all that an app imports. */
export function baseKindOf(wasm: Uint8Array<ArrayBuffer>, { takesUpdates = false } = {}): BaseKind {
  const module = new WebAssembly.Module(wasm);
  const imports = WebAssembly.Module.imports(module);
  if (!takesUpdates && imports.some(({ name }) => name === "sleep")) return "sleeping-extended";
  if (hasRecorder(module)) return takesUpdates ? "updatable-extended" : "extended";
  const serves = (kind: BaseKind): boolean => {
    const given = new Set(abiEntries(kind).map(({ name }) => name));
    return imports.every(({ module, name }) => given.has(`${module}_${name}`));
  };
  if (takesUpdates) return serves("updatable") ? "updatable" : "updatable-extended";
  return serves("small") ? "small" : serves("full") ? "full" : "extended";
}

/** What the base gives to apps, in the order of its jump table. */
export function abiEntries(kind: BaseKind = "extended"): readonly AbiEntry[] {
  const all = readFileSync(join(portFolder(), "common/abi.def"), "utf8");
  const end = kind === "small" ? "#if FULL_BASE" : "#if EXTENDED_BASE";
  const text = isExtended(kind) ? all : all.slice(0, all.indexOf(end));
  return [...text.matchAll(/^ENTRY\((\w+), (\w+)\)$/gm)].map((match) => ({
    name: match[1] as string,
    function: match[2] as string,
  }));
}

export interface AbiEntry {
  readonly name: string;
  readonly function: string;
}

/** Leaves MODULE.c and MODULE.h in the folder. */
export async function translated(
  folder: string,
  wasm: Uint8Array<ArrayBuffer>,
  options: Omit<TranslateOptions, "c" | "header" | "facts">,
): Promise<Translated> {
  const { module } = options;
  await writeFile(join(folder, `${module}.wasm`), wasm);
  await wasm2c(`${module}.wasm`, module, folder);
  const c = await readFile(join(folder, `${module}.c`), "utf8");
  const header = await readFile(join(folder, `${module}.h`), "utf8");
  const result = translate({ ...options, c, header, facts: await wasmFacts(wasm) });
  await writeFile(join(folder, `${module}.c`), result.c);
  await writeFile(join(folder, `${module}.h`), result.exportsHeader);
  return result;
}

/** The system says where its retained region begins. */
export async function retainedBaseOf(wasm: Uint8Array<ArrayBuffer>, retainedBytes: number): Promise<number> {
  return (await startedSystem(wasm, retainedBytes)).retained_base();
}

/** Throws BUILD_SIZE if the system's fixed memory overflows. */
export async function startedSystem(wasm: Uint8Array<ArrayBuffer>, retainedBytes: number, isSerial = true) {
  const module = await WebAssembly.compile(wasm);
  const hal: Record<string, () => number | bigint> = {};
  for (const { name } of WebAssembly.Module.imports(module)) hal[name] = () => 0;
  hal.hal_retained_bytes = () => retainedBytes;
  hal.hal_link_kind = () => Number(isSerial);
  const instance = await WebAssembly.instantiate(module, { hal });
  const system = instance.exports as unknown as {
    start(): void;
    retained_base(): number;
    update_bytes(): number;
    data_bytes(): number;
    retained_compact(): number;
  };
  try {
    system.start();
  } catch (cause) {
    throw new TardigradeError(
      "BUILD_SIZE",
      "The system's tables and buffers do not fit below RETAINED_BASE, or the board's retainedBytes are out of range. See firmware/system/memory.ts.",
      { cause },
    );
  }
  return system;
}
