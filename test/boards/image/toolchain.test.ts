// @module-tag long
// @needs arm-gcc
/**
 * From an app's source to images of a Pico: sizes, same input same bytes, and what a user is told when
 * something is wrong.
 */
import {
  cpSync,
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, afterEach, describe, expect, test, vi } from "vitest";
import {
  boardNamed,
  type NativeDefinition,
  parseDefinition,
} from "../../../boards/definitions/definition.ts";
import { prebuiltPath } from "../../../boards/package-files.ts";
import { compile } from "../../../boards/toolchain/assemblyscript/compile.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { cached, digestOf, ENTRIES_MAX } from "../../../boards/toolchain/cache/cache.ts";
import { buildNative } from "../../../boards/toolchain/image/image.ts";
import { flashOf, uf2Of } from "../../../boards/toolchain/image/uf2.ts";
import { armTools, wasm2c } from "../../../boards/toolchain/to-c/tools.ts";
import { translate } from "../../../boards/toolchain/to-c/translate.ts";
import { wasmFacts } from "../../../boards/toolchain/to-c/wasm-facts.ts";
import { prebuiltFiles } from "../../../scripts/build-base.ts";
import { builtApp } from "../../support/boards/board-rig.ts";
import { FakeDrive } from "../../support/boards/fake-drive.ts";
import { nativeBuild, PICO, picoTarget } from "../../support/boards/pico-target.ts";
import { StreamRig } from "../../support/boards/stream-rig.ts";
import { IS_HUNT } from "../../support/tier.ts";

