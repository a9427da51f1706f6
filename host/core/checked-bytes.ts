/** Finds the bytes of the checked core in build/, when it runs from source. Bundles carry them. */
import { readBuilt } from "./core-bytes.ts";

export function readCheckedBytes(): Uint8Array<ArrayBuffer> {
  return readBuilt("checked");
}
