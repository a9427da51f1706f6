/**
 * Makes instances of MiniJinja whose memory has a maximum. An instance that has trapped must be replaced, but
 * the package is an ES module, which keeps its first instance for ever. So its bindings run as a function.
 */

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { compileFunction } from "node:vm";
import type { Environment } from "minijinja-js";
import { limitModule } from "./plugins/wasm-limits.ts";

const LIMITS = { memoryPagesMax: 512, tableEntriesMax: 100_000 };
/** The engine would print a stack trace before each trap. */
const SILENT = { error: (): void => undefined };

/** `onPassed` gets the size in bytes of each text that leaves the instance. */
export function newEnvironment(onPassed: (bytes: number) => void): Environment {
  const wasm = createRequire(import.meta.url).resolve("minijinja-js/minijinja_js_bg.wasm");
  const filename = wasm.replace(/_bg\.wasm$/, ".js");
  const body = readFileSync(filename, "utf8")
    .replace(/^import (\{.*\}) from (.*);$/gm, "const $1 = require($2);")
    .replace(/^export (?:\{.*)?/gm, "")
    .replaceAll("import.meta.url", "undefined");
  class CountingDecoder extends TextDecoder {
    override decode(bytes?: Uint8Array): string {
      onPassed(bytes?.length ?? 0);
      return super.decode(bytes);
    }
  }
  const scope = {
    bytes: limitModule(readFileSync(wasm), LIMITS).bytes,
    require: createRequire(filename),
    console: SILENT,
    TextDecoder: CountingDecoder,
    // Freeing the objects of an instance that has trapped would throw, and nothing could catch that.
    FinalizationRegistry: undefined,
  };
  const code = `"use strict"; ${body}\ninitSync({ module: bytes }); return new Environment();`;
  return compileFunction(code, Object.keys(scope), { filename })(...Object.values(scope));
}
