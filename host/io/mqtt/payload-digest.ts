/** Names a publish by its content, so that a confirmation means the same to every node and every instance. */
import { hash } from "node:crypto";

export function payloadDigest(payload: Uint8Array): string {
  return hash("sha256", payload, "base64url").slice(0, 22);
}
