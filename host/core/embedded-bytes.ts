/**
 * WebAssembly as a text of the program, which bundlers carry along as they do not a file.
 * scripts/packaging/embed-core.ts puts it in.
 */

/** Bytes of base64. */
export function embeddedBytes(text: string): Uint8Array<ArrayBuffer> {
  // Node's is ten times as quick, and the first policy waits for it.
  const { Buffer: NodeBuffer } = globalThis as { Buffer?: { from(text: string, as: string): Uint8Array } };
  if (NodeBuffer !== undefined) return new Uint8Array(NodeBuffer.from(text, "base64"));
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}
