/**
 * What ordinary TypeScript costs on the emulated Cortex-M0+, beside AssemblyScript that was written by hand.
 */
import { join } from "node:path";
import type { NativeDefinition } from "../../boards/definitions/definition.ts";
import { buildApp } from "../../boards/toolchain/build.ts";
import { buildNative } from "../../boards/toolchain/image/image.ts";
import { ROOT } from "../support/child.ts";
import { hex, type SuiteOptions, sameChecksum, scaled } from "../support/measure.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";
import { EmulatedPico } from "./emulated-pico.ts";

const KERNELS = [
  { name: "crc32", claim: "CRC-32 of 1 KiB by table" },
  { name: "crc8", claim: "CRC-8 of 1 KiB bit by bit" },
  { name: "filter", claim: "fixed-point filter of 64 samples" },
  { name: "median", claim: "median of 64 samples" },
] as const;
export const CYCLES_RATIO_MAX = 1.2;
const GREENHOUSE_EXTRA_BYTES_MAX = 2048;
const RUNTIME_BYTES_MAX = 16_384;
const BY_HAND = { name: "AssemblyScript by hand", version: "-" };
const COLUMNS = { ours: "TypeScript", peer: "AssemblyScript" };

export async function typescriptRows(board: NativeDefinition, options: SuiteOptions): Promise<BenchRow[]> {
  const built = async (folder: string) =>
    buildNative(board, await buildApp({ path: join(ROOT, folder, "app.ts"), board: "pico" }));
  const rounds = scaled(8, options.scale, 2);
  const measure = async (folder: string) => {
    options.say(`kernels, ${folder}`);
    const { base, app } = await built(`bench/apps/${folder}`);
    const pico = new EmulatedPico(board, base, app);
    return KERNELS.map(({ name }) => {
      const [once, twice] = [pico.command(name, { n: rounds }), pico.command(name, { n: 2 * rounds })];
      return { cycles: (twice.cycles - once.cycles) / rounds, checksum: (once.result + twice.result) >>> 0 };
    });
  };
  const [ours, byHand] = [await measure("kernels-typescript"), await measure("kernels-assemblyscript")];
  const rows = KERNELS.map(({ claim }, index) => {
    const [one, other] = [ours[index], byHand[index]] as [(typeof ours)[0], (typeof ours)[0]];
    return benchRow({
      claim: `${claim}, TypeScript / AssemblyScript`,
      unit: "cycles",
      better: "less",
      ours: one.cycles,
      peer: { ...BY_HAND, value: other.cycles },
      goal: 1 / CYCLES_RATIO_MAX,
      checksum: sameChecksum({ typescript: one.checksum, assemblyscript: other.checksum }),
      cells: { line: claim, ...COLUMNS },
      note: `difference of two runs, ${rounds} rounds apart; the AssemblyScript leaves out its index checks`,
    });
  });
  const flashOf = async (folder: string): Promise<number> => (await built(folder)).app.flashBytes;
  const [greenhouse, greenhouseByHand] = [
    await flashOf("test/fixtures/apps/sdk-examples/greenhouse"),
    await flashOf("bench/apps/greenhouse-assemblyscript"),
  ];
  const runtime = await flashOf("bench/apps/async-strings");
  const flash = { unit: "bytes", better: "less" } as const;
  return [
    ...rows,
    benchRow({
      ...flash,
      claim: "flash of the greenhouse, TypeScript / AssemblyScript",
      ours: greenhouse,
      peer: { ...BY_HAND, value: greenhouseByHand },
      goal: greenhouseByHand / (greenhouseByHand + GREENHOUSE_EXTRA_BYTES_MAX),
      checksum: hex(greenhouse),
      cells: { line: "flash of the greenhouse", ...COLUMNS },
      note: "the app's image for the Pico; the goal is at most 2 KB more",
    }),
    benchRow({
      ...flash,
      claim: "flash of an app with heap, strings and await",
      ours: runtime,
      peer: { name: "16 KB", version: "-", value: RUNTIME_BYTES_MAX },
      goal: 1,
      checksum: hex(runtime),
      note: "the whole image of bench/apps/async-strings, which also formats numbers and keeps an array",
    }),
  ];
}
