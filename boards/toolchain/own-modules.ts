/** The package's own modules of WebAssembly, such as the system. They are prebuilt, unless their sources have changed. */
import { join } from "node:path";
import { TardigradeError } from "../../protocols/error.ts";
import { CHECK_FLAGS } from "../../protocols/invariants.ts";
import type { BoardPins } from "../definitions/definition.ts";
import { packageRoot } from "../package-files.ts";
import { compile } from "./assemblyscript/compile.ts";
import { explain, formatExplained } from "./assemblyscript/explain.ts";
import { type OwnModule, prebuiltModule } from "./prebuilt.ts";

export interface BuiltSystem {
  readonly wasm: Uint8Array<ArrayBuffer>;
  readonly names: readonly string[];
}

const OWN_MODULES = {
  system: "firmware/system/index.ts",
  "system-compact": "firmware/system/index.ts",
  "system-checked": "firmware/system/index.ts",
  "system-large": "firmware/system/index.ts",
  "system-component": "firmware/system/component.ts",
  "system-component-large": "firmware/system/component.ts",
  runtime: "firmware/wasm-runtime/runtime.ts",
  mqtt: "firmware/mqtt/index.ts",
  recorder: "firmware/recorder/recorder.ts",
};
const OWN_FLAGS: Partial<Record<keyof typeof OWN_MODULES, readonly string[]>> = {
  "system-compact": ["--use", "COMPACT_SYSTEM=1"],
  "system-checked": CHECK_FLAGS,
  "system-large": ["--use", "LARGE_SYSTEM=1"],
  "system-component": ["--use", "COMPONENT_SYSTEM=1"],
  "system-component-large": ["--use", "COMPONENT_SYSTEM=1", "--use", "LARGE_SYSTEM=1"],
};

type SystemNeeds = Pick<BoardPins, "isCompact" | "hasLargeTables">;

/** `system.wasm`, as the package's own sources give it, or its compact or large build if the board needs that. */
export function buildSystem(board?: SystemNeeds): Promise<BuiltSystem> {
  return buildOwn(systemNameOf(board));
}

export function systemNameOf(board?: SystemNeeds): "system" | "system-compact" | "system-large" {
  if (board?.hasLargeTables) return "system-large";
  return board?.isCompact ? "system-compact" : "system";
}

/** Returns the system for tests and simulations, which throws when one of its invariants breaks. */
export function buildCheckedSystem(): Promise<BuiltSystem> {
  return buildOwn("system-checked");
}

export async function buildOwn(name: keyof typeof OWN_MODULES): Promise<OwnModule> {
  return prebuiltModule(name) ?? compileOwn(name);
}

export async function compileOwn(name: keyof typeof OWN_MODULES): Promise<OwnModule> {
  const root = packageRoot();
  const { wasm, names, sources, diagnostics } = await compile({
    entry: join(root, OWN_MODULES[name]),
    root,
    addedFlags: OWN_FLAGS[name] ?? [],
  });
  const error = diagnostics.find((diagnostic) => diagnostic.isError);
  if (error) throw new TardigradeError("BUILD_FAILED", formatExplained(explain(error)));
  return { wasm, names, sources };
}
