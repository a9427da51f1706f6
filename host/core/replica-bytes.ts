/** As core-bytes.ts, in a module of its own, so that a bundle carries what it uses. */
import { readBuilt } from "./core-bytes.ts";

/** The CRDTs. */
export function readReplicaBytes(): Uint8Array<ArrayBuffer> {
  return readBuilt("replica");
}
