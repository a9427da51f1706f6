/** Builds MicroPython for the Cortex-M0+, from Debian's source package. */
import { execFileSync } from "node:child_process";
import { copyFileSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { armTools } from "../../boards/toolchain/to-c/tools.ts";
import { MICROPYTHON_SOURCES } from "../../scripts/testing/test-programs.ts";
import { GCC_FLAGS } from "./bare-chip.ts";
import { PROGRAMS_FOLDER } from "./programs.ts";

const OWN = join(PROGRAMS_FOLDER, "micropython");

export interface MicroPython {
  readonly version: string;
  /** Returns gcc's arguments for an image that runs one program. */
  inputsOf(program: string): readonly string[];
}

export async function buildMicroPython(folder: string): Promise<MicroPython> {
  const { prefix } = await armTools();
  const json = join(MICROPYTHON_SOURCES, "extmod/modjson.c");
  copyFileSync(join(OWN, "mpconfigport.h"), join(folder, "mpconfigport.h"));
  const env = { ...process.env, MICROPYTHON_TOP: MICROPYTHON_SOURCES, SRC_QSTR: json };
  execFileSync("make", ["-f", join(MICROPYTHON_SOURCES, "ports/embed/embed.mk")], { cwd: folder, env });
  const embedded = join(folder, "micropython_embed");
  const includes = [embedded, folder].map((one) => `-I${one}`);
  const sources = [json, ...globSync(join(embedded, "**/*.c"))];
  execFileSync(`${prefix}gcc`, [...GCC_FLAGS, ...includes, "-c", ...sources], { cwd: embedded });
  writeFileSync(join(folder, "programs.inc"), JSON.stringify(readFileSync(join(OWN, "programs.py"), "utf8")));
  const objects = globSync(join(embedded, "*.o")).sort();
  const numbers = readFileSync(join(embedded, "py/mpconfig.h"), "utf8").matchAll(
    /define MICROPY_VERSION_M\w+ (\d+)/g,
  );
  return {
    version: [...numbers].map(([, number]) => number).join("."),
    inputsOf: (program) => [
      `-DPROGRAM="${program.replaceAll("-", "_")}"`,
      join(OWN, "main.c"),
      ...includes,
      ...objects,
    ],
  };
}
