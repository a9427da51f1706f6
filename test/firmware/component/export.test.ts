// @needs arm-gcc gcc
/** What `tardi build --sdk` writes into the user's folder, and what it leaves alone. */

import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { buildAppComponent } from "../../../boards/toolchain/component/app-component.ts";
import { buildCoreComponent } from "../../../boards/toolchain/component/core-component.ts";
import { firmwareFile, writeComponent } from "../../../boards/toolchain/component/files.ts";
import { SDKS } from "../../../boards/toolchain/component/sdks.ts";
import { run } from "../../../boards/toolchain/to-c/tools.ts";
import { ERRORS, type ErrorCode } from "../../../protocols/table.ts";
import { word12 } from "../../support/boards/target.ts";
import { dialogue, tardi } from "../../support/command-line.ts";
import { STRICT } from "../../support/component/programs.ts";

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-export-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}
const APP = "test/fixtures/apps/conform/app.ts";

test("the command writes a component, and names what is wrong with its options", async () => {
  const out = scratch();
  expect(JSON.parse(await tardi(`build ${APP} --sdk cmake --out ${out} --json`))).toMatchObject({
    sdk: "cmake",
    name: "conform",
    version: "1.2.3",
  });
  expect(readFileSync(join(out, "include/tardigrade.h"), "utf8")).toContain(
    '#define TARDI_APP_NAME "conform"',
  );
  const { fails: refuses } = dialogue();
  await refuses(`build ${APP} --mqtt`, "--mqtt needs --sdk");
  await refuses(`build ${APP} --sdk cmake`, "--sdk needs a folder");
  await refuses(`build ${APP} --sdk arduino --out ${out}`, "The SDKs are: cmake");
  await refuses(`build core --out ${out}`, "The library for C needs an SDK");
  const { prints, fails } = dialogue(`--sdk cmake --out ${scratch()}`);
  await prints(
    `build ${APP}`,
    /conform 1.2.3 for cmake\n(.*\n)*outbox +8.2 KB +TARDI_OUTBOX_BYTES\n(.*\n)*backlog: it needs the port's `data_flash`. Without that, .* every \d+ ms\..*\nwritten to .*tardigrade.h says how/,
  );
  await fails("build core --mqtt", "The core has no link");
  await prints("build core", "include/tardigrade-core.h says how to use it");
});

test.for(SDKS)(
  "the build file for %s names every source, and the sources find their own headers",
  async (sdk) => {
    for (const files of [(await buildAppComponent(APP, sdk)).files, await buildCoreComponent(sdk)]) {
      const sources = [...files.keys()].filter((path) => /^(src|port)\/.*\.c$/.test(path));
      const named = files.get("CMakeLists.txt")?.match(/\b(src|port)\/[\w-]+\.c\b/g) ?? [];
      expect([...named].sort()).toEqual(sources.sort());
      for (const path of sources)
        for (const [, header] of files
          .get(path)
          ?.matchAll(/^#include "(.*(?:drivers|ring|port|idf|sdk|console)\.h)"/gm) ?? [])
          expect([...files.keys()], path).toContain(`${dirname(path)}/${header}`);
    }
  },
);

test("one file can include both headers, in C and in C++", async () => {
  const out = scratch();
  await writeComponent(
    join(out, "app"),
    (await buildAppComponent(APP, "freertos", { usesMqtt: true })).files,
  );
  await writeComponent(join(out, "core"), await buildCoreComponent("freertos"));
  writeFileSync(
    join(out, "both.c"),
    '#include "app/include/tardigrade.h"\n#include "core/include/tardigrade-core.h"\n',
  );
  for (const language of ["c", "c++"]) {
    const flags = [...STRICT, "-Wpedantic", "-fsyntax-only", "-x", language, "both.c"];
    expect((await run("arm-none-eabi-gcc", flags, out)).stderr).toBe("");
  }
});

test("every SDK's port scales a sample of the ADC as a virtual board does", async () => {
  const out = scratch();
  await writeComponent(out, (await buildAppComponent(APP, "zephyr")).files);
  const program = `#include <stdio.h>
#include "port/drivers.h"
int main(void) {
  for (uint32_t bits = 1; bits <= 16; bits += 1) printf("%d ", adc_fraction((1u << bits) - 1, bits));
  for (uint32_t sample = 0; sample < 4096; sample += 1) printf("%d ", adc_fraction(sample, 12));
}`;
  writeFileSync(join(out, "main.c"), program);
  await run("gcc", [...STRICT, "-Iinclude", "main.c"], out);
  const { stdout } = await run(join(out, "a.out"), [], out);
  const twelveBits = Array.from({ length: 4096 }, (_, sample) => word12(sample / 4095));
  expect(stdout.trim().split(" ").map(Number)).toEqual([...Array(16).fill(65_535), ...twelveBits]);
});

test("a file of the user's is never overwritten, and nothing is written beside it", async () => {
  const out = scratch();
  writeFileSync(join(out, "CMakeLists.txt"), "project(mine)\n");
  const files = new Map([
    ["src/a.c", ""],
    ["CMakeLists.txt", ""],
  ]);
  await expect(writeComponent(out, files)).rejects.toThrow("CMakeLists.txt was not written by tardi");
  expect(readFileSync(join(out, "CMakeLists.txt"), "utf8")).toBe("project(mine)\n");
  expect(existsSync(join(out, "src"))).toBe(false);
});

test("a second export removes its own stale sources, and leaves unchanged files untouched", async () => {
  const out = scratch();
  const kept = ["src/kept.c", "int kept;"] as const;
  await writeComponent(out, new Map([kept, ["src/stale.c", ""], ["port/stale.c", ""]]));
  writeFileSync(join(out, "src/mine.c"), "");
  utimesSync(join(out, "src/kept.c"), 1, 1);
  await writeComponent(out, new Map([kept]));
  const paths = ["src/stale.c", "port/stale.c", "src/mine.c"];
  expect(paths.filter((path) => existsSync(join(out, path)))).toEqual(["src/mine.c"]);
  expect(statSync(join(out, "src/kept.c")).mtimeMs).toBe(1000);
});

test.for(["component/tardigrade.h", "c-library/tardigrade-core.h"])(
  "the statuses in %s are the error codes that they name",
  (header) => {
    const statuses = [...firmwareFile(header).matchAll(/^#define TARDI_\w+ \(-(\d+)\) +\/\* ([A-Z_]+)/gm)];
    expect(statuses.length).toBeGreaterThan(8);
    for (const [line, number, code] of statuses)
      expect(Number(number), line).toBe(ERRORS[code as ErrorCode].number);
  },
);
