/**
 * Ordinary TypeScript beside the same programs in C, in MicroPython and as the last release compiles them,
 * on the emulated Cortex-M0+. Cycles are the same each time, so one round is enough.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { MICROPYTHON_SOURCES } from "../../scripts/testing/test-programs.ts";
import { gccVersion, pico } from "../firmware/emulated-pico.ts";
import { ROOT } from "../support/child.ts";
import { hasLastRelease, LAST_RELEASE } from "../support/last-release.ts";
import { hex, type SuiteOptions, sameChecksum } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { measurePeer } from "./bare-chip.ts";
import { buildMicroPython } from "./micropython.ts";
import { buildPrograms, FIRMWARE_PROGRAMS, type Measured, PROGRAMS, PROGRAMS_FOLDER } from "./programs.ts";
import { greenhouseRow, releasedPrograms } from "./released.ts";

/** This allows three times the cycles of C. */
const SHARE_OF_C_MIN = 0.334;
const FLASH_BYTES_MAX = 24 * 1024;

interface Side {
  readonly name: string;
  readonly version: string;
  has(program: string): boolean;
  measure(program: string): Promise<Measured>;
  readonly goals: { readonly each?: number; readonly mean?: number };
}

export async function ordinarySuite(options: SuiteOptions): Promise<BenchRow[]> {
  mkdirSync(join(ROOT, "build"), { recursive: true });
  const folder = mkdtempSync(join(ROOT, "build/ordinary-"));
  try {
    const sides = await sidesOf(folder, options);
    const flashRows = [await flashRow(), ...(hasLastRelease() ? [await greenhouseRow(options)] : [])];
    return [...(await speedRows(folder, sides, options)), ...flashRows];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function sidesOf(folder: string, { say }: SuiteOptions): Promise<readonly Side[]> {
  const inC: Side = {
    name: "gcc -O2",
    version: await gccVersion(),
    has: () => true,
    measure: (program) => measurePeer(folder, [join(PROGRAMS_FOLDER, `${program}.c`)]),
    goals: { mean: SHARE_OF_C_MIN },
  };
  if (!hasLastRelease()) say("The last release is left out, because this clone lacks its commit.");
  const released = hasLastRelease()
    ? [{ ...LAST_RELEASE, has: () => true, measure: await releasedPrograms(say), goals: { each: 1 } }]
    : [];
  const hasSources = existsSync(MICROPYTHON_SOURCES);
  say(
    hasSources ? "building MicroPython" : "MicroPython is left out. `npm test -- --all` fetches its sources.",
  );
  if (!hasSources) return [inC, ...released];
  const has = (program: string): boolean => program in PROGRAMS;
  const { version, inputsOf } = await buildMicroPython(folder);
  const measure = (program: string): Promise<Measured> => measurePeer(folder, inputsOf(program));
  return [inC, ...released, { name: "MicroPython", version, measure, has, goals: { each: 1 } }];
}

async function speedRows(folder: string, sides: readonly Side[], { say }: SuiteOptions): Promise<BenchRow[]> {
  const rows: BenchRow[] = [];
  for (const programs of [PROGRAMS, FIRMWARE_PROGRAMS]) {
    const measure = await buildPrograms(folder, Object.keys(programs));
    for (const [program, line] of Object.entries(programs)) {
      say(program);
      const ours = measure(program);
      for (const side of sides.filter(({ has }) => has(program))) {
        const peer = await side.measure(program);
        const checksum = sameChecksum({ [program]: ours.result, [side.name]: peer.result });
        rows.push(
          rowOf(line, side, { ours: ours.cycles, peer: peer.cycles, checksum, goal: side.goals.each }),
        );
      }
    }
  }
  const means = sides.map((side) => {
    const own = rows.filter(({ peer }) => peer.name === side.name);
    const meanOf = (figure: (row: BenchRow) => number): number =>
      Math.exp(own.reduce((sum, row) => sum + Math.log(figure(row)), 0) / own.length);
    const figures = { ours: meanOf(({ ours }) => ours), peer: meanOf(({ peer }) => peer.value) };
    return rowOf("geometric mean", side, { ...figures, checksum: hex(own.length), goal: side.goals.mean });
  });
  return [...rows, ...means];
}

function rowOf(
  line: string,
  { name, version }: Side,
  { ours, peer, checksum, goal }: { ours: number; peer: number; checksum: string; goal: number | undefined },
): BenchRow {
  return benchRow({
    claim: `${line}, TypeScript / ${name}`,
    unit: "cycles",
    better: "less",
    ours,
    peer: { name, version, value: peer },
    ...(goal !== undefined && { goal }),
    checksum,
    cells: { line, ours: "TypeScript", peer: `${name} ${version}` },
    note: "",
  });
}

async function flashRow(): Promise<BenchRow> {
  const built = await buildApp({ path: join(ROOT, "bench/apps/settings-and-events/app.ts"), board: "pico" });
  const { flashBytes } = (await buildNative(pico(), built)).app;
  return benchRow({
    claim: "flash of an app with JSON settings and an event bus",
    unit: "bytes",
    better: "less",
    ours: flashBytes,
    peer: { name: "24 KB", version: "-", value: FLASH_BYTES_MAX },
    goal: 1,
    checksum: hex(flashBytes),
    note: "",
  });
}
