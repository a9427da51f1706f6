/** Our back ends for a host's slot beside wasm2c and gcc -Os, in instructions that QEMU counts. */
import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { Processor } from "../../boards/toolchain/back-end/processor-names.ts";
import type { BuiltApp } from "../../boards/toolchain/build.ts";
import { relocatableImage } from "../../boards/toolchain/component/app-image.ts";
import { firmwareFile } from "../../boards/toolchain/component/files.ts";
import { importTable } from "../../boards/toolchain/component/import-table.ts";
import { portFolder, translated } from "../../boards/toolchain/slot/module.ts";
import { MEANING_FLAGS } from "../../boards/toolchain/to-c/flags.ts";
import { withTimeSteps } from "../../boards/toolchain/to-c/time-steps.ts";
import { run } from "../../boards/toolchain/to-c/tools.ts";
import { bareImage, MACHINES } from "../../test/support/component/programs.ts";
import { ROOT } from "../support/child.ts";
import type { BenchRow } from "../support/rows.ts";
import { compilerRows } from "./compiler-rows.ts";

/** With `-icount shift=10`, each instruction takes 1,024 ns of the machine's time. */
const INSTRUCTION_US = 1.024;
/** A linked app has a header too, which is not in its object file. */
const LINKED_HEADER_BYTES = 116;
const FLAGS = [...MEANING_FLAGS, `-I${portFolder()}`];
const HOST_FUNCTIONS: Readonly<Record<string, string>> = {
  tardi_command: "tardi_command",
  tardi_command_result: "result_with_bits",
};

/** `kernels` are the commands of the first app. The other apps are compared by their size only. */
export async function processorRows(
  processor: Processor,
  apps: readonly [BuiltApp, ...BuiltApp[]],
  kernels: readonly { readonly claim: string; readonly rounds: number }[],
): Promise<BenchRow[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "tardigrade-bench-"));
  const sizes = [];
  for (const app of apps)
    sizes.push({
      claim: app === apps[0] ? "the app's image" : `the image of ${app.manifest.name}`,
      ours: (await relocatableImage(processor, app)).bytes.length,
      gcc: await linkedBytes(processor, app, folder.path),
    });
  const lines = await runBoth(
    processor,
    apps[0],
    kernels.map(({ rounds }) => rounds),
    folder.path,
  );
  if (lines.length !== 2 * kernels.length) throw new Error(`The app has trapped on ${processor}.`);
  const compared = kernels.map(({ claim, rounds }, index) => {
    const figures = (line = "") => {
      const [us, checksum] = line.split(" ").map(Number) as [number, number];
      return { cycles: us / INSTRUCTION_US / rounds, checksum };
    };
    return { claim, gcc: figures(lines[index]), ours: figures(lines[kernels.length + index]) };
  });
  const version = (
    await run(`${MACHINES[processor].prefix}gcc`, ["-dumpversion"], folder.path)
  ).stdout.trim();
  return compilerRows(compared, sizes, {
    version,
    title: `compiler for ${processor}`,
    unit: "instructions",
    hasGoals: processor === "rv32imc",
  });
}

function inC(app: BuiltApp, folder: string): ReturnType<typeof translated> {
  const { wasm, arenaBytes } = app;
  return translated(folder, wasm, {
    module: "app",
    arenaBytes,
    arenaSection: ".bss.app",
    clearedBytes: arenaBytes,
    checked: true,
    rewrite: (functions) => withTimeSteps(functions, app),
  });
}

/**
 * The app is linked alone, because the linker shortens RISC-V's calls. Its imports are placed far from it.
 */
async function linkedBytes(processor: Processor, app: BuiltApp, folder: string): Promise<number> {
  const { prefix, flags } = MACHINES[processor];
  await inC(app, folder);
  await run(`${prefix}gcc`, [...flags, ...FLAGS, "-Os", "-c", "app.c"], folder);
  const imports = (await run(`${prefix}nm`, ["-uj", "app.o"], folder)).stdout.trim().split("\n");
  const machine = processor.startsWith("rv32") ? ["-melf32lriscv"] : [];
  await run(
    `${prefix}ld`,
    [...machine, "-e0", "app.o", ...imports.map((name) => `--defsym=${name}=0x80000`)],
    folder,
  );
  const [text = 0, data = 0] = (await run(`${prefix}size`, ["a.out"], folder)).stdout.match(/\d+/g) ?? [];
  return Number(text) + Number(data) + LINKED_HEADER_BYTES;
}

async function runBoth(
  processor: Processor,
  app: BuiltApp,
  rounds: readonly number[],
  folder: string,
): Promise<string[]> {
  const { c, exportsHeader } = await inC(app, folder);
  const generated = `${importTable(({ name }) => HOST_FUNCTIONS[name] ?? "0")}
static const uint8_t image[] __attribute__((aligned(4))) = {${(await relocatableImage(processor, app)).bytes.join()}};
static const uint32_t rounds[] = {${rounds.join()}};
`;
  const files = new Map([
    ["app.c", c],
    ["app.h", exportsHeader],
    ["generated.h", generated],
    ["host.c", readFileSync(join(ROOT, "bench/apps/native/host.c"), "utf8")],
    ...["image/relocatable.h", "image/arithmetic.h", "double-sum.h"].map(
      (path) => [basename(path), firmwareFile(`component/${path}`)] as const,
    ),
  ]);
  writeFileSync(
    join(folder, "flash.bin"),
    await bareImage(processor, files, [
      ...FLAGS,
      "-Wl,--gc-sections,--defsym=app_stack_limit=0,--defsym=_sbrk=0",
    ]),
  );
  truncateSync(join(folder, "flash.bin"), 16 * 1024 * 1024);
  const [qemu, ...machine] = MACHINES[processor].command;
  await run(
    qemu,
    [
      ...machine,
      "-icount",
      "shift=10",
      "-no-reboot",
      "-nodefaults",
      "-display",
      "none",
      "-serial",
      "file:printed",
    ],
    folder,
  );
  return readFileSync(join(folder, "printed"), "utf8").trim().split("\n");
}
