/** How a module asks for small and slow code. The passes of this folder run only for such a module. */
import type { Module, WasmFunction } from "../decode.ts";

/** A module asks with a custom section of this name. */
export const SHORT_CODE_SECTION = "tardigrade.short.1";

/** The parts of its arena that a module leaves unused. A module that uses them harms only itself. */
export interface Unused {
  /** Globals may lie between these addresses, where short instructions reach them. */
  readonly from: number;
  readonly to: number;
  /** An access to so many bytes at the end may trap, so that most checks have the same limit. */
  readonly lastBytes: number;
}

/** Only a virtual board calls this export. */
const TEST_EXPORT = "heap_collect";

export function isShort(module: Module): boolean {
  return module.customSections.has(SHORT_CODE_SECTION);
}

/** Returns the contents of the section. */
export function encodeUnused({ from, to, lastBytes }: Unused): Uint8Array {
  return Uint8Array.of(from, to, lastBytes);
}

export function unusedIn(module: Module): Unused {
  const [from = 0, to = 0, lastBytes = 0] = module.customSections.get(SHORT_CODE_SECTION) ?? [];
  return { from, to, lastBytes };
}

/** Returns the exports that get machine code. */
export function compiledExports(module: Module): ReadonlyMap<string, WasmFunction> {
  return new Map([...module.exports].filter(([name]) => name !== TEST_EXPORT || !isShort(module)));
}
