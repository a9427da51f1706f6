/** Builds a user's program around an exported component, for this machine or for one of QEMU's. */
import { readdirSync, readFileSync } from "node:fs";
import { cp, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { cacheFolder, digestOf } from "../../../boards/toolchain/cache/cache.ts";
import { type ComponentFiles, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { MPS2_COMMAND } from "../boards/qemu-board.ts";
import { cachedOnce } from "../build-once.ts";
import { byTier } from "../tier.ts";

export const FIXTURES = join(import.meta.dirname, "../../fixtures/component");
/** A user's project may well treat these warnings as errors. */
export const STRICT = ["-Wall", "-Wextra", "-Wshadow", "-Wdouble-promotion", "-Werror"];

/** With -Os, a build takes several seconds longer. */
const OPTIMIZATION = byTier({ short: "-Og", hunt: "-Os" });

const ARM = { prefix: "arm-none-eabi-", start: "0x21000000", drivers: "cortex-m3.c" } as const;
const RISC_V = {
  prefix: "riscv64-unknown-elf-",
  // With rv32imc_zicsr in place of the older specification, gcc would pick its 64-bit libraries.
  flags: ["-march=rv32imc", "-misa-spec=2.2", "-mabi=ilp32", "--specs=picolibc.specs"],
  start: "0x80000000",
  drivers: "rv32imc.c",
  command: [
    "qemu-system-riscv32",
    ...["-object", "memory-backend-file,id=ram,mem-path=flash.bin,size=16M,share=on", "-m", "16M"],
    ...["-M", "virt,memory-backend=ram", "-cpu", "rv32,a=false,f=false,d=false", "-bios", "none"],
  ],
} as const;

/** There is one for each of the compiler's processors. */
export const MACHINES = {
  // QEMU's Cortex-M0 has too little RAM. So this is a Cortex-M3 that faults at a misaligned access.
  "cortex-m0": { ...ARM, flags: ["-mcpu=cortex-m0", "-mthumb", "--specs=nano.specs"], command: MPS2_COMMAND },
  "cortex-m3": { ...ARM, flags: ["-mcpu=cortex-m3", "-mthumb", "--specs=nano.specs"], command: MPS2_COMMAND },
  "cortex-m4f": {
    ...ARM,
    flags: ["-mcpu=cortex-m4", "-mfloat-abi=hard", "-mthumb", "--specs=nano.specs"],
    command: [...MPS2_COMMAND, "-M", "mps2-an386"],
  },
  rv32imc: { ...RISC_V, flags: [...RISC_V.flags, "-DTARDI_MISALIGNED_ACCESS"] },
  "rv32imc-aligned": RISC_V,
} as const;
export type Machine = keyof typeof MACHINES;

/** Returns the image of a bare-metal program that CMake has built from fixtures and the component. */
export async function machineImage(
  machine: Machine,
  files: ComponentFiles,
  sources: readonly string[],
): Promise<Uint8Array> {
  const { prefix, flags, start, drivers } = MACHINES[machine];
  const library = files.has("include/tardigrade.h") ? "tardigrade" : "tardigrade_core";
  const project = `cmake_minimum_required(VERSION 3.13)
set(CMAKE_SYSTEM_NAME Generic)
set(CMAKE_C_COMPILER ${prefix}gcc)
set(CMAKE_C_FLAGS "${[...flags, ...STRICT, OPTIMIZATION].join(" ")}")
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
project(program C)
add_subdirectory(component)
add_executable(program ${[...sources, drivers].map((name) => join(FIXTURES, name)).join(" ")})
target_compile_definitions(program PRIVATE BOARD_NAME="${machine}")
target_compile_definitions(${library} PRIVATE TARDI_APP_RAM_BYTES=67584)
target_link_libraries(program PRIVATE ${library})
target_link_options(program PRIVATE -nostartfiles -Wl,--gc-sections,-e,0,--defsym=MEMORY_START=${start}
  -T${join(FIXTURES, "machine.ld")})
`;
  const [image] = await cachedOnce(keyOf(files, project), ["program.bin"], async (folder) => {
    await writeComponent(join(folder, "component"), files);
    await writeFile(join(folder, "CMakeLists.txt"), project);
    await run("cmake", ["-B", "build", "-G", "Ninja"], folder);
    await run("sh", ["-c", "ninja -C build 1>&2"], folder);
    await run(`${prefix}objcopy`, ["-O", "binary", "build/program", "program.bin"], folder);
  });
  return image as Uint8Array;
}

/** Returns the image of a bare-metal program that consists of `files` and the machine's drivers. */
export async function bareImage(
  machine: Machine,
  files: ComponentFiles,
  moreFlags: readonly string[],
): Promise<Uint8Array> {
  const { prefix, flags, start, drivers } = MACHINES[machine];
  const args = [
    ...[...flags, "-Os", ...moreFlags, `-I${FIXTURES}`, join(FIXTURES, drivers)],
    ...[...files.keys()].filter((path) => path.endsWith(".c")),
    ...[
      "-nostartfiles",
      `-Wl,-e,0,--defsym=MEMORY_START=${start}`,
      `-T${join(FIXTURES, "machine.ld")}`,
      "-lm",
    ],
  ];
  const [image] = await cachedOnce(keyOf(files, args.join(" ")), ["program.bin"], async (folder) => {
    await writeComponent(folder, files);
    await run(`${prefix}gcc`, [...args, "-o", "program"], folder);
    await run(`${prefix}objcopy`, ["-O", "binary", "program", "program.bin"], folder);
  });
  return image as Uint8Array;
}

/**
 * Returns the path of a program for this machine. It is compiled without the component's build file, so that
 * `flags` are the only ones. Programs with the same flags share the component's objects.
 */
export async function hostProgram(
  files: ComponentFiles,
  fixtures: readonly string[],
  [compiler, ...flags]: readonly [string, ...string[]],
  linkFlags: readonly string[] = [],
): Promise<string> {
  const objectsKey = keyOf(files, [compiler, ...flags].join(" "));
  const key = digestOf([objectsKey, ...fixtures, "/", ...linkFlags]);
  await cachedOnce(key, [], async (folder) => {
    await cachedOnce(objectsKey, [], async (own) => {
      await writeComponent(own, files);
      const sources = [...files.keys()].filter((path) => path.endsWith(".c"));
      await run(compiler, [...STRICT, ...flags, "-c", ...sources], own);
    });
    await cp(join(cacheFolder(), objectsKey), folder, { recursive: true });
    const objects = readdirSync(folder).filter((name) => name.endsWith(".o"));
    const inputs = ["-Iinclude", "-O1", ...fixtures.map((name) => join(FIXTURES, name)), ...objects];
    await run(compiler, [...STRICT, ...inputs, ...linkFlags, "-o", "program", "-lm", "-pthread"], folder);
  });
  return join(cacheFolder(), key, "program");
}

export function keyOf(files: ComponentFiles, recipe: string): string {
  const fixtures = [FIXTURES, join(FIXTURES, "../rtos")].flatMap((folder) =>
    readdirSync(folder).map((name) => readFileSync(join(folder, name))),
  );
  return digestOf(["component", recipe, ...[...files].flat(), ...fixtures]);
}
