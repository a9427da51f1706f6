/** A module's way from wasm to C, the same for every port. */
import { readdirSync, readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { packageRoot } from "../compile.ts";
import { wasm2c } from "./tools.ts";
import { type Translated, type TranslateOptions, translate } from "./translate.ts";
import { wasmFacts } from "./wasm-facts.ts";

export function portFolder(): string {
  return join(packageRoot(), "firmware/port");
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

/** What is compiled of a port: its folder, and for the full base its folder peripherals/ too. */
export function portInputs(port: string, kind: BaseKind): readonly string[] {
  return readdirSync(join(portFolder(), port), { recursive: kind !== "small", encoding: "utf8" })
    .filter((name) => /\.[cS]$/.test(name))
    .sort()
    .map((name) => join(portFolder(), port, name));
}

/**
 * The small base lacks buses, edges, alarms, storage and texts, so that an app without them pays little. The
 * updatable one is the full one behind a loader.
 */
export type BaseKind = "small" | "full" | "updatable";

/** Where this import is 0, the compiler drops the system's updates and signatures. */
export const WITHOUT_UPDATES = ["hal_slot_bytes"];
/** Where these imports are 0, the system makes I2C and SPI from lines. Only a component has drivers. */
export const WITHOUT_BUS_DRIVERS = ["hal_i2c_driver", "hal_spi_driver"];
/** Where this import is 0, the compiler drops the app's own topics. */
export const WITHOUT_TOPICS = ["hal_topic_route"];
/** Only a component has an MQTT client. The gateway relays the topics of all other boards. */
export const WITHOUT_MQTT = ["hal_topic_send"];

/** The smallest base that has all that an app imports. */
export function baseKindOf(wasm: Uint8Array<ArrayBuffer>): BaseKind {
  const small = new Set(abiEntries("small").map(({ name }) => name));
  const imports = WebAssembly.Module.imports(new WebAssembly.Module(wasm));
  return imports.every(({ module, name }) => small.has(`${module}_${name}`)) ? "small" : "full";
}

/** What the base gives to apps, in the order of its jump table. */
export function abiEntries(kind: BaseKind = "full"): readonly AbiEntry[] {
  const all = readFileSync(join(portFolder(), "common/abi.def"), "utf8");
  const text = kind !== "small" ? all : all.slice(0, all.indexOf("#if FULL_BASE"));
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

export async function startedSystem(wasm: Uint8Array<ArrayBuffer>, retainedBytes: number) {
  const module = await WebAssembly.compile(wasm);
  const hal: Record<string, () => number | bigint> = {};
  for (const { name } of WebAssembly.Module.imports(module)) hal[name] = () => 0;
  hal.hal_retained_bytes = () => retainedBytes;
  const instance = await WebAssembly.instantiate(module, { hal });
  const system = instance.exports as unknown as {
    start(): void;
    retained_base(): number;
    update_bytes(): number;
  };
  system.start();
  return system;
}
