/** Opens the core for tests. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type Core, openCore } from "../../host/core/core.ts";

const CORE = join(import.meta.dirname, "../../build/core.wasm");

export function openTestCore(): Core {
  return openCore(new Uint8Array(readFileSync(CORE)));
}
