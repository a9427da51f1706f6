/** The core for tests and simulations. It decides as the usual one does, and throws when an invariant breaks. */
import { INVARIANTS } from "../../protocols/invariants.ts";
import { readCheckedBytes } from "./checked-bytes.ts";
import { type Core, coreOf } from "./core.ts";

export function openCheckedCore(wasm: Uint8Array<ArrayBuffer> = readCheckedBytes()): Core {
  return coreOf(new WebAssembly.Instance(new WebAssembly.Module(wasm), { invariants: INVARIANTS }));
}
