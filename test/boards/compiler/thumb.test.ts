// @module-tag slow
/** The machine code of the Pico and the Pico 2, on their emulators. */
import { describe } from "vitest";
import { loadModule, loadThumb2 } from "../../support/compiler/cortex-m0plus.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { shortCodeSuite } from "./short-code-suite.ts";
import { wasmCoreSuite } from "./wasm-core-suite.ts";

compilerSuite(loadModule, 270);
wasmCoreSuite(loadModule);

describe("code that is shortened to fit its slot", () => {
  compilerSuite((wasm, arenaBytes) => loadModule(wasm, arenaBytes, 0), 270);
  wasmCoreSuite((wasm, arenaBytes) => loadModule(wasm, arenaBytes, 0));
});

describe("short code", () => shortCodeSuite(loadModule, 270));

// relocatable.test.ts runs the same back end in QEMU, so this also checks our emulation of Thumb-2.
describe("Thumb-2 on a Pico 2", () => {
  compilerSuite(loadThumb2, 400);
  wasmCoreSuite(loadThumb2);
  describe("short code", () => shortCodeSuite(loadThumb2, 400));
});
