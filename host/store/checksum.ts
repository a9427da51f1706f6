/** The CRC-32 of protocols/crc.ts. Where the runtime has zlib's, long inputs go there, which is ten times as fast. */
import { crc32 } from "../../protocols/crc.ts";

/** Below this length, the call of native code costs more than it saves. */
const NATIVE_BYTES_MIN = 256;
const native = globalThis.process?.getBuiltinModule?.("node:zlib")?.crc32 ?? crc32;

export function checksumOf(bytes: Uint8Array, seed = 0): number {
  return bytes.length < NATIVE_BYTES_MIN ? crc32(bytes, seed) : native(bytes, seed);
}
