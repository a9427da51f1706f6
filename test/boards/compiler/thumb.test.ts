// @module-tag slow
/** The back end for the Cortex-M0+, on the emulated Pico. */
import { describe } from "vitest";
import { loadModule } from "../../support/compiler/cortex-m0plus.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { wasmCoreSuite } from "./wasm-core-suite.ts";

compilerSuite(loadModule, 270);
wasmCoreSuite(loadModule);

describe("code that is shortened to fit its slot", () => {
  compilerSuite((wasm, arenaBytes) => loadModule(wasm, arenaBytes, 0), 270);
  wasmCoreSuite((wasm, arenaBytes) => loadModule(wasm, arenaBytes, 0));
});
