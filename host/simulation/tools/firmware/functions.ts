/** Lets a test call the functions of an AssemblyScript file by themselves, without a board or a gateway. */
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { MeterExports } from "../../../../boards/simulators/virtual/meter.ts";
import { TURN_CYCLES, TURNS_MAX } from "../../../../boards/simulators/virtual/running-app.ts";
import { noteOutOfRange, trapKindOf } from "../../../../boards/simulators/virtual/traps.ts";
import { virtualTrapText } from "../../../../boards/toolchain/debug/trap-text.ts";
import { compileFunctions } from "../../../../boards/toolchain/functions.ts";
import { TardigradeError } from "../../../../protocols/error.ts";
import { savedText } from "../../../../protocols/saved-text.ts";

/** The exported functions of a file whose types the test has not declared. */
export type FirmwareFunctions = Readonly<Record<string, (...values: unknown[]) => unknown>>;

type Exports = Record<string, unknown> & MeterExports;
/** The JavaScript that the compiler writes to convert strings and arrays. */
interface Bindings {
  instantiate(module: WebAssembly.Module, imports: object): Promise<Exports>;
}

/** The imports that return 64 bits, which must be a bigint. */
const WIDE = ["now_us", "exact_us", "edge"];

/**
 * Compiles an AssemblyScript file, and returns the functions that it exports. Numbers, booleans, strings and
 * arrays are copied in and out, and `i64` and `u64` are bigints. A trap throws APP_TRAP with its line. The
 * file's top level may create pins and metrics, but a function that uses the board throws. Call this at the
 * top of a test file, because compiling takes longer than a test may.
 */
export async function buildFunctions<Functions = FirmwareFunctions>(file: string | URL): Promise<Functions> {
  const path = typeof file === "string" && !file.startsWith("file:") ? file : fileURLToPath(file);
  if (languageAt(dirname(resolve(path))) === "typescript")
    throw new TardigradeError(
      "ARGUMENT",
      `${path} belongs to a TypeScript app, which computes what Node.js computes. Import its functions in the test as usual.`,
    );
  const compiled = await compileFunctions(path);
  const module = await WebAssembly.compile(compiled.watched);
  let running: string | undefined;
  const answer = (name: string) => (): number | bigint => {
    if (running === undefined) return WIDE.includes(name) ? 0n : 0;
    throw new TardigradeError(
      "ARGUMENT",
      `${running}() uses the board (the system call ${name}). Pass it the value as a parameter, or test the whole app with buildFirmware().`,
    );
  };
  const tardi = Object.fromEntries(
    WebAssembly.Module.imports(module).map(({ name }) => [name, answer(name)]),
  );
  const source = `${compiled.bindings}\n//# sourceURL=firmware-bindings.js`;
  const url = `data:text/javascript;base64,${Buffer.from(source).toString("base64")}`;
  const exports = await ((await import(url)) as Bindings).instantiate(module, { tardi });
  const call = (name: string, values: readonly unknown[]): unknown => {
    running = name;
    exports.meter_cycles.value = BigInt(TURNS_MAX * TURN_CYCLES);
    exports.meter_is_out_of_range.value = 0;
    try {
      return (exports[name] as (...values: unknown[]) => unknown)(...values);
    } catch (cause) {
      if (trapKindOf(cause) === undefined) throw cause;
      if (exports.meter_is_out_of_range.value !== 0)
        noteOutOfRange(cause as Error, {
          index: exports.meter_index.value,
          length: exports.meter_length.value,
        });
      const problem =
        exports.meter_cycles.value < 0n
          ? "does not return within the four seconds that a Pico would give it."
          : `trapped: ${virtualTrapText(compiled, cause as Error)}`;
      throw new TardigradeError("APP_TRAP", `${name}() ${problem}`, { cause });
    }
  };
  // The compiler's own functions begin with two underscores.
  const names = WebAssembly.Module.exports(module)
    .filter(({ name, kind }) => kind === "function" && !name.startsWith("__"))
    .map(({ name }) => name);
  return Object.fromEntries(
    names.map((name) => [name, (...values: unknown[]) => call(name, values)]),
  ) as Functions;
}

/** Reads the nearest app.json in the folder or above it. */
function languageAt(folder: string): unknown {
  const file = join(folder, "app.json");
  if (existsSync(file)) return JSON.parse(savedText(readFileSync(file), { name: file }))?.language;
  return folder === dirname(folder) ? undefined : languageAt(dirname(folder));
}
