/**
 * The core as the host sees it: one WebAssembly instance, its memory and its raw exports, typed.
 *
 * Whoever has the module's bytes gives them; this file reads no disk. The instance is synchronous and belongs
 * to one thread. Creating a pool item may grow the memory, which detaches every view of it: ask `bytes()`
 * anew after creating.
 */
import { errorCodeOf, TardigradeError } from "../../protocols/error.ts";
import { ERRORS, type ErrorCode } from "../../protocols/table.ts";
import type { CoreExports } from "./core-exports.ts";

export interface Core {
  readonly raw: CoreExports;
  /** All of the memory as it is now; stale after anything is created or allocated. */
  bytes(): Uint8Array<ArrayBuffer>;
  /** The same as words. */
  words(): Uint32Array<ArrayBuffer>;
  /** Takes memory for a buffer, for as long as the core lives. */
  allocate(bytes: number): number;
}

/** Instantiates the bytes of build/core.wasm. */
export function openCore(wasm: Uint8Array<ArrayBuffer>): Core {
  return coreOf(new WebAssembly.Instance(new WebAssembly.Module(wasm)));
}

/** Wraps an instance that was made elsewhere. */
export function coreOf(instance: WebAssembly.Instance): Core {
  const raw = instance.exports as unknown as CoreExports;
  let view = new Uint8Array(raw.memory.buffer as ArrayBuffer);
  let wordView = new Uint32Array(raw.memory.buffer as ArrayBuffer);
  return {
    raw,
    bytes: () => {
      // A detached view is empty; to ask the memory for its buffer is a call into the engine.
      if (view.length === 0) view = new Uint8Array(raw.memory.buffer as ArrayBuffer);
      return view;
    },
    words: () => {
      if (wordView.length === 0) wordView = new Uint32Array(raw.memory.buffer as ArrayBuffer);
      return wordView;
    },
    allocate: (bytes) => raw.allocate(bytes),
  };
}

/** Returns the error code for a negative status number. */
export function codeOfStatus(status: number): ErrorCode {
  return errorCodeOf(-status) ?? "INTERNAL";
}

/** A handle as it is, or the error its negative means. */
export function checkHandle(status: number, message: string): number {
  if (status > 0) return status;
  if (status === -ERRORS.POOL_FULL.number) throw poolFull();
  throw new TardigradeError(codeOfStatus(status), message, { context: { component: "core" } });
}

/** Places of each kind, by assembly/memory/pool.ts. */
const PLACES = 0xf_fffe;

function poolFull(): TardigradeError {
  return new TardigradeError(
    "POOL_FULL",
    `${PLACES.toLocaleString("en")} of these objects exist, which is the limit: close() those that you no longer need, or share one between calls. Unreferenced objects are freed only after the event loop has run.`,
    { context: { component: "core" } },
  );
}
