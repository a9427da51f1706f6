/** `npm run build:base`: firmware/prebuilt from its sources. Needs arm-none-eabi-gcc. */

import { mkdirSync, writeFileSync } from "node:fs";
import { BOARDS, boardNamed } from "../boards/definitions/definition.ts";
import { layoutsOf, reportedName } from "../boards/definitions/layouts.ts";
import { prebuiltPath } from "../boards/package-files.ts";
import { compileOwn, systemNameOf } from "../boards/toolchain/build.ts";
import { baseRecipe, buildBase } from "../boards/toolchain/image/gcc.ts";
import { buildLoader, loaderRecipe } from "../boards/toolchain/image/loader.ts";
import {
  type Digests,
  type OwnModule,
  prebuiltBase,
  prebuiltModule,
  sha256,
  sourcesDigest,
} from "../boards/toolchain/prebuilt.ts";
import { baseKindsOf } from "../boards/toolchain/slot/module.ts";
import type { NativeImage } from "../boards/toolchain/slot/slot.ts";
import { armTools } from "../boards/toolchain/to-c/tools.ts";

export const MODULES = [
  "system",
  "system-compact",
  "system-checked",
  "system-large",
  "system-component",
  "system-component-large",
  "runtime",
  "mqtt",
  "recorder",
] as const;
type ModuleName = (typeof MODULES)[number];

interface ImageRecipe {
  readonly name: string;
  /** The digest of the image's sources and flags. It needs no compiler. */
  readonly madeFrom: string;
  readonly build: () => Promise<NativeImage>;
}

/** Lists the loaders and the bases of all boards. */
export function* imageRecipes(moduleNamed: (name: ModuleName) => OwnModule): Generator<ImageRecipe> {
  const boards = BOARDS.map(boardNamed).flatMap(layoutsOf);
  for (const board of boards.filter((one) => one.kind === "native"))
    for (const kind of baseKindsOf(board)) {
      const prefix = reportedName(board);
      if (kind === "updatable-extended")
        yield {
          name: `${prefix}-loader`,
          madeFrom: loaderRecipe(board).digest,
          build: () => buildLoader(board),
        };
      const system = moduleNamed(systemNameOf(board));
      const madeFrom = baseRecipe(board, system, kind).digest;
      yield { name: `${prefix}-${kind}`, madeFrom, build: () => buildBase(board, system, kind) };
    }
}

/**
 * Returns the contents by file name. An image or module for which `mayKeep` is true is built only if its
 * sources have changed.
 */
export async function prebuiltFiles(
  mayKeep: (image: string) => boolean = () => false,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const { version: compiler } = await armTools();
  const files = new Map<string, Uint8Array>();
  const add = (file: string, bytes: Uint8Array, madeFrom: string, facts: object) => {
    const digests: Digests = { sha256: sha256(bytes), madeFrom };
    const lines = Object.entries({ ...digests, ...facts }).map(
      ([key, value]) => `  "${key}": ${JSON.stringify(value)}`,
    );
    files.set(file, bytes).set(file.replace(/\w+$/, "json"), Buffer.from(`{\n${lines.join(",\n")}\n}\n`));
  };
  const addImage = async (name: string, madeFrom: string, build: () => Promise<NativeImage>) => {
    const kept = mayKeep(name) ? prebuiltBase(name, madeFrom) : undefined;
    const { bytes, ...facts } = kept ?? (await build());
    add(`${name}.bin`, bytes, madeFrom, { compiler, ...facts });
  };
  const moduleOf = async (name: ModuleName) => {
    const { wasm, names, sources } = (mayKeep(name) && prebuiltModule(name)) || (await compileOwn(name));
    return { wasm, names, sources };
  };
  const modules = {} as Record<ModuleName, OwnModule>;
  for (const name of MODULES) modules[name] = await moduleOf(name);
  for (const [name, { wasm, ...facts }] of Object.entries(modules))
    add(`${name}.wasm`, wasm, sourcesDigest(facts.sources), facts);
  for (const { name, madeFrom, build } of imageRecipes((one) => modules[one]))
    await addImage(name, madeFrom, build);
  return files;
}

if (import.meta.main) {
  mkdirSync(prebuiltPath(""), { recursive: true });
  for (const [file, bytes] of await prebuiltFiles()) writeFileSync(prebuiltPath(file), bytes);
}
