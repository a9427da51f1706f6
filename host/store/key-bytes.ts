/** Encodes keys into shared memory. An allocation for each key would take half of a short search's time. */
const POOL_BYTES = 16 * 1024;
const BYTES_PER_UNIT_MAX = 3;

const encoder = new TextEncoder();
let rest = new Uint8Array(0);

export function keyBytes(key: string): Uint8Array {
  const bytesMax = BYTES_PER_UNIT_MAX * key.length;
  if (rest.length < bytesMax) rest = new Uint8Array(Math.max(POOL_BYTES, bytesMax));
  const bytes = rest.subarray(0, encoder.encodeInto(key, rest).written);
  rest = rest.subarray(bytes.length);
  return bytes;
}
