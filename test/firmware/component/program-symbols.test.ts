// @module-tag slow
// @needs arm-gcc
/** `tardi release` with the files of a C program. product.test.ts runs such releases. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readRelease } from "../../../boards/toolchain/release/file.ts";
import { programFrames } from "../../../boards/toolchain/release/program-symbols.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { readElf } from "../../../host/develop/release/elf-file.ts";
import { readSymbols } from "../../../host/develop/release/read-symbols.ts";
import { runInProcess } from "../../support/command-line.ts";
import { markedImage } from "../../support/component/signed-image.ts";
import { folderWith } from "../../support/folder-with.ts";
import { KEY_PEM } from "../../support/updates/releases.ts";

const NOTE = ".note.gnu.build-id : { tardi_build_id = .; KEEP(*(.note.gnu.build-id)) }";
const body = (name: string, lines: number): string =>
  `void ${name}(void) {\n${"  sink += 1;\n".repeat(lines)}}\n`;
const FILES = {
  // The linker drops the unused functions, whose DWARF then lies over the first code of a flash that begins at 0.
  "unused.c": `volatile int sink;\n${body("small", 8)}${body("large", 80)}`,
  "main.c": `extern volatile int sink;\n${body("used", 20)}`,
  "id.ld": `SECTIONS { .text 0 : { LONG(0) *(.text*) } ${NOTE} .bss : { *(.bss*) } }`,
  "release.key": KEY_PEM,
};

async function linked(...flags: string[]): Promise<string> {
  const folder = folderWith(FILES);
  const usual = [
    "-mcpu=cortex-m3",
    "-O1",
    "-ffunction-sections",
    "-nostdlib",
    "-Wl,--gc-sections,-e,used",
    "-Tid.ld",
  ];
  await run("arm-none-eabi-gcc", [...usual, ...flags, "unused.c", "main.c", "-o", "a.elf"], folder);
  return join(folder, "a.elf");
}

test("a function that the linker has dropped lends no name and no line to a real one", async () => {
  const path = await linked("-g", "-Wl,--build-id");
  const symbols = readSymbols(path);
  const [{ address = 0, bytes = [] } = {}] = readElf(readFileSync(path))?.functions ?? [];
  const frames = Array.from(bytes, (_, at) => programFrames(symbols, { pc: address + at, lr: 0 })).flat();
  expect(new Set(frames.map(({ name }) => name))).toEqual(new Set(["used()"]));
  expect(frames.filter(({ file = "main.c" }) => file !== "main.c")).toEqual([]);
});

test("an ELF file without lines or a build id, or cut short, is refused with advice", async () => {
  const [plain, nameless] = [await linked("-Wl,--build-id"), await linked("-g")];
  expect(() => readSymbols(plain)).toThrow("Compile with -g");
  expect(() => readSymbols(nameless)).toThrow(NOTE);
  writeFileSync(plain, readFileSync(plain).subarray(0, 200));
  expect(() => readSymbols(plain)).toThrow("is not a whole ELF file");
});

test("a program without an app is released under its own name, and only with its own symbols", async () => {
  const elf = await linked("-g", "-Wl,--build-id");
  const folder = join(elf, "..");
  const { buildId } = readSymbols(elf);
  const release = (label: string) => {
    writeFileSync(join(folder, "a.bin"), markedImage({ more: label }));
    return runInProcess(["release", "--firmware", "a.bin", "--symbols", "a.elf"], folder);
  };
  expect((await release("")).stderr).toContain("a.elf is from another build");
  expect(await release(Buffer.from(buildId, "hex").toString("latin1"))).toMatchObject({
    stdout: expect.stringContaining("brings the firmware oven 3.2.0"),
    code: 0,
  });
  expect(readRelease(readFileSync(join(folder, "oven-3.2.0.wasm")))).toMatchObject({
    name: "oven",
    version: "3.2.0",
    boards: ["oven@m4f"],
    symbols: { buildId },
  });
});
