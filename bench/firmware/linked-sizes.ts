/** Compiles and links exported sources with -Os, and reads their sizes. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ComponentFiles, writeComponent } from "../../boards/toolchain/component/files.ts";
import { run } from "../../boards/toolchain/to-c/tools.ts";
import { type BenchRow, benchRow } from "../support/rows.ts";

export const PROCESSORS = {
  "Cortex-M0+": ["arm-none-eabi-", "-mcpu=cortex-m0plus", "-mthumb", "--specs=nano.specs"],
  "Cortex-M3": ["arm-none-eabi-", "-mcpu=cortex-m3", "-mthumb", "--specs=nano.specs"],
  RV32IMC: [
    "riscv64-unknown-elf-",
    "-march=rv32imc",
    "-misa-spec=2.2",
    "-mabi=ilp32",
    "--specs=picolibc.specs",
  ],
} as const;
export type Processor = keyof typeof PROCESSORS;

export function sizeRow(claim: string, ours: number, limit?: number): BenchRow {
  const peer = { name: limit === undefined ? "itself" : "the goal", version: "-", value: limit ?? ours };
  const goal = limit === undefined ? {} : { goal: 1 };
  return benchRow({ claim, unit: "bytes", better: "less", ours, peer, ...goal, checksum: "-", note: "" });
}

/** Links what the functions `roots` need, and nothing else. */
export async function sizesOf(
  files: ComponentFiles,
  processor: Processor,
  roots: readonly string[],
  flags: readonly string[] = [],
): Promise<{ flash: number; ram: number }> {
  const [prefix, ...cpu] = PROCESSORS[processor];
  const folder = await mkdtemp(join(tmpdir(), "tardigrade-sizes-"));
  try {
    const memory = files.has("include/tardigrade.h")
      ? '#include "../include/tardigrade.h"\ntardi_memory_t tardi_memory;'
      : "";
    const script =
      "SECTIONS { .text : { *(.text*) *(.rodata*) *(.srodata*) } .data : { *(.data*) *(.sdata*) } .bss : { *(.bss*) *(.sbss*) } }";
    const all = new Map([...files, ["src/memory.c", memory]]);
    await writeFile(join(folder, "sections.ld"), script);
    await writeComponent(folder, all);
    const sources = [...all.keys()].filter((path) => /^src\/.*\.c$/.test(path));
    const link = [
      "-nostartfiles",
      "-Tsections.ld",
      `-Wl,--gc-sections,-e,${roots[0]}`,
      ...roots.map((name) => `-u${name}`),
    ];
    await run(
      `${prefix}gcc`,
      [...cpu, "-Os", "-ffunction-sections", "-fdata-sections", ...flags, ...sources, ...link, "-lm"],
      folder,
    );
    const { stdout } = await run(`${prefix}size`, ["a.out"], folder);
    const [text = 0, data = 0, bss = 0] = (stdout.split("\n")[1] ?? "").trim().split(/\s+/).map(Number);
    return { flash: text + data, ram: data + bss };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
