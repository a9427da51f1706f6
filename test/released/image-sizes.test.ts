// @module-tag slow
// @module-tag release
/** An app that fitted its slot with a released compiler fits it today, if need be in its smallest form. */
import { writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { boardNamed, type NativeDefinition } from "../../boards/definitions/definition.ts";
import { compileThumb } from "../../boards/toolchain/back-end/thumb/compile.ts";
import { buildApp } from "../../boards/toolchain/build.ts";
import { relocatableImage } from "../../boards/toolchain/component/app-image.ts";
import { compilerOptions } from "../../boards/toolchain/image/image.ts";
import { newKeyPem } from "../../boards/toolchain/release/keys.ts";
import { writeRelease } from "../../host/develop/release/release-file.ts";
import { firmwareOf } from "../../host/simulation/tools/firmware/firmware.ts";
import { appWriter } from "../support/boards/written-app.ts";
import { IS_HUNT } from "../support/tier.ts";
import { capacityApp } from "./capacity-apps.ts";
import { SIZE_APPS } from "./size-apps.ts";

type Name = keyof typeof SIZE_APPS;
type Sizes = readonly [pico: number, rv32imc: number, cortexM3: number];

/** These are the fewest bytes that any released version could make of an app. */
const SIZES: Readonly<Record<Name, Sizes>> = {
  "a checksum": [3432, 3774, 3546],
  "a controller": [7964, 9070, 8304],
  "a median filter": [6836, 7782, 7086],
  "a text protocol": [10076, 11254, 10356],
  "settings in JSON": [15224, 16758, 15492],
  "async functions": [11176, 12264, 11270],
  "maps and sets": [5564, 6062, 5752],
  "a type that can be wrong": [6312, 6882, 6508],
  "one Map": [3400, 3690, 3640],
  "one record": [6192, 7024, 6508],
  "a recursive parser": [7516, 8842, 8148],
  "a search tree": [3244, 3566, 3460],
  "all of those": [39608, 42342, 40188],
};
const SHORT_TIER: readonly Name[] = ["a type that can be wrong", "one Map"];

const write = appWriter();
const MANIFEST = { language: "typescript", capabilities: ["commands", "log"] };
const LONG = { timeout: 240_000 };

test.each(IS_HUNT ? (Object.keys(SIZES) as Name[]) : SHORT_TIER)(
  "an app with %s is no larger than with any released version",
  LONG,
  async (name) => {
    const app = await buildApp({
      path: write([capacityApp(SIZE_APPS[name])], MANIFEST),
      board: "pico",
      isSmallest: true,
    });
    const options = await compilerOptions(boardNamed("pico") as NativeDefinition, app, "extended");
    const images = [
      compileThumb(options),
      await relocatableImage("rv32imc", app),
      await relocatableImage("cortex-m3", app),
    ];
    for (const [at, { bytes }] of images.entries())
      expect(bytes.length).toBeLessThanOrEqual(SIZES[name][at] as number);
  },
);

test.runIf(IS_HUNT)(
  "an app that overflows a Pico's slot is built and released in its smallest form",
  LONG,
  async () => {
    const table = Array.from({ length: 28_000 }, (_, at) =>
      String.fromCharCode(0x4e01 + 2 * (at % 9973)),
    ).join("");
    const code = `${SIZE_APPS["a type that can be wrong"].replace("function step", "function report")}
    function step(n: number) {
      for (let key = 4; key < 400; key++) names.set(4 + (key & 15), "k" + key);
      console.log("${table}".charCodeAt(n & 255), names.get(19), names.size);
      if (n > 1) report(n);
    }`;
    const path = write([capacityApp(code)], { ...MANIFEST, heapBytes: 2048 });
    const app = await buildApp({ path, board: "pico" });
    expect(app.warnings).toEqual([
      expect.stringMatching(/smallest form/),
      expect.stringMatching(/app\.ts:\d+: This value may not be of the type/),
    ]);
    const { gateway, clock } = await (await firmwareOf(app, path)).start();
    await gateway.command("step");
    await clock.advance(200);
    expect(gateway.logs()).toEqual([`${table.charCodeAt(1)} k399 16`]);
    const release = { key: `${path}.pem`, out: `${path}.wasm`, settle: 1, trial: 9 };
    writeFileSync(release.key, newKeyPem(), { mode: 0o600 });
    expect((await writeRelease(path, { ...release, board: ["pico"] })).warnings).toEqual(app.warnings);
    const forSlot = (slotBytes: number) => writeRelease(path, { ...release, board: ["rv32imc"], slotBytes });
    const hosted = await forSlot(68_000);
    expect(hosted.warnings).toEqual([
      expect.stringContaining("exceeds a slot of 68000 bytes"),
      ...app.warnings,
    ]);
    expect(hosted.imageBytes.rv32imc).toBeLessThanOrEqual(68_000);
    await expect(forSlot(32_768)).rejects.toThrow(/takes \d+ bytes on rv32imc, and a slot has 32768/);
  },
);

test.runIf(IS_HUNT)(
  "an app that overflows even then gets the large layout, or fails if it names the classic one",
  LONG,
  async () => {
    const table = Array.from({ length: 27_000 }, (_, at) => String.fromCharCode(0x4e01 + 2 * (at % 9973)));
    const lines = [
      'import { every, now, Switch } from "tardigrade/app";',
      'const pump = new Switch("pump", 6, { offLevel: "high" });',
      `export function setup() { every(1000, () => pump.runFor("${table.join("")}".charCodeAt(now() & 255))); }`,
    ];
    const manifest = { ...MANIFEST, capabilities: ["pins", "shadow"], heapBytes: 2048 };
    const path = write(lines, manifest);
    const app = await buildApp({ path, board: "pico" });
    expect([app.manifest.layout, app.warnings]).toEqual([
      "large",
      [expect.stringContaining("flashed over USB")],
    ]);
    const release = { key: `${path}.pem`, out: `${path}.wasm`, settle: 1, trial: 9, board: ["pico"] };
    writeFileSync(release.key, newKeyPem(), { mode: 0o600 });
    expect((await writeRelease(path, release)).release.boards).toEqual(["pico-large"]);
    await expect(writeRelease(write(lines, { ...manifest, layout: "classic" }), release)).rejects.toThrow(
      /larger than its slot.*"layout": "large"/,
    );
  },
);

test("the smallest form fills its heap to the last byte, and then says what it needs", LONG, async () => {
  const code = `const numbers: number[] = [], others: number[] = [];
    let chain: unknown;
    function step(n: number) {
      for (let at = 0; at < 2500; at++) { numbers.push(at); others.push(n); }
      console.log(numbers[2499] + others[2499]);
      for (;;) chain = { chain };
    }`;
  // A heap of this size has no window, so every address is checked.
  const path = write([capacityApp(code)], { ...MANIFEST, layout: "large", heapBytes: 66_000 });
  const app = await buildApp({ path, board: "pico", isSmallest: true });
  const { gateway, clock } = await (await firmwareOf(app, path)).start({ allowTraps: true });
  await expect(gateway.command("step")).rejects.toThrow();
  await clock.advance(200);
  expect(gateway.logs()).toEqual([
    "2500",
    expect.stringMatching(/^app.ts:7: out of memory: needs 16 bytes, has [08]$/),
  ]);
});

test("an app with a switch and a timed run stays within its flash and RAM", LONG, async () => {
  const lines = [
    'import { command, Switch } from "tardigrade/app";',
    'const pump = new Switch("pump", 6, { offLevel: "high", isSettable: true, afterPowerCut: "restore", minOffMs: 5000, maxOnMs: 600000 });',
    'export function setup() { command("water", {}, async (_, p) => { await pump.runFor(120_000, p); }); }',
  ];
  const path = write(lines, { ...MANIFEST, capabilities: ["pins", "shadow", "storage", "commands"] });
  const app = await buildApp({ path, board: "pico", isSmallest: true });
  const options = await compilerOptions(boardNamed("pico") as NativeDefinition, app, "extended");
  expect(compileThumb(options).bytes.length).toBeLessThanOrEqual(15_000);
  expect(app.arenaBytes).toBeLessThanOrEqual(37_784);
});
