/** What the compiler of the last release makes of today's programs. It runs them on its own emulated Pico. */
import { cpSync, globSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as build from "../../boards/toolchain/build.ts";
import type * as image from "../../boards/toolchain/image/image.ts";
import type * as emulated from "../firmware/emulated-pico.ts";
import { ROOT } from "../support/child.ts";
import { LAST_RELEASE, lastRelease } from "../support/last-release.ts";
import { hex, type SuiteOptions } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import {
  type buildPrograms,
  FIRMWARE_PROGRAMS,
  type Measured,
  PROGRAMS,
  PROGRAMS_FOLDER,
} from "./programs.ts";

const GREENHOUSE_BYTES_MAX = 10 * 1024;

export async function releasedPrograms(
  say: SuiteOptions["say"],
): Promise<(program: string) => Promise<Measured>> {
  const root = lastRelease(say);
  cpSync(PROGRAMS_FOLDER, join(root, "bench/apps/ordinary"), { recursive: true });
  const folder = join(root, "build/ordinary");
  mkdirSync(folder, { recursive: true });
  const own = await moduleOf<{ buildPrograms: typeof buildPrograms }>(root, "bench/ordinary/programs.ts");
  const measures = new Map<string, (program: string) => Measured>();
  for (const names of [PROGRAMS, FIRMWARE_PROGRAMS].map(Object.keys)) {
    const measure = await own.buildPrograms(folder, names);
    for (const name of names) measures.set(name, measure);
  }
  return async (program) => measures.get(program)?.(program) as Measured;
}

export async function greenhouseRow({ say }: SuiteOptions): Promise<BenchRow> {
  const ours = await greenhouseBytes(ROOT);
  const peer = await greenhouseBytes(lastRelease(say));
  return benchRow({
    claim: "flash of the greenhouse (goal: 10 KB)",
    unit: "bytes",
    better: "less",
    ours,
    peer: { ...LAST_RELEASE, value: peer },
    goal: Number((peer / GREENHOUSE_BYTES_MAX).toPrecision(3)),
    checksum: hex(ours),
    note: "",
  });
}

async function greenhouseBytes(root: string): Promise<number> {
  const { buildApp } = await moduleOf<typeof build>(root, "boards/toolchain/build.ts");
  const { buildNative } = await moduleOf<typeof image>(root, "boards/toolchain/{image,native}/image.ts");
  const { pico } = await moduleOf<typeof emulated>(root, "bench/{firmware/,}emulated-pico.ts");
  const built = await buildApp({ path: join(root, "firmware/apps/greenhouse/app.ts"), board: "pico" });
  return (await buildNative(pico(), built)).app.flashBytes;
}

/** The pattern names each place that the module has had in a release. */
function moduleOf<Module>(root: string, pattern: string): Promise<Module> {
  const [path = pattern] = globSync(pattern, { cwd: root });
  return import(pathToFileURL(join(root, path)).href);
}
