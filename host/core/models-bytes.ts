/** As core-bytes.ts, in a module of its own, so that a bundle carries what it uses. */
import { readBuilt } from "./core-bytes.ts";

/** Transactional memory and the scheduler of tasks. */
export function readModelsBytes(): Uint8Array<ArrayBuffer> {
  return readBuilt("models");
}
