/** The ordinary programs, and how they are measured as one app on the emulated Pico. */
import { writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { EmulatedPico, pico } from "../firmware/emulated-pico.ts";
import { ROOT } from "../support/child.ts";

export const PROGRAMS_FOLDER: string = join(ROOT, "bench/apps/ordinary");

/** What each program does, by the name of its files. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  primes: "sieve in an array of booleans",
  "moving-average": "moving average of integers",
  backtracking: "recursive search over arrays",
  tree: "search tree of objects",
  pipeline: "stages of three classes",
  particles: "objects with integer fields",
  control: "Kalman filter and PI controller",
  records: "filter, map and reduce",
  sort: "sort of 200 numbers",
  frames: "framing of bytes, and CRC-16",
  decimals: "formatting and parsing of fractions",
  csv: "appending and splitting of CSV",
  json: "JSON, out and in",
  keys: "counts under 100 string keys",
  map: "Map with integer keys",
};

/** These do what drivers and codecs do. They are built as a second app, and have no peer in MicroPython. */
export const FIRMWARE_PROGRAMS: Readonly<Record<string, string>> = {
  modem: "lines of a modem, and a state machine",
  cobs: "COBS, CRC-32 and DataView",
  nmea: "sentences of a GPS receiver",
  cbor: "CBOR, out and in",
  "hex-records": "formatting of Intel HEX",
};

/** So many runs are measured, after one that is not. They include the collections that they cause. */
export const ROUNDS = 4;

export interface Measured {
  /** The mean of one run. */
  readonly cycles: number;
  readonly result: number;
}

/** Writes an app whose command calls the function `run` of one of the programs, and returns its path. */
export function writeApp(folder: string, programs: readonly string[]): string {
  const manifest = {
    name: "ordinary",
    version: "1.0.0",
    language: "typescript",
    layout: "large",
    capabilities: ["commands"],
  };
  const from = relative(folder, PROGRAMS_FOLDER).replaceAll("\\", "/");
  const path = join(folder, "app.ts");
  writeFileSync(join(folder, "app.json"), JSON.stringify(manifest));
  writeFileSync(
    path,
    `import { onCommand } from "tardigrade/firmware";
${programs.map((name, at) => `import { run as run${at} } from "./${from}/${name}.ts";`).join("\n")}

const programs = [${programs.map((_, at) => `run${at}`).join(", ")}];

export function setup() {
  onCommand("run", (args) => {
    const run = programs[args.number("program", 0)];
    let result = 0;
    for (let left = args.number("n", 0); left > 0; left--) result = run();
    args.answer(result);
  });
}
`,
  );
  return path;
}

/** Builds the programs as one app, and returns the function that measures one of them. */
export async function buildPrograms(
  folder: string,
  programs: readonly string[],
): Promise<(program: string) => Measured> {
  const built = await buildApp({ path: writeApp(folder, programs), board: "pico" });
  const { base, app } = await buildNative(pico(), built);
  return (name) => {
    const program = programs.indexOf(name);
    const board = new EmulatedPico(pico(), base, app);
    board.command("run", { program, n: 1 });
    // The cycles of the link and of the command cancel out.
    const empty = board.command("run", { program, n: 0 });
    const { cycles, result } = board.command("run", { program, n: ROUNDS });
    return { cycles: (cycles - empty.cycles) / ROUNDS, result };
  };
}
