// @module-tag slow
/** The back end for the Cortex-M0+, on the emulated Pico. */
import { loadModule } from "../../support/compiler/cortex-m0plus.ts";
import { compilerSuite } from "./compiler-suite.ts";
import { wasmCoreSuite } from "./wasm-core-suite.ts";

compilerSuite(loadModule, 270);
wasmCoreSuite(loadModule);