const GREENHOUSE = "test/fixtures/apps/sdk-examples/greenhouse/app.ts";
const KB = 1024;
const folders: string[] = [];
const temporary = (): string => {
  const folder = mkdtempSync(join(tmpdir(), "tardigrade-native-"));
  folders.push(folder);
  return folder;
};
afterEach(() => {
  vi.unstubAllEnvs();
});
afterAll(() => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

describe("images", () => {
  test("a small app takes 8 KB, and its base at most 256 B more flash and RAM than the one with a backlog in 0.7.0", async () => {
    const { base, app } = await nativeBuild(GREENHOUSE);
    expect(app.flashBytes).toBeLessThanOrEqual(8 * KB);
    const released = { flashBytes: 63_856, ramBytes: 32_536 };
    // USB and Wi-Fi have bounds of their own.
    const links = { flash: 0, ram: 0 };
    for (const { name, place, bytes } of base.sizes) if (/^(usb|wifi)(_|$)/.test(name)) links[place] += bytes;
    expect(links.flash).toBeLessThanOrEqual(4 * KB);
    expect(links.ram).toBeLessThanOrEqual(2 * KB);
    expect(base.flashBytes).toBeLessThanOrEqual(released.flashBytes + 256);
    expect(base.ramBytes).toBeLessThanOrEqual(released.ramBytes + 256);
    expect(app.ramBytes).toBeLessThanOrEqual(3 * KB);
    expect(base.ramBytes).toBeGreaterThan(PICO.stackBytes + PICO.retainedBytes);
  });

  test.runIf(IS_HUNT)("the BME280's driver takes at most 2 KB beyond the SDK's bus and steps", async () => {
    const bytes = async (name: string) =>
      (await nativeBuild(`test/fixtures/apps/driver-size/${name}.ts`)).app.flashBytes;
    expect((await bytes("bme280")) - (await bytes("least"))).toBeLessThanOrEqual(2 * KB);
  });

  test("what is prebuilt is what its sources give, in whatever folder: npm run build:base", async ({
    skip,
  }) => {
    // Only the hunt compiles all images. Here, the digests of their sources vouch for the others.
    const compiled = ["pico-loader", "runtime", "mqtt"];
    const { compiler } = JSON.parse(readFileSync(prebuiltPath("pico-loader.json"), "utf8"));
    const isOtherCompiler = (await armTools()).version !== compiler;
    const files = await prebuiltFiles(
      (name) =>
        (isOtherCompiler && existsSync(prebuiltPath(`${name}.bin`))) ||
        (!IS_HUNT && !compiled.includes(name)),
    );
    expect(readdirSync(prebuiltPath("")).sort()).toEqual([...files.keys()].sort());
    const stale = [...files].filter(([file, bytes]) => !readFileSync(prebuiltPath(file)).equals(bytes));
    expect(stale.map(([file]) => file)).toEqual([]);
    skip(isOtherCompiler, `The prebuilt images match their sources, but only ${compiler} gives their bytes.`);
  }, 600_000);

  test("the same app gives the same bytes from another folder, with no compiler on the PATH", async () => {
    const folder = temporary();
    cpSync(dirname(GREENHOUSE), folder, { recursive: true });
    const here = uf2Of(PICO, await nativeBuild(GREENHOUSE));
    vi.stubEnv("PATH", folder);
    const there = await buildNative(PICO, await buildApp({ path: join(folder, "app.ts"), board: "pico" }));
    expect(Buffer.compare(uf2Of(PICO, there), here)).toBe(0);
  });

  test("sizes are told by the sources' names", async () => {
    const { base, app } = await nativeBuild(GREENHOUSE);
    const names = app.sizes.map(({ name }) => name);
    expect(names).toContain("test/fixtures/apps/sdk-examples/greenhouse/app/sample");
    expect(base.sizes.some(({ name }) => name.startsWith("firmware/system/outbox/"))).toBe(true);
    expect(base.sizes.find(({ name }) => name === "system_arena")?.place).toBe("ram");
    const flash = app.sizes
      .filter(({ place }) => place === "flash")
      .reduce((sum, { bytes }) => sum + bytes, 0);
    expect(flash).toBeLessThanOrEqual(app.flashBytes);
    expect(flash).toBeGreaterThan(app.flashBytes * 0.6);
  });

  test("the UF2 file puts the same bytes into flash as the images", async () => {
    const build = await nativeBuild(GREENHOUSE);
    const drive = new FakeDrive(join(temporary(), "RPI-RP2"));
    writeFileSync(join(drive.folder, "firmware.uf2"), uf2Of(PICO, build));
    const taken = drive.take(new Uint8Array(PICO.flash.bytes).fill(0xff));
    expect(Buffer.compare(taken?.flash as Uint8Array, flashOf(PICO, build))).toBe(0);
  });

  test("an app that a cut tore does not run; the base says so and goes on", async () => {
    const board = await picoTarget({ app: GREENHOUSE });
    const flash = flashOf(PICO, await nativeBuild(GREENHOUSE));
    const torn = (PICO.flash.slots[0]?.offset ?? 0) + 1000;
    flash[torn] = (flash[torn] ?? 0) ^ 1;
    board.pico.flashWrite(flash);
    const rig = new StreamRig(board);
    await board.powerOn();
    await rig.open();
    expect(board.console.join("")).toBe("no app: CRC\r\n");
    expect(rig.hello).toMatchObject({ board: "pico", app: "", capabilities: 0 });
    await board.close();
  });
});

describe("what a user is told", () => {
  test("a board that is none", () => {
    expect(() => boardNamed("nano")).toThrow(/no board "nano"\. The boards are: .*pico/);
  });
  test("a base that is not prebuilt, and no compiler: which packages to install", async () => {
    vi.stubEnv("PATH", temporary());
    await expect(
      buildNative({ ...PICO, stackBytes: 4096 }, await builtApp(GREENHOUSE)),
    ).rejects.toMatchObject({
      code: "DEPENDENCY_MISSING",
      message: expect.stringContaining("gcc-arm-none-eabi"),
    });
  });
  test("an app larger than its slot: by how much", async () => {
    const small: NativeDefinition = {
      ...PICO,
      flash: { ...PICO.flash, slots: [{ name: "a", offset: 0x20000, bytes: 4096 }] },
    };
    await expect(buildNative(small, await builtApp(GREENHOUSE))).rejects.toMatchObject({
      code: "BUILD_SIZE",
      message: expect.stringMatching(/greenhouse is \d+ bytes larger than its slot of 4096.*--stats/),
    });
  });
  test("an app that wants more RAM than there is", async () => {
    const small: NativeDefinition = { ...PICO, ram: { ...PICO.ram, app: { offset: 0x10000, bytes: 1024 } } };
    await expect(buildNative(small, await builtApp(GREENHOUSE))).rejects.toMatchObject({
      code: "BUILD_SIZE",
      message: expect.stringMatching(/needs \d+ bytes more RAM/),
    });
  });
});

describe("translation", () => {
  const known = (async () => {
    const folder = temporary();
    const { wasm } = await builtApp(GREENHOUSE);
    writeFileSync(join(folder, "app.wasm"), wasm);
    await wasm2c("app.wasm", "app", folder);
    return {
      c: readFileSync(join(folder, "app.c"), "utf8"),
      header: readFileSync(join(folder, "app.h"), "utf8"),
      facts: await wasmFacts(wasm),
      module: "app",
      arenaBytes: 4096,
      arenaSection: ".noinit",
      clearedBytes: 4096,
      checked: true,
    };
  })();

  test("finds every memory access of the module again", async () => {
    const options = await known;
    expect(options.facts.accesses).toBeGreaterThan(80);
    translate(options);
    expect(() =>
      translate({ ...options, facts: { ...options.facts, accesses: options.facts.accesses + 1 } }),
    ).toThrow(/memory accesses/);
  });
  test("refuses a prologue that it was not written for", async () => {
    const options = await known;
    expect(() =>
      translate({ ...options, c: options.c.replace("MEMCHECK_GENERAL", "MEMCHECK_OTHER") }),
    ).toThrow(/prologue/);
  });
  test("refuses what it does not know", async () => {
    const options = await known;
    const c = options.c.replace("  FUNC_EPILOGUE;", "  wasm_rt_surprise(instance);\n  FUNC_EPILOGUE;");
    expect(() => translate({ ...options, c })).toThrow(/left over/);
  });
  test("only what can recurse asks for the stack", async () => {
    const { c } = translate(await known);
    // The greenhouse calls through its table, but nothing that it calls so comes back.
    expect(c.match(/STACK_CHECK;/g) ?? []).toHaveLength(0);
    expect(c).not.toContain("FUNC_PROLOGUE");
  });
});

describe("cache", () => {
  test("makes once, and never leaves half an entry", async () => {
    const cache = temporary();
    vi.stubEnv("TARDIGRADE_CACHE", cache);
    const key = digestOf(["a", "b"]);
    expect(key).not.toBe(digestOf(["ab", ""]));
    let made = 0;
    const make = async (folder: string): Promise<void> => {
      made += 1;
      await writeFile(join(folder, "out"), "made");
    };
    await cached(key, ["out"], make);
    await cached(key, ["out"], make);
    expect(made).toBe(1);
    // Many others: the ones longest unused go, the new one stays.
    for (let other = 0; other < ENTRIES_MAX + 6; other += 1)
      await cached(digestOf([`${other}`]), ["out"], make);
    expect(readdirSync(cache).length).toBeLessThanOrEqual(ENTRIES_MAX);
    const failing = cached(digestOf(["c"]), ["out"], () => Promise.reject(new Error("broken")));
    await expect(failing).rejects.toThrow("broken");
    await cached(digestOf(["c"]), ["out"], make);
    expect(made).toBe(ENTRIES_MAX + 8);
  });

  test("two apps in turns, and a project that has moved, are compiled once", async () => {
    const cache = temporary();
    vi.stubEnv("TARDIGRADE_CACHE", cache);
    const compiled = async (app: string): Promise<Uint8Array> => {
      const root = temporary();
      const entry = join(root, "entry.ts");
      writeFileSync(join(root, `${app}.ts`), `export function ${app}(): i32 { return 1; }`);
      const virtual = new Map([[entry, `export { ${app} } from "./${app}";`]]);
      return (await compile({ entry, root, virtual, flags: ["--runtime", "stub"] })).wasm;
    };
    const first = [await compiled("fan"), await compiled("pump")];
    // What comes from here now is what the cache holds.
    const marked = Uint8Array.of(1, 2, 3);
    for (const path of globSync("*/out.wasm", { cwd: cache })) writeFileSync(join(cache, path), marked);
    expect(first.every((wasm) => wasm.length > marked.length)).toBe(true);
    expect([await compiled("fan"), await compiled("pump")]).toEqual([marked, marked]);
  });
});

describe("definitions", () => {
  const pico = (): Record<string, unknown> =>
    JSON.parse(readFileSync(join(import.meta.dirname, "../../../boards/definitions/pico.json"), "utf8"));

  test("a number may be hexadecimal text", () => {
    expect(parseDefinition(pico(), "pico.json")).toMatchObject({ flash: { address: 0x1000_0000 } });
  });
  test.each([
    ["an unknown kind", { kind: "analog" }, /"kind" must be virtual, hosted or native/],
    ["no number", { pins: "many" }, /"pins" must be a whole number/],
    ["too little RAM to retain", { retainedBytes: 100 }, /retainedBytes/],
    ["a stack that the base has for itself", { stackReserveBytes: 9999 }, /stack/],
  ])("%s", (_what, change, message) => {
    expect(() => parseDefinition({ ...pico(), ...change }, "pico.json")).toThrow(message);
  });
  test("areas that overlap", () => {
    const value = pico();
    (value.flash as { journal: unknown }).journal = { offset: "0x20000", bytes: 16384 };
    expect(() => parseDefinition(value, "pico.json")).toThrow(/overlap/);
  });
});
