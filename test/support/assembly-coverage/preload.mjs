/**
 * scripts/coverage-assembly.ts loads this into each process and thread. What is compiled gets counters,
 * and a prebuilt module is exchanged for its counted build. The counters' import is supplied and hidden.
 */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { countedModulePath, HITS } from "./files.ts";

const HERE = new URL(".", import.meta.url).href;
const STAND_INS = new Map([
  [import.meta.resolve("assemblyscript/asc"), `${HERE}asc.ts`],
  [import.meta.resolve("../../../boards/toolchain/front-end/translate.ts"), `${HERE}translate.ts`],
  [import.meta.resolve("../../../boards/toolchain/back-end/decode.ts"), `${HERE}decode.ts`],
]);

// Vitest's main process may rebuild build/*.wasm, which must stay plain.
if (!process.argv[1]?.endsWith("vitest.mjs"))
  registerHooks({
    resolve(specifier, context, next) {
      const found = next(specifier, context);
      const url = STAND_INS.get(found.url);
      return url === undefined || url === context.parentURL ? found : { url };
    },
  });

/** An id beyond this table is still counted, only more slowly. */
const seen = new Uint8Array(1 << 20);

function hit(id) {
  if (seen[id]) return;
  seen[id] = 1;
  appendFileSync(HITS, `${id}\n`);
}

function counted(bytes) {
  const path = ArrayBuffer.isView(bytes) && countedModulePath(bytes);
  return path && existsSync(path) ? readFileSync(path) : bytes;
}

const withCounters = (given = {}) => Object.create(given, { coverage: { value: { hit } } });
const { Module, Instance, compile, instantiate } = WebAssembly;
const { imports } = Module;
Module.imports = (module) => imports(module).filter((one) => one.module !== "coverage");
WebAssembly.compile = (bytes) => compile(counted(bytes));
WebAssembly.instantiate = (source, given) => instantiate(counted(source), withCounters(given));
WebAssembly.Module = new Proxy(Module, { construct: (_, [bytes]) => new Module(counted(bytes)) });
WebAssembly.Instance = new Proxy(Instance, {
  construct: (_, [module, given]) => new Instance(module, withCounters(given)),
});
