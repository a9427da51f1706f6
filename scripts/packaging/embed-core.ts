/**
 * For bundlers: the core's WebAssembly as a text within the bundle, in place of the modules of host/core that
 * look for files.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Plugin } from "esbuild";
import { WASM_MODULES } from "../entry-points.ts";
import { ROOT } from "../run-steps.ts";

type ModuleName = keyof typeof WASM_MODULES;
/** Those that tardigrade-core carries. */
export type CoreName = "core" | "shared";
/** host/core/core-bytes.ts and its like. */
export const BYTES_MODULE = new RegExp(
  String.raw`[\\/]host[\\/]core[\\/](${Object.keys(WASM_MODULES).join("|")})-bytes\.ts$`,
);

export function embedCore(): Plugin {
  return {
    name: "embed-core",
    setup: ({ onLoad }) => {
      onLoad({ filter: BYTES_MODULE }, ({ path }) => ({
        loader: "ts",
        resolveDir: dirname(path),
        contents: bytesModule(path, (name) => readFileSync(join(ROOT, `build/${name}.wasm`), "base64")),
      }));
    },
  };
}

/** What such a module is within a bundle. */
export function bytesModule(path: string, textOf: (name: ModuleName) => string): string {
  const name = (BYTES_MODULE.exec(path)?.[1] ?? "core") as ModuleName;
  return `import { embeddedBytes } from "./embedded-bytes.ts";
export const read${name.charAt(0).toUpperCase()}${name.slice(1)}Bytes = () => embeddedBytes(${JSON.stringify(textOf(name))});`;
}
