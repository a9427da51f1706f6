/** The machine code of the Pico and the Pico 2, on their emulators. */
import { describe } from "vitest";
import { loadModule, loadThumb2 } from "../../support/compiler/cortex-m0plus.ts";
import { IS_HUNT } from "../../support/tier.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { shortCodeSuite } from "./short-code-suite.ts";
import { wasmCoreSuite } from "./wasm-core-suite.ts";

compilerSuite(loadModule, 270);
wasmCoreSuite(loadModule);

describe("code that is shortened to fit its slot", () => {
  if (IS_HUNT) compilerSuite((wasm, arenaBytes) => loadModule(wasm, arenaBytes, 0), 270);
  wasmCoreSuite((wasm, arenaBytes) => loadModule(wasm, arenaBytes, 0));
});

describe("short code", { tags: "slow" }, () => shortCodeSuite(loadModule, 270));

// relocatable.test.ts runs the same back end in QEMU, so this also checks our emulation of Thumb-2.
describe("Thumb-2 on a Pico 2", () => {
  compilerSuite(loadThumb2, 400);
  if (IS_HUNT) wasmCoreSuite(loadThumb2);
  describe.runIf(IS_HUNT)("short code", () => shortCodeSuite(loadThumb2, 400));
});
